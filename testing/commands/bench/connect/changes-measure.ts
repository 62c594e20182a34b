// Measures change data capture: how many rows of a snapshot and how many changes from the database's log arrive per second, the delay from the commit to the
// consumer, and the worker's memory. Java's worker runs Debezium with the same configuration. The databases are in `changed-databases.ts`.
import { setTimeout as delay } from "node:timers/promises";
import { Admin, Consumer } from "@blumfeld/client";
import { fetchDebezium } from "../../compat/cdc/debezium.ts";
import { type ConnectWorker, startWorker, type WorkerKind } from "../../compat/connect/workers.ts";
import type { Figure } from "../measure.ts";
import { peakResidentMegabytes } from "../process-figures.ts";
import { startServiceProcess } from "../service-process.ts";
import { warmUp, workSeconds } from "../warm-up.ts";
import { type ChangedDatabase, changedDatabases, type DatabaseKind } from "./changed-databases.ts";
import type { ConnectMeasure, ConnectMeasureOptions } from "./connect-measures.ts";

const json = "org.apache.kafka.connect.json.JsonConverter";
const avro = "io.confluent.connect.avro.AvroConverter";
const waitMsMax = 1_800_000;
const changesPerSecond = 1000;
/** For both workers. `bench pipeline` has the delay with the default, by which changes gather for half a second. */
const shortPoll = { "poll.interval.ms": "10" };

class ChangesMeasure implements ConnectMeasure {
  readonly title: string;
  readonly figures: readonly Figure[];
  readonly isOurs: boolean;
  readonly #isAvro: boolean;
  readonly #options: ConnectMeasureOptions;
  readonly #rowCount: number;
  readonly #kind: DatabaseKind;
  #database: ChangedDatabase | null = null;
  #registry: Awaited<ReturnType<typeof startServiceProcess>> | null = null;
  /** A worker serves all rounds, so that it warms up only once. Between its rounds it has no connector. */
  readonly #workers = new Map<WorkerKind, ConnectWorker>();
  #runCount = 0;

  constructor(kind: DatabaseKind, options: ConnectMeasureOptions, format: "JSON" | "Avro" = "JSON") {
    this.#isAvro = format === "Avro";
    // Confluent's converter is not on Maven Central.
    this.isOurs = this.#isAvro;
    const name = `${kind.name} to ${format}`;
    this.title = `changes of ${name}`;
    const delayName = `commit to consumer at ${changesPerSecond} changes/s, p99`;
    this.figures = [
      { name: `${name}: rows of a snapshot`, unit: "rows/s", better: "higher", ratio: 1 },
      { name: `${name}: changes of the log`, unit: "changes/s", better: "higher", ratio: 1 },
      { name: `${name}: changes in a second of the worker's CPU time`, unit: "/s", better: "higher" },
      { name: `${name}: ${delayName}`, unit: "ms", better: "lower", bound: 50 },
      { name: `${name}: the worker's memory, at most`, unit: "MB", better: "lower", ratio: 0.25 },
    ];
    this.#kind = kind;
    this.#options = options;
    this.#rowCount = options.isQuick ? 50_000 : 200_000;
  }

