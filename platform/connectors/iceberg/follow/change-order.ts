// Judges the changes of one topic that arrive out of the log's order although its partitions are merged: the copies of
// a truncate, what a source repeats after a crash, and records that were still on their way to their partition.
import type { SinkRecord } from "@blumfeld/connect";
import { partitionOfKey } from "@blumfeld/core/protocol";
import {
  comparePositions,
  type LogPosition,
  parsePosition,
  positionText,
  resyncIdOf,
} from "../../base/log-position.ts";

export interface OrderMarks {
  /** The latest position that the table has met. */
  readonly high?: string | undefined;
  /** The position of the last truncate. */
  readonly truncate?: string | undefined;
  /** The ids of the last readings of the whole table, the newest first. */
  readonly readings?: readonly string[] | undefined;
  /** If the last truncate has begun a reading: the partitions that have shown their copy of it. */
  readonly passed?: readonly number[] | undefined;
}

interface Version {
  readonly position: LogPosition;
  readonly partition: number;
  readonly reading: string | null;
}

/** The last changes of this many keys are remembered, and up to as many before them. */
export const versionsMax = 10_000;
const readingsMax = 4;
const [minuteUs, hourUs] = [60_000_000n, 3_600_000_000n];

/**
 * Like `comparePositions`. The log of a database that was restored begins again at lower positions, so it is null too
 * if the change at the lower one was made much later.
 */
export function orderOf(one: LogPosition | null, other: LogPosition | null): number | null {
  if (one === null || other === null) return null;
  const order = comparePositions(one, other);
  if (order === null || order === 0) return order;
  const lower = order < 0 ? one : other;
  const higher = order < 0 ? other : one;
  return lower.timeUs > higher.timeUs + (lower.isSnapshot ? minuteUs : hourUs) ? null : order;
}

const precedes = (one: LogPosition | null, other: LogPosition | null): boolean => (orderOf(one, other) ?? 0) < 0;

export class ChangeOrder {
  readonly #partitionCount: number;
  #high: LogPosition | null;
  /** By partition. */
  readonly #highs: LogPosition[] = [];
  #truncate: LogPosition | null;
  #readings: readonly string[];
  #passed: readonly number[] | undefined;
  /** By the identities of the keys. Every change that was applied and is later than `#forgotten` is in one of them. */
  #versions = new Map<string, Version>();
  #olderVersions = new Map<string, Version>();
  #forgotten: LogPosition | null;
  /** No change in `#olderVersions` is later. */
  #olderHigh: LogPosition | null;

  constructor({ high = "", passed, readings = [], truncate = "" }: OrderMarks, partitionCount: number) {
    this.#partitionCount = partitionCount;
    this.#high = parsePosition(high);
    this.#truncate = parsePosition(truncate);
    this.#readings = readings;
    this.#passed = passed;
    this.#forgotten = this.#high;
    this.#olderHigh = this.#high;
  }

  get marks(): OrderMarks {
    return {
      high: this.#high === null ? undefined : positionText(this.#high),
      truncate: this.#truncate === null ? undefined : positionText(this.#truncate),
      readings: this.#readings.length === 0 ? undefined : this.#readings,
      passed: this.#passed,
    };
  }

  /** Within one partition the offsets decide, because a source that repeats a change repeats the later ones too. */
  get hasOnePartition(): boolean {
    return this.#partitionCount === 1;
  }

