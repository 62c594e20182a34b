// Runs a test case that was recorded with Flink. Returns the results in the same form as Flink's recorded ones.

import { MemoryStore } from "@blumfeld/state";
import { SqlError } from "../../errors.ts";
import type { PlannedSource } from "../../jobs/runnable-plan.ts";
import {
  Backlogs,
  endOfInput,
  isRemoval,
  RowError,
  type RowInput,
  type RowKind,
  ScratchStore,
  type SplitMark,
  sendHeldBack,
} from "../../operators/index.ts";
import { parseScript } from "../../syntax/index.ts";
import type { Statement } from "../../syntax/statements.ts";
import type { SqlType } from "../../types/index.ts";
import { type PlainJson, toPlainJson } from "../../values/plain-json.ts";
import { fromPlainJson } from "../../values/test-support/from-plain-json.ts";
import type { Value } from "../../values/value.ts";
import { columnTypeText, type PlanColumn } from "../base/column.ts";
import { connectedTable } from "../base/connected-table.ts";
import { valueForms } from "../build/object-forms.ts";
import { describeQuery, type JobHost, type Plan, planInserts, planQuery } from "../index.ts";
import type { TestJob } from "./divided-job.ts";
import type { ChangeItem, GoldenAnswer, GoldenCase, GoldenError, GoldenRows, InputItem } from "./golden-case.ts";
import { sortedByText } from "./sorted-by-text.ts";
import { TestSession } from "./test-session.ts";

/** The type as the schema of a query shows it. */
const shownTypeText = (column: PlanColumn): string =>
  columnTypeText({ ...column, time: column.time ?? column.shownTime ?? null });

const kindNames = ["+I", "-U", "+U", "-D"];

export interface Answer {
  readonly results: readonly GoldenAnswer[];
  readonly error: (GoldenError & { readonly cause: unknown }) | null;
}

/** Returns the input of a test case in the order in which it is read: each row, watermark or other event with the name of its table. */
export function inputOf(
  { order, sources }: GoldenCase,
  file: (name: string) => readonly InputItem[],
): [string, InputItem][] {
  const lists = Object.entries(sources).map(
    ([table, items]) => [table, typeof items === "string" ? file(items) : items] as const,
  );
  if (order === undefined)
    return lists.flatMap(([table, items]) => items.map((item): [string, InputItem] => [table, item]));
  const left = new Map(lists.map(([table, items]) => [table, items[Symbol.iterator]()]));
  const ordered = order.map((table): [string, InputItem] => [table, left.get(table)!.next().value!]);
  return [
    ...ordered,
    ...[...left].flatMap(([table, items]) => [...items].map((item): [string, InputItem] => [table, item])),
  ];
}

/** The rows that a sink or a client has received. */
class Output implements RowInput {
  item: number | null = 0;
  readonly changes: ChangeItem[] = [];
  readonly #types: readonly SqlType[];
  readonly #key: readonly number[] | null;

  constructor(types: readonly SqlType[], key: readonly number[] | null) {
    this.#types = types;
    this.#key = key;
  }

