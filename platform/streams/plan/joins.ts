// Joins in the plan: of two streams, and of two tables by their keys.

import { awaitingInput, awaitingResults } from "../calls/awaiting.ts";
import { storeTheTable, synchronous } from "../calls/promises.ts";
import {
  type JoinRecords,
  JoinStreamSide,
  JoinTableSide,
  JoinWithSelf,
  KeepForJoin,
  MergeTableSides,
  type Operator,
  PassThrough,
  RecentResults,
  StreamJoin,
  type StreamJoinOptions,
  type TableJoinSide,
  type UnmatchedStore,
} from "../operators/index.ts";
import { StoreSerde } from "../stores/formats.ts";
import type { TaskContext } from "../task/context.ts";
import { keptTime } from "../task/kept-times.ts";
import { StoredUnmatchedRecords } from "../task/unmatched-store.ts";
import type { TopologyDefinition } from "../topology/definition.ts";
import type { StoreDefinition } from "../topology/store-definition.ts";
import { PlanNode } from "./plan.ts";
import { streamOutput } from "./streams.ts";
import { joinedReader, storeReader, type TableReader } from "./table-reader.ts";
import { TableNode } from "./tables.ts";

/** The name of a join's function in messages. */
export const joiner = "the joiner";

export interface JoinSideNames {
  /** The name of the processor that stores the records of this side of the join. Only joins of streams have one. */
  readonly window: string;
  readonly join: string;
}

export interface StreamJoinPlan {
  readonly name: string;
  readonly left: JoinSideNames & { readonly store: StoreDefinition };
  readonly right: JoinSideNames & { readonly store: StoreDefinition };
  /** The store in which records wait for a match. Null in an inner join and in an eager one. */
  readonly unmatched: StoreDefinition | null;
  readonly options: Omit<StreamJoinOptions, "unmatched" | "streamTime" | "oldestWaiting">;
  /** Whether one store serves both sides if the stream is joined with itself. */
  readonly sharesStore: boolean;
}

/** The join of two streams: each side keeps its records in a store of its own, in which the other one looks for matches. */
export class StreamJoinNode extends PlanNode {
  readonly #plan: StreamJoinPlan;

  constructor(parents: readonly [left: PlanNode, right: PlanNode], plan: StreamJoinPlan) {
    super(plan.name, parents, false);
    this.#plan = plan;
  }

  override define(topology: TopologyDefinition, parents: readonly string[]): void {
    const { left, name, right, sharesStore, unmatched } = this.#plan;
    // If a stream is joined with itself, the node has only one parent, which is both sides.
    const leftParent = parents[0]!;
    const rightParent = parents.at(-1)!;
    if (sharesStore && leftParent === rightParent) return this.#defineSelfJoin(topology, leftParent);
    topology.addCopartitioned([leftParent, rightParent]);
    for (const { store } of [left, right]) topology.addStore(store);
    if (unmatched !== null) topology.addStore(unmatched);
    const add = (node: string, parent: readonly string[], stores: readonly string[], create: Create) =>
      topology.addNode({ kind: "processor", name: node, parents: parent, output: streamOutput, stores, create });
    const keep =
      ({ store }: { readonly store: StoreDefinition }): Create =>
      (context) =>
        new KeepForJoin(recordsIn(context, store));
    add(left.window, [leftParent], [left.store.name], keep(left));
    add(right.window, [rightParent], [right.store.name], keep(right));
    const shared = new WeakMap<TaskContext, StreamJoin>();
    const join =
      (isLeft: boolean): Create =>
      (context) => {
        const both = shared.get(context) ?? new StreamJoin(this.#optionsFor(context));
        shared.set(context, both);
        const others = context.stores.get((isLeft ? right : left).store.name);
        return new JoinStreamSide(both, isLeft, others as never);
      };
    const waiting = unmatched === null ? [] : [unmatched.name];
    add(left.join, [left.window], [right.store.name, ...waiting], join(true));
    add(right.join, [right.window], [left.store.name, ...waiting], join(false));
    add(name, [left.join, right.join], [], (context) => awaitingInput(context, joiner, new PassThrough()));
  }

  #defineSelfJoin(topology: TopologyDefinition, parent: string): void {
    const { left, name, options } = this.#plan;
    const { store, window } = left;
    const common = { kind: "processor", output: streamOutput, stores: [store.name] } as const;
    topology.addStore(store);
    topology.addNode({ ...common, name: window, parents: [parent], create: () => new PassThrough() });
    const create: Create = (context) =>
      awaitingResults(context, joiner, new JoinWithSelf(options, recordsIn(context, store)));
    topology.addNode({ ...common, name, parents: [window], create });
  }

