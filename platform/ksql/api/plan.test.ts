// Plans for scripts, and the rebuilds that they begin, on a server in memory.
import { describe, expect, onTestFinished, test } from "vitest";
import { refusal } from "../base/errors.ts";
import type { RebuildStep } from "../catalog/command.ts";
import type { PlanStep } from "../client/entities.ts";
import { MemoryServer } from "../test-support/memory-server.ts";
import { MemoryApi } from "../tester/memory-api.ts";
import { memoryBackend } from "../tester/memory-backend.ts";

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
  const beside = "SET 'blumfeld.ksql.rebuild.replaces' = '';";
  const named = (least: number, from?: string) => insert(least, from).replace("SELECT", "WITH (QUERY_ID='q') $&");

  test("replaces its old version after a warning", async () => {
    const { actions, apply, engine, plan } = await serverWith(insert(0));
    const [id] = engine.catalog.queries.keys();
    expect(await plan(insert(1))).toMatchObject([
      { action: "replace", subject: "query into DUE", sink: null, warnings: [expect.stringContaining(id!)] },
    ]);
    await apply(beside + insert(1));
    expect([...engine.catalog.queries.values()]).toMatchObject([{ id, statement: insert(1) }]);
    expect(await actions(insert(1))).toEqual(["unchanged"]);
    expect(await actions(`SET 'ksql.fail.on.production.error' = 'true'; ${insert(1)}`)).toEqual(["replace"]);
  });

  test("is matched by its QUERY_ID without a warning", async () => {
    const { plan } = await serverWith(named(0));
    expect(await plan(named(1))).toMatchObject([{ action: "replace", warnings: [] }]);
    await expect(plan(insert(1))).rejects.toThrow("an edit of Q that adds, changes or removes a QUERY_ID");
    const other = named(1).replace("'q'", "'other'");
    await expect(plan(other)).rejects.toThrow("an edit of Q that adds, changes or removes a QUERY_ID");
    expect(await plan(other + named(0))).toMatchObject([{ action: "create" }, { action: "unchanged" }]);
    expect(await plan(beside + other)).toMatchObject([{ action: "create", warnings: [] }]);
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

  test("is matched by the source of a join too, and not with statements into other streams", async () => {
    const { actions, plan } = await serverWith(insert(0) + insert(0, "shop"));
    const edits = `${insert(1)} INSERT INTO shop SELECT * FROM web;`;
    expect(await actions(edits)).toEqual(["replace", "create"]);
    expect((await plan(edits))[0]!.warnings).toEqual([expect.stringMatching(/^The query INSERTQUERY_0 into DUE /)]);
    const join = "INSERT INTO due SELECT * FROM web JOIN shop WITHIN 1 HOUR ON web.id = shop.id;";
    await expect(plan(join)).rejects.toThrow("into DUE: INSERTQUERY_0, INSERTQUERY_1.");
    expect((await plan(insert(0) + insert(0, "shop") + named(1)))[2]!.warnings).toEqual([]);
    await expect(plan(named(1))).rejects.toThrow(/edit of INSERTQUERY_0 that .* and DUE would/);
  });

  test("has the settings that precede it, and its warning names only the queries of other scripts", async () => {
    const { plan, server } = await serverWith(insert(0) + insert(0, "shop") + stream("third"));
    const steps = await plan(`${insert(1)} ${stream("a")} SET 'auto.offset.reset' = 'latest';`);
    expect(steps.map(({ properties }) => properties["auto.offset.reset"])).toEqual([undefined, undefined]);
    expect((await plan(insert(0, "third") + insert(0)))[0]!.warnings[0]).toContain("into DUE too: INSERTQUERY_1.");
    await expect(plan(named(1) + beside)).rejects.toThrow("may be an edit");
    await expect(server.run(beside.replace("''", "'NONE'") + insert(1))).rejects.toThrow("does not insert into DUE");
  });

  test("is refused with its place in the script", async () => {
    const { plan } = await serverWith(named(0) + insert(0, "shop") + insert(1, "shop"));
    const forced = `SET 'blumfeld.ksql.rebuild.replaces' = 'NONE'; INSERT INTO web SELECT * FROM shop;`;
    for (const text of [
      named(0) + named(1),
      insert(0),
      insert(1),
      insert(2, "shop"),
      named(1, "shop"),
      forced,
      "SHOW STREAMS;",
    ])
      await expect(plan(`\n${text}`)).rejects.toThrow("line 2:");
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

  test("keeps a table's topic and readers if it only adds a column at the end", async () => {
    const { plan } = await serverWith(`${running} CREATE TABLE more AS SELECT * FROM totals;`);
    expect(await plan(totals(", MAX(n) AS m"))).toMatchObject([{ action: "rebuild", warnings: [] }]);
    expect((await plan(totals().replace("AS c", "AS d")))[0]!.warnings[0]).toContain("to the topic TOTALS_V2.");
  });

  test("takes the topic that the statement names, or the next free one", async () => {
    const { plan } = await serverWith(sales("n") + stream("SALES_V2"));
    expect((await plan(sales("id")))[0]!.warnings).toEqual([expect.stringContaining("to the topic SALES_V3.")]);
    const named = sales("id").replace(" AS", " WITH (KAFKA_TOPIC='own') AS");
    expect((await plan(named))[0]!.warnings).toEqual([expect.stringContaining("to the topic own.")]);
  });

  test("warns if the input has lost records, and is refused if the settings forbid that", async () => {
    const { firsts, plan, server } = await serverWith(running);
    const changed = totals(", MAX(n) AS m");
    const askingPlan = async (ksql: string) =>
      (await server.api.post("/blumfeld/v1/plan", { ksql, warnsOfLoss: true })).text();
    firsts.push(0);
    expect(await plan(changed)).toMatchObject([{ action: "rebuild", warnings: [] }]);
    firsts.push(1, 2);
    const loss = "The topic SALES no longer has its oldest 3 offsets.";
    const refusal = `TOTALS cannot be rebuilt in full. ${loss}`;
    await expect(plan(changed)).rejects.toThrow(refusal);
    expect(JSON.parse(await askingPlan(changed))).toMatchObject({ steps: [{ warnings: [loss] }] });
    for (const setting of ["'blumfeld.ksql.rebuild' = 'always'", "'blumfeld.ksql.rebuild.allow.loss' = 'false'"])
      expect(await askingPlan(`SET ${setting}; ${changed}`)).toContain(refusal);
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

test("a plan makes a CREATE a replacement only if it has to", async () => {
  const { plan } = await serverWith("");
  const wider = stream("web").replace("n INT", "n INT, m INT");
  const replacing = wider.replace("CREATE", "CREATE OR REPLACE");
  const optional = wider.replace("STREAM", "STREAM IF NOT EXISTS");
  for (const text of [wider, replacing])
    expect(await plan(text)).toMatchObject([{ action: "replace", statement: replacing }]);
  for (const statement of [optional, stream("web")])
    expect(await plan(statement)).toMatchObject([{ action: "unchanged", statement }]);
  const second = "CREATE STREAM b (id INT) WITH (KAFKA_TOPIC='a', VALUE_FORMAT='JSON');";
  expect(await plan(stream("a") + second)).toMatchObject([{ statement: stream("a") }, { action: "create" }]);
});

test("a plan asks the server about settings, visible sources and each change", async () => {
  const { engine } = await serverWith("INSERT INTO due SELECT * FROM shop;");
  const backend = memoryBackend(engine);
  const refuse = (what: string): never => {
    throw refusal(`No ${what}.`);
  };
  const access = {
    ...backend.as(undefined as never),
    owns: () => false,
    check: async () => refuse("change"),
    visibleSources: async () => new Set(["WEB", "DUE"]),
  };
  const api = new MemoryApi({
    ...backend,
    as: () => access,
    checkProperty: (name, value) => refuse(`${name}=${value}`),
  });
  const plan = async (ksql: string) => (await api.post("/blumfeld/v1/plan", { ksql })).text();
  expect(await plan(stream("web"))).toContain('"unchanged"');
  expect(await plan(stream("a"))).toContain("No change.");
  expect(await plan("SET 'auto.offset.reset' = 'latest';")).toContain("No auto.offset.reset=latest.");
  expect(await plan("CREATE STREAM a AS SELECT * FROM shop;")).not.toContain("No change.");
});

test("a plan has the properties and variables of its request", async () => {
  const { server } = await serverWith("");
  const properties = { "auto.offset.reset": "latest" };
  const request = { ksql: `DROP STREAM \${name};`, properties, sessionVariables: { name: "due" } };
  const { text } = await server.api.post("/blumfeld/v1/plan", request);
  expect(JSON.parse(await text()).steps).toMatchObject([{ subject: "stream DUE", properties }]);
});

test("A query keeps blumfeld.ksql.repartition until a script switches it off", async () => {
  const counts = "CREATE TABLE counts AS SELECT id, COUNT(*) AS n FROM web GROUP BY id;";
  const set = (value: boolean) => `SET 'blumfeld.ksql.repartition' = '${value}';`;
  const { apply, engine, plan } = await serverWith(set(true) + counts);
  const [queryId] = engine.catalog.queries.keys();
  expect(await plan(counts)).toMatchObject([{ action: "unchanged", queryId }]);
  expect(await plan(set(false) + counts)).toMatchObject([
    { action: "rebuild", warnings: [expect.stringContaining("COUNTS loses blumfeld.ksql.repartition=true")] },
  ]);
  const edited = counts.replace("COUNT(*)", "COUNT(n)");
  expect(await plan(edited)).toMatchObject([{ action: "rebuild", warnings: [] }]);
  await apply(edited);
  expect(engine.catalog.rebuilderOf("COUNTS")!.properties["blumfeld.ksql.repartition"]).toBe("true");
  const repaired = await serverWith(counts);
  await repaired.apply(set(true) + counts);
  expect(await repaired.actions(counts)).toEqual(["unchanged"]);
});

test("a new table warns of the records that its topic has already", async () => {
  const table = "CREATE TABLE sums AS SELECT id, SUM(n) AS n FROM web GROUP BY id;";
  const { engine, plan } = await serverWith(`${table} DROP TABLE sums;`);
  const warningsOf = async (text: string) => (await plan(text))[0]!.warnings;
  expect(await warningsOf(table)).toEqual([]);
  Object.assign(engine.cluster, { hasRecords: async () => true });
  expect(await warningsOf(table)).toEqual([expect.stringContaining("SUMS has records already")]);
  expect(await warningsOf(table.replace("sums", "others"))).toEqual([]);
  expect(await warningsOf("CREATE STREAM sums AS SELECT * FROM web;")).toEqual([]);
});
