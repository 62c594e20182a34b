// Asks the leaders of thousands of partitions for an offset. The leaders come from the table of topics, so the client keeps no picture of the whole cluster in
// memory for this.
import type { Admin } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import type { TopicTable } from "./topic-table.ts";

/** The special timestamps in ListOffsets requests. They stand for the end of a partition, its beginning, and the record with the highest timestamp. */
export const specs = { latest: -1, earliest: -2, newest: -3 } as const;

/**
 * Called with a leader's answer for one partition. `offset`: the offset that was asked for; -1 if there is none. `timeMs`: the record's time, which leaders
 * send only if `newest` was asked for; otherwise -1. `row` and `at`: the places of the topic and of the partition in the table.
 */
export type TakeOffset = (row: number, at: number, offset: number, timeMs: number) => void;

const answerMsMax = 10_000;

/** Asks the leaders for an offset of each partition of the topics in these rows of `table`. Leaves out partitions that cannot be asked now. */
export async function askLeaders(
  admin: Admin,
  table: TopicTable,
  rows: Iterable<number>,
  timestamp: (typeof specs)[keyof typeof specs],
  take: TakeOffset,
): Promise<void> {
  const byLeader = new Map<number, { name: string; partitions: { partitionIndex: number; timestamp: number }[] }[]>();
  for (const row of rows) {
    const name = table.names[row]!;
    for (let partitionIndex = 0; partitionIndex < table.partitionsOf(row); partitionIndex++) {
      const leader = table.leaders[table.starts[row]! + partitionIndex]!;
      if (leader < 0) continue;
      const list = byLeader.get(leader) ?? [];
      byLeader.set(leader, list);
      if (list.at(-1)?.name !== name) list.push({ name, partitions: [] });
      list.at(-1)!.partitions.push({ partitionIndex, timestamp });
    }
  }
  await Promise.all(
    [...byLeader].map(async ([nodeId, topics]) => {
      try {
        const body = { replicaId: -1, isolationLevel: 0, topics, timeoutMs: answerMsMax };
        const response = await admin.request({ nodeId }, ApiKey.ListOffsets, body, {
          timeoutMs: answerMsMax,
          // Older brokers take -3 for an ordinary timestamp, and return the first record.
          versionMin: timestamp === specs.newest ? 7 : 1,
        });
        for (const { name, partitions } of response.topics) {
          const row = table.rowOf(name);
          for (const { errorCode, offset, partitionIndex, timestamp: timeMs } of partitions)
            if (errorCode === 0 && row !== undefined)
              take(row, table.starts[row]! + partitionIndex, Number(offset), Number(timeMs));
        }
      } catch {
        // This broker does not answer. The offsets that were known for its partitions stay, and the next description of the topics names the new leaders.
      }
    }),
  );
}
