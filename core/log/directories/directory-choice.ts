// Chooses the log directory of a new log: the requested one, else the one with the fewest logs among those that have room.
import { assert, DiskError } from "../../base/index.ts";
import type { TopicPartitionKey } from "../../model/index.ts";
import type { PartitionLog } from "../partition-log.ts";
import type { LogDirectory } from "./log-directory.ts";

/**
 * AlterReplicaLogDirs may request a directory for a replica that does not exist yet. This many such requests are kept; beyond that, the oldest are forgotten.
 */
const preferredDirectoriesMax = 100_000;

export class DirectoryChoice {
  private readonly directories: readonly LogDirectory[];
  private readonly logs: () => Iterable<PartitionLog>;
  private readonly cordoned: () => readonly string[];
  private readonly isFull: (directory: string) => boolean;
  /** The directory that AlterReplicaLogDirs requested for a log that does not exist yet. Lost at a restart, as in Kafka. */
  private readonly preferred = new Map<TopicPartitionKey, string>();

  constructor(
    directories: readonly LogDirectory[],
    logs: () => Iterable<PartitionLog>,
    isFull: (directory: string) => boolean,
    cordoned: () => readonly string[] = () => [],
  ) {
    this.directories = directories;
    this.logs = logs;
    this.isFull = isFull;
    this.cordoned = cordoned;
  }

  prefer(partition: TopicPartitionKey, directory: string): void {
    this.preferred.delete(partition);
    this.preferred.set(partition, directory);
    if (this.preferred.size > preferredDirectoriesMax) this.preferred.delete(this.preferred.keys().next().value!);
  }

  /** Whether the directory is in cordoned.log.dirs (KIP-1066). It then gets no new logs as long as there are other directories. */
  isCordoned(directory: string): boolean {
    return this.cordoned().includes(directory);
  }

  /**
   * Chooses the directory for a new log. `wanted` takes precedence over the directory that `prefer` has set. Throws DiskError if the requested directory is
   * offline, or if all are.
   */
  forNew(partition: TopicPartitionKey, wanted: string | undefined): string {
    const asked = wanted ?? this.preferred.get(partition);
    this.preferred.delete(partition);
    return asked === undefined ? this.leastFilled() : this.named(asked).path;
  }

  /** Returns the log directory with this path, which must be an entry of log.dirs. Throws DiskError if the directory is offline. */
  named(path: string): LogDirectory {
    const known = this.directories.find((directory) => directory.path === path);
    assert(known !== undefined, `${path} is not one of log.dirs`);
    if (known.isOffline) throw new DiskError("EIO", path, "a log cannot be created in an offline directory:");
    return known;
  }

  private leastFilled(): string {
    const online = this.directories.filter((directory) => !directory.isOffline);
    if (online.length === 0)
      throw new DiskError(
        "EIO",
        this.directories[0]?.path ?? "",
        "a log cannot be created, because all directories are offline:",
      );
    if (online.length === 1) return online[0]!.path;
    const open = online.filter(({ path }) => !this.isCordoned(path));
    const roomy = open.filter(({ path }) => !this.isFull(path));
    const candidates = [roomy, open].find(({ length }) => length > 0) ?? online;
    const counts = new Map<string, number>(candidates.map(({ path }) => [path, 0]));
    for (const log of this.logs()) {
      const count = counts.get(log.directory);
      if (count !== undefined) counts.set(log.directory, count + 1);
    }
    return [...counts].reduce((least, next) => (next[1] < least[1] ? next : least))[0];
  }
}
