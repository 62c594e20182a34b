import { expect, test } from "vitest";
import { decodeEntry, encodeEntry } from "./notice-records.ts";

test.each([
  ["missing", "missing"],
  ["doubtful", "doubtful"],
  ["repeated", "doubtful"],
] as const)("the kind %s is stored as %s, which release 0.4 reads", (kind, stored) => {
  const value = { subject: "rows", kind, text: "", sinceMs: 1 };
  const entry = { kind: "notice", owner: "out", name: "rows", value } as const;
  const record = encodeEntry(entry);
  expect([JSON.parse(record.value!).kind, decodeEntry(record)]).toEqual([stored, entry]);
});

const mark = {
  topicId: "a",
  partitionCount: 1,
  start: 2,
  offset: 3,
  empty: [4, 5],
  lost: [6, 7],
  committedMs: 8,
} as const;
const restored = (changes: object) =>
  decodeEntry(encodeEntry({ kind: "input", owner: "out", name: "a-0", value: { ...mark, ...changes } }))?.value;

test("a mark is restored whole, and refused if any of its fields is damaged", () => {
  expect(restored({})).toEqual(mark);
  for (const field of Object.keys(mark)) expect(() => restored({ [field]: ["x"] })).toThrow("the mark of a-0 needs");
});
