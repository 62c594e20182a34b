// Begins a transaction that sees the database as it was at one moment, and finds the position of this moment in the binlog. In MySQL, programs that write have
// to wait for a few milliseconds while both happen. In MariaDB they never wait, because it tells the position at which a transaction has begun.

import { systemTimers } from "@blumfeld/host/process";
import type { LogStart } from "../position/log-position.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import type { TableName } from "../tables/definitions.ts";
import type { ServerFacts } from "./server-facts.ts";
import type { Sessions } from "./sessions.ts";
import { quoteText } from "./sql-text.ts";
import { type WritePause, withWritesPaused } from "./write-pause.ts";
import { writtenBetween } from "./written-tables.ts";

export interface SnapshotLockOptions {
  readonly sessions: Sessions;
  readonly facts: ServerFacts;
  /** The tables to lock against writing until the snapshot has begun and its position in the binlog is known. */
  readonly tables: readonly TableName[];
  /**
   * `snapshot.locking.mode=none`: nothing is locked. The snapshot begins a moment after the position in the binlog was read. A change that is made in between
   * may be both in the snapshot and in the binlog.
   */
  readonly isUnlocked: boolean;
  /** The connection on which the lock is to stay after the snapshot has begun. Null: it is released at once. */
  readonly locker: ServerConnection | null;
  /** Whether the whole server is locked only if `tables` cannot be locked. Default: the other way round. */
  readonly locksOnlyTables?: boolean;
  readonly lockTimeoutMs: number;
}

const beginning = "START TRANSACTION WITH CONSISTENT SNAPSHOT";

export async function beginSnapshot(reader: ServerConnection, options: SnapshotLockOptions): Promise<LogStart> {
  const { facts, isUnlocked, sessions } = options;
  await reader.query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ");
  if (facts.isMariadb && options.locker === null) {
    await reader.query(beginning);
    const start = await mariadbStart(reader);
    if (start !== null) return start;
    await reader.query("ROLLBACK");
  }
  if (isUnlocked) {
    const start = await currentStart(reader, facts);
    await reader.query(beginning);
    return start;
  }
  const opened: ServerConnection[] = [];
  const open = async (): Promise<ServerConnection> => {
    opened.push(await sessions.connect());
    return opened.at(-1)!;
  };
  const locker = options.locker ?? (await open());
  const connect = options.locker === null ? open : undefined;
  try {
    const { lockTimeoutMs, locksOnlyTables: prefersTables = false, tables } = options;
    const pause: WritePause = {
      timers: systemTimers,
      locker,
      connect,
      other: reader,
      tables,
      prefersTables,
      lockTimeoutMs,
      logEnd: () => currentStart(reader, facts),
      writtenBetween: (from, to, unlocked) => writtenBetween(reader, from, to, unlocked),
    };
    return await withWritesPaused(pause, async () => {
      await reader.query(beginning);
      return currentStart(reader, facts);
    });
  } finally {
    // Closing the connection releases its locks.
    for (const connection of opened) sessions.end(connection);
  }
}

/** The binlog position at which the present transaction sees the database. Null if the server does not tell it. */
async function mariadbStart(reader: ServerConnection): Promise<LogStart | null> {
  const status = new Map((await reader.query("SHOW STATUS LIKE 'binlog_snapshot_%'")) as [string, string][]);
  const file = status.get("Binlog_snapshot_file") ?? "";
  const position = Number(status.get("Binlog_snapshot_position") ?? 0);
  if (file === "") return null;
  const [[gtids]] = (await reader.query(`SELECT BINLOG_GTID_POS(${quoteText(file)}, ${position})`)) as [
    [string | null],
  ];
  return { file, position, gtids: gtids === "" ? null : gtids, eventsDone: 0, rowsDone: 0 };
}

/** The position at which the binlog ends now. */
export async function currentStart(
  connection: ServerConnection,
  { isMariadb, version }: ServerFacts,
): Promise<LogStart> {
  const isRenamed = !isMariadb && version >= 80_200;
  const [row] = await connection.query(isRenamed ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS");
  if (row === undefined)
    throw new Error("the server writes no binlog; start it with the option log_bin, and with a server_id");
  const [file, position, , , executed] = row;
  const [[gtids]] = isMariadb
    ? ((await connection.query("SELECT @@gtid_binlog_pos")) as [[string | null]])
    : [[executed]];
  return {
    file: file!,
    position: Number(position),
    gtids: gtids === undefined || gtids === "" || gtids === null ? null : gtids.replace(/\s/g, ""),
    eventsDone: 0,
    rowsDone: 0,
  };
}
