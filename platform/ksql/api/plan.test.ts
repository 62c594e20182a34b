// Plans for scripts, and the rebuilds that they begin, on a server in memory.
import { describe, expect, onTestFinished, test } from "vitest";
import type { RebuildStep } from "../catalog/command.ts";
import type { PlanStep } from "../client/entities.ts";
import { MemoryServer } from "../test-support/memory-server.ts";

const stream = (name: string, format = "JSON") =>
  `CREATE STREAM ${name} (id INT, n INT) WITH (KAFKA_TOPIC='${name}', PARTITIONS=1, VALUE_FORMAT='${format}');`;

async function serverWith(script: string) {
  const server = await MemoryServer.with(stream("web") + stream("shop") + stream("due") + script);
  onTestFinished(() => server.engine.close());
  const { engine } = server;
  const firsts: number[] = [];
  const firstOffsets = async (topic: string) => firsts.map((offset, partition) => ({ topic, partition, offset }));
  Object.assign(engine.cluster, { firstOffsets });
  const plan = async (text: string) => (await server.post<{ steps: PlanStep[] }>("/blumfeld/v1/plan", text)).steps;
  const actions = async (text: string) => (await plan(text)).map(({ action }) => action);
  async function apply(text: string): Promise<void> {
    for (const { properties, statement } of await plan(text)) {
      const settings = Object.entries(properties).map(([name, value]) => `SET '${name}' = '${value}';`);
      await server.run(settings.join("") + statement);
    }
  }
  function step(rebuild: RebuildStep, ...terminate: string[]): void {
    engine.catalog = engine.catalog.with({ statement: "", rebuild, terminate });
  }
  return { server, engine, firsts, plan, actions, apply, step };
}

describe("An INSERT of a script", () => {
  const insert = (least: number, from = "web") => `INSERT INTO due SELECT * FROM ${from} WHERE n > ${least};`;
  const named = (least: number, from?: string) => insert(least, from).replace("SELECT", "WITH (QUERY_ID='q') $&");

  test("replaces its old version after a warning", async () => {
    const { actions, apply, engine, plan } = await serverWith(insert(0));
    const [id] = engine.catalog.queries.keys();
    expect(await plan(insert(1))).toMatchObject([
      { action: "replace", subject: "query into DUE", sink: null, warnings: [expect.stringContaining(id!)] },
    ]);
    await apply(insert(1));
    expect([...engine.catalog.queries.values()]).toMatchObject([{ id, statement: insert(1) }]);
    expect(await actions(insert(1))).toEqual(["unchanged"]);
    expect(await actions(`SET 'ksql.fail.on.production.error' = 'true'; ${insert(1)}`)).toEqual(["replace"]);
  });

  test("is matched by its QUERY_ID without a warning", async () => {
    const { plan } = await serverWith(named(0));
    expect(await plan(named(1))).toMatchObject([{ action: "replace", warnings: [] }]);
    await expect(plan(insert(1))).rejects.toThrow("an edit of Q that adds or removes a QUERY_ID");
    expect(await plan(named(1).replace("'q'", "'other'"))).toMatchObject([{ action: "create" }]);
    await expect(plan(insert(0))).rejects.toThrow("its id cannot change");
    await expect(plan(named(1, "shop"))).rejects.toThrow("Q cannot continue with other sources");
    await expect(plan(named(0) + named(1))).rejects.toThrow("Two statements of the script have the QUERY_ID Q");
  });

  test("leaves the queries of other statements and other sources alone", async () => {
    const { actions, plan } = await serverWith(insert(0));
    expect(await plan(insert(1) + insert(0))).toMatchObject([
      { action: "create", warnings: [] },
      { action: "unchanged" },
    ]);
    expect(await actions(insert(1) + insert(1, "shop"))).toEqual(["replace", "create"]);
    await expect(plan(named(0))).rejects.toThrow("its id cannot change");
    for (const text of [insert(0, "shop"), named(1, "shop")])
      expect(await plan(text)).toMatchObject([
        { action: "create", warnings: [expect.stringContaining("keep inserting")] },
      ]);
  });

  test("is refused if it is edited and gets a QUERY_ID at once", async () => {
    const { actions, plan } = await serverWith(insert(0));
    await expect(plan(named(1))).rejects.toThrow("undo the change of QUERY_ID, or terminate the query first");
    expect(await actions(named(1) + insert(0))).toEqual(["create", "unchanged"]);
    expect(await actions(named(1) + insert(2))).toEqual(["create", "replace"]);
  });

  test("never replaces the query that defines its stream", async () => {
    const { plan, server } = await serverWith("CREATE STREAM copy AS SELECT * FROM web;");
    const text = "INSERT INTO copy SELECT * FROM web;";
    expect(await plan(text)).toMatchObject([{ action: "create", warnings: [] }]);
    const forced = `SET 'blumfeld.ksql.rebuild.replaces' = 'CSAS_COPY_0'; ${text}`;
    await expect(server.run(forced)).rejects.toThrow("does not insert into COPY");
  });

  test("is refused if its old version would be a guess", async () => {
    const { actions, plan } = await serverWith(insert(0) + insert(1));
    await expect(plan(insert(2))).rejects.toThrow("not clear which");
    await expect(plan(insert(0) + insert(2) + insert(3))).rejects.toThrow("not clear which");
    expect(await actions(insert(0) + insert(2))).toEqual(["unchanged", "replace"]);
  });
});

