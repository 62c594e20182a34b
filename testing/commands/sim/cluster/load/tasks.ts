// A share group that works through tasks. A record whose acceptance the broker has confirmed is never delivered again, and every task is done or was delivered
// as often as the group allows.
import { Admin, Producer, ShareConsumer } from "@blumfeld/client";
import { InvariantBroken } from "../../world.ts";
import { ClientProcess, type Load, type SimClientOptions, type SimClients } from "./load.ts";

const topic = "tasks";
const workerCount = 2;
const workerGroup = "workers";
const deliveryMsMax = 600_000;
/** The final inspection polls at most this many times. That is long enough for the record locks of a killed worker to expire. */
const inspectionPolls = 20;
const releaseChanceDefault = 0.1;
/** The value of the nodes' setting group.share.delivery.count.limit. */
const deliveryCountMax = 10;

export interface TasksOptions {
  /** Whether all brokers run until the end. Delivery counts are exact then and can be checked. */
  readonly hasLastingBrokers?: boolean;
  readonly releaseChance?: number;
  /** How long a worker works on each task. */
  readonly workMs?: number;
}

export class Tasks implements Load {
  readonly topics = [{ name: topic, partitions: 1 }];
  confirmedCount = 0;
  private readonly clients: SimClients;
  private sentCount = 0;
  private readonly accepted = new Set<number>();
  /** The offsets of records that have reached the group's limit of deliveries. */
  private readonly lastDelivered = new Set<number>();
  /** Offsets that a worker has accepted without getting a successful response. The broker may count the acceptance, or deliver the record again. */
  private readonly inDoubt = new Set<number>();
  private readonly offsets = new Set<number>();
  /**
   * By offset: how often the share group got the record. Null in runs that may end brokers, because a new leader continues from the last count that was
   * written.
   */
  private readonly deliveries: Map<number, number> | null;
  /** The offsets of records whose latest delivery was accepted. Filled only if deliveries are counted. */
  private readonly finished = new Set<number>();
  private readonly releaseChance: number;
  private readonly workMs: number;
  private failure: string | null = null;
  private isFinishing = false;

  constructor(
    clients: SimClients,
    { hasLastingBrokers = false, releaseChance = releaseChanceDefault, workMs = 0 }: TasksOptions = {},
  ) {
    this.clients = clients;
    this.releaseChance = releaseChance;
    this.workMs = workMs;
    this.deliveries = hasLastingBrokers ? new Map() : null;
  }

  prepare(admin: Admin): Promise<unknown> {
    const changes = [{ name: "share.auto.offset.reset", operation: "set" as const, value: "earliest" }];
    return admin.alterConfigs([{ type: "group", name: workerGroup, changes }]);
  }

  start(): void {
    this.clients.run("tasks", (options, process) => this.fill(options, process));
    for (let index = 0; index < workerCount; index++)
      this.clients.run(`worker${index}`, (options, process) => this.work(options, process));
  }

  private async fill(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const { world } = this.clients;
    process.isKillable = false;
    const producer = new Producer({ ...options, deliveryTimeoutMs: deliveryMsMax, blockMsMax: deliveryMsMax });
    while (!this.isFinishing) {
      this.sentCount++;
      const { offset } = await producer.send({ topic, partition: 0, value: String(this.sentCount) });
      this.offsets.add(Number(offset));
      this.confirmedCount++;
      await this.clients.sleep(process, world.between(20, 300));
    }
    await producer.close();
  }

