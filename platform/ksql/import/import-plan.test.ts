// What an import plans for histories of commands, on a cluster that is only a description.
import { describe, expect, it } from "vitest";
import { Catalog } from "../catalog/catalog.ts";
import { builtInFunctions } from "../functions/index.ts";
import { planImport } from "./import-plan.ts";
import type { OldCluster } from "./old-cluster.ts";
import { oldCommandOf } from "./old-commands.ts";
import { creation, type OldValue, oldValue, queryPlan } from "./test-support/old-commands.ts";

const group = "_confluent-ksql-s_query_CTAS_T_2";
const changelog = `${group}-Aggregate-Aggregate-Materialize-changelog`;
const repartition = `${group}-Aggregate-GroupBy-repartition`;

interface Scene {
  readonly topics?: readonly string[];
  /** The log start offset of the source. The group has committed offset 5. */
  readonly start?: number;
  readonly hasPending?: boolean;
  readonly skipped?: readonly string[];
}

function planOf(
  values: readonly OldValue[],
  { hasPending = false, skipped = [], start = 0, topics = [changelog, repartition] }: Scene = {},
) {
  const cluster: OldCluster = {
    topics: new Map(["_confluent-ksql-s__command_topic", "a", "b", "t", ...topics].map((name) => [name, 1])),
    groups: new Set(topics.length > 0 ? [group] : []),
    commands: async () => values.map((value, offset) => oldCommandOf(offset, Buffer.from(oldValue(value)))),
    memberCount: async () => 0,
    committed: async () => [{ topic: "a", partition: 0, offset: 5 }],
    starts: async (topic) => [{ topic, partition: 0, offset: start }],
    hasRecords: async () => hasPending,
  };
  const context = {
    serviceId: "s_",
    functions: builtInFunctions,
    registry: null,
    catalog: Catalog.empty,
    replayed: [],
  };
  return planImport({ ...context, cluster, skipped });
}

const a = {
  statement: "CREATE STREAM A (N INT) WITH (KAFKA_TOPIC='a', VALUE_FORMAT='JSON');",
  ddl: creation("Stream", "A", "`N` INTEGER"),
};
const wider = {
  statement: "CREATE OR REPLACE STREAM A (N INT, M INT) WITH (KAFKA_TOPIC='a', VALUE_FORMAT='JSON');",
  ddl: creation("Stream", "A", "`N` INTEGER, `M` INTEGER", { orReplace: true }),
};
const b = {
  statement: "CREATE STREAM B WITH (KAFKA_TOPIC='b') AS SELECT * FROM A;",
  ddl: creation("Stream", "B", "`N` INTEGER"),
  query: queryPlan("CSAS_B_1", ["A"], "B"),
};
const drop = (sourceName: string) => ({
  statement: `DROP STREAM ${sourceName};`,
  ddl: { "@type": "dropSourceV1", sourceName },
});
const steps = (groupBy = "streamGroupByV2", aggregationFunctions = ["COUNT(ROWTIME)"]) => [
  groupBy,
  { "@type": "streamAggregateV1", aggregationFunctions },
];
const count = (plan = steps(), more = {}) => ({
  statement: "CREATE TABLE T WITH (KAFKA_TOPIC='t') AS SELECT N, COUNT(*) C FROM A GROUP BY N;",
  ddl: creation("Table", "T", "`N` INTEGER KEY, `C` BIGINT"),
  query: { ...queryPlan("CTAS_T_2", ["A"], "T", plan), ...more },
});

describe("what still lives", () => {
  const declaredB = "CREATE STREAM `B` (`N` INTEGER) WITH (KAFKA_TOPIC='b', KEY_FORMAT='KAFKA', VALUE_FORMAT='JSON');";

  it.each<[string, OldValue[], string[]]>([
    ["a dropped stream and its query are gone", [a, b, drop("B")], [a.statement]],
    [
      "the sink of a terminated query is declared",
      [a, b, { statement: "TERMINATE CSAS_B_1;" }, drop("A")],
      [declaredB],
    ],
    ["a replaced stream is created once", [a, wider], [wider.statement]],
    [
      "a query keeps the columns that its source had",
      [a, b, wider],
      [a.statement, "-- CSAS_B_1", b.statement, wider.statement],
    ],
    [
      "a paused query stays paused",
      [a, b, { statement: "PAUSE ALL;" }],
      [a.statement, "-- CSAS_B_1", b.statement, "PAUSE `CSAS_B_1`;"],
    ],
    [
      "the plan stands in for a statement with an old option",
      [{ ...b, query: undefined, statement: "CREATE STREAM B (N INT) WITH (KAFKA_TOPIC='b', KEY='N');" }],
      [declaredB],
    ],
  ])("%s", async (_, values, lines) => {
    const { problems, script } = await planOf(values, { topics: [] });
    expect(problems).toEqual([]);
    expect(script.split("\n").filter(Boolean)).toEqual(lines);
  });

  it.each([
    [{ ...b, ddl: creation("Stream", "B", "`N` BIGINT") }, "would be `N` INTEGER. In ksqlDB it is `N` BIGINT"],
    [{ ...b, statement: b.statement.replace("'b'", "'gone'") }, "The topic gone does not exist"],
  ])("reports a statement that does not fit", async (value, message) => {
    expect((await planOf([a, value])).problems).toMatchObject([
      { name: "CSAS_B_1", message: expect.stringContaining(message) },
    ]);
  });

  it("reserves the number of a skipped query whose state is still there", async () => {
    expect((await planOf([a, count()], { skipped: ["T"] })).changes).toHaveLength(3);
  });
});

describe("how a query continues", () => {
  it.each<[OldValue, Scene, string | null]>([
    [count(), {}, null],
    [count(steps("streamGroupByV1")), {}, "streamGroupByV1"],
    [count(steps(undefined, ["COUNT(ROWTIME)", "COUNT(N)"])), {}, "COUNT, COUNT"],
    [count(steps(), { runtimeId: "shared-0" }), {}, "shared runtime"],
    [count(), { topics: [repartition] }, "no topic that ends in Aggregate-Aggregate-Materialize-changelog"],
    [count(), { hasPending: true }, "has not processed"],
  ])("case %#", async (value, scene, reason) => {
    const { queries } = await planOf([a, value], scene);
    const rebuilt = { how: "rebuild", id: "CTAS_T_3", offsets: [], properties: { "auto.offset.reset": "earliest" } };
    expect(queries).toMatchObject([
      reason === null ? { how: "state", id: "CTAS_T_2" } : { ...rebuilt, reason: expect.stringContaining(reason) },
    ]);
  });

  it.each([
    [5, false, []],
    [7, false, ["up to 2 records"]],
    [5, true, ["up to 5 records"]],
  ])("with the log start offset %i, and a rebuild: %s", async (start, hasPending, losses) => {
    const { queries } = await planOf([a, count()], { start, hasPending });
    expect(queries[0]!.losses).toEqual(losses.map((text) => expect.stringContaining(text)));
  });
});
