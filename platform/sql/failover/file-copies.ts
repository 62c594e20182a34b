// Keeps a gateway's small files in the cluster: its stored catalog, and its list of expected jobs.
import { dirname } from "node:path";
import { hasSecretOption } from "../catalog/secret-options.ts";
import type { CopyParts } from "./job-copy.ts";
import type { GroupRecords } from "./records.ts";

const expectedName = ".expected.json";
const catalogPrefix = "catalog/";

export interface FileCopiesParts extends Pick<CopyParts, "directory" | "disk" | "logger" | "texts"> {
  /** Empty if the gateway stores no catalog. */
  readonly catalogDirectory: string;
}

export class FileCopies {
  readonly #parts: FileCopiesParts;
  /** The texts that both the disk and the cluster have had. Only these files can be deleted in the cluster. */
  readonly #agreed = new Map<string, string>();

  constructor(parts: FileCopiesParts) {
    this.#parts = parts;
  }

  /** Databases do not count, because each session creates the default one. */
  get objectCount(): number {
    return this.#catalogNames().filter((name) => !name.endsWith(".database.sql")).length;
  }

  /**
   * `folder`: "current" if this disk has written the records, so that differences were made by hand. "outdated" if
   * another gateway has led since. `move` gives a statement the addresses of this cluster.
   */
  load(records: GroupRecords, folder: "current" | "outdated" | "new", move: (text: string) => string): void {
    const { disk, logger, texts } = this.#parts;
    const stored = records.all("file");
    const isCatalogLost = this.#catalogNames().length === 0;
    this.#agreed.clear();
    for (const [name, guarded] of stored) {
      const path = this.#pathOf(name);
      if (path === null) continue;
      const text = texts.open(name, guarded);
      if (text === null) {
        logger.warn({ path }, "a definition with a password is not loaded: blumfeld.secrets.key.file lacks its key");
        continue;
      }
      this.#agreed.set(name, text);
      if (folder === "current" && (name === expectedName || !isCatalogLost)) continue;
      disk.makeDirectory(dirname(path));
      disk.writeFileAtomic(path, Buffer.from(name === expectedName ? text : move(text)));
      disk.makePrivate?.(path);
    }
    if (folder !== "outdated") return;
    for (const name of this.#catalogNames())
      if (!stored.has(name)) disk.rename(this.#pathOf(name)!, `${this.#pathOf(name)}.outdated`);
  }

  /** Writes what has changed. `withCatalog`: false saves reading all of its files. */
  async save(records: GroupRecords, withCatalog: boolean): Promise<void> {
    const { disk, texts } = this.#parts;
    const names = new Set([expectedName, ...(withCatalog ? [...this.#catalogNames(), ...this.#agreed.keys()] : [])]);
    for (const name of names) {
      const path = this.#pathOf(name)!;
      const text = disk.status(path) === null ? undefined : disk.readFile(path).toString();
      if (text === this.#agreed.get(name)) continue;
      const hasSecret = name !== expectedName && hasSecretOption(text ?? "");
      await records.write([
        { kind: "file", name, value: text === undefined ? null : texts.guard(name, text, hasSecret) },
      ]);
      if (text === undefined) this.#agreed.delete(name);
      else this.#agreed.set(name, text);
    }
  }

  /** Null for a name that has no place on this gateway. */
  #pathOf(name: string): string | null {
    const { catalogDirectory, directory } = this.#parts;
    if (name === expectedName) return `${directory}/${name}`;
    if (catalogDirectory === "" || !name.startsWith(catalogPrefix) || name.split(/[/\\]/).includes("..")) return null;
    return `${catalogDirectory}/${name.slice(catalogPrefix.length)}`;
  }

  #catalogNames(prefix = catalogPrefix): string[] {
    const { disk } = this.#parts;
    const folder = this.#pathOf(prefix)?.slice(0, -1);
    if (folder === undefined || disk.status(folder) === null) return [];
    return disk.listDirectory(folder).flatMap(({ isDirectory, name }) => {
      if (isDirectory) return this.#catalogNames(`${prefix}${name}/`);
      return /\.(database|table|function|model)\.sql$/.test(name) ? prefix + name : [];
    });
  }
}
