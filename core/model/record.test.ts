import { expect, test } from "vitest";
import { headersAt, lastHeaderAt } from "./record.ts";

/** Lengths and counts are zigzag varints, so a small one is doubled, and null is 1. */
const sized = (text: string | null) => (text === null ? [1] : [2 * Buffer.byteLength(text), ...Buffer.from(text)]);

test.each(["a", "b", "é", "", "cc", "missing"])("the last header called %j is the one that the list has", (name) => {
  const headers = [
    ["a", "first"],
    ["é", "accent"],
    ["b", null],
    ["", ""],
    ["a", "last"],
  ];
  const buffer = Buffer.from([0xff, 2 * headers.length, ...headers.flat().flatMap(sized)]);
  expect(lastHeaderAt(buffer, 1, name)).toEqual(headersAt(buffer, 1).findLast(({ key }) => key === name)?.value);
});
