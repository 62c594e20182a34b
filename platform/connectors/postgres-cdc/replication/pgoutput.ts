// Decodes the messages of PostgreSQL's replication protocol and of its output plugin pgoutput, version 1. Does no I/O. Texts and rows are copied, because the
// bytes of a message are valid only until the next one.
import { unavailable } from "../../cdc/index.ts";

/**
 * The values of a row as texts. NULL is null. `unavailable` stands for a large value that PostgreSQL stores apart (TOAST), and that the write-ahead log leaves
 * out because the update did not touch it.
 */
export type TextRow = (string | null | typeof unavailable)[];

export interface RelationColumn {
  /** Whether the column belongs to the table's replica identity. */
  readonly isIdentity: boolean;
  readonly name: string;
  readonly type: number;
  readonly modifier: number;
}

export type Message =
  | { readonly kind: "begin"; readonly finalLsn: bigint; readonly timeUs: bigint; readonly xid: number }
  | { readonly kind: "commit"; readonly endLsn: bigint }
  | { readonly kind: "origin"; readonly lsn: bigint; readonly name: string }
  | {
      readonly kind: "relation";
      readonly oid: number;
      readonly namespace: string;
      readonly name: string;
      /** The table's replica identity. d: the primary key, f: all columns, i: the columns of an index, n: nothing. */
      readonly identity: string;
      readonly columns: readonly RelationColumn[];
    }
  /** Announces a type that is not built in. For a domain, the name is that of its base type. */
  | { readonly kind: "type"; readonly oid: number; readonly namespace: string; readonly name: string }
  | { readonly kind: "insert"; readonly oid: number; readonly row: TextRow }
  | { readonly kind: "update"; readonly oid: number; readonly old: OldRow | null; readonly row: TextRow }
  | { readonly kind: "delete"; readonly oid: number; readonly old: OldRow }
  | { readonly kind: "truncate"; readonly oids: readonly number[] }
  | {
      readonly kind: "message";
      readonly isTransactional: boolean;
      readonly lsn: bigint;
      readonly prefix: string;
      readonly content: Buffer;
    };

export type RelationMessage = Extract<Message, { readonly kind: "relation" }>;

export interface OldRow {
  /** Whether the write-ahead log has all columns of the old row, and not only those of the replica identity. */
  readonly isWhole: boolean;
  readonly row: TextRow;
}

/** The year 2000 in microseconds since 1970: PostgreSQL counts from there. */
const epochUs = 946_684_800_000_000n;
export const timeUsOf = (postgresql: bigint): bigint => postgresql + epochUs;

const text = (code: string): number => code.charCodeAt(0);
const [nullValue, unchangedValue, textValue] = [text("n"), text("u"), text("t")];

/** Decodes a message of pgoutput, which begins at `start`. Throws if the bytes are no such message. */
export function decodeMessage(bytes: Buffer, start: number): Message {
  const reader = new Reader(bytes, start);
  const kind = String.fromCharCode(reader.byte());
  switch (kind) {
    case "B":
      return { kind: "begin", finalLsn: reader.int64(), timeUs: timeUsOf(reader.int64()), xid: reader.int32() };
    case "C":
      reader.skip(9);
      return { kind: "commit", endLsn: reader.int64() };
    case "O":
      return { kind: "origin", lsn: reader.int64(), name: reader.text() };
    case "R":
      return relation(reader);
    case "Y":
      return { kind: "type", oid: reader.int32(), namespace: reader.text() || "pg_catalog", name: reader.text() };
    case "I": {
      const oid = reader.int32();
      reader.skip(1);
      return { kind: "insert", oid, row: reader.row() };
    }
    case "U": {
      const oid = reader.int32();
      const mark = String.fromCharCode(reader.byte());
      if (mark === "N") return { kind: "update", oid, old: null, row: reader.row() };
      const old = { isWhole: mark === "O", row: reader.row() };
      reader.skip(1);
      return { kind: "update", oid, old, row: reader.row() };
    }
    case "D": {
      const oid = reader.int32();
      return { kind: "delete", oid, old: { isWhole: reader.byte() === text("O"), row: reader.row() } };
    }
    case "T": {
      const count = reader.int32();
      reader.skip(1);
      return { kind: "truncate", oids: Array.from({ length: count }, () => reader.int32()) };
    }
    case "M": {
      const isTransactional = reader.byte() === 1;
      const lsn = reader.int64();
      const prefix = reader.text();
      return { kind: "message", isTransactional, lsn, prefix, content: reader.bytes(reader.int32()) };
    }
    default:
      throw new Error(`PostgreSQL has sent a message of the unknown kind ${JSON.stringify(kind)}`);
  }
}

function relation(reader: Reader): Message {
  const oid = reader.int32();
  const namespace = reader.text() || "pg_catalog";
  const name = reader.text();
  const identity = String.fromCharCode(reader.byte());
  const columns = Array.from({ length: reader.int16() }, () => ({
    isIdentity: (reader.byte() & 1) === 1,
    name: reader.text(),
    type: reader.int32(),
    modifier: reader.int32() | 0,
  }));
  return { kind: "relation", oid, namespace, name, identity, columns };
}

class Reader {
  readonly #bytes: Buffer;
  #at: number;

  constructor(bytes: Buffer, start: number) {
    this.#bytes = bytes;
    this.#at = start;
  }

  skip(count: number): void {
    this.#at += count;
  }

  byte(): number {
    return this.#bytes.readUInt8(this.#at++);
  }

  int16(): number {
    this.#at += 2;
    return this.#bytes.readUInt16BE(this.#at - 2);
  }

  int32(): number {
    this.#at += 4;
    return this.#bytes.readUInt32BE(this.#at - 4);
  }

  int64(): bigint {
    this.#at += 8;
    return this.#bytes.readBigInt64BE(this.#at - 8);
  }

  text(): string {
    const end = this.#bytes.indexOf(0, this.#at);
    if (end < 0) throw new RangeError("a string in PostgreSQL's log is not terminated");
    const found = this.#bytes.toString("utf8", this.#at, end);
    this.#at = end + 1;
    return found;
  }

  bytes(length: number): Buffer {
    this.#at += length;
    return Buffer.from(this.#bytes.subarray(this.#at - length, this.#at));
  }

  row(): TextRow {
    const count = this.int16();
    const row: TextRow = new Array(count);
    for (let index = 0; index < count; index++) {
      const kind = this.byte();
      if (kind === textValue) {
        const length = this.int32();
        const start = this.#at;
        this.#at += length;
        if (this.#at > this.#bytes.length) throw new RangeError("a row of PostgreSQL's log is cut off");
        row[index] = this.#bytes.toString("utf8", start, this.#at);
      } else if (kind === nullValue) row[index] = null;
      else if (kind === unchangedValue) row[index] = unavailable;
      else throw new Error(`a value in PostgreSQL's log is of the unknown kind ${kind}`);
    }
    return row;
  }
}
