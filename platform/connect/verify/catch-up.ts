// Tells when a copy has all changes that its source had at some moment: first the source connector's stored offset has
// to pass that moment, and then the sink has to pass what the topic had by then.
import { type Admin, type ClientOptions, Consumer } from "@blumfeld/client";
import { counted } from "@blumfeld/core/base";
import type { SourceTable, TableCopy } from "../api/comparison.ts";
import type { SourceOffset } from "../api/connector.ts";
import type { CopyFacts } from "./verification.ts";

export interface Way {
  readonly facts: CopyFacts;
  readonly table: SourceTable;
  readonly copy: TableCopy;
  readonly admin: Admin;
  readonly client: ClientOptions;
  /** With the fields that users do not see. */
  offsetsOf(connector: string): Promise<readonly SourceOffset[]>;
}

interface Ends {
  readonly id: string;
  /** By partition. */
  readonly offsets: ReadonlyMap<number, number>;
}

/** Resolves with a function that says why the copy may lack changes from before this call; null once it has them. */
export async function markWay(way: Way): Promise<() => Promise<string | null>> {
  const { sink, source, table, topic } = way.facts;
  const hasPassed = await way.table.mark();
  let ends: Ends | null = null;
  return async () => {
    const offsets = (await way.offsetsOf(source)).flatMap(({ offset }) => (offset === null ? [] : [offset]));
    if (offsets.some(way.table.isReadAgain)) {
      ends = null;
      return `${source} is reading ${table} again`;
    }
    if (ends === null && !offsets.some(hasPassed))
      return `${source} has not stored that it has read the database's log this far`;
    ends ??= await endsOf(way);
    const count = await countBehind(way, ends);
    return count === 0 ? null : `${sink} has not committed ${counted(count, "record")} of ${topic}`;
  };
}

async function endsOf({ admin, facts: { topic } }: Way): Promise<Ends> {
  const [described] = await admin.describeTopics([topic]);
  const { error, id, partitions } = described!;
  if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") return { id: "", offsets: new Map() };
  if (error !== null) throw error;
  const ends = await admin.findOffsets(partitions.map(({ partition }) => ({ topic, partition, spec: "latest" })));
  for (const end of ends) if (end.error !== null) throw end.error;
  return { id, offsets: new Map(partitions.map(({ partition }, at) => [partition, ends[at]!.offset])) };
}

async function countBehind(way: Way, ends: Ends): Promise<number> {
  const { sink, topic } = way.facts;
  const reached = new Map(await way.copy.offsets?.({ name: topic, id: ends.id }));
  for (const { offset, partition } of await way.offsetsOf(sink)) {
    const number = Number(partition.kafka_partition);
    if (partition.kafka_topic === topic)
      reached.set(number, Math.max(reached.get(number) ?? 0, Number(offset?.kafka_offset ?? 0)));
  }
  let count = 0;
  for (const [partition, end] of ends.offsets) {
    const offset = reached.get(partition) ?? 0;
    if (offset < end) count += Math.max(0, end - ((await nextRecord(way, partition, offset)) ?? end));
  }
  return count;
}

/** A sink's offset never passes deleted records and the markers of transactions, unless a record follows them. */
async function nextRecord(
  { client, facts: { topic } }: Way,
  partition: number,
  offset: number,
): Promise<number | null> {
  await using consumer = new Consumer({ ...client, isolationLevel: "read_uncommitted", autoOffsetReset: "earliest" });
  consumer.assign([{ topic, partition, startAt: offset }]);
  for await (const message of consumer.messages({ until: "end" })) return message.offset;
  return null;
}
