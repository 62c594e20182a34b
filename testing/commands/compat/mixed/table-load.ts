// A load on a compacted topic: keys are written, overwritten and deleted, and a map keeps what the table must have.
import { setTimeout as sleep } from "node:timers/promises";
import { Consumer, Producer } from "@blumfeld/client";
import { differences } from "../data-dirs/picture.ts";

export const tableTopic = "mixed-table";
/** Segments close and are compacted every second. */
export const tableConfigs = { "cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0.01" };
const busyKeyCount = 7;
/** A key is deleted so many turns after it was written, and never comes again. A lost tombstone thus stays visible. */
const keyLifeTurns = 40;
const pauseMs = 50;
const closeMsMax = 2_000;

export interface TableRecord {
  readonly key: string;
  readonly value: string | null;
}

export class TableLoad {
  readonly failures: string[] = [];
  confirmed = 0;
  readonly #bootstrapServers: string;
  readonly #producer: Producer;
  readonly #table = new Map<string, string>();
  #isStopping = false;
  #work: Promise<void> | null = null;

  constructor(bootstrapServers: string) {
    this.#bootstrapServers = bootstrapServers;
    const timeouts = { deliveryTimeoutMs: 120_000, blockMsMax: 120_000, requestTimeoutMs: 5_000 };
    this.#producer = new Producer({ bootstrapServers, acks: "all", idempotent: true, ...timeouts });
  }

  start(): void {
    this.#work = this.#run().catch((error: unknown) => void this.failures.push(String(error)));
  }

  async #run(): Promise<void> {
    for (let turn = 0; !this.#isStopping; turn++) {
      await Promise.all([
        this.write({ key: `busy-${turn % busyKeyCount}`, value: `${turn}` }),
        this.write({ key: `brief-${turn}`, value: `${turn}` }),
        this.write({ key: `brief-${turn - keyLifeTurns}`, value: null }),
      ]);
      await sleep(pauseMs);
    }
  }

  async write({ key, value }: TableRecord): Promise<void> {
    await this.#producer.send({ topic: tableTopic, partition: 0, key, value });
    if (value === null) this.#table.delete(key);
    else this.#table.set(key, value);
    this.confirmed++;
  }

  /** Resolves when every record that was sent is confirmed or has failed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#work;
  }

  async close(): Promise<void> {
    this.#isStopping = true;
    await this.#producer.close({ timeoutMs: closeMsMax });
    await this.#work;
  }

  /** The records that the leader has. */
  async read(): Promise<TableRecord[]> {
    await using consumer = new Consumer({ bootstrapServers: this.#bootstrapServers, autoOffsetReset: "earliest" });
    await consumer.assignTopics([tableTopic]);
    const records: TableRecord[] = [];
    for await (const batch of consumer.batches({ until: "end" }))
      for (const message of batch) records.push({ key: message.keyText() ?? "", value: message.valueText() });
    return records;
  }

  /** Returns an empty string if the leader's records give the table that was written, otherwise what is wrong. */
  async judge(): Promise<string> {
    const found = new Map<string, string>();
    for (const { key, value } of await this.read())
      if (value === null) found.delete(key);
      else found.set(key, value);
    const lines = (table: ReadonlyMap<string, string>): string[] => [...table].map((pair) => pair.join("=")).sort();
    return differences(lines(this.#table), lines(found));
  }
}
