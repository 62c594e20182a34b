// The records that GROUP BY and its windows write, worked out from ksqlDB's rules, and what they store on the way.
import { aggregateFunction, sql } from "@blumfeld/sql/functions";
import { describe, expect, it } from "vitest";
import { functionsWith } from "../../functions/index.ts";
import { MemoryServer } from "../../test-support/memory-server.ts";
import { asInKsqlDb, type Input, PlannedQuery, refusalOf, stream, table } from "../test-support/planned-query.ts";

const dayMs = 86_400_000;
const at = (...times: readonly number[]) => times.map((time): Input => ["l", 1, { a: time }, time]);

describe("an aggregate over a stream", () => {
  const inputs: Input[] = [
    ["l", 1, { a: 1, s: "x" }, 1],
    ["l", 1, null, 2],
    ["l", null, { a: 1, s: "x" }, 3],
    ["l", 1, { a: null, s: "x" }, 4],
    ["l", 2, { a: 5, s: null }, 5],
  ];

  it("by its key needs no repartition topic, and skips records without a key or a value", async () => {
    await using query = await PlannedQuery.of([stream("l")], "SELECT k, COUNT(*), COUNT(a), SUM(a) FROM l GROUP BY k");
    expect(await query.send(...inputs)).toEqual(["1 [1,1,1] @1", "1 [2,1,1] @4", "2 [1,1,5] @5"]);
    expect(query.repartitions).toEqual([]);
    expect(query.processorCount("MAPVALUES")).toBe(0);
    expect(query.plan.table).toMatchObject({ store: "Aggregate-Aggregate-Materialize", isPartitionedByHash: false });
  });

  it("by a value column logs the rows that belong to no group", async () => {
    await using query = await PlannedQuery.of([stream("l")], "SELECT s, COUNT(*), SUM(a) FROM l GROUP BY s");
    expect(await query.send(...inputs)).toEqual(['"x" [1,1] @1', '"x" [2,2] @3', '"x" [3,2] @4']);
    expect(query.logged).toEqual(["Aggregate.GroupBy skipped: The row belongs to no group, because L.S is null"]);
    expect(query.repartitions).toEqual(["Aggregate-GroupBy"]);
    expect(query.plan.table).toMatchObject({ isPartitionedByHash: true });
  });

  it("by several expressions skips a row if any of them is null", async () => {
    const select = "SELECT s, COUNT(*), a FROM l GROUP BY a, s";
    await using query = await PlannedQuery.of([stream("l")], select);
    expect(await query.send(...inputs)).toEqual(['{"A":1,"S":"x"} [1] @1', '{"A":1,"S":"x"} [2] @3']);
    expect(query.logged).toEqual([expect.stringContaining("L.A is null"), expect.stringContaining("L.S is null")]);
    expect(query.steps).toEqual(["> [ AGGREGATE ] COUNT(1) BY L.A, L.S", "  > [ SOURCE ] L"]);
  });

  it("counts a row whose argument fails, and logs that", async () => {
    await using query = await PlannedQuery.of([stream("l")], "SELECT k, COUNT(*), SUM(6 / a) FROM l GROUP BY k");
    expect(await query.send(...at(0, 2))).toEqual(["1 [1,0] @0", "1 [2,3] @2"]);
    expect(query.logged).toEqual([expect.stringMatching(/^Aggregate.Prepare changed: .*division by zero/)]);
  });

  it("sends a tombstone only for a group that HAVING had let pass", async () => {
    const select = "SELECT k, MAX(a) FROM l GROUP BY k HAVING COUNT(*) = 2";
    await using query = await PlannedQuery.of([stream("l")], select);
    expect(await query.send(...at(1, 2, 3, 4))).toEqual(["1 [2] @2", "1 deleted @3"]);
  });

  it("of a windowed source groups by the key without its window", async () => {
    const sources = [stream("l", "WINDOW_TYPE='SESSION'")];
    await using query = await PlannedQuery.of(sources, "SELECT k, COUNT(*) FROM l GROUP BY k");
    const sessions = [3, 4].map((end): Input => ["l", 1, {}, end, { start: 2, end, type: "session" }]);
    expect(await query.send(...sessions)).toEqual(["1 [1] @3", "1 [2] @4"]);
  });

  it("after an outer join has no group for the side that is missing", async () => {
    const select = "SELECT r.k, COUNT(*) FROM l LEFT JOIN r ON l.k = r.k GROUP BY r.k";
    await using query = await PlannedQuery.of([stream("l"), table("r")], select);
    expect(await query.send(["r", 2, {}], ["l", 1, {}], ["l", 2, {}])).toEqual(["2 [1] @0"]);
  });

  it("without GROUP BY has one group in a push query", async () => {
    await using server = await MemoryServer.with(stream("l"));
    for (const key of [1, null]) server.write("l", key, { a: 4 });
    const select = "SELECT COUNT(*), SUM(a) FROM l EMIT CHANGES LIMIT 2;";
    expect((await server.rows(select)).join(" ")).toBe("1,4 2,8");
    expect(JSON.stringify(await server.run(`EXPLAIN ${select}`))).toContain("SUM(L.A) BY nothing");
  });
});

