// The identity of a metadata history: which epoch wrote which offsets, and with which batch each epoch began. A history
// that was founded again or has forked repeats epochs and offsets, but not those batches, which contain their time.
// All of it is derived from the log, so the logs of Apache Kafka and of earlier releases have a lineage too.
import { MalformedMessage, type Random } from "../../base/index.ts";
import type { SnapshotId } from "./metadata-quorum.ts";

/** Offsets that are known to be of one epoch. The epoch may have more. */
export interface EpochSpan {
  readonly epoch: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** The checksum of the epoch's first batch, which is at `startOffset`; -1 if the epoch may have begun earlier. */
  readonly crc: number;
  /** The timestamp at `startOffset`; not positive if it is unknown. */
  readonly timestampMs: number;
}

export interface BatchFacts {
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly epoch: number;
  readonly crc: number;
  readonly timestampMs: number;
}

/** How many committed epochs are stored and sent, besides the first one. */
export const lineageEpochCountMax = 255;
const numberBytes = 8;
const spanNumberCount = 5;

export class Lineage {
  /** Every record before this offset is known to be committed, whether or not this node has it. */
  committedEnd = 0;
  /** In the order of their epochs. Epochs may be missing, as before a snapshot of Apache Kafka. */
  spans: EpochSpan[] = [];

  /** Throws MalformedMessage. */
  static decode(bytes: Buffer): Lineage {
    const count = bytes.length / numberBytes;
    if (count % spanNumberCount !== 1) throw new MalformedMessage(`a lineage cannot have ${bytes.length} bytes`);
    const numbers = Array.from({ length: count }, (_, index) => bytes.readDoubleBE(index * numberBytes));
    if (!numbers.every(Number.isInteger)) throw new MalformedMessage("a lineage has an invalid integer");
    const lineage = new Lineage();
    lineage.committedEnd = numbers[0]!;
    for (let at = 1; at < count; at += spanNumberCount)
      lineage.spans.push({
        epoch: numbers[at]!,
        startOffset: numbers[at + 1]!,
        endOffset: numbers[at + 2]!,
        crc: numbers[at + 3]!,
        timestampMs: numbers[at + 4]!,
      });
    return lineage;
  }

  /** Has the first epoch, the last `epochCountMax` committed ones, and all later ones. */
  encode(epochCountMax = lineageEpochCountMax): Buffer {
    const { committedEnd, spans } = this;
    const lastOmitted = spans.findLastIndex(({ startOffset }) => startOffset < committedEnd) - epochCountMax;
    const numbers = spans
      .filter((_, index) => index === 0 || index > lastOmitted)
      .flatMap((span) => [span.epoch, span.startOffset, span.endOffset, span.crc, span.timestampMs]);
    const bytes = Buffer.allocUnsafe((1 + numbers.length) * numberBytes);
    for (const [index, value] of [committedEnd, ...numbers].entries()) bytes.writeDoubleBE(value, index * numberBytes);
    return bytes;
  }

  get committed(): Lineage {
    return this.before(this.committedEnd);
  }

  /** Where a log must at least end to have all that is known to be committed. */
  get committedLogEnd(): SnapshotId {
    return { endOffset: this.committedEnd, epoch: this.spanAt(this.committedEnd - 1)?.epoch ?? 0 };
  }

  before(endOffset: number): Lineage {
    const part = new Lineage();
    part.committedEnd = Math.min(this.committedEnd, endOffset);
    part.spans = this.spans;
    part.truncateTo(endOffset);
    return part;
  }

  truncateTo(endOffset: number): void {
    this.spans = this.spans
      .filter(({ startOffset }) => startOffset < endOffset)
      .map((span) => (span.endOffset > endOffset ? { ...span, endOffset } : span));
  }

  commit(endOffset: number): void {
    this.committedEnd = Math.max(this.committedEnd, endOffset);
  }

  spanAt(offset: number): EpochSpan | undefined {
    const span = this.spans.findLast(({ startOffset }) => startOffset <= offset);
    return span !== undefined && offset < span.endOffset ? span : undefined;
  }

  /** Whether nothing that is known speaks against this batch. */
  admits({ baseOffset, crc, epoch }: BatchFacts): boolean {
    const span = this.spanAt(baseOffset);
    if (span === undefined) return true;
    return span.epoch === epoch && (baseOffset > span.startOffset || span.crc < 0 || span.crc === crc);
  }

