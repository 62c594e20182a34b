// Sets of global transaction ids (GTIDs), in the forms of MySQL and of MariaDB.
//
//   MySQL    be11a057-ff88-11f1-a160-02fc00000001:1-27:30,…   every transaction of these sources; with a tag since 8.3: uuid:tag:1-27
//   MariaDB  0-1-27,1-2-5                                     the last transaction of each domain: domain-server-number
import { commaList } from "@blumfeld/core/base";

export interface GtidSet {
  /** Adds a single transaction. */
  add(gtid: string): void;
  /** Whether this set has all transactions of the other one. */
  includes(other: GtidSet): boolean;
  toString(): string;
}

/** Thrown for a text that is no set of GTIDs. */
class GtidProblem extends Error {
  override name = "GtidProblem";
}

export function parseGtids(text: string, isMariadb: boolean): GtidSet {
  return isMariadb ? new MariadbGtids(text) : new MysqlGtids(text);
}

class MariadbGtids implements GtidSet {
  readonly #last = new Map<string, { readonly server: string; readonly number: bigint }>();

  constructor(text: string) {
    for (const gtid of commaList(text)) this.add(gtid);
  }

  add(gtid: string): void {
    const [, domain, server, number] = /^(\d+)-(\d+)-(\d+)$/.exec(gtid) ?? [];
    if (domain === undefined) throw new GtidProblem(`${gtid} is not a valid GTID of MariaDB, such as 0-1-27`);
    this.#last.set(domain, { server: server!, number: BigInt(number!) });
  }

  includes(other: GtidSet): boolean {
    if (!(other instanceof MariadbGtids)) return false;
    return [...other.#last].every(([domain, { number }]) => (this.#last.get(domain)?.number ?? -1n) >= number);
  }

  toString(): string {
    return [...this.#last].map(([domain, { number, server }]) => `${domain}-${server}-${number}`).join(",");
  }
}

/** The transactions with the numbers from `first` to `last`, both included. */
interface Interval {
  readonly first: bigint;
  readonly last: bigint;
}

export class MysqlGtids implements GtidSet {
  /** The transactions of each source, as intervals in ascending order that neither overlap nor touch. The key is `uuid` or `uuid:tag`. */
  readonly #sources = new Map<string, Interval[]>();

  constructor(text: string) {
    for (const source of text.replace(/\s/g, "").split(",")) if (source !== "") this.#addSource(source);
  }

  #addSource(text: string): void {
    const [uuid, ...parts] = text.toLowerCase().split(":");
    if (!/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(uuid!) || parts.length === 0)
      throw new GtidProblem(`${text} is not a valid GTID of MySQL, such as be11a057-ff88-11f1-a160-02fc00000001:1-27`);
    let key = uuid!;
    for (const part of parts) {
      const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(part) ?? [];
      if (first !== undefined) this.#addInterval(key, { first: BigInt(first), last: BigInt(last!) });
      else if (/^[a-z_][\w]*$/.test(part)) key = `${uuid}:${part}`;
      else throw new GtidProblem(`${text} has ${part} in place of transactions`);
    }
  }

  add(gtid: string): void {
    const colon = gtid.lastIndexOf(":");
    const number = BigInt(gtid.slice(colon + 1));
    this.#addInterval(gtid.slice(0, colon), { first: number, last: number });
  }

  #addInterval(key: string, added: Interval): void {
    const intervals = this.#sources.get(key) ?? [];
    this.#sources.set(key, intervals);
    const end = intervals.at(-1);
    // This is the usual case: the new transactions come directly after the last known ones, so the last interval only gets longer.
    if (end !== undefined && added.first === end.last + 1n) {
      intervals[intervals.length - 1] = { first: end.first, last: added.last };
      return;
    }
    let { first, last } = added;
    const apart = intervals.filter((each) => {
      if (each.last + 1n < first || last + 1n < each.first) return true;
      if (each.first < first) first = each.first;
      if (each.last > last) last = each.last;
      return false;
    });
    apart.push({ first, last });
    apart.sort((one, other) => (one.first < other.first ? -1 : 1));
    this.#sources.set(key, apart);
  }

  includes(other: GtidSet): boolean {
    if (!(other instanceof MysqlGtids)) return false;
    return [...other.#sources].every(([key, intervals]) => {
      const own = this.#sources.get(key) ?? [];
      return intervals.every(({ first, last }) => own.some((each) => each.first <= first && last <= each.last));
    });
  }

  toString(): string {
    const sources = [...this.#sources].map(([key, intervals]) => {
      const texts = intervals.map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`));
      return `${key}:${texts.join(":")}`;
    });
    return sources.join(",");
  }

  /** The set in the binary form that the command COM_BINLOG_DUMP_GTID takes. */
  encode(): Buffer {
    const sources = [...this.#sources].map(([key, intervals]) => {
      const [uuid, tag = ""] = key.split(":");
      return { uuid: Buffer.from(uuid!.replaceAll("-", ""), "hex"), tag: Buffer.from(tag), intervals };
    });
    const hasTags = sources.some(({ tag }) => tag.length > 0);
    const count = Buffer.alloc(8);
    // The set begins with eight bytes. Without tags, they contain the count of sources. With tags, only the six bytes in the middle contain the count. The
    // first and the last byte then contain the version of the format, which is 1.
    if (hasTags) {
      count.writeUInt8(1, 0);
      count.writeUIntLE(sources.length, 1, 6);
      count.writeUInt8(1, 7);
    } else count.writeBigUInt64LE(BigInt(sources.length));
    const parts: Buffer[] = [count];
    for (const { intervals, tag, uuid } of sources) {
      // The length of the tag is a number of variable size. Its lowest bit is 0, which says that no further byte follows.
      parts.push(uuid, ...(hasTags ? [Buffer.of(tag.length << 1), tag] : []), numberBytes(BigInt(intervals.length)));
      for (const { first, last } of intervals) parts.push(numberBytes(first), numberBytes(last + 1n));
    }
    return Buffer.concat(parts);
  }
}

function numberBytes(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(value);
  return bytes;
}
