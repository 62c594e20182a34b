// Both parsers of Extended JSON tell NaN from a string that has these letters, however long that is.
import { parseDocument, plainDocument } from "@blumfeld/connect/documents";
import { describe, expect, test } from "vitest";
import { fromJson } from "./documents.ts";

describe.each([
  ["parseDocument", (text: string) => plainDocument(parseDocument(text))],
  ["fromJson", fromJson],
])("%s", (_, parse) => {
  test.each(["", "NaN", '" NaN', "\\", '\\" NaN \\\\', "\u2028 NaN"])("the string %j ends at its quote", (text) => {
    const [string, number] = parse(`[${JSON.stringify(text)}, -Infinity, ""]`) as unknown[];
    expect([string, Number(number)]).toEqual([text, Number.NEGATIVE_INFINITY]);
  });

  test("a long string overflows no stack", () => {
    const text = `NaN${"a\n".repeat(4_000_000)}`;
    expect(parse(JSON.stringify(text)) === text).toBe(true);
  });
});
