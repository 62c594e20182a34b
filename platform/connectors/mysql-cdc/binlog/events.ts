// Decodes the events of a binlog, one at a time. The decoder remembers from earlier events whether the events end with checksums, and which columns the tables
// have.

import { crc32 } from "node:zlib";
import { mebibyte } from "@blumfeld/core/base";
import { codecByName, DecompressionProblem } from "@blumfeld/core/compression";
import { eventTypes as t } from "./event-types.ts";
import { type GtidEvent, readGtidEvent, readMariadbGtidEvent, readTaggedGtidEvent } from "./gtid-events.ts";
import { LittleEndianReader, MalformedEvent } from "./little-endian-reader.ts";
import { type QueryEvent, readQueryEvent } from "./query-event.ts";
import { isRowsEvent, type RowsEvent, readRowsEvent } from "./rows.ts";
import { type TableMap, TableMaps } from "./table-map.ts";

export interface EventHeader {
  /** When the statement began that made the event, in seconds since 1970. 0 for events that the server made up for this connection. */
  readonly seconds: number;
  readonly type: number;
  readonly serverId: number;
  readonly bytes: number;
  /** The position in the binlog file at which the event ends. 0 for events that are not in the file. */
  readonly endPosition: number;
}

export type EventBody =
  | QueryEvent
  | RowsEvent
  | GtidEvent
  | { readonly kind: "tableMap"; readonly map: TableMap }
  /** Says that the next events are in the binlog file `file`, from `position` on. */
  | { readonly kind: "rotate"; readonly file: string; readonly position: number }
  /** Ends a transaction. With `preparedXid` it is only prepared: a later XA COMMIT or XA ROLLBACK decides. */
  | { readonly kind: "commit"; readonly preparedXid?: string }
  /** Not in the binlog: says that the rows of a prepared XA transaction follow, because it was committed. */
  | { readonly kind: "xaCommit" }
  /** The text of the statement that has made the rows in the next events. */
  | { readonly kind: "statement"; readonly sql: Buffer }
  /** A whole transaction that the server has compressed into one event. */
  | { readonly kind: "transaction"; readonly events: readonly BinlogEvent[] }
  /** Says that changes may be missing from the binlog. */
  | { readonly kind: "incident"; readonly message: string }
  | { readonly kind: "heartbeat" }
  | { readonly kind: "other" };

export interface BinlogEvent {
  readonly header: EventHeader;
  readonly body: EventBody;
  /** The event's bytes without the checksum, for `decodeAgain`. */
  readonly raw?: Buffer;
}

const headerBytes = 19;
const checksumBytes = 4;
const payloadBytesMax = mebibyte * 1024;

export class EventDecoder {
  readonly #tables = new TableMaps();
  #hasChecksums: boolean;

  /**
   * `hasChecksums`: whether events end with checksums. This is used only until the server's first FORMAT_DESCRIPTION event, which says itself whether they do.
   */
  constructor(hasChecksums: boolean) {
    this.#hasChecksums = hasChecksums;
  }

