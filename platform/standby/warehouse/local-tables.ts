// The lake tables of a cluster whose files are in a folder, as the catalog's topic names them.
import { CatalogState, dottedName, type TableEntry } from "@blumfeld/catalog/delivery";
import { isInFolder, localPath, Stores, servedFolderProperty, storedLocation } from "@blumfeld/catalog/stores";
import { ErrorCode } from "@blumfeld/core/protocol";
import { type FileSource, LakeUnavailable, TableProblem } from "@blumfeld/iceberg/format";
import { readTable } from "@blumfeld/service/read-table";
import { type Cluster, errorWithCode, type Problem } from "../base/index.ts";

export const catalogTopic = "_catalog";

export interface LocalTable extends TableEntry {
  readonly name: string;
}

export class LocalTables {
  readonly #cluster: Cluster;
  #state = new CatalogState();
  #topicId = "";
  #offset = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async read(): Promise<LocalTable[]> {
    const { admin, topics } = this.#cluster;
    const topic = topics.get(catalogTopic);
    if (topic === undefined) return [];
    if (topic.id !== this.#topicId) {
      this.#state = new CatalogState();
      this.#offset = 0;
    }
    const state = this.#state;
    // After a failure, such as that of a truncated log, the next reading begins anew.
    this.#topicId = "";
    const reading = await readTable(admin, catalogTopic, (key, text) => state.apply(String(key), text), this.#offset);
    if (reading.presence === "offline") throw errorWithCode(ErrorCode.LEADER_NOT_AVAILABLE, catalogTopic);
    this.#topicId = topic.id;
    this.#offset = reading.nextOffset;
    return state
      .names("table")
      .map((name) => ({ ...state.get("table", name), name: dottedName(name) }))
      .filter(({ location }) => isInFolder(location));
  }
}

export const localDisk = (): FileSource => new Stores().open(() => ({}));

/** Reads a table's files from the disk, also if they have the locations under which their catalog serves them. */
export const filesOf = ({ folder = "" }: LocalTable, disk: FileSource): FileSource => ({
  async read(location, range) {
    const stored = storedLocation(location, { [servedFolderProperty]: folder });
    if (localPath(stored) === null) throw new TableProblem("its catalog has not stored in which folder it is");
    return disk.read(stored, range);
  },
});

/** Returns the message of an error that concerns only one table's files. Any other is thrown. */
export function reasonOf(error: unknown): string {
  if (error instanceof LakeUnavailable || error instanceof TableProblem) return error.message;
  throw error;
}

export const omission = (table: string, reason: string): Problem => ({
  subject: `lake:${table}`,
  kind: "doubtful",
  table,
  text: `The files of the lake table ${table} are not copied: ${reason}. If they are lost, the table can get back only what its topics still have.`,
  repair: "run backups and standbys where they can read the warehouse's folder, or keep the warehouse in a bucket",
});
