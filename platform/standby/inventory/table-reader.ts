// Reads a compacted topic again and again, and fetches only the records that are new.
import { KafkaError } from "@blumfeld/client";
import { readTable, type TableReading } from "@blumfeld/service/read-table";
import type { Cluster } from "../base/index.ts";
import type { Items } from "./kind.ts";

type TableReader = (cluster: Cluster) => Promise<{ items: Items; presence: TableReading["presence"] }>;

/** `pick` returns what is kept of a record, or null. */
export function tableReader(topic: string, pick: (key: string, value: string) => string | null): TableReader {
  const lastOf = new WeakMap<Cluster, { topicId: string | undefined; offset: number; items: Items }>();
  const read: TableReader = async (cluster) => {
    const topicId = cluster.topics.get(topic)?.id;
    const last = lastOf.get(cluster)?.topicId === topicId ? lastOf.get(cluster) : undefined;
    const items = new Map(last?.items);
    const apply = (key: string | null, value: string | null): void => {
      const picked = value === null ? null : pick(String(key), value);
      if (picked === null) items.delete(String(key));
      else items.set(String(key), picked);
    };
    try {
      const { nextOffset, presence } = await readTable(cluster.admin, topic, apply, last?.offset);
      lastOf.set(cluster, { topicId, offset: nextOffset, items });
      return { items, presence };
    } catch (error) {
      const hasLostEnd = error instanceof KafkaError && error.code === "OFFSET_OUT_OF_RANGE";
      if (hasLostEnd && lastOf.delete(cluster)) return read(cluster);
      throw error;
    }
  };
  return read;
}
