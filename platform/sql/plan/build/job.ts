// A running query: operators that are connected with each other. Whoever runs it pushes rows and watermarks into its sources, and gets the rows of its sinks.
// The query itself does no IO and reads no clock.

import { sum } from "@blumfeld/core/base";
import type { StateReader, StateStore } from "@blumfeld/state";
import type { ConnectedTable } from "../../connectors/connector.ts";
import { joinedFilters, type ScanFilter } from "../../connectors/scan-filter.ts";
import type { RunContext } from "../../expressions/index.ts";
import type {
  DividedPlan,
  PlannedSink,
  PlannedSource,
  PlannedSubtask,
  PlanStep,
  RunnablePlan,
} from "../../jobs/runnable-plan.ts";
import {
  type ApplyChanges,
  type EventTimes,
  endOfInput,
  JoinedSplits,
  LookUpJoin,
  type RowDropReason,
  type RowHost,
  type RowInput,
  type RowOperator,
  restoreStates,
  rowKinds,
  SendToAll,
  type SplitMark,
  sendHeldBack,
  takeStateChanges,
} from "../../operators/index.ts";
import { type FieldUse, joinedUses, useOfField } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import type { OpenLookUp } from "../base/context.ts";
import { OperatorShapes } from "../operator-shapes.ts";
import type { Division } from "../physical/division.ts";
import { tableUses } from "../physical/field-uses.ts";
import type { PhysicalNode } from "../physical/node.ts";
import { OperatorContext } from "../physical/operator-context.ts";
import { type AppliedChanges, appliedChanges } from "./applied-changes.ts";
import { valueForms } from "./object-forms.ts";
import { Placement } from "./placement.ts";
import { limitsReached } from "./reached-limits.ts";
import { SentRows, StepFigures } from "./step-figures.ts";

/** What a running query needs from whoever runs it. */
export interface JobHost {
  /** The wall clock, in milliseconds since 1970. It must not change while the operators work on one row. */
  now(): number;
  /** A random number from 0 up to, but not including, 1. */
  random(): number;
  /** Called when an operator has left out a row. `operator` is the operator's number in the plan and its name, such as `3: WindowAggregate`. */
  onDropped?(operator: string, reason: RowDropReason, step?: string): void;
  readonly eventTimes?: EventTimes | undefined;
  readonly onChanged?: RunContext["changed"];
  readonly openLookUp: OpenLookUp;
  /** The subtask for which the operators are made. Missing: the job has only one. */
  readonly subtask?: PlannedSubtask;
}

/**
 * A plan that can run. Connect the sinks first; then call either `start` or `restore`; then push rows. A call throws an SqlError or a RowError if a row cannot
 * be processed.
 */
export interface Job extends RunnablePlan {
  /** Sends the constant rows of the query, such as those of VALUES. */
  start(): void;
  /** Call this about every second: state expires, and results that waited for the wall clock are sent. */
  onClock(): void;
  /** How many rows wait in lookup joins for an answer. A snapshot can only be taken when this is 0. */
  readonly waitingCount: number;
  onWaiting?(): void;
  /**
   * Writes what has changed since the last snapshot into the store, together with `offsets`, which say how far the input was read. The store gets either all of
   * this or nothing. The first snapshot writes everything, so the store must be empty or be the one that the job was restored from.
   */
  snapshot(store: StateStore, offsets?: ReadonlyMap<string, number>): void;
  /** Continues from the state of an earlier job with the same plan. */
  restore(store: Pick<StateReader, "prefix">): void;
}

/** The last step of a query or INSERT, and the table that gets its rows. Null: they go to the client. */
export interface PlannedOutput {
  readonly step: PhysicalNode;
  readonly table: ConnectedTable | null;
}

/** A place in the plan where a table is read. All readers of a table share one source. */
interface Reader {
  readonly table: ConnectedTable;
  /** The step that reads the table. */
  readonly scan: PhysicalNode;
  readonly reads: readonly number[];
  /** Null: the reader needs all rows. */
  readonly filter: ScanFilter | null;
  readonly splits: JoinedSplits;
  readonly watermarks: PhysicalNode["watermarks"];
  /**
   * Makes the operators for a single split (a part of the source, such as a Kafka partition), for example the one that computes its watermark. The operators
   * after these handle the rows of all splits together.
   */
  readonly openSplit: (mark?: SplitMark) => RowInput;
}

/** How often, in milliseconds, a query that calls asynchronous functions looks whether a call is late or is to be tried again. */
const callsClockMs = 50;

