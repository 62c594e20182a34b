// The events with which a transaction begins on a server that gives each transaction a global id (GTID).
import type { LittleEndianReader } from "./little-endian-reader.ts";
import { MalformedEvent } from "./little-endian-reader.ts";

export interface GtidEvent {
  readonly kind: "gtid";
  /** The transaction's global id: `uuid:number` or `uuid:tag:number` in MySQL, `domain-server-number` in MariaDB. Null if it has none. */
  readonly gtid: string | null;
  /** When the transaction was committed, in microseconds since 1970. Null in MariaDB, which does not say it. */
  readonly committedMicros: number | null;
  /** In the binlog of a MySQL replica: when the server that made the transaction committed it, or 0 if unknown. */
  readonly originalMicros?: number;
  /** Whether the transaction consists of the next event alone, which no COMMIT follows. Only MariaDB has such transactions. */
  readonly isStandalone: boolean;
  /** Whether the event stands for BEGIN, as it does in MariaDB unless the transaction is standalone. */
  readonly isBeginning?: boolean;
}

const uuidText = (hex: string): string => hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

export function readGtidEvent(reader: LittleEndianReader, isAnonymous: boolean): GtidEvent {
  reader.take(1);
  const uuid = uuidText(reader.view(16).toString("hex"));
  const number = reader.uint64();
  // The logical clock's type (1 byte) and its two numbers (16 bytes) come before the time. Old servers leave all of them out.
  const times = reader.rest >= 24 ? readCommitTimes(reader) : { committedMicros: null };
  return { kind: "gtid", gtid: isAnonymous ? null : `${uuid}:${number}`, ...times, isStandalone: false };
}

function readCommitTimes(reader: LittleEndianReader): Pick<GtidEvent, "committedMicros" | "originalMicros"> {
  reader.take(17);
  const low = reader.uint(4);
  const high = reader.uint(3);
  // The highest bit is not part of the time. If it is 1, the time of the original commit follows.
  const committedMicros = (high & 0x7f_ffff) * 2 ** 32 + low;
  if (high <= 0x7f_ffff) return { committedMicros };
  return { committedMicros, originalMicros: reader.uint(4) + reader.uint(3) * 2 ** 32 };
}

const standaloneFlag = 1;

export function readMariadbGtidEvent(reader: LittleEndianReader, serverId: number): GtidEvent {
  const number = reader.uint64();
  const domain = reader.uint32();
  const isStandalone = (reader.uint8() & standaloneFlag) !== 0;
  return {
    kind: "gtid",
    gtid: `${domain}-${serverId}-${number}`,
    committedMicros: null,
    isStandalone,
    isBeginning: !isStandalone,
  };
}

/**
 * Reads the event for GTIDs that may have tags, which MySQL has since 8.3. Each field begins with a number that says which field it is. All numbers in the
 * event have a variable length: the 1 bits at the low end of a number's first byte say how many further bytes follow.
 */
export function readTaggedGtidEvent(reader: LittleEndianReader): GtidEvent {
  const version = readNumber(reader);
  if (version !== 1n) throw new MalformedEvent(`a GTID event has the unknown format ${version}`);
  readNumber(reader); // Skips the length of the fields.
  readNumber(reader); // Skips `last_non_ignorable_field_id`.
  let uuid = "";
  let tag = "";
  let number = 0n;
  const times: { committedMicros: number | null; originalMicros?: number } = { committedMicros: null };
  while (reader.rest > 0) {
    const field = Number(readNumber(reader));
    if (field === taggedFields.uuid) {
      for (let index = 0; index < 16; index++) uuid += readNumber(reader).toString(16).padStart(2, "0");
    } else if (field === taggedFields.number) number = readSignedNumber(reader);
    else if (field === taggedFields.tag) tag = reader.utf8(Number(readNumber(reader)));
    else if (field === taggedFields.committed) times.committedMicros = Number(readNumber(reader));
    else if (field === taggedFields.original) times.originalMicros = Number(readNumber(reader));
    else if (field > taggedFields.original) break;
    else readNumber(reader);
  }
  const gtid = `${uuidText(uuid)}:${tag === "" ? "" : `${tag}:`}${number}`;
  return { kind: "gtid", gtid, ...times, isStandalone: false };
}

const taggedFields = { uuid: 1, number: 2, tag: 3, committed: 6, original: 7 } as const;

function readNumber(reader: LittleEndianReader): bigint {
  const first = reader.uint8();
  let further = 0;
  while (further < 8 && ((first >> further) & 1) === 1) further++;
  let value = further >= 8 ? 0n : BigInt(first >> (further + 1));
  const bitsOfFirst = BigInt(Math.max(0, 7 - further));
  for (let index = 0; index < further; index++) value |= BigInt(reader.uint8()) << (bitsOfFirst + BigInt(8 * index));
  return value;
}

/** Reads a signed number, whose lowest bit is the sign. */
function readSignedNumber(reader: LittleEndianReader): bigint {
  const value = readNumber(reader);
  return (value & 1n) === 0n ? value >> 1n : -(value >> 1n) - 1n;
}
