// What teams do beyond their own names, on `blum start --secure`: they share a table and read its files at the catalog
// with DuckDB and pyiceberg, keep a database's password in a secret, and leave their work to the team.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { fetchTableReaders } from "../../commands/compat/lake/readers.ts";
import { projectDir } from "../../commands/compat/runner/cache.ts";
import { run } from "../../commands/compat/runner/process.ts";
import { installMsMax } from "../../support/installed-packages.ts";
import { SecureStart } from "../../support/service/secure-start.ts";
import { startDatabase } from "../tutorials/other-servers.ts";

const slow = { timeout: 300_000 };
const patiently = { timeout: 90_000, interval: 500 };
const password = "the-marked/pass&word";
const reference = "$" + "{secret:red-db}";

const started: AsyncDisposable[] = [];
let start: SecureStart;
let python: string;
let databasePort: number;

beforeAll(async () => {
  python = await fetchTableReaders();
  start = await SecureStart.begin({ services: ["catalog", "connect", "sql", "ksql"] });
  started.push(start);
  const database = await startDatabase();
  started.push(database);
  databasePort = database.port;
  for (const user of ["ana", "amy", "ben"]) await start.addUser(user);
  const host = `127.0.0.1:${databasePort}`;
  const teams = { red: { members: ["ana", "amy"], hosts: [host] }, blue: { members: ["ben"], hosts: [host] } };
  writeFileSync(join(start.folder, "teams.yaml"), JSON.stringify({ teams }));
  await start.must("admin", ["apply", "teams.yaml"]);
  expect(await start.must("admin", ["plan", "teams.yaml"])).toContain("matches the file");
  await start.must("admin", ["config", "alter", "cluster", "--set", "blumfeld.audit.enable=true"]);
}, installMsMax);
afterAll(async () => {
  for (const part of started) await part[Symbol.asyncDispose]();
});

/** Runs what `blum lake attach` prints for the user, and then these lines of Python. */
async function attached(user: string, reader: "duckdb" | "pyiceberg", ...lines: readonly string[]): Promise<string> {
  const pasted = await start.must(user, ["lake", "attach", reader]);
  const program = reader === "duckdb" ? `import duckdb\nduckdb.sql(${JSON.stringify(pasted)})` : pasted;
  const offline = reader === "duckdb" ? join(projectDir, "testing/commands/compat/lake/offline") : undefined;
  const env = { PYTHONPATH: offline, PYTHONDONTWRITEBYTECODE: "1", AWS_EC2_METADATA_DISABLED: "true" };
  return (await run(python, ["-c", [program, ...lines].join("\n")], { env })).output.trim();
}

const sumOf = (table: string): string =>
  `print(duckdb.sql("SELECT sum(cents) FROM blum.lake.${table}").fetchall()[0][0])`;

test("a reader gets the files of a shared table from the catalog, and no others", slow, async () => {
  for (const [topic, cents] of Object.entries({ red_sales: 42, red_wages: 7 })) {
    writeFileSync(join(start.folder, "rows.jsonl"), `{"cents":${cents}}\n`);
    await start.must("ana", ["produce", topic, "rows.jsonl"]);
    await start.must("ana", ["lake", "add", topic, "--interval", "1"]);
  }
  await expect.poll(() => attached("amy", "duckdb", sumOf("red_sales"), sumOf("red_wages")), patiently).toBe("42\n7");
  await start.must("admin", ["team", "share", "red", "table:lake.red_sales", "--with", "blue"]);
  await expect.poll(() => attached("ben", "duckdb", sumOf("red_sales")), patiently).toBe("42");
  expect(await attached("ben", "duckdb", sumOf("red_wages"))).toMatch(/Error/);

  const wages = (await start.call("ana", "catalog", "GET /v1/namespaces/lake/tables/red_wages")).json?.[
    "metadata-location"
  ];
  const tried = await attached(
    "ben",
    "pyiceberg",
    'table = catalog.load_table("lake.red_sales")',
    'print(table.scan().to_arrow()["cents"].to_pylist())',
    `for action in (lambda: table.io.new_input(${JSON.stringify(wages)}).open().read(), lambda: table.io.delete(next(iter(table.scan().plan_files())).file.file_path)):`,
    "  try: print(action())",
    '  except OSError as error: print("refused")',
  );
  expect(tried).toBe("[42]\nrefused\nrefused");
});

test("a member writes a table of the team with pyiceberg, and DuckDB reads it", slow, async () => {
  const written = await attached(
    "ana",
    "pyiceberg",
    "import pyarrow, random",
    "rows = pyarrow.table({'cents': [1] * 12, 'noise': [random.randbytes(1 << 20) for _ in range(12)]})",
    'catalog.create_namespace_if_not_exists("lake")',
    'catalog.create_table("lake.red_own", rows.schema).append(rows)',
  );
  expect(written).toBe("");
  expect(await attached("amy", "duckdb", sumOf("red_own"))).toBe("12");
});

