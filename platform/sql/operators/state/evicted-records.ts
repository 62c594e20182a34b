// The records of one state table that have left the memory. They are in a scratch store that ends with the job's run, so
// its format may change. A record is either in memory or here, and never in both places.
//
// The store has two kinds of entries. One is the record under its group and member. The other one, under the record's
// id, is a change that the next checkpoint must store.
import { createHash } from "node:crypto";
import { ByteReader, ByteWriter } from "@blumfeld/core/base";
import { prefixEnd, type StateChange, type StateEntry, type StateStore } from "@blumfeld/state";
import type { RowKey } from "../base/keys.ts";
import type { RecordGroups } from "./record-groups.ts";
import { type ObjectForms, plainOnly, readValue, writeValue } from "./value-codec.ts";

/** A record of an operator's state, as a store has it. */
export interface StoredRecord {
  readonly id: number;
  /** First the time when the record was last changed, then the values that `save` has returned for it. */
  readonly values: readonly unknown[];
}

export interface EvictedRecord extends StoredRecord {
  readonly key: Buffer;
}

/** The store that all tables of a subtask share. */
export class ScratchStore {
  readonly store: Pick<StateStore, "get" | "prefix" | "range" | "restore">;
  readonly forms: ObjectForms;
  #tableCount = 0;

  constructor(store: ScratchStore["store"], forms: ObjectForms) {
    this.store = store;
    this.forms = forms;
  }

  nextTableNumber(): number {
    return this.#tableCount++;
  }
}

const kinds = { record: 0, change: 1 } as const;
/** The table's number and the kind. */
const prefixBytes = 3;
const idBytes = 6;
/** The tags of a key's parts that are not written as values. No encoded value begins with them. */
const tags = { ordered: 0xfe, hashed: 0xff } as const;
/** A longer text in a key is replaced by its hash. */
const keyTextLengthMax = 256;
const writerBytes = 64 * 1024;
const noOffsets: ReadonlyMap<string, number> = new Map();
/** The change that removes a record. No encoded record is empty. */
const removal = Buffer.alloc(0);

export class EvictedRecords {
  readonly #store: ScratchStore["store"];
  readonly #forms: ObjectForms;
  readonly #groups: RecordGroups;
  readonly #table: number;
  readonly #writer = new ByteWriter(writerBytes);
  /** Each checkpoint has its changes under a new prefix, so that it need not pass over the deleted ones of the others. */
  #round = 0;
  #hasChanges = false;

  constructor(scratch: ScratchStore, groups: RecordGroups) {
    this.#store = scratch.store;
    this.#forms = scratch.forms;
    this.#groups = groups;
    this.#table = scratch.nextTableNumber();
  }

  /** `own`: what `save` returns for the record. `isChanged`: whether the next checkpoint must store it. */
  put(id: number, writtenAt: number, own: readonly unknown[], isChanged: boolean): void {
    const key = this.keyOf(own, id);
    this.#writeId(id);
    writeValue(this.#writer, [writtenAt, ...own], this.#forms);
    const value = this.#writer.finishContiguous();
    const changes: StateChange[] = [{ key, value }];
    if (isChanged) changes.push({ key: this.#changeKey(id), value: value.subarray(idBytes) });
    this.#hasChanges ||= isChanged;
    this.#store.restore(changes, noOffsets);
  }

  delete(key: Buffer): void {
    this.#store.restore([{ key, value: null }], noOffsets);
  }

  /** Notes for the next checkpoint that the table has lost a record. `isStored`: whether an earlier one has it. */
  onRemoved(id: number, isStored: boolean): void {
    this.#hasChanges ||= isStored;
    if (this.#hasChanges)
      this.#store.restore([{ key: this.#changeKey(id), value: isStored ? removal : null }], noOffsets);
  }

  keyOf(own: readonly unknown[], id: number): Buffer {
    return this.#key(this.#groups.keyOf(own), this.#groups.memberOf?.(own, id));
  }

  /** Returns one record or none. `member` is missing if a group has at most one record. */
  find(group: RowKey, member?: RowKey): readonly EvictedRecord[] {
    const key = this.#key(group, member);
    const value = this.#store.get(key);
    return value === null ? [] : [this.#decoded({ key, value })];
  }

  /** The records of a group, in the order of their members' bytes. */
  *of(group: RowKey): Generator<EvictedRecord, void> {
    for (const entry of this.#store.prefix(this.#key(group, undefined))) yield this.#decoded(entry);
  }

  /** All records, or those from this key on. */
  *all(from?: Buffer): Generator<EvictedRecord, void> {
    for (const entry of this.#entries(from)) yield this.#decoded(entry);
  }

  /** All records as a checkpoint stores them. */
  *encoded(): Generator<readonly [id: number, value: Buffer], void> {
    for (const { value } of this.#entries()) yield [value.readUIntBE(0, idBytes), value.subarray(idBytes)];
  }

  /** Returns and forgets the changes for a checkpoint. The value of a removed record is null. */
  *takeChanges(): Generator<readonly [id: number, value: Buffer | null], void> {
    if (!this.#hasChanges) return;
    for (const { key, value } of this.#store.prefix(this.#changeKey(0).subarray(0, -idBytes))) {
      this.delete(key);
      yield [key.readUIntBE(key.length - idBytes, idBytes), value.length === 0 ? null : value];
    }
    this.#round++;
    this.#hasChanges = false;
  }

  #entries(from?: Buffer): Iterable<StateEntry> {
    const prefix = this.#key(0, undefined).subarray(0, prefixBytes);
    return this.#store.range({ from: from ?? prefix, to: prefixEnd(prefix)! });
  }

  #decoded({ key, value }: StateEntry): EvictedRecord {
    const values = readValue(new ByteReader(value.subarray(idBytes)), this.#forms) as readonly unknown[];
    return { key, id: value.readUIntBE(0, idBytes), values };
  }

  #key(group: RowKey, member: RowKey | undefined): Buffer {
    this.#writePrefix(kinds.record);
    this.#writePart(group);
    if (member !== undefined) this.#writePart(member);
    return this.#writer.finishContiguous();
  }

  #changeKey(id: number): Buffer {
    this.#writePrefix(kinds.change);
    this.#writeId(this.#round);
    this.#writeId(id);
    return this.#writer.finishContiguous();
  }

  #writePrefix(kind: number): void {
    this.#writer.int16(this.#table);
    this.#writer.int8(kind);
  }

  /** Two parts have the same bytes exactly if they are the same key in a Map, and none is the beginning of another. */
  #writePart(part: RowKey): void {
    const writer = this.#writer;
    if (typeof part === "number" && Number.isInteger(part) && part >= 0 && part < 2 ** (8 * idBytes)) {
      writer.int8(tags.ordered);
      this.#writeId(part);
    } else if (typeof part === "string" && part.length > keyTextLengthMax) {
      writer.int8(tags.hashed);
      writer.raw(createHash("sha256").update(part, "utf16le").digest());
    } else {
      // NaN has many bit patterns.
      writeValue(writer, Number.isNaN(part) ? [] : part, plainOnly);
    }
  }

  #writeId(id: number): void {
    this.#writer.int16(Math.floor(id / 2 ** 32));
    this.#writer.int32(id | 0);
  }
}
