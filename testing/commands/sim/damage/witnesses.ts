// Things that are written once and never again, so that no later write can hide their loss: the offsets of an idle
// group, and topics with one record. Also a consumer that reads old records while they are damaged.
import { type Admin, Consumer, Producer } from "@blumfeld/client";
import { ClusterProcess } from "../cluster/cluster-node.ts";
import { decodeValue, type FoundRecord, type Load, readTopic, type SimClients } from "../cluster/load/load.ts";
import { InvariantBroken } from "../world.ts";

const idleGroup = "idle";
const idleOffsets = [0, 1].map((partition) => ({
  topic: "orders",
  partition,
  offset: 1000,
  metadata: "x".repeat(400),
}));

export class Witnesses implements Load {
  readonly topics = [];
  confirmedCount = 0;
  readonly #clients: SimClients;
  readonly #lateTopics: string[] = [];
  readonly #readings: { readonly records: readonly FoundRecord[]; readonly trustsOffsets: boolean }[] = [];
  #admin!: Admin;

  constructor(clients: SimClients) {
    this.#clients = clients;
  }

  prepare(admin: Admin): Promise<unknown> {
    this.#admin = admin;
    return admin.alterGroupOffsets(idleGroup, idleOffsets);
  }

  start(): void {}

  finish(): void {}

  open(): null {
    return null;
  }

  async addTopic(): Promise<void> {
    const name = `late${this.#lateTopics.length}`;
    await this.#admin.createTopic({ name, assignments: [[1, 2, 3]] });
    await using producer = new Producer(this.#clients.optionsIn(new ClusterProcess("witness")));
    await producer.send({ topic: name, value: name });
    this.#lateTopics.push(name);
    this.confirmedCount++;
  }

  /** The consumer may fail, and then begins again. What it does return must be right. */
  readOldRecords(trustsOffsets: boolean): void {
    this.#clients.run(`historian${this.#clients.world.eventCount}`, async (options) => {
      const consumer = new Consumer({ ...options, autoOffsetReset: "earliest" });
      this.#readings.push({ records: await readTopic(consumer, "orders"), trustsOffsets });
      await consumer.close();
    });
  }

  async checkIdleGroup(): Promise<void> {
    const found = await this.#admin.listGroupOffsets(idleGroup);
    for (const { metadata, offset, partition, topic } of idleOffsets) {
      const commit = found.find((each) => each.topic === topic && each.partition === partition);
      if (commit?.offset !== offset || commit.metadata !== metadata)
        throw new InvariantBroken(`the idle group's commit for ${topic}-${partition} has changed or is gone`);
    }
  }

  async judge(readAll: (topic: string) => Promise<readonly FoundRecord[]>): Promise<void> {
    await this.checkIdleGroup();
    for (const name of this.#lateTopics)
      if ((await readAll(name)).map(decodeValue).join() !== name)
        throw new InvariantBroken(`${name} has lost its record`);
    const orders = await readAll("orders");
    for (const partition of [0, 1]) {
      const valuesOf = (records: readonly FoundRecord[]) =>
        records.filter((record) => record.partition === partition).map(decodeValue);
      const stored = valuesOf(orders);
      for (const { records, trustsOffsets } of this.#readings)
        for (const [offset, value] of valuesOf(records).entries())
          if (trustsOffsets ? value !== stored[offset] : !stored.includes(value))
            throw new InvariantBroken(`orders-${partition}: a consumer got ${value} in place of ${stored[offset]}`);
    }
  }
}