  decode(bytes: Buffer): BinlogEvent {
    const header = readHeader(new LittleEndianReader(bytes));
    if (header.bytes !== bytes.length)
      throw new MalformedEvent(`an event says that it has ${header.bytes} bytes, and has ${bytes.length}`);
    // A FORMAT_DESCRIPTION event ends with the number of the checksum's method and room for a checksum, even if checksums are off.
    if (header.type === t.formatDescription) this.#hasChecksums = bytes[bytes.length - checksumBytes - 1] === 1;
    const bodyEnd = this.#hasChecksums ? bytes.length - checksumBytes : bytes.length;
    const raw = bytes.subarray(0, bodyEnd);
    if (this.#hasChecksums && crc32(raw) !== bytes.readUInt32LE(bodyEnd))
      throw new MalformedEvent(`the checksum of the event before position ${header.endPosition} is wrong`);
    return { header, body: readBody(header, new LittleEndianReader(bytes, headerBytes, bodyEnd), this.#tables), raw };
  }
}

/** Decodes the `raw` bytes of an event. */
export function decodeAgain(raw: Buffer, tables: TableMaps): BinlogEvent {
  const reader = new LittleEndianReader(raw);
  const header = readHeader(reader);
  return { header, body: raw.length === headerBytes ? other : readBody(header, reader, tables), raw };
}

const other = { kind: "other" } as const;

/** An event that only takes the place of this one. */
export function withoutContent({ header, raw }: BinlogEvent): BinlogEvent {
  return raw === undefined
    ? { header, body: other }
    : { header, body: other, raw: Buffer.from(raw.subarray(0, headerBytes)) };
}

function readHeader(reader: LittleEndianReader): EventHeader {
  const seconds = reader.uint32();
  const type = reader.uint8();
  const serverId = reader.uint32();
  const bytes = reader.uint32();
  const endPosition = reader.uint32();
  reader.take(2);
  return { seconds, type, serverId, bytes, endPosition };
}

function readBody(header: EventHeader, reader: LittleEndianReader, tables: TableMaps): EventBody {
  if (isRowsEvent(header.type)) return readRowsEvent(header.type, reader);
  switch (header.type) {
    case t.tableMap:
      return { kind: "tableMap", map: tables.read(reader.restBytes()) };
    case t.query:
    case t.mariadbCompressedQuery:
    case t.executeLoadQuery:
      return readQueryEvent(reader, header.type);
    case t.xid:
      return { kind: "commit" };
    case t.xaPrepare:
      return readXaPrepare(reader);
    case t.gtid:
    case t.anonymousGtid:
      return readGtidEvent(reader, header.type === t.anonymousGtid);
    case t.taggedGtid:
      return readTaggedGtidEvent(reader);
    case t.mariadbGtid:
      return readMariadbGtidEvent(reader, header.serverId);
    case t.rotate:
      return { kind: "rotate", position: reader.safeUint64(), file: reader.utf8(reader.rest) };
    case t.rowsQuery:
      reader.take(1);
      return { kind: "statement", sql: reader.restBytes() };
    case t.mariadbAnnotateRows:
      return { kind: "statement", sql: reader.restBytes() };
    case t.transactionPayload:
      return readTransaction(reader, tables);
    case t.incident:
      reader.take(2);
      return { kind: "incident", message: reader.utf8(reader.uint8()) };
    case t.heartbeat:
    case t.heartbeatV2:
      return { kind: "heartbeat" };
    default:
      return other;
  }
}

function readXaPrepare(reader: LittleEndianReader): EventBody {
  const isOnePhase = reader.uint8() !== 0;
  if (isOnePhase) return { kind: "commit" };
  const format = reader.uint32();
  const parts = [reader.uint32(), reader.uint32()].map((length) => `X'${reader.view(length).toString("hex")}'`);
  return { kind: "commit", preparedXid: `${parts.join(",")},${format}` };
}

const payloadFields = { end: 0, bytes: 1, compression: 2 } as const;
const zstdCompression = 0;
const noCompression = 255;

function readTransaction(reader: LittleEndianReader, tables: TableMaps): EventBody {
  let compression = noCompression;
  for (let field = reader.varint(); field !== payloadFields.end; field = reader.varint()) {
    const end = reader.varint() + reader.position;
    if (field === payloadFields.compression) compression = reader.varint();
    reader.position = end;
  }
  const payload = reader.restBytes();
  if (compression !== zstdCompression && compression !== noCompression)
    throw new MalformedEvent(`a transaction has the unknown compression ${compression}`);
  const bytes = compression === noCompression ? payload : unpack(payload);
  const events: BinlogEvent[] = [];
  for (let position = 0; position < bytes.length;) {
    const header = readHeader(new LittleEndianReader(bytes, position));
    const end = position + header.bytes;
    if (header.bytes < headerBytes || end > bytes.length)
      throw new MalformedEvent("a compressed transaction is cut off");
    // The events within a compressed transaction have no checksums of their own.
    events.push(decodeAgain(bytes.subarray(position, end), tables));
    position = end;
  }
  return { kind: "transaction", events };
}

function unpack(payload: Buffer): Buffer {
  const bytes = codecByName("zstd")!.decompress(payload, { outputBytesMax: payloadBytesMax });
  if (bytes instanceof DecompressionProblem) throw new MalformedEvent(`a compressed transaction is ${bytes.code}`);
  return bytes;
}
