// What tests of transactions start with: a model cluster with the topic "orders" and a transaction coordinator, and
// producers with the transactional id "tx" that are closed when the test ends.
import type { ApiKey } from "@blumfeld/core/protocol";
import type { ProducerRecord } from "../base/records.ts";
import type { CommittedOffset, GroupMetadata } from "../consumer/group/group-offsets.ts";
import type { ProducerOptions } from "../producer/options.ts";
import { Producer } from "../producer/producer.ts";
import type { Transaction } from "../producer/transaction.ts";
import { ModelCluster } from "./model-cluster.ts";
import { ModelFaults } from "./model-faults.ts";
import { ModelTransactions } from "./model-transactions.ts";

/** A member of the group "g" whose offsets the model accepts. */
export const member: GroupMetadata = { groupId: "g", generation: 1, memberId: "m", groupInstanceId: null };

export function recordOf(value: string, partition = 0): ProducerRecord {
  return { topic: "orders", partition, value };
}

export function offsetOf(offset: number): CommittedOffset[] {
  return [{ topic: "in", partition: 0, offset }];
}

export class TransactionFixture {
  readonly cluster = new ModelCluster(1);
  readonly faults = new ModelFaults(this.cluster);
  readonly model: ModelTransactions;
  readonly #producers: Producer[] = [];

  constructor(version: 1 | 2) {
    this.cluster.createTopic("orders", 3);
    this.model = new ModelTransactions(this.cluster, version === 2);
    this.cluster.transactions = this.model;
  }

  producer(options: Partial<ProducerOptions> = {}): Producer {
    const { bootstrapServers, ports } = this.cluster;
    const producer = new Producer({ bootstrapServers, ports, transactionalId: "tx", ...options });
    this.#producers.push(producer);
    return producer;
  }

  /** A new producer with an open transaction. */
  async begin(options: Partial<ProducerOptions> = {}): Promise<{ producer: Producer; tx: Transaction }> {
    const producer = this.producer(options);
    await this.until(producer.initTransactions());
    return { producer, tx: producer.beginTransaction() };
  }

  /** Runs a transaction with one record and one offset. */
  copy(producer: Producer, value: string, offset: number): Promise<void> {
    const work = async (tx: Transaction): Promise<void> => {
      await tx.send(recordOf(value));
      await tx.sendOffsets(offsetOf(offset), member);
    };
    return this.until(producer.transaction(work));
  }

  /** What committed transactions have written to orders-0, and the offset that they have committed. */
  visible(): { values: string[]; offset: number | undefined } {
    return { values: this.model.committedValues("orders", 0), offset: this.model.offsets.get("g/in-0") };
  }

  /** The coordinator aborts the open transaction and forgets the transactional id. */
  expireId(): void {
    this.model.timeOut("tx");
    this.model.byId.delete("tx");
  }

  bodies<Body>(key: ApiKey): Body[] {
    return this.cluster.requestsOf(key).map(({ body }) => body as Body);
  }

  count(key: ApiKey): number {
    return this.cluster.requestsOf(key).length;
  }

  until<Result>(promise: Promise<Result>): Promise<Result> {
    return this.cluster.time.until(promise, 20_000);
  }

  advance(ms: number): Promise<void> {
    return this.cluster.time.advance(ms);
  }

  /** Closes the producers, and throws if a connection stays open. */
  async close(): Promise<void> {
    this.faults.clear();
    await this.until(Promise.all(this.#producers.map((producer) => producer.close({ timeoutMs: 1 }))));
    if (this.cluster.network.openCount > 0) throw new Error("a connection is open after close");
  }
}
