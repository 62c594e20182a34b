// Writes messages of QoS 0 and 1 with one producer for all clients, so that its batches grow with the load.
import { type ClientOptions, Producer, type ProducerRecord } from "@blumfeld/client";
import type { Logger, Timers } from "@blumfeld/core/base";
import type { MessageLog, Written } from "../gateway/ports.ts";
import { writeFailureOf } from "./write-failure.ts";

/** The memory for messages that Kafka has not acknowledged. If more than three quarters of it are in use, nothing more is read from clients that publish. */
const bufferBytes = 32 * 1024 * 1024;
const fullBytes = (3 * bufferBytes) / 4;
/** How often to check whether the memory for unacknowledged messages has room again. */
const roomCheckMs = 5;
/** How long to try to write a message. Clients repeat a message that was not acknowledged, so it is better to give up early than to keep them waiting. */
const deliveryTimeoutMs = 30_000;
const requestTimeoutMs = 15_000;
/** The time between two log lines about lost messages of QoS 0. */
const lossLoggedMs = 10_000;

export class MessageWriter implements MessageLog {
  /** How many messages of QoS 0 Kafka did not take. */
  lostCount = 0;
  readonly #producer: Producer;
  readonly #timers: Timers;
  readonly #logger: Logger;
  #unacknowledged: ProducerRecord[] = [];
  #forRoom: (() => void)[] = [];
  #isLossLogged = false;

  constructor(client: ClientOptions, ports: { readonly timers: Timers; readonly logger: Logger }) {
    const options = { ...client, allowAutoTopicCreation: false, bufferBytes, deliveryTimeoutMs, requestTimeoutMs };
    this.#producer = new Producer(options);
    this.#timers = ports.timers;
    this.#logger = ports.logger;
  }

  get isFull(): boolean {
    return this.#producer.bufferedBytes > fullBytes;
  }

  get bufferedBytes(): number {
    return this.#producer.bufferedBytes;
  }

  write(records: readonly ProducerRecord[], done: Written): void {
    // Send the waiting messages of QoS 0 first, so that the messages of each client keep their order.
    this.#sendUnacknowledged();
    const failed = (error: unknown): void => done(writeFailureOf(error), []);
    if (records.length === 1) this.#producer.send(records[0]!).then((placed) => done(null, [placed]), failed);
    else this.#producer.send(records).then((placed) => done(null, placed), failed);
  }

  writeUnacknowledged(record: ProducerRecord): void {
    this.#unacknowledged.push(record);
    if (this.#unacknowledged.length === 1) this.#timers.atTurnEnd(() => this.#sendUnacknowledged());
  }

  whenRoom(callback: () => void): void {
    this.#forRoom.push(callback);
    if (this.#forRoom.length === 1) this.#checkRoom();
  }

  async close(): Promise<void> {
    this.#sendUnacknowledged();
    await this.#producer.close({ timeoutMs: deliveryTimeoutMs });
  }

  #checkRoom(): void {
    this.#timers.after(roomCheckMs, () => {
      if (this.isFull) return this.#checkRoom();
      const callbacks = this.#forRoom;
      this.#forRoom = [];
      for (const callback of callbacks) callback();
    });
  }

  #sendUnacknowledged(): void {
    const records = this.#unacknowledged;
    if (records.length === 0) return;
    this.#unacknowledged = [];
    this.#producer.send(records).catch((error: unknown) => this.#noteLoss(records.length, error));
  }

  #noteLoss(count: number, error: unknown): void {
    this.lostCount += count;
    if (this.#isLossLogged) return;
    this.#isLossLogged = true;
    this.#logger.warn({ error: writeFailureOf(error).message }, "Kafka did not take messages of QoS 0");
    this.#timers.after(lossLoggedMs, () => {
      this.#isLossLogged = false;
    });
  }
}
