// The producers of INSERT … VALUES: one for each login, closed when it has not been used for a while.
import { Producer } from "@blumfeld/client";
import { housekeepingMs } from "@blumfeld/core/base";
import type { User } from "@blumfeld/service";
import type { EncodedRecord } from "../../engine/index.ts";
import type { Context } from "../base/server-settings.ts";

interface PooledProducer {
  readonly producer: Producer;
  sendingCount: number;
  usedMs: number;
}

const idleMsMax = 30_000;

export class Producers {
  readonly #context: Context;
  readonly #options: object;
  readonly #open = new Map<User, PooledProducer>();
  #timer: { cancel(): void } | null = null;

  /** `options`: the server's settings for producers. */
  constructor(context: Context, options: object = {}) {
    this.#context = context;
    this.#options = options;
  }

  /** Produces records as the user, with a producer that the user's other requests share. */
  async send(user: User, records: readonly EncodedRecord[]): Promise<void> {
    const { clock, timers } = this.#context;
    // Rejects if the login has ended since the producer was made.
    const client = await user.clientOptions();
    const producerOptions = { lingerMs: 0, blockMsMax: 10_000, ...this.#options, allowAutoTopicCreation: false };
    const shared = this.#open.get(user) ?? {
      producer: new Producer({ ...client, ...producerOptions }),
      sendingCount: 0,
      usedMs: 0,
    };
    this.#open.set(user, shared);
    this.#timer ??= timers.after(housekeepingMs(timers, idleMsMax), () => this.#closeIdle());
    shared.sendingCount++;
    try {
      await shared.producer.send(records);
    } finally {
      shared.sendingCount--;
      shared.usedMs = clock.monotonicMs();
    }
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    await Promise.all([...this.#open.values()].map(({ producer }) => producer.close({ timeoutMs: 0 })));
  }

  #closeIdle(): void {
    const { clock, timers } = this.#context;
    for (const [user, { producer, sendingCount, usedMs }] of this.#open) {
      if (sendingCount > 0 || clock.monotonicMs() - usedMs < idleMsMax) continue;
      this.#open.delete(user);
      void producer.close({ timeoutMs: 0 });
    }
    this.#timer =
      this.#open.size === 0 ? null : timers.after(housekeepingMs(timers, idleMsMax), () => this.#closeIdle());
  }
}