  /** Whether the table has met a later change. */
  isLate(position: LogPosition | null): boolean {
    return precedes(position, this.#high);
  }

  /** Whether the last truncate came after this change, so that the change must not be applied any more. */
  isTruncated(record: SinkRecord, position: LogPosition | null): boolean {
    if (this.#truncate === null || this.hasOnePartition || this.#passed?.includes(record.original.partition))
      return false;
    return precedes(position, this.#truncate) || this.#readings.indexOf(resyncIdOf(record) ?? "") > 0;
  }

  /** For a late change: whether its key has had a later one in another partition. Null if nobody can know. */
  isOvertaken({ original }: SinkRecord, position: LogPosition, identity: string): boolean | null {
    const version = this.#versions.get(identity) ?? this.#olderVersions.get(identity);
    if (version !== undefined) return version.partition !== original.partition && precedes(position, version.position);
    if (!precedes(position, this.#forgotten)) return false;
    // A key that is still sent to this partition has its later changes here too.
    const { key } = original as { readonly key?: unknown };
    return key instanceof Uint8Array && partitionOfKey(key, this.#partitionCount) === original.partition ? false : null;
  }

  /** Whether a late record is a repetition: its own partition has brought this task a later change. */
  isRepeated({ original }: SinkRecord, position: LogPosition | null): boolean {
    return this.hasOnePartition || precedes(position, this.#highs[original.partition] ?? null);
  }

  /** `identity`: that of the key whose row the change has decided. Null if it was not applied. */
  note(record: SinkRecord, position: LogPosition | null, identity: string | null): void {
    if (position === null) return;
    if (!this.isLate(position)) this.#high = position;
    if (this.hasOnePartition) return;
    if (!this.isRepeated(record, position)) this.#highs[record.original.partition] = position;
    if (identity === null) return this.forgetKeys();
    this.#versions.set(identity, { position, partition: record.original.partition, reading: resyncIdOf(record) });
    if (this.#versions.size < versionsMax) return;
    [this.#forgotten, this.#olderHigh] = [this.#olderHigh, this.#high];
    [this.#olderVersions, this.#versions] = [this.#versions, new Map()];
  }

  /** Call this when the identities of the keys change. */
  forgetKeys(): void {
    this.#versions.clear();
    this.#olderVersions.clear();
    [this.#forgotten, this.#olderHigh] = [this.#high, this.#high];
  }

  /** Whether the table has had this truncate, or a later one. Notes the copy of one that has begun a reading. */
  hasHad(record: SinkRecord, position: LogPosition | null): boolean {
    if (this.hasOnePartition) return false;
    const [reading, order] = [resyncIdOf(record), orderOf(position, this.#truncate)];
    if (reading === null) return order !== null && order <= 0;
    const age = this.#readings.indexOf(reading);
    if (age !== 0) return age > 0;
    // A source that begins a reading again may keep its id.
    if ((order ?? 1) > 0) return false;
    if (order === 0) this.#passed &&= [...new Set([...this.#passed, record.original.partition])];
    return true;
  }

  /** The keys whose rows come from after a new truncate and have overtaken it. Null if they are not all known. */
  keptBy(record: SinkRecord, position: LogPosition): string[] | null {
    if (this.hasOnePartition) return [];
    const reading = resyncIdOf(record);
    const versions = [...new Map([...this.#olderVersions, ...this.#versions])];
    // A reading brings all rows again, unless some of them have come already. But it lacks the changes after it, and a
    // partition that was added since then has no copy of the truncate. A restored database has old ones at high positions.
    const isLater = (other: LogPosition): boolean => precedes(position, other) && other.timeUs >= position.timeUs;
    if (reading !== null && this.#hasForgottenPartOf(position)) return null;
    if (reading !== null && !versions.some(([, version]) => version.reading === reading))
      return versions.flatMap(([identity, version]) =>
        version.partition !== record.original.partition && version.reading === null && isLater(version.position)
          ? identity
          : [],
      );
    if (reading === null && precedes(position, this.#forgotten)) return null;
    return versions.flatMap(([identity, version]) =>
      version.partition !== record.original.partition && (orderOf(version.position, position) ?? -1) >= 0
        ? identity
        : [],
    );
  }

  /**
   * Whether the table has passed rows of the reading that begins at this position, or changes after it, without
   * knowing their keys. That happens if it was stopped meanwhile. They do not come again, so the reading is no repair.
   */
  #hasForgottenPartOf(reading: LogPosition): boolean {
    const forgotten = this.#forgotten;
    if (forgotten === null || forgotten.timeUs < reading.timeUs) return false;
    const order = orderOf(forgotten, reading) ?? -1;
    return order > 0 || (order === 0 && forgotten.isSnapshot);
  }

  onTruncated(record: SinkRecord, position: LogPosition | null, hasKeptRows: boolean): void {
    const reading = resyncIdOf(record);
    this.#truncate = position;
    this.#passed = reading === null ? undefined : [record.original.partition];
    if (reading !== null) this.#readings = [...new Set([reading, ...this.#readings])].slice(0, readingsMax);
    if (hasKeptRows) return;
    this.#high = position;
    this.forgetKeys();
  }
}
