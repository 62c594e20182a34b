// Judges the offsets and leader epochs of the batches that a follower has fetched. No checksum covers these fields, and
// a log may have real gaps. So what is unusual is not refused, but put to the leader, which can see the neighbours.
import { batchBaseOffset, isOldMessage, storedLeaderEpoch, storedNextOffset, wholeSizeAt } from "../model/index.ts";

export interface FetchedOrder {
  /** How many bytes at the start may be appended without asking. The rest is fetched again. */
  readonly trustedBytes: number;
  /** If none may: what is unusual, in words that differ if the batch does. */
  readonly doubt: string | null;
}

export interface FollowerEnd {
  readonly fetchOffset: number;
  readonly lastFetchedEpoch: number;
  readonly leaderEpoch: number;
}

export function fetchedOrder(
  records: Buffer,
  { fetchOffset, lastFetchedEpoch, leaderEpoch }: FollowerEnd,
): FetchedOrder {
  let nextOffset = fetchOffset;
  let lastEpoch = lastFetchedEpoch;
  /** The position of the latest batch, if it leaps. Only a successor that fits shows that the leap is real. */
  let leapAt = -1;
  let isBehindGap = false;
  let at = 0;
  for (let size = wholeSizeAt(records, at); size > 0; size = wholeSizeAt(records, at)) {
    // An old message has no epoch, and a compressed one names only its last offset.
    const isOld = isOldMessage(records, at);
    const baseOffset = batchBaseOffset(records, at);
    const epoch = isOld ? lastEpoch : storedLeaderEpoch(records, at);
    if (baseOffset < nextOffset || epoch < lastEpoch || epoch > leaderEpoch)
      return trustedUpTo(records, leapAt < 0 ? at : leapAt);
    isBehindGap = baseOffset > nextOffset;
    leapAt = isBehindGap || epoch > lastEpoch ? at : -1;
    nextOffset = storedNextOffset(records, at);
    lastEpoch = epoch;
    at += size;
  }
  // The first batch of the current leader must not wait, because producers wait for it.
  const isUsual = leapAt < 0 || (!isBehindGap && lastEpoch === leaderEpoch);
  return isUsual ? { trustedBytes: records.length, doubt: null } : trustedUpTo(records, leapAt);
}

function trustedUpTo(records: Buffer, trustedBytes: number): FetchedOrder {
  if (trustedBytes > 0) return { trustedBytes, doubt: null };
  const epoch = storedLeaderEpoch(records, 0);
  return { trustedBytes, doubt: `offset ${batchBaseOffset(records, 0)} in leader epoch ${epoch}` };
}