  /** Call this for each batch of the log, in order. */
  onBatch({ baseOffset, crc, epoch, lastOffset, timestampMs }: BatchFacts): void {
    const isFirst = baseOffset === 0 || (this.spanAt(baseOffset - 1)?.epoch ?? epoch) < epoch;
    this.add({ epoch, startOffset: baseOffset, endOffset: lastOffset + 1, crc: isFirst ? crc : -1, timestampMs });
  }

  /** Call this when a snapshot replaces the log. Its lineage must not contradict this one. */
  onSnapshot(snapshot: Lineage): void {
    this.truncateTo(this.committedEnd);
    for (const span of snapshot.spans) this.add(span);
    this.commit(snapshot.committedEnd);
  }

  add(span: EpochSpan): void {
    const index = this.spans.findLastIndex(({ epoch }) => epoch <= span.epoch);
    const known = this.spans[index];
    if (known?.epoch !== span.epoch) {
      this.spans.splice(index + 1, 0, span);
      return;
    }
    const { crc, epoch, startOffset, timestampMs } =
      span.crc >= 0 || span.startOffset < known.startOffset ? span : known;
    this.spans[index] = { epoch, startOffset, endOffset: Math.max(known.endOffset, span.endOffset), crc, timestampMs };
  }

  /** The first epoch of this lineage that began differently in the other one, and so has had two leaders. */
  firstTwin(other: Lineage): EpochSpan | undefined {
    const others = new Map(other.spans.map((span) => [span.epoch, span]));
    return this.spans.find((span) => {
      const twin = others.get(span.epoch);
      return twin !== undefined && (deniesBeginning(span, twin) || deniesBeginning(twin, span));
    });
  }

  /** Why the two cannot be parts of one history; null if they can. */
  contradiction(other: Lineage): string | null {
    const twin = this.firstTwin(other);
    if (twin !== undefined)
      return twin.startOffset === 0 ? foundedTwice : `epoch ${twin.epoch} has different records in the two histories`;
    if (isFoundedAfter(this, other) || isFoundedAfter(other, this)) return foundedLater;
    const both = new Lineage();
    for (const span of [...this.spans, ...other.spans].sort((one, next) => one.epoch - next.epoch)) both.add(span);
    for (const [index, { epoch, startOffset }] of both.spans.entries()) {
      const earlier = both.spans[index - 1];
      if (earlier === undefined || earlier.endOffset <= startOffset) continue;
      if (startOffset === 0) return foundedTwice;
      return `one history has epoch ${epoch} at offset ${startOffset}, and the other has epoch ${earlier.epoch} up to offset ${earlier.endOffset - 1}`;
    }
    return null;
  }
}

const foundedTwice = "controllers have begun a new cluster with this cluster's id, on empty disks or by a recovery";
const foundedLater =
  "the two histories share no offset, and the earlier offsets have the later times. Either a controller's clock was " +
  `ahead and this node has only fallen behind, or ${foundedTwice}`;

function deniesBeginning(span: EpochSpan, twin: EpochSpan): boolean {
  return span.crc >= 0 && (twin.startOffset < span.startOffset || (twin.crc >= 0 && twin.crc !== span.crc));
}

/**
 * A cluster that had deleted the beginning of its log before its upgrade shares no offset with one that is founded
 * again. Only then do the clocks decide: a history cannot begin after its own continuation. One epoch that began
 * in time shows that a clock was ahead at the founding, and has been corrected.
 */
function isFoundedAfter({ spans }: Lineage, { spans: [continuation] }: Lineage): boolean {
  if (spans[0]?.startOffset !== 0 || continuation === undefined || continuation.timestampMs <= 0) return false;
  if (spans.at(-1)!.endOffset > continuation.startOffset) return false;
  const times = spans.map(({ timestampMs }) => timestampMs).filter((timeMs) => timeMs > 0);
  return times.length > 0 && times.every((timeMs) => timeMs > continuation.timestampMs);
}

/** For the header of a snapshot that begins a history of its own, which contradicts every other. */
export function newLineage({ endOffset, epoch }: SnapshotId, random: Pick<Random, "uint32">, nowMs: number): Buffer {
  const lineage = new Lineage();
  lineage.add({ epoch, startOffset: 0, endOffset, crc: random.uint32(), timestampMs: nowMs });
  lineage.commit(endOffset);
  return lineage.encode();
}
