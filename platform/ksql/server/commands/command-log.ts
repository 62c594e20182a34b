// Follows a command topic, and appends to it.
//
//   created → reading: `start`      reading → closed: `close`
//   reading → failed: an error that cannot be retried, or a history that cannot be read; `failure` has the reason
//
// A log that has failed keeps the history that it has read, but rejects all waits and appends.

import { type ClientOptions, Consumer, CorruptBatchError, KafkaError, type Message, Producer } from "@blumfeld/client";
import { type Logger, sleep, unlessAborted } from "@blumfeld/core/base";
import { systemRandom, systemTimers } from "@blumfeld/host/process";
import { damagedStateError } from "@blumfeld/service";
import { errorText, refusal } from "../../base/errors.ts";
import type { Command } from "../../catalog/command.ts";
import { unavailable } from "../base/failures.ts";
import { History, type StoredCommand, storedCommandIn, versionOf } from "./history.ts";
import { restoreSnapshot, snapshotOf } from "./history-snapshot.ts";

const writeMsMax = 30_000;
const retryMs = 500;
/** A server writes a snapshot after this many commands, and looks for one among twice as many records. */
const snapshotCommandCount = 250;
/** The brokers have certainly not stored a record that failed with one of these. */
const refusedCodes = /AUTHORIZATION_FAILED|TOO_LARGE|INVALID_RECORD|POLICY_VIOLATION/;

/** The command may be stored or not, so what was made for it must stay. */
export class UnknownOutcome extends Error {}

export class CommandLog {
  readonly history = new History();
  /** Why the log has stopped reading. Null while it reads. */
  failure: unknown = null;
  /** Called after commands were applied, once the first reading has reached the end. */
  onChange: () => void = () => {};
  /** Called after each command. Unlike `onChange`, it sees a source that is dropped and at once created again. */
  onCommand: () => void = () => {};
  readonly #partition: { readonly topic: string; readonly partition: number };
  readonly #client: ClientOptions;
  readonly #logger: Logger | undefined;
  readonly #consumer: Consumer;
  readonly #stop = new AbortController();
  /** For the token of each record that is being written: its offset once it has taken effect, and null until then. */
  readonly #offsetsByToken = new Map<string, number | null>();
  readonly #waiters = new Set<{ readonly offset: number; readonly resolve: () => void }>();
  #producer: Producer | null = null;
  #position = 0;
  #keepsSnapshots = false;
  #commandsSinceSnapshot = 0;
  #reading: Promise<void> | null = null;

  constructor(client: ClientOptions, topic: string) {
    this.#partition = { topic, partition: 0 };
    this.#client = client;
    this.#logger = client.logger;
    this.#consumer = new Consumer({ ...client, autoOffsetReset: "earliest", fetchWaitMsMax: 5000 });
  }

  /** Resolves when all stored commands are applied. */
  async start(): Promise<void> {
    const [first] = await this.#consumer.beginningOffsets([this.#partition]);
    await this.#restore(first!.offset);
    this.#position = Math.max(first!.offset, this.history.last + 1);
    this.#consumer.assign([{ ...this.#partition, startAt: this.#position }]);
    this.#reading = this.#readLoop();
    await this.readToEnd();
  }

  /** From now on, writes a snapshot whenever one is due. Call it after `start`. */
  keepSnapshots(): void {
    this.#keepsSnapshots = true;
    this.#snapshotIfDue();
  }

  /** Resolves when all commands that the topic has now are applied. */
  async readToEnd(): Promise<void> {
    const [end] = await this.#consumer.endOffsets([this.#partition], { signal: this.#stop.signal });
    await this.reached(end!.offset - 1);
  }