/** The clock is read this many times in each interval between two watermarks. */
const ticksPerInterval = 4;
const clockMsDefault = 1000;

/** How often expired state is removed: this many times within the query's shortest time to live. */
const sweepsPerTtl = 4;

/** The time in milliseconds between two steps of the search for expired state on disk. The search has many steps, so that each of them is short. */
const sweepDiskMs = 1000;

/** Makes and connects the operators of a plan. */
export function createJob(outputs: readonly PlannedOutput[], timeZone: string, host: JobHost): Job {
  return new JobBuilder(timeZone, host).build(outputs);
}

class JobBuilder {
  readonly #host: JobHost;
  readonly #run: RunContext;
  readonly #operators: RowOperator[] = [];
  /** For each operator: the step of the plan that it carries out, and whether it sends the old rows of updates. */
  readonly #stepOfOperator: (readonly [step: PhysicalNode, sendsBefore: boolean])[] = [];
  /**
   * For each step that has an operator already: the output of this operator. If another step reads the same rows, it is added to the output, and no second
   * operator is made. The boolean tells whether the operator sends the old rows of updates. If only some of the steps that read the rows need the old ones,
   * there are two operators.
   */
  readonly #built = new Map<PhysicalNode, Map<boolean, SentRows>>();
  readonly #steps = new StepFigures();
  readonly #readers: Reader[] = [];
  /** Their operators come after all others, so that those have the same numbers as in a job without them. */
  readonly #applied: AppliedChanges[] = [];
  readonly #constants: (readonly [rows: readonly Row[], output: RowInput])[] = [];
  /** Null: the job has one subtask. */
  readonly #placement: Placement | null;

