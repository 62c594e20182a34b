// Finds out whether a stored offset belongs to the server's history. It does not after a failover to a replica that
// lagged, a restore, or a reset of the binlog, although the server may be willing to continue there.
import type { Position } from "@blumfeld/connect";
import { commaList } from "@blumfeld/core/base";
import { eventTypes } from "../binlog/event-types.ts";
import type { BinlogEvent } from "../binlog/events.ts";
import { MalformedEvent } from "../binlog/little-endian-reader.ts";
import { parseGtids } from "../position/gtid-set.ts";
import type { GtidSources } from "../position/gtid-sources.ts";
import { checksumOf, creationOf, type LogOrigin, originOf, originText } from "../position/log-origin.ts";
import { compareFiles, type LogStart, readOffset } from "../position/log-position.ts";
import { requestPositionMax } from "../protocol/binlog-request.ts";
import { ConnectionLost, ServerError } from "../protocol/errors.ts";
import { fatalReadNumber } from "./problems.ts";
import { type ServerFacts, serverName } from "./server-facts.ts";
import type { Sessions } from "./sessions.ts";
import { quoteText } from "./sql-text.ts";
import { pastEvents } from "./stream.ts";

export interface ServerLog {
  readonly facts: ServerFacts;
  readonly query: Sessions["query"];
  creationOf(file: string): Promise<string>;
  eventsFrom(start: LogStart): AsyncIterable<BinlogEvent>;
}

export function serverLog(sessions: Sessions, facts: ServerFacts): ServerLog {
  return {
    facts,
    query: (sql) => sessions.query(sql),
    eventsFrom: (start) => pastEvents(sessions, facts, start, false),
    async creationOf(file) {
      const start = { file, position: 4, gtids: null, eventsDone: 0, rowsDone: 0 };
      for await (const { header } of pastEvents(sessions, facts, start, false))
        if (header.type === eventTypes.formatDescription) return creationOf(header);
      throw new ConnectionLost(`the server has ended its binlog before the first event of ${file}`);
    },
  };
}

/** The origin of a place in this server's binlog, as an offset stores it. */
export async function originAt(
  log: ServerLog,
  { file, position }: LogStart,
  epoch: number,
  gtid: string | null = null,
): Promise<string> {
  return originText({
    server: serverName(log.facts),
    file,
    creation: await log.creationOf(file),
    end: position,
    epoch,
    gtid,
  });
}

/** Whether `offset` needs less of the same binlog than `sent` does. Another server or history has another epoch. */
export function isBefore(offset: Position, sent: Position): boolean {
  const origin = originOf(offset);
  const sentOrigin = originOf(sent);
  if (origin === null || origin.epoch !== sentOrigin?.epoch) return false;
  return (compareFiles(origin.file, sentOrigin.file) || origin.end - sentOrigin.end) < 0;
}

/**
 * Says why the offset is not in the server's history. Null if it is, or if the server has only removed old files, which
 * it reports by itself.
 */
export async function forkOf(log: ServerLog, offset: Position, sources: GtidSources | null): Promise<string | null> {
  const { gtids } = readOffset(offset);
  const origin = originOf(offset);
  const read = gtids === null ? [] : commaList(`${gtids},${origin?.gtid ?? ""}`);
  const needed = read.filter((gtid) => sources?.has(gtid) !== false);
  if (origin === null) return lackOf(log, needed);
  const files = await log.query("SHOW BINARY LOGS");
  const difference = await differenceOf(log, origin, files);
  if (difference === null) return null;
  // Another server has other files, and makes other GTIDs.
  if (origin.server !== serverName(log.facts))
    return needed.length === 0 ? difference : ((await lackOf(log, needed)) ?? reuseOf(log, origin));
  const oldest = files[0]![0]!;
  if (compareFiles(origin.file, oldest) >= 0) return difference;
  // What was read from a file that is gone must lie before the oldest file. A later transaction only has the same GTID.
  const { isMariadb } = log.facts;
  const sql = isMariadb ? `SELECT BINLOG_GTID_POS(${quoteText(oldest)}, 4)` : "SELECT @@global.gtid_purged";
  const removed = parseGtids((await log.query(sql))[0]![0] ?? "", isMariadb);
  if (removed.includes(parseGtids(needed.join(), isMariadb))) return null;
  return `its binlog before ${oldest} had fewer transactions than the connector has read there`;
}

