// Runs each step with state over a few very large groups. The judge is the same query with whole groups in memory,
// which the recorded cases compare with Flink.
import { seededRandom, sum } from "@blumfeld/core/base";
import { MemoryStore } from "@blumfeld/state";
import { describe, expect, test } from "vitest";
import { Backlogs, endOfInput, type Row, type RowKind, rowKinds, ScratchStore } from "../operators/index.ts";
import { stateChangeBlocks } from "../operators/state/operator-states.ts";
import { parseScript } from "../syntax/index.ts";
import type { StatementOf } from "../syntax/statements.ts";
import { valueForms } from "./build/object-forms.ts";
import { planQuery } from "./index.ts";
import { evictAll } from "./test-support/run-case.ts";
import { TestSession } from "./test-support/test-session.ts";

const rowCount = 2400;
const columns = "k INT, v INT, ms INT";
const setup = [
  `CREATE TABLE events (${columns}, ts AS TO_TIMESTAMP_LTZ(ms, 3), p AS PROCTIME(),
    WATERMARK FOR ts AS ts - INTERVAL '2' SECOND) WITH ('connector' = 'golden')`,
  `CREATE TABLE changes (${columns}) WITH ('connector' = 'golden', 'changelog' = 'I,UB,UA,D')`,
];
const windows = (kind: string, sizes: string): string => `${kind}(TABLE events, DESCRIPTOR(ts), ${sizes})`;
const tumble = windows("TUMBLE", "INTERVAL '5' SECOND");
const session = "SESSION(TABLE events PARTITION BY k, DESCRIPTOR(ts), INTERVAL '0.004' SECOND)";
const byWindow = (from: string, key: string): string =>
  `SELECT ${key}, window_end, COUNT(DISTINCT v), SUM(v), PERCENTILE(MOD(v, 30), 0.5) FROM ${from} GROUP BY ${key}, window_start, window_end`;
const steps = "INTERVAL '1' SECOND, INTERVAL '3' SECOND";

const overChanges = {
  aggregates: "SELECT k, COUNT(DISTINCT v), MIN(v), MAX(ms), FIRST_VALUE(v), LAST_VALUE(v) FROM changes GROUP BY k",
  summaries: `SELECT k, PERCENTILE(v, 0.3), BITMAP_BUILD_CARDINALITY_AGG(v),
    BITMAP_XOR_CARDINALITY_AGG(BITMAP_BUILD(ARRAY[MOD(v, 30)])) FROM changes GROUP BY k`,
  "Top-N": "SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY v) AS r FROM changes) WHERE r <= 3",
};
const overEvents = {
  TUMBLE: byWindow(tumble, "k"),
  HOP: byWindow(windows("HOP", steps), "k"),
  "HOP with many keys": byWindow(windows("HOP", steps), "v"),
  CUMULATE: byWindow(windows("CUMULATE", steps), "k"),
  "CUMULATE with many keys": byWindow(windows("CUMULATE", steps), "v"),
  "HOP with a list": byWindow(windows("HOP", steps), "k").replace(
    "COUNT(DISTINCT v)",
    "ARRAY_AGG(DISTINCT MOD(v, 25))",
  ),
  SESSION: byWindow(session, "k"),
  "one long session": byWindow(session.replace("0.004", "9"), "k"),
  "rows of sessions": `SELECT k, v, window_start, window_end FROM ${session}`,
  "Top-N of windows": `SELECT k, v, ms FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end
    ORDER BY v, ms) AS r FROM ${tumble}) WHERE r <= 5`,
  "window join": `SELECT a.ms, b.ms FROM (SELECT * FROM ${tumble}) a FULL JOIN (SELECT * FROM ${tumble} WHERE v < 3) b
    ON a.window_start = b.window_start AND a.window_end = b.window_end AND a.v > b.v + 890`,
  "interval join": `SELECT a.ms, b.ms FROM events a FULL JOIN events b
    ON NULLIF(a.k, 1) = b.k AND a.v > b.v AND b.ts BETWEEN a.ts - INTERVAL '0.003' SECOND AND a.ts`,
  "temporal join": `SELECT a.ms, b.v FROM events a JOIN latest FOR SYSTEM_TIME AS OF a.ts b ON a.k = b.k`,
  "OVER of rows": "SELECT ms, MIN(v) OVER (PARTITION BY k ORDER BY ts ROWS 400 PRECEDING) FROM events",
  "OVER of a range": `SELECT ms, COUNT(DISTINCT v) OVER (PARTITION BY k ORDER BY ts
    RANGE INTERVAL '1' SECOND PRECEDING) FROM events`,
  "OVER by arrival": "SELECT ms, MAX(v) OVER (PARTITION BY k ORDER BY p ROWS 400 PRECEDING) FROM events",
  pattern: `SELECT * FROM events MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES A.ms AS a, C.ms AS c
    PATTERN (A B C) WITHIN INTERVAL '0.006' SECOND DEFINE B AS B.v > A.v, C AS C.v > B.v)`,
  sort: "SELECT ms, v FROM events ORDER BY ts, v",
};
const latest = `CREATE VIEW latest AS SELECT k, v, ts FROM
  (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY ts DESC) AS r FROM events) WHERE r = 1`;

type Change = readonly [RowKind, Row];

