// Consumer groups of Kafka for shared subscriptions.
import { type Admin, type ClientOptions, Consumer } from "@blumfeld/client";
import { housekeepingMs, type Logger, mebibyte, sleep, type Timers } from "@blumfeld/core/base";
import type { Groups, SharedRecord } from "../gateway/ports.ts";
import { partitionCheckMsOf } from "./message-feed.ts";
import { ReadAhead } from "./read-ahead.ts";
import type { ShareOffsets } from "./share-offsets.ts";

export interface ShareGroupsOptions {
  readonly client: ClientOptions;
  readonly admin: Admin;
  readonly offsets: ShareOffsets;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** How many messages of a consumer group the gateway handles at the same time. A message counts until a client has taken it. */
const unsettledMax = 256;
/** The memory for fetched records of one consumer group. */
const bufferBytes = 4 * mebibyte;
/** How many bytes of records a consumer group may read beyond its oldest unacknowledged message. */
const aheadBytesMax = 16 * mebibyte;
/** Roughly how much memory a record takes in addition to its key, its value and its headers. */
const recordBytes = 300;
/** How often the offsets of a group that is being read are copied. A crash can leave the copies this far behind. */
const saveIntervalMs = 2_000;
const savesAfterMessage = 3;

export class ShareGroups implements Groups {
  readonly #options: ShareGroupsOptions;
  readonly #stops = new Set<() => void>();
  /**
   * For each group, what this gateway is still ending in Kafka: consumers that close, or the deletion of the group. A group can be deleted only when its
   * consumers have left it.
   */
  readonly #endings = new Map<string, Promise<void>>();

  constructor(options: ShareGroupsOptions) {
    this.#options = options;
  }

  prepare(group: string, topics: readonly string[], done: (isReady: boolean) => void): void {
    this.#anchor(group, topics, true).then(
      () => done(true),
      (error: unknown) => {
        this.#options.logger.warn({ group, err: error }, "a shared subscription could not be prepared");
        done(false);
      },
    );
  }

  read(
    group: string,
    topics: readonly string[],
    onRecord: (record: SharedRecord, settle: () => void) => void,
    onFailure: () => void,
  ): () => void {
    const consumer = this.#newConsumer(group);
    /** For each message of which it is not known yet whether a client has taken it: the function that gives it back to Kafka. */
    const unsettled = new Set<() => void>();
    let isClosing = false;
    let settledCount = 0;
    const ahead = new ReadAhead(aheadBytesMax, {
      pause: () => consumer.pause(),
      resume: () => consumer.resume(consumer.paused()),
    });
    const run = () =>
      consumer.run({
        concurrency: unsettledMax,
        orderBy: "none",
        eachMessage: (message) =>
          new Promise<void>((resolve, reject) => {
            const giveBack = (): void => reject(new Error("the shared subscription has no connected client here"));
            if (isClosing) return giveBack();
            unsettled.add(giveBack);
            const { headers, offset, partition, topic, value } = message;
            const key = message.keyText();
            const own = (key?.length ?? 0) + (value?.length ?? 0) + recordBytes;
            const bytes = headers.reduce((sum, header) => sum + header.key.length + (header.value?.length ?? 0), own);
            ahead.add(bytes, (done) =>
              onRecord({ topic, partition, offset, key, value, headers }, () => {
                if (isClosing) return;
                unsettled.delete(giveBack);
                settledCount++;
                resolve();
                done();
              }),
            );
          }),
      });
    const anchored = this.#anchor(group, topics, false);
    const running = anchored.then(async () => {
      if (isClosing) return;
      consumer.subscribe([...topics], {
        onAssigned: (assigned) => this.#options.offsets.restoreAssigned(group, consumer, assigned),
      });
      await run();
    });
    running.catch((error: unknown) => {
      if (isClosing) return;
      this.#options.logger.error({ group, err: error }, "a shared subscription cannot be read, and is tried again");
      onFailure();
    });
    const closed = new AbortController();
    const saved = this.#keepSaving(group, topics, () => settledCount, closed.signal);
    const stop = (): void => {
      if (!this.#stops.delete(stop)) return;
      isClosing = true;
      for (const giveBack of unsettled) giveBack();
      const closing = this.#close(consumer, group).then(() => closed.abort());
      this.#follow(group, Promise.allSettled([anchored, closing, saved]));
    };
    this.#stops.add(stop);
    return stop;
  }

  forget(group: string): void {
    this.#follow(
      group,
      this.#delete(group).catch((error: unknown) => {
        this.#options.logger.warn({ group, err: error }, "the group of a shared subscription could not be deleted");
      }),
    );
  }

  /** Stops all reading. Resolves when the last offsets are committed and copied. */
  async closeAll(): Promise<void> {
    for (const stop of this.#stops) stop();
    await Promise.all(this.#endings.values());
  }

  #newConsumer(groupId: string): Consumer {
    const { client } = this.#options;
    return new Consumer({
      ...client,
      groupId,
      metadataAgeMsMax: partitionCheckMsOf(client),
      autoOffsetReset: "earliest",
      isolationLevel: "read_committed",
      autoCommitIntervalMs: 1_000,
      bufferBytes,
    });
  }

  #close(consumer: Consumer, group: string): Promise<void> {
    return consumer
      .close()
      .catch((error: unknown) => this.#options.logger.warn({ group, err: error }, "a consumer did not close cleanly"));
  }

  #follow(group: string, ending: Promise<unknown>): void {
    const all = Promise.all([this.#endings.get(group), ending]).then(() => {
      if (this.#endings.get(group) === all) this.#endings.delete(group);
    });
    this.#endings.set(group, all);
  }

  async #delete(group: string): Promise<void> {
    await this.#endings.get(group);
    const [deleted] = await this.#options.admin.deleteGroups([group]);
    const { error } = deleted!;
    // A group from which another gateway still reads is not deleted, because the shared subscription still exists there.
    if (error?.code === "NON_EMPTY_GROUP") return;
    if (error !== null && error.code !== "GROUP_ID_NOT_FOUND") throw error;
    await this.#options.offsets.forget(group);
  }

  /** Gives the group the offsets at which it has to continue. */
  async #anchor(group: string, topics: readonly string[], mayBeNew: boolean): Promise<void> {
    await this.#endings.get(group);
    await this.#options.offsets.restore(group, topics, mayBeNew);
    await this.#save(group, topics);
  }

  async #save(group: string, topics: readonly string[]): Promise<void> {
    const { logger, offsets } = this.#options;
    await offsets
      .save(group, topics)
      .catch((err: unknown) => logger.warn({ group, err }, "the offsets of a shared subscription could not be copied"));
  }

  /** Copies the offsets now and then, and a last time when the signal says that the consumer is closed. */
  async #keepSaving(
    group: string,
    topics: readonly string[],
    settledCount: () => number,
    closed: AbortSignal,
  ): Promise<void> {
    // The consumer commits a moment after a message is settled, so more rounds follow a busy one.
    let lastCount = 0;
    let roundsLeft = 0;
    for (;;) {
      await sleep(this.#options.timers, housekeepingMs(this.#options.timers, saveIntervalMs), closed);
      if (closed.aborted) return this.#save(group, topics);
      roundsLeft = settledCount() === lastCount ? roundsLeft - 1 : savesAfterMessage;
      lastCount = settledCount();
      if (roundsLeft > 0) await this.#save(group, topics);
    }
  }
}