  /** Resolves when the record at this offset has been read. */
  async reached(offset: number, signal?: AbortSignal): Promise<void> {
    this.#stop.signal.throwIfAborted();
    if (offset < this.#position) return;
    const waiter = { offset, resolve: () => {} };
    const read = new Promise<void>((resolve) => {
      waiter.resolve = resolve;
    });
    this.#waiters.add(waiter);
    await unlessAborted(unlessAborted(read, this.#stop.signal), signal).finally(() => {
      this.#waiters.delete(waiter);
      waiter.resolve();
    });
  }

  /**
   * Appends a command to the topic. `after` is the offset of the last command that the caller had seen when it checked
   * this one. The record takes effect only if no other command has come since.
   *
   * Resolves with the record's offset once it is applied, or with null if it has not taken effect. Any error but
   * UnknownOutcome means that the command is not stored.
   */
  async append(id: string, command: Command, after: number): Promise<number | null> {
    this.#stop.signal.throwIfAborted();
    const token = systemRandom.bytes(8).toString("hex");
    const stored = { version: versionOf(command), after, id, command, token };
    // The reading loop recognizes the record by its token, and replaces this null with its offset if it takes effect.
    this.#offsetsByToken.set(token, null);
    try {
      await this.#write(stored);
      return this.#offsetsByToken.get(token)!;
    } catch (error) {
      if (error instanceof KafkaError && /TOO_LARGE/.test(error.code))
        throw refusal(`The statement is too large for the topic ${this.#partition.topic}: ${error.message}`);
      if (error instanceof KafkaError && refusedCodes.test(error.code))
        throw unavailable(`The server cannot write to ${this.#partition.topic}: ${error.message}`);
      // The failed write may still reach the topic. Of two records with the same `after` only the first takes effect,
      // so once an empty one has been read back, the command has either been applied or never will be.
      await this.#write({ ...stored, command: null, token: "" }).catch((cause: unknown) => {
        throw new UnknownOutcome(`The cluster has not confirmed the statement: ${errorText(cause)}`);
      });
      return this.#offsetsByToken.get(token)!;
    } finally {
      this.#offsetsByToken.delete(token);
    }
  }

  async close(): Promise<void> {
    this.#stop.abort(new Error("The server is stopping."));
    await this.#reading;
    await Promise.all([this.#consumer.close(), this.#producer?.close({ timeoutMs: 0 })]);
  }

  /** Loads the newest snapshot, if the topic is long and has one near its end. */
  async #restore(firstOffset: number): Promise<void> {
    const { signal } = this.#stop;
    const [end] = await this.#consumer.endOffsets([this.#partition], { signal });
    const startAt = end!.offset - 2 * snapshotCommandCount;
    if (startAt <= firstOffset) return;
    this.#consumer.assign([{ ...this.#partition, startAt }]);
    let snapshot: string | undefined;
    for await (const message of this.#consumer.messages({ until: "end", signal })) {
      const stored = storedCommandIn(message.valueText());
      if (stored?.version === 1) snapshot = stored.snapshot ?? snapshot;
    }
    try {
      if (snapshot !== undefined) restoreSnapshot(this.history, snapshot);
    } catch (err) {
      this.#logger?.warn({ ...this.#partition, err }, "the snapshot of the commands is damaged, so all are read");
    }
  }

  #snapshotIfDue(): void {
    if (!this.#keepsSnapshots || this.#commandsSinceSnapshot < snapshotCommandCount || this.#stop.signal.aborted)
      return;
    this.#commandsSinceSnapshot = 0;
    this.#write(snapshotOf(this.history)).catch((err: unknown) => {
      this.#logger?.warn({ ...this.#partition, err }, "no snapshot of the commands was stored, so a start reads all");
    });
  }

  /** Produces a record, and waits until this log has read it back. Only then is it known whether the record counts. */
  async #write(stored: StoredCommand): Promise<void> {
    const timeouts = { deliveryTimeoutMs: writeMsMax, requestTimeoutMs: writeMsMax / 2, blockMsMax: writeMsMax };
    this.#producer ??= new Producer({
      ...this.#client,
      ...timeouts,
      lingerMs: 0,
      durable: true,
      allowAutoTopicCreation: false,
    });
    const record = { ...this.#partition, key: JSON.stringify(stored.id), value: JSON.stringify(stored) };
    await this.reached((await this.#producer.send(record)).offset);
  }

  /** Applies the topic's records as they arrive, and wakes those who wait for them, until the log closes or fails. */
  async #readLoop(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      const { last } = this.history;
      try {
        for (const message of await this.#consumer.poll(60_000, { signal })) this.#apply(message);
      } catch (error) {
        if (error instanceof CorruptBatchError) this.#fail(damagedStateError(error));
        else if (error instanceof KafkaError && error.retriable) await sleep(systemTimers, retryMs, signal);
        else if (!signal.aborted) this.#fail(error);
      }
      if (this.history.last !== last) this.onChange();
      this.#snapshotIfDue();
      for (const { offset, resolve } of this.#waiters) if (offset < this.#position) resolve();
    }
  }

  /**
   * Adds a record of the topic to the history. If it is one that `append` is waiting for, which its token shows, and it
   * has taken effect, its offset is noted for that call.
   */
  #apply(message: Message): void {
    const { offset } = message;
    const stored = storedCommandIn(message.valueText());
    if (stored === null) {
      this.#logger?.warn({ ...this.#partition, offset }, "a record that is not a valid command is skipped");
    } else {
      const hasTakenEffect = this.history.add(offset, stored);
      if (hasTakenEffect) this.#commandsSinceSnapshot++;
      if (stored.snapshot !== undefined) this.#commandsSinceSnapshot = 0;
      if (hasTakenEffect && this.#offsetsByToken.has(stored.token)) this.#offsetsByToken.set(stored.token, offset);
      if (hasTakenEffect) this.onCommand();
    }
    this.#position = offset + 1;
  }

  #fail(cause: unknown): void {
    this.failure = new Error(`The server cannot read ${this.#partition.topic}: ${errorText(cause)}`);
    this.#logger?.error({ err: this.failure }, "the queries continue, but the server takes no more changes");
    this.#stop.abort(this.failure);
  }
}
