// The bytes here are written out by the layout of the user data of Kafka's sticky assignor.
import { expect, test } from "vitest";
import { readStickyState, stickyPartitionsMax, writeStickyState } from "./sticky-user-data.ts";

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex");
const topics = "00000002 0001 61 00000002 00000003 00000005 0001 62 00000001 00000000";
const assigned = [
  { topic: "a", partition: 3 },
  { topic: "a", partition: 5 },
  { topic: "b", partition: 0 },
];

test("the partitions come by topic, and then the generation", () => {
  expect(writeStickyState({ assigned, generation: 7 })).toEqual(hex(`${topics} 00000007`));
  expect(readStickyState(hex(`${topics} 00000007`))).toEqual({ assigned, generation: 7 });
});

test("version 0 has no generation, and a topic may have no partitions", () => {
  expect(readStickyState(hex(topics))).toEqual({ assigned, generation: -1 });
  expect(readStickyState(hex("00000001 0001 61 00000000 00000007"))).toEqual({ assigned: [], generation: 7 });
});

test.each([
  ["missing", null],
  ["empty", hex("")],
  ["cut off", hex(topics).subarray(0, 20)],
  ["of a negative length", hex("00000001 0001 61 ffffffff 00000007")],
])("data that is %s claims nothing", (_, bytes) => {
  expect(readStickyState(bytes)).toEqual({ assigned: [], generation: -1 });
});

test("data with more partitions than any assignment has claims nothing", () => {
  const head = hex("00000002 0001 61 00000001 00000000 0001 62 00000000");
  head.writeInt32BE(stickyPartitionsMax, head.length - 4);
  expect(readStickyState(Buffer.concat([head, Buffer.alloc(4 * stickyPartitionsMax)])).assigned.length).toBe(0);
});
