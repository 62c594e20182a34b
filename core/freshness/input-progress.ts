// Follows a reader of Kafka topics past the marks of its partitions.
import { counted, errorMessage, sum } from "../base/index.ts";
import { topicPartitionKey } from "../model/index.ts";
import type { Evidence } from "./evidence.ts";
import { type Mark, PendingMarks } from "./marks.ts";

interface Place {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** Where a reader's partitions ended, just after the mark's time. */
export interface InputEnds extends Mark {
  /** The high watermarks, since committed records can lie behind a transaction that is still open. */
  readonly ends: readonly (Place & { readonly stableOffset?: number | undefined })[];
  /** The topics of assigned partitions that no longer exist. Missing if there are none. */
  readonly deletedTopics?: readonly string[];
}

const keyOf = ({ partition, topic }: Place): string => topicPartitionKey(topic, partition);

/** Returns a function that tells how many offsets of a partition lie between these positions and an end. */
function distanceFrom(positions: readonly Place[]): (end: Place) => number {
  const offsets = new Map(positions.map((place) => [keyOf(place), place.offset]));
  return (end) => Math.max(0, end.offset - Math.max(0, offsets.get(keyOf(end)) ?? 0));
}

export class InputProgress {
  readonly #evidence: Pick<Evidence, "onProgress" | "waitReason">;
  readonly #pending = new PendingMarks<InputEnds>();
  /** The least distance to the oldest mark so far. A reader that repeats the same records makes no progress. */
  #closest: { readonly mark: InputEnds; readonly distance: number } | null = null;

  constructor(evidence: Pick<Evidence, "onProgress" | "waitReason">) {
    this.#evidence = evidence;
  }

  get hasPending(): boolean {
    return this.#pending.oldest !== null;
  }

  /** Adds a mark. `positions` says how far the reader has read by now, whether or not it has written the results. */
  onMark(mark: InputEnds, positions: readonly Place[]): void {
    const assigned = new Set(mark.ends.map(keyOf));
    // The reader can never pass a mark with a partition that it has lost.
    this.#pending.take(({ ends }) => ends.some((end) => !assigned.has(keyOf(end))));
    if (mark.deletedTopics !== undefined) {
      this.#evidence.waitReason = `It reads ${mark.deletedTopics.join(", ")}, which no longer exists.`;
      return;
    }
    this.#pending.add(mark);
    const oldest = this.#pending.oldest!;
    const distanceTo = distanceFrom(positions);
    const distance = sum(oldest.ends, distanceTo);
    const before = this.#closest?.mark === oldest ? this.#closest.distance : null;
    if (before !== null && distance < before) this.#evidence.onProgress();
    this.#closest = { mark: oldest, distance: Math.min(distance, before ?? distance) };
    const holding = oldest.ends.find((end) => distanceTo(end) > 0);
    const end = holding && mark.ends.find((each) => keyOf(each) === keyOf(holding));
    this.#evidence.waitReason = waitReasonAt(end, distanceTo);
  }

  /** Call this if a mark could not be taken. */
  onError(error: unknown): void {
    this.#evidence.waitReason = `It cannot look up the ends of its topics: ${errorMessage(error)}`;
  }

  /** Returns the newest mark before these positions. Null if there is none since the last call. */
  passed(positions: readonly Place[]): Mark | null {
    const distanceTo = distanceFrom(positions);
    const mark = this.#pending.take(({ ends }) => ends.every((end) => distanceTo(end) === 0));
    if (mark === null) return null;
    if (!this.hasPending) this.#evidence.waitReason = null;
    return { timeMs: mark.timeMs, partitions: mark.partitions };
  }
}

function waitReasonAt(end: InputEnds["ends"][number] | undefined, distanceTo: (end: Place) => number): string {
  if (end === undefined) return "It has read records whose results it has not committed yet.";
  const { offset, stableOffset = offset } = end;
  const place = `partition ${end.partition} of ${end.topic}`;
  if (stableOffset < offset && distanceTo({ ...end, offset: stableOffset }) === 0)
    return `It waits for a transaction that is open at offset ${stableOffset} in ${place}.`;
  return `It has yet to process ${counted(distanceTo(end), "offset")} in ${place}.`;
}
