// Tests the DataStream API as a program uses it.
import { afterAll, expect, test } from "vitest";
import { sql } from "../../functions/user/index.ts";
import {
  CountEvictor,
  CountTrigger,
  type DataStream,
  EventTimeSessionWindows,
  listState,
  mapState,
  outputTag,
  reducingState,
  SlidingEventTimeWindows,
  StreamExecutionEnvironment,
  StreamTableEnvironment,
  TumblingEventTimeWindows,
  valueState,
  WatermarkStrategy,
} from "./index.ts";

const env = StreamExecutionEnvironment.create();
afterAll(() => env.close());

async function all<T>(stream: DataStream<T>): Promise<T[]> {
  const elements: T[] = [];
  for await (const element of stream.executeAndCollect()) elements.push(element);
  return elements;
}

interface Event {
  readonly key: string;
  readonly at: number;
}

/** Makes a stream of events from texts such as "a 10": a key and an event time. Each event with a new highest time moves the watermark at once. */
const events = (...texts: string[]): DataStream<Event> =>
  env
    .fromElements(...texts)
    .map((text): Event => ({ key: text.split(" ")[0]!, at: Number(text.split(" ")[1]) }))
    .assignTimestampsAndWatermarks(
      WatermarkStrategy.forMonotonousTimestamps<Event>().withTimestampAssigner(({ at }) => at),
    );

const times = (found: readonly Event[]): string => found.map(({ at }) => at).join(" ");

test("elements are changed, left out, united and reduced", async () => {
  const words = env.fromElements("to be", "or not").union(env.fromElements("to be"));
  const counts = words
    .flatMap((line) => line.split(" "))
    .filter((word) => word !== "or")
    .map((word) => ({ word, count: 1 }))
    .keyBy(({ word }) => word)
    .reduce((one, other) => ({ word: one.word, count: one.count + other.count }));
  const last = new Map((await all(counts)).map(({ count, word }) => [word, count]));
  expect(last).toEqual(
    new Map([
      ["to", 2],
      ["be", 2],
      ["not", 1],
    ]),
  );
});

test("windows fire when the watermark passes their end, and again for elements that are late but allowed", async () => {
  const late = outputTag<Event>("late");
  const windows = events("a 1", "b 5", "a 9", "a 12", "a 3", "a 25", "a 4", "b 26")
    .keyBy(({ key }) => key)
    .window(TumblingEventTimeWindows.of(10))
    .allowedLateness(10)
    .sideOutputLateData(late)
    .process<string>({
      process: (key, { window }, found, out) => out.collect(`${key} ${window.start}-${window.end}: ${times(found)}`),
    });
  const results = windows.union(windows.getSideOutput(late).map(({ at, key }) => `late ${key} ${at}`));
  expect(await all(results)).toEqual([
    "a 0-10: 1 9",
    "b 0-10: 5",
    "a 0-10: 1 9 3",
    "a 10-20: 12",
    "late a 4",
    "a 20-30: 25",
    "b 20-30: 26",
  ]);
});

test("sessions become one when an element connects them", async () => {
  const sessions = env
    .fromElements(1, 9, 30, 5)
    .assignTimestampsAndWatermarks(
      WatermarkStrategy.forBoundedOutOfOrderness<number>(100).withTimestampAssigner((at) => at),
    )
    .windowAll(EventTimeSessionWindows.withGap(5));
  const counted = sessions.aggregate(
    {
      createAccumulator: () => 0,
      add: (_value, count) => count + 1,
      getResult: (count) => count,
      merge: (one, other) => one + other,
    },
    { process: (_key, { window }, [count], out) => out.collect([window.start, window.end, count]) },
  );
  expect(await all(counted)).toEqual([
    [1, 14, 3],
    [30, 35, 1],
  ]);
  expect(() => sessions.trigger({ ...CountTrigger.of(2), onMerge: undefined as never })).toThrow("no method onMerge");
});

