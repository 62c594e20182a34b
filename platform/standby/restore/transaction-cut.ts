// Decides which committed transactions a restore takes, so that none is torn. docs/internals/design/standby.md has the proofs.
//
// The logs do not say which commit markers in different partitions belong to one transaction. So each producer's
// *parts* (what one transaction has written to one partition) are sorted by the times of their markers, and are *cut*
// where two transactions provably meet. Parts before the cut are restored as committed, and the others as aborted.
import { groupBy } from "@blumfeld/core/base";
import { timeText } from "../base/index.ts";
import type { StoredCut } from "../copy/index.ts";

/** A checkpoint at which no transaction was half committed, so that its groups' offsets belong to its records. */
export interface ExactCheckpoint {
  readonly checkpointIndex: number;
  /** The producers whose later transactions are left out, because the groups' offsets make them do that work again. */
  readonly offsetProducers: ReadonlySet<number>;
}

/** An older exact checkpoint would make all groups repeat too much. */
const exactAgeMsMax = 300_000;

/**
 * Finds the last exact checkpoint up to `lastIndex`, or returns null. `hasGroups` says whether any group has offsets in
 * the restored topics. If none has, no work would be done again, so none is left out for that.
 */
export function exactCheckpointOf(
  checkpoints: readonly { readonly atMs: number; readonly cut?: StoredCut | null | undefined }[],
  lastIndex: number,
  hasGroups: boolean,
): ExactCheckpoint | null {
  const checkpointIndex = checkpoints.findLastIndex(({ cut }, index) => index <= lastIndex && cut?.isExact);
  if (checkpointIndex < 0) return null;
  const since = checkpoints.slice(checkpointIndex, lastIndex + 1);
  if (since.some(({ atMs, cut }) => !cut || atMs - since[0]!.atMs > exactAgeMsMax)) return null;
  const ids = checkpoints.slice(checkpointIndex).flatMap(({ cut }) => cut?.offsetProducers ?? []);
  return { checkpointIndex, offsetProducers: new Set(hasGroups ? ids : []) };
}

/** What to tell the user if transactions and groups are restored without an exact checkpoint. */
export const inexactRemark =
  "Exactly-once programs may repeat the input of their last transactions, because the backup could not read offsets and transactions at one point. That needs a primary cluster of this release, and Alter on it.";

/** Brokers forget an idle producer after `producer.id.expiration.ms`. That is a day by default, but may be less. */
const rememberedMsMin = 3_600_000;

/**
 * Returns a remark if transactions after the exact checkpoint are restored, and the source was asked so much later
 * that it may no longer have known their producers as ones that commit offsets.
 */
export function forgottenProducerRemarks(
  checkpoints: readonly { readonly atMs: number }[],
  { checkpointIndex }: ExactCheckpoint,
  taken: readonly TransactionPart[],
): string[] {
  const mayBeForgotten = ({ commit }: TransactionPart): boolean =>
    commit !== null && (checkpoints[commit.checkpointIndex]?.atMs ?? 0) - commit.atMs > rememberedMsMin;
  if (!taken.some(mayBeForgotten)) return [];
  const time = timeText(checkpoints[checkpointIndex]!.atMs);
  return [
    `Exactly-once programs may repeat the work that they did after ${time}. The next checkpoint came so much later that the source may have forgotten which producers had committed offsets. To rule that out, restore with --at ${time}.`,
  ];
}

/** What one transaction has written to one partition. */
export interface TransactionPart {
  readonly producerId: number;
  /** The producer epoch of its records. */
  readonly epoch: number;
  readonly partition: string;
  readonly firstOffset: number;
  /** The index of the first checkpoint that has its first batch. */
  readonly firstCheckpoint: number;
  /** The latest timestamps of its first and its last batch, by the producer's clock. */
  readonly firstMs: number;
  lastMs: number;
  /** Null if the part is open where the backup was read. */
  commit: Commit | null;
}

export interface Commit {
  readonly offset: number;
  /** The index of the first checkpoint that has the marker. */
  readonly checkpointIndex: number;
  /** By the broker's clock. */
  readonly atMs: number;
  readonly epoch: number;
  /** Whether the marker is before the moment, and the backup is certain to have all of the transaction's records. */
  readonly isDue: boolean;
  /** Whether it is so long before the moment that earlier parts were not kept. It is restored in any case. */
  readonly isSettled: boolean;
}

export interface TransactionCut {
  /** The parts that are not restored as committed. */
  readonly leftOut: readonly TransactionPart[];
  readonly taken: readonly TransactionPart[];
  /** The producers for which no cut could be proven. */
  readonly unproven: readonly number[];
}

/**
 * Whether the producer wrote no marker while one of the checkpoints from `first` to `last` read the partitions' ends.
 */
export type IsSteady = (producerId: number, first: number, last: number) => boolean;

/** The time of a part's commit marker. An open part sorts after all others. */
const markerMs = ({ commit }: TransactionPart): number => commit?.atMs ?? Number.MAX_SAFE_INTEGER;

/**
 * Divides the parts into those that are restored as committed and those that are not. Each epoch of each producer is
 * cut by itself, because no transaction spans two. After a committed part that is left out, all later epochs are too.
 */
