// Tests what the doctor says about brokers for which compaction waits.
import { expect, test } from "vitest";
import { checkCompaction } from "./compaction.ts";

test("a cluster that waits for no replica gets no finding", () => {
  expect(checkCompaction([{ compactionWaits: [] }])).toEqual([]);
});

test("each awaited broker is named once, with the partitions of all brokers that wait for it", () => {
  const findings = checkCompaction([
    { compactionWaits: [{ brokerId: 3, isAbsent: false, partitions: ["users-1", "users-0"] }] },
    {
      compactionWaits: [
        { brokerId: 3, isAbsent: true, partitions: ["users-0"] },
        { brokerId: 4, isAbsent: false, partitions: ["prices-0"] },
      ],
    },
  ]);
  const paused = "warning: the removal of tombstones and transaction markers is paused in";
  expect(findings.map(({ level, text }) => `${level}: ${text}`)).toEqual([
    `${paused} users-0, users-1, because the replica on broker 3 is absent`,
    `${paused} prices-0, because broker 4 has not compacted that far`,
  ]);
});