test("windows slide, count, and leave elements out", async () => {
  const keyed = events("a 1", "a 7", "a 12").keyBy(({ key }) => key);
  const sums = keyed.window(SlidingEventTimeWindows.of(10, 5)).reduce((one, { at, key }) => ({ key, at: one.at + at }));
  expect((await all(sums)).map(({ at }) => at)).toEqual([1, 8, 19, 12]);
  const lasts = keyed
    .countWindow(2, 1)
    .process<string>({ process: (_key, _context, found, out) => out.collect(times(found)) });
  expect(await all(lasts)).toEqual(["1", "1 7", "7 12"]);
  expect(
    await all(keyed.countWindow(2).process<string>({ process: (_k, _c, found, out) => out.collect(times(found)) })),
  ).toEqual(["1 7"]);
  const evicted = keyed.window(TumblingEventTimeWindows.of(100)).evictor(CountEvictor.of(1));
  expect(await all(evicted.process<string>({ process: (_k, _c, found, out) => out.collect(times(found)) }))).toEqual([
    "12",
  ]);
});

test("functions keep state for each key, set timers, and have side outputs", async () => {
  const odd = outputTag<string>("odd");
  const seen = valueState<number>("seen");
  const list = listState<number>("times");
  const sum = reducingState<number>("sum", (one, other) => one + other);
  const byTens = mapState<number, number>("tens");
  const processed = events("a 1", "b 2", "a 13", "a 14", "b 40")
    .keyBy(({ key }) => key)
    .process<string>({
      processElement({ at, key }, context, out) {
        const count = (context.getState(seen).value() ?? 0) + 1;
        context.getState(seen).update(count);
        context.getState(list).add(at);
        context.getState(sum).add(at);
        context.getState(byTens).put(Math.floor(at / 10), at);
        if (count === 1) context.timerService.registerEventTimeTimer(at + 19);
        if (at % 2 === 1) context.output(odd, `${key} ${at}`);
        else out.collect(`${context.currentKey} ${context.timestamp}: number ${count}`);
      },
      onTimer(time, context, out) {
        const tens = [...context.getState(byTens).entries()].map((entry) => entry.join("=")).join(",");
        out.collect(
          `${context.currentKey} at ${time}: ${context.getState(list).get().join("+")} = ${context.getState(sum).get()} (${tens})`,
        );
        context.getState(seen).clear();
      },
    });
  const results = await all(processed.union(processed.getSideOutput(odd)));
  expect(results).toEqual(
    [
      "b 2: number 1",
      "a 14: number 3",
      "b 40: number 2",
      "a at 20: 1+13+14 = 28 (0=1,1=14)",
      "b at 21: 2+40 = 42 (0=2,4=40)",
      "a 1",
      "a 13",
    ].sort((one, other) => results.indexOf(one) - results.indexOf(other)),
  );
  expect(results).toHaveLength(7);
  const endless = events("a 1")
    .keyBy(({ key }) => key)
    .process<never>({
      processElement: ({ at }, { timerService }) => timerService.registerEventTimeTimer(at),
      onTimer: (time, { timerService }) => timerService.registerEventTimeTimer(time + 1),
    });
  await expect(all(endless)).rejects.toThrow("each timer sets another one");
  const unknown = events("a 1")
    .keyBy(({ key }) => key)
    .process<never>({ processElement: (_value, { timerService }) => timerService.registerEventTimeTimer(Number.NaN) });
  await expect(all(unknown)).rejects.toThrow("a timer was set for the time NaN");
  await expect(all(events("a"))).rejects.toThrow("an element got the event time NaN");
  const stateless = events("a 1").process({ processElement: (_value, context) => void context.getState(seen) });
  await expect(all(stateless)).rejects.toThrow("call keyBy before process");
});

