// Runs the PostgreSQL connector without a worker, beside a test that changes the database, and rebuilds tables from its records.
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { type Config, type Position, RetriableError, type SourceRecord, type SourceTask } from "@blumfeld/connect";
import { checkValue } from "@blumfeld/connect/data/check-value.ts";
import { postgresCdc } from "@blumfeld/connectors/postgres-cdc";
import type pg from "pg";
import { silentLogger } from "../../../support/connect/connector-lab.ts";
import type { Fields } from "./postgres-runs.ts";

export interface Envelope {
  readonly op: string;
  readonly after: Fields | null;
}

export class Capture implements AsyncDisposable {
  readonly records: SourceRecord[] = [];
  readonly #client: pg.Client;
  readonly #config: Config;
  #running: { readonly task: SourceTask; readonly stop: AbortController } | null = null;
  #offset: Position | null = null;

  /** `client`: a connection to the database that the connector reads. */
  constructor(client: pg.Client, config: Config) {
    this.#client = client;
    this.#config = config;
  }

  get notice(): string | null {
    return this.#running!.task.report!().notice;
  }

  /** Polls once. Starts the task at its last offset if it is not running. Returns the prefixes of logical messages. */
  async poll(): Promise<unknown[]> {
    if (this.#running === null) {
      const stop = new AbortController();
      const task = await postgresCdc.startTask({
        connector: "capture",
        task: 0,
        settings: { get: () => null } as never,
        config: this.#config,
        logger: silentLogger,
        signal: stop.signal,
        offsets: async () => [this.#offset],
      });
      this.#running = { task, stop };
    }
    const polled = await this.#running.task.poll();
    this.#offset = polled.at(-1)?.sourceOffset ?? this.#offset;
    const isMessage = ({ topic }: SourceRecord): boolean => topic === `${this.#config["topic.prefix"]}.message`;
    for (const record of polled.filter((each) => each.isOffsetOnly !== true && !isMessage(each))) {
      if (record.valueSchema !== null) checkValue(record.valueSchema, record.value);
      this.records.push(record);
    }
    return polled.filter(isMessage).map(({ key }) => (key as Fields).prefix);
  }

  async until(isDone: () => boolean | Promise<boolean>): Promise<void> {
    do await this.poll();
    while (!(await isDone()));
  }

  /** Reads all that is committed now. The mark is repeated, because a new slot may begin after the first one. */
  async catchUp(): Promise<this> {
    const mark = randomUUID();
    do await this.#client.query("SELECT pg_logical_emit_message(true, $1, '')", [mark]);
    while (!(await this.poll()).includes(mark));
    return this;
  }

  /** Like `catchUp`, but polls again after a RetriableError, as a worker does. */
  async catchUpPatiently(): Promise<this> {
    for (;;)
      try {
        return await this.catchUp();
      } catch (error) {
        if (!(error instanceof RetriableError)) throw error;
      }
  }

  /** Stops the task, so that it falls behind. */
  async stop(): Promise<void> {
    this.#running?.stop.abort();
    await this.#running?.task.close?.();
    this.#running = null;
    const active = "SELECT FROM pg_replication_slots WHERE slot_name = $1 AND active";
    while ((await this.#client.query(active, [this.#config["slot.name"]])).rowCount !== 0) await delay(20);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  of(table: string): SourceRecord[] {
    return this.records.filter(({ topic }) => topic.endsWith(`.${table}`));
  }

  /** The field `after` of each record of the table, tombstones left out. */
  afters(table: string): (Fields | null)[] {
    return this.of(table).flatMap(({ value }) => (value === null ? [] : [(value as Envelope).after]));
  }

  /** The last row of each key, as a compacted topic keeps it, in the order of the column `id`. */
  rebuilt(table: string): Fields[] {
    const rows = new Map(
      this.of(table).map(({ key, value }) => [JSON.stringify(key), (value as Envelope | null)?.after]),
    );
    return [...rows.values()]
      .flatMap((row) => (row ? [row] : []))
      .sort((one, other) => Number(one.id) - Number(other.id));
  }
}
