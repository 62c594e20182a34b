// Reads where in its database's log a change record comes from, and puts two such positions in order. The records have
// Debezium's envelope, with or without a schema, and come from PostgreSQL, MySQL, MariaDB or MongoDB.
//
// Within one partition, the offsets are the better judge of two changes of a key: a source that repeats changes after a
// crash repeats all later ones too. Positions decide between partitions, and between a row and a truncate.
import type { ConnectRecord, Header } from "@blumfeld/connect";
import { resyncHeader } from "@blumfeld/service/notices";

export { resyncHeader };

export interface LogPosition {
  readonly database: "postgresql" | "mysql" | "mongodb";
  /**
   * Which log: the source's `topic.prefix`, for MySQL followed by the name of the binlog files without their number.
   * After a fork of the database's history, it begins with the epoch and `#`.
   */
  readonly log: string;
  /** The numbers that decide the order, the most significant first. */
  readonly place: readonly bigint[];
  /** For MySQL, the server on which the change was made. 0 if the record does not say. */
  readonly serverId: bigint;
  /** When the change was committed or the snapshot taken, in microseconds since 1970. */
  readonly timeUs: bigint;
  /** Whether the record comes from a snapshot that was taken beside the log, and not from a place in its stream. */
  readonly isSnapshot: boolean;
}

/** Returns a field of a struct, or of an object without a schema. Undefined for any other value. */
export function memberOf(value: unknown, name: string): unknown {
  if (typeof value !== "object" || value === null) return undefined;
  if (value instanceof Map) return value.get(name);
  return Object.hasOwn(value, name) ? (value as Record<string, unknown>)[name] : undefined;
}

/** Returns `c`, `u`, `d`, `r`, `t` or `m` for a change's envelope, and null for any other value. */
export function operationOf(value: unknown): string | null {
  const op = memberOf(value, "op");
  const source = memberOf(value, "source");
  return typeof op === "string" && op.length === 1 && typeof source === "object" && source !== null ? op : null;
}

export function isTruncate({ value }: Pick<ConnectRecord, "value">): boolean {
  return operationOf(value) === "t";
}

/** Returns the id of the reading to which a truncate or a row belongs; null for an ordinary change. */
export function resyncIdOf({ headers }: { readonly headers: readonly Header[] }): string | null {
  const value = headers.findLast(({ name }) => name === resyncHeader)?.value;
  if (value === undefined || value === null) return null;
  return value instanceof Uint8Array ? Buffer.from(value).toString("utf8") : String(value);
}

/** Returns the table that an envelope's `source` names, as `table.include.list` has it; null if it names none. */
export function sourceTableOf(source: unknown): string | null {
  const name = memberOf(source, "table") ?? memberOf(source, "collection");
  const namespace = memberOf(source, "schema") ?? memberOf(source, "db");
  if (typeof name !== "string") return null;
  return typeof namespace === "string" ? `${namespace}.${name}` : name;
}

/** Returns the position of a change's envelope; null if the value is no envelope, or its `source` gives none. */
export function positionOf(value: unknown): LogPosition | null {
  return positionOfSource(memberOf(value, "source"));
}

/** Like `positionOf`, for the envelope's field `source`. */
export function positionOfSource(source: unknown): LogPosition | null {
  const integer = (name: string): bigint | null => integerOf(memberOf(source, name));
  const connector = memberOf(source, "connector");
  const mark = String(memberOf(source, "snapshot") ?? "false");
  const isSnapshot = mark !== "false" && mark !== "incremental";
  const timeUs = integer("ts_us") ?? (integer("ts_ms") ?? 0n) * 1000n;
  const sequence = sequencePattern.exec(String(memberOf(source, "sequence")));
  const name = String(memberOf(source, "name") ?? "");
  const log = sequence?.[3] === undefined ? name : `${sequence[3]}#${name}`;
  if (connector === "postgresql") {
    const place = postgresPlace(sequence, integer("lsn"));
    return place && { database: connector, log, place, serverId: 0n, timeUs, isSnapshot };
  }
  if (connector === "mongodb") {
    const timeMs = integer("ts_ms");
    const ord = integer("ord");
    if (timeMs === null || ord === null) return null;
    return { database: connector, log, place: [timeMs, ord], serverId: 0n, timeUs, isSnapshot };
  }
  if (connector !== "mysql" && connector !== "mariadb") return null;
  // After binlog.999999 comes binlog.1000000, so the names cannot be compared as strings.
  const file = /^(.*)\.(\d+)$/.exec(String(memberOf(source, "file")));
  const pos = integer("pos");
  if (file === null || pos === null) return null;
  const place = [BigInt(file[2]!), pos, integer("row") ?? 0n];
  const serverId = integer("server_id") ?? 0n;
  return { database: "mysql", log: `${log}/${file[1]}`, place, serverId, timeUs, isSnapshot };
}