async function differenceOf(log: ServerLog, origin: LogOrigin, files: (string | null)[][]) {
  const { creation, end, file } = origin;
  const bytes = files.find(([name]) => name === file)?.[1];
  if (bytes === undefined) return `it has no file ${file}`;
  if (Number(bytes) < end) return `its file ${file} ends at ${bytes}, and the connector has got to ${end}`;
  return (await log.creationOf(file)) === creation && (await hasLastEvent(log, origin))
    ? null
    : `its file ${file} is not the one that the connector has read`;
}

async function hasLastEvent(log: ServerLog, { end, file, lastEvent }: LogOrigin): Promise<boolean> {
  if (lastEvent === undefined) return true;
  const position = end - lastEvent.bytes;
  if (end > requestPositionMax) {
    // The server may send the file from its beginning, and an event has only the low 32 bits of its position.
    const isLast = (event: BinlogEvent): boolean =>
      event.header.endPosition === end % 2 ** 32 && checksumOf(event) === lastEvent.checksum;
    const endsFile = ({ body }: BinlogEvent): boolean => body.kind === "rotate" && body.file !== file;
    const found = await findEvent(log, { file, pos: position }, (event) => isLast(event) || endsFile(event));
    return found !== null && isLast(found);
  }
  // The server first sends the events that describe the file.
  const event = await findEvent(log, { file, pos: position }, ({ header }) => header.endPosition > position);
  return event !== null && checksumOf(event) === lastEvent.checksum;
}

/** Finds out whether a MySQL replica has another transaction under the last GTID, because its source was restored. */
async function reuseOf(log: ServerLog, { file, gtid, lastEvent, server }: LogOrigin): Promise<string | null> {
  // Replicas keep only the commit time of the server that has made the GTID. The members of a group have their own.
  if (!lastEvent?.committedMicros || !gtid?.startsWith(`${server}:`)) return null;
  const rows = await log.query(`SELECT GTID_SUBTRACT(@@global.gtid_executed, ${quoteText(gtid)})`);
  const others = commaList(rows[0]![0] ?? "").join();
  const event = await findEvent(log, { file, pos: 4, gtids: others }, ({ body }) => body.kind === "gtid");
  if (event?.body.kind !== "gtid" || event.body.gtid !== gtid) return null;
  const { originalMicros } = event.body;
  if (!originalMicros || originalMicros === lastEvent.committedMicros) return null;
  return `its transaction ${gtid} is not the one that the connector has read`;
}

/** Null also if no event begins at `from`, or the server has removed that part of its binlog. */
async function findEvent(log: ServerLog, from: Position, isWanted: (event: BinlogEvent) => boolean) {
  try {
    for await (const event of log.eventsFrom(readOffset(from))) if (isWanted(event)) return event;
  } catch (error) {
    const isRefused = error instanceof ServerError && error.number === fatalReadNumber;
    if (!isRefused && !(error instanceof MalformedEvent)) throw error;
  }
  return null;
}

async function lackOf({ facts: { isMariadb }, query }: ServerLog, needed: readonly string[]): Promise<string | null> {
  if (needed.length === 0) return null;
  const sql = isMariadb ? "SELECT @@gtid_binlog_state, @@gtid_slave_pos" : "SELECT @@global.gtid_executed";
  const executed = commaList((await query(sql))[0]!.join());
  // MariaDB's servers share a domain's numbers, so a new primary uses those of the lost transactions again.
  const makerOf = (gtid: string): string => (isMariadb ? gtid.replace(/\d+$/, "") : "");
  const covers = (own: string, gtid: string): boolean =>
    makerOf(own) === makerOf(gtid) && parseGtids(own, isMariadb).includes(parseGtids(gtid, isMariadb));
  const sets = isMariadb ? executed : [executed.join()];
  const lacking = needed.find((gtid) => !sets.some((own) => covers(own, gtid)));
  if (lacking === undefined) return null;
  return `the connector has read the GTIDs ${lacking}, and the server has ${executed.join() || "none"}`;
}
