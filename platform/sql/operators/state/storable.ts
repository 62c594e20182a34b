// Prepares what a program keeps in its state for a checkpoint or an eviction, from which it must come back as it was.

/**
 * A value with something that the usual encoding would change: `undefined`, a Buffer, an object without a prototype, or
 * an object that occurs twice. Each of its objects is one node, and the first node is a list that holds the value.
 */
export class ObjectGraph {
  readonly nodes: readonly GraphNode[];

  constructor(nodes: readonly GraphNode[]) {
    this.nodes = nodes;
  }
}

/** Checkpoints contain these names. */
type NodeKind = "list" | "object" | "dictionary" | "map" | "set" | "date" | "bytes" | "buffer";
/** `content` is a list's length, a Date's time, or bytes. In `entries`, `[]` is `undefined`, and `[n]` is the node n. */
type GraphNode = readonly [kind: NodeKind, content: unknown, entries: readonly (readonly [unknown, unknown])[]];

/** Returns what to encode for the value. Throws a TypeError if a part of it would come back without its methods. */
export function storable(value: unknown): unknown {
  return isPlainTree(value, new Set()) ? value : graphOf(value);
}

/** A deeper value, such as a linked list, becomes a graph, which is encoded without recursion. */
const treeDepthMax = 100;

function isPlainTree(value: unknown, seen: Set<object>, depth = 0): boolean {
  if (!isObject(value)) return value !== undefined;
  if (seen.has(value) || depth > treeDepthMax) return false;
  seen.add(value);
  const arePlain = (values: Iterable<unknown>): boolean => {
    for (const each of values) if (!isPlainTree(each, seen, depth + 1)) return false;
    return true;
  };
  switch (kindOf(value)) {
    case "list":
    case "set":
      return arePlain(value as Iterable<unknown>);
    case "map":
      return arePlain((value as Map<unknown, unknown>).keys()) && arePlain((value as Map<unknown, unknown>).values());
    case "object":
      return !Object.hasOwn(value, "__proto__") && arePlain(Object.values(value));
    case "date":
    case "bytes":
      return true;
    case "buffer":
    case "dictionary":
      return false;
  }
}

function isObject(value: unknown): value is object {
  if (typeof value === "function" || typeof value === "symbol") throw refusal(`a ${typeof value}`);
  return typeof value === "object" && value !== null;
}

function kindOf(value: object): NodeKind {
  if (Array.isArray(value)) return "list";
  if (value instanceof Map) return "map";
  if (value instanceof Set) return "set";
  if (value instanceof Date) return "date";
  if (value instanceof Uint8Array) return Buffer.isBuffer(value) ? "buffer" : "bytes";
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null) return "dictionary";
  if (hasMethods(prototype)) throw refusal(`an instance of ${value.constructor?.name ?? "a class"}`);
  return "object";
}

/** An instance of a class that only declares fields works just as well as a plain object. */
function hasMethods(prototype: object | null): boolean {
  if (prototype === null || prototype === Object.prototype) return false;
  return (
    Reflect.ownKeys(prototype).some((name) => name !== "constructor") || hasMethods(Object.getPrototypeOf(prototype))
  );
}

const refusal = (what: string): TypeError =>
  new TypeError(
    `the state has ${what}, which cannot be stored: use objects without methods, lists, Map, Set, Date, bytes, strings and numbers`,
  );

function graphOf(value: unknown): ObjectGraph {
  const indexes = new Map<object, number>([[[value], 0]]);
  const referenceTo = (each: unknown): unknown => {
    if (!isObject(each)) return each === undefined ? [] : each;
    if (!indexes.has(each)) indexes.set(each, indexes.size);
    return [indexes.get(each)];
  };
  const nodes: GraphNode[] = [];
  // The loop also visits the objects that it adds.
  for (const object of indexes.keys()) {
    const kind = kindOf(object);
    if (object instanceof Date) nodes.push([kind, object.getTime(), []]);
    else if (object instanceof Uint8Array) nodes.push([kind, object, []]);
    else {
      const entries = object instanceof Map || object instanceof Set ? [...object.entries()] : Object.entries(object);
      const length = Array.isArray(object) ? object.length : null;
      nodes.push([kind, length, entries.map(([key, each]) => [referenceTo(key), referenceTo(each)])]);
    }
  }
  return new ObjectGraph(nodes);
}

const makers: Record<NodeKind, (content: never) => object> = {
  list: (length: number) => new Array(length),
  object: () => ({}),
  dictionary: () => Object.create(null),
  map: () => new Map(),
  set: () => new Set(),
  date: (time: number) => new Date(time),
  bytes: (bytes: Uint8Array) => bytes,
  buffer: (bytes: Uint8Array) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
};

/** Makes the value again from the decoded nodes of its graph. */
export function valueOfGraph(nodes: ObjectGraph["nodes"]): unknown {
  const objects = nodes.map(([kind, content]) => makers[kind](content as never));
  const resolve = (reference: unknown): unknown => (Array.isArray(reference) ? objects[reference[0]] : reference);
  for (const [index, [, , entries]] of nodes.entries()) {
    const object = objects[index]!;
    for (const [key, reference] of entries) {
      const value = resolve(reference);
      if (object instanceof Map) object.set(resolve(key), value);
      else if (object instanceof Set) object.add(value);
      // An assignment to `__proto__` would set the prototype.
      else
        Object.defineProperty(object, key as string, { value, writable: true, enumerable: true, configurable: true });
    }
  }
  return (objects[0] as unknown[])[0];
}