  async #startWorker(kind: WorkerKind): Promise<ConnectWorker> {
    const { bootstrap, folder } = this.#options;
    if (this.#isAvro) this.#registry ??= await startServiceProcess("registry", bootstrap, ["--log-level", "warn"]);
    const registry = this.#registry;
    const converters = ["key.converter", "value.converter"].flatMap((part) => [
      [part, registry === null ? json : avro],
      registry === null ? [`${part}.schemas.enable`, "false"] : [`${part}.schema.registry.url`, registry.url],
    ]);
    const properties = {
      ...Object.fromEntries(converters),
      ...(kind === "java" ? { "plugin.path": await fetchDebezium(this.#kind.debezium) } : {}),
    };
    return startWorker({ kind, folder, bootstrap, group: this.#newName(), properties });
  }

  async run(kind: WorkerKind): Promise<number[]> {
    this.#database ??= await this.#kind.start();
    const database = this.#database;
    const isCold = !this.#workers.has(kind);
    if (isCold) this.#workers.set(kind, await this.#startWorker(kind));
    const worker = this.#workers.get(kind)!;
    const withTable = async (use: (table: string) => Promise<number[]>): Promise<number[]> => {
      const table = this.#newName();
      await database.create(table);
      const values = await use(table);
      await worker.ask("DELETE", `/connectors/${table}`);
      await database.query(`DROP TABLE ${table}`);
      return values;
    };
    const plan = { pids: [worker.pid], isQuick: this.#options.isQuick };
    if (isCold) await warmUp(plan, () => withTable((table) => this.#rates(worker, database, table)));
    return await withTable(async (table) => [
      ...(await this.#rates(worker, database, table)),
      await this.#delay(database, table, database.topicOf(table)),
      peakResidentMegabytes(worker.pid),
    ]);
  }

  /** A connector with an old name would continue from its old offsets, and write to its old topic. */
  #newName(): string {
    return `${this.#kind.debezium}${this.#isAvro ? "_avro" : ""}${this.#runCount++}`;
  }

  /** Starts a connector that is named after the table. Returns the first three figures. */
  async #rates(worker: ConnectWorker, database: ChangedDatabase, table: string): Promise<number[]> {
    const { bootstrap } = this.#options;
    const count = this.#rowCount;
    const topic = database.topicOf(table);
    await database.fill(table, 1, count);
    await worker.ask("PUT", `/connectors/${table}/config`, { ...database.config(table, bootstrap), ...shortPoll });
    const snapshot = await recordRate(worker, bootstrap, topic, [0, count]);
    // Pause the connector while the rows are inserted, so that all of these changes wait in the database's log.
    await worker.ask("PUT", `/connectors/${table}/pause`);
    await delay(2000);
    const cpuBefore = workSeconds(worker.pid);
    await database.fill(table, 1 + count, count);
    await worker.ask("PUT", `/connectors/${table}/resume`);
    const log = await recordRate(worker, bootstrap, topic, [count, count]);
    return [snapshot, log, count / (workSeconds(worker.pid) - cpuBefore)];
  }

  /** Inserts rows at a steady pace. Measures for each row the time from just before the COMMIT until a consumer has its record. Returns the 99th percentile. */
  async #delay(database: ChangedDatabase, table: string, topic: string): Promise<number> {
    const seconds = this.#options.isQuick ? 5 : 15;
    const total = seconds * changesPerSecond;
    const first = 1 + 2 * this.#rowCount;
    const sentMs = new Map<number, number>();
    const delays: number[] = [];
    await using consumer = new Consumer({ bootstrapServers: this.#options.bootstrap });
    await using admin = new Admin({ bootstrapServers: this.#options.bootstrap });
    await consumer.assign([{ topic, partition: 0, startAt: await endOffset(admin, topic) }]);
    const reading = (async () => {
      for await (const _message of consumer.messages()) {
        // Each row has one record.
        const id = first + delays.length;
        delays.push(performance.now() - sentMs.get(id)!);
        if (delays.length === total) return;
      }
    })();
    const step = 10;
    const beganMs = performance.now();
    for (let done = 0; done < total; done += step) {
      await delay(Math.max(0, beganMs + (done * 1000) / changesPerSecond - performance.now()));
      const ids = Array.from({ length: step }, (_, index) => first + done + index);
      await database.query("BEGIN");
      await database.query(
        `INSERT INTO ${table} VALUES ${ids.map((id) => `(${id}, 'name', 1, now(), 'x')`).join(",")}`,
      );
      const beforeMs = performance.now();
      for (const id of ids) sentMs.set(id, beforeMs);
      await database.query("COMMIT");
    }
    await reading;
    delays.sort((one, other) => one - other);
    return delays[Math.floor(delays.length * 0.99)]!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const worker of this.#workers.values()) await worker[Symbol.asyncDispose]();
    await this.#registry?.[Symbol.asyncDispose]();
    await this.#database?.[Symbol.asyncDispose]();
  }
}

export class PostgresChanges extends ChangesMeasure {
  constructor(options: ConnectMeasureOptions) {
    super(changedDatabases.postgresql, options);
  }
}

export class PostgresAvroChanges extends ChangesMeasure {
  constructor(options: ConnectMeasureOptions) {
    super(changedDatabases.postgresql, options, "Avro");
  }
}

export class MariadbChanges extends ChangesMeasure {
  constructor(options: ConnectMeasureOptions) {
    super(changedDatabases.mariadb, options);
  }
}

export class MysqlChanges extends ChangesMeasure {
  constructor(options: ConnectMeasureOptions) {
    super(changedDatabases.mysql, options);
  }
}

/** Returns the error of a connector's task that has failed, or null. */
async function failureIn(worker: ConnectWorker): Promise<string | null> {
  type Connectors = Record<string, { status: { tasks: readonly { state: string; trace?: string }[] } }>;
  const connectors = (await worker.ask("GET", "/connectors?expand=status")) as Connectors;
  const tasks = Object.values(connectors).flatMap(({ status }) => status.tasks);
  return tasks.find(({ state }) => state === "FAILED")?.trace ?? null;
}

async function endOffset(admin: Admin, topic: string): Promise<number> {
  const names = (await admin.listTopics()).map(({ name }) => name);
  if (!names.includes(topic)) return 0;
  const [found] = await admin.listOffsets([{ topic, partition: 0, spec: "latest" }]);
  return Number(found?.offset ?? 0);
}

/**
 * Waits until the topic has records for all rows, which follow `from` earlier records. Returns how many of these records were written per second,
 * according to their timestamps.
 */
export async function recordRate(
  worker: ConnectWorker,
  bootstrap: string,
  topic: string,
  [from, count]: readonly [number, number],
): Promise<number> {
  await using admin = new Admin({ bootstrapServers: bootstrap });
  const end = from + count;
  for (const untilMs = performance.now() + waitMsMax; ; await delay(200)) {
    const offset = await endOffset(admin, topic);
    if (offset >= end) break;
    const problem = await failureIn(worker);
    if (problem !== null || performance.now() > untilMs)
      throw new Error(`${topic} has ${offset} of ${end} records. ${problem ?? "The connector is too slow."}`);
  }
  // The markers of transactions take offsets too, so the records have to be counted.
  await using consumer = new Consumer({ bootstrapServers: bootstrap });
  await consumer.assign([{ topic, partition: 0, startAt: 0 }]);
  let readCount = 0;
  let firstMs = 0;
  for await (const { timestamp } of consumer.messages({ signal: AbortSignal.timeout(waitMsMax) })) {
    if (readCount === from) firstMs = timestamp;
    readCount++;
    if (readCount === end) return count / Math.max((timestamp - firstMs) / 1000, 0.001);
  }
  throw new Error(`${topic} has ended after ${readCount} of ${end} records.`);
}
