// The scenarios of a sink that keeps the copy of a table. The records are Debezium's, on three partitions, and the sink
// reads them only after they are all written, so its tasks meet them in any order.
import { Producer, type ProducerRecord } from "@blumfeld/client";
import type { Config } from "@blumfeld/connect";
import { describe, expect, test } from "vitest";
import type { ConnectCluster } from "./connect-cluster.ts";

export interface CopyAdapter {
  readonly title: string;
  /** The sink's configuration for the topic `name`, without `truncate.enabled`. */
  config(name: string): Config;
  /** What lets the sink take new columns and a new key. Missing if it cannot. */
  readonly recreating?: Config;
  /** The rows of the copy as `id:text`, in any order. */
  rows(name: string): Promise<readonly string[]>;
}

export const unwrapping: Config = { transforms: "row", "transforms.row.type": "ExtractNewRecordState" };
const following = { "truncate.enabled": "true" };
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at);

export function describeCopy(cluster: ConnectCluster, adapter: CopyAdapter): void {
  describe.concurrent(`${adapter.title} as a copy`, () => {
    const scenarios = { ...common, ...(adapter.recreating && reshaping) };
    for (const [title, scenario] of Object.entries(scenarios))
      test(title, async () => {
        await using run = new CopyRun(cluster, adapter);
        await scenario(run);
      });
  });
}

type Scenarios = Readonly<Record<string, (run: CopyRun) => Promise<void>>>;

/** The copy has its former rows until the last row of a reading, also across a restart and an abandoned reading. */
async function keepsRows(run: CopyRun, partitionCount: number, config: Config): Promise<void> {
  await run.createTopic(partitionCount);
  await run.send(run.rows("c", range(0, 6), "old"));
  await run.start({ ...following, ...config });
  await run.expectRows(range(0, 6), "old");
  const marked = (rows: string) => (record: ProducerRecord) => ({
    ...record,
    headers: { ...record.headers, "__blumfeld.resync.rows": rows } as Record<string, string>,
  });
  const begun = (id: string, ids: number[]) => [
    ...run.truncate(id).map(marked("pending")),
    ...run.rows("r", ids, id, id),
  ];
  await run.send([...begun("a", range(20, 26)), ...begun("b", range(10, 16))]);
  await run.cluster.until(run.name, async () => {
    expect(await run.notices()).toContainEqual(expect.stringContaining("keeps its former rows"));
  });
  await run.cluster.stop(run.name);
  expect(await run.adapter.rows(run.name)).toEqual(expect.arrayContaining(range(0, 6).map((id) => `${id}:old`)));
  await run.send([...run.rows("r", [16], "b", "b").map(marked("7")), ...run.rows("c", [17], "b")]);
  await run.cluster.resume(run.name);
  await run.expectRows(range(10, 18), "b");
  await run.cluster.until(run.name, async () => expect(await run.notices()).toEqual([]));
}