describe("an aggregate over a table", () => {
  it("takes a row's old values back, and keeps a group that has lost its rows", async () => {
    const select = "SELECT s, COUNT(*), COUNT(a), SUM(a), COLLECT_LIST(a) FROM l GROUP BY s";
    await using query = await PlannedQuery.of([table("l")], select);
    const steps: [Input, string[]][] = [
      [["l", 1, { a: 5, s: "x" }], ['"x" [1,1,5,[5]] @0']],
      [["l", 2, { a: null, s: "x" }], ['"x" [2,1,5,[5,null]] @0']],
      [["l", 2, { a: 3, s: "x" }], ['"x" [2,2,8,[5,3]] @0']],
      [["l", null, { a: 3, s: "x" }], []],
      [
        ["l", 1, { a: null, s: "y" }],
        ['"x" [1,1,3,[3]] @0', '"y" [1,0,0,[null]] @0'],
      ],
      [["l", 1, null], ['"y" [0,0,0,[]] @0']],
      [["l", 2, { a: 3, s: null }], ['"x" [0,0,0,[]] @0']],
      [["l", 2, null], []],
    ];
    for (const [input, expected] of steps) expect(await query.send(input)).toEqual(expected);
  });

  it("by its key takes back a row that WHERE no longer lets pass", async () => {
    await using query = await PlannedQuery.of([table("l")], "SELECT k, SUM(a) FROM l WHERE a < 3 GROUP BY k");
    expect(await query.send(...at(1, 2, 3))).toEqual(["1 [1] @1", "1 [2] @2", "1 [0] @3"]);
  });
});

