// The segments of one partition in remote storage, and which of them hold a log's records. Gets the metadata records in their order; does not decide what to
// copy or delete.
import type { Uuid } from "../base/index.ts";
import type { LeaderEpochEntry } from "../log/index.ts";
import type { Offset } from "../model/index.ts";
import { type RemoteSegment, type RemoteSegmentState, sharedEnd } from "./remote-segment.ts";

const allowed: Readonly<Record<RemoteSegmentState, readonly RemoteSegmentState[]>> = {
  copying: ["copied", "deleting"],
  copied: ["deleting"],
  deleting: ["deleted"],
  deleted: [],
};

export class RemoteSegments {
  private readonly byId = new Map<Uuid, RemoteSegment>();
  /** Segments in the state "copied", by start offset. */
  private copied: RemoteSegment[] = [];
  /**
   * The number of offsets in the longest copied segment. A segment that holds an offset begins at most this far before it, so a search need not look further
   * back.
   */
  private longest = 0;
  private abortedCount = 0;

  /** Whether any copied segment has aborted transactions. */
  get hasAborted(): boolean {
    return this.abortedCount > 0;
  }

  get size(): number {
    return this.byId.size;
  }

  all(): IterableIterator<RemoteSegment> {
    return this.byId.values();
  }

  get(id: Uuid): RemoteSegment | null {
    return this.byId.get(id) ?? null;
  }

  /** Adds a segment. A repeated record about the same segment has no effect. */
  add(segment: RemoteSegment): void {
    if (this.byId.has(segment.id)) return;
    this.byId.set(segment.id, segment);
    if (segment.state === "copied") this.insert(segment);
  }

  /**
   * Changes a segment's state. Returns false if the segment is unknown or this change is not allowed. For example, a broker that has copied a segment learns in
   * this way that another broker has deleted the copy in the meantime.
   */
  change(id: Uuid, state: RemoteSegmentState): boolean {
    const before = this.byId.get(id);
    if (before === undefined) return false;
    if (before.state === state) return true;
    if (!allowed[before.state].includes(state)) return false;
    if (before.state === "copied") {
      this.copied = this.copied.filter((segment) => segment !== before);
      if (before.hasAborted) this.abortedCount--;
    }
    if (state === "deleted") {
      this.byId.delete(id);
      return true;
    }
    const segment = { ...before, state };
    this.byId.set(id, segment);
    if (state === "copied") this.insert(segment);
    return true;
  }

  /** Marks a copied segment as skipped. It stays in its place, so that the log's offsets have no hole. */
  skip(id: Uuid): void {
    const before = this.byId.get(id);
    if (before?.state !== "copied") return;
    const segment = { ...before, isSkipped: true };
    this.byId.set(id, segment);
    this.copied[this.copied.indexOf(before)] = segment;
  }

  private insert(segment: RemoteSegment): void {
    this.copied.splice(this.placeAfter(segment.startOffset), 0, segment);
    if (segment.hasAborted) this.abortedCount++;
    this.longest = Math.max(this.longest, segment.endOffset - segment.startOffset);
  }

  /** How many copied segments begin at or before `offset`. This is also the index of the first one that begins later. */
  private placeAfter(offset: number): number {
    let low = 0;
    let high = this.copied.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.copied[middle]!.startOffset <= offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Finds a segment in remote storage that has this log's record at `offset`; null if there is none. `endOffset`: the segment and the log have the same records
   * up to this offset.
   */
  find(offset: number, logEpochs: readonly LeaderEpochEntry[]): { segment: RemoteSegment; endOffset: Offset } | null {
    for (let index = this.placeAfter(offset) - 1; index >= 0; index--) {
      const segment = this.copied[index]!;
      if (segment.startOffset + this.longest <= offset) break;
      const endOffset = sharedEnd(segment, offset, logEpochs);
      if (endOffset > offset) return { segment, endOffset };
    }
    return null;
  }

  /**
   * Finds the remote segments that together contain this log's records from `from` on, without a gap. `endOffset` is the offset after the last record that the
   * segments and this log have in common, or `from` if there is no such record.
   */
  chain(from: number, logEpochs: readonly LeaderEpochEntry[]): { segments: RemoteSegment[]; endOffset: Offset } {
    const segments: RemoteSegment[] = [];
    let endOffset = from as Offset;
    for (let found = this.find(from, logEpochs); found !== null; found = this.find(endOffset, logEpochs)) {
      segments.push(found.segment);
      endOffset = found.endOffset;
    }
    return { segments, endOffset };
  }

  /**
   * The first offset from `from` on that remote storage has for this log; null if there is none. This is not always the first offset of a remote segment: the
   * log may start inside one.
   */
  firstOffset(from: number, logEpochs: readonly LeaderEpochEntry[]): Offset | null {
    if (this.find(from, logEpochs) !== null) return from as Offset;
    const later = [
      ...this.copied.slice(this.placeAfter(from)),
      ...logEpochs.filter((entry) => entry.startOffset > from),
    ];
    for (const { startOffset } of later.sort((one, other) => one.startOffset - other.startOffset))
      if (this.find(startOffset, logEpochs) !== null) return startOffset;
    return null;
  }
}