const common: Scenarios = {
  "the former rows stay until a reading has ended": (run) => keepsRows(run, 1, {}),
  "the former rows stay until a reading has ended in all partitions": (run) => keepsRows(run, 3, {}),

  async "three tasks follow a truncate that is repeated, and two readings at one position"(run) {
    await run.createTopic(3);
    const stretch = [...run.rows("c", range(0, 12), "old"), ...run.truncate(), ...run.rows("c", range(8, 16), "new")];
    await run.send([...stretch, ...stretch]);
    await run.start({ ...following, "tasks.max": "3" });
    await run.expectRows(range(8, 16), "new");
    await run.send([...run.reading("a", range(0, 10)), ...run.reading("b", range(4, 9))]);
    await run.expectRows(range(4, 9), "b");
    expect(await run.notices()).toEqual([]);
  },

  async "a truncate raises a notice without the setting, and a reading repairs the copy"(run) {
    await run.createTopic(3);
    await run.send([...run.rows("c", range(0, 6), "old"), ...run.truncate()]);
    await run.start();
    await run.expectRows(range(0, 6), "old");
    expect(await run.notices()).toEqual([expect.stringContaining("public.orders was truncated")]);
    await run.cluster.stop(run.name);
    await run.send(run.reading("a", range(4, 8)));
    await run.start(following);
    await run.cluster.resume(run.name);
    await run.expectRows(range(4, 8), "a");
    expect(await run.notices()).toEqual([]);
  },

  async "a change that the converter refuses is a notice"(run) {
    await run.createTopic(1);
    await run.send(run.rows("c", range(0, 3), "old"));
    await run.start({ "errors.tolerance": "all" });
    await run.expectRows(range(0, 3), "old");
    await run.send([{ topic: run.name, value: "{ invalid JSON" }]);
    await run.expectRows(range(0, 3), "old");
    expect(await run.notices()).toEqual([
      expect.stringContaining("public.orders lacks changes, the first at offset 3"),
    ]);
  },

  async "a reading repairs the copy after its topic was created again with fewer partitions"(run) {
    await run.createTopic(3);
    await run.send(run.rows("c", range(0, 12), "old"));
    await run.start(following);
    await run.expectRows(range(0, 12), "old");
    await run.cluster.stop(run.name);
    await run.recreateTopic(1);
    await run.send([...run.rows("c", [12], "new"), ...run.reading("a", range(10, 13))]);
    await run.cluster.resume(run.name);
    await run.expectRows(range(10, 13), "a");
    expect(await run.notices()).toEqual([]);
  },

  async "after partitions were added, the later change wins, and a truncate spares later rows"(run) {
    await run.createTopic(1);
    await run.send([...run.rows("c", range(20, 30), "gone"), ...run.truncate(), ...run.rows("c", range(0, 12), "old")]);
    await run.addPartitions(3);
    await run.send([...run.rows("u", range(0, 8), "new"), ...run.rows("d", range(8, 12), "old")]);
    await run.start(following);
    await run.expectRows(range(0, 8), "new");
    expect(await run.notices()).toEqual([]);
  },
};

const reshaping: Scenarios = {
  "the former rows stay until three tasks have filled the new table": (run) =>
    keepsRows(run, 3, { ...run.adapter.recreating, "tasks.max": "3" }),

  async "a new key and a new type stop the table with a notice, until a reading creates it anew"(run) {
    await run.createTopic(3);
    await run.send(run.rows("c", range(0, 6), "old"));
    await run.start({ ...following, ...run.adapter.recreating, "tasks.max": "3" });
    await run.expectRows(range(0, 6), "old");
    run.hasTenants = true;
    await run.send(run.rows("c", range(0, 6), "other tenant"));
    await run.expectRows(range(0, 6), "old");
    expect(await run.notices()).toContainEqual(expect.stringContaining("The copy of public.orders lacks changes"));
    await run.send(run.reading("a", range(0, 6)));
    await run.expectRows(range(0, 6), "a");
    expect(await run.notices()).toEqual([]);
  },
};

const field = (name: string, type: string) => ({ field: name, type, optional: false });

class CopyRun implements AsyncDisposable {
  readonly cluster: ConnectCluster;
  readonly adapter: CopyAdapter;
  readonly name: string;
  /** Whether the key is (tenant, id), and the column `size` is a string. */
  hasTenants = false;
  #partitionCount = 0;
  #sentCount = 0;
  #lsn = 100;

  constructor(cluster: ConnectCluster, adapter: CopyAdapter) {
    this.cluster = cluster;
    this.adapter = adapter;
    this.name = cluster.nextName();
  }

  async createTopic(partitions: number): Promise<void> {
    await this.cluster.admin.createTopic({ name: this.name, partitions });
    this.#partitionCount = partitions;
  }