test("streams are joined by keys, windows and time, and connected", async () => {
  const left = events("a 1", "a 11", "b 12");
  const right = events("a 2", "b 3", "a 14");
  const joined = left
    .join(right)
    .where(({ key }) => key)
    .equalTo(({ key }) => key);
  expect(
    (await all(joined.window(TumblingEventTimeWindows.of(10)).apply((one, other) => `${one.at}+${other.at}`))).sort(),
  ).toEqual(["11+14", "1+2"].sort());
  const grouped = left
    .coGroup(right)
    .where(({ key }) => key)
    .equalTo(({ key }) => key);
  const pairs = grouped
    .window(TumblingEventTimeWindows.of(10))
    .apply((ones, others) => [`${times(ones)}|${times(others)}`]);
  expect((await all(pairs)).sort()).toEqual(["11|14", "12|", "1|2", "|3"].sort());
  const near = left
    .keyBy(({ key }) => key)
    .intervalJoin(right.keyBy(({ key }) => key))
    .between(-10, 3);
  const found = near.process<string>((one, other, out) => out.collect(`${one.at}+${other.at}`));
  expect((await all(found)).sort()).toEqual(["11+14", "11+2", "12+3", "1+2"].sort());
  const limit = mapState<string, number>("limit");
  const limits = env.fromElements(10).broadcast();
  const checked = events("a 1", "a 20")
    .connect(limits)
    .process<string>({
      processBroadcastElement: (value, context) => context.getBroadcastState(limit).put("limit", value),
      processElement: ({ at }, context, out) =>
        out.collect(typeof context.getBroadcastState(limit).get("limit") === "object" ? "early" : `${at}`),
    });
  expect(await all(checked)).toHaveLength(2);
});

test("asynchronous functions run side by side, in order or not, and are tried again", async () => {
  let endFirst = (): void => {};
  // The first call ends only after the last one has.
  const slowFirst = async (value: number) => {
    if (value === 1) await new Promise<void>((resolve) => (endFirst = resolve));
    if (value === 3) setImmediate(endFirst);
    return value;
  };
  const numbers = env.fromElements(1, 2, 3);
  expect(await all(numbers.asyncWait(slowFirst))).toEqual([1, 2, 3]);
  expect(await all(numbers.asyncWait(slowFirst, { isOrdered: false }))).toEqual([2, 3, 1]);
  let tries = 0;
  const flaky = async (value: number) => {
    if (tries++ < 2) throw new Error("not now");
    return value;
  };
  expect(await all(env.fromElements(7).asyncWait(flaky, { retries: { count: 2, delayMs: 1 } }))).toEqual([7]);
  await expect(all(env.fromElements(7).asyncWait(() => Promise.reject(new Error("never"))))).rejects.toThrow("never");
  await expect(all(env.fromElements(7).asyncWait(() => new Promise(() => {}), { timeoutMs: 20 }))).rejects.toThrow(
    "has not responded for 20 ms",
  );
});

test("streams are tables, and tables are streams", async () => {
  const tables = StreamTableEnvironment.of(env);
  const seen = tables.fromDataStream(events("a 1", "b 2", "a 11"), { key: sql.string }, { rowtime: "ts" });
  const counts = seen.groupBy("key").select((row) => ({ key: row.key, n: row.key.count() }));
  expect(() => tables.toDataStream(counts)).toThrow("toChangelogStream");
  const changes = tables.toChangelogStream(counts).map(({ kind, row }) => `${kind} ${row.key} ${row.n}`);
  expect(await all(changes)).toEqual(["+I a 1", "+I b 1", "-U a 1", "+U a 2"]);
  tables.createTemporaryView("seen", seen as never);
  const windows = tables.sqlQuery(
    "SELECT `key`, COUNT(*) AS n, window_time FROM TUMBLE(TABLE seen, DESCRIPTOR(ts), INTERVAL '0.010' SECOND) GROUP BY `key`, window_start, window_end, window_time",
  );
  const results = tables.toDataStream(windows).windowAll(TumblingEventTimeWindows.of(10));
  expect(await all(results.process<number>({ process: (_k, _c, found, out) => out.collect(found.length) }))).toEqual([
    2, 1,
  ]);
  const untimed = tables.fromDataStream(env.fromElements({ n: 1 }), { n: sql.int }, { rowtime: "ts" });
  await expect(untimed.execute().collect().next()).rejects.toThrow("call assignTimestampsAndWatermarks before");
  const rows: unknown[] = [];
  for await (const row of counts.execute().changes()) rows.push(row.kind);
  expect(rows).toEqual(["+I", "+I", "-U", "+U"]);
});
