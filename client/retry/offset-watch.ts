// Finds out whether a handler reads the offsets of its messages. One that does may skip an offset that it has passed.
import { loggedOffsetKey } from "../base/logged-offset.ts";
import type { Message } from "../consumer/message.ts";

/** Watching a message is slow, so only a sample follows the first ones. A prime step falls into no rhythm of the input. */
const firstCount = 200;
const sampleStep = 251;

export class OffsetWatch {
  /** Whether a handler has read the offset of a watched message. */
  isRead = false;
  #count = 0;

  call<Context>(handler: (message: Message, context: Context) => unknown, message: Message, context: Context): unknown {
    if (this.isRead || (++this.#count > firstCount && this.#count % sampleStep !== 0)) return handler(message, context);
    const end = this.#watch(message);
    let result: unknown;
    try {
      result = handler(message, context);
      return result instanceof Promise ? result.finally(end) : result;
    } finally {
      if (!(result instanceof Promise)) end();
    }
  }

  /** Returns a function that ends the watch. A proxy would not do, because programs recognize a retried message by its identity. */
  #watch(message: Message): () => void {
    const { offset } = message;
    const get = (): number => {
      this.isRead = true;
      return offset;
    };
    Object.defineProperty(message, loggedOffsetKey, { value: offset, configurable: true });
    Object.defineProperty(message, "offset", { get, configurable: true });
    return () => void Object.defineProperty(message, "offset", { value: offset });
  }
}
