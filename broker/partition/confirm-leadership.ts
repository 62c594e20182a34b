// Proves without a clock and without a write that this broker led a partition at the time of the call.
//
// A follower sends its next fetch only after the response to the last, so of two that arrive after the call, the second
// was sent after it. If every in-sync follower has sent one in this leader epoch, none of them was the leader by then.
import { backoffMs, sleep, type Timers } from "@blumfeld/core/base";
import type { Partition } from "./partition.ts";

const pauseMsMin = 2;
const pauseMsMax = 50;
/** About two seconds. */
const attemptsMax = 45;

/** False if that could not be shown in time, as while a follower is frozen and not yet out of sync. */
export async function confirmLeadership(partition: Partition, timers: Timers): Promise<boolean> {
  const { leaderEpoch, leaderReplicas: replicas } = partition;
  if (replicas === null) return false;
  const goals = replicas.allFollowers().map((follower) => ({ follower, fetchCount: follower.fetchCount + 2 }));
  for (
    let attempt = 0;
    attempt < attemptsMax && partition.isLeader && partition.leaderEpoch === leaderEpoch;
    attempt++
  ) {
    const awaited = goals
      .filter(
        ({ fetchCount, follower }) =>
          follower.fetchCount < fetchCount && replicas.maximalIsr.includes(follower.brokerId),
      )
      .map(({ follower }) => follower.brokerId);
    if (awaited.length === 0) return true;
    partition.askToFetch(awaited);
    await sleep(timers, backoffMs(pauseMsMin, pauseMsMax, attempt));
  }
  return false;
}