  #optionsFor(context: TaskContext): StreamJoinOptions {
    const { left, right, unmatched } = this.#plan;
    const streamTime = keptTime(context, left.store.name);
    const options = {
      ...this.#plan.options,
      streamTime,
      oldestWaiting: keptTime(context, `${left.store.name} oldest`),
    };
    if (unmatched === null) return { ...options, unmatched };
    const { name } = unmatched;
    const serdeOf = ({ store }: { readonly store: StoreDefinition }, part: "key" | "value") => {
      const serde = context.serdesOf(store)[part];
      // A registry would refuse the schemas of both sides under one subject, so each side uses that of its own store.
      const topic = context.changelogTopic(serde.prepareWrite === undefined ? name : store.name);
      return new StoreSerde(serde, name, topic, part);
    };
    const serdes = { key: serdeOf(left, "key"), left: serdeOf(left, "value"), right: serdeOf(right, "value") };
    const store: UnmatchedStore = new StoredUnmatchedRecords(context.stores.get(name) as never, serdes);
    return { ...options, unmatched: store };
  }
}

/**
 * In Kafka Streams, a record without a value moves the time of a store in memory, and so deletes older records. The
 * changelog does not have that time, so these records would be back after a restart. A store on disk ignores such a record.
 */
function recordsIn({ differences, stores }: TaskContext, { name }: StoreDefinition): JoinRecords {
  const store = stores.get(name) as unknown as JoinRecords;
  if (!differences.timesSurviveRestarts) return store;
  return {
    put: (key, value, time) => (value === null ? undefined : store.put(key, value, time)),
    fetch: (key, from, to) => store.fetch(key, from, to),
  };
}

type Create = (context: TaskContext) => Operator;

export interface TableJoinPlan {
  readonly name: string;
  readonly leftName: string;
  readonly rightName: string;
  readonly join: (left: unknown, right: unknown, key: unknown) => unknown;
  /** Whether a result of the join needs a row in the left table, and whether it needs one in the right table. */
  readonly needs: { readonly left: boolean; readonly right: boolean };
  /** The store of the joined table. Null: the joined table is not stored. */
  readonly store: StoreDefinition | null;
}

/** The join of two tables with the same keys. */
export class JoinedTable extends TableNode {
  readonly #sides: readonly [left: TableNode, right: TableNode];
  readonly #readers: readonly [left: TableReader, right: TableReader];
  readonly #plan: TableJoinPlan;
  readonly #results = new WeakMap<TaskContext, RecentResults>();

  constructor(left: TableNode, right: TableNode, plan: TableJoinPlan) {
    super(plan.name, [left, right]);
    this.#sides = [left, right];
    this.#readers = [left.reader(), right.reader()];
    this.#plan = plan;
    // If `needs.right` is false, left rows without a right row have results too. When a left row is deleted, the join needs its old value to know whether it
    // had such a result. So the left table must send old values. The same holds for the right table and `needs.left`.
    if (!plan.needs.right) left.sendOld(true);
    if (!plan.needs.left) right.sendOld(true);
  }

