// A catalog and a store in memory, and a slow reader that applies the specification's rules without any index.
import type { Clock } from "@blumfeld/core/base";
import { hyphenated } from "@blumfeld/core/base";
import { writeExact } from "@blumfeld/core/json";
import { readRows } from "../files/file-reader.ts";
import { type ContentFile, readManifest } from "../files/manifest.ts";
import { readManifestList } from "../files/manifest-list.ts";
import {
  applyUpdates,
  type Catalog,
  checkRequirements,
  currentSchema,
  FileMissing,
  headOf,
  type LoadedTable,
  newMetadata,
  type Row,
  type Snapshot,
  type Store,
  type StructType,
  type TableMetadata,
} from "../format/index.ts";
import { positionDeleteSchema } from "../table/live-files.ts";

/** Carries out one request. A simulation delays it here, or lets it fail. */
export type Way = <Result>(what: string, work: () => Result) => Promise<Result>;
const direct: Way = async (_, work) => work();

export function memoryStore(files: Map<string, Buffer>, way = direct): Store {
  return {
    async create(location) {
      const pieces: Uint8Array[] = [];
      return {
        write: async (more) => void pieces.push(...more),
        finish: () => way("write", () => void files.set(location, Buffer.concat(pieces))),
        abort: async () => {},
      };
    },
    read: (location, range) =>
      way("read", () => {
        if (!files.has(location)) throw new FileMissing(location);
        return files.get(location)!.subarray(range?.start, range?.end);
      }),
    remove: (location) => way("remove", () => void files.delete(location)),
    async *list(folder, prefix) {
      yield* await way("list", () =>
        [...files.keys()].filter((location) => location.startsWith(`${folder}/${prefix}`)),
      );
    },
  };
}

export class MemoryLake {
  readonly files = new Map<string, Buffer>();
  readonly tables = new Map<string, TableMetadata>();
  keepsMetadataFiles = true;
  onCommit: (name: string) => void = () => {};
  readonly #clock: Clock;
  readonly #metadataFiles = new Map<string, TableMetadata>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  catalog(way = direct): Catalog {
    const { tables } = this;
    return {
      load: (name) =>
        way("load", () => (tables.has(name) ? { metadata: tables.get(name)!, store: this.#store(way) } : null)),
      create: (name, table) =>
        way("create", () => {
          const uuid = hyphenated(String(tables.size).padStart(32, "0"));
          if (!tables.has(name)) tables.set(name, newMetadata(table, uuid, `s3://lake/${name}`, this.#clock.wallMs()));
        }),
      commit: (name, { requirements, updates }) =>
        way("commit", () => {
          const former = tables.get(name)!;
          checkRequirements(former, requirements);
          const next = applyUpdates(former, updates, this.#clock.wallMs());
          const location = `${former.location}/metadata/${this.#metadataFiles.size}.metadata.json`;
          if (this.keepsMetadataFiles) this.#metadataFiles.set(location, former);
          const logged = { "timestamp-ms": former["last-updated-ms"], "metadata-file": location };
          tables.set(name, { ...next, "metadata-log": [...former["metadata-log"], logged].slice(-100) });
          this.onCommit(name);
          return tables.get(name)!;
        }),
    };
  }

  /** A metadata file is written out only if somebody reads it. */
  #store(way: Way): Store {
    const store = memoryStore(this.files, way);
    const known = this.#metadataFiles;
    const textOf = (location: string) => Buffer.from(writeExact(known.get(location)));
    return {
      ...store,
      read: (location, range) =>
        known.has(location) ? way("read", () => textOf(location)) : store.read(location, range),
      async *list(folder, prefix) {
        if (known.has(`${folder}/${prefix}`)) yield `${folder}/${prefix}`;
        yield* store.list(folder, prefix);
      },
    };
  }

  /** The table as it is now, whatever happens later. */
  frozen(name: string): LoadedTable {
    return { metadata: this.tables.get(name)!, store: memoryStore(new Map(this.files)) };
  }
}

export async function contentOf(table: LoadedTable, snapshot: Snapshot) {
  const manifests = await readManifestList(table.store, snapshot);
  const entries = (await Promise.all(manifests.map((manifest) => readManifest(table, manifest)))).flat();
  const locations = [
    snapshot["manifest-list"],
    ...manifests.map((one) => one.manifest_path),
    ...entries.map((one) => one.data_file.file_path),
  ];
  return { entries, locations };
}

export async function scan(table: LoadedTable, branch = "main"): Promise<Row[]> {
  const head = headOf(table.metadata, branch);
  const entries = head === undefined ? [] : (await contentOf(table, head)).entries;
  const whole = async (file: ContentFile, type: StructType): Promise<Row[]> => {
    const all: Row[] = [];
    for await (const { rows } of readRows(table.store, file, type)) all.push(...rows);
    return all;
  };
  const deleted = new Map<string, number>();
  for (const { data_file: file, sequence_number: sequence } of entries.filter((entry) => entry.data_file.content === 1))
    for (const [path, position] of await whole(file, positionDeleteSchema))
      deleted.set(`${file.partition} ${path} ${position}`, sequence!);
  const rows: Row[] = [];
  for (const { data_file: file, sequence_number: sequence } of entries.filter((entry) => entry.data_file.content === 0))
    for (const [position, row] of (await whole(file, currentSchema(table.metadata))).entries())
      if ((deleted.get(`${file.partition} ${file.file_path} ${position}`) ?? -1) < sequence!) rows.push(row);
  return rows;
}