describe("windows", () => {
  const windowed = (window: string, emit = "", settings = {}) =>
    PlannedQuery.of([stream("l")], `SELECT k, COLLECT_LIST(a) FROM l WINDOW ${window} GROUP BY k ${emit}`, settings);

  it("tumble from 1970, exclude their end, and show their bounds", async () => {
    const select = "SELECT s, WINDOWEND AS e, COUNT(*), WINDOWSTART AS b FROM l WINDOW TUMBLING (SIZE 10 MILLISECONDS)";
    await using query = await PlannedQuery.of([stream("l")], `${select} GROUP BY s`);
    const results = await query.send(...[19, 20, 10].map((time): Input => ["l", null, { s: "x" }, time]));
    expect(results).toEqual(['"x" 10..20 [20,1,10] @19', '"x" 20..30 [30,1,20] @20', '"x" 10..20 [20,2,10] @19']);
    expect(query.engine.catalog.sources.get("OUT")!.window).toEqual({ type: "TUMBLING", sizeMs: 10 });
    expect(query.steps[0]).toBe("> [ AGGREGATE ] COUNT(1) BY L.S IN TUMBLING WINDOWS");
  });

  it("hop, and skip records without a value", async () => {
    await using query = await windowed("HOPPING (SIZE 10 MILLISECONDS, ADVANCE BY 4 MILLISECONDS)");
    const results = await query.send(...at(3), ["l", 1, null, 5], ...at(10));
    expect(results).toEqual(["1 0..10 [[3]] @3", "1 4..14 [[10]] @10", "1 8..18 [[10]] @10"]);
    expect(query.repartitions).toEqual([]);
  });

  it("merge sessions that a record connects, and delete the old ones", async () => {
    const select = "SELECT k, SUM(a), COLLECT_LIST(a) FROM l WINDOW SESSION (5 MILLISECONDS) GROUP BY k";
    await using query = await PlannedQuery.of([stream("l")], select);
    expect(await query.send(...at(10, 20, 26, 15))).toEqual([
      "1 10..10 [10,[10]] @10",
      "1 20..20 [20,[20]] @20",
      "1 26..26 [26,[26]] @26",
      "1 10..10 deleted @10",
      "1 20..20 deleted @20",
      "1 10..20 [45,[10,20,15]] @20",
    ]);
  });

  it.each([
    ["TUMBLING (SIZE 10 MILLISECONDS, GRACE PERIOD 5 MILLISECONDS)", 15],
    ["TUMBLING (SIZE 10 MILLISECONDS, GRACE PERIOD 0 MILLISECONDS)", 10],
    ["TUMBLING (SIZE 10 MILLISECONDS)", dayMs],
    ["TUMBLING (SIZE 2 DAYS)", 2 * dayMs],
    ["SESSION (10 MILLISECONDS, GRACE PERIOD 5 MILLISECONDS)", 16],
    ["SESSION (10 MILLISECONDS)", dayMs + 1],
  ])("%s take a record of the time 0 until %i", async (window, closeTime) => {
    await using query = await windowed(window);
    await query.send(["l", 9, {}, closeTime - 1]);
    expect(await query.send(["l", 1, {}, 0])).toHaveLength(1);
    await query.send(["l", 9, {}, closeTime]);
    expect(await query.send(["l", 2, {}, 0])).toEqual([]);
  });

  it.each([
    ["TUMBLING (SIZE 10 MILLISECONDS)", 10, "1 0..10 [[1,2]] @2"],
    ["TUMBLING (SIZE 10 MILLISECONDS, GRACE PERIOD 5 MILLISECONDS)", 15, "1 0..10 [[1,2]] @2"],
    ["SESSION (10 MILLISECONDS)", 13, "1 1..2 [[1,2]] @2"],
  ])("%s with EMIT FINAL are sent once, at %i", async (window, closeTime, expected) => {
    await using query = await windowed(window, "EMIT FINAL");
    expect(await query.send(...at(1, 2), ["l", 9, {}, closeTime - 1])).toEqual([]);
    expect(await query.send(["l", 9, {}, closeTime])).toContain(expected);
  });

  it.each([
    ["by default", {}, 1],
    ["not with an idle time of 0", { "blumfeld.ksql.emit.final.idle.ms": "0" }, 0],
    ["not before the idle time", { "blumfeld.ksql.emit.final.idle.ms": "60000" }, 0],
    ["not in ksqlDB", asInKsqlDb, 0],
  ])("close by the wall clock %s", async (_, settings, count) => {
    await using query = await windowed("TUMBLING (SIZE 10 MILLISECONDS)", "EMIT FINAL", settings);
    await query.send(...at(1));
    for (let step = 0; step < 3; step++) query.engine.queries.all[0]!.driver.advanceWallClock(10_000);
    // A record without a value moves no time, and collects what has been written.
    expect(await query.send(["l", 1, null])).toHaveLength(count);
  });

  it.each([
    ["", 15],
    ["RETENTION 1 SECOND,", 1000],
  ])("are stored for as long as %s their grace period needs", async (retention, retentionMs) => {
    await using query = await windowed(`TUMBLING (SIZE 10 MILLISECONDS, ${retention} GRACE PERIOD 5 MILLISECONDS)`);
    expect([...query.topology.definition.stores.values()]).toMatchObject([{ retentionMs }]);
  });

  it.each([
    ["TUMBLING (SIZE 0 SECONDS)", "must advance by at least 1 ms"],
    ["SESSION (0 SECONDS)", "must advance by at least 1 ms"],
    ["HOPPING (SIZE 1 SECOND, ADVANCE BY 0 SECONDS)", "must advance by at least 1 ms"],
    ["HOPPING (SIZE 1 SECOND, ADVANCE BY 1001 MILLISECONDS)", "at most by its size"],
    ["HOPPING (SIZE 200 SECONDS, ADVANCE BY 2 MILLISECONDS)", "accepted"],
    ["HOPPING (SIZE 200001 MILLISECONDS, ADVANCE BY 2 MILLISECONDS)", "100001 windows: the limit is 100000"],
    ["TUMBLING (SIZE 3 SECONDS, RETENTION 5 SECONDS, GRACE PERIOD 2 SECONDS)", "accepted"],
    ["TUMBLING (SIZE 3 SECONDS, RETENTION 4999 MILLISECONDS, GRACE PERIOD 2 SECONDS)", "need 5000 ms"],
  ])("%s: %s", async (window, message) => {
    expect(await refusalOf([stream("l")], `SELECT k, COUNT(*) FROM l WINDOW ${window} GROUP BY k`)).toContain(message);
  });
});

