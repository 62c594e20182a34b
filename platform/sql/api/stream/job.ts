// Makes the job of a program with data streams. Queries in such a program are part of the same job: they read its streams as tables, and their results are
// streams. So one checkpoint covers the whole program.

import { copied } from "@blumfeld/core/base";
import type { ConnectedTable } from "../../connectors/connector.ts";
import type { PlanHost, PlannedSink, PlannedSource, RunnablePlan, StatementPlan } from "../../jobs/runnable-plan.ts";
import {
  AssignTimestamps,
  AwaitElements,
  type Element,
  ElementOperator,
  HeldInput,
  type Hold,
} from "../../operators/elements/index.ts";
import {
  ApplyChanges,
  endOfInput,
  JoinedSplits,
  type Row,
  type RowInput,
  type RowKind,
  type RowOperator,
  rowKinds,
} from "../../operators/index.ts";
import type { Row as SqlRow } from "../../values/value.ts";
import { CatchUpRelay } from "./catch-up-relay.ts";
import { type SinkNode, type SourceNode, type StreamNode, type StreamPort, stepsOf } from "./graph.ts";
import { ProcessElements } from "./process-operator.ts";
import { optionsTable } from "./sources.ts";

/** Each reader but the last gets a copy, because any of them may change the element. */
function sendToAll(inputs: readonly RowInput[], kind: RowKind, row: Row): void {
  const last = inputs.length - 1;
  for (let at = 0; at < last; at++) inputs[at]!.onRow(kind, [copied(row[0]), row[1]]);
  inputs[last]?.onRow(kind, row);
}

/** Passes the elements of a step on to the steps that read them. The main output and each side output have readers of their own. */
class Outputs implements RowInput {
  readonly #main: RowInput[] = [];
  readonly #sides = new Map<string, RowInput[]>();

  #all: readonly RowInput[] = [];

  add(tag: string | null, input: RowInput): void {
    if (tag === null) this.#main.push(input);
    else this.#sides.set(tag, [...(this.#sides.get(tag) ?? []), input]);
    this.#all = [...this.#main, ...[...this.#sides.values()].flat()];
  }

