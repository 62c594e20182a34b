// Measures change data capture: how many rows of a snapshot and how many changes from the database's log arrive per second, the delay from the commit to the
// consumer, and the worker's memory. Java's worker runs Debezium with the same configuration. The databases are in `changed-databases.ts`.
import { setTimeout as delay } from "node:timers/promises";
import { Admin, Consumer } from "@blumfeld/client";
import { fetchDebezium } from "../../compat/cdc/debezium.ts";
import { type ConnectWorker, startWorker, type WorkerKind } from "../../compat/connect/workers.ts";
import type { Figure } from "../measure.ts";
import { peakResidentMegabytes } from "../process-figures.ts";
import { type ChangedDatabase, changedDatabases, type DatabaseKind } from "./changed-databases.ts";
import type { ConnectMeasure, ConnectMeasureOptions } from "./connect-measures.ts";

const json = "org.apache.kafka.connect.json.JsonConverter";
const waitMsMax = 1_800_000;
const changesPerSecond = 1000;

class ChangesMeasure implements ConnectMeasure {
  readonly title: string;
  readonly figures: readonly Figure[];
  readonly #options: ConnectMeasureOptions;
  readonly #rowCount: number;
  readonly #kind: DatabaseKind;
  #database: ChangedDatabase | null = null;
  #runCount = 0;

  constructor(kind: DatabaseKind, options: ConnectMeasureOptions) {
    this.title = `changes of ${kind.name}`;
    const delayName = `commit to consumer at ${changesPerSecond} changes/s, p99`;
    this.figures = [
      { name: `${kind.name}: rows of a snapshot`, unit: "rows/s", better: "higher", ratio: 1 },
      { name: `${kind.name}: changes of the log`, unit: "changes/s", better: "higher", ratio: 1 },
      { name: `${kind.name}: ${delayName}`, unit: "ms", better: "lower", bound: 50 },
      { name: `${kind.name}: the worker's memory, at most`, unit: "MB", better: "lower", ratio: 0.25 },
    ];
    this.#kind = kind;
    this.#options = options;
    this.#rowCount = options.isQuick ? 50_000 : 200_000;
  }

  async run(kind: WorkerKind): Promise<number[]> {
    this.#database ??= await this.#kind.start();
    const database = this.#database;
    const { bootstrap, folder } = this.#options;
    // Each run gives its connector a new name. All runs use the same topic for the offsets of connectors, so a connector with an old name would continue from
    // the old offsets.
    const name = `${this.#kind.debezium}${this.#runCount++}`;
    const properties = {
      "key.converter": json,
      "value.converter": json,
      "value.converter.schemas.enable": "false",
      "key.converter.schemas.enable": "false",
      ...(kind === "java" ? { "plugin.path": await fetchDebezium(this.#kind.debezium) } : {}),
    };
    const worker = await startWorker({ kind, folder, bootstrap, group: name, properties });
    try {
      await database.create(name);
      await database.fill(name, 1, this.#rowCount);
      await worker.ask("PUT", `/connectors/${name}/config`, database.config(name, bootstrap));
      const topic = database.topicOf(name);
      const snapshot = await recordRate(worker, bootstrap, topic, [0, this.#rowCount]);
      // Pause the connector while the rows are inserted, so that all of these changes wait in the database's log.
      await worker.ask("PUT", `/connectors/${name}/pause`);
      await delay(2000);
      await database.fill(name, 1 + this.#rowCount, this.#rowCount);
      await worker.ask("PUT", `/connectors/${name}/resume`);
      const log = await recordRate(worker, bootstrap, topic, [this.#rowCount, this.#rowCount]);
      const delayMs = await this.#delay(database, name, topic);
      const memory = peakResidentMegabytes(worker.pid);
      await worker.ask("DELETE", `/connectors/${name}`);
      return [snapshot, log, delayMs, memory];
    } finally {
      await worker[Symbol.asyncDispose]();
      await database.query(`DROP TABLE ${name}`);
    }
  }

  /** Inserts rows at a steady pace. Measures for each row the time from just before the COMMIT until a consumer has its record. Returns the 99th percentile. */
  async #delay(database: ChangedDatabase, table: string, topic: string): Promise<number> {
    const seconds = this.#options.isQuick ? 5 : 30;
    const total = seconds * changesPerSecond;
    const first = 1 + 2 * this.#rowCount;
    const sentMs = new Map<number, number>();
    const delays: number[] = [];
    await using consumer = new Consumer({ bootstrapServers: this.#options.bootstrap });
    await consumer.assign([{ topic, partition: 0, startAt: 2 * this.#rowCount }]);
    const reading = (async () => {
      for await (const message of consumer.messages()) {
        const id = Number(/"id":(\d+)/.exec(message.keyText()!)![1]);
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
    await this.#database?.[Symbol.asyncDispose]();
  }
}

export class PostgresChanges extends ChangesMeasure {
  constructor(options: ConnectMeasureOptions) {
    super(changedDatabases.postgresql, options);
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
 * Waits until the topic has records for all rows, the first of them at the offset `from`. Returns how many of these records were written per second,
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
  const timeOf = async (offset: number): Promise<number> => {
    await using consumer = new Consumer({ bootstrapServers: bootstrap });
    await consumer.assign([{ topic, partition: 0, startAt: offset }]);
    for await (const message of consumer.messages()) return message.timestamp;
    throw new Error("no record");
  };
  const seconds = ((await timeOf(end - 1)) - (await timeOf(from))) / 1000;
  return count / Math.max(seconds, 0.001);
}
