// Kafka's ConsumerInterceptor: a program's own code that is called with each message before it is handed out, and with the offsets that were committed. If an
// interceptor throws, the error is logged and has no other effect.

import type { Logger } from "@blumfeld/core/base";
import { callObserver } from "../base/callbacks.ts";
import type { CommittedOffset } from "./group/group-offsets.ts";
import type { Message, MessageBatch } from "./message.ts";
import type { Take } from "./partition-set.ts";

/** Your own code, which sees fetched messages before your program gets them. */
export interface ConsumerInterceptor {
  /** Called for each message before it is handed out by a loop, `poll` or `run`. Return false to leave the message out; the message then counts as read. */
  onMessage?(message: Message): boolean | undefined;
  /** Like `onMessage`, for the batches of `batches` and `eachBatch`. */
  onBatch?(batch: MessageBatch): boolean | undefined;
  /** Called with the offsets that the group's coordinator has stored. */
  onCommit?(offsets: readonly CommittedOffset[]): void;
}

export class ConsumerInterceptors {
  readonly #all: readonly ConsumerInterceptor[];
  readonly #logger: Logger;

  constructor(all: readonly ConsumerInterceptor[], logger: Logger) {
    this.#all = all;
    this.#logger = logger;
  }

  /**
   * Returns a function that takes messages or batches with `take`, and skips those that an interceptor has left out. Returns `take` itself if there are no
   * interceptors.
   */
  around<Item extends Message | MessageBatch>(take: Take<Item>): Take<Item> {
    if (this.#all.length === 0) return take;
    return (partition, options) => {
      let item = take(partition, options);
      while (item !== null && !this.#isWanted(item)) item = take(partition, options);
      return item;
    };
  }

  onCommit(offsets: readonly CommittedOffset[]): void {
    for (const interceptor of this.#all) this.#guarded(() => interceptor.onCommit?.(offsets));
  }

  #isWanted(item: Message | MessageBatch): boolean {
    return this.#all.every((one) => {
      const answer = this.#guarded(() => ("recordCount" in item ? one.onBatch?.(item) : one.onMessage?.(item)));
      return answer !== false;
    });
  }

  #guarded<Result>(call: () => Result): Result | undefined {
    return callObserver("a consumer interceptor", this.#logger, call);
  }
}
