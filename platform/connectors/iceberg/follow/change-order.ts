// Decides what to do with a database's changes that arrive out of order. The task merges a topic's partitions into the
// order of the database's log, but three kinds of records can still come late: the copies of a truncate in the other
// partitions, changes that a source repeats after a crash, and records that were slow to reach their partition.
//
// In a resync, the source reads its whole table again. It first sends a truncate to each partition, and then the rows.
// All these records carry the resync's id.
//
// A position is a change's place in the database's log, and an identity is a row's key as a string. A change is late if
// one with a later position has arrived before it. It must not overwrite a newer row, so the last change of each key,
// its version, is remembered. That memory is bounded: versions up to the position `#forgottenUpTo` may have been
// dropped.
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
  /** The id of a resync of which the table has met a record, but has not applied the truncate. */
  readonly early?: string | undefined;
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
  #latestPosition: LogPosition | null;
  /** The latest position that each partition has delivered. */
  readonly #latestByPartition: LogPosition[] = [];
  #lastTruncate: LogPosition | null;
  #resyncIds: readonly string[];
  #partitionsPastTruncate: readonly number[] | undefined;
  #earlyResyncId: string | undefined;
  /** By the identities of the keys. Every applied change that is later than `#forgottenUpTo` is in one of them. */
  #versions = new Map<string, Version>();
  #olderVersions = new Map<string, Version>();
  /** The keys of the changes up to this position may no longer be known. */
  #forgottenUpTo: LogPosition | null;
  /** No change in `#olderVersions` is later. */
  #olderVersionsUpTo: LogPosition | null;

  /**
   * Restores the order from the marks that were committed with the table's offsets. The keys' last changes are not
   * stored, so all up to the latest position count as forgotten.
   */
  constructor({ early, high = "", passed, readings = [], truncate = "" }: OrderMarks, partitionCount: number) {
    this.#partitionCount = partitionCount;
    this.#latestPosition = parsePosition(high);
    this.#lastTruncate = parsePosition(truncate);
    this.#resyncIds = readings;
    this.#partitionsPastTruncate = passed;
    this.#earlyResyncId = early;
    this.#forgottenUpTo = this.#latestPosition;
    this.#olderVersionsUpTo = this.#latestPosition;
  }

  /** What has to be committed with the table's offsets, so that a restarted task judges changes in the same way. */
  get marks(): OrderMarks {
    return {
      high: this.#latestPosition === null ? undefined : positionText(this.#latestPosition),
      truncate: this.#lastTruncate === null ? undefined : positionText(this.#lastTruncate),
      readings: this.#resyncIds.length === 0 ? undefined : this.#resyncIds,
      passed: this.#partitionsPastTruncate,
      early: this.#earlyResyncId,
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
    return precedes(position, this.#latestPosition);
  }

  /**
   * Whether this change is from before the last truncate, or is a row of an earlier resync, so that it must not be
   * applied any more.
   */
  isTruncated(record: SinkRecord, position: LogPosition | null): boolean {
    if (this.#lastTruncate === null || this.hasOnePartition) return false;
    // If the record's own partition has delivered its copy of the truncate, the record came after that.
    if (this.#partitionsPastTruncate?.includes(record.original.partition)) return false;
    return precedes(position, this.#lastTruncate) || this.#isEarlierResync(resyncIdOf(record) ?? "");
  }

  /** Whether the id is that of a resync before the current one. `#resyncIds` begins with the current one. */
  #isEarlierResync(resyncId: string): boolean {
    return this.#resyncIds.indexOf(resyncId) > 0;
  }

  /**
   * Whether a late change is obsolete, because its key has had a later change in another partition. Returns null if the
   * key's last change may have been forgotten, so that nobody can tell.
   */
  isSuperseded({ original }: SinkRecord, position: LogPosition, identity: string): boolean | null {
    const version = this.#versions.get(identity) ?? this.#olderVersions.get(identity);
    if (version !== undefined) return version.partition !== original.partition && precedes(position, version.position);
    if (!precedes(position, this.#forgottenUpTo)) return false;
    // The key's entry may have been dropped. But if the key still hashes to this partition, its later changes come
    // through this partition too, and so follow this one.
    const { key } = original as { readonly key?: unknown };
    const hashesHere = key instanceof Uint8Array && partitionOfKey(key, this.#partitionCount) === original.partition;
    return hashesHere ? false : null;
  }

  /**
   * Whether the source has sent this late record for the second time. That shows when the record's own partition has
   * already delivered a later change.
   */
  isRepeated({ original }: SinkRecord, position: LogPosition | null): boolean {
    return this.hasOnePartition || precedes(position, this.#latestByPartition[original.partition] ?? null);
  }

  /**
   * Remembers a change's position, and makes the change the version of its key. `identity` is the key whose row it has
   * written or deleted. It is null if the change was not applied, and then the versions of all keys are forgotten.
   */
  note(record: SinkRecord, position: LogPosition | null, identity: string | null): void {
    if (position === null) return;
    if (!this.isLate(position)) this.#latestPosition = position;
    if (this.hasOnePartition) return;
    if (!this.isRepeated(record, position)) this.#latestByPartition[record.original.partition] = position;
    const resyncId = resyncIdOf(record);
    if (resyncId !== null && !this.#resyncIds.includes(resyncId)) this.#earlyResyncId = resyncId;
    if (identity === null) return this.forgetKeys();
    this.#versions.set(identity, { position, partition: record.original.partition, resyncId });
    if (this.#versions.size >= versionsMax) this.#rotateVersions();
  }

  /** Remembers the position of a change that was refused or ignored. */
  noteUnapplied(record: SinkRecord, position: LogPosition | null): void {
    this.note(record, position, null);
  }

  /** Bounds the memory, which has two generations of versions: the older is dropped, and the newer takes its place. */
  #rotateVersions(): void {
    this.#forgottenUpTo = this.#olderVersionsUpTo;
    this.#olderVersionsUpTo = this.#latestPosition;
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
    this.#forgottenUpTo = this.#latestPosition;
    this.#olderVersionsUpTo = this.#latestPosition;
  }

  /** Whether this truncate can be ignored, because the table has had a copy of it, or a later one. */
  isKnownTruncate(record: SinkRecord, position: LogPosition | null): boolean {
    if (this.hasOnePartition) return false;
    const order = orderOf(position, this.#lastTruncate);
    const isAtOrBeforeLast = order !== null && order <= 0;
    const resyncId = resyncIdOf(record);
    const currentResyncId = this.#resyncIds[0];
    // The current id alone does not make a truncate known, because a source that begins a resync again may keep its id.
    if (resyncId === null || resyncId === currentResyncId) return isAtOrBeforeLast;
    return this.#isEarlierResync(resyncId);
  }

  /**
   * Call this for a truncate that is ignored as known. If it is a copy of the one that began the current resync, its
   * partition is noted as having delivered that.
   */
  onKnownTruncate(record: SinkRecord, position: LogPosition | null): void {
    const isCopy = resyncIdOf(record) === this.#resyncIds[0] && orderOf(position, this.#lastTruncate) === 0;
    if (isCopy)
      this.#partitionsPastTruncate &&= [...new Set([...this.#partitionsPastTruncate, record.original.partition])];
  }

  /**
   * Returns the keys whose rows must survive a new truncate. For example, partition 1 has delivered an insert at
   * position 12, and only then does partition 0 deliver a truncate at position 10: the inserted row has to stay.
   * Returns null if some of these keys may have been forgotten. `record` is the truncate.
   */
  keysKeptBy(record: SinkRecord, position: LogPosition): string[] | null {
    if (this.hasOnePartition) return [];
    const resyncId = resyncIdOf(record);
    const versions = [...new Map([...this.#olderVersions, ...this.#versions])];
    // The changes that came through the truncate's own partition are from before it, and are never kept.
    const keysWhere = (isKept: (version: Version) => boolean): string[] =>
      versions
        .filter(([, version]) => version.partition !== record.original.partition && isKept(version))
        .map(([identity]) => identity);
    const mayLackKeys =
      resyncId === null ? precedes(position, this.#forgottenUpTo) : this.#hasForgottenPartOf(resyncId, position);
    if (mayLackKeys) return null;
    const isResyncWithoutRows = resyncId !== null && !versions.some(([, version]) => version.resyncId === resyncId);
    if (isResyncWithoutRows) {
      // The resync will bring all rows again, so only ordinary changes from after its start are kept. Their time must
      // be later too, because a restored database has old changes at high positions.
      const isLater = (other: LogPosition): boolean => precedes(position, other) && other.timeUs >= position.timeUs;
      return keysWhere((version) => version.resyncId === null && isLater(version.position));
    }
    const isAtOrAfterTruncate = (version: Version): boolean => (orderOf(version.position, position) ?? -1) >= 0;
    return keysWhere(isAtOrAfterTruncate);
  }

  /**
   * Whether the table may already hold rows from this resync, or changes after its start, whose keys were forgotten,
   * for example in a restart of the task. The truncate would delete these rows and nothing would send them again, so
   * the resync cannot repair the table.
   */
  #hasForgottenPartOf(resyncId: string, resyncStart: LogPosition): boolean {
    const forgotten = this.#forgottenUpTo;
    if (forgotten === null) return false;
    const order = orderOf(forgotten, resyncStart);
    const isAfterStart = order !== null && order > 0;
    // An earlier time suggests an old change of a restored database. But MySQL's changes have only whole seconds, so
    // the time of a later change does not count once the table has met the resync.
    if (forgotten.timeUs < resyncStart.timeUs) return isAfterStart && resyncId === this.#earlyResyncId;
    if (order !== 0) return isAfterStart;
    // A resync's rows have the position and the time of its truncate. So what the table has met there is a part of this
    // resync, unless the last one began there too.
    const isOfLastResync = this.#lastTruncate !== null && positionText(this.#lastTruncate) === positionText(forgotten);
    return forgotten.isSnapshot || !isOfLastResync;
  }

  /**
   * Call this when a truncate has been applied. If no rows were kept, the table's order begins again at its position. A
   * truncate that begins a resync makes that the current one, and starts the list of the partitions that have delivered
   * their copy of it.
   */
  onTruncated(record: SinkRecord, position: LogPosition | null, hasKeptRows: boolean): void {
    const resyncId = resyncIdOf(record);
    this.#lastTruncate = position;
    this.#partitionsPastTruncate = resyncId === null ? undefined : [record.original.partition];
    if (resyncId !== null) this.#resyncIds = [...new Set([resyncId, ...this.#resyncIds])].slice(0, resyncIdsMax);
    if (resyncId === this.#earlyResyncId) this.#earlyResyncId = undefined;
    if (hasKeptRows) return;
    this.#latestPosition = position;
    this.forgetKeys();
  }
}
