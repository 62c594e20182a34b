// The clients of the source: an idempotent producer, transactions over several partitions, and a group.
import { Admin, Producer } from "@blumfeld/client";
import type { ClusterProcess } from "../cluster/cluster-node.ts";
import { writeInvoices } from "./invoices.ts";
import { Daemon, type Sites } from "./sites.ts";

export const orders = "orders";
export const payments = "payments";
export const group = "billing";

export interface SentRecord {
  readonly sentMs: number;
  ackedMs: number | null;
}

/** A payment's value is `TRANSACTION/SIZE/INDEX`. */
export function transactionOf(value: string): { id: string; size: number } {
  const [id = "", size] = value.split("/");
  return { id, size: Number(size) };
}

export class Shop {
  /** By value. */
  readonly orders = new Map<string, SentRecord>();
  /** By transaction. `sentMs` is when its commit was requested. */
  readonly commits = new Map<string, SentRecord>();
  readonly daemons: readonly Daemon[];
  readonly #sites: Sites;
  #isFinishing = false;
  #runningCount = 0;
  #nextId = 0;

  /** `hasEventTimes`: whether the payments' timestamps say nothing about when they were written. */
  constructor(sites: Sites, hasEventTimes: boolean) {
    this.#sites = sites;
    const daemon = (name: string, main: (process: ClusterProcess) => Promise<void>): Daemon => {
      this.#runningCount++;
      return new Daemon(sites, name, async (process) => {
        await main(process);
        this.#runningCount--;
      });
    };
    this.daemons = [
      daemon("orders", (process) => this.#order(process)),
      daemon("invoicing", (process) => writeInvoices(sites, process, orders, () => this.#isFinishing)),
      ...["pay1", "pay2"].map((name) => daemon(name, (process) => this.#pay(process, hasEventTimes))),
    ];
  }

  async finish(): Promise<void> {
    this.#isFinishing = true;
    await this.#sites.until(90_000, () => (this.#runningCount === 0 ? null : "the clients have not finished"));
    for (const daemon of this.daemons) daemon.end();
  }

  async #order(process: ClusterProcess): Promise<void> {
    const sites = this.#sites;
    const options = sites.optionsOf(sites.east, process);
    const producer = new Producer(options);
    const admin = new Admin(options);
    while (!this.#isFinishing) {
      const value = `order ${this.#nextId++}`;
      const sent: SentRecord = { sentMs: sites.wallMs, ackedMs: null };
      this.orders.set(value, sent);
      const { offset, partition } = await producer.send({ topic: orders, key: value, value });
      sent.ackedMs = sites.wallMs;
      if (sites.world.chance(0.3))
        await admin.alterGroupOffsets(group, [{ topic: orders, partition, offset: offset + 1 }]);
      await sites.sleep(sites.world.between(20, 200), process);
    }
  }

  async #pay(process: ClusterProcess, hasEventTimes: boolean): Promise<void> {
    const sites = this.#sites;
    const { world } = sites;
    const producer = new Producer({
      ...sites.optionsOf(sites.east, process),
      transactionalId: process.name,
      transactionTimeoutMs: 8_000,
    });
    await producer.initTransactions();
    while (!this.#isFinishing) {
      const id = `payment ${this.#nextId++}`;
      const size = world.between(1, 4);
      const transaction = producer.beginTransaction();
      for (let index = 0; index < size; index++) {
        const record = { topic: payments, partition: world.below(3), value: `${id}/${size}/${index}` };
        await transaction.send(hasEventTimes ? { ...record, timestamp: sites.wallMs - 3_600_000 } : record);
        await sites.sleep(world.between(0, 150), process);
      }
      if (world.chance(0.2)) await transaction.abort();
      else {
        const sent: SentRecord = { sentMs: sites.wallMs, ackedMs: null };
        this.commits.set(id, sent);
        await transaction.commit();
        sent.ackedMs = sites.wallMs;
      }
    }
  }
}
