// The history of a task's proofs. The next step needs it, because its output depends on what this one had written earlier.
import { jointTimeMs, type Mark } from "./marks.ts";

/** Says that at `provenMs` the output had the results of all input from before `timeMs`. */
export interface Proof extends Mark {
  readonly provenMs: number;
  /** Set if it stands for a series of proofs. Until the next one, the output was never further behind than this. */
  readonly lagMsMax?: number | undefined;
}

const proofsMax = 32;
/** So many of the newest proofs are never merged into a series. */
const exactCount = 6;

/** Appends a proof. Older ones are merged where the output stayed within `steadyMs`, so a steady year needs one entry. */
export function withProof(history: readonly Proof[], proof: Proof, steadyMs: number): Proof[] {
  const proofs = [...history.filter(({ provenMs }) => provenMs <= proof.provenMs), proof];
  const at = proofs.length - exactCount - 2;
  if (at < 0) return proofs;
  const [first, second, third] = proofs.slice(at) as [Proof, Proof, Proof];
  const lagMsMax = Math.max(first.lagMsMax ?? second.provenMs - first.timeMs, third.provenMs - second.timeMs);
  const hasSameShare = JSON.stringify(first.partitions) === JSON.stringify(second.partitions);
  if (hasSameShare && lagMsMax <= steadyMs) proofs.splice(at, 2, { ...first, lagMsMax });
  return proofs.slice(-proofsMax);
}

/** The mark that a task had passed at this time. */
export function markAt(proofs: readonly Proof[], atMs: number): Mark | null {
  const at = proofs.findLastIndex(({ provenMs }) => provenMs <= atMs);
  if (at < 0) return null;
  const { lagMsMax, partitions, timeMs } = proofs[at]!;
  const isInSeries = lagMsMax !== undefined && at < proofs.length - 1;
  return { timeMs: isInSeries ? Math.max(timeMs, atMs - lagMsMax) : timeMs, partitions };
}

/** Up to when these tasks together had processed their input at this time. Null if that is not known. */
export function reachedMs(histories: readonly (readonly Proof[])[], atMs: number): number | null {
  // While partitions move between tasks, the last moment at which all had an owner counts.
  const earlier = histories.flat().flatMap(({ provenMs }) => (provenMs <= atMs ? provenMs - 1 : []));
  for (const momentMs of [atMs, ...earlier.sort((one, other) => other - one)]) {
    const marks = histories.flatMap((proofs) => markAt(proofs, momentMs) ?? []);
    if (marks.length < histories.length) return null;
    const timeMs = jointTimeMs(marks);
    if (timeMs !== null) return timeMs;
  }
  return null;
}
