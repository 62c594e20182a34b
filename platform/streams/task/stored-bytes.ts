// Reads a store without decoding its keys and values. Queries send the bytes to the instance that has asked, and a task
// looks at them before it begins, to fetch their schemas.
import type { MessageHeaders, Serde, SerdeContext } from "@blumfeld/client";

/** A key or a value as its serde has written it. */
export class Encoded {
  readonly part: "key" | "value";
  readonly bytes: Buffer;

  constructor(part: "key" | "value", bytes: Buffer) {
    this.part = part;
    this.bytes = bytes;
  }
}

type Read = (bytes: Buffer, context: SerdeContext, headers: MessageHeaders, serde: Serde<unknown>) => unknown;

/** Replaces the decoding in all stores of this thread. Stores are synchronous, so no other code sees it set. */
let replacement: Read | null = null;

/** Runs `action`. Meanwhile stores call `read` in place of their serdes, and take `Encoded` keys as they are. */
export function withStoredBytes<Result>(read: Read, action: () => Result): Result {
  replacement = read;
  try {
    return action();
  } finally {
    replacement = null;
  }
}

export const keepEncoded: Read = (bytes, { part }) => new Encoded(part, Buffer.from(bytes));

/** Returns the serde that a store has to use for `withStoredBytes` to work. */
export function storeSerde(serde: Serde<unknown>): Serde<unknown> {
  return {
    ...serde,
    name: serde.name,
    serialize: (value, context) =>
      replacement !== null && value instanceof Encoded ? value.bytes : serde.serialize(value, context),
    headers:
      serde.headers && ((value, context) => (value instanceof Encoded ? undefined : serde.headers!(value, context))),
    deserialize: (bytes, context, headers) =>
      replacement === null ? serde.deserialize(bytes, context, headers) : replacement(bytes, context, headers, serde),
  };
}

/** How many entries are looked at before other work of the thread may run. */
const entriesPerTurn = 5000;

/**
 * Goes through the entries of a store, and fetches what their serdes need to read them, such as older schemas. A task
 * cannot wait for a schema in the middle of a record: it would have to begin again from its last commit.
 */
export async function prepareEntries(entries: Iterable<unknown>, signal?: AbortSignal): Promise<void> {
  const iterator = entries[Symbol.iterator]();
  const fetches = new Set<Promise<void>>();
  const prepare: Read = (bytes, context, headers, serde) => {
    const missing = serde.prepareRead?.(bytes, context, headers);
    if (missing != null) fetches.add(missing);
    return bytes;
  };
  const takeSome = (): boolean => {
    for (let count = 0; count < entriesPerTurn && fetches.size === 0; count++) if (iterator.next().done) return false;
    return true;
  };
  for (let hasMore = true; hasMore; fetches.clear()) {
    hasMore = withStoredBytes(prepare, takeSome);
    if (fetches.size > 0) await Promise.all(fetches);
    else if (hasMore) await new Promise((resolve) => setImmediate(resolve));
    signal?.throwIfAborted();
  }
}
