// The file `log-inventory`, which Apache Kafka and earlier releases ignore. A clean stop writes it before the clean-shutdown
// file, with the same broker epoch. Whoever runs in between removes that file or writes another epoch, which voids it.
import { type TopicPartitionKey, topicPartitionKey } from "../../model/index.ts";
import { type LogInventory, runningInventory, stoppedInventory } from "../health/log-inventory.ts";
import type { PartitionLog } from "../partition-log.ts";

export interface DirectoryInventory {
  /** Null if it was written while the broker ran. */
  readonly brokerEpoch: number | null;
  readonly logs: readonly (readonly [TopicPartitionKey, LogInventory])[];
}

export function inventoryOf(logs: readonly PartitionLog[], brokerEpoch: number | null): DirectoryInventory {
  const entries = logs.flatMap(({ forCleaner: state, topicPartition: { partition, topic } }) => {
    const inventory = brokerEpoch === null ? runningInventory(state) : stoppedInventory(state);
    return inventory === null ? [] : [[topicPartitionKey(topic, partition), inventory] as const];
  });
  return { brokerEpoch, logs: entries };
}

/** What still holds of an inventory. `markedEpoch` is that of the clean-shutdown file, or null without one. */
export function validInventory(
  found: DirectoryInventory | null,
  markedEpoch: number | null,
): Map<TopicPartitionKey, LogInventory> {
  if (found === null || (markedEpoch !== null && markedEpoch !== found.brokerEpoch)) return new Map();
  // Every broker that stops before it has registered writes -1, so that epoch proves nothing.
  if (markedEpoch !== null && markedEpoch >= 0) return new Map(found.logs);
  return new Map(found.logs.map(([key, inventory]) => [key, closedPart(inventory)]));
}

function closedPart(inventory: LogInventory): LogInventory {
  const { aborted, segments, stop, topicId } = inventory;
  return stop === undefined
    ? inventory
    : { topicId, aborted, segments: segments.slice(0, -1), endOffset: segments.at(-1)![0] };
}
