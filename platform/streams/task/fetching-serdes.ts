// Serdes that must fetch something before they can read or write, such as a schema from a registry. A record is read only
// when everything for it has been fetched (`RecordPreparation`). What stores need is fetched before the task begins, and
// a sink lets its record wait. If a serde still lacks something elsewhere, the tasks stop with a MissingSchemaError. Once
// the missing schema has been fetched, they begin again from their last commit.
import type { Serde, SerdeContext } from "@blumfeld/client";
import { withSerdeHeaders } from "../codecs/serde-headers.ts";
import type { WindowedSerde } from "../codecs/windowed-serdes.ts";
import type { PendingWork } from "./context.ts";

export class MissingSchemaError extends Error {
  override readonly name = "MissingSchemaError";
  /** Settles when the serde has what it needs, or cannot get it. */
  readonly fetched: Promise<void>;

  constructor(serde: string, { part, topic }: SerdeContext, fetched: Promise<void>) {
    super(`the serde ${serde} is still fetching what it needs for the ${part} of ${topic}`);
    this.fetched = fetched;
    // Whoever awaits `fetched` gets its error. If nobody does, the error must not end the process.
    fetched.catch(() => {});
  }
}

/** The MissingSchemaError that has caused an error, or null. */
export function missingSchemaOf(error: unknown): MissingSchemaError | null {
  for (let cause = error; cause instanceof Error; cause = cause.cause)
    if (cause instanceof MissingSchemaError) return cause;
  return null;
}

/** If a serde could not fetch what it needs to read a record, such as a schema, the error is kept here. The key is the record. */
export const fetchFailures = new WeakMap<object, unknown>();

/**
 * Returns a serde that throws a MissingSchemaError when it must first fetch something, such as a schema. Returns `serde` itself if it never fetches anything.
 */
export function fetchingSerde<T>(serde: Serde<T>, fetches: Fetches): Serde<T> {
  if (serde.prepareRead === undefined && serde.prepareWrite === undefined) return serde;
  const { isNullable, name } = serde;
  const { windowBytes } = serde as Partial<WindowedSerde<unknown>>;
  /** The topics for which the serde can read back the values that it has written, without first fetching anything, such as a schema. */
  const readable = new Set<string>();
  const check = (context: SerdeContext, missing: Promise<void> | null | undefined) => {
    if (missing != null) throw new MissingSchemaError(name, context, missing);
  };
  const own: Serde<T> = {
    name,
    isNullable,
    headers: (value, context) => serde.headers?.(value, context),
    prepareRead: (bytes, context, message) => serde.prepareRead?.(bytes, context, message) ?? null,
    prepareWrite: (value, context) => serde.prepareWrite?.(value, context) ?? null,
    serialize(value, context) {
      check(context, serde.prepareWrite?.(value, context));
      const bytes = serde.serialize(value, context);
      if (!readable.has(context.topic) && serde.prepareRead !== undefined && bytes instanceof Uint8Array) {
        // The program may put this value into a store, and read it again while it handles the next record. If the serde must fetch something before it can read
        // the value, such as a schema, it begins now. The task processes no record until that is done.
        const headers = withSerdeHeaders([], serde, value, context);
        const header = (wanted: string) => headers.find(({ key }) => key === wanted)?.value;
        const missing = serde.prepareRead(Buffer.from(bytes), context, { header });
        if (missing === null) readable.add(context.topic);
        else fetches.add(missing);
      }
      return bytes;
    },
    deserialize(bytes, context, message) {
      if (fetchFailures.has(message)) throw fetchFailures.get(message);
      check(context, serde.prepareRead?.(bytes, context, message));
      return serde.deserialize(bytes, context, message);
    },
  };
  return windowBytes === undefined ? own : ({ ...own, windowBytes } as WindowedSerde<never> as unknown as Serde<T>);
}

/** What the serdes of a task are fetching. The task processes no record meanwhile. */
export class Fetches implements PendingWork {
  readonly #underWay = new Set<Promise<void>>();
  readonly #register: (work: PendingWork) => void;
  #isRegistered = false;

  constructor(register: (work: PendingWork) => void) {
    this.#register = register;
  }

  get isFull(): boolean {
    return this.#underWay.size > 0;
  }

  get isIdle(): boolean {
    return this.#underWay.size === 0;
  }

  ended(): Promise<void> {
    return Promise.race(this.#underWay);
  }

  release(): void {}

  add(fetched: Promise<void>): void {
    if (!this.#isRegistered) this.#register(this);
    this.#isRegistered = true;
    // An error is ignored here, because it is noticed when the value is read.
    const settled = fetched.then(
      () => void this.#underWay.delete(settled),
      () => void this.#underWay.delete(settled),
    );
    this.#underWay.add(settled);
  }
}
