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
