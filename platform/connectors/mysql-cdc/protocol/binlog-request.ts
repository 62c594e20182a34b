// The commands with which a replica asks a server for its binlog. The connector acts as a replica.
import type { ServerConnection } from "./connection.ts";

const registerReplica = 0x15;
const dumpByPosition = 0x12;
const dumpByGtid = 0x1e;
const nonBlockingFlag = 1;
const annotateRowsFlag = 2;
const throughGtidFlag = 4;
const firstPosition = 4;

/**
 * The highest position at which a server can be asked to begin, because the request has 32 bits for it. A file can be longer, because a server never splits a
 * transaction.
 */
export const requestPositionMax = 0xffff_ffff;

export interface BinlogStart {
  /** 0 for a reader that is no replica: it displaces no other one, and its events end where the binlog ends now. */
  readonly serverId: number;
  /** The name of the binlog file to begin with. Empty: the server's oldest one. */
  readonly file: string;
  /** The position in `file` at which to begin. If it is beyond `requestPositionMax`, the server sends the file from its beginning. */
  readonly position: number;
  /**
   * The transactions that the connector has read already, in MySQL's binary form. Null if `file` and `position` say where to begin. Also null for MariaDB,
   * which gets these transactions in the variable `@slave_connect_state` instead.
   */
  readonly gtids: Buffer | null;
  /** Whether MariaDB also sends the text of the statement that has made the rows. */
  readonly wantsStatements: boolean;
}

export async function register(connection: ServerConnection, serverId: number): Promise<void> {
  const data = Buffer.alloc(17);
  data.writeUInt32LE(serverId);
  await connection.command(registerReplica, data);
}

export function binlogEvents(connection: ServerConnection, start: BinlogStart): AsyncGenerator<Buffer[]> {
  const file = Buffer.from(start.file);
  const ending = start.serverId === 0 ? nonBlockingFlag : 0;
  const flags = ending | (start.wantsStatements ? annotateRowsFlag : 0);
  if (start.gtids === null) {
    const data = Buffer.alloc(10);
    data.writeUInt32LE(start.position > requestPositionMax ? firstPosition : start.position);
    data.writeUInt16LE(flags, 4);
    data.writeUInt32LE(start.serverId, 6);
    return connection.events(dumpByPosition, Buffer.concat([data, file]));
  }
  const head = Buffer.alloc(10);
  head.writeUInt16LE(throughGtidFlag | ending);
  head.writeUInt32LE(start.serverId, 2);
  head.writeUInt32LE(file.length, 6);
  const middle = Buffer.alloc(12);
  middle.writeBigUInt64LE(BigInt(start.position));
  middle.writeUInt32LE(start.gtids.length, 8);
  return connection.events(dumpByGtid, Buffer.concat([head, file, middle, start.gtids]));
}
