// Replaces the strings and bytes of chosen fields in an encoded value, as the encryption of fields needs it. The rest of
// the value keeps its bytes, so every writer and reader can do this after or before its own codec.

/** `path`: `shop.Order.card` in Avro and Protobuf, `$.order.card` in JSON. `tags`: those in the schema's text. */
export type FieldChoice = (path: string, tags: readonly string[]) => boolean;

/** Returns the new content of a field. A string comes and goes as UTF-8. */
export type FieldChange = (content: Buffer, isString: boolean) => Buffer;

export interface SchemaField {
  readonly path: string;
  readonly isChosen: boolean;
  /** Why the content of a chosen field cannot be replaced, such as "has the type long". Null if it can. */
  readonly obstacle: string | null;
}

export interface RewriteOptions {
  /** Only for Protobuf: the indexes of the payload's message type. */
  readonly indexes: readonly number[];
  /** Only for Protobuf: whether an empty field, which takes no bytes, is changed too. */
  readonly addsEmpty: boolean;
}

export interface FieldRewriter {
  readonly fields: readonly SchemaField[];
  /** Throws a ValueError if the payload is not a value of the schema. */
  rewrite(payload: Buffer, change: FieldChange, options: RewriteOptions): Buffer;
}

export const hasOnlyOtherFields = "is a record in which no field has such a tag";

/** The items from which one of `marked` can be reached, these included. */
export function leadingTo<Item>(
  all: Iterable<Item>,
  inner: (item: Item) => readonly Item[],
  marked: Item[],
): Set<Item> {
  const outer = new Map<Item, Item[]>();
  for (const item of all)
    for (const one of inner(item)) {
      if (!outer.has(one)) outer.set(one, []);
      outer.get(one)!.push(item);
    }
  return reachable(marked, (item) => outer.get(item) ?? []);
}

export function reachable<Item>(starts: Iterable<Item>, next: (item: Item) => readonly Item[]): Set<Item> {
  const found = new Set(starts);
  for (const item of found) for (const one of next(item)) found.add(one);
  return found;
}

/** An unsigned number in groups of seven bits. */
export function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = value;
  for (; rest > 0x7f; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 0x80);
  return Buffer.from([...bytes, rest]);
}