  onRow(kind: RowKind, row: Row): void {
    sendToAll(this.#main, kind, row);
  }

  onSide(tag: string, row: Row): void {
    sendToAll(this.#sides.get(tag) ?? [], rowKinds.insert, row);
  }

  onWatermark(time: number): void {
    for (const input of this.#all) input.onWatermark(time);
  }

  onIdle(isIdle: boolean): void {
    for (const input of this.#all) input.onIdle(isIdle);
  }
}

/** A table of SQL whose rows are the elements of a stream. */
export interface StreamTable {
  readonly port: StreamPort;
  /** Makes a row from an element. `columns` are the indexes of the table's columns that the row must have. */
  readonly rowOf: (element: Element, columns: readonly number[]) => readonly [kind: RowKind, row: SqlRow];
}

export type FindStreamTable = (table: ConnectedTable) => StreamTable | null;

/** How often, in milliseconds, the job tells its operators to look at the wall clock, for example for timers that are due. */
const clockMs = 50;

/**
 * Describes a source or sink of the program as a table. Checkpoints store a source's positions under the path of its table, so the path must not change when
 * steps are added to the program or taken out of it.
 */
const placeOf = ({ name }: StreamNode): ConnectedTable => optionsTable(name, {});

const holdOf = (operator: RowOperator): Hold | null =>
  operator instanceof ElementOperator || operator instanceof HeldInput ? operator.hold : null;

class JobAssembly {
  readonly #host: PlanHost;
  readonly #find: FindStreamTable;
  readonly #outputs = new Map<StreamNode, Outputs>();
  readonly #sources: PlannedSource[] = [];
  readonly #sinks: PlannedSink[] = [];
  /** The operators whose state is stored in checkpoints. */
  readonly #stateful: RowOperator[] = [];
  /** The operators of data streams that must look at the wall clock. The job calls their `onClock` regularly. Queries do this for their own operators. */
  readonly #clocked: RowOperator[] = [];
  readonly #holds: Hold[] = [];
  readonly #queries: RunnablePlan[] = [];
  readonly #relays: CatchUpRelay[] = [];
  /** Where elements may wait for promises, each with its step. */
  readonly #waits: (readonly [StreamNode, { readonly waitingCount: number }])[] = [];

  constructor(host: PlanHost, find: FindStreamTable) {
    this.#host = host;
    this.#find = find;
  }

  add(ends: readonly StreamNode[]): void {
    for (const node of stepsOf(ends)) {
      if (this.#outputs.has(node)) continue;
      const outputs = new Outputs();
      this.#outputs.set(node, outputs);
      if (node.kind === "source") this.#addSource(node, outputs);
      else if (node.kind === "sink") this.#addSink(node);
      else if (node.kind === "table") {
        const [sink] = this.addQuery(node.plan);
        sink!.connect({
          onRow: (kind, row) => outputs.onRow(rowKinds.insert, node.elementOf(kind, row as SqlRow)),
          onWatermark: (time) => outputs.onWatermark(time),
          onIdle: (isIdle) => outputs.onIdle(isIdle),
        });
      } else {
        const operator = node.create();
        const around = this.#prepare(operator, node, `${node.id}: ${node.name}`, outputs);
        if (operator instanceof ElementOperator) operator.onSide = (tag, row) => outputs.onSide(tag, row);
        if (node.hasState) this.#stateful.push(operator);
        this.#clocked.push(operator);
        if (operator instanceof AwaitElements) this.#waits.push([node, operator]);
        if (operator instanceof AssignTimestamps && operator.followsAfterMs > 0) this.#addRelay(node, operator);
        const inputs =
          "inputs" in operator ? (operator.inputs as readonly RowInput[]) : [operator as unknown as RowInput];
        for (const [index, { node: input, tag }] of node.inputs.entries())
          this.#outputs.get(input)!.add(tag, around(inputs[index]!));
      }
    }
  }

  /**
   * Adds the operators of a query. If a table in the query stands for a stream, it gets the stream's elements as rows. Returns the query's sinks, which are not
   * connected yet.
   */
  addQuery(plan: StatementPlan): readonly PlannedSink[] {
    const query = plan.createJob(this.#host);
    for (const source of query.sources) {
      const table = this.#find(source.table);
      if (table === null) {
        this.#sources.push(source);
        continue;
      }
      this.add([table.port.node]);
      const split = source.openSplit();
      this.#outputs.get(table.port.node)!.add(table.port.tag, {
        onRow: (_, row) => split.onRow(...table.rowOf(row as Element, source.columns)),
        onWatermark(time) {
          split.onWatermark(time);
          if (time === endOfInput) source.end();
        },
        onIdle: (isIdle) => split.onIdle(isIdle),
      });
    }
    this.#stateful.push(...query.operators);
    this.#queries.push(query);
    return query.sinks;
  }

  /** Returns the function that gives, for one of the operator's inputs, what the step before it has to send to. */
  #prepare(operator: RowOperator, node: StreamNode, name: string, output: RowInput): (input: RowInput) => RowInput {
    operator.output = output;
    operator.host = {
      now: () => this.#host.now(),
      onDropped: (_, reason) => this.#host.onDropped?.(name, reason),
      eventTimes: this.#host.eventTimes,
    };
    const hold = holdOf(operator);
    if (hold === null) return (input) => input;
    hold.name = name;
    hold.timeoutMs = node.promiseTimeoutMs ?? hold.timeoutMs;
    this.#holds.push(hold);
    this.#waits.push([node, hold]);
    return (input) => hold.around(input);
  }

  #addRelay(node: StreamNode, assigner: AssignTimestamps): void {
    const steps = stepsOf([node]);
    // A window or a query may keep elements for any time, and the clock would make these late.
    if (steps.some((step) => step.kind === "table" || (step.kind === "operator" && step.hasState))) return;
    const isBusy = () => this.#waits.some(([step, { waitingCount }]) => waitingCount > 0 && steps.includes(step));
    this.#relays.push(new CatchUpRelay(assigner, steps, isBusy));
  }

  #addSource(node: SourceNode, outputs: Outputs): void {
    const splits = new JoinedSplits(outputs);
    const timestamps = node.timestamps ?? { timeOf: null, outOfOrderMs: null, idleMs: 0 };
    const { idleMs, ignoresWallClock, outOfOrderMs } = timestamps;
    let followsClock = false;
    const relays = () => this.#relays.filter(({ steps }) => steps.includes(node));
    this.#sources.push({
      table: placeOf(node),
      columns: [],
      openSplit: () => {
        const split = splits.open();
        const assigner = new AssignTimestamps(timestamps, followsClock);
        const around = this.#prepare(assigner, node, node.name, split);
        if (idleMs > 0) this.#clocked.push(assigner);
        return relays().reduce((input, relay) => relay.watch(node, input), around(assigner));
      },
      end: () => splits.end(),
      open(host) {
        const source = node.open(host);
        if (idleMs > 0 && outOfOrderMs !== null && !ignoresWallClock)
          followsClock = source.reportCatchUps?.(idleMs) === true;
        for (const relay of relays()) relay.onOpened(node, source);
        return source;
      },
    });
  }

  #addSink(node: SinkNode): void {
    const [input] = node.inputs;
    this.#sinks.push({
      table: placeOf(node),
      connect: (output) => this.#outputs.get(input!.node)!.add(input!.tag, output),
      open: (host) => node.open(host),
    });
  }

  finish(sinks: readonly PlannedSink[]): RunnablePlan {
    // State is stored under an operator's index. Checkpoints of earlier versions have no ApplyChanges, so these come last.
    const rankOf = (operator: RowOperator): number => Number(operator instanceof ApplyChanges);
    const operators = this.#stateful.toSorted((one, other) => rankOf(one) - rankOf(other));
    const clocked = this.#clocked;
    const queries = this.#queries;
    const holds = this.#holds;
    const awaiting = clocked.filter((each) => each instanceof AwaitElements);
    const open = (): void => {
      for (const each of clocked) if (each instanceof ProcessElements) each.open();
    };
    return {
      sources: this.#sources,
      sinks: [...sinks, ...this.#sinks],
      operators,
      clockMs,
      start() {
        open();
        for (const query of queries) query.start();
      },
      resume() {
        open();
        for (const query of queries) query.resume();
      },
      onClock: () => {
        const now = this.#host.now();
        for (const hold of holds) hold.onClock(now);
        for (const each of clocked) if (holdOf(each)?.isHeld !== true) each.onClock(now);
        for (const query of queries) query.onClock();
      },
      onWaiting: () => {
        const now = this.#host.now();
        for (const each of [...holds, ...awaiting]) each.onClock(now);
        for (const query of queries) query.onWaiting?.();
      },
      get waitingCount() {
        let count = 0;
        for (const list of [holds, awaiting, queries]) for (const each of list) count += each.waitingCount;
        return count;
      },
      close() {
        for (const hold of holds) hold.close();
      },
    };
  }
}