test("a secret serves the connectors and tables of its team, and no response or topic has it", slow, async () => {
  const database = new pg.Client({ host: "127.0.0.1", port: databasePort, user: "postgres", password: "secret" });
  await database.connect();
  await database.query(
    `CREATE USER shop PASSWORD '${password}'; CREATE TABLE prices (id int PRIMARY KEY); INSERT INTO prices VALUES (4711); GRANT SELECT ON prices TO shop`,
  );
  await database.end();
  const url = `jdbc:postgresql://127.0.0.1:${databasePort}/postgres`;
  const login = `'username' = 'shop', 'password' = '${reference}'`;
  const table = [
    `CREATE TEMPORARY TABLE prices (id INT) WITH ('connector' = 'jdbc', 'url' = '${url}', 'table-name' = 'prices', ${login})`,
    "SELECT * FROM prices",
  ];
  const catalog = [
    `CREATE CATALOG shop WITH ('type' = 'jdbc', 'base-url' = 'jdbc:postgresql://127.0.0.1:${databasePort}', 'default-database' = 'postgres', ${login})`,
    "SELECT * FROM shop.postgres.prices",
  ];
  const source = (team: string) => ({
    "connector.class": "JdbcSource",
    "connection.url": url,
    "connection.user": "shop",
    "connection.password": reference,
    mode: "incrementing",
    "incrementing.column.name": "id",
    "table.whitelist": "prices",
    "topic.prefix": `${team}_`,
  });

  expect((await start.sql("amy", table)).text).toContain("There is no secret red-db");
  expect((await start.blum("ben", ["secret", "set", "red-db"], { BLUM_SECRET: "x" })).output).toContain(
    "belong to the team red",
  );
  await start.must("ana", ["secret", "set", "red-db"], { BLUM_SECRET: password });
  for (const statements of [table, catalog]) expect((await start.sql("amy", statements)).text).toContain("4711");
  expect(await start.call("amy", "connect", "PUT /connectors/red-prices/config", source("red"))).toMatchObject({
    status: 201,
  });
  await expect
    .poll(async () => (await start.blum("ana", ["consume", "red_prices", "--exit"])).output, patiently)
    .toContain("4711");

  for (const user of ["ben", "admin"]) {
    const refusal = { status: 403, text: expect.stringContaining("no read permission on secret red-db") };
    expect(await start.sql(user, table)).toMatchObject(refusal);
    expect(await start.call(user, "connect", "PUT /connectors/blue-prices/config", source("blue"))).toMatchObject(
      refusal,
    );
  }
  const copying = {
    ...source("red"),
    name: "red-try",
    transforms: "a",
    "transforms.a.type": "InsertField$Value",
    "transforms.a.static.field": "a",
    "transforms.a.static.value": reference,
  };
  expect(await start.call("ana", "connect", "PUT /connector-plugins/JdbcSource/config/dry-run", copying)).toMatchObject(
    { status: 400, text: expect.stringContaining("cannot refer to a stored secret") },
  );

  const audit = async () => (await start.blum("admin", ["consume", "audit-log", "--exit", "--raw"])).output;
  await expect
    .poll(audit, patiently)
    .toMatch(
      /"event":"change","principal":"User:ana","operation":"WRITE","resourceType":"SECRET","resource":"red-db","outcome":"done"/,
    );
  const routes = [
    "/secrets",
    "/connectors?expand=info&expand=status",
    "/connectors/red-prices/tasks",
    "/connectors/red-prices/logs",
  ];
  const everything = await Promise.all([
    ...routes.map(async (path) => (await start.call("ana", "connect", `GET ${path}`)).text),
    ...["_secrets", "connect-configs", "connect-status", "audit-log"].map((topic) =>
      start.must("admin", ["consume", topic, "--exit", "--raw"]),
    ),
  ]);
  expect(everything.join()).toContain(reference);
  expect(everything.join() + start.log).not.toMatch(/the-marked/);

  await start.must("admin", ["team", "remove", "red", "ana"]);
  await expect.poll(async () => (await start.sql("ana", table)).status, patiently).toBe(403);
  expect((await start.blum("ana", ["secret", "delete", "red-db"])).output).toContain("no delete permission");
  expect(await start.must("amy", ["secret", "list"])).toContain("red-db");
});

test("a member who leaves loses the work that they have created, and another member takes it over", slow, async () => {
  const counts = "CREATE OR REPLACE TABLE red_counts AS SELECT cents, COUNT(*) AS n FROM red_in GROUP BY cents";
  const doctor = async () => (await start.blum("admin", ["doctor", "--sample", "0"])).output;
  await start.must("admin", ["team", "add", "red", "ana"]);
  await start.must("ana", [
    "ksql",
    `CREATE STREAM red_in (cents INT) WITH (KAFKA_TOPIC='red_sales', FORMAT='JSON'); ${counts}`,
  ]);
  const [id = ""] = /CTAS_RED_COUNTS_\d+/.exec(await start.must("ana", ["ksql", "SHOW QUERIES"])) ?? [];

  await start.must("admin", ["team", "remove", "red", "ana"]);
  await expect.poll(doctor, patiently).toMatch(/connectors have failed: lake-red_sales.*a query has failed: CTAS_RED/s);
  await expect
    .poll(async () => (await start.blum("ana", ["ksql", `RESUME ${id}`])).output, patiently)
    .toContain("no alter permission");
  await expect
    .poll(async () => (await start.call("ana", "connect", "GET /connectors/lake-red_sales")).status, patiently)
    .toBe(403);
  expect(await start.call("ana", "connect", "DELETE /connectors/lake-red_sales")).toMatchObject({ status: 403 });

  await start.must("amy", ["ksql", counts]);
  await start.must("amy", ["ksql", "INSERT INTO red_in VALUES (5)"]);
  const counted = async () =>
    (await start.blum("amy", ["ksql", "SELECT n FROM red_counts WHERE cents = 5", "--json"])).output;
  await expect.poll(counted, patiently).toMatch(/"N": ?1|\[1\]/);
  await start.must("amy", ["ksql", "DROP TABLE red_counts; DROP STREAM red_in"]);
});

test("a file for `blum apply` leaves what it does not name of a team", slow, async () => {
  writeFileSync(join(start.folder, "blue.yaml"), "teams: { blue: { members: [ben, ana] } }");
  await start.must("admin", ["apply", "blue.yaml"]);
  expect(await start.must("admin", ["team", "list"])).toMatch(/blue.*ana, ben.*table:lake\.red_sales, 127/);
});
