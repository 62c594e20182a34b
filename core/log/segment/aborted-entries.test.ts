import { expect, test } from "vitest";
import { decodeAborted, encodeAborted } from "./aborted-entries.ts";

test("an entry has the version 0 and four integers, and a torn one is ignored", () => {
  const hex = `0000${[..."5796"].map((digit) => digit.padStart(16, "0")).join("")}`.repeat(2);
  const entries = Array(2).fill({ producerId: 5, firstOffset: 7, lastOffset: 9, lastStableOffset: 6 });
  expect(encodeAborted(entries).toString("hex")).toBe(hex);
  for (const rest of ["", "00"]) expect(decodeAborted(Buffer.from(hex + rest, "hex"))).toEqual(entries);
});
