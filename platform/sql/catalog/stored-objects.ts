// Keeps the objects of a catalog in files, one for each. Every access reads the folder, so that sessions which share it
// see each other's changes.
import { join } from "node:path";
import { type Disk, DiskError, textOf } from "@blumfeld/core/base";
import { SqlError } from "../errors.ts";
import type { NamedObjects } from "./catalogs.ts";
import { hasSecretOption } from "./secret-options.ts";

export interface ObjectFormat<T> {
  /** The names of the files begin with these names, such as that of a database. */
  readonly within: readonly string[];
  /** The word before `.sql` in the names of the files. */
  readonly kind: string;
  write(name: string, object: T): string;
  read(name: string, text: string): T;
}

/** Capital letters are escaped too, because some file systems take `Orders` and `orders` for one name. */
const escaped = (name: string): string =>
  name.replace(/[^a-z0-9_-]/gu, (letter) => Buffer.from(letter).toString("hex").replace(/../g, "%$&"));

export class StoredObjects<T> implements NamedObjects<T> {
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #format: ObjectFormat<T>;
  readonly #prefix: string;
  readonly #suffix: string;
  /** An unchanged file gives the same object again, because the planner compares tables by identity. */
  readonly #known = new Map<string, { readonly text: string; readonly object: T }>();

  constructor(disk: Disk, folder: string, format: ObjectFormat<T>) {
    this.#disk = disk;
    this.#folder = folder;
    this.#format = format;
    this.#prefix = format.within.map((name) => `${escaped(name)}.`).join("");
    this.#suffix = `.${format.kind}.sql`;
  }

  get size(): number {
    return this.keys().length;
  }

  keys(): string[] {
    return this.#attempt(this.#folder, () => this.#disk.listDirectory(this.#folder))
      .filter(({ name }) => name.startsWith(this.#prefix) && name.endsWith(this.#suffix))
      .map(({ name }) => name.slice(this.#prefix.length, -this.#suffix.length))
      .map((name) => {
        const bytes = name.replace(/%(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
        return [name, Buffer.from(bytes, "latin1").toString()] as const;
      })
      .flatMap(([inFile, name]) => (escaped(name) === inFile ? [name] : []))
      .sort();
  }

  has(name: string): boolean {
    const path = this.#pathOf(name);
    return this.#attempt(path, () => this.#disk.status(path) !== null);
  }

  get(name: string): T | undefined {
    if (!this.has(name)) return undefined;
    const path = this.#pathOf(name);
    return this.#attempt(path, () => {
      const text = textOf(this.#disk.readFile(path));
      if (this.#known.get(name)?.text !== text) this.#known.set(name, { text, object: this.#format.read(name, text) });
      return this.#known.get(name)!.object;
    });
  }

  set(name: string, object: T): void {
    const path = this.#pathOf(name);
    const text = this.#format.write(name, object);
    this.#attempt(path, () => {
      this.#disk.writeFileAtomic(path, Buffer.from(text));
      if (hasSecretOption(text)) this.#disk.makePrivate?.(path);
    });
  }

  delete(name: string): boolean {
    if (!this.has(name)) return false;
    const path = this.#pathOf(name);
    this.#attempt(path, () => this.#disk.removeFile(path));
    this.#known.delete(name);
    return true;
  }

  *[Symbol.iterator](): Iterator<[string, T]> {
    for (const name of this.keys()) {
      const object = this.get(name);
      if (object !== undefined) yield [name, object];
    }
  }

  #pathOf(name: string): string {
    return join(this.#folder, `${this.#prefix}${escaped(name)}${this.#suffix}`);
  }

  #attempt<Result>(path: string, work: () => Result): Result {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof SqlError || error instanceof DiskError)) throw error;
      throw new SqlError("run", `The catalog cannot use ${path}: ${error.message}`, null, { cause: error });
    }
  }
}
