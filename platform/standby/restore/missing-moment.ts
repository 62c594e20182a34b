// Finds the reasons why a backup does not have the moment of a restore.
//
// A *checkpoint* is exact. A moment between two is rebuilt from the records that the later one has copied, and that
// fails if the source had removed some by then. `before` and `after` are the cluster at these two checkpoints.
import type { RecordBatchView } from "@blumfeld/core/model";
import { type Contents, type FileHeader, idleMsMax, partitionKey } from "../backup/index.ts";
import { mayBeCompacted, type Problem, someNames, timeText } from "../base/index.ts";
import type { PlannedTopic } from "./plan.ts";

/** Finds the first offset of each partition that had no record any more when it was copied. */
export class Holes {
  readonly #before: Contents;
  readonly #after: Contents;
  /** A partition that is restored up to this offset, or further, may lack a record. */
  readonly #firstHoles = new Map<string, number>();
  readonly #found = new Set<string>();

  constructor(before: Contents, after: Contents) {
    this.#before = before;
    this.#after = after;
  }

  /** Call this for the batches between the checkpoints, in the order of each log. */
  read(key: string, { baseOffset, nextOffset, recordCount }: RecordBatchView): void {
    if (this.#found.has(key) || baseOffset > this.#firstHole(key)) return;
    const isWhole = recordCount === nextOffset - baseOffset;
    // A batch is written at once, so a hole inside it matters only if the batch is restored.
    this.#firstHoles.set(key, isWhole ? nextOffset : baseOffset + 1);
    if (!isWhole) this.#found.add(key);
  }

  /** Whether a record from before the moment may have been replaced by one that is not restored. */
  affect({ number, partitions, settings }: PlannedTopic): boolean {
    const isAffected = ({ endOffset }: { readonly endOffset: number }, partition: number): boolean => {
      const key = partitionKey(number, partition);
      return this.#firstHole(key) <= endOffset && endOffset < (this.#after.partitions.get(key)?.endOffset ?? 0);
    };
    return mayBeCompacted(settings) && partitions.some(isAffected);
  }

  #firstHole(key: string): number {
    const copiedEnd = this.#before.partitions.get(key)?.endOffset ?? this.#after.partitions.get(key)?.startOffset;
    return this.#firstHoles.get(key) ?? copiedEnd ?? 0;
  }
}

export interface Surroundings {
  readonly atMs: number;
  readonly before: Contents;
  readonly after: Contents;
  /** The last header of the generation. */
  readonly newest: FileHeader;
  readonly holes: Holes;
}

const namesOf = (topics: readonly PlannedTopic[]): string => someNames(topics.map(({ name }) => name));

/** Returns why the topics would get a state that they never had at the moment, or null. */
export function missingMoment(topics: readonly PlannedTopic[], around: Surroundings): string | null {
  const { after, atMs, before, holes, newest } = around;
  if (before.header?.atMs === atMs) return null;
  // A backup writes no file while the cluster is idle, so it may have run somewhat longer than its files show.
  if (atMs > newest.atMs + idleMsMax + (newest.intervalMs ?? 0))
    return `its last file before that is from ${timeText(newest.atMs)}`;
  if (before.header === null && after.header?.isCheckpoint === true && atMs < (after.header.completeMs ?? 0)) {
    const empty = topics.filter(({ partitions }) => partitions.every((one) => one.endOffset === one.startOffset));
    const wasWritten = ({ number, partitions }: PlannedTopic): boolean =>
      partitions.some((_, partition) => (after.partitions.get(partitionKey(number, partition))?.endOffset ?? 0) > 0);
    if (empty.length === topics.length || empty.some(wasWritten))
      return `it begins at ${timeText(after.header.atMs)}, and has no record of ${namesOf(empty)} that is old enough`;
  }
  const compacted = topics.filter((topic) => holes.affect(topic));
  if (compacted.length === 0) return null;
  return `${namesOf(compacted)} had been compacted before the records of that time were copied, so keys may be missing or have older values`;
}

/** The checkpoints on both sides of the moment. */
export const exactTimesOf = ({ after, before }: Surroundings): string[] => [
  ...new Set([before, after].flatMap(({ header }) => (header?.isCheckpoint ? timeText(header.atMs) : []))),
];

/** Reports records that were written and deleted between the checkpoints. They may have existed at the moment. */
export function gapProblems(topics: readonly PlannedTopic[], { after, atMs, before }: Surroundings): Problem[] {
  const hasGap = ({ name, partitions }: PlannedTopic): boolean =>
    partitions
      .map((_, partition) => `gap:${name}-${partition}`)
      .some((subject) => after.notices.get(subject)?.text !== before.notices.get(subject)?.text);
  const affected = before.header?.atMs === atMs ? [] : topics.filter(hasGap);
  if (affected.length === 0) return [];
  const text = `The source has deleted records of ${namesOf(affected)} from around that time before they were copied.`;
  return [{ subject: "gap", kind: "missing", text }];
}
