// One seed: a server, a query, and a random series of faults between its records.
import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { KsqlClient } from "@blumfeld/ksql/client";
import { eventually } from "../../support/waiting.ts";
import { Server } from "../compat/ksql/server.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { run } from "../compat/runner/process.ts";
import { type ResultRow, type Sale, type Shape, shapes, type Version } from "./queries.ts";

const settings = {
  "blumfeld.ksql.emit.final.idle.ms": 300,
  "ksql.query.retry.backoff.initial.ms": 200,
  "ksql.query.retry.backoff.max.ms": 1000,
  "ksql.streams.auto.offset.reset": "earliest",
  "ksql.streams.processing.guarantee": "exactly_once_v2",
  "ksql.streams.commit.interval.ms": 200,
  "ksql.streams.heartbeat.interval.ms": 300,
  "ksql.streams.producer.transaction.timeout.ms": 10_000,
};

const faultCount = 5;
const patiently = { timeout: 150_000, interval: 250 };
const hourMs = 3_600_000;

const texts = (rows: readonly ResultRow[]): string[] => rows.map((row) => JSON.stringify(row)).sort();

class Trial {
  readonly trace: string[] = [];
  readonly #random: ReturnType<typeof seededRandom>;
  readonly #bootstrapServers: string;
  readonly #server: Server;
  readonly #client: KsqlClient;
  readonly #admin: Admin;
  readonly #producer: Producer;
  readonly #shape: Shape;
  readonly #topic: string;
  #version: Version = { least: 0, hasMax: false };
  /** The records that the topic has now, without those that no query can process. */
  #sales: Sale[] = [];
  #partitionCount: number;
  /** Whether the topic was recreated or has got partitions, and no rebuild has repaired that yet. */
  #isDisturbed = false;
  #needsRepartition = false;
  /** Whether the query that runs was made with that setting. */
  #isRepartitioned = false;
  #taken = Date.now() - hourMs;

  constructor(seed: number, bootstrapServers: string, server: Server, admin: Admin, producer: Producer) {
    this.#random = seededRandom(seed);
    this.#bootstrapServers = bootstrapServers;
    this.#server = server;
    this.#client = new KsqlClient({ url: server.url });
    this.#admin = admin;
    this.#producer = producer;
    this.#shape = shapes[seed % shapes.length]!;
    this.#topic = `sales-${seed}`;
    this.#partitionCount = 1 + this.#random.below(3);
  }

