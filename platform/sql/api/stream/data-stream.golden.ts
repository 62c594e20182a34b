// Computes queries that were recorded with Flink SQL, but with data streams instead of SQL. Windows and joins by time must give the rows that Flink gave, also
// when rows are late.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { afterAll, expect, test } from "vitest";
import type { GoldenCase } from "../../plan/test-support/golden-case.ts";
import {
  type DataStream,
  EventTimeSessionWindows,
  SlidingEventTimeWindows,
  StreamExecutionEnvironment,
  TumblingEventTimeWindows,
  WatermarkStrategy,
  type WindowAssigner,
} from "./index.ts";

const file = "sql/tables.jsonl";
const cases = goldenObjects<GoldenCase>(file);
const env = StreamExecutionEnvironment.create();
afterAll(() => env.close());

type Values = readonly unknown[];

const timeOf = (value: unknown): number => Date.parse(`${value}Z`);
const timeText = (ms: number): string => new Date(ms).toISOString().replace("T", " ").slice(0, -1);
const seconds = (text: string): number => Number(text) * 1000;

/**
 * Makes a stream of a recorded table's rows, whose last column is the event time. `lateMs`: how far the table's watermark is behind the highest event time.
 * `forBoundedOutOfOrderness` adds one millisecond to the delay that it gets, so it gets one millisecond less here.
 */
const rowsOf = (items: GoldenCase["sources"][string], lateMs: number): DataStream<Values> =>
  env
    .fromCollection<Values>((items as readonly Values[]).map(([, ...values]) => values))
    .assignTimestampsAndWatermarks(
      WatermarkStrategy.forBoundedOutOfOrderness<Values>(lateMs - 1).withTimestampAssigner((row) => timeOf(row.at(-1))),
    );

async function sorted(stream: DataStream<Values>): Promise<Values[]> {
  const rows: Values[] = [];
  for await (const row of stream.executeAndCollect()) rows.push(row);
  return rows.sort((one, other) => (JSON.stringify(one) < JSON.stringify(other) ? -1 : 1));
}

const windowQuery =
  /FROM (TUMBLE|HOP|SESSION)\(TABLE t, DESCRIPTOR\(ts\), INTERVAL '(\d+)' SECOND(?:, INTERVAL '(\d+)' SECOND)?\) GROUP BY (b, )?window_start, window_end$/;

function windowsOf([, kind, first, second]: readonly (string | undefined)[]): WindowAssigner {
  if (kind === "SESSION") return EventTimeSessionWindows.withGap(seconds(first!));
  if (kind === "HOP") return SlidingEventTimeWindows.of(seconds(second!), seconds(first!));
  return TumblingEventTimeWindows.of(seconds(first!), seconds(second ?? "0"));
}

/** The columns that this test can compute for a window. Recorded queries with other columns are skipped. */
const computed = new Set(["b", "window_start", "window_end", "c", "s"]);

const windowCases = cases.filter(({ error, fault, mode = "streaming", query, schema = [], setup, sources }) => {
  const found = windowQuery.exec(query ?? "");
  // This test skips recorded queries that group session windows by the column `b`, because a stream cannot compute the same. Their SQL builds each session
  // from the rows of all values of `b`, whereas a stream that is keyed by `b` builds separate sessions for each value.
  if (found === null || (found[1] === "SESSION" && found[4] !== undefined)) return false;
  const rows = (sources.t ?? []) as readonly Values[];
  return (
    setup[0]!.includes("WATERMARK FOR ts AS ts - INTERVAL '1' SECOND) WITH ('connector' = 'rows')") &&
    [error, fault].every((each) => each === undefined) &&
    mode === "streaming" &&
    schema.every(([name]) => computed.has(name)) &&
    rows.length > 0 &&
    rows.every(([kind, ...row]) => kind === "+I" && !row.includes(null))
  );
});

test.skipIf(missingGolden(file)).each(windowCases)("$id $query", async ({ query, schema, sources, table }) => {
  const found = windowQuery.exec(query!)!;
  const names = schema!.map(([name]) => name);
  const windows = rowsOf(sources.t!, 1000)
    .keyBy(([, b]) => (found[4] === undefined ? null : b))
    .window(windowsOf(found));
  const results = windows.process<Values>({
    process(b, { window }, rows, out) {
      const values: Readonly<Record<string, unknown>> = {
        b,
        window_start: timeText(window.start),
        window_end: timeText(window.end),
        c: String(rows.length),
        s: rows.reduce((sum, [a]) => sum + (a as number), 0),
      };
      out.collect(names.map((name) => values[name]));
    },
  });
  expect(await sorted(results)).toEqual(table);
});

test.skipIf(missingGolden(file))("there are windows of all kinds", () => {
  expect(new Set(windowCases.map(({ query }) => windowQuery.exec(query!)![1])).size).toBe(3);
});

test.skipIf(missingGolden(file))("streams are joined by time as tables are", async () => {
  const { sources, table } = cases.find(({ id }) => id === "F17-003")!;
  const [left, right] = [sources.l!, sources.r!].map((items) => rowsOf(items, 60_000).keyBy(([a]) => a));
  const joined = left!.intervalJoin(right!).between(-1000, 2000);
  const results = joined.process<Values>(([a, b], [, c], out) => out.collect([a, b, c]));
  expect(await sorted(results)).toEqual(table);
});
