// A Connect worker in a process of its own, on which several seeds run at the same time. A start costs more than a
// seed's records do, so the seeds agree on the moments at which it is killed.
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { ConnectClient } from "@blumfeld/connect/client";
import { seededRandom } from "@blumfeld/core/base";
import { removePredecessors } from "@blumfeld/service";
import { type ConnectWorker, startWorker } from "../compat/connect/workers.ts";
import type { Setup } from "./plan.ts";
import type { Servers } from "./servers.ts";

/** How long after the beginning of the racing steps the kill may come. */
const raceMsMax = 500;
/** How long the worker waits for a task to stop, if its seeds stop tasks in a commit. */
export const shortGraceMs = 1000;

type WorkerSetup = Pick<Setup, "isExactlyOnce" | "stopsInCommit">;

const properties = {
  "offset.storage.partitions": 1,
  "status.storage.partitions": 1,
  "offset.flush.interval.ms": 800,
  "heartbeat.interval.ms": 1000,
  // New partitions and topics are found, and rebalances end, within a seed's few seconds.
  "producer.metadata.max.age.ms": 1500,
  "consumer.metadata.max.age.ms": 2000,
  "consumer.heartbeat.interval.ms": 1500,
  "consumer.fetch.max.wait.ms": 1500,
  "consumer.isolation.level": "read_committed",
  // On a busy machine, the defaults could end a worker or a task that is only slow.
  "session.timeout.ms": 120_000,
  "rebalance.timeout.ms": 240_000,
  "offset.flush.timeout.ms": 120_000,
  "task.shutdown.graceful.timeout.ms": 120_000,
  "blumfeld.task.restart.delay.ms": 100,
  "blumfeld.task.restart.delay.max.ms": 1000,
};

export class SharedWorker implements AsyncDisposable {
  readonly #servers: Servers;
  readonly #group: string;
  readonly #setup: WorkerSetup;
  readonly #dice: ReturnType<typeof seededRandom>;
  readonly #sinks = new Set<string>();
  readonly #cleanups: (() => Promise<void>)[] = [];
  #worker: ConnectWorker | null = null;
  /** How many seeds take part in the kills. */
  #seedCount: number;
  #waiting: ((outcome: { readonly done: Promise<void> }) => void)[] = [];
  #next: () => Promise<void> = () => this.#kill();

  constructor(servers: Servers, seeds: readonly number[], setup: WorkerSetup) {
    this.#servers = servers;
    this.#group = `workers-${seeds[0]}`;
    this.#setup = setup;
    this.#dice = seededRandom(seeds[0]!);
    this.#seedCount = seeds.length;
  }

  get url(): string {
    return `http://${this.#worker!.id}`;
  }

  get client(): ConnectClient {
    return new ConnectClient({ url: this.url });
  }

  /** Has the log of each start. */
  get folder(): string {
    return join(this.#servers.folder, this.#group);
  }

  async start(): Promise<void> {
    const { admin, bootstrap, catalogUrl } = this.#servers;
    // This stands for the time after which the groups would give up the members of a killed worker.
    if (this.#worker !== null)
      for (const group of [this.#group, ...[...this.#sinks].map((sink) => `connect-${sink}`)])
        await removePredecessors(admin, group, () => true);
    this.#worker = await startWorker({
      kind: "blumfeld",
      folder: this.folder,
      bootstrap,
      group: this.#group,
      properties: {
        ...properties,
        "blumfeld.catalog.url": catalogUrl,
        "exactly.once.source.support": this.#setup.isExactlyOnce ? "enabled" : "disabled",
        ...(this.#setup.stopsInCommit && { "task.shutdown.graceful.timeout.ms": shortGraceMs }),
      },
    });
    this.#next = () => this.#kill();
  }

  /** Resolves when the worker has had CPU time to respond, or is found dead. */
  async untilResponsive(): Promise<void> {
    await Promise.allSettled([fetch(this.url).then((response) => response.text())]);
  }

  atEnd(cleanup: () => Promise<void>): void {
    this.#cleanups.push(cleanup);
  }

  addSink(name: string): void {
    this.#sinks.add(name);
  }

  /** Waits for the other seeds. The worker is killed around `racing`, and is back when this resolves. */
  async crash(racing: () => Promise<void>, meanwhile: () => Promise<void>): Promise<void> {
    const killing = await this.#meet();
    await racing();
    await killing.done;
    await meanwhile();
    await (await this.#meet()).done;
  }

  /** Call this once for each seed when it has ended, so that the others do not wait for it. */
  leave(): void {
    this.#seedCount--;
    this.#continueIfAllWait();
  }

  #meet(): Promise<{ readonly done: Promise<void> }> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#continueIfAllWait();
    });
  }

  #continueIfAllWait(): void {
    if (this.#waiting.length === 0 || this.#waiting.length < this.#seedCount) return;
    const done = this.#next();
    for (const resolve of this.#waiting.splice(0)) resolve({ done });
  }

  async #kill(): Promise<void> {
    this.#next = () => this.start();
    await delay(this.#dice.below(raceMsMax));
    await this.#worker![Symbol.asyncDispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker?.[Symbol.asyncDispose]();
    for (const cleanup of this.#cleanups) await cleanup();
  }
}
