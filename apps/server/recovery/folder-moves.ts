// Renames partitions' folders while no log is open, together with their rows in the directory's checkpoints. Deletes
// no folder. After a crash, the same moves can be made again.
import { type Disk, groupBy, type Random, type Uuid } from "@blumfeld/core/base";
import {
  checkpointBytesMax,
  decodeOffsetCheckpoint,
  directoryFile,
  encodeOffsetCheckpoint,
  encodePartitionMetadata,
  fileSuffix,
  MalformedCheckpoint,
  parsePartitionFolder,
  partitionFile,
  suffixedFolderName,
} from "@blumfeld/core/log";
import { type Offset, parseTopicPartition } from "@blumfeld/core/model";
import { type FoundFolder, pathOf } from "./partition-folders.ts";

const checkpoints = [
  directoryFile.recoveryPoints,
  directoryFile.logStartOffsets,
  directoryFile.highWatermarks,
  directoryFile.cleanedOffsets,
];

export class FolderMoves {
  readonly #disk: Disk;
  readonly #random: Random;
  readonly #directories: readonly string[];
  /** The new names of the folders that were put aside, by their former paths. */
  readonly #strayNames = new Map<string, string>();

  constructor({ disk, random }: { readonly disk: Disk; readonly random: Random }, directories: readonly string[]) {
    this.#disk = disk;
    this.#random = random;
    this.#directories = directories;
  }

  /** Makes the folder the node's replica of this topic. A folder that has that name becomes a stray one. */
  place(folder: FoundFolder, topic: { readonly name: string; readonly id: Uuid }): void {
    const { directory } = folder;
    const name = `${topic.name}-${folder.partition}`;
    if (folder.topicId !== topic.id)
      this.#disk.writeFileAtomic(`${pathOf(folder)}/${partitionFile.metadata}`, encodePartitionMetadata(topic.id));
    if (folder.name === name) return;
    for (const each of this.#directories) if (this.#disk.status(`${each}/${name}`) !== null) this.putAside(each, name);
    for (const file of checkpoints)
      this.#editCheckpoint(directory, file, (rows) => rows.set(name, rows.get(folder.name) ?? 0));
    this.#rename(directory, folder.name, name);
  }

  /** Returns the folder's new path. */
  putAside(directory: string, name: string): string {
    const stray = suffixedFolderName(parsePartitionFolder(name)!.topicPartition, "stray", this.#random);
    this.#rename(directory, name, stray);
    this.#strayNames.set(`${directory}/${name}`, stray);
    return `${directory}/${stray}`;
  }

  /** The folder under the name that it has got if it had to make room for another. */
  follow(folder: FoundFolder): FoundFolder {
    const name = this.#strayNames.get(pathOf(folder));
    return name === undefined ? folder : { ...folder, name, isStray: true };
  }

  /** Removes the rows of folders that are gone, because a new log of the same name would inherit them after a crash. */
  pruneCheckpoints(): void {
    for (const directory of this.#directories)
      for (const file of checkpoints)
        this.#editCheckpoint(directory, file, (rows) => {
          for (const name of rows.keys()) if (this.#disk.status(`${directory}/${name}`) === null) rows.delete(name);
        });
  }

  /** Lets consumers read these logs to their ends. A leader with too few replicas in sync would not allow that. */
  commit(folders: readonly FoundFolder[]): void {
    for (const [directory, own] of groupBy(folders, (folder) => folder.directory)) {
      // After a clean stop, a start would take the high watermarks from the inventory.
      this.#remove(directory, directoryFile.cleanShutdown);
      this.#editCheckpoint(directory, directoryFile.highWatermarks, (rows) => {
        for (const { endOffset, partition, topic } of own) rows.set(`${topic}-${partition}`, endOffset);
      });
    }
  }

  #rename(directory: string, from: string, to: string): void {
    // The last clean stop says nothing about a folder that was not open then.
    this.#remove(directory, directoryFile.cleanShutdown);
    this.#remove(directory, directoryFile.inventory);
    this.#disk.rename(`${directory}/${from}`, `${directory}/${to}`);
    this.#disk.syncDirectory(directory);
  }

  #remove(directory: string, name: string): void {
    if (this.#disk.status(`${directory}/${name}`) === null) return;
    this.#disk.removeFile(`${directory}/${name}`);
    this.#disk.syncDirectory(directory);
  }

  #editCheckpoint(directory: string, file: string, edit: (rows: Map<string, number>) => void): void {
    const path = `${directory}/${file}`;
    // Beside its sealed copy, a change of one bit would be taken for damage.
    this.#remove(directory, file + fileSuffix.sealed);
    const rows = this.#readCheckpoint(path);
    edit(rows);
    const entries = [...rows].flatMap(([name, offset]) => {
      const topicPartition = parseTopicPartition(name);
      return topicPartition === null ? [] : [{ topicPartition, offset: offset as Offset }];
    });
    this.#disk.writeFileAtomic(path, encodeOffsetCheckpoint(entries));
  }

  #readCheckpoint(path: string): Map<string, number> {
    if (this.#disk.status(path) === null) return new Map();
    try {
      const entries = decodeOffsetCheckpoint(this.#disk.readFile(path, checkpointBytesMax));
      return new Map(
        entries.map(({ offset, topicPartition: { partition, topic } }) => [`${topic}-${partition}`, offset]),
      );
    } catch (error) {
      // A start ignores a malformed checkpoint too, and then checks the logs.
      if (error instanceof MalformedCheckpoint) return new Map();
      throw error;
    }
  }
}
