// Tests the word list with phrases that it must refuse, and with ordinary English that looks like them.
import { expect, test } from "vitest";
import { wordFindings } from "./words.ts";

const messagesOf = (path: string, text: string): string[] => wordFindings({ path, text }).map(({ message }) => message);

test.each([
  ["the body is no JSON", "is not a valid X"],
  ["it takes a text", "string"],
  ["a list of texts", "string"],
  ["Whole numbers only", "integer"],
  ["a second of processor time", "CPU time"],
  ["requests under way", "in flight"],
  ["it is read anew", "again"],
  ["the job goes on there", "resume"],
  ["kept for ever", "forever"],
  ["with growing waits", "exponential backoff"],
  ["the database is still away", "is unavailable"],
  ["each row is worked off", "process"],
  ["Mend that", "fix"],
  ["no answer came", "response"],
  ["the record is left out", "skipped"],
  ["the user's rights.", "permissions"],
])("%j is refused in a message, in the console and in the manual", (phrase, replacement) => {
  const expected = [expect.stringContaining(replacement)];
  expect(messagesOf("broker/a.ts", `throw new Error("${phrase}");`)).toEqual(expected);
  expect(messagesOf("apps/console/page/a.tsx", `const a = <p>${phrase}</p>;`)).toEqual(expected);
  expect(messagesOf("docs/a.md", phrase.replaceAll(" ", "\n"))).toEqual(expected);
});

test("a phrase that ends at a placeholder is found, on its line", () => {
  const text = `const a = 1;\nconst b = \`\${a} is no \${type}\`;`;
  expect(wordFindings({ path: "core/a.ts", text })).toMatchObject([{ file: "core/a.ts", line: 2, rule: "words" }]);
});

test.each([
  "There is no such topic, and there\nare no others.",
  "It is no longer the leader, and is no larger than before.",
  "It is not a text file, and we recommend it for every user.",
  "The header goes on the wire.",
  "See [rights.md](connect/rights.md#rights), `left out` and\n```\nanew\n```",
])("%j is accepted", (text) => {
  expect(messagesOf("docs/a.md", text)).toEqual([]);
});

test("comments, names, values for programs, tests and golden data are not read", () => {
  expect(messagesOf("core/a.ts", '// read anew\nconst texts = { name: "rights" };')).toEqual([]);
  expect(messagesOf("core/a.test.ts", 'test("it goes on later");')).toEqual([]);
  expect(messagesOf("testing/golden/README.md", "for ever")).toEqual([]);
});
