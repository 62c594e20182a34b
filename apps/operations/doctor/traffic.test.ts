// The doctor vouches only for groups that a broker could list.
import { expect, test } from "vitest";
import { checkGroups } from "./traffic.ts";

test.each([
  [0, "ok", "no group is behind"],
  [-1, "warning", "the groups in __consumer_offsets-7 have no coordinator, and were not checked"],
])("a partition of the groups has the leader %i", async (leader, level, text) => {
  const admin = {
    listGroups: async () => [],
    describeTopics: async () => [{ partitions: [{ partition: 7, leader }] }],
  };
  expect(await checkGroups(admin as never, { sampleMs: 0 })).toMatchObject([{ level, text }]);
});
