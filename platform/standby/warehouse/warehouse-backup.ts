// The files of a local warehouse in a backup. A generation has each file once, as objects `HASH-CHUNK.lake`, where the
// hash is that of the file's location. So a table's metadata file leads to all its objects, and no index is needed.
import { createHash } from "node:crypto";
import { chunkedSource, chunksOf, type SizedFile } from "@blumfeld/catalog/delivery";
import { mebibyte, sideBySide } from "@blumfeld/core/base";
import type { FileSource } from "@blumfeld/iceberg/format";
import type { Cluster, Problem } from "../base/index.ts";
import type { BackupStore } from "../stores/store.ts";
import { catalogTopic, LocalTables, localDisk, omission, reasonOf } from "./local-tables.ts";
import { type FileTarget, TableCopier } from "./table-copier.ts";
import { TopicTarget } from "./topic-target.ts";
import { WarehouseReader } from "./warehouse-reader.ts";

interface SavedTable {
  readonly name: string;
  readonly location: string;
  readonly metadataFile: string;
  readonly snapshotCount: number;
}

export interface SavedWarehouse {
  readonly tables: readonly SavedTable[];
  /** The tables whose files could not be read. `tables` may have an earlier state of them. */
  readonly omitted: readonly Problem[];
}

const chunkBytes = 8 * mebibyte;
/** Each table has its own bound on the bytes under way. */
const tablesAtOnce = 4;

const objectName = (location: string, number: number): string =>
  `${createHash("sha256").update(location).digest("hex").slice(0, 32)}-${number}.lake`;

export class WarehouseBackup {
  readonly #source: Cluster;
  readonly #store: BackupStore;
  readonly #folder: string;
  readonly #reader: WarehouseReader;
  #objects: Set<string> | null = null;

  constructor(source: Cluster, store: BackupStore, folder: string, disk: FileSource = localDisk()) {
    this.#source = source;
    this.#store = store;
    this.#folder = folder;
    this.#reader = new WarehouseReader(source, disk);
  }

  /** Stores the files that are new. A table that cannot be read keeps the state that it has in `former`. */
  async save(former: SavedWarehouse | null = null): Promise<SavedWarehouse> {
    if (!this.#source.topics.has(catalogTopic)) return { tables: [], omitted: [] };
    this.#objects ??= new Set(await this.#store.files(this.#folder));
    const objects = this.#objects;
    const put = async (file: SizedFile): Promise<void> => {
      for await (const { bytes, number } of chunksOf(file, chunkBytes))
        await this.#store.create(`${this.#folder}/${objectName(file.location, number)}`, [bytes]);
      objects.add(objectName(file.location, 0));
    };
    const outcomes = await this.#reader.copyTo(
      { has: (location) => objects.has(objectName(location, 0)), put },
      tablesAtOnce,
    );
    const tables = outcomes.flatMap(({ copied, table: { location, name } }) =>
      copied === null
        ? (former?.tables.find((one) => one.location === location) ?? [])
        : { name, location, metadataFile: copied.metadataFile, snapshotCount: copied.snapshotCount },
    );
    return { tables, omitted: outcomes.flatMap(({ problem }) => problem ?? []) };
  }
}

/** Reads all that a restore would, and returns the tables with a damaged or missing object. */
export function checkWarehouse(store: BackupStore, folder: string, saved: SavedWarehouse): Promise<Problem[]> {
  const checked = new Set<string>();
  return copyOut(store, folder, saved, {
    has: (location) => checked.has(location),
    async put({ location, read, size }) {
      for (let start = 0; start < size; start += chunkBytes) await read(start, start + 1);
      checked.add(location);
    },
  });
}

/** Hands the files to a cluster whose catalog's topic is restored. Returns the tables that lack theirs. */
export async function loadWarehouse(
  store: BackupStore,
  folder: string,
  saved: SavedWarehouse | null,
  cluster: Cluster,
): Promise<Problem[]> {
  if (saved === null) {
    await cluster.refresh();
    return (await new LocalTables(cluster).read()).map(({ name }) => omission(name, "the backup does not have them"));
  }
  const target = new TopicTarget(cluster);
  return [...saved.omitted, ...(await target.use(() => copyOut(store, folder, saved, target)))];
}

async function copyOut(
  store: BackupStore,
  folder: string,
  saved: SavedWarehouse,
  target: FileTarget,
): Promise<Problem[]> {
  const source = chunkedSource(chunkBytes, (location, number) =>
    store.read(`${folder}/${objectName(location, number)}`),
  );
  const copy = async ({ location, metadataFile, name, snapshotCount }: SavedTable): Promise<Problem[]> => {
    try {
      await new TableCopier(source, location).copy(metadataFile, target, snapshotCount);
      return [];
    } catch (error) {
      const text = `The lake table ${name} cannot be restored from ${store.place}: ${reasonOf(error)}.`;
      return [{ subject: `lake:${name}`, kind: "missing", table: name, text }];
    }
  };
  return (await sideBySide(saved.tables, copy, { countMax: tablesAtOnce })).flat();
}