describe("A rebuild", () => {
  const sales = (columns: string) => `CREATE STREAM sales AS SELECT ${columns} FROM web;`;
  const totals = (more = "") => `CREATE TABLE totals AS SELECT n, COUNT(*) AS c ${more} FROM sales GROUP BY n;`;
  const running = sales("n") + totals();

  test("moves a stream, and names its readers", async () => {
    const { actions, plan } = await serverWith(running);
    expect(await actions(stream("web") + running)).toEqual(["unchanged", "unchanged", "unchanged"]);
    expect(await actions(sales("n, id"))).toEqual(["replace"]);
    const warnings = [
      expect.stringMatching(/^SALES moves to the topic SALES_V2. The topic SALES stays/),
      expect.stringMatching(/rebuilt after it: CTAS_TOTALS_1.$/),
    ];
    expect(await plan(sales("id, n") + totals())).toMatchObject([
      { action: "rebuild", subject: "stream SALES", sink: "SALES", warnings },
      { action: "rebuild", subject: "table TOTALS", warnings: [] },
    ]);
  });

  test("that was interrupted is followed by the rest of the plan, in each of its phases", async () => {
    const { actions, apply, engine, plan, step } = await serverWith(running);
    const script = sales("id, n") + totals();
    await apply(sales("id, n"));
    expect(engine.catalog.rebuilderOf("SALES")?.properties).toEqual({ "auto.offset.reset": "earliest" });
    expect(await actions(script)).toEqual(["unchanged", "rebuild"]);
    for (const other of [sales("id"), "CREATE STREAM more AS SELECT * FROM sales;"])
      await expect(plan(other)).rejects.toThrow("CSAS_SALES_2 is rebuilding SALES");
    step({ kind: "swap", id: "CSAS_SALES_2" }, "CSAS_SALES_0");
    expect(await actions(script)).toEqual(["unchanged", "rebuild"]);
    await apply(script);
    expect([...engine.catalog.rebuilds.values()]).toMatchObject([{ replaces: "CTAS_TOTALS_1", isStaged: true }]);
    step({ kind: "swap", id: "CTAS_TOTALS_3" }, "CTAS_TOTALS_1");
    const longer = `${script} CREATE TABLE more AS SELECT * FROM totals;`;
    expect(await actions(longer)).toEqual(["unchanged", "unchanged", "create"]);
    expect((await plan(sales("id")))[0]!.warnings[0]).toContain("to the topic SALES_V3.");
  });

  test("takes the topic that the statement names, or the next free one", async () => {
    const { plan } = await serverWith(sales("n") + stream("SALES_V2"));
    expect((await plan(sales("id")))[0]!.warnings).toEqual([expect.stringContaining("to the topic SALES_V3.")]);
    const named = sales("id").replace(" AS", " WITH (KAFKA_TOPIC='own') AS");
    expect((await plan(named))[0]!.warnings).toEqual([expect.stringContaining("to the topic own.")]);
  });

  test("is refused if the input has lost records, unless that is allowed", async () => {
    const { firsts, plan } = await serverWith(running);
    const changed = totals(", MAX(n) AS m");
    firsts.push(0);
    expect(await plan(changed)).toMatchObject([{ action: "rebuild", warnings: [] }]);
    firsts.push(1, 2);
    const loss = "The topic SALES no longer has its oldest 3 offsets.";
    await expect(plan(changed)).rejects.toThrow(`TOTALS cannot be rebuilt in full. ${loss}`);
    expect(await plan(`SET 'blumfeld.ksql.rebuild.allow.loss' = 'true'; ${changed}`)).toMatchObject([
      { warnings: [loss] },
    ]);
  });

  test("follows the setting, and brings a terminated query back", async () => {
    const { actions, plan, server } = await serverWith(running);
    expect(await actions(`SET 'blumfeld.ksql.rebuild' = 'always'; ${totals()}`)).toEqual(["rebuild"]);
    await expect(plan(`SET 'blumfeld.ksql.rebuild' = 'never'; ${sales("id")}`)).rejects.toThrow("cannot change");
    await expect(plan("CREATE STREAM totals AS SELECT * FROM web;")).rejects.toThrow("TOTALS is a table. Drop it");
    await server.run("TERMINATE CTAS_TOTALS_1;");
    expect(await actions(totals())).toEqual(["rebuild"]);
  });
});

test("a plan has drops and types, and refuses what cannot be repeated", async () => {
  const { plan } = await serverWith("");
  expect(await plan("CREATE TYPE t AS INT; DROP TYPE t; DROP STREAM due;")).toMatchObject([
    { action: "create", subject: "type T" },
    { action: "drop", subject: "type T" },
    { action: "drop", subject: "stream DUE" },
  ]);
  await expect(plan("SHOW STREAMS;")).rejects.toThrow("may run any number of times");
});

test("an unknown column is shown at its place in the script, with the step that adds a schema's new field", async () => {
  const { plan } = await serverWith(`${stream("typed", "AVRO")} CREATE STREAM c AS SELECT id FROM typed;`);
  await expect(plan("CREATE STREAM c AS SELECT id, tip FROM typed;")).rejects.toThrow(
    /line 1:31: .* with CREATE OR REPLACE STREAM TYPED\./,
  );
  for (const from of ["web", "c"])
    await expect(plan(`CREATE STREAM d AS SELECT tip FROM ${from};`)).rejects.toThrow('ROWOFFSET."');
});
