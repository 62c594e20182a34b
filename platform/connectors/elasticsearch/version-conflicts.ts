// Tells the harmless version conflicts from those that lose a change. A record that is read again conflicts with a
// later record of its partition, which then follows. If that never comes, the version is another partition's offset.
import type { TopicPartition } from "@blumfeld/connect";
import type { TableChange } from "../base/copy-watch.ts";

const documentsMax = 1000;

export class VersionConflicts {
  /** For each document, the change that has lost. */
  readonly #open = new Map<string, TableChange>();

  /** `reason`: the cluster's explanation of a conflict; null if the change was written. */
  onAnswered(document: string, change: TableChange, reason: string | null): void {
    const version = Number(/current version \[(\d+)\]/.exec(reason ?? "")?.[1] ?? -1);
    if (version <= change.record.original.offset) this.#open.delete(document);
    else if (this.#open.size < documentsMax || this.#open.has(document)) this.#open.set(document, change);
  }

  forget(partitions: readonly TopicPartition[]): void {
    for (const [document, change] of this.#open)
      if (partitions.some(({ partition, topic }) => partition === change.partition && topic === change.topic))
        this.#open.delete(document);
  }

  /** Call this when the task has read all records. Returns the changes that no later record has replaced. */
  takeLost(): TableChange[] {
    const lost = [...this.#open.values()];
    this.#open.clear();
    return lost;
  }
}
