// Reads a table's topic once, with the permissions of whoever asks. Commands and the console use this where a service
// opens a TopicTable, because they must neither create the topic nor fail for lack of it.
import type { Admin, LogBatch } from "@blumfeld/client";

export interface TableReading {
  /** "absent": the topic does not exist. "hidden": the user may not read it. "offline": it has no leader. */
  readonly presence: "absent" | "hidden" | "offline" | "present";
  /** Where the next reading continues. */
  readonly nextOffset: number;
  /** How many records `onRecord` has refused by throwing. */
  readonly damagedCount: number;
}

type OnRecord = (key: string | null, value: string | null) => void;

const retriesMax = 3;

/** Calls `onRecord` for the records of the topic's only partition from `fromOffset` to the end, except aborted ones. */
export async function readTable(
  admin: Admin,
  topic: string,
  onRecord: OnRecord,
  fromOffset = 0,
): Promise<TableReading> {
  let offset = fromOffset;
  let damagedCount = 0;
  const resultWith = (presence: TableReading["presence"]) => ({ presence, nextOffset: offset, damagedCount });
  const { error, partitions } = (await admin.describeTopics([topic]))[0]!;
  if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") return resultWith("absent");
  if (error?.code === "TOPIC_AUTHORIZATION_FAILED") return resultWith("hidden");
  if (error !== null) throw error;
  if (partitions[0]!.leader < 0) return resultWith("offline");
  const partition = { topic, partition: 0 };
  const [start] = await admin.listOffsets([{ ...partition, spec: "earliest" }]);
  offset = Math.max(offset, start!.offset);
  let retries = 0;
  while (true) {
    const fetched = (await admin.readLogs([{ ...partition, offset }]))[0]!;
    if (fetched.error?.code === "TOPIC_AUTHORIZATION_FAILED") return resultWith("hidden");
    if (fetched.error !== null) {
      if (!fetched.error.retriable || retries === retriesMax) throw fetched.error;
      retries++;
      // This waits until the partition has a leader again.
      await admin.listOffsets([{ ...partition, spec: "latest" }]);
      continue;
    }
    for (const batch of fetched.batches) damagedCount += applyBatch(batch, onRecord);
    if (fetched.nextOffset <= offset) return resultWith("present");
    offset = fetched.nextOffset;
    if (offset >= fetched.highWatermark) return resultWith("present");
  }
}

/** Returns the number of damaged records. */
function applyBatch(batch: LogBatch, onRecord: OnRecord): number {
  if (batch.mark !== null || batch.transactionEnd === "aborted") return 0;
  let damagedCount = 0;
  const cursor = batch.cursor();
  while (cursor.next()) {
    try {
      onRecord(cursor.key?.toString() ?? null, cursor.value?.toString() ?? null);
    } catch {
      damagedCount++;
    }
  }
  if (cursor.problem)
    throw new Error(`${batch.topic} cannot be read at offset ${batch.view.baseOffset}: ${cursor.problem}`);
  return damagedCount;
}
