// The store for everything that the operators of a subtask have evicted. It ends with the job's run, so its format may
// change. Each key begins with the number of a table.
import { ByteReader, ByteWriter } from "@blumfeld/core/base";
import type { StateChange, StateStore } from "@blumfeld/state";
import { type ObjectForms, readValue, writeValue } from "./value-codec.ts";

/** The number of the table that has the blocks. */
const blocksTable = 0;
const writerBytes = 64 * 1024;
const noOffsets: ReadonlyMap<string, number> = new Map();

export class ScratchStore {
  readonly store: Pick<StateStore, "get" | "prefix" | "range" | "restore">;
  readonly forms: ObjectForms;
  readonly #writer = new ByteWriter(writerBytes);
  #tableCount = blocksTable + 1;
  #blockCount = 0;

  constructor(store: ScratchStore["store"], forms: ObjectForms) {
    this.store = store;
    this.forms = forms;
  }

  nextTableNumber(): number {
    return this.#tableCount++;
  }

  write(changes: readonly StateChange[]): void {
    this.store.restore(changes, noOffsets);
  }

  /** Stores values that are only read together. Returns the number of this block. */
  addBlock(values: readonly unknown[]): number {
    writeValue(this.#writer, values, this.forms);
    this.write([{ key: blockKey(this.#blockCount), value: this.#writer.finishContiguous() }]);
    return this.#blockCount++;
  }

  readBlock(number: number): { readonly values: readonly unknown[]; readonly encodedBytes: number } {
    const encoded = this.store.get(blockKey(number))!;
    return { values: readValue(new ByteReader(encoded), this.forms) as unknown[], encodedBytes: encoded.length };
  }

  deleteBlock(number: number): void {
    this.write([{ key: blockKey(number), value: null }]);
  }
}

function blockKey(number: number): Buffer {
  const key = Buffer.allocUnsafe(8);
  key.writeUInt16BE(blocksTable, 0);
  key.writeUIntBE(number, 2, 6);
  return key;
}