describe("the internal topics", () => {
  it("have the names of the grouped columns, the arguments, and the states", async () => {
    const sources = [stream("l", "", "k INT KEY, a INT, p STRUCT<a INT, b INT>")];
    const keys = "a, p->b, a + 1, p->a";
    await using query = await PlannedQuery.of(sources, `SELECT ${keys} AS pa, AVG(k), MAX(a) FROM l GROUP BY ${keys}`);
    await query.send(["l", 7, { a: 1, p: { a: 4, b: 5 } }]);
    const key = '{"A":1,"B":5,"KSQL_COL_2":2,"A_3":4}';
    expect(query.written("Aggregate-GroupBy-repartition")).toEqual([
      `${key} {"KSQL_INTERNAL_COL_0":7,"KSQL_INTERNAL_COL_1":1}`,
    ]);
    expect(query.written("Aggregate-Aggregate-Materialize-changelog")).toEqual([
      `${key} {"KSQL_AGG_VARIABLE_0":{"SUM":7,"COUNT":1},"KSQL_AGG_VARIABLE_1":1}`,
    ]);
  });

  it.each([
    ["JSON, which keeps an empty string", {}, '1 {"KSQL_AGG_VARIABLE_0":1,"KSQL_AGG_VARIABLE_1":5}'],
    ["the source's format in ksqlDB", asInKsqlDb, "1 1,5"],
  ])("of a DELIMITED source have %s", async (_, settings, expected) => {
    const sources = [stream("l", "VALUE_FORMAT='DELIMITED'")];
    await using query = await PlannedQuery.of(sources, "SELECT k, COUNT(*), SUM(a) FROM l GROUP BY k", settings);
    await query.send(["l", 1, "5,x"]);
    expect(query.written("Materialize-changelog")).toEqual([expected]);
  });
});

describe("refusals", () => {
  const product = aggregateFunction({
    takes: [sql.int],
    state: sql.int,
    returns: sql.int,
    create: () => 1,
    add: (state, value) => state * value,
    result: (state) => state,
  });
  const functions = functionsWith([{ product }]);
  const delimited = stream("l", "VALUE_FORMAT='DELIMITED'");
  const kafka = stream("l", "VALUE_FORMAT='KAFKA'", "k INT KEY, a INT");

  it.each([
    ["COUNT(*), MAX(a) FROM l", table("l"), {}, "MAX(L.A) cannot remove a row's old value"],
    ["COUNT(*) FROM l WINDOW TUMBLING (SIZE 1 DAY)", table("l"), {}, "WINDOW works only on streams"],
    ["COUNT(*), PRODUCT(a) FROM l WINDOW SESSION (1 DAY)", stream("l"), {}, "Sessions merge, and PRODUCT cannot"],
    ["PRODUCT(a) FROM l WINDOW TUMBLING (SIZE 1 DAY)", stream("l"), {}, "accepted"],
    ["AVG(a) FROM l", delimited, asInKsqlDb, "whose state the format DELIMITED cannot hold"],
    ["AVG(a) FROM l", delimited, {}, "accepted"],
    ["SUM(a) FROM l", kafka, asInKsqlDb, "GROUP BY on values in the format KAFKA"],
    ["SUM(a) FROM l", kafka, {}, "accepted"],
  ])("of %s", async (rest, source, settings, message) => {
    expect(await refusalOf([source], `SELECT k, ${rest} GROUP BY k`, settings, functions)).toContain(message);
  });
});