  constructor(timeZone: string, host: JobHost) {
    this.#host = host;
    this.#placement = host.subtask === undefined ? null : new Placement(host.subtask);
    this.#run = {
      now: () => host.now(),
      random: () => host.random(),
      timeZone,
      watermark: () => null,
      changed: host.onChanged,
    };
  }

  build(outputs: readonly PlannedOutput[]): Job {
    const sinks = outputs.map(({ step, table }): PlannedSink => {
      const end = new SendToAll([]);
      this.#connect(step, this.#placement?.connect(step, null, 0, end) ?? end, true);
      return { table, connect: (output) => end.outputs.push(output) };
    });
    const last = outputs.map(({ step }) => step);
    const sources = this.#sources(tableUses(last));
    const parallelismOf = (step: PhysicalNode) => (this.#placement?.isInAll(step) ? this.#host.subtask!.count : 1);
    const job = this.#job(sources, sinks, () => this.#steps.list(last, parallelismOf));
    const made = this.#operators.map((operator, at) => ({ operator, step: this.#stepOfOperator[at]![0] }));
    const divided = this.#placement === null ? {} : { divided: this.#divided(this.#placement, sources) };
    return Object.assign(job, { hasAllRows: limitsReached(last, made) }, divided);
  }

  #divided(placement: Placement, sources: readonly PlannedSource[]): DividedPlan {
    const { exchanges, obstacle } = placement;
    const inAll = (kind: Division["kind"]): readonly number[] =>
      this.#stepOfOperator.flatMap(([step], index) =>
        step.division.kind === kind && placement.isInAll(step) ? [index] : [],
      );
    const sharedSources = sources.flatMap(({ table }, index) =>
      this.#host.subtask!.isReadByAll(table) ? [index] : [],
    );
    return { exchanges, keyed: inAll("byKey"), stateless: inAll("byRow"), sharedSources, obstacle };
  }

  #operatorOf(node: PhysicalNode, output: RowInput, sendsBefore: boolean, number: number): RowOperator | null {
    const host = this.#host;
    const operator = node.create(new OperatorContext(this.#run, host, sendsBefore));
    if (operator === null) return null;
    operator.output = output;
    const name = `${number}: ${node.name}`;
    const operatorHost: RowHost = {
      now: () => host.now(),
      onDropped: (_, reason) => host.onDropped?.(name, reason, node.name),
      eventTimes: host.eventTimes,
    };
    operator.host = operatorHost;
    return operator;
  }

  /**
   * Makes the operator of `node`, which sends its rows to `output`. Then does the same for each input of `node`, the first one first. If several operators read
   * the results of one step, they get each row in the order in which they were connected to this step.
   */
  #connect(node: PhysicalNode, output: RowInput, sendsBefore: boolean, filter: ScanFilter | null = null): void {
    if (node.isForSplit) {
      this.#read(node, output, sendsBefore, filter);
      return;
    }
    const built = this.#built.get(node) ?? new Map<boolean, SentRows>();
    const known = built.get(sendsBefore);
    if (known !== undefined) {
      known.output = new SendToAll([known.output, output]);
      return;
    }
    const sent = new SentRows(output);
    const operator = this.#operatorOf(node, sent, sendsBefore, this.#operators.length + 1);
    if (operator !== null) {
      this.#operators.push(operator);
      this.#stepOfOperator.push([node, sendsBefore]);
      this.#built.set(node, built.set(sendsBefore, sent));
    }
    this.#steps.add(node, sent, operator);
    const inputs = operator === null ? [sent] : inputsOf(operator);
    const isFirstSubtask = (this.#host.subtask?.index ?? 0) === 0;
    if (node.source?.kind === "rows" && isFirstSubtask) this.#constants.push([node.source.rows, inputs[0]!]);
    for (const [at, step] of node.inputs.entries()) {
      const input = inputs[at] ?? inputs[0]!;
      this.#connect(
        step,
        this.#placement?.connect(step, node, at, input) ?? input,
        node.needsBefore(at, sendsBefore),
        node.scanFilter,
      );
    }
  }

  /**
   * Prepares the steps from the one that reads the table up to the step `last`. These steps have no state. So each part of the table that is read separately,
   * such as a Kafka partition, gets its own operators for these steps.
   */
  #read(last: PhysicalNode, output: RowInput, sendsBefore: boolean, filter: ScanFilter | null): void {
    const sent = new SentRows(output);
    this.#steps.add(last, sent, null);
    const watermarks = watermarksOf(last);
    const splits = new JoinedSplits(sent, watermarks);
    const number = this.#operators.length;
    const steps: (readonly [node: PhysicalNode, sendsBefore: boolean])[] = [];
    for (let node = last, asked = sendsBefore; ; node = node.inputs[0]!) {
      steps.push([node, asked]);
      if (node.source?.kind === "table") {
        const { reads, table } = node.source;
        this.#readers.push({
          table,
          scan: node,
          reads,
          filter,
          splits,
          watermarks,
          openSplit: (mark) =>
            steps.reduce(
              (next, [step, asked]) => (this.#operatorOf(step, next, asked, number) as RowInput | null) ?? next,
              splits.open(mark),
            ),
        });
        return;
      }
      asked = node.needsBefore(0, asked);
    }
  }

  /** Makes one source for each table, with all columns that any reader needs. A reader that needs fewer columns picks its own. */
  #sources(uses: ReadonlyMap<PhysicalNode, FieldUse>): readonly PlannedSource[] {
    const byTable = new Map<string, Reader[]>();
    for (const reader of this.#readers) {
      const key = JSON.stringify([reader.table.path, [...reader.table.table.options]]);
      byTable.set(key, [...(byTable.get(key) ?? []), reader]);
    }
    return [...byTable.values()].map((readers): PlannedSource => {
      // A reader in batch mode may have added columns at the table's end.
      const { table } = readers.reduce((one, other) =>
        other.table.columns.length > one.table.columns.length ? other : one,
      );
      const needed = [...readers.flatMap(({ reads }) => reads), ...(table.applied ? table.primaryKey : [])];
      const columns = [...new Set(needed)].sort((one, other) => one - other);
      const applied = table.applied ? this.#apply(table, columns) : null;
      const open = ({ openSplit, reads }: Reader, mark?: SplitMark): RowInput => {
        const places = reads.map((index) => columns.indexOf(index));
        const input = openSplit(mark);
        if (places.length === columns.length && places.every((place, at) => place === at)) return input;
        const picking = new OperatorContext(this.#run, this.#host, true).pick(places);
        picking.output = input;
        return picking;
      };
      const filter = joinedFilters(
        "OR",
        readers.map((reader) => reader.filter),
      );
      // The rows of a table whose changes are applied are stored, so they must be whole.
      const use = applied === null ? readers.map(({ scan }) => uses.get(scan)!).reduce(joinedUses) : "whole";
      return {
        table: { ...withUse(table, use), ...(filter !== null && { filter }) },
        columns,
        isAwaited: readers.some(({ watermarks }) => watermarks?.areAwaited === true),
        isWindowed: readers.some(({ watermarks }) => watermarks?.closeWindows === true),
        openSplit(mark) {
          const inputs = readers.map((reader) => open(reader, mark));
          const input = inputs.length === 1 ? inputs[0]! : new SendToAll(inputs);
          return applied?.open(input) ?? input;
        },
        end() {
          for (const { splits } of readers) splits.end();
        },
        advanceTo(watermark) {
          for (const { splits, watermarks } of readers) if (watermarks !== undefined) splits.advanceTo(watermark);
        },
        rest() {
          for (const { splits } of readers) splits.rest();
        },
      };
    });
  }

  #apply(table: ConnectedTable, columns: readonly number[]): ApplyChanges {
    const applied = appliedChanges(table, columns);
    applied.operator.host = { now: () => this.#host.now(), onDropped() {} };
    this.#applied.push(applied);
    return applied.operator;
  }

  #job(sources: readonly PlannedSource[], sinks: readonly PlannedSink[], steps: () => readonly PlanStep[]): Job {
    const applied = this.#applied;
    const operators = [...this.#operators, ...applied.map(({ operator }) => operator)];
    const stepOfOperator = this.#stepOfOperator;
    const constants = this.#constants;
    const host = this.#host;
    const lookUps = operators.filter((operator) => operator instanceof LookUpJoin);
    const ttlMs = Math.min(
      ...operators.flatMap(({ tables }) => tables.map((table) => table.ttlMs)).filter((ms) => ms > 0),
    );
    const callsClock = (): void => {
      const now = host.now();
      for (const each of lookUps) each.onClock(now);
    };
    const readers = this.#readers;
    const intervals = readers.map(({ watermarks }) => watermarks?.intervalMs ?? 0).filter((ms) => ms > 0);
    const clockMs = Math.min(
      lookUps.length === 0 ? clockMsDefault : callsClockMs,
      ...intervals.map((ms) => Math.ceil(ms / ticksPerInterval)),
    );
    let sweptAt = 0;
    let sweptDiskAt = 0;
    const endConstants = (): void => {
      for (const [, output] of constants) output.onWatermark(endOfInput);
    };
    return {
      steps,
      sources,
      sinks,
      operators,
      get shapes() {
        const shapes = new OperatorShapes();
        const ofSteps = stepOfOperator.map(([step, sendsBefore]) => shapes.of(step, sendsBefore));
        return [...ofSteps, ...applied.map(({ shape }) => shape)];
      },
      clockMs,
      canPause: true,
      ...(lookUps.length === 0 ? {} : { onWaiting: callsClock }),
      start() {
        for (const { operator } of applied) operator.start();
        for (const [rows, output] of constants) for (const row of rows) output.onRow(rowKinds.insert, row);
        endConstants();
      },
      onClock() {
        const now = host.now();
        for (const { splits } of readers) splits.onClock(now);
        for (const operator of operators) operator.onClock(now);
        if (ttlMs === Number.POSITIVE_INFINITY || now - sweptDiskAt < Math.min(sweepDiskMs, ttlMs / sweepsPerTtl))
          return;
        sweptDiskAt = now;
        const isDue = now - sweptAt >= ttlMs / sweepsPerTtl;
        if (isDue) sweptAt = now;
        // An operator that has paused within a row still reads its records.
        for (const { tables } of operators.filter(({ backlog }) => !backlog.isInMiddle))
          for (const table of tables) {
            if (isDue) table.sweep();
            table.sweepDisk(isDue);
          }
      },
      get waitingCount() {
        return sum(lookUps, ({ waitingCount }) => waitingCount);
      },
      snapshot(store, offsets) {
        sendHeldBack(operators);
        store.write(takeStateChanges(operators, valueForms), offsets);
      },
      restore(store) {
        restoreStates(operators, store, valueForms);
        endConstants();
      },
      resume: endConstants,
    };
  }
}

/** Tells the table's connector of which ROW columns only some fields are used. */
function withUse(table: ConnectedTable, ofRow: FieldUse): ConnectedTable {
  const columns = table.columns.map((column, at) => {
    const use = useOfField(ofRow, at) ?? "whole";
    return use !== "whole" && "fields" in column.type ? { ...column, use } : column;
  });
  return { ...table, columns };
}

/** How the steps that work on each split send watermarks. `last` is the last of these steps. */
const watermarksOf = (last: PhysicalNode): PhysicalNode["watermarks"] =>
  last.watermarks ?? (last.inputs[0] === undefined ? undefined : watermarksOf(last.inputs[0]));

function inputsOf(operator: RowOperator): readonly RowInput[] {
  return "inputs" in operator ? (operator.inputs as readonly RowInput[]) : [operator as unknown as RowInput];
}
