// Asks the server for its binlog, and passes the events to the reader one after another.
import type { Logger } from "@blumfeld/core/base";
import { type BinlogEvent, EventDecoder } from "../binlog/events.ts";
import { MysqlGtids } from "../position/gtid-set.ts";
import type { LogStart } from "../position/log-position.ts";
import { binlogEvents, register, requestPositionMax } from "../protocol/binlog-request.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import { ConnectionLost } from "../protocol/errors.ts";
import type { LogReader } from "./log-reader.ts";
import type { ServerFacts } from "./server-facts.ts";
import type { Sessions } from "./sessions.ts";
import { quoteText } from "./sql-text.ts";

export interface StreamOptions {
  readonly connection: ServerConnection;
  readonly facts: ServerFacts;
  readonly start: LogStart;
  readonly serverId: number;
  readonly wantsStatements: boolean;
  /** How often the server sends a heartbeat event while it has no other events. */
  readonly signEveryMs: number;
  /** If nothing arrives for this long, the connection counts as lost. */
  readonly silenceMsMax: number;
  readonly reader: LogReader;
  readonly logger: Logger;
  /**
   * Called each time the events that have arrived are handled; the server's heartbeat events count too. If it returns a promise, the next events wait for that.
   */
  readonly onPause: () => Promise<void> | null;
  /** Called each time events have arrived, before they are handled. */
  readonly onEvents: () => void;
}

/** Follows the binlog until the connection ends. That is always an error, because the server should wait for new events. */
export async function streamLog(options: StreamOptions): Promise<never> {
  const { connection, logger, onEvents, onPause, reader, serverId, silenceMsMax, start } = options;
  const hasChecksums = await prepare(options);
  await register(connection, serverId);
  const byGtid = start.gtids !== null;
  const events = request(options);
  logger.info(
    { file: start.file, position: start.position, gtids: start.gtids, serverId },
    "the connector reads the binlog",
  );
  if (!byGtid && start.position > requestPositionMax)
    logger.info(
      { file: start.file },
      "a server cannot be asked for a position beyond 4 GiB, so it sends the whole file; the connector skips what it has read",
    );
  const decoder = new EventDecoder(hasChecksums);
  for (;;) {
    const { done, value } = await unlessSilent(connection, silenceMsMax, events.next());
    if (done) throw new ConnectionLost("the server has ended its binlog");
    onEvents();
    for (const bytes of value) {
      const wait = reader.onEvent(decoder.decode(bytes));
      if (wait !== null) await wait;
    }
    const wait = onPause();
    if (wait !== null) await wait;
  }
}

type Request = Pick<StreamOptions, "connection" | "facts" | "serverId" | "signEveryMs" | "start" | "wantsStatements">;

function request({ connection, facts, serverId, start, wantsStatements }: Request): AsyncGenerator<Buffer[]> {
  const byGtid = start.gtids !== null;
  return binlogEvents(connection, {
    serverId,
    file: byGtid ? "" : start.file,
    position: byGtid ? 4 : start.position,
    gtids: byGtid && !facts.isMariadb ? new MysqlGtids(start.gtids!).encode() : null,
    wantsStatements: wantsStatements && facts.isMariadb,
  });
}

const pastSilenceMsMax = 60_000;

/** The events from `start` to the present end of the binlog, read on a connection of their own. */
export async function* pastEvents(
  sessions: Sessions,
  facts: ServerFacts,
  start: LogStart,
  wantsStatements: boolean,
): AsyncGenerator<BinlogEvent> {
  const connection = await sessions.connect();
  try {
    const options = { connection, facts, start, serverId: 0, signEveryMs: 10_000, wantsStatements };
    const decoder = new EventDecoder(await prepare(options));
    const events = request(options);
    for (;;) {
      const { done, value } = await unlessSilent(connection, pastSilenceMsMax, events.next());
      if (done) return;
      for (const bytes of value) yield decoder.decode(bytes);
    }
  } finally {
    sessions.end(connection);
  }
}

/**
 * Waits for `answer`, and closes the connection if no byte arrives for `silenceMsMax`. A large event may take longer as a whole, as long as its bytes keep
 * coming.
 */
export function unlessSilent<Answer>(
  connection: Pick<ServerConnection, "close" | "receivedBytes">,
  silenceMsMax: number,
  answer: Promise<Answer>,
): Promise<Answer> {
  let received = connection.receivedBytes;
  const timer = setInterval(() => {
    if (connection.receivedBytes === received) connection.close(`no sign of life for ${silenceMsMax} ms`);
    received = connection.receivedBytes;
  }, silenceMsMax);
  return answer.finally(() => clearInterval(timer));
}

/** Tells the server, in session variables, what this connection can handle. Returns whether the events will end with checksums. */
async function prepare({ connection, facts, signEveryMs, start }: Request): Promise<boolean> {
  const nanoseconds = BigInt(signEveryMs) * 1_000_000n;
  const variables = [
    "@master_binlog_checksum=@@global.binlog_checksum",
    "@source_binlog_checksum=@@global.binlog_checksum",
    `@master_heartbeat_period=${nanoseconds}`,
    `@source_heartbeat_period=${nanoseconds}`,
  ];
  // 4 says that the connector understands all of MariaDB's events, so that the server does not replace any.
  if (facts.isMariadb) variables.push("@mariadb_slave_capability=4");
  if (facts.isMariadb && start.gtids !== null)
    variables.push(
      `@slave_connect_state=${quoteText(start.gtids)}`,
      "@slave_gtid_strict_mode=0",
      "@slave_gtid_ignore_duplicates=0",
    );
  await connection.query(`SET ${variables.join(", ")}`);
  return (facts.variables.get("binlog_checksum") ?? "NONE") !== "NONE";
}
