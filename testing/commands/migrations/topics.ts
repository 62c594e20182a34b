// The topics of one seed: what happens to them, and whether the connectors have caught up with them.
import { Consumer, type Message } from "@blumfeld/client";
import { accountsTable, tableNames, visitsTable } from "./changes.ts";
import type { TopicEvent } from "./plan.ts";
import type { Servers } from "./servers.ts";
import { marksTable, type Trace } from "./sources.ts";

export interface PartitionEnd {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

type IsWanted = (message: Message) => boolean;

export class Topics {
  readonly #servers: Servers;
  readonly #prefix: string;
  readonly #trace: Trace;
  /** The topics that all sinks have met. A sink notices a deletion before its first start only with the next record. */
  readonly #met = new Set<string>();
  /** The answers of `#has`, by its questions. A consumer costs more than all else that a look does. */
  readonly #answers = new Map<string, boolean>();

  /** `prefix`: what stands before the name of a table in that of its topic. */
  constructor(servers: Servers, prefix: string, trace: Trace) {
    this.#servers = servers;
    this.#prefix = prefix;
    this.#trace = trace;
  }

  /** Of the partitions of the migrated tables. The application's own tables never come to rest. */
  ends(): Promise<PartitionEnd[]> {
    return this.#endsOf((table) => tableNames.includes(table));
  }

  async hasMark(text: string): Promise<boolean> {
    const ends = await this.#endsOf((table) => table === marksTable);
    const starts = ends.map((end) => ({ ...end, offset: 0 }));
    return this.#has(JSON.stringify([text, ends]), starts, ({ value }) => String(value).includes(text));
  }

  /** Whether the sink has committed all records. Its offsets do not pass transaction markers and deleted records. */
  async isReadBy(sink: string, ends: readonly PartitionEnd[]): Promise<boolean> {
    const committed = await this.#servers.admin.listGroupOffsets(`connect-${sink}`);
    const starts = ends.flatMap(({ offset: end, partition, topic }) => {
      const offset = committed.find((each) => each.topic === topic && each.partition === partition)?.offset ?? 0;
      return offset === end ? [] : { topic, partition, offset: offset > end ? 0 : Math.max(0, offset) };
    });
    return !(await this.#has(JSON.stringify([starts, ends]), starts, () => true));
  }

  /** Each look of a sink for its topics would otherwise take longer with each seed of a run. */
  async deleteAll(): Promise<void> {
    const names = new Set((await this.#endsOf(() => true)).map(({ topic }) => topic));
    for (const name of names) await this.#servers.admin.deleteTopic(name);
  }

  onReadByAll(ends: readonly PartitionEnd[]): void {
    for (const { offset, topic } of ends) if (offset > 0) this.#met.add(topic);
  }

  async apply(event: TopicEvent): Promise<void> {
    const { admin } = this.#servers;
    const name = this.#prefix + event.table;
    const ends = await this.#endsOf((table) => table === event.table);
    if (ends.length === 0 || (event.kind !== "add partitions" && !this.#met.has(name))) return;
    this.#trace(
      `${event.kind}: ${name}${"count" in event ? `, ${event.count}` : ""}, which ends at ${ends.map(({ offset }) => offset)}`,
    );
    this.#answers.clear();
    if (event.kind === "recreate topic") await admin.deleteTopic(name);
    const results =
      event.kind === "delete records"
        ? await admin.deleteRecords(ends.map(({ partition }) => ({ topic: name, partition, beforeOffset: -1 })))
        : event.kind === "add partitions"
          ? await admin.createPartitions([{ name, count: ends.length + event.count }])
          : await admin.createTopics([{ name, partitions: event.count }]);
    // A connector's request may have created the topic first.
    for (const { error } of results) if (error !== null && error.code !== "TOPIC_ALREADY_EXISTS") throw error;
  }

  async #endsOf(isWanted: (table: string) => boolean): Promise<PartitionEnd[]> {
    const { admin } = this.#servers;
    const names = [...tableNames, marksTable, accountsTable, visitsTable]
      .filter(isWanted)
      .map((table) => this.#prefix + table);
    const places = (await admin.describeTopics(names)).flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition }) => ({ topic, partition })),
    );
    const ends = await admin.listOffsets(places.map((place) => ({ ...place, spec: "latest" })));
    return places.map((place, at) => ({ ...place, offset: ends[at]!.offset }));
  }

  async #has(question: string, starts: readonly PartitionEnd[], isWanted: IsWanted): Promise<boolean> {
    if (starts.length === 0) return false;
    if (!this.#answers.has(question)) this.#answers.set(question, await this.#finds(starts, isWanted));
    return this.#answers.get(question)!;
  }

  async #finds(starts: readonly PartitionEnd[], isWanted: IsWanted): Promise<boolean> {
    const options = { isolationLevel: "read_committed", autoOffsetReset: "earliest" } as const;
    await using consumer = new Consumer({ bootstrapServers: this.#servers.bootstrap, ...options });
    consumer.assign(starts.map(({ offset, partition, topic }) => ({ topic, partition, startAt: offset })));
    for await (const message of consumer.messages({ until: "end" })) if (isWanted(message)) return true;
    return false;
  }
}
