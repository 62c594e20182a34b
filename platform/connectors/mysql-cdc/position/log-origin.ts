// Names the history to which an offset belongs. GTIDs and positions alone do not: a server that was restored, or whose
// binlog was reset, gives the same ones to other transactions. But a server begins a new binlog file at each start and
// each reset, so a file with the same name, creation and at least the same length has the same events.
import type { Position } from "@blumfeld/connect";
import type { EventHeader } from "../binlog/events.ts";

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
}

/** Takes the header of a file's FORMAT_DESCRIPTION event. */
export const creationOf = ({ seconds, serverId }: EventHeader): string => `${serverId}@${seconds}`;

export const originText = ({ creation, end, epoch, file, gtid, server }: LogOrigin): string =>
  `${server} ${epoch} ${creation} ${end} ${gtid ?? ""} ${file}`;

/** Null for an offset that Debezium, a user or a release up to 0.4 has written. */
export function originOf(offset: Position): LogOrigin | null {
  const text = offset[originField];
  if (typeof text !== "string") return null;
  const [server, epoch, creation, end, gtid, ...file] = text.split(" ");
  return {
    server: server!,
    epoch: Number(epoch),
    creation: creation!,
    end: Number(end),
    gtid: gtid || null,
    file: file.join(" "),
  };
}
