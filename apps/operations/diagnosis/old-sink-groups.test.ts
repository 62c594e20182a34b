// Tests which groups count as those of old SQL sinks.
import { expect, test } from "vitest";
import { oldSinkGroups } from "./old-sink-groups.ts";

const first = { partition: 0, metadata: "" };
const listTransactions = async () => [{ transactionalId: "sink" }, { transactionalId: "sink-0123abcd" }] as never;

test.each([
  ["sink-0123abcd", [first], true],
  ["reader-0123abcd", [first], false],
  ["sink", [first], false],
  ["sink-0123abcd", [first, first], false],
  ["sink-0123abcd", [{ partition: 1 }], false],
  ["sink-0123abcd", [{ ...first, metadata: "a worker's" }], false],
])("the group %s with the commits %j", async (groupId, offsets, isOfSink) => {
  expect((await oldSinkGroups({ listTransactions }, [{ groupId, offsets }])).has(groupId)).toBe(isOfSink);
});
