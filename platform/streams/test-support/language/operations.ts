// Builds a topology from the operations of a golden case, which is a test case with the results of Kafka Streams. What an operation does depends on what it
// follows: a stream, a table, a group.
import type { DifferencesOption } from "../../differences.ts";
import { StreamsBuilder } from "../../dsl/streams-builder.ts";
import { Topology } from "../../topology/topology.ts";
import { type Expression, evaluate, truthOf, variables } from "./expressions.ts";
import { groupOperations } from "./group-operations.ts";
import { sourceOperations } from "./source-operations.ts";
import { streamOperations } from "./stream-operations.ts";
import { tableOperations } from "./table-operations.ts";
import { topologyOperations } from "./topology-operations.ts";
import { serdeOf, type TopicTypes, type TypeName } from "./types.ts";
import { windowOperations } from "./window-operations.ts";

/** An operation in a test whose results were recorded from Kafka Streams. `op` names the operation, and determines which other fields there are. */
export interface Operation {
  readonly op: string;
  readonly id?: string;
  readonly from?: string;
  readonly fn?: Expression;
  readonly name?: string;
  readonly key?: TypeName;
  readonly value?: TypeName;
  readonly [field: string]: unknown;
}

/**
 * Applies an operation to `from`, the result of an earlier operation, and returns the new result. The next operation is applied to this new result, unless it
 * names another one. Returns undefined if the operation has no result: the next operation then gets the last result that there was.
 */
export type Handler<From> = (operation: Operation, from: From, language: Language) => unknown;

const handlers: readonly ((from: unknown) => Readonly<Record<string, Handler<never>>> | null)[] = [
  sourceOperations,
  topologyOperations,
  streamOperations,
  tableOperations,
  groupOperations,
  windowOperations,
];

export class Language {
  readonly builder: StreamsBuilder;
  /** The topology of those test cases that add its nodes one by one. The other cases use `builder`. */
  readonly topology = new Topology();
  /** For each topic, the types of the keys and values that the tests write to it or read from it. */
  readonly topics = new Map<string, TopicTypes>();
  /** The types of the keys and values of a sink that chooses the topic for each record by a function. */
  anyTopic: TopicTypes | null = null;
  #built: Topology | null = null;
  readonly #results = new Map<string, unknown>();

  /** `config`: the settings of Kafka Streams with which the expected results were recorded. */
  constructor(config: Readonly<Record<string, string>> = {}, differences: DifferencesOption = "none") {
    const optimizations = config["topology.optimization"]?.split(",") ?? [];
    this.builder = new StreamsBuilder({
      differences,
      ensureExplicitNames: config["ensure.explicit.internal.resource.naming"] === "true",
      topologyOptimization: (optimizations.length === 1 ? optimizations[0] : optimizations) as "all",
    });
  }

  build(operations: readonly Operation[]): Topology {
    let last: unknown = null;
    for (const operation of operations) {
      const result = this.#apply(operation, operation.from === undefined ? last : this.result(operation.from));
      if (result === undefined) continue;
      last = result;
      if (operation.id !== undefined) this.#results.set(operation.id, result);
    }
    this.#built = this.topology.definition.nodes.size > 0 ? this.topology : this.builder.build();
    return this.#built;
  }

  /** Whether this key-value store of the built topology keeps a timestamp with each value. */
  hasTimestamps(store: string): boolean {
    const definition = this.#built?.definition.stores.get(store);
    return definition?.kind === "keyValue" && (definition.format ?? "plain") !== "plain";
  }

  /** Returns the result of the operation with this id. With `id/branch`, returns one branch of that result. */
  result(id: string): unknown {
    const [name, branch] = id.split(/\/(.*)/s) as [string, string?];
    const result = this.#results.get(name);
    const found = branch === undefined ? result : (result as ReadonlyMap<string, unknown>).get(branch);
    if (found === undefined) throw new RangeError(`no such node: ${id}`);
    return found;
  }

  #apply(operation: Operation, from: unknown): unknown {
    for (const operationsOf of handlers) {
      const handler = operationsOf(from)?.[operation.op];
      if (handler !== undefined) return handler(operation, from as never, this);
    }
    throw new Error(`there is no operation ${operation.op} here`);
  }
}

/** The types of the keys and values in a topic that an operation reads or writes. */
export function typesOf({ key = "string", value = "string" }: Operation): TopicTypes {
  return { key, value };
}

/** The serdes that an operation gives to a source or a sink. None if the source or sink inherits its serdes. */
export function serdesOf(operation: Operation) {
  if (operation.inherit === true) return {};
  const { key, value } = typesOf(operation);
  return { key: serdeOf(key), value: serdeOf(value) };
}

/** The operation's expression as a function of a key and a value. */
export function keyValueFunction(expression: Expression = null) {
  return (key: unknown, value: unknown): never => evaluate(expression, variables({ k: key, v: value })) as never;
}

/** The operation's expression as a function of the values on both sides of a join. */
export function joinerOf(expression: Expression = null) {
  return (left: unknown, right: unknown, key: unknown): never =>
    evaluate(expression, variables({ k: key, l: left, r: right })) as never;
}

export function predicateOf(expression: Expression = null) {
  return (key: unknown, value: unknown): boolean => truthOf(keyValueFunction(expression)(key, value));
}
