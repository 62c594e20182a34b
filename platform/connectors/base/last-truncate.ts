// Decides which changes and which truncates of a table lie before the last truncate that a copy has followed. A
// truncate is in every partition of its topic, and the partitions are read at different speeds.
import { comparePositions, type LogPosition, parsePosition, positionText } from "./log-position.ts";

/** Where a change or a truncate stands. */
export interface Mark {
  readonly position: LogPosition | null;
  readonly resyncId: string | null;
}

/** How many rows of a reading a copy has got. */
export interface StagedRows {
  readonly count: number;
  /** How many the reading has. Null until its last row has come. */
  readonly total: number | null;
  /** By partition, the offset after the last row that was counted. */
  readonly offsets: Readonly<Record<number, number>>;
}

export interface LastTruncate extends Mark {
  /** The ids of the readings before it. Those of an idle database have the same position. */
  readonly earlierIds: readonly string[];
  /** Set from a reading until the next row, which decides the columns and the key of a copy that is created anew. */
  readonly awaitsRow?: true | undefined;
  /** Set while the reading's rows are collected beside the copy. */
  readonly staged?: StagedRows | undefined;
}

const earlierIdsMax = 8;
/** If the times of two positions contradict their order by more than this, the database has begun a new log. */
const timeSlackUs = 60_000_000n;

/** Whether `a` is earlier than `b`. Between different logs, the time decides. */
export function isEarlier(a: LogPosition | null, b: LogPosition | null): boolean {
  if (a === null || b === null) return false;
  const order = comparePositions(a, b);
  return order === null ? a.timeUs < b.timeUs : order < 0 && a.timeUs < b.timeUs + timeSlackUs;
}

/** Whether the truncate has removed what this change did. `hasPassed`: the change follows it in its own partition. */
export function isOutdated({ position, resyncId }: Mark, last: LastTruncate | null, hasPassed = false): boolean {
  if (last === null || (resyncId !== null && resyncId === last.resyncId)) return false;
  if (resyncId !== null && last.earlierIds.includes(resyncId)) return true;
  // A source repeats a real truncate together with the changes before it. A reading has a new id each time.
  return !(hasPassed && last.resyncId !== null) && isEarlier(position, last.position);
}

/** Whether two records are the same truncate, in different partitions or repeated. */
export function isSameTruncate(a: Mark, b: Mark | null): boolean {
  if (b === null) return false;
  if (a.resyncId !== null || b.resyncId !== null) return a.resyncId === b.resyncId;
  return a.position !== null && b.position !== null && comparePositions(a.position, b.position) === 0;
}

export const isNewTruncate = (truncate: Mark, last: LastTruncate | null): boolean =>
  !isSameTruncate(truncate, last) && !isOutdated(truncate, last);

export function afterTruncate({ position, resyncId }: Mark, last: LastTruncate | null): LastTruncate {
  const ids = last === null ? [] : [...last.earlierIds, last.resyncId ?? []].flat();
  return { position, resyncId, earlierIds: ids.slice(-earlierIdsMax) };
}

/** The form in which a copy stores it. No truncate is the empty string. */
export function truncateText(last: LastTruncate | null): string {
  if (last === null) return "";
  const { awaitsRow, earlierIds, position, resyncId, staged } = last;
  return JSON.stringify({ position: position && positionText(position), resyncId, earlierIds, awaitsRow, staged });
}

export function parseTruncate(text: string): LastTruncate | null {
  if (text === "") return null;
  const stored = JSON.parse(text) as Omit<LastTruncate, "position"> & { readonly position: string | null };
  return { ...stored, position: stored.position === null ? null : parsePosition(stored.position) };
}
