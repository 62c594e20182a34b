import { expect, test } from "vitest";
import { patternOf } from "./pattern.ts";

const found = (source: string, text: string): number[] => [...patternOf(source)!.all(text)].map(({ index }) => index);

test("a search that goes on after a match sees the text before it", () => {
  // RE2 knows neither (?=…) nor (?<!…), and the repeated groups may be slow, so these expressions run with a time limit.
  expect(found("^(?=a)(?:a|b?a)+?", "aaa")).toEqual([0]);
  expect(found("(?<!a)(?:a|b?a)+?", "aa ba")).toEqual([0, 3]);
  expect(found("\\b(?=a)(?:a|b?a)+?", "aa a")).toEqual([0, 3]);
});

test("empty matches are found between characters past U+FFFF, and not inside of them", () => {
  expect(found("x*", "😀x😀")).toEqual([0, 2, 3, 5]);
  expect(found("(?=(x?)*)", "😀")).toEqual([0, 2]);
});
