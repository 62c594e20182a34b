// Decides what to do with a database's changes that arrive out of order. The task merges a topic's partitions into the
// order of the database's log, but three kinds of records can still come late: the copies of a truncate in the other
// partitions, changes that a source repeats after a crash, and records that were slow to reach their partition.
//
// In a resync, the source reads its whole table again. It first sends a truncate to each partition, and then the rows.
// All these records carry the resync's id.
//
// A position is a change's place in the database's log, and an identity is a row's key as a string. `#high` is the
// latest position so far, and a change before it is late. A late change must not overwrite a newer row, so the last
// change of each key is remembered. To bound the memory, there are two generations: new entries go into `#versions`,
// and when that is full, it replaces `#olderVersions`. `#forgotten` is the position up to which entries may have been
// dropped in this way, and `#olderHigh` is the value that it gets when the older generation is dropped.
import type { SinkRecord } from "@blumfeld/connect";
import { partitionOfKey } from "@blumfeld/core/protocol";
import {
  comparePositions,
  type LogPosition,
  parsePosition,
  positionText,
  resyncIdOf,
} from "../../base/log-position.ts";

/** What is stored with the table's offsets, under these names. */
export interface OrderMarks {
  /** The latest position that the table has met. */
  readonly high?: string | undefined;
  /** The position of the last truncate. */
  readonly truncate?: string | undefined;
  /** The ids of the last resyncs, the newest first. */
  readonly readings?: readonly string[] | undefined;
  /** If the last truncate has begun a resync: the partitions that have delivered their copy of it. */
  readonly passed?: readonly number[] | undefined;
}

/** The last change that was applied to a key. */
interface Version {
  readonly position: LogPosition;
  readonly partition: number;
  readonly resyncId: string | null;
}

/** The last changes of this many keys are remembered, and up to as many before them. */
export const versionsMax = 10_000;
const resyncIdsMax = 4;
const minuteUs = 60_000_000n;
const hourUs = 3_600_000_000n;