  private async work(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const { world } = this.clients;
    const consumer = new ShareConsumer({
      ...options,
      groupId: workerGroup,
      acknowledgement: "explicit",
      pollRecordsMax: 20,
      onAcknowledged: ({ error, offsets }) => {
        world.trace.note(
          `${process.name}: ${offsets} acknowledged${error === null ? "" : `, refused: ${error.message}`}`,
        );
        // `offsets` has the accepted and the released records of an acknowledgement together. Skip the released ones.
        for (const offset of offsets) {
          if (released.has(offset)) continue;
          (error === null ? this.accepted : this.inDoubt).add(offset);
          if (error !== null || this.deliveries === null) continue;
          if (held.get(offset) === this.deliveries.get(offset)) this.finished.add(offset);
          // A worker may accept a record that has meanwhile been delivered to another worker. The broker reports success for this only if the record and all
          // records before it are already finished, and then the acceptance has no effect. For an unfinished record, success would be a bug.
          else if (!this.finished.has(offset))
            this.failure ??= `the task at offset ${offset} was accepted from ${process.name}, which had lost it to another`;
        }
      },
    });
    const released = new Set<number>();
    /** By offset: the delivery count with which this worker got the record. */
    const held = new Map<number, number>();
    consumer.subscribe([topic]);
    while (this.open() !== null || !this.isFinishing) {
      for (const message of await consumer.poll(500)) {
        const { deliveryCount, offset } = message;
        world.trace.note(`${process.name}: given ${offset}, delivery ${deliveryCount}`);
        if (deliveryCount >= deliveryCountMax) this.lastDelivered.add(offset);
        released.delete(offset);
        held.set(offset, deliveryCount);
        if (this.deliveries !== null && deliveryCount > (this.deliveries.get(offset) ?? 0)) {
          if (this.finished.has(offset))
            this.failure ??= `the task at offset ${offset} was accepted, and is given away again`;
          this.deliveries.set(offset, deliveryCount);
        }
        if (this.workMs > 0) await this.clients.sleep(process, this.workMs);
        if (deliveryCount < deliveryCountMax / 2 && world.chance(this.releaseChance)) {
          released.add(offset);
          this.inDoubt.delete(offset);
          message.release();
        } else {
          this.inDoubt.add(offset);
          message.accept();
        }
      }
      await this.clients.sleep(process, 0);
    }
    await consumer.close();
  }

  finish(): void {
    this.isFinishing = true;
  }

  open(): string | null {
    if (this.failure !== null) throw new InvariantBroken(this.failure);
    const unsent = this.sentCount - this.confirmedCount;
    if (unsent > 0) return `${unsent} tasks are not confirmed`;
    const { accepted, inDoubt, lastDelivered } = this;
    const isOpen = (offset: number): boolean => ![accepted, inDoubt, lastDelivered].some((done) => done.has(offset));
    const undone = [...this.offsets].filter(isOpen);
    return undone.length > 0 ? `${undone.length} tasks are not done, the first at offset ${undone[0]}` : null;
  }

  /**
   * The final check, when the cluster is healthy. Throws if the share group gets a record again that a consumer has successfully accepted, or if some records
   * are still not finished at the end.
   */
  async judge(): Promise<void> {
    const { clients } = this;
    const process = new ClientProcess("inspector");
    const consumer = new ShareConsumer({ ...clients.optionsIn(process), groupId: workerGroup });
    consumer.subscribe([topic]);
    const admin = new Admin(clients.optionsIn(process));
    let unfinished = 0;
    for (let poll = 0; poll < inspectionPolls && (poll < 5 || unfinished > 0); poll++) {
      for (const { offset } of await consumer.poll(1_000)) {
        if (!this.accepted.has(offset)) continue;
        throw new InvariantBroken(`the task at offset ${offset} was accepted, and is delivered again`);
      }
      const [described] = await admin.describeShareGroupOffsets(workerGroup, [{ topic, partition: 0 }]);
      // `lag` is the number of records that are not finished. It is null if the group's coordinator has no replica of the topic; it then counts as 0, so that
      // the inspection can end.
      unfinished = described?.lag ?? 0;
    }
    await consumer.close();
    await admin.close();
    if (unfinished > 0) throw new InvariantBroken(`${unfinished} tasks were never finished`);
  }
}