export function cutTransactions(
  parts: readonly TransactionPart[],
  isSteady: IsSteady,
  exact: ExactCheckpoint | null = null,
): TransactionCut {
  const sorted = parts.toSorted((one, other) => one.epoch - other.epoch || markerMs(one) - markerMs(other));
  const ended = new Set(exact?.offsetProducers);
  const cuts: TransactionCut[] = [];
  for (const ofEpoch of groupBy(sorted, ({ epoch, producerId }) => `${producerId} ${epoch}`).values()) {
    const { producerId } = ofEpoch[0]!;
    const cut = ended.has(producerId) ? { taken: [], leftOut: ofEpoch, unproven: [] } : cutOfEpoch(ofEpoch, isSteady);
    // An open part does not count: it may hang forever, or be in a partition that could not be copied.
    if (cut.leftOut.some(({ commit }) => commit !== null)) ended.add(producerId);
    cuts.push(cut);
  }
  return {
    leftOut: cuts.flatMap(({ leftOut }) => leftOut),
    taken: cuts.flatMap(({ taken }) => taken),
    unproven: cuts.flatMap(({ unproven }) => unproven),
  };
}

/**
 * Cuts the parts of one producer in one epoch, which are sorted by the times of their markers. The cut begins before
 * the first part that is not *due* (committed before the restored time, with its whole transaction in the backup), and
 * moves back until it provably lies between two transactions.
 *
 * It cannot pass a *settled* part, which is so old that it is restored in any case. If no proof is found by then, the
 * cut is guessed. Without settled parts, all parts are left out instead.
 */
function cutOfEpoch(parts: readonly TransactionPart[], isSteady: IsSteady): TransactionCut {
  const cutAfter = (count: number, basis: "proven" | "guessed"): TransactionCut => ({
    taken: parts.slice(0, count),
    leftOut: parts.slice(count),
    unproven: basis === "proven" ? [] : [parts[0]?.producerId ?? -1],
  });
  const dueCount = parts.findIndex(({ commit }) => commit?.isDue !== true);
  if (dueCount < 0) return cutAfter(parts.length, "proven");
  const settledCount = parts.findLastIndex(({ commit }) => commit?.isSettled === true) + 1;
  // With transactions v2 a marker raises the epoch, so these parts are all of one transaction.
  const isOneTransaction = parts.some(({ commit, epoch }) => commit !== null && commit.epoch > epoch);
  // Records have the producer's time, and markers the broker's. A record that is later than its own marker shows that
  // the producer's clock is ahead, so that the two cannot be compared.
  const trustsClock = parts.every((part) => part.lastMs <= markerMs(part));
  // Entry N is the first checkpoint (a file with which the backup had caught up) that has the markers of parts 0 to N.
  const latestCheckpoints: number[] = [];
  for (const { commit } of parts.slice(0, dueCount))
    latestCheckpoints.push(Math.max(commit?.checkpointIndex ?? 0, latestCheckpoints.at(-1) ?? 0));
  /** The first part after the cut in each partition. Later ones there are of still later transactions. */
  const firstAfterCut = new Map(
    parts
      .slice(dueCount)
      .reverse()
      .map((part) => [part.partition, part]),
  );
  for (let count = dueCount; count >= Math.max(1, settledCount) && !isOneTransaction; count--) {
    const last = parts[count - 1];
    if (last === undefined) break;
    const checkpointIndex = latestCheckpoints[count - 1] ?? 0;
    if (isBetweenTransactions({ last, checkpointIndex, later: [...firstAfterCut.values()] }, trustsClock, isSteady))
      return cutAfter(count, "proven");
    firstAfterCut.set(last.partition, last);
  }
  return settledCount === 0 ? cutAfter(0, "proven") : cutAfter(widestGap(parts, settledCount, dueCount), "guessed");
}

/** A possible cut in the parts of one producer. */
interface CutCandidate {
  /** The last part before the cut. */
  readonly last: TransactionPart;
  /** The first checkpoint that has the markers of all parts before the cut. */
  readonly checkpointIndex: number;
  /** The first part after the cut in each partition. */
  readonly later: readonly TransactionPart[];
}

/**
 * Whether a cut provably lies between two transactions. `last` is the last part before the cut, and `later` has the
 * first one after it in each partition. A *checkpoint* is a file with which the backup had caught up, and
 * `checkpointIndex` is the first that has all markers before the cut.
 */
function isBetweenTransactions(
  { checkpointIndex, last, later }: CutCandidate,
  trustsClock: boolean,
  isSteady: IsSteady,
): boolean {
  // The first proof is that each later part began after the marker of `last`. It did if it follows that marker in the
  // same log, first appears at least two checkpoints after it, or has a later timestamp from a clock that is not ahead.
  const beganAfterLast = ({ firstMs, firstCheckpoint, partition }: TransactionPart): boolean =>
    partition === last.partition || firstCheckpoint > checkpointIndex + 1 || (trustsClock && firstMs > markerMs(last));
  if (later.every(beganAfterLast)) return true;
  // The second proof is a checkpoint between the markers on both sides during which the producer was *steady*: it
  // stayed in one open transaction, and so was not in the middle of writing markers.
  const nextMarkerCheckpoint = later.reduce(
    (lowest, { commit }) => Math.min(lowest, commit?.checkpointIndex ?? lowest),
    Number.MAX_SAFE_INTEGER,
  );
  return isSteady(last.producerId, checkpointIndex, nextMarkerCheckpoint - 1);
}

/**
 * Guesses where to cut if nothing can be proven, and returns how many parts come before the cut, from `firstCount` to
 * `lastCount`. The markers of one transaction are written at the same time, so a long pause between markers most likely
 * lies between two transactions. A later pause wins if it is at least half as long as the best so far, because it loses
 * fewer transactions.
 */
function widestGap(parts: readonly TransactionPart[], firstCount: number, lastCount: number): number {
  const gapBefore = (count: number): number => {
    const before = parts[count - 1];
    const after = parts[count];
    return before === undefined || after?.commit == null ? 0 : markerMs(after) - markerMs(before);
  };
  let best = firstCount;
  for (let count = firstCount; count <= lastCount; count++)
    if (2 * gapBefore(count) >= gapBefore(best) && gapBefore(count) > 0) best = count;
  return best;
}
