// Tells when a copy has all changes that its source had at some moment: first the source connector's stored offset has
// to pass that moment, and then the sink has to pass what the topic had by then.
import { type Admin, type ClientOptions, Consumer } from "@blumfeld/client";
import { assert, counted } from "@blumfeld/core/base";
import type { LogIdentity } from "@blumfeld/core/model";
import type { SourceTable, TableCopy } from "../api/comparison.ts";
import type { SourceOffset } from "../api/connector.ts";
import type { CopyFacts } from "./verification.ts";

/** The path of a table's changes: from the source connector through a topic to the sink and its copy. */
export interface CopyPipeline {
  readonly facts: CopyFacts;
  readonly table: SourceTable;
  readonly copy: TableCopy;
  readonly admin: Admin;
  readonly client: ClientOptions;
  /** Returns a connector's stored offsets, with the fields that users do not see. */
  offsetsOf(connector: string): Promise<readonly SourceOffset[]>;
}

/** The id of a topic, and its end offsets. */
interface Ends extends LogIdentity {
  /** By partition. */
  readonly offsets: ReadonlyMap<number, number>;
}

/**
 * Notes the source database's present position. Resolves with a function to poll, which says why the copy may still
 * lack changes from before that position, and returns null once it has them.
 */
export async function startCatchUpCheck(pipeline: CopyPipeline): Promise<() => Promise<string | null>> {
  const { sink, source, table, topic } = pipeline.facts;
  const hasPassed = await pipeline.table.mark();
  let ends: Ends | null = null;
  return async () => {
    const offsets = (await pipeline.offsetsOf(source)).flatMap(({ offset }) => (offset === null ? [] : [offset]));
    if (offsets.some(pipeline.table.isReadAgain)) {
      ends = null;
      return `${source} is reading ${table} again`;
    }
    if (ends === null && !offsets.some(hasPassed))
      return `${source} has not stored that it has read the database's log this far`;
    ends ??= await endsOf(pipeline);
    const count = await countBehind(pipeline, ends);
    return count === 0 ? null : `${sink} has not committed ${counted(count, "record")} of ${topic}`;
  };
}

/** Reads the end offsets of the table's topic. A topic that does not exist has none. */
async function endsOf({ admin, facts: { topic } }: CopyPipeline): Promise<Ends> {
  const [described] = await admin.describeTopics([topic]);
  assert(described !== undefined, "describeTopics has returned no result for a topic");
  const { error, id, partitions } = described;
  if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") return { id: "", offsets: new Map() };
  if (error !== null) throw error;
  const ends = await admin.findOffsets(partitions.map(({ partition }) => ({ topic, partition, spec: "latest" })));
  for (const end of ends) if (end.error !== null) throw end.error;
  return {
    id,
    ancestors: described.ancestors,
    offsets: new Map(partitions.map(({ partition }, at) => [partition, ends[at]!.offset])),
  };
}

/**
 * Returns how many offsets the sink still has to pass to reach these ends. Its progress is the higher of its committed
 * offset and the one that the copy stores with its rows.
 */
async function countBehind(pipeline: CopyPipeline, ends: Ends): Promise<number> {
  const { sink, topic } = pipeline.facts;
  const reached = new Map(await pipeline.copy.offsets?.({ name: topic, id: ends.id, ancestors: ends.ancestors }));
  for (const { offset, partition } of await pipeline.offsetsOf(sink)) {
    const number = Number(partition.kafka_partition);
    if (partition.kafka_topic === topic)
      reached.set(number, Math.max(reached.get(number) ?? 0, Number(offset?.kafka_offset ?? 0)));
  }
  let count = 0;
  for (const [partition, end] of ends.offsets) {
    const offset = reached.get(partition) ?? 0;
    if (offset >= end) continue;
    const next = (await nextRecord(pipeline, partition, offset)) ?? end;
    count += Math.max(0, end - next);
  }
  return count;
}

/**
 * Returns the offset of the first record from `offset` on, or null if there is none. This is needed because a sink's
 * offset never passes deleted records and the markers of transactions, unless a record follows them.
 */
async function nextRecord(
  { client, facts: { topic } }: CopyPipeline,
  partition: number,
  offset: number,
): Promise<number | null> {
  await using consumer = new Consumer({ ...client, isolationLevel: "read_uncommitted", autoOffsetReset: "earliest" });
  consumer.assign([{ topic, partition, startAt: offset }]);
  for await (const message of consumer.messages({ until: "end" })) return message.offset;
  return null;
}
