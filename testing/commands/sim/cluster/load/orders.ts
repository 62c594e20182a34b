// Idempotent producers that number their records in each partition, and a group that reads them. In the end every record is confirmed, the log has each record
// once and in the order of sending, and the group has got them all. The group's commits never go back.
import { Consumer, Producer } from "@blumfeld/client";
import { InvariantBroken } from "../../world.ts";
import {
  type ClientProcess,
  decodeValue,
  type FoundRecord,
  type Load,
  type SimClientOptions,
  type SimClients,
} from "./load.ts";

const topic = "orders";
const partitionCount = 2;
const producerCount = 2;
const readerCount = 2;
export const readerGroup = "readers";
/** Longer than any simulation lasts. So producers retry until a record is confirmed, and never give up. */
const deliveryMsMax = 600_000;
const unconfirmedMax = 50;

export class Orders implements Load {
  readonly topics = [{ name: topic, partitions: partitionCount }];
  confirmedCount = 0;
  private readonly clients: SimClients;
  private readonly hasReaders: boolean;
  private readonly groupProtocol: "classic" | "consumer";
  /** How many records were sent, by producer and partition. */
  private readonly sent = new Map<string, number>();
  private readonly read = new Set<string>();
  private sentCount = 0;
  private failure: unknown = null;
  private isFinishing = false;

  constructor(clients: SimClients, { hasReaders }: { readonly hasReaders?: boolean } = {}) {
    const { world } = clients;
    this.clients = clients;
    this.hasReaders = hasReaders ?? world.chance(0.6);
    this.groupProtocol = world.chance(0.5) ? "classic" : "consumer";
  }

  start(): void {
    for (let index = 0; index < producerCount; index++)
      this.clients.run(`producer${index}`, (options, process) => this.produce(index, options, process));
    for (let index = 0; this.hasReaders && index < readerCount; index++)
      this.clients.run(`reader${index}`, (options, process) => this.consume(options, process));
  }

  private async produce(index: number, options: SimClientOptions, process: ClientProcess): Promise<void> {
    const { world } = this.clients;
    process.isKillable = false;
    const producer = new Producer({ ...options, deliveryTimeoutMs: deliveryMsMax, blockMsMax: deliveryMsMax });
    while (!this.isFinishing) {
      if (this.sentCount - this.confirmedCount < unconfirmedMax) {
        const partition = world.below(partitionCount);
        const source = `${index}:${partition}`;
        const number = this.sent.get(source) ?? 0;
        this.sent.set(source, number + 1);
        this.sentCount++;
        producer.send({ topic, partition, value: `${source}:${number}` }).then(
          () => void this.confirmedCount++,
          (error: unknown) => {
            this.failure ??= error;
          },
        );
      }
      await this.clients.sleep(process, world.between(10, 250));
    }
    await producer.flush();
    await producer.close();
  }

  private async consume(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const consumer = new Consumer({
      ...options,
      groupId: readerGroup,
      groupProtocol: this.groupProtocol,
      autoOffsetReset: "earliest",
      ...(this.groupProtocol === "classic" ? { sessionTimeoutMs: 6_000, heartbeatIntervalMs: 1_000 } : {}),
      isolationLevel: "read_committed",
      autoCommitIntervalMs: 500,
    });
    consumer.subscribe([topic]);
    while (this.open() !== null || !this.isFinishing) {
      for (const message of await consumer.poll(500)) this.read.add(String(message.valueText()));
      await this.clients.sleep(process, 0);
    }
    await consumer.close();
  }

  finish(): void {
    this.isFinishing = true;
  }

  open(): string | null {
    if (this.failure !== null) throw new InvariantBroken(`a record was given up: ${String(this.failure)}`);
    const unconfirmed = this.sentCount - this.confirmedCount;
    if (unconfirmed > 0) return `${unconfirmed} sends are open`;
    const unread = this.sentCount - this.read.size;
    return this.hasReaders && unread > 0 ? `${unread} records were not given to the group` : null;
  }

  async judge(readAll: (topic: string) => Promise<readonly FoundRecord[]>): Promise<void> {
    const next = new Map<string, number>();
    for (const record of await readAll(topic)) {
      const text = decodeValue(record);
      const at = text.lastIndexOf(":");
      const source = text.slice(0, at);
      const number = Number(text.slice(at + 1));
      const wanted = next.get(source) ?? 0;
      if (number !== wanted) {
        const where = `${topic}-${record.partition}, offset ${record.offset}`;
        throw new InvariantBroken(
          number < wanted
            ? `${where}: record ${text} is there twice`
            : `${where}: ${text} comes where ${wanted} should`,
        );
      }
      next.set(source, wanted + 1);
    }
    for (const [source, count] of this.sent) {
      const found = next.get(source) ?? 0;
      if (found < count) throw new InvariantBroken(`${source}: ${count} records were confirmed, ${found} are there`);
    }
  }
}
