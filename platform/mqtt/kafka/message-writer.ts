// Writes messages of QoS 0 and 1 with one producer for all clients, so that its batches grow with the load.
import {
  type ClientOptions,
  Producer,
  type ProducerOptions,
  type ProducerRecord,
  type RecordMetadata,
  SendListError,
} from "@blumfeld/client";
import { isCollateral, type Logger, mebibyte, resultsOfList, type Timers } from "@blumfeld/core/base";
import type { MessageLog, Written } from "../gateway/ports.ts";
import { writeFailureOf } from "./write-failure.ts";

/** The memory for messages that Kafka has not acknowledged. If more than three quarters of it are in use, nothing more is read from clients that publish. */
const bufferBytes = 32 * mebibyte;
const fullBytes = (3 * bufferBytes) / 4;
/** How often to check whether the memory for unacknowledged messages has room again. */
const roomCheckMs = 5;
/** How long to try to write a message. Clients repeat a message that was not acknowledged, so it is better to give up early than to keep them waiting. */
const deliveryTimeoutMs = 30_000;
const requestTimeoutMs = 15_000;
/** The time between two log lines about lost messages of QoS 0. */
const lossLoggedMs = 10_000;

type Result = RecordMetadata | Error;

export class MessageWriter implements MessageLog {
  /** How many messages of QoS 0 Kafka did not take. */
  lostCount = 0;
  readonly #options: ProducerOptions;
  readonly #producer: Producer;
  /**
   * Sends the valid messages of refused batches again. In the first producer they could share a batch with the next
   * invalid message of some client. Null until it is needed.
   */
  #secondProducer: Producer | null = null;
  readonly #timers: Timers;
  readonly #logger: Logger;
  #unacknowledged: ProducerRecord[] = [];
  #forRoom: (() => void)[] = [];
  #isLossLogged = false;

  constructor(client: ClientOptions, ports: { readonly timers: Timers; readonly logger: Logger }) {
    const limits = { bufferBytes, deliveryTimeoutMs, requestTimeoutMs };
    // A device forgets a message when the gateway has acknowledged it.
    this.#options = { ...client, ...limits, allowAutoTopicCreation: false, durable: true };
    this.#producer = new Producer(this.#options);
    this.#timers = ports.timers;
    this.#logger = ports.logger;
  }

  get isFull(): boolean {
    return this.bufferedBytes > fullBytes;
  }

  get bufferedBytes(): number {
    return this.#producer.bufferedBytes + (this.#secondProducer?.bufferedBytes ?? 0);
  }

  write(records: readonly ProducerRecord[], done: Written): void {
    // Send the waiting messages of QoS 0 first, so that the messages of each client keep their order.
    this.#sendUnacknowledged();
    const failed = async (error: unknown): Promise<void> => {
      const results = await this.#finalResults(records, error);
      const errors = results.filter((result) => result instanceof Error);
      if (errors.length === 0) done(null, results as RecordMetadata[]);
      else done(writeFailureOf(errors.find((each) => !isCollateral(each)) ?? errors[0]), []);
    };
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
    await this.#secondProducer?.close({ timeoutMs: deliveryTimeoutMs });
  }

  /** The result of each record of a failed `send`, after a second attempt for those that failed because of others. */
  async #finalResults(records: readonly ProducerRecord[], error: unknown): Promise<readonly Result[]> {
    const results = error instanceof SendListError ? error.results : records.map(() => error as Error);
    const again = records.filter((_, index) => isCollateral(results[index]));
    if (again.length === 0) return results;
    this.#secondProducer ??= new Producer(this.#options);
    const resent = await resultsOfList(this.#secondProducer.send(again), again.length);
    let next = 0;
    return results.map((result) => (isCollateral(result) ? resent[next++]! : result));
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
    this.#producer.send(records).catch(async (error: unknown) => {
      const results = await this.#finalResults(records, error);
      const errors = results.filter((result) => result instanceof Error);
      if (errors.length > 0) this.#noteLoss(errors.length, errors[0]);
    });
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
