// CONTRIBUTING.md repeats names and limits from the code, and must agree with it.
import { readFileSync } from "node:fs";
import { checkSummaries } from "@blumfeld/testing/commands/summaries.ts";
import { expect, test } from "vitest";
import { commentColumnsMax, fileLinesMax, fileLinesWarn, functionLinesWarn } from "./house.ts";

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const page = read("CONTRIBUTING.md").replace(/\s+/g, " ");
const namesIn = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, name = ""]) => name);

test("CONTRIBUTING.md names every script of package.json that a contributor runs, and no other", () => {
  // npm runs `prepare` by itself, and the aliases after the comment are only for users of earlier releases.
  const all = Object.keys(JSON.parse(read("package.json")).scripts);
  const scripts = all
    .slice(0, all.indexOf("// aliases that releases have offered"))
    .filter((name) => name !== "prepare");
  const named = namesIn(page, /`npm (?:run |(?=start|test))([a-z:]+)/g);
  expect(new Set(named)).toEqual(new Set(scripts));
});

test("the checks that CONTRIBUTING.md names exist", () => {
  const [examples = ""] = namesIn(page, /lists the checks, such as (.*?)\. /g);
  expect(examples).not.toBe("");
  const named = [...namesIn(examples, /`(.+?)`/g), ...namesIn(page, /npm run check -- ([a-z-]+)/g)];
  expect(named.filter((name) => !Object.hasOwn(checkSummaries, name))).toEqual([]);
});

test.each([
  `Lint warns above ${fileLinesWarn} lines and refuses more than ${fileLinesMax}.`,
  `a function of more than ${functionLinesWarn} lines`,
  `comments that are wider than ${commentColumnsMax}.`,
  `wraps code at ${JSON.parse(read("biome.json")).formatter.lineWidth} columns`,
])("CONTRIBUTING.md has the limit: %s", (sentence) => {
  expect(page).toContain(sentence);
});