/**
 * A change's own LSN says when it was written, but transactions count in the order of their commits. `sequence` also
 * has the end of the transaction that was committed before. The greater of the two lies behind everything in earlier
 * transactions, and before the change's own commit.
 */
function postgresPlace(parts: RegExpExecArray | null, lsn: bigint | null): bigint[] | null {
  const own = integerOf(parts?.[2]) ?? lsn;
  if (own === null) return null;
  const committed = integerOf(parts?.[1]) ?? 0n;
  return [committed > own ? committed : own, own];
}

const sequencePattern = /^\[\s*"?(\d+|null)"?\s*,\s*"?(\d+|null)"?\s*(?:,"(\d+)")?\]$/;

/**
 * Returns the epoch that begins when a source finds that its position is not in the database's history, as after a
 * restore. Positions may go backwards then, so the records name their epoch. The first is 0. Each other is the time at
 * which it began, so that a source which crashes before it has stored one does not use it twice.
 */
export const nextEpoch = (epoch: number, nowMs: number): number => Math.max(epoch + 1, Math.ceil(nowMs));

/** Returns `source.sequence` with the epoch as its third element. In the first epoch it stays as Debezium has it. */
export function sequenceIn(epoch: number, sequence: string | null): string | null {
  return epoch === 0 ? sequence : `${(sequence ?? "[null,null]").slice(0, -1)},"${epoch}"]`;
}

function epochOf({ log, timeUs }: LogPosition) {
  const [, epoch = "0", source] = /^(?:(\d+)#)?([^/]*)/.exec(log)!;
  return { startUs: BigInt(epoch) * 1000n, source, timeUs };
}

function compareEpochs(a: LogPosition, b: LogPosition): number | null {
  const one = epochOf(a);
  const other = epochOf(b);
  if (one.source !== other.source || one.startUs === other.startUs) return null;
  const [earlier, later, order] = one.startUs < other.startUs ? [one, other, -1] : [other, one, 1];
  // A source whose offsets were deleted is in the epoch 0 again.
  return earlier.startUs === 0n && earlier.timeUs > later.startUs ? null : order;
}

function integerOf(value: unknown): bigint | null {
  if (typeof value === "bigint") return value;
  if (typeof value === "number") return Number.isInteger(value) ? BigInt(value) : null;
  return typeof value === "string" && /^-?\d+$/.test(value) ? BigInt(value) : null;
}

/**
 * Returns a negative number if `a` is earlier than `b`, a positive one if it is later, and 0 for the same place, which
 * several changes can share. Returns null for positions in different logs, as after a failover of MySQL.
 */
export function comparePositions(a: LogPosition, b: LogPosition): number | null {
  if (a.database !== b.database) return null;
  if (a.log !== b.log) return compareEpochs(a, b);
  if (a.serverId !== b.serverId && a.serverId !== 0n && b.serverId !== 0n) return null;
  const index = a.place.findIndex((number, at) => number !== b.place[at]);
  if (index < 0) return 0;
  const [earlier, later, order] = a.place[index]! < b.place[index]! ? [a, b, -1] : [b, a, 1];
  // The first transaction that commits after a snapshot may have written before it. Only its commit's time tells.
  const overtakes = a.database === "postgresql" && later.isSnapshot && !earlier.isSnapshot;
  return overtakes && earlier.timeUs > later.timeUs ? -order : order;
}

/** Writes a position on one line, to be stored. `parsePosition` reads it. */
export function positionText({ database, isSnapshot, log, place, serverId, timeUs }: LogPosition): string {
  return `${database} ${place.join(":")} ${serverId} ${timeUs} ${isSnapshot ? "snapshot" : "log"} ${log}`;
}

const textPattern = /^(postgresql|mysql|mongodb) (-?\d+(?::-?\d+)+) (-?\d+) (-?\d+) (snapshot|log) (.*)$/s;

/** Returns null for a string that `positionText` has not written. */
export function parsePosition(text: string): LogPosition | null {
  const parts = textPattern.exec(text);
  if (parts === null) return null;
  return {
    database: parts[1] as LogPosition["database"],
    log: parts[6]!,
    place: parts[2]!.split(":").map(BigInt),
    serverId: BigInt(parts[3]!),
    timeUs: BigInt(parts[4]!),
    isSnapshot: parts[5] === "snapshot",
  };
}

/** The reason for doubt after a failover if the mark of what was sent is inexact. */
export const uncheckedFailover =
  "the worker was killed while it was sending changes, and the server that has taken over may lack the last of them";
