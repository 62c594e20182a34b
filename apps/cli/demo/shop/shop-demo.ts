// `blum start --demo`: a small shop whose orders and payments flow through every kind of part. The producer, the Streams
// application and the slow consumer run in the command's own process. docs/start/demo.md describes what there is to see.
import { appendFile, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, json, Producer, string, topic } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { avro } from "@blumfeld/registry/serdes";
import { KafkaStreams, StreamsBuilder } from "@blumfeld/streams";
import { type Order, orderOf, orderSchema, paymentLine } from "./events.ts";
import { keepRunning } from "./keep-running.ts";
import { rotateFiles } from "./rotate-files.ts";
import { paymentsFile, startConnectors, startJob } from "./service-parts.ts";

export interface DemoPlace {
  readonly bootstrap: string;
  /** The folder for the connectors' files. Null: a temporary one. */
  readonly folder: string | null;
  /** Resolves with the address of a service when it is ready. */
  urlOf(service: "registry" | "connect" | "sql"): Promise<string>;
  /** Called with a part that has failed, for example because the user has deleted its topic. The others continue. */
  onFailure(part: string, error: unknown): void;
}

const tickMs = 200;
/** `billing` takes so long for each order that it cannot keep up. */
const billingMs = 250;
/** The first start fills the topic with the orders of this time before it, so that the charts are not empty. */
const historyMs = 5 * 60_000;
/** One line in so many of the payments' file is cut off. */
const deadLetterEvery = 600;
const fileBytesMax = 256 * 1024;
const retention = { "retention.ms": "3600000", "segment.ms": "600000" };
const partitionCounts = { orders: 3, bestsellers: 1, "revenue-by-city": 1, payments: 1, "payments-dlq": 1 };

export class ShopDemo {
  readonly #place: DemoPlace;
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>[] = [];
  #temporary: string | null = null;

  constructor(place: DemoPlace) {
    this.#place = place;
  }

  /** Resolves when the connectors and the job are set up. */
  async start(): Promise<void> {
    const { bootstrap, urlOf } = this.#place;
    const [folder] = await Promise.all([this.#openFolder(), this.#createTopics()]);
    const registryUrl = await urlOf("registry");
    const serde = avro<Order>({ registry: { url: registryUrl }, schema: orderSchema });
    const orders = topic<Order>("orders", serde);
    this.#run("checkout", () => this.#checkout(orders, folder));
    this.#run("bestsellers", () => this.#bestsellers(orders));
    this.#run("billing", () => this.#billing());
    await Promise.all([
      urlOf("connect").then((url) => startConnectors(url, folder)),
      urlOf("sql").then((url) => startJob(url, bootstrap, registryUrl)),
    ]);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#running);
  }

  /** Call this when the connectors have ended. */
  async removeFiles(): Promise<void> {
    if (this.#temporary !== null) await rm(this.#temporary, { recursive: true, force: true });
  }

  #run(part: string, work: () => Promise<void>): void {
    const { signal } = this.#stopping;
    const running = keepRunning(work, systemTimers, signal);
    this.#running.push(running.catch((error) => this.#place.onFailure(part, error)));
  }

  async #openFolder(): Promise<string> {
    const { folder } = this.#place;
    if (folder === null) this.#temporary = await mkdtemp(join(tmpdir(), "blumfeld-demo-"));
    else await mkdir(folder, { recursive: true });
    return folder ?? this.#temporary!;
  }

  async #createTopics(): Promise<void> {
    const bootstrapServers = this.#place.bootstrap;
    await using admin = new Admin({ bootstrapServers });
    const known = new Set((await admin.listTopics()).map(({ name }) => name));
    const missing = Object.entries(partitionCounts).filter(([name]) => !known.has(name));
    if (missing.length > 0)
      await admin.createTopics(missing.map(([name, partitions]) => ({ name, partitions, configs: retention })));
  }

  /** Returns how many orders earlier runs have written. */
  async #countOrders(): Promise<number> {
    await using consumer = new Consumer({ bootstrapServers: this.#place.bootstrap });
    const ends = await consumer.endOffsets(await consumer.assignTopics(["orders"], "end"));
    return ends.reduce((sum, { offset }) => sum + offset, 0);
  }

  async #checkout(orders: OrdersTopic, folder: string): Promise<void> {
    const { signal } = this.#stopping;
    await using producer = new Producer({ bootstrapServers: this.#place.bootstrap, clientId: "checkout" });
    let id = await this.#countOrders();
    const place = (timesMs: readonly number[]): Order[] => timesMs.map((atMs) => orderOf(++id, atMs, Math.random));
    const send = (placed: readonly Order[]) =>
      producer.send(
        placed.map((value) => ({
          topic: orders,
          key: `order-${value.id}`,
          value,
          timestamp: value.placed_at.getTime(),
        })),
        { signal },
      );
    const nowMs = Date.now();
    if (id === 0) await send(place(Array.from({ length: historyMs / 1000 }, (_, at) => nowMs - historyMs + at * 1000)));
    for (let tick = 0; !signal.aborted; tick++) {
      const placed = place(Array(1 + Math.floor(Math.random() * 5)).fill(Date.now()));
      await send(placed);
      rotateFiles(folder, fileBytesMax);
      await appendFile(paymentsFile(folder), paymentLine(placed[0]!, tick % deadLetterEvery === 2));
      await sleep(systemTimers, tickMs, signal);
    }
  }

  async #bestsellers(orders: OrdersTopic): Promise<void> {
    const sold = json<{ readonly sold: number }>();
    const builder = new StreamsBuilder();
    builder
      .stream(orders)
      .map((_key, { product, quantity }) => ({ key: product, value: { sold: quantity } }))
      .groupByKey({ key: string(), value: sold })
      .reduce((sum, more) => ({ sold: sum.sold + more.sold }))
      .toStream()
      .to(topic("bestsellers", sold));
    await using app = new KafkaStreams(builder.build(), {
      bootstrapServers: this.#place.bootstrap,
      applicationId: "bestsellers",
      defaultStoreType: "memory",
      commitIntervalMs: 1000,
    });
    const { signal } = this.#stopping;
    const stopped = new Promise((resolve) => signal.addEventListener("abort", resolve));
    await Promise.race([app.start(), stopped]);
    await stopped;
  }

  async #billing(): Promise<void> {
    const { signal } = this.#stopping;
    await using consumer = new Consumer({
      bootstrapServers: this.#place.bootstrap,
      groupId: "billing",
      clientId: "billing",
      autoOffsetReset: "earliest",
      autoCommitIntervalMs: 1000,
      // This consumer never catches up, so its buffer is always full.
      bufferBytes: 256 * 1024,
    });
    consumer.subscribe(["orders"]);
    for await (const _ of consumer.messages({ signal })) await sleep(systemTimers, billingMs, signal);
  }
}

type OrdersTopic = ReturnType<typeof topic<Order>>;
