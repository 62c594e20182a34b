// Decides from the estimates of the jobs which of them has filled the heap.
import { sum } from "@blumfeld/core/base";

export interface HeapShare {
  /** The user whose job it is; null if jobs have no owners. */
  readonly owner: string | null;
  /** Whether it is a query or a batch job, which loses nothing that another attempt would not compute again. */
  readonly isPassing: boolean;
  readonly bytes: number;
  /** What it has gained while the heap became full. */
  readonly grownBytes: number;
}

/** Work is a main cause if it has this part of the growth of all. */
const mainPartMin = 0.25;
/** The estimate of a steady state may vary by this part. */
const noisePart = 0.02;

const totalGrowth = (shares: readonly HeapShare[]): number => sum(shares, ({ grownBytes }) => grownBytes);

const greatest = <Share>(shares: readonly Share[], sizeOf: (share: Share) => number): Share | undefined =>
  shares.toSorted((one, other) => sizeOf(other) - sizeOf(one))[0];

const ownersBytes = (shares: readonly HeapShare[], { owner }: HeapShare): number =>
  sum(shares, (each) => (each.owner === owner ? each.bytes : 0));

/**
 * Returns the work to stop if all have together grown by `grownBytesMin`. Among lasting jobs, it is one of the owner who
 * has the most, because otherwise one user could occupy the heap and let the jobs of all others fail.
 */
export function causeAmong<Share extends HeapShare>(
  shares: readonly Share[],
  grownBytesMin: number,
): Share | undefined {
  const growth = totalGrowth(shares);
  if (growth < grownBytesMin) return undefined;
  const mainCauseIn = (some: readonly Share[]): Share | undefined =>
    totalGrowth(some) >= mainPartMin * growth ? greatest(some, ({ grownBytes }) => grownBytes) : undefined;
  const owner = greatest(shares, (share) => ownersBytes(shares, share))?.owner;
  const owned = shares.filter((share) => share.owner === owner);
  return (
    mainCauseIn(shares.filter(({ isPassing }) => isPassing)) ??
    mainCauseIn(owned) ??
    greatest(owned, ({ bytes }) => bytes)
  );
}

/**
 * Returns the work that may have filled the heap although the estimates do not show it: they cannot see that a string
 * keeps a longer one alive from which it was cut. Such work grows, and it or its owner has at least `bytesMin`.
 * `isUrgent` means that the process is about to end, so that the smallest growth counts.
 */
export function suspectAmong<Share extends HeapShare>(
  shares: readonly Share[],
  bytesMin: number,
  isUrgent: boolean,
): Share | undefined {
  const isSuspect = (share: Share): boolean =>
    share.grownBytes > (isUrgent ? 0 : noisePart * share.bytes) &&
    (share.owner === null ? share.bytes : ownersBytes(shares, share)) >= bytesMin;
  return greatest(shares.filter(isSuspect), ({ grownBytes }) => grownBytes);
}
