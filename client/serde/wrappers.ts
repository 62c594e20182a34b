// Serdes that are made of another one. They pass on what it has to fetch, so they work with the serdes of a registry.
import type { Serde } from "./serde.ts";

const bufferOf = (encoded: Uint8Array | string): Buffer =>
  typeof encoded === "string" ? Buffer.from(encoded) : Buffer.from(encoded);

function allOf(missing: readonly (Promise<void> | null)[]): Promise<void> | null {
  return missing.every((each) => each === null) ? null : Promise.all(missing).then(() => {});
}

/** What `wrapSerde` does around the inner serde. A function that is left out changes nothing. */
export interface SerdeWrapping<Outer, Inner> {
  /** The serde's name in error messages. Default: that of the inner serde. */
  readonly name?: string;
  /** Converts a value before the inner serde writes it. */
  readonly toInner?: (value: Outer) => Inner;
  /** Converts a value after the inner serde has read it. */
  readonly fromInner?: (value: Inner) => Outer;
  /** Converts the bytes that the inner serde has written, for example to compress them. */
  readonly pack?: (bytes: Buffer) => Uint8Array;
  /** Undoes `pack`. */
  readonly unpack?: (bytes: Buffer) => Buffer;
}

/** Returns a serde that converts the values of another one, or its bytes. The functions may run twice for a value. */
export function wrapSerde<Inner, Outer = Inner>(
  inner: Serde<Inner>,
  wrapping: SerdeWrapping<Outer, Inner>,
): Serde<Outer> {
  const same = <From, To>(value: From) => value as unknown as To;
  const { fromInner = same<Inner, Outer>, name = inner.name, pack, toInner = same<Outer, Inner> } = wrapping;
  const { unpack = same<Buffer, Buffer> } = wrapping;
  // `prepareWrite` gets null if there is no value yet.
  const innerOf = (value: Outer) => (value === null ? (null as Inner) : toInner(value));
  return {
    name,
    isNullable: inner.isNullable,
    serialize(value, context) {
      const encoded = inner.serialize(toInner(value), context);
      return pack === undefined ? encoded : pack(bufferOf(encoded));
    },
    deserialize: (bytes, context, message) => fromInner(inner.deserialize(unpack(bytes), context, message)),
    headers: inner.headers && ((value, context) => inner.headers!(innerOf(value), context)),
    prepareWrite: inner.prepareWrite && ((value, context) => inner.prepareWrite!(innerOf(value), context)),
    prepareRead:
      inner.prepareRead && ((bytes, context, message) => inner.prepareRead!(unpack(bytes), context, message)),
  };
}

/** The first byte of a list says whether all its items have the same length, or each has its length before it. */
const sameLengths = 0;
const ownLengths = 1;

/** An array of the values of another serde, like Kafka's ListSerializer. Items may be null if that serde is `nullable`. */
export function list<Item>(inner: Serde<Item>): Serde<Item[]> {
  const int32 = (value: number): Buffer => {
    const bytes = Buffer.allocUnsafe(4);
    bytes.writeInt32BE(value);
    return bytes;
  };
  return {
    name: `list of ${inner.name}`,
    serialize(items, context) {
      if (!Array.isArray(items)) throw new TypeError(`not an array but ${items === null ? "null" : typeof items}`);
      const parts = Array.from(items, (item) => {
        if (item === null && inner.isNullable === true) return [int32(-1)];
        const bytes = bufferOf(inner.serialize(item, context));
        if (inner.headers?.(item, context) !== undefined)
          throw new TypeError(`the serde ${inner.name} needs a header, which the items of a list cannot have`);
        return [int32(bytes.length), bytes];
      });
      return Buffer.concat([Buffer.of(ownLengths), int32(items.length), ...parts.flat()]);
    },
    deserialize: (bytes, context, message) =>
      itemsOf(bytes).map((item) => {
        if (item !== null) return inner.deserialize(item, context, message);
        if (inner.isNullable === true) return null as Item;
        throw new TypeError("an item of the list is null: wrap the serde of its items in nullable(…)");
      }),
    prepareWrite:
      inner.prepareWrite &&
      ((items, context) =>
        allOf((Array.isArray(items) ? items : [null as Item]).map((item) => inner.prepareWrite!(item, context)))),
    prepareRead:
      inner.prepareRead &&
      ((bytes, context, message) =>
        allOf(itemsOf(bytes).map((item) => item && inner.prepareRead!(item, context, message)))),
  };
}

function itemsOf(bytes: Buffer): (Buffer | null)[] {
  const damaged = () => new Error(`these ${bytes.length} bytes are not a list`);
  let at = 1;
  const take = (length: number): Buffer => {
    if (!Number.isInteger(length) || length < 0 || at + length > bytes.length) throw damaged();
    at += length;
    return bytes.subarray(at - length, at);
  };
  const int32 = () => take(4).readInt32BE();
  const count = (): number => {
    const value = int32();
    if (value < 0 || value > bytes.length) throw damaged();
    return value;
  };
  let items: (Buffer | null)[];
  if (bytes[0] === ownLengths) {
    items = Array.from({ length: count() }, () => {
      const length = int32();
      return length === -1 ? null : take(length);
    });
  } else if (bytes[0] === sameLengths) {
    const nulls = new Set(Array.from({ length: count() }, int32));
    const length = count();
    const itemBytes = (bytes.length - at) / (length - nulls.size);
    items = Array.from({ length }, (_, index) => (nulls.has(index) ? null : take(itemBytes)));
  } else throw damaged();
  if (at !== bytes.length) throw damaged();
  return items;
}