  onRow(kind: RowKind, row: readonly unknown[]): void {
    this.changes.push([
      this.item,
      kindNames[kind]!,
      ...row.map((value, index) => toPlainJson(value as Value, this.#types[index]!)),
    ]);
  }

  onWatermark(): void {}

  onIdle(): void {}

  rows(isStreaming: boolean, isOrdered: boolean): GoldenRows {
    const table = tableOf(this.changes, this.#key);
    return { ...(isStreaming && { changelog: this.changes }), table: isOrdered ? table : sortedByText(table) };
  }
}

/** The rows that are left after all changes. With a `key`, a new row replaces the one with the same values in these columns. */
function tableOf(changes: readonly ChangeItem[], key: readonly number[] | null): PlainJson[] {
  if (key !== null) {
    const rows = new Map<string, PlainJson>();
    for (const [, kind, ...row] of changes) {
      const text = JSON.stringify(key.map((place) => row[place]));
      if (kind === "-D" || kind === "-U") rows.delete(text);
      else rows.set(text, row);
    }
    return [...rows.values()];
  }
  const rows: { text: string; row: PlainJson }[] = [];
  for (const [, kind, ...row] of changes) {
    const text = JSON.stringify(row);
    if (kind === "+I" || kind === "+U") rows.push({ text, row });
    else {
      const at = rows.findIndex((each) => each.text === text);
      if (at >= 0) rows.splice(at, 1);
    }
  }
  return rows.map(({ row }) => row);
}

/** Makes the job that runs a plan: at the start of a case, and again after its savepoint. */
export type CreateJob = (plan: Plan, host: JobHost) => TestJob;

export function runCase(
  each: GoldenCase,
  file: (name: string) => readonly InputItem[],
  createJob: CreateJob = (plan, host) => plan.createJob(host),
): Answer {
  const settings = new Map(Object.entries({ "table.local-time-zone": "UTC", ...each.config }));
  settings.set("execution.runtime-mode", each.mode ?? "streaming");
  const results: GoldenAnswer[] = [];
  try {
    const session = new TestSession(settings);
    for (const text of each.setup) session.run(text);
    for (const text of each.statements ?? [each.query!])
      for (const statement of parseScript(text))
        runStatement(session, statement, each, inputOf(each, file), results, createJob);
    return { results, error: null };
  } catch (error) {
    if (error instanceof RowError) return { results, error: { stage: "run", message: error.message, cause: error } };
    if (!(error instanceof SqlError)) throw error;
    const { at, message, stage } = error;
    return { results, error: { stage, message, at, cause: error } };
  }
}

function runStatement(
  session: TestSession,
  statement: Statement,
  each: GoldenCase,
  input: readonly (readonly [string, InputItem])[],
  results: GoldenAnswer[],
  createJob: CreateJob,
): void {
  const { context } = session;
  const { isStreaming } = context.settings;
  const outputs: Output[] = [];
  if (statement.kind === "query") {
    const columns = describeQuery(statement.query, context);
    const schema = columns.map((column) => [column.name, shownTypeText(column)] as const);
    const at = results.push({ schema }) - 1;
    const plan = planQuery(statement.query, context);
    results[at] = { schema, plan: plan.explain() };
    const output = new Output(
      columns.map(({ type }) => type),
      null,
    );
    try {
      runPlan(session, (host) => createJob(plan, host), [output], input, each);
    } finally {
      results[at] = { ...results[at], ...output.rows(isStreaming, each.ordered ?? false) };
    }
    return;
  }
  const inserts =
    statement.kind === "insert" ? [statement] : statement.kind === "statementSet" ? statement.inserts : [];
  const plan = planInserts(inserts, context);
  const names = inserts.map(({ target }) => {
    const { table } = context.tables.find(target.path)!;
    const columns = table.columns.filter(
      (column) => column.computed === undefined && column.metadata?.virtual !== true,
    );
    const key = (table.kind === "table" && table.primaryKey?.columns) || undefined;
    const places = key?.map((name) => columns.findIndex((column) => column.name === name)) ?? null;
    outputs.push(
      new Output(
        columns.map(({ type }) => type),
        places,
      ),
    );
    return target.path.at(-1)!;
  });
  const at = results.push({ plan: plan.explain() }) - 1;
  try {
    runPlan(session, (host) => createJob(plan, host), outputs, input, each);
  } finally {
    const sinks = Object.fromEntries(outputs.map((output, index) => [names[index]!, output.rows(isStreaming, false)]));
    results[at] = { ...results[at], sinks };
  }
}

function runPlan(
  session: TestSession,
  create: (host: JobHost) => TestJob,
  outputs: readonly Output[],
  input: readonly (readonly [string, InputItem])[],
  { checkpoints, restoreAt }: Pick<GoldenCase, "checkpoints" | "restoreAt">,
): void {
  session.contents.clear();
  const openStore = checkpoints?.newStore?.();
  let store = openStore?.() ?? new MemoryStore();
  const marks = new Map<string, SplitMark>();
  const idleTables = new Set<string>();
  // The recorded savepoints are Flink's, which have no watermarks of splits.
  const begin = () => {
    const begun = open(session, create, outputs, checkpoints === undefined ? new Map() : marks);
    for (const operator of checkpoints?.isOnDisk ? begun.job.operators! : []) {
      operator.backlog.all = backlogs;
      operator.inlineCountMax = 1;
    }
    return begun;
  };
  const backlogs = new Backlogs(1);
  const catchUp = (): void => {
    for (evictAll(running.job, scratch); !backlogs.isEmpty; evictAll(running.job, scratch)) backlogs.resumeNext();
  };
  const scratch = new ScratchStore(new MemoryStore(), valueForms);
  let running = begin();
  for (const output of outputs) output.item = running.sources.size === 0 ? null : 0;
  running.job.start();
  for (const [index, [table, item]] of input.entries()) {
    if (checkpoints?.isOnDisk) catchUp();
    if (index === restoreAt || checkpoints?.restarts) running.job.snapshot(store);
    if (index === restoreAt || checkpoints?.restarts) {
      store.commit();
      store = openStore?.() ?? store;
      running = begin();
      running.job.restore(store);
      if (checkpoints !== undefined) {
        for (const idle of idleTables) running.sources.get(idle)?.split.onIdle(true);
        running.job.onClock();
      }
      if (checkpoints?.isOnDisk) catchUp();
    }
    if (item[0] === "idle") idleTables.add(table);
    else if (item[0] === "active") idleTables.delete(table);
    for (const output of outputs) output.item = index;
    if (item[0] === "sleep") {
      session.now += item[1] as number;
      running.job.onClock();
    } else takeItem(session, running.sources.get(table), table, item);
  }
  for (const output of outputs) output.item = null;
  for (const { source, split } of running.sources.values()) {
    split.onWatermark(endOfInput);
    source.end();
  }
  if (checkpoints?.isOnDisk) catchUp();
}

export function evictAll({ operators }: TestJob, scratch: ScratchStore): void {
  sendHeldBack(operators!);
  for (const { backlog, tables } of operators!)
    for (const table of tables)
      if (table.isEvictable && (table.isNeverHeld || !backlog.isInMiddle)) Array.from(table.evict(scratch));
}

/** `marks` has the watermark of each table from the job before. */
function open(
  session: TestSession,
  create: (host: JobHost) => TestJob,
  outputs: readonly Output[],
  marks: Map<string, SplitMark>,
) {
  const job = create({ now: () => session.now, random: () => 0.5, openLookUp: session.openLookUp });
  for (const [sink, { connect }] of job.sinks.entries()) connect(outputs[sink]!);
  const sources = new Map(
    job.sources.map((source): [string, OpenSource] => {
      const [, , name] = source.table.path;
      if (!marks.has(name)) marks.set(name, { time: Number.NEGATIVE_INFINITY });
      return [name, { source, split: source.openSplit(marks.get(name)) }];
    }),
  );
  return { job, sources };
}

interface OpenSource {
  readonly source: PlannedSource;
  readonly split: RowInput;
}

function takeItem(
  session: TestSession,
  open: OpenSource | undefined,
  name: string,
  [kind, ...values]: InputItem,
): void {
  if (kind === "W") return open?.split.onWatermark(values[0] as number);
  if (kind === "idle" || kind === "active") return open?.split.onIdle(kind === "idle");
  const found = session.context.tables.find([name]);
  if (found === null || found.table.kind === "view") return;
  const { columns } = connectedTable(found.path, found.table);
  const row = columns.map(({ type }, index) => fromPlainJson(withoutZone(values[index]!, type), type));
  const number = kindNames.indexOf(kind) as RowKind;
  if (found.table.options.get("lookup") === "true") session.change(name, !isRemoval(number), row);
  open?.split.onRow(
    number,
    open.source.columns.map((place) => row[place]!),
  );
}

/** Some TIMESTAMP_LTZ values are recorded with a `T` between the date and the time, others with a space. Returns them with a space. */
function withoutZone(json: PlainJson, { kind }: SqlType): PlainJson {
  return kind === "TIMESTAMP_LTZ" && typeof json === "string" ? json.replace("T", " ") : json;
}
