// The records of one state table that have left the memory. A record is either in memory or in the scratch store, and
// never in both places.
//
// The store has two kinds of entries. One is the record under its group and member. The other one, under the record's
// id, is a change that the next checkpoint must store.
import { createHash } from "node:crypto";
import { ByteReader, ByteWriter } from "@blumfeld/core/base";
import { prefixEnd, type StateChange, type StateEntry } from "@blumfeld/state";
import type { RowKey } from "../base/keys.ts";
import { GroupFilter } from "./group-filter.ts";
import { mergeSorted } from "./merge-sorted.ts";
import type { KeyParts, RecordGroups } from "./record-groups.ts";
import type { ScratchStore } from "./scratch-store.ts";
import { plainOnly, readValue, writeValue } from "./value-codec.ts";

/** A record of an operator's state, as a store has it. */
export interface StoredRecord {
  readonly id: number;
  /** First the time when the record was last changed, then the values that `save` has returned for it. */
  readonly values: readonly unknown[];
}

export interface EvictedRecord extends StoredRecord {
  readonly key: Buffer;
}

/** Which members of a group are read. A bound may have only the first parts of a member, and is included. */
export interface MemberRange {
  readonly from?: KeyParts | undefined;
  readonly to?: KeyParts | undefined;
  readonly isReverse?: boolean;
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
const float = new DataView(new ArrayBuffer(8));
/** The change that removes a record. No encoded record is empty. */
const removal = Buffer.alloc(0);

export class EvictedRecords {
  readonly scratch: ScratchStore;
  readonly #store: ScratchStore["store"];
  readonly #groups: RecordGroups;
  readonly #table: number;
  readonly #writer = new ByteWriter(writerBytes);
  /** Each checkpoint has its changes under a new prefix, so that it need not pass over the deleted ones of the others. */
  #round = 0;
  #hasChanges = false;
  /** Null: a group has at most one record. */
  readonly #filter: GroupFilter | null;
  /** How many bytes of the last key that was made belong to its group. */
  #groupBytes = 0;

  constructor(scratch: ScratchStore, groups: RecordGroups) {
    this.scratch = scratch;
    this.#store = scratch.store;
    this.#groups = groups;
    this.#filter = groups.memberOf === undefined ? null : new GroupFilter();
    this.#table = scratch.nextTableNumber();
  }

  /** `own`: what `save` returns for the record. `isChanged`: whether the next checkpoint must store it. */
  put(id: number, writtenAt: number, own: readonly unknown[], isChanged: boolean): void {
    const key = this.keyOf(own, id);
    this.#filter?.add(key, this.#groupBytes);
    this.#writeId(id);
    writeValue(this.#writer, [writtenAt, ...own], this.scratch.forms);
    const value = this.#writer.finishContiguous();
    const changes: StateChange[] = [{ key, value }];
    if (isChanged) changes.push({ key: this.#changeKey(id), value: value.subarray(idBytes) });
    this.#hasChanges ||= isChanged;
    this.scratch.write(changes);
  }

  delete(key: Buffer): void {
    this.scratch.write([{ key, value: null }]);
  }

  /** Notes for the next checkpoint that the table has lost a record. `isStored`: whether an earlier one has it. */
  onRemoved(id: number, isStored: boolean): void {
    this.#hasChanges ||= isStored;
    if (this.#hasChanges) this.scratch.write([{ key: this.#changeKey(id), value: isStored ? removal : null }]);
  }

  keyOf(own: readonly unknown[], id: number): Buffer {
    return this.#key(this.#groups.keyOf(own), this.#groups.memberOf?.(own, id));
  }

  /** Returns one record or none. `member` is missing if a group has at most one record. */
  find(group: KeyParts, member?: KeyParts): readonly EvictedRecord[] {
    const key = this.#key(group, member);
    const value = this.#store.get(key);
    return value === null ? [] : [this.#decoded({ key, value })];
  }

  /** The records of a group, in the order of their members' bytes. */
  *of(group: KeyParts, { from, isReverse = false, to }: MemberRange = {}): Generator<EvictedRecord, void> {
    const first = this.#key(group, from);
    if (this.#filter?.mayHave(first, this.#groupBytes) === false) return;
    const range = { from: first, to: prefixEnd(this.#key(group, to))!, isReverse };
    for (const entry of this.#store.range(range)) yield this.#decoded(entry);
  }

  /** The records of several groups whose keys are numbers. Those with the same member follow each other, in the order of `groups`. */
  ofEach(groups: readonly number[]): Iterable<EvictedRecord> {
    const start = this.#key(0, undefined).length;
    return mergeSorted(
      groups.map((group) => this.of(group)),
      (one, other) => one.key.compare(other.key, start, other.key.length, start),
    );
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
    const values = readValue(new ByteReader(value.subarray(idBytes)), this.scratch.forms) as readonly unknown[];
    return { key, id: value.readUIntBE(0, idBytes), values };
  }

  #key(group: KeyParts, member: KeyParts | undefined): Buffer {
    this.#writePrefix(kinds.record);
    this.#writeParts(group);
    this.#groupBytes = this.#writer.length;
    if (member !== undefined) this.#writeParts(member);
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

  #writeParts(parts: KeyParts): void {
    if (typeof parts !== "object" || parts === null) this.#writePart(parts);
    else for (const part of parts) this.#writePart(part);
  }

  /** Two parts have the same bytes exactly if they are the same key in a Map, and none is the beginning of another. */
  #writePart(part: RowKey): void {
    const writer = this.#writer;
    if (typeof part === "number" && !Number.isNaN(part)) {
      // Adding 0 turns -0 into 0. With these bits flipped, the bytes have the order of the numbers.
      float.setFloat64(0, part + 0);
      const flipped = part < 0 ? -1 : 0;
      writer.int8(tags.ordered);
      writer.int32(float.getInt32(0) ^ (flipped | (1 << 31)));
      writer.int32(float.getInt32(4) ^ flipped);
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
