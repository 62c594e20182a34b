// The data files of a key index, by the numbers that its entries use. When a file is merged, its number is forwarded to
// the new file, so that the entries of its keys can stay as they are (decision 0111).
import { groupBy, mebibyte, sum } from "@blumfeld/core/base";
import type { StateStore } from "@blumfeld/state";
import type { FileMove } from "../table/file-moves.ts";
import { Forward } from "./forward.ts";
import { fileAt, positionAt, type RowPlace } from "./row-files.ts";

export interface RowAddress {
  readonly path: string;
  readonly position: number;
}

/** UTF-8 has neither of these bytes, so no row's key begins with one. The file's number follows. */
const pathPrefix = Buffer.of(0xfe);
const forwardPrefix = Buffer.of(0xfd);
const keyOf = (prefix: Buffer, number: number): Buffer => Buffer.concat([prefix, Buffer.from(String(number))]);
const numberIn = (key: Buffer): number => Number(key.subarray(1).toString());

/** Forwards are in memory. A file may have `countInFile` of them, and one more for each `rowsForAnother` of its rows. */
const forwardLimits = { countInFile: 16, rowsForAnother: 1000, bytesMax: 16 * mebibyte };
const forwardOverheadBytes = 400;
const bytesOf = (forward?: Forward): number => (forward ? forward.bytes.length + forwardOverheadBytes : 0);

export class IndexedFiles {
  readonly #store: StateStore;
  readonly #limits: typeof forwardLimits;
  /** The location of the file that has each number's rows now. An entry that names another number is outdated. */
  readonly #paths = new Map<number, string>();
  readonly #forwards = new Map<number, Forward>();

  constructor(store: StateStore, limits = forwardLimits) {
    this.#store = store;
    this.#limits = limits;
    for (const { key, value } of store.prefix(pathPrefix)) this.#paths.set(numberIn(key), value.toString());
    for (const { key, value } of store.prefix(forwardPrefix)) this.#forwards.set(numberIn(key), new Forward(value));
  }

  get paths(): Set<string> {
    return new Set(this.#paths.values());
  }

  get hasForwards(): boolean {
    return this.#forwards.size > 0;
  }

  /** Null if the table no longer has the row. */
  addressOf(place: RowPlace): RowAddress | null {
    const path = this.#paths.get(fileAt(place));
    if (path === undefined) return null;
    const forward = this.#forwards.get(fileAt(place));
    const position = forward === undefined ? positionAt(place) : forward.positionOf(positionAt(place));
    return position === null ? null : { path, position };
  }

  /** Each number has an entry of its own, so that a commit writes only new ones. */
  set(number: number, path: string): void {
    this.#paths.set(number, path);
    this.#store.put(keyOf(pathPrefix, number), Buffer.from(path));
  }

  /** Forgets the other files, which outdates all places in them. */
  keep(isKept: (path: string) => boolean): void {
    for (const [number, path] of this.#paths) {
      if (isKept(path)) continue;
      this.#paths.delete(number);
      this.#store.delete(keyOf(pathPrefix, number));
      if (this.#forwards.delete(number)) this.#store.delete(keyOf(forwardPrefix, number));
    }
  }

  /**
   * Forwards the numbers of a merge's inputs to its output. It does nothing if an input is unknown or a limit would be
   * passed. The output is then a new file, whose keys all get one number again.
   */
  forward({ inputs, outputPath }: FileMove): void {
    const inputPaths = new Set(inputs.map(({ path }) => path));
    const numbers = [...this.#paths.keys()].filter((number) => inputPaths.has(this.#paths.get(number)!));
    const numbersByPath = groupBy(numbers, (number) => this.#paths.get(number));
    if (numbersByPath.size < inputs.length) return;
    const moved = new Map<number, Forward>();
    for (const { omitted, path, start } of inputs) {
      const parts = numbersByPath
        .get(path)!
        .map((number) => ({ number, former: this.#forwards.get(number) ?? Forward.unmoved(omitted.length) }))
        .sort((one, other) => one.former.start - other.former.start);
      // Together, the parts cover the input without a gap.
      let position = start;
      for (const { former, number } of parts) {
        const forward = former.moved(omitted, position);
        position += forward.rowCount;
        if (forward.rowCount > 0) moved.set(number, forward);
      }
    }
    if (!this.#hasRoom([...moved.values()], numbers)) return;
    for (const [number, forward] of moved) {
      this.set(number, outputPath);
      this.#forwards.set(number, forward);
      this.#store.put(keyOf(forwardPrefix, number), forward.bytes);
    }
  }

  #hasRoom(added: readonly Forward[], replacedNumbers: readonly number[]): boolean {
    const { bytesMax, countInFile, rowsForAnother } = this.#limits;
    if (added.length > countInFile + sum(added, ({ rowCount }) => rowCount) / rowsForAnother) return false;
    const freedBytes = sum(replacedNumbers, (number) => bytesOf(this.#forwards.get(number)));
    return sum([...this.#forwards.values(), ...added], bytesOf) - freedBytes <= bytesMax;
  }
}
