// Transactional copiers: they consume, produce, and commit the group's offsets in the same transaction. Some transactions are aborted on purpose, and some
// copiers are killed. The copy must have each record once and in order, and nothing of an aborted transaction. No copier may be fenced unless another took its
// transactional id.
import { Consumer, type Message, Producer, TransactionError } from "@blumfeld/client";
import { InvariantBroken } from "../../world.ts";
import {
  type ClientProcess,
  decodeValue,
  type FoundRecord,
  type Load,
  type SimClientOptions,
  type SimClients,
} from "./load.ts";

const source = "originals";
const target = "copies";
const partitionCount = 2;
const copierCount = 2;
const copierGroup = "copiers";
const deliveryMsMax = 600_000;
const abortChance = 0.15;
/** Each time that the number of transactions is a multiple of this, the copier begins an extra one and soon aborts it (`giveUp`). */
const givenUpOneIn = 4;
const givenUpAfterMs = 20;
const transactionTimeoutMs = 5_000;
const fencedCodes: ReadonlySet<string> = new Set(["PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH"]);

export class Copies implements Load {
  readonly topics = [
    { name: source, partitions: partitionCount },
    { name: target, partitions: partitionCount },
  ];
  confirmedCount = 0;
  private readonly clients: SimClients;
  private readonly groupProtocol: "classic" | "consumer";
  private readonly sent = Array.from({ length: partitionCount }, () => 0);
  private readonly confirmed = Array.from({ length: partitionCount }, () => 0);
  /** For each partition: one more than the number of the last record whose copy is committed. */
  private readonly copied = Array.from({ length: partitionCount }, () => 0);
  private readonly aborted = new Set<number>();
  /** The committed records of the topic `copies` that `audit` has read while other clients were still writing to it, by partition and offset. */
  private readonly seen = new Map<string, string>();
  /** Clients that were fenced before their transaction timed out, though no other producer had their transactional id. There must be none. */
  private readonly fencedAlone: string[] = [];
  private readonly createdMs = new WeakMap<Producer, number>();
  private transactionCount = 0;
  private isFinishing = false;

  constructor(clients: SimClients) {
    this.clients = clients;
    this.groupProtocol = clients.world.chance(0.5) ? "classic" : "consumer";
  }

  start(): void {
    this.clients.run("originals", (options, process) => this.fill(options, process));
    for (let index = 0; index < copierCount; index++)
      this.clients.run(`copier${index}`, (options, process) => this.copy(index, options, process));
    this.clients.run("auditor", (options, process) => this.audit(options, process));
  }

  /** Reads the committed copies while the copiers are still working. Each copy that was read here must still be there at the end. */
  private async audit(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const consumer = new Consumer({ ...options, autoOffsetReset: "earliest", isolationLevel: "read_committed" });
    await consumer.assignTopics([target]);
    while (!this.isFinishing) {
      for (const { offset, partition, value } of await consumer.poll(200))
        this.seen.set(`${partition}, offset ${offset}`, String(value));
      await this.clients.sleep(process, 0);
    }
    await consumer.close();
  }

  private async fill(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const { world } = this.clients;
    process.isKillable = false;
    const producer = new Producer({ ...options, deliveryTimeoutMs: deliveryMsMax, blockMsMax: deliveryMsMax });
    while (!this.isFinishing) {
      const partition = world.below(partitionCount);
      const value = String(this.sent[partition]!++);
      await producer.send({ topic: source, partition, value });
      this.confirmed[partition]!++;
      this.confirmedCount++;
      await this.clients.sleep(process, world.between(20, 200));
    }
    await producer.close();
  }

  private async copy(index: number, options: SimClientOptions, process: ClientProcess): Promise<void> {
    const consumer = new Consumer({
      ...options,
      groupId: copierGroup,
      groupProtocol: this.groupProtocol,
      autoOffsetReset: "earliest",
      ...(this.groupProtocol === "classic" ? { sessionTimeoutMs: 6_000, heartbeatIntervalMs: 1_000 } : {}),
      isolationLevel: "read_committed",
      autoCommit: false,
      pollRecordsMax: 20,
    });
    const producer = new Producer({ ...options, transactionalId: `copier${index}`, transactionTimeoutMs });
    this.createdMs.set(producer, this.clients.world.nowMs);
    await producer.initTransactions();
    consumer.subscribe([source]);
    while (this.open() !== null || !this.isFinishing) {
      const messages = await consumer.poll(500);
      if (messages.length > 0) {
        if (!(await this.transfer(consumer, producer, messages))) await consumer.seekToCommitted();
        else if (this.transactionCount % givenUpOneIn === 0) await this.giveUp(producer, messages[0]!, process);
      }
      await this.clients.sleep(process, 0);
    }
    await consumer.close();
    await producer.close();
  }

