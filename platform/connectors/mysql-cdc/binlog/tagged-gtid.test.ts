// The commit times of a tagged GTID. A number below 128 is stored as one byte with twice its value.
import { expect, test } from "vitest";
import { readTaggedGtidEvent } from "./gtid-events.ts";
import { LittleEndianReader } from "./little-endian-reader.ts";

test.each([
  ["a replica", [7, 77], 77],
  ["the source", [], undefined],
])("the original time of the commit in the binlog of %s", (_, original, expected) => {
  const numbers = [1, 0, 0, 6, 99, ...original, 8, 50];
  const event = readTaggedGtidEvent(new LittleEndianReader(Buffer.from(numbers.map((number) => 2 * number))));
  expect([event.committedMicros, event.originalMicros]).toEqual([99, expected]);
});