/** Describes these steps and all that they depend on, as far as they have state. Stored state fits only a program with the same description. */
const shapeOf = (ends: readonly StreamNode[], find: FindStreamTable): string =>
  stepsOf(ends)
    .map((node) => {
      if (node.kind === "table") return node.plan.stateShape?.((table) => shapeOfTable(table, find)) ?? "";
      return node.kind === "operator" && node.hasState ? node.name : "";
    })
    .filter((line) => line !== "")
    .join("\n");

function shapeOfTable(table: ConnectedTable, find: FindStreamTable): string {
  const stream = find(table);
  return stream === null ? "" : shapeOf([stream.port.node], find);
}

/** The plan of a program with data streams, which end in these sinks. */
export const streamPlan = (sinks: readonly StreamNode[], find: FindStreamTable): StatementPlan => ({
  stateShape: () => shapeOf(sinks, find),
  createJob(host) {
    const assembly = new JobAssembly(host, find);
    assembly.add(sinks);
    return assembly.finish([]);
  },
});

/** The plan of a query or INSERT that reads streams as tables. */
export const queryPlan = (plan: StatementPlan, find: FindStreamTable): StatementPlan => ({
  stateShape: () => plan.stateShape?.((table) => shapeOfTable(table, find)) ?? "",
  createJob(host) {
    const assembly = new JobAssembly(host, find);
    return assembly.finish(assembly.addQuery(plan));
  },
});
