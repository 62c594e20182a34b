// The operations on streams in the test topologies, such as `filter` and `mapValues`. Kafka Streams has run each of these topologies, and its results were
// recorded for the tests.
import { JoinWindows } from "../../dsl/join-windows.ts";
import { KStream } from "../../dsl/kstream.ts";
import { KTable } from "../../dsl/ktable.ts";
import type { StoreType } from "../../stores/options.ts";
import type { Expression } from "./expressions.ts";
import {
  type Handler,
  joinerOf,
  keyValueFunction,
  type Operation,
  predicateOf,
  serdesOf,
  typesOf,
} from "./operations.ts";
import { StatementProcessor } from "./statements.ts";
import { materialized } from "./table-operations.ts";
import { optionalSerde } from "./types.ts";

type Stream = KStream<unknown, unknown>;

interface Branch {
  readonly if: Expression;
  readonly as?: string;
  readonly to?: string;
}

const valueFunction = ({ fn }: Operation) => {
  const map = keyValueFunction(fn);
  return (value: unknown, key: unknown) => map(key, value);
};

const operations: Readonly<Record<string, Handler<Stream>>> = {
  filter: (operation, from) => from.filter(predicateOf(operation.fn), { name: operation.name }),
  filterNot: (operation, from) => from.filterNot(predicateOf(operation.fn), { name: operation.name }),
  selectKey: (operation, from) => from.selectKey(keyValueFunction(operation.fn), { name: operation.name }),
  mapValues: (operation, from) => from.mapValues(valueFunction(operation), { name: operation.name }),
  map: (operation, from) => from.map(keyValueFunction(operation.fn), { name: operation.name }),
  flatMap: (operation, from) => from.flatMap(keyValueFunction(operation.fn), { name: operation.name }),
  flatMapValues: (operation, from) => from.flatMapValues(valueFunction(operation), { name: operation.name }),
  peek: (operation, from) => from.peek(keyValueFunction(operation.fn), { name: operation.name }),
  foreach: (operation, from) => from.foreach(keyValueFunction(operation.fn), { name: operation.name }),
  process(operation, from, language) {
    const options = { name: operation.name, stores: operation.stores as readonly string[] | undefined };
    const supplier = () => new StatementProcessor(operation, language);
    return operation.fixed === true ? from.processValues(supplier, options) : from.process(supplier, options);
  },
  merge: (operation, from, language) =>
    from.merge(language.result(operation.with as string) as Stream, { name: operation.name }),
  split(operation, from, { topics }) {
    const split = from.split({ name: operation.name });
    for (const branch of operation.branches as readonly Branch[]) {
      const { to } = branch;
      if (to !== undefined) topics.set(to, typesOf(operation));
      const withConsumer = to === undefined ? undefined : (stream: Stream) => stream.to(to);
      split.branch(predicateOf(branch.if), { name: branch.as, withConsumer });
    }
    const { default: byDefault } = operation;
    if (byDefault === undefined) return split.noDefaultBranch();
    return split.defaultBranch(typeof byDefault === "string" ? { name: byDefault } : {});
  },
  repartition: (operation, from) =>
    from.repartition({ ...groupedOptions(operation), partitions: operation.partitions as number | undefined }),
  to(operation, from, language) {
    const options = { ...serdesOf(operation), name: operation.name };
    if (operation.topicFn !== undefined) {
      language.anyTopic = typesOf(operation);
      return from.to(keyValueFunction(operation.topicFn as Expression), options);
    }
    const topic = operation.topic as string;
    if (!language.topics.has(topic)) language.topics.set(topic, typesOf(operation));
    return from.to(topic, options);
  },
  toTable: (operation, from) => from.toTable({ ...materialized(operation), name: operation.name }),
  join: joinHandler("join"),
  leftJoin: joinHandler("leftJoin"),
  outerJoin: joinHandler("outerJoin"),
  groupByKey: (operation, from) => from.groupByKey(groupedOptions(operation)),
  groupBy: (operation, from) => from.groupBy(keyValueFunction(operation.fn), groupedOptions(operation)),
};

function joinHandler(kind: "join" | "leftJoin" | "outerJoin"): Handler<Stream> {
  return (operation, from, language) => {
    const other = language.result(operation.with as string);
    const join = (...rest: readonly unknown[]) =>
      (from[kind] as (...all: unknown[]) => unknown).call(from, other, ...rest);
    const joiner = joinerOf(operation.fn);
    const { grace, name, on, store, type } = operation as { readonly grace?: number } & Operation;
    const serdes = { ...groupedOptions(operation), otherValue: optionalSerde(operation.other) };
    if (other instanceof KStream) {
      const options = { ...serdes, store: store as string, type: type as StoreType };
      return join(joiner, windowsOf(operation.window as Window), options);
    }
    if (kind === "outerJoin") throw new Error("a stream has no outer join with a table");
    if (other instanceof KTable) return join(joiner, { ...serdes, gracePeriodMs: grace });
    return join(keyValueFunction(on as Expression), joiner, { name });
  };
}

interface Window {
  readonly diff?: number;
  readonly before?: number;
  readonly after?: number;
  readonly grace?: number;
}

function windowsOf({ after, before, diff = 0, grace = 0 }: Window): JoinWindows {
  const windows = JoinWindows.ofTimeDifferenceAndGrace(diff, grace);
  return before === undefined ? windows : windows.before(before).after(after!);
}

export function streamOperations(from: unknown): typeof operations | null {
  return from instanceof KStream ? operations : null;
}

export function groupedOptions({ key, name, value }: Operation) {
  return { key: optionalSerde(key), value: optionalSerde(value), name };
}
