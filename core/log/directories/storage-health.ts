// What a log manager has found wrong with its disks, for the parts of the broker that repair and report it.
import type { TopicPartition, TopicPartitionKey } from "../../model/index.ts";
import type { LogInventory } from "../health/log-inventory.ts";

export interface LogTrouble {
  readonly topicPartition: TopicPartition;
  readonly directory: string;
  readonly reason: string;
  /** What the log had, if its whole folder is missing. */
  readonly missing?: LogInventory | undefined;
}

export const awaitsRepair = "the replica is damaged; the move begins again when it is repaired";

export class StorageHealth {
  /** The logs that had less at the start than the clean stop had left. */
  readonly shortLogs: LogTrouble[] = [];
  /** The latest move of each replica, if it has failed. `directory` was its target. */
  readonly failedMoves = new Map<TopicPartitionKey, LogTrouble>();
  /** How many files were rebuilt without a peer. */
  rebuiltFileCount = 0;
  private readonly listeners = new Set<(topicPartition: TopicPartition) => void>();

  /** Calls `listener` whenever a log's `damage` has changed, until the returned function is called. */
  onDamage(listener: (topicPartition: TopicPartition) => void): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  noteDamage(topicPartition: TopicPartition): void {
    // The log may be in the middle of a change, so listeners must not act on it yet.
    for (const listener of this.listeners) void Promise.resolve(topicPartition).then(listener);
  }
}
