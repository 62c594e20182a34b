// Work that waits for a registry only if it has to, and the cache of its results. With a mock registry, or with schemas
// that are known already, such work ends within the call that begins it.
import type { SerdeContext } from "@blumfeld/client";
import { RecentMap } from "@blumfeld/core/base";

/** Like an asynchronous function, with `yield* wait(…)` in the place of `await`. */
export type Work<Result> = Generator<Promise<unknown>, Result, unknown>;

export function* wait<Result>(value: Result | Promise<Result>): Work<Result> {
  return value instanceof Promise ? ((yield value) as Result) : value;
}

/** Runs the work from this step on. Returns null if it has ended without waiting. */
function run(work: Work<void>, step = work.next()): Promise<void> | null {
  if (step.done) return null;
  return step.value.then(
    (result) => run(work, work.next(result)) ?? undefined,
    (error: unknown) => run(work, work.throw(error)) ?? undefined,
  );
}

/**
 * How many functions for encoding a serializer caches at most, and how many for decoding. It needs one per topic and
 * schema.
 */
export const preparedMax = 1000;

/**
 * Caches a serializer's functions for encoding or for decoding. To create such a function, the serializer has to ask the
 * registry. After that, messages use the function without waiting. If it cannot be created, the next message tries again.
 */
export class Prepared<Item> {
  readonly #items = new RecentMap<string, Item>(preparedMax);
  readonly #waiting = new Map<string, Promise<void>>();

  readonly #throwsAtOnce: boolean;

  /** `throwsAtOnce`: whether `prepare` throws an error that comes before any waiting. If not, its promise rejects. */
  constructor(throwsAtOnce: boolean) {
    this.#throwsAtOnce = throwsAtOnce;
  }

  prepare(key: string, make: () => Work<Item>): Promise<void> | null {
    if (this.#items.get(key) !== undefined) return null;
    const known = this.#waiting.get(key);
    if (known !== undefined) return known;
    let promise: Promise<void> | undefined;
    try {
      promise = run(this.#keep(key, make()))?.finally(() => this.#waiting.delete(key));
    } catch (error) {
      if (this.#throwsAtOnce) throw error;
      return Promise.reject(error);
    }
    if (promise === undefined) return null;
    this.#waiting.set(key, promise);
    return promise;
  }

  find(key: string): Item | undefined {
    return this.#items.get(key);
  }

  forget(key: string): void {
    this.#items.delete(key);
  }

  *#keep(key: string, work: Work<Item>): Work<void> {
    this.#items.set(key, yield* work);
  }
}

/** Makes the keys of such a cache. Most records get the key of the one before, which saves building and hashing a string. */
export class PreparedKeys {
  #last = { schema: "" as number | string, part: "", topic: "", key: "" };

  of({ part, topic }: SerdeContext, schema: number | string = ""): string {
    const last = this.#last;
    if (last.schema !== schema || last.part !== part || last.topic !== topic)
      this.#last = { schema, part, topic, key: `${schema} ${part} ${topic}` };
    return this.#last.key;
  }
}