  async run(): Promise<void> {
    const faults: Readonly<Record<string, () => Promise<unknown>>> = {
      "failing records": () => this.#poison(),
      "a pause": () => this.#pause(),
      "a kill": () => this.#kill(),
      "the same script": () => this.#applyUnchanged(),
      "a replacement": () => this.#replace(false),
      "a kill during a replacement": () => this.#replace(true),
      "a terminated query": () => this.#terminate(),
      "a recreated topic": () => this.#recreate(),
      "more partitions": () => this.#addPartition(),
    };
    const names = Object.keys(faults);
    this.trace.push(this.#shape.name);
    await this.#admin.createTopics([{ name: this.#topic, partitions: this.#partitionCount }]);
    await this.#apply();
    for (let count = 0; count < faultCount; count++) {
      await this.#write();
      const name = names[this.#random.below(names.length)]!;
      this.trace.push(name);
      await faults[name]!();
    }
    await this.#write();
    await this.#judge();
  }

  get #script(): string {
    const { sink, source } = this.#shape;
    return `CREATE ${source} sales (id STRING ${source === "TABLE" ? "PRIMARY " : ""}KEY, city STRING, amount INT, taken BIGINT)
      WITH (KAFKA_TOPIC='${this.#topic}', VALUE_FORMAT='JSON', TIMESTAMP='taken');
    CREATE ${sink} result WITH (KAFKA_TOPIC='${this.#topic}-result') AS ${this.#shape.select(this.#version)};`;
  }

  /** Sends the steps of the script's plan, as `blum ksql apply` does, but does not wait for a rebuild. */
  async #apply(properties: Readonly<Record<string, string>> = {}): Promise<string[]> {
    const client = new KsqlClient({ url: this.#server.url });
    if (this.#isRepartitioned) client.properties.set("blumfeld.ksql.repartition", "true");
    for (const [name, value] of Object.entries(properties)) client.properties.set(name, value);
    const steps = await client.plan(this.#script);
    for (const { statement } of steps.filter(({ action }) => action !== "unchanged")) await client.execute(statement);
    return steps.map(({ action }) => action);
  }

  async #write(): Promise<void> {
    const random = this.#random;
    const sales = Array.from({ length: 20 + random.below(40) }, (): Sale => {
      this.#taken += 1 + random.below(200);
      const value = { city: `city ${random.below(5)}`, amount: random.below(100), taken: this.#taken };
      const isTombstone = this.#shape.source === "TABLE" && random.below(8) === 0;
      return { id: `sale ${random.below(12)}`, value: isTombstone ? null : value };
    });
    const records = sales.map(({ id, value }) => ({
      topic: this.#topic,
      key: id,
      value: value && JSON.stringify(value),
    }));
    await this.#producer.send(records);
    this.#sales.push(...sales);
  }

  /** Each of these fails in another step. They have a key of their own, so that they replace no row of a table. */
  async #poison(): Promise<void> {
    const ahead = JSON.stringify({ city: "city 0", amount: 99, taken: Date.now() + 2 * hourMs });
    const values = ["not JSON", '{"amount":"many","taken":1}', ahead];
    await this.#producer.send(values.map((value) => ({ topic: this.#topic, key: "poison", value })));
  }

  async #pause(): Promise<void> {
    if (this.#random.below(2) === 0) return void (await delay(1500));
    await this.#client.execute("PAUSE ALL;");
    await this.#write();
    await this.#client.execute("RESUME ALL;");
  }

  async #kill(): Promise<void> {
    await delay(this.#random.below(1200));
    await this.#server.kill();
    await this.#write();
    await this.#server.start();
  }

  async #applyUnchanged(): Promise<void> {
    assert.deepEqual(await this.#apply(), ["unchanged", "unchanged"]);
  }

  async #replace(isKilled: boolean): Promise<void> {
    this.#version = { least: this.#random.below(95), hasMax: this.#random.below(2) === 0 };
    await this.#rebuild(isKilled, { "blumfeld.ksql.rebuild": "always" });
  }

  async #rebuild(isKilled: boolean, properties: Readonly<Record<string, string>>): Promise<void> {
    this.#isRepartitioned = this.#needsRepartition;
    assert.deepEqual(await this.#apply({ "blumfeld.ksql.rebuild": "needed", ...properties }), ["unchanged", "rebuild"]);
    if (isKilled) await this.#kill();
    await this.#write();
    await eventually(async () => {
      const { queries } = await this.#client.entity("queries", "SHOW QUERIES;");
      assert.deepEqual(
        queries.map(({ rebuild, state }) => [state, rebuild]),
        [["RUNNING", undefined]],
      );
    }, patiently);
    this.#isDisturbed = false;
  }

  async #terminate(): Promise<void> {
    await this.#client.execute("TERMINATE ALL;");
    await this.#write();
    await this.#rebuild(false, {});
  }

  /** The query has read all records before, so that it keeps what the plain computation over the new topic lacks. */
  async #recreate(): Promise<void> {
    await this.#judge();
    await this.#admin.deleteTopic(this.#topic);
    await delay(this.#random.below(500));
    await this.#admin.createTopics([{ name: this.#topic, partitions: this.#partitionCount }]);
    this.#sales = [];
    this.#isDisturbed = true;
    await this.#write();
  }

  /** A table whose keys have moved has no order between their old and new records, so only streams get partitions. */
  async #addPartition(): Promise<void> {
    if (this.#shape.source === "TABLE" || this.#shape.name === "final windows") return;
    await this.#judge();
    const [added] = await this.#admin.createPartitions([{ name: this.#topic, count: ++this.#partitionCount }]);
    assert.equal(added?.error, null);
    const records = Array.from(
      { length: 12 },
      (_, id): Sale => ({
        id: `sale ${id}`,
        value: { city: "city 0", amount: 99, taken: ++this.#taken },
      }),
    );
    // The trial's own producer learns of the partition only later, so some keys are in two partitions by turns.
    await using producer = new Producer({ bootstrapServers: this.#bootstrapServers });
    await producer.send(
      records.map(({ id, value }) => ({ topic: this.#topic, key: id, value: JSON.stringify(value) })),
    );
    this.#sales.push(...records);
    this.#isDisturbed ||= this.#shape.sink === "TABLE";
    this.#needsRepartition ||= this.#shape.isKeyed === true;
  }

  /** Waits until the result is equal. After a change of the topic, a notice must come first, and its repair must work. */
  async #judge(): Promise<void> {
    if (this.#isDisturbed) await this.#repair();
    const expected = texts(this.#shape.expected(this.#sales, this.#version));
    const columns = this.#shape.columns(this.#version);
    await eventually(async () => {
      assert.deepEqual(texts(await this.#server.rows(`SELECT ${columns} FROM result;`)), expected);
      if (this.#shape.sink === "TABLE")
        assert.equal(await this.#publishedCount(), expected.length, "the rows in the topic");
    }, patiently);
  }

  async #repair(): Promise<void> {
    let words: string[] = [];
    await eventually(async () => {
      const notices = (await this.#client.notices()).flatMap((query) => query.notices);
      const wanted = notices.filter(({ subject }) => subject !== "skipped");
      assert(wanted.length > 0, "the query has no notice about its topic");
      words = (wanted.findLast(({ repair }) => repair)?.repair ?? "blum ksql rebuild result").split(" ").slice(1);
    }, patiently);
    this.#isRepartitioned = this.#needsRepartition;
    if (this.#isRepartitioned) words.push("--set", "blumfeld.ksql.repartition=true");
    this.trace.push(`(${words.slice(0, 2).join(" ")})`);
    const args = [`${projectDir}/bin/blum`, ...words, "--yes", "--allow-loss"];
    const { code, output } = await run(process.execPath, args, {
      env: { BLUM_KSQL: this.#server.url },
      deadlineMs: patiently.timeout,
    });
    assert.equal(code, 0, output);
    this.#isDisturbed = false;
  }

  /** How many rows a consumer of the table's topic ends up with. */
  async #publishedCount(): Promise<number> {
    const { sourceDescription } = await this.#client.entity("sourceDescription", "DESCRIBE result;");
    await using consumer = new Consumer({ bootstrapServers: this.#bootstrapServers, isolationLevel: "read_committed" });
    await consumer.assignTopics([sourceDescription.topic], "beginning");
    const keys = new Set<string>();
    for await (const { key, value } of consumer.messages({ until: "end" }))
      keys[value === null ? "delete" : "add"](Buffer.from(key!).toString("hex"));
    return keys.size;
  }
}

export async function runSeed(seed: number, bootstrapServers: string, folder: string) {
  await using server = await Server.start(bootstrapServers, folder, { ...settings, "ksql.service.id": `seed${seed}_` });
  await using admin = new Admin({ bootstrapServers });
  await using producer = new Producer({ bootstrapServers });
  const trial = new Trial(seed, bootstrapServers, server, admin, producer);
  const failure = await trial.run().then(
    () => null,
    (error: Error) => error.message,
  );
  const summary = trial.trace.join(", ");
  return { failure, summary, trace: `${server.log.slice(-3000)}\n${summary}` };
}