/** The times are slightly out of order, but no row is late. Most deletions hit the oldest rows. */
function changesOf(hasDeletes: boolean): Change[] {
  const random = seededRandom(7);
  const present: Row[] = [];
  const changes: Change[] = [];
  for (let at = 0; at < rowCount; at++) {
    present.push([random.below(2), random.below(900), 2 * at + random.below(9)]);
    changes.push([rowKinds.insert, present.at(-1)!]);
  }
  while (hasDeletes && present.length > 0) {
    changes.push([rowKinds.delete, present.splice(random.below(2) * random.below(present.length), 1)[0]!]);
    if (random.below(3) > 0) continue;
    present.push([random.below(2), random.below(900), random.below(rowCount)]);
    changes.push([rowKinds.insert, present.at(-1)!]);
  }
  return changes;
}

class Run {
  readonly sent: string[] = [];
  readonly #plan;
  readonly #inlineCountMax: number;
  readonly #store = new MemoryStore();
  readonly #scratch = new ScratchStore(new MemoryStore(), valueForms);
  readonly #backlogs = new Backlogs(300);
  readonly #mark = { time: Number.NEGATIVE_INFINITY };
  #job;
  #split;

  constructor(query: string, inlineCountMax: number) {
    const session = new TestSession(new Map([["table.local-time-zone", "UTC"]]));
    for (const statement of [...setup, latest]) session.run(statement);
    this.#plan = planQuery((parseScript(query)[0] as StatementOf<"query">).query, session.context);
    this.#inlineCountMax = inlineCountMax;
    this.#job = this.#open();
    this.#split = this.#job.sources[0]!.openSplit(this.#mark);
    this.#job.start();
  }

  /** Without the records of the operators' watermarks. */
  get recordCount(): number {
    return sum(this.#job.operators, ({ tables }) => sum(tables.slice(1), ({ count }) => count));
  }

  give([kind, row]: Change): void {
    this.#split.onRow(
      kind,
      this.#job.sources[0]!.columns.map((place) => row[place]),
    );
  }

  catchUp(evicts: boolean): void {
    for (; !this.#backlogs.isEmpty; this.#backlogs.resumeNext()) if (evicts) this.evict();
  }

  evict(): void {
    evictAll(this.#job, this.#scratch);
  }

  checkpointBytes(): number {
    return sum([...stateChangeBlocks(this.#job.operators, valueForms)], ({ length }) => length);
  }

  restart(): void {
    this.#job.snapshot(this.#store);
    this.#store.commit();
    this.#job = this.#open();
    this.#split = this.#job.sources[0]!.openSplit(this.#mark);
    this.#job.restore(this.#store);
  }

  end(): void {
    this.#split.onWatermark(endOfInput);
    this.#job.sources[0]!.end();
  }

  #open() {
    const job = this.#plan.createJob({ now: () => 0, random: () => 0.5, openLookUp: () => () => {} });
    const onRow = (kind: RowKind, row: Row): void => void this.sent.push(`${kind} ${row.join()}`);
    job.sinks[0]!.connect({ onRow, onWatermark() {}, onIdle() {} });
    for (const operator of job.operators) {
      operator.inlineCountMax = this.#inlineCountMax;
      operator.backlog.all = this.#backlogs;
    }
    return job;
  }
}

function finished(query: string, changes: readonly Change[], isDisturbed: boolean): Run {
  const run = new Run(query, isDisturbed ? 20 : Number.POSITIVE_INFINITY);
  for (const [at, change] of changes.entries()) {
    run.give(change);
    run.catchUp(isDisturbed);
    if (isDisturbed && at % 1300 === 900) run.restart();
    if (isDisturbed && at % 550 === 549) run.evict();
  }
  run.end();
  run.catchUp(isDisturbed);
  return run;
}

const cases = [
  ...Object.entries(overChanges).map(([name, query]) => [name, query, changesOf(true)] as const),
  ...Object.entries(overEvents).map(([name, query]) => [name, query, changesOf(false)] as const),
];

describe.each(cases)("%s", (name, query, changes) => {
  test("evictions and restarts change no result, and leave no record behind", () => {
    const plain = finished(query, changes, false);
    const disturbed = finished(query, changes, true);
    expect(plain.sent.length).toBeGreaterThan(1);
    // The results of different keys have no fixed order.
    if (name in overEvents && name !== "sort") for (const { sent } of [plain, disturbed]) sent.sort();
    expect(disturbed.sent.join("\n")).toBe(plain.sent.join("\n"));
    if (!/^OVER (of rows|by arrival)/.test(name)) expect(disturbed.recordCount).toBe(plain.recordCount);
  });

  test("the checkpoint after one row does not have the row's whole group", () => {
    const run = new Run(query, 20);
    run.give(changes[900]!);
    run.checkpointBytes();
    for (const change of changes.slice(0, 900)) {
      run.give(change);
      run.catchUp(false);
    }
    run.checkpointBytes();
    run.give(changes[900]!);
    expect(run.checkpointBytes()).toBeLessThan(1000);
  });
});

test.each(["BITMAP_CARDINALITY(BITMAP_BUILD_AGG(v))", "BITMAP_OR_CARDINALITY_AGG(BITMAP_BUILD(ARRAY[v]))"])(
  "%s needs its whole group, which therefore stays one record",
  (call) => {
    const run = new Run(`SELECT k, ${call} FROM changes GROUP BY k`, 20);
    for (const change of changesOf(false).slice(0, 200)) {
      run.give(change);
      run.checkpointBytes();
      run.catchUp(false);
    }
    expect(run.recordCount).toBe(2);
  },
);
