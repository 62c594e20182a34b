// The entries of a state store that belong to one table of an operator: one for each record, and, if the state may be larger than the memory, one for each
// group with the ids of its records.
import { createHash } from "node:crypto";
import { ByteReader, ByteWriter } from "@blumfeld/core/base";
import type { StateChange, StateReader } from "@blumfeld/state";
import type { RowKey } from "../base/keys.ts";
import type { GroupChanges, StoredGroups, StoredRecord, TableSize } from "./groups-on-disk.ts";
import { type ObjectForms, plainOnly, readValue, writeValue } from "./value-codec.ts";

/** The bytes of a record's key: 2 for the number of the operator, 1 for that of its table, and 8 for the id of the record. */
export const recordKeyBytes = 11;

export function recordKey(operator: number, table: number, id: number): Buffer {
  const key = Buffer.allocUnsafe(recordKeyBytes);
  key.writeUInt16BE(operator, 0);
  key[2] = table;
  key.writeUInt16BE(Math.floor(id / 2 ** 48), 3);
  key.writeUIntBE(id % 2 ** 48, 5, 6);
  return key;
}

export const idOf = (key: Buffer): number => Number(key.readBigUInt64BE(3));

/**
 * A state table stores records and groups of records. The keys of both contain the number of the table, which is always below 128. In the keys of groups, this
 * bit is added to the number, so that no group has the same key as a record.
 */
const groupsBit = 0x80;

/** If the encoded key of a group takes more bytes than this, the state store gets a hash of it instead. */
const groupBytesMax = 256;
/** Stands before the hash of a group's key. No encoded value begins with this byte, so a hash is never taken for one. */
const hashedTag = 0xff;

/** The key under which the size of a state table is stored. The keys of the table's groups begin with it. */
const sizeKey = (operator: number, table: number): Buffer => recordKey(operator, table | groupsBit, 0).subarray(0, 3);

function groupKey(writer: ByteWriter, prefix: Buffer, group: RowKey): Buffer {
  // Write -0 as 0, because the two are the same key in a Map.
  writeValue(writer, group === 0 ? 0 : group, plainOnly);
  const bytes = writer.finishContiguous();
  if (bytes.length <= groupBytesMax) return Buffer.concat([prefix, bytes]);
  return Buffer.concat([prefix, Buffer.from([hashedTag]), createHash("sha256").update(bytes).digest()]);
}

/** Writes ids, which must be in ascending order. Each is stored as its difference from the id before it. */
function writeIds(writer: ByteWriter, ids: readonly number[]): Buffer {
  let last = 0;
  for (const id of ids) {
    writer.varlong(id - last);
    last = id;
  }
  return writer.finishContiguous();
}

/** The keys of everything that the store has about the groups of a table. */
export const groupKeys = (store: Pick<StateReader, "prefix">, operator: number, table: number): readonly Buffer[] =>
  Array.from(store.prefix(sizeKey(operator, table)), ({ key }) => Buffer.from(key));

/** The store's entries that say which records each changed group has. */
export function* groupEntries(groups: GroupChanges, operator: number, table: number): Iterable<StateChange> {
  const prefix = sizeKey(operator, table);
  const writer = new ByteWriter();
  for (const [group, ids] of groups.groups)
    yield { key: groupKey(writer, prefix, group), value: ids.length === 0 ? null : writeIds(writer, ids) };
  const { count, nextId } = groups.size;
  yield { key: prefix, value: writeIds(writer, [count, nextId]) };
}

export class GroupReader implements StoredGroups {
  readonly last: TableSize | null;
  readonly #store: StateReader;
  readonly #forms: ObjectForms;
  readonly #operator: number;
  readonly #table: number;
  readonly #prefix: Buffer;
  readonly #writer = new ByteWriter();

  constructor(store: StateReader, forms: ObjectForms, operator: number, table: number) {
    this.#store = store;
    this.#forms = forms;
    this.#operator = operator;
    this.#table = table;
    this.#prefix = sizeKey(operator, table);
    const size = this.#ids(this.#prefix);
    this.last = size.length === 0 ? null : { count: size[0]!, nextId: size[1]! };
  }

  *read(group: RowKey): Iterable<StoredRecord> {
    for (const id of this.#ids(groupKey(this.#writer, this.#prefix, group))) {
      const value = this.#store.get(recordKey(this.#operator, this.#table, id));
      if (value !== null) yield { id, values: this.#valuesOf(value) };
    }
  }

  from(id: number, countMax: number): readonly StoredRecord[] {
    const records: StoredRecord[] = [];
    const range = {
      from: recordKey(this.#operator, this.#table, id),
      to: recordKey(this.#operator, this.#table + 1, 0),
    };
    for (const { key, value } of this.#store.range(range)) {
      records.push({ id: idOf(key), values: this.#valuesOf(value) });
      if (records.length === countMax) break;
    }
    return records;
  }

  #valuesOf(value: Buffer): readonly unknown[] {
    return readValue(new ByteReader(value), this.#forms) as readonly unknown[];
  }

  #ids(key: Buffer): readonly number[] {
    const value = this.#store.get(key);
    if (value === null) return [];
    const reader = new ByteReader(value);
    const ids: number[] = [];
    for (let last = 0; reader.rest > 0; ids.push(last)) last += Number(reader.varlong());
    return ids;
  }
}