  async recreateTopic(partitions: number): Promise<void> {
    await this.cluster.admin.deleteTopic(this.name);
    await this.createTopic(partitions);
    this.#sentCount = 0;
  }

  async addPartitions(count: number): Promise<void> {
    await this.cluster.admin.createPartitions([{ name: this.name, count }]);
    this.#partitionCount = count;
    await this.cluster.until(this.name, async () => {
      const [topic] = await this.cluster.admin.describeTopics([this.name]);
      expect(topic?.partitions).toHaveLength(count);
    });
  }

  start(more: Config = {}): Promise<void> {
    const converters = { "key.converter": "JsonConverter", "value.converter": "JsonConverter" };
    return this.cluster.configure(this.name, {
      topics: this.name,
      ...converters,
      ...this.adapter.config(this.name),
      ...more,
    });
  }

  rows(op: string, ids: readonly number[], text: string, resync?: string): ProducerRecord[] {
    return ids.flatMap((id) => {
      const key = { ...(this.hasTenants && { tenant: 1 }), id };
      const keyText = JSON.stringify({ schema: { type: "struct", fields: this.#keyFields }, payload: key });
      const row = { ...key, text, size: this.hasTenants ? "large" : 1 };
      const record = { ...this.#record(op, row, resync), key: keyText };
      return op === "d" ? [record, { topic: this.name, key: keyText, value: null }] : [record];
    });
  }

  truncate(resync?: string): ProducerRecord[] {
    const record = this.#record("t", null, resync);
    return range(0, this.#partitionCount).map((partition) => ({ ...record, partition }));
  }

  /** Its rows have its id as their text. Nothing happens in the database between two readings. */
  reading(id: string, ids: readonly number[]): ProducerRecord[] {
    return [...this.truncate(id), ...this.rows("r", ids, id, id)];
  }

  /** Uses a new producer, which knows the present partitions. */
  async send(records: readonly ProducerRecord[]): Promise<void> {
    await using producer = new Producer({ bootstrapServers: this.cluster.bootstrap });
    await producer.send(records);
    this.#sentCount += records.length;
  }

  /** Judges the copy when the sink has committed all offsets. */
  async expectRows(ids: readonly number[], text: string): Promise<void> {
    await this.cluster.until(this.name, async () => {
      const offsets = await this.cluster.admin.listGroupOffsets(`connect-${this.name}`);
      expect(offsets.reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0)).toBe(this.#sentCount);
    });
    expect((await this.adapter.rows(this.name)).toSorted()).toEqual(ids.map((id) => `${id}:${text}`).sort());
  }

  notices(): Promise<string[]> {
    return this.cluster.notices(this.name);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.remove(this.name);
  }

  get #keyFields() {
    return [...(this.hasTenants ? [field("tenant", "int32")] : []), field("id", "int32")];
  }

  #record(op: string, row: object | null, resync: string | undefined): ProducerRecord {
    const columns = [...this.#keyFields, field("text", "string"), field("size", this.hasTenants ? "string" : "int32")];
    const rowSchema = { type: "struct", name: "shop.public.orders.Value", optional: true, fields: columns };
    const sourceFields = [
      ...["connector", "schema", "table"].map((name) => field(name, "string")),
      field("lsn", "int64"),
    ];
    const fields = [
      { ...rowSchema, field: "before" },
      { ...rowSchema, field: "after" },
      { ...field("source", "struct"), fields: sourceFields },
      field("op", "string"),
    ];
    const lsn = resync === undefined ? this.#lsn++ : this.#lsn;
    const source = { connector: "postgresql", schema: "public", table: "orders", lsn };
    const payload = { before: op === "d" ? row : null, after: op === "d" ? null : row, source, op };
    return {
      topic: this.name,
      value: JSON.stringify({ schema: { type: "struct", name: "shop.public.orders.Envelope", fields }, payload }),
      ...(resync !== undefined && { headers: { "__blumfeld.resync": resync } }),
    };
  }
}