/**
 * Orders two positions in the database's log: negative if `one` is earlier, 0 if they are equal, and null if they
 * cannot be compared.
 *
 * The log of a restored database begins again at lower positions, which makes its new changes look old. So the result
 * is also null if the change at the lower position was made much later by the clock: more than an hour, or more than a
 * minute for a row of a snapshot.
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
  /** The latest position that each partition has delivered. */
  readonly #highs: LogPosition[] = [];
  #truncate: LogPosition | null;
  #resyncIds: readonly string[];
  #truncatedPartitions: readonly number[] | undefined;
  /** By the identities of the keys. Every change that was applied and is later than `#forgotten` is in one of them. */
  #versions = new Map<string, Version>();
  #olderVersions = new Map<string, Version>();
  /** The keys of the changes up to this position may no longer be known. */
  #forgotten: LogPosition | null;
  /** No change in `#olderVersions` is later. */
  #olderHigh: LogPosition | null;

  /**
   * Restores the order from the marks that were committed with the table's offsets. The keys' last changes are not
   * stored, so all up to the latest position count as forgotten.
   */
  constructor({ high = "", passed, readings = [], truncate = "" }: OrderMarks, partitionCount: number) {
    this.#partitionCount = partitionCount;
    this.#high = parsePosition(high);
    this.#truncate = parsePosition(truncate);
    this.#resyncIds = readings;
    this.#truncatedPartitions = passed;
    this.#forgotten = this.#high;
    this.#olderHigh = this.#high;
  }

  /** What has to be committed with the table's offsets, so that a restarted task judges changes in the same way. */
  get marks(): OrderMarks {
    return {
      high: this.#high === null ? undefined : positionText(this.#high),
      truncate: this.#truncate === null ? undefined : positionText(this.#truncate),
      readings: this.#resyncIds.length === 0 ? undefined : this.#resyncIds,
      passed: this.#truncatedPartitions,
    };
  }

  /**
   * With one partition, records are simply applied in the order of their offsets. That is safe, because a source that
   * repeats a change repeats all later ones too.
   */
  get hasOnePartition(): boolean {
    return this.#partitionCount === 1;
  }

  /** Whether a change from later in the database's log has arrived already. */
  isLate(position: LogPosition | null): boolean {
    return precedes(position, this.#high);
  }

  /**
   * Whether the last truncate came after this change, so that the change must not be applied any more. That includes
   * the rows of an earlier resync. Nothing counts as truncated in a partition that has delivered its own copy of the
   * truncate, or in a topic with one partition, because there the offsets give the order. `#resyncIds` has the newest
   * resync first.
   */
  isTruncated(record: SinkRecord, position: LogPosition | null): boolean {
    if (
      this.#truncate === null ||
      this.hasOnePartition ||
      this.#truncatedPartitions?.includes(record.original.partition)
    )
      return false;
    return precedes(position, this.#truncate) || this.#resyncIds.indexOf(resyncIdOf(record) ?? "") > 0;
  }

  /**
   * Whether a late change is obsolete, because its key has had a later change in another partition. Returns null if the
   * key's last change may have been forgotten, so that nobody can tell.
   */
  isSuperseded({ original }: SinkRecord, position: LogPosition, identity: string): boolean | null {
    const version = this.#versions.get(identity) ?? this.#olderVersions.get(identity);
    if (version !== undefined) return version.partition !== original.partition && precedes(position, version.position);
    if (!precedes(position, this.#forgotten)) return false;
    // The key's entry may have been dropped. But if the key still hashes to this partition, its later changes come
    // through this partition too, and so follow this one.
    const { key } = original as { readonly key?: unknown };
    return key instanceof Uint8Array && partitionOfKey(key, this.#partitionCount) === original.partition ? false : null;
  }

  /**
   * Whether the source has sent this late record for the second time. That shows when the record's own partition has
   * already delivered a later change.
   */
  isRepeated({ original }: SinkRecord, position: LogPosition | null): boolean {
    return this.hasOnePartition || precedes(position, this.#highs[original.partition] ?? null);
  }

  /**
   * Remembers a change's position. `identity` is that of the key whose row the change has decided, or null if it was
   * not applied.
   */
  note(record: SinkRecord, position: LogPosition | null, identity: string | null): void {
    if (position === null) return;
    if (!this.isLate(position)) this.#high = position;
    if (this.hasOnePartition) return;
    if (!this.isRepeated(record, position)) this.#highs[record.original.partition] = position;
    if (identity === null) return this.forgetKeys();
    this.#versions.set(identity, { position, partition: record.original.partition, resyncId: resyncIdOf(record) });
    // To bound the memory, a full map becomes the older one, and the former older one is forgotten.
    if (this.#versions.size < versionsMax) return;
    this.#forgotten = this.#olderHigh;
    this.#olderHigh = this.#high;
    this.#olderVersions = this.#versions;
    this.#versions = new Map();
  }

  /**
   * Forgets which change each key has had last, and notes that this is unknown for all positions so far. Call this when
   * the entries no longer describe the table: it has got other key columns, it was emptied, or a change was not
   * applied.
   */
  forgetKeys(): void {
    this.#versions.clear();
    this.#olderVersions.clear();
    this.#forgotten = this.#high;
    this.#olderHigh = this.#high;
  }

  /**
   * Whether this truncate can be ignored, because the table has had it or a later one. Each partition has its own copy
   * of a truncate. For a copy of the one that began the current resync, this also notes the partition as having
   * delivered it.
   */
  isKnownTruncate(record: SinkRecord, position: LogPosition | null): boolean {
    if (this.hasOnePartition) return false;
    const resyncId = resyncIdOf(record);
    const order = orderOf(position, this.#truncate);
    if (resyncId === null) return order !== null && order <= 0;
    // The age is 0 for the current resync, above 0 for an earlier one, and -1 for a new one.
    const age = this.#resyncIds.indexOf(resyncId);
    if (age !== 0) return age > 0;
    // A source that begins a resync again may keep its id. So a truncate with the current id is new if its position is
    // later, or cannot be compared.
    if ((order ?? 1) > 0) return false;
    if (order === 0)
      this.#truncatedPartitions &&= [...new Set([...this.#truncatedPartitions, record.original.partition])];
    return true;
  }

  /**
   * Returns the keys whose rows must survive a new truncate. For example, partition 1 has delivered an insert at
   * position 12, and only then does partition 0 deliver a truncate at position 10: the inserted row has to stay.
   * Returns null if some of these keys may have been forgotten.
   */
  keysKeptBy(record: SinkRecord, position: LogPosition): string[] | null {
    if (this.hasOnePartition) return [];
    const resyncId = resyncIdOf(record);
    const versions = [...new Map([...this.#olderVersions, ...this.#versions])];
    const keysWhere = (isKept: (version: Version) => boolean): string[] =>
      versions
        .filter(([, version]) => version.partition !== record.original.partition && isKept(version))
        .map(([identity]) => identity);
    const isUnknown = resyncId === null ? precedes(position, this.#forgotten) : this.#hasForgottenPartOf(position);
    if (isUnknown) return null;
    if (resyncId !== null && !versions.some(([, version]) => version.resyncId === resyncId)) {
      // No row of this resync has come yet, so the older rows can go: the resync will bring them again. It will not
      // bring the changes from after its start, so these are kept. They can have come through a partition that was
      // added later and has no copy of the truncate. The time is compared too, because a restored database has old
      // changes at high positions.
      const isLater = (other: LogPosition): boolean => precedes(position, other) && other.timeUs >= position.timeUs;
      return keysWhere((version) => version.resyncId === null && isLater(version.position));
    }
    return keysWhere((version) => (orderOf(version.position, position) ?? -1) >= 0);
  }

  /**
   * Whether the table may already hold rows from this resync, or changes after its start, whose keys were forgotten,
   * for example in a restart of the task. The truncate would delete these rows and nothing would send them again, so
   * the resync cannot repair the table.
   */
  #hasForgottenPartOf(resyncStart: LogPosition): boolean {
    const forgotten = this.#forgotten;
    if (forgotten === null || forgotten.timeUs < resyncStart.timeUs) return false;
    const order = orderOf(forgotten, resyncStart) ?? -1;
    return order > 0 || (order === 0 && forgotten.isSnapshot);
  }

  /**
   * Call this when a truncate has been applied. If no rows were kept, the table's order begins again at its position. A
   * truncate that begins a resync makes that the current one, and starts the list of the partitions that have delivered
   * their copy of it.
   */
  onTruncated(record: SinkRecord, position: LogPosition | null, hasKeptRows: boolean): void {
    const resyncId = resyncIdOf(record);
    this.#truncate = position;
    this.#truncatedPartitions = resyncId === null ? undefined : [record.original.partition];
    if (resyncId !== null) this.#resyncIds = [...new Set([resyncId, ...this.#resyncIds])].slice(0, resyncIdsMax);
    if (hasKeptRows) return;
    this.#high = position;
    this.forgetKeys();
  }
}
