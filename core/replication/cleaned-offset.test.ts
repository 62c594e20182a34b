// Tests how much of another replica's reported compaction counts for a log with epoch 2 from offset 0 and epoch 5 from 40.
import { expect, test } from "vitest";
import { LeaderEpochCache } from "../log/leader-epoch-cache.ts";
import type { Offset } from "../model/index.ts";
import { agreedCleanedOffset } from "./cleaned-offset.ts";

const epochs = new LeaderEpochCache();
epochs.assign(2, 0);
epochs.assign(5, 40);
const log = { endOffsetForEpoch: (epoch: number) => epochs.endOffsetFor(epoch, 100 as Offset) };

test.each([
  ["the logs agree", { partitionEpoch: 7, leaderEpoch: 5, cleanedOffset: 60 }, 60],
  ["its metadata is older", { partitionEpoch: 6, leaderEpoch: 5, cleanedOffset: 60 }, 60],
  ["its metadata may name a further replica", { partitionEpoch: 8, leaderEpoch: 5, cleanedOffset: 60 }, 0],
  ["its epoch ended earlier here", { partitionEpoch: 7, leaderEpoch: 2, cleanedOffset: 60 }, 40],
  ["this log never had its epoch", { partitionEpoch: 7, leaderEpoch: 3, cleanedOffset: 60 }, 0],
  ["it has no epochs", { partitionEpoch: 7, leaderEpoch: -1, cleanedOffset: 60 }, 60],
])("%s", (_what, report, offset) => {
  expect(agreedCleanedOffset(report, log, 7)).toBe(offset);
});
