// Names the history to which an offset belongs. GTIDs and positions alone do not: a server that was restored, or whose
// binlog was reset, gives the same ones to other transactions. But a server begins a new binlog file at each start and
// each reset, so the file's name, creation and length tell most histories apart. The last event that was read tells the
// others: a creation has only whole seconds, and a machine that is restored with its memory continues its file.
import { crc32 } from "node:zlib";
import type { Position } from "@blumfeld/connect";
import type { BinlogEvent, EventHeader } from "../binlog/events.ts";

/** The worker hides fields with the prefix `blumfeld.` from the offset that Debezium and users see. */
export const originField = "blumfeld.binlog";

export interface LogOrigin {
  /** The name under which the server makes GTIDs: its UUID in MySQL, its number in MariaDB. */
  readonly server: string;
  /** Puts the positions of different histories and servers in order for the sinks. 0 for the first. */
  readonly epoch: number;
  readonly file: string;
  /** Which server has created the file, and when. */
  readonly creation: string;
  /** Records may show the file's transactions up to here. */
  readonly end: number;
  /** The last of these transactions. The offset of a change does not have its own transaction among its GTIDs. */
  readonly gtid: string | null;
  /** Missing until a transaction was read from the binlog. */
  readonly lastEvent?: LastEvent;
}

/** The event that ends at an origin's `end`. */
export interface LastEvent {
  readonly bytes: number;
  readonly checksum: number;
  /** When its transaction was committed. 0 if the server does not say it. */
  readonly committedMicros: number;
}

export const checksumOf = ({ raw }: BinlogEvent): number => crc32(raw ?? "");

/** Takes the header of a file's FORMAT_DESCRIPTION event. */
export const creationOf = ({ seconds, serverId }: EventHeader): string => `${serverId}@${seconds}`;

export function originText({ creation, end, epoch, file, gtid, lastEvent, server }: LogOrigin): string {
  const event = lastEvent === undefined ? "" : `/${lastEvent.bytes}/${lastEvent.checksum}/${lastEvent.committedMicros}`;
  return `${server} ${epoch} ${creation} ${end}${event} ${gtid ?? ""} ${file}`;
}

/** Null for an offset that Debezium, a user or a release up to 0.4 has written. */
export function originOf(offset: Position): LogOrigin | null {
  const text = offset[originField];
  if (typeof text !== "string") return null;
  const [server, epoch, creation, place, gtid, ...file] = text.split(" ");
  const [end, bytes, checksum, committedMicros] = place!.split("/").map(Number);
  return {
    server: server!,
    epoch: Number(epoch),
    creation: creation!,
    end: end!,
    gtid: gtid || null,
    file: file.join(" "),
    ...(bytes !== undefined && { lastEvent: { bytes, checksum: checksum!, committedMicros: committedMicros! } }),
  };
}