  /** Copies the messages in one transaction. Returns false if the transaction was aborted. */
  private async transfer(consumer: Consumer, producer: Producer, messages: readonly Message[]): Promise<boolean> {
    const { world } = this.clients;
    const number = ++this.transactionCount;
    const isAborted = world.chance(abortChance);
    const beganMs = world.nowMs;
    const originals = messages.map(({ partition, value }) => `${partition}:${value}`);
    world.trace.note(`transaction ${number}${isAborted ? ", to be aborted" : ""}: copies ${originals.join(" ")}`);
    try {
      await producer.transaction(async (transaction) => {
        const sent = transaction.send(
          messages.map(({ partition, value }) => ({ topic: target, partition, value: `${value}/${number}` })),
        );
        await transaction.sendOffsets(consumer.positions(), consumer.groupMetadata());
        if (!isAborted) return;
        await sent;
        throw new AbortedOnPurpose();
      });
    } catch (error) {
      if (error instanceof AbortedOnPurpose) this.aborted.add(number);
      else if (error instanceof TransactionError && error.fate === "fatal")
        this.onFatal(producer, error, number, beganMs);
      else world.trace.note(`transaction ${number}: ${String(error)}`);
      return false;
    }
    world.trace.note(`transaction ${number}: committed`);
    for (const { partition, value } of messages)
      this.copied[partition] = Math.max(this.copied[partition]!, Number(value) + 1);
    return true;
  }

  /**
   * Begins another transaction right after a commit, and aborts it soon without waiting for its only write. That write arrives while the markers of the
   * previous transaction are still being written.
   */
  private async giveUp(producer: Producer, { partition, value }: Message, process: ClientProcess): Promise<void> {
    const number = ++this.transactionCount;
    this.aborted.add(number);
    const beganMs = this.clients.world.nowMs;
    try {
      await producer.transaction(async (transaction) => {
        transaction.send({ topic: target, partition, value: `${value}/${number}` }).catch(() => {});
        await this.clients.sleep(process, givenUpAfterMs);
        throw new AbortedOnPurpose();
      });
    } catch (error) {
      if (error instanceof TransactionError && error.fate === "fatal") this.onFatal(producer, error, number, beganMs);
    }
  }

  /**
   * Called when a producer has failed for good. Makes a note if the producer was fenced before its transaction timed out. Then throws the error, which ends the
   * client that copies the records. SimClients starts that client again.
   */
  private onFatal(producer: Producer, error: TransactionError, number: number, beganMs: number): never {
    const { nowMs, recoveredMs, wallSkewsMs } = this.clients.world;
    const lastedMs = nowMs - beganMs;
    // As in Kafka, a coordinator compares its own clock with the start time, which another coordinator may have stored.
    const spreadMs = Math.max(...wallSkewsMs) - Math.min(...wallSkewsMs);
    const isRetired = this.createdMs.get(producer)! <= recoveredMs;
    if (fencedCodes.has(error.code) && !isRetired && lastedMs + spreadMs < transactionTimeoutMs)
      this.fencedAlone.push(
        `transaction ${number}: ${error.code} after ${lastedMs} ms, and nobody replaced its copier`,
      );
    throw error;
  }

  finish(): void {
    this.isFinishing = true;
  }

  open(): string | null {
    const unsent = this.sent.reduce((sum, count, partition) => sum + count - this.confirmed[partition]!, 0);
    if (unsent > 0) return `${unsent} originals are not confirmed`;
    const missing = this.sent.reduce((sum, count, partition) => sum + count - this.copied[partition]!, 0);
    return missing > 0 ? `${missing} records are not copied` : null;
  }

  async judge(readAll: (topic: string) => Promise<readonly FoundRecord[]>): Promise<void> {
    if (this.fencedAlone.length > 0) throw new InvariantBroken(this.fencedAlone[0]!);
    const next = Array.from({ length: partitionCount }, () => 0);
    const found = await readAll(target);
    const values = new Map(
      found.map((record) => [`${record.partition}, offset ${record.offset}`, decodeValue(record)]),
    );
    for (const [where, value] of this.seen)
      if (values.get(where) !== value)
        throw new InvariantBroken(`${target}-${where}: ${value} was read as committed, ${values.get(where)} is there`);
    for (const record of found) {
      const [number, transaction] = decodeValue(record).split("/").map(Number) as [number, number];
      const where = `${target}-${record.partition}, offset ${record.offset}`;
      if (this.aborted.has(transaction))
        throw new InvariantBroken(`${where}: transaction ${transaction} was aborted, and is read`);
      const wanted = next[record.partition]!;
      if (number !== wanted)
        throw new InvariantBroken(
          `${where}: the copy of ${number} ${number < wanted ? "is there twice" : `comes where ${wanted} should`}`,
        );
      next[record.partition] = wanted + 1;
    }
    for (const [partition, count] of this.sent.entries())
      if (next[partition] !== count)
        throw new InvariantBroken(`${target}-${partition}: ${next[partition]} copies of ${count} records`);
  }
}

class AbortedOnPurpose extends Error {}
