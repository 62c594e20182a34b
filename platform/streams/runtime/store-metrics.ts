// The metrics of a task's stores, in the group and with the tags of Kafka Streams.
import { TaskBufferStore } from "../stores/buffer-store.ts";
import { TaskSessionStore } from "../stores/session-store.ts";
import { TaskWindowStore } from "../stores/window-store.ts";
import { metricsOf, type StreamsMetric } from "./metrics.ts";
import type { RunningTask } from "./running-task.ts";

export function storeMetrics({ byteStores, name: taskId, task }: RunningTask, thread: string): StreamsMetric[] {
  return [...task.stores].flatMap(([name, store]) => {
    const of = (scope: string, values: readonly (readonly [string, number])[]) =>
      metricsOf("stream-state-metrics", { "thread-id": thread, "task-id": taskId, [`${scope}-id`]: name }, values);
    if (store instanceof TaskBufferStore)
      return of("in-memory-suppression", [
        ["suppression-buffer-count", store.count],
        ["suppression-buffer-size", store.bytes],
      ]);
    const bytes = byteStores.get(name);
    if (bytes === undefined) return [];
    // Dashboards for Kafka Streams know a store on disk by the tag of RocksDB.
    const place = store.isPersistent ? "rocksdb" : "in-memory";
    const kind = store instanceof TaskWindowStore ? "-window" : store instanceof TaskSessionStore ? "-session" : "";
    return of(`${place}${kind}-state`, [
      ...Object.entries(bytes.counts ?? {}).map(([call, count]) => [`${call}-total`, count] as const),
      ["estimate-num-keys", bytes.approximateCount()],
      ["size-bytes", bytes.approximateBytes()],
      ["uncommitted-bytes", bytes.uncommittedBytes],
    ]);
  });
}