  override sendOld(): boolean {
    for (const side of this.#sides) side.sendOld(true);
    this.sendsOld = true;
    return true;
  }

  override get isVersioned(): boolean {
    return this.#plan.store?.kind === "versioned";
  }

  override reader(): TableReader {
    const { join, needs, store } = this.#plan;
    if (store !== null) return storeReader(store);
    const rows = joinedReader(...this.#readers, synchronous(join, `the joiner in ${this.name}`, storeTheTable), needs);
    return {
      ...rows,
      // A join of sent rows cannot promise a pair of waiting rows, because one may be replaced before the other is sent.
      open: (context, kind) => rows.open(context, kind === "promised" && this.#joinsSentRows(context) ? "sent" : kind),
    };
  }

  #joinsSentRows({ differences }: TaskContext): boolean {
    return this.sendsOld && differences.replacedValuesAreExact;
  }

  override define(topology: TopologyDefinition, parents: readonly string[]): void {
    const { join, leftName, name, needs, rightName, store } = this.#plan;
    const { output, sendsOld } = this;
    const [leftReader, rightReader] = this.#readers;
    const leftParent = parents[0]!;
    const rightParent = parents.at(-1)!;
    topology.addCopartitioned([leftParent, rightParent]);
    if (store !== null) topology.addStore(store);
    topology.addNode({
      kind: "processor",
      name: leftName,
      parents: [leftParent],
      needs: "upsert",
      output,
      stores: rightReader.stores,
      create: (context) =>
        new JoinTableSide({
          join,
          ...this.#otherSide(context, rightReader),
          needsOwn: needs.left,
          needsOther: needs.right,
          sendsOld,
        }),
    });
    topology.addNode({
      kind: "processor",
      name: rightName,
      parents: [rightParent],
      needs: "upsert",
      output,
      stores: leftReader.stores,
      create: (context) =>
        new JoinTableSide({
          join: (own, other, key) => join(other, own, key),
          ...this.#otherSide(context, leftReader),
          needsOwn: needs.right,
          needsOther: needs.left,
          sendsOld,
        }),
    });
    topology.addNode({
      kind: "processor",
      name,
      parents: [leftName, rightName],
      needs: "upsert",
      output,
      stores: store === null ? [] : [store.name],
      create: (context) =>
        awaitingInput(
          context,
          joiner,
          new MergeTableSides({ state: store === null ? null : context.tableState(store.name), sendsOld }),
        ),
    });
  }

  /** How one side of the join reads the other. */
  #otherSide(context: TaskContext, reader: TableReader): Pick<TableJoinSide, "other" | "mayHaveHadOther" | "related"> {
    const { joinsDeleteRowsThatAreGone } = context.differences;
    const ofLeft = ancestorsOf(this.#sides[0]);
    const areRelated = [...ancestorsOf(this.#sides[1])].some((node) => ofLeft.has(node));
    if (this.#joinsSentRows(context)) {
      // An old result must be one that was sent, so it must be made of rows whose changes the join has seen.
      const exact = { other: reader.open(context, "sent"), mayHaveHadOther: () => false };
      if (!areRelated) return exact;
      const results = this.#results.get(context) ?? new RecentResults(() => context.processedCount);
      this.#results.set(context, results);
      return { ...exact, related: { otherBefore: reader.open(context, "before"), results } };
    }
    if (!joinsDeleteRowsThatAreGone) return { other: reader.open(context), mayHaveHadOther: () => false };
    // If both sides come from one table, its change may have reached both views before it reaches either side.
    const other = reader.open(context, "promised");
    return { other, mayHaveHadOther: (key) => areRelated || other.isWaiting?.(key) === true };
  }
}

/** The operation and all from which it gets its input. */
function ancestorsOf(node: PlanNode): ReadonlySet<PlanNode> {
  const all = new Set([node]);
  for (const each of all) for (const parent of each.parents) all.add(parent);
  return all;
}
