// Materialized tables in virtual time, with maps in place of topics.
import { Admin } from "@blumfeld/client";
import { seededRandom, sleep } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import { VirtualTime } from "@blumfeld/host/simulated";
import { afterEach, expect, test, vi } from "vitest";
import { type Connector, type ConnectorHost, insertsOnly, type Sink } from "../connectors/connector.ts";
import { rowKinds } from "../operators/index.ts";
import { SqlEngine } from "./engine.ts";
import { TableTopic } from "./live/table-topic.ts";

afterEach(() => void vi.restoreAllMocks());

/** What lasts outside of the gateway. `rows` is null while the table has no topic. */
const newCluster = () => ({
  input: [1, 2, 4],
  firstOffset: 0,
  /** Records that the source knows of, and does not get. */
  lag: 0,
  /** Whether a table of the connector `kafka` ends, as it does in batch mode. */
  hasEnd: false,
  rows: null as Map<string, string> | null,
  checkpoint: null as number | null,
});
type Cluster = ReturnType<typeof newCluster>;

function sinkInto(cluster: Cluster, primaryKey: readonly number[], replacesRows = false): Sink {
  let isStaging = false;
  const pending: [string, string | null][] = [];
  const nothing = async () => {};
  const transaction = {
    open: async () => cluster.checkpoint,
    async commit(checkpoint: number) {
      if (isStaging) cluster.rows!.clear();
      isStaging = false;
      for (const [key, value] of pending.splice(0))
        if (value === null) cluster.rows!.delete(key);
        else cluster.rows!.set(key, value);
      cluster.checkpoint = checkpoint;
    },
  };
  return {
    transaction,
    get isStaging() {
      return isStaging;
    },
    onRow(kind, row) {
      const isAdded = kind === rowKinds.insert || kind === rowKinds.updateAfter;
      pending.push([primaryKey.map((at) => row[at]).join(), isAdded ? row.join() : null]);
    },
    onWatermark() {},
    onIdle() {},
    room: () => null,
    prepare: async () => Buffer.of(1),
    async open(prepared) {
      isStaging = replacesRows && prepared === null && cluster.rows!.size > 0;
    },
    commit: nothing,
    close: nothing,
  };
}

function simulateTopic(cluster: Cluster): void {
  const topic = TableTopic.prototype;
  vi.spyOn(topic, "requireUnused").mockResolvedValue();
  vi.spyOn(topic, "requireDeletable").mockResolvedValue();
  vi.spyOn(topic, "requireIntact").mockImplementation(async () => {
    if (cluster.rows === null) throw new Error("no topic");
  });
  vi.spyOn(topic, "declare").mockImplementation(async () => {
    cluster.rows ??= new Map();
  });
  vi.spyOn(topic, "delete").mockImplementation(async () => {
    cluster.rows = null;
  });
  vi.spyOn(Admin.prototype, "listGroups").mockResolvedValue([]);
  vi.spyOn(Admin.prototype, "describeTopics").mockResolvedValue([
    { name: "a", partitions: [{ partition: 0 }] },
  ] as never);
  vi.spyOn(Admin.prototype, "listOffsets").mockImplementation(
    async ([place]) => [{ offset: place!.spec === "earliest" ? cluster.firstOffset : cluster.input.length }] as never,
  );
}

async function gatewayOn(cluster = newCluster(), disk = new MemoryDisk(), seed = 1) {
  simulateTopic(cluster);
  const time = new VirtualTime();
  const timers = time.timersOf({ isAlive: true });
  const hosts: ConnectorHost[] = [];
  const warnings: string[] = [];
  const numbers = (name: string, isBounded: boolean): Connector => ({
    name,
    abilities: () => insertsOnly(isBounded),
    source(_table, _columns, host) {
      hosts.push(host);
      let next = -1;
      return {
        get pendingRecords() {
          return cluster.input.length - next + cluster.lag;
        },
        findStarts: async () => new Map([["a", cluster.firstOffset]]),
        async run(output, signal) {
          for (next = output.open("a") ?? cluster.firstOffset; ; await sleep(timers, 40, signal)) {
            signal.throwIfAborted();
            for (; next < cluster.input.length; next++)
              await output.deliver("a", next + 1, (input) => input.onRow(rowKinds.insert, [cluster.input[next]!]));
            if (isBounded) return;
          }
        },
      };
    },
  });
  const upserts: Connector = {
    name: "upsert-kafka",
    abilities: () => ({
      ...insertsOnly(false),
      accepts: [rowKinds.insert, rowKinds.updateAfter, rowKinds.delete],
      canReplaceRows: true,
    }),
    source: numbers("upsert-kafka", false).source,
    sink: ({ primaryKey }, host) => sinkInto(cluster, primaryKey, host.replacesRows),
  };
  const ports = { clock: time, timers, random: seededRandom(seed), disk };
  const engine = new SqlEngine(
    { ...ports, directory: "jobs", storesMaterializedTables: true, cluster: { "bootstrap.servers": "127.0.0.1:1" } },
    [numbers("stream", false), numbers("list", true), numbers("kafka", cluster.hasEnd), upserts],
  );
  const pass = (ms: number) => time.until(sleep(timers, ms));
  /** Runs the statements in a new session, and returns the rows of the last. */
  async function run(...statements: string[]): Promise<string[]> {
    const runner = engine.openSession();
    const tables = ["stream", "list"].map((name) => `CREATE TABLE ${name}s (n INT) WITH ('connector' = '${name}')`);
    let rows: string[] = [];
    for (const text of [...tables, ...statements]) {
      const execution = runner.execute(text);
      await time.until(Promise.allSettled([execution]));
      warnings.splice(0, warnings.length, ...((await execution).warnings ?? []));
      if ((await execution).hasChanges) continue;
      rows = (await (await execution).take(10, 0))!.map(({ row }) => row.join());
    }
    return rows;
  }
  await time.until(engine.continueJobs());
  await pass(1200);
  const jobs = () => engine.jobs.all().filter(({ status }) => status.endedMs === null);
  const seen = () =>
    [...jobs().map(({ status }) => status.state), ...[...(cluster.rows?.values() ?? ["no topic"])].sort()].join(" ");
  return { cluster, disk, engine, hosts, jobs, pass, run, seen, warnings };
}

function copyOf(disk: MemoryDisk, folder = "jobs", copy = new MemoryDisk()): MemoryDisk {
  if (disk.status(folder) === null) return copy;
  copy.makeDirectory(folder);
  for (const { isDirectory, name } of disk.listDirectory(folder)) {
    const path = `${folder}/${name}`;
    if (isDirectory) copyOf(disk, path, copy);
    else copy.writeFileAtomic(path, disk.readFile(path));
  }
  return copy;
}

const sums = (where = "TRUE", from = "streams") =>
  `SELECT n % 2 AS k, SUM(n) AS s FROM ${from} WHERE ${where} GROUP BY n % 2`;
const create = (clauses = "", query = sums()) => `CREATE MATERIALIZED TABLE m ${clauses} AS ${query}`;
const alter = (change: string) => `ALTER MATERIALIZED TABLE m ${change}`;
const running = "RUNNING 0,6 1,1";
const suspended = "SUSPENDED 0,6 1,1";

test.each([
  [create(), [], ["", running]],
  [alter("SUSPEND"), [create()], [running, suspended]],
  [alter("RESUME"), [create(), alter("SUSPEND")], [suspended, running]],
  [alter("REFRESH"), [create()], [running]],
  [alter(`AS ${sums("n > 2")}`), [create()], [running, "RUNNING 0,4"]],
  ["DROP MATERIALIZED TABLE m", [create()], [running, "no topic"]],
])("a kill at any write of %s leaves the table as it was before or after", async (statement, before, outcomes) => {
  const { cluster, disk, run, seen } = await gatewayOn();
  await run(...before);
  const moments: [Cluster, MemoryDisk][] = [];
  const note = () => moments.push([structuredClone(cluster), copyOf(disk)]);
  for (const method of ["writeContent", "removeAsync", "makeDirectory"] as const) {
    const original = disk[method].bind(disk) as (...args: unknown[]) => unknown;
    Object.assign(disk, { [method]: (...args: unknown[]) => note() && original(...args) });
  }
  await run(statement);
  note();
  expect(seen()).toBe(outcomes.at(-1));
  const found = new Set<string>();
  for (const moment of moments) found.add((await gatewayOn(...moment, 2)).seen());
  expect([...found]).toEqual(outcomes);
});

test("a table keeps the results of expired input, unless the user gives them up", async () => {
  const { cluster, pass, run, seen } = await gatewayOn();
  await run(create(), alter("SUSPEND"));
  Object.assign(cluster, { firstOffset: 3, input: [1, 2, 4, 8] });
  await pass(2000);
  expect(seen()).toBe(suspended);
  await expect(run(alter("REFRESH"))).rejects.toThrow("RESUME first");
  await run(alter("RESUME"), alter("SET FRESHNESS = INTERVAL '1' HOUR"));
  await run("SET 'restart-strategy.type' = 'none'", alter(`AS ${sums()}`));
  for (const change of ["REFRESH", `AS ${sums("n > 0")}`])
    await expect(run(alter(change))).rejects.toThrow("from offset 3");
  expect(seen()).toBe("RUNNING 0,14 1,1");
  await run("SET 'blumfeld.materialized-table.accept-partial-input' = 'true'", alter("REFRESH"));
  expect(seen()).toBe("RUNNING 0,8");
});

test("a table of bounded input is computed again after its freshness, and after a restart", async () => {
  const { cluster, disk, pass, run, seen } = await gatewayOn();
  await run(create("FRESHNESS = INTERVAL '5' SECOND", sums("TRUE", "lists")));
  cluster.input = [3];
  await pass(4000);
  expect(seen()).toBe("FINISHED 0,6 1,1");
  await pass(2000);
  expect(seen()).toBe("FINISHED 1,3");
  await run(alter("SUSPEND"));
  cluster.input = [5];
  await pass(6000);
  expect(seen()).toBe("SUSPENDED 1,3");
  await run(alter("RESUME"));
  expect(seen()).toBe("FINISHED 1,5");
  cluster.input = [2];
  expect((await gatewayOn(cluster, copyOf(disk), 2)).seen()).toBe("FINISHED 0,2");
});

test("a job does not continue without its topic", async () => {
  const { cluster, disk, run } = await gatewayOn();
  await run(create());
  const { jobs } = await gatewayOn({ ...cluster, rows: null }, copyOf(disk), 2);
  expect(jobs()[0]!.status.error).toBe("no topic");
});

test("a table is dropped only by its own name, and when no job reads it", async () => {
  const { run } = await gatewayOn();
  await run("CREATE DATABASE shop", create().replace(" m ", " shop.m "));
  await expect(run("DROP MATERIALIZED TABLE `shop.m`")).rejects.toThrow("belongs to");
  await run("CREATE TABLE hole (k INT) WITH ('connector' = 'blackhole')", "INSERT INTO hole SELECT k FROM shop.m");
  await expect(run("DROP MATERIALIZED TABLE shop.m")).rejects.toThrow("reads shop.m");
});

test("a table whose job has failed for good can be repaired", async () => {
  const { run, seen } = await gatewayOn();
  await run("SET 'restart-strategy.type' = 'none'", create("", sums("1 / (n - 1) > 0")));
  expect(seen()).toBe("FAILED");
  const again = [
    "SET 'restart-strategy.type' = 'none'",
    "SET 'blumfeld.apply' = 'plan'",
    create("", sums("1 / (n - 1) > 0")),
  ];
  expect(await run(...again)).toEqual([expect.stringContaining("m,replace,")]);
  await run(alter(`AS ${sums()}`));
  expect(seen()).toBe(running);
});

test.each([
  ["SELECT SUM(n) AS s FROM streams", /^RUNNING 7,1$/],
  ["SELECT NULLIF(n % 2, 0) AS k, SUM(n) AS s FROM streams GROUP BY NULLIF(n % 2, 0)", /^RUNNING ,6 1,1$/],
  ["SELECT n % 2 AS k FROM streams", /^RUNNING 0,\S{36} 0,\S{36} 1,\S{36}$/],
  ["SELECT SUM(n) % 5 AS s FROM streams GROUP BY n % 2", /^RUNNING 1,1 1,2$/],
])("each row of %s has a key", async (query, rows) => {
  const { run, seen } = await gatewayOn();
  await run(create("", query));
  expect(seen()).toMatch(rows);
});

test("a script plans its tables, and changes only what differs", async () => {
  const { jobs, run, seen } = await gatewayOn();
  const apply = async (mode: string, ...script: string[]) =>
    (await run(`SET 'blumfeld.apply' = '${mode}'`, ...script))[0]!.split(",")[1];
  expect(await apply("plan", create(), "CREATE MATERIALIZED TABLE second_one AS SELECT * FROM m")).toBe("create");
  expect(seen()).toBe("no topic");
  const once = create("REFRESH_MODE = CONTINUOUS", sums("TRUE", "lists"));
  expect(await run("SET 'blumfeld.apply' = 'plan'", once)).toEqual([expect.stringContaining("reads lists only once")]);
  await expect(apply("plan", create(), create())).rejects.toThrow("two materialized tables");
  expect([await apply("run", create()), await apply("run", create())]).toEqual(["create", "unchanged"]);
  const [job] = jobs();
  expect(await apply("run", create("FRESHNESS = INTERVAL '6' SECOND"))).toBe("replace");
  expect(await apply("plan", create("", sums("n > 1")))).toBe("recompute");
  expect([job!.isRunning, job!.definition.settings.checkpointIntervalMs]).toEqual([true, 3000]);
});

test("SHOW CREATE gives a statement that changes nothing", async () => {
  const { jobs, run } = await gatewayOn();
  const clauses = [
    "(`s` BIGINT, PRIMARY KEY (`k`) NOT ENFORCED)",
    "COMMENT 'it''s'",
    "DISTRIBUTED INTO 2 BUCKETS",
    "WITH (\n  'format' = 'csv'\n)",
    "FRESHNESS = INTERVAL '1' MINUTE",
    "REFRESH_MODE = CONTINUOUS",
  ].join("\n");
  const [shown] = await run(create(clauses), "SHOW CREATE MATERIALIZED TABLE m");
  expect(shown).toContain(clauses);
  const [job] = jobs();
  await run(shown!.replace("CREATE", "CREATE OR ALTER"), create().replace("TABLE", "TABLE IF NOT EXISTS"));
  expect([job!.isRunning, job!.definition.settings.checkpointIntervalMs]).toEqual([true, 10_000]);
  expect(await run("SHOW MATERIALIZED TABLES")).toEqual(["m"]);
});

test("what a table cannot do is refused, and changes nothing", async () => {
  const { jobs, run, seen } = await gatewayOn();
  await run(create());
  const changed = (clauses: string) => create(clauses).replace("CREATE", "CREATE OR ALTER");
  for (const [statement, reason] of [
    [create(), "Write CREATE OR ALTER"],
    [changed("PARTITIONED BY (k)"), "Omit PARTITIONED BY"],
    [changed("START_MODE = FROM_NOW"), "FROM_NOW is not supported"],
    [changed("WITH ('topic' = 'other')"), "no option 'topic'"],
    [changed("WITH ('format' = 'csv')"), "its formats"],
    [changed("DISTRIBUTED BY (s)"), "their key (k)"],
    [changed("DISTRIBUTED INTO 3 BUCKETS"), "number of buckets"],
    [changed("(PRIMARY KEY (s) NOT ENFORCED)"), "its key (k)"],
    [changed("(s BIGINT)"), "its column s INT"],
    [changed("(t AS s + 1)"), "computed column"],
    [create().replace(" m ", " `a b` "), "the table's topic"],
    [create().replace(" m ", " lists "), "table or view"],
    [alter("SET REFRESH_MODE = FULL"), "streams"],
    [alter("AS SELECT * FROM m"), "itself"],
    [alter("RESUME WITH ('a' = 'b')"), "such as 'a'"],
    [alter("REFRESH PARTITION (k = 1)"), "Omit PARTITION"],
    [alter("DROP s"), "write CREATE OR ALTER"],
    ["INSERT INTO m VALUES (1, 1)", "is a materialized table"],
    [`STOP JOB '${jobs()[0]!.id}'`, "keeps a materialized table"],
  ] as const)
    await expect.soft(run(statement), statement).rejects.toThrow(reason);
  expect(seen()).toBe(running);
});

test.each(["PARTITIONED BY (k)", "REFRESH_MODE = FULL", "WITH ('sink.rolling-policy.file-size' = '1MB')"])(
  "a new table with %s is a view, and says so",
  async (clauses) => {
    const { run, seen, warnings } = await gatewayOn();
    await run(create(clauses));
    expect([seen(), warnings]).toEqual([
      "no topic",
      [expect.stringMatching(/is a view.* (PARTITIONED BY|the option 'sink.rolling|streams has no end)/)],
    ]);
    expect(await run(create(clauses), "SHOW MATERIALIZED TABLES")).toEqual(["m"]);
  },
);

test("a table that is refreshed in full from a topic warns that it loses what expires", async () => {
  const { run, warnings } = await gatewayOn({ ...newCluster(), hasEnd: true });
  await run(
    "CREATE TABLE orders (n INT) WITH ('connector' = 'kafka')",
    "CREATE MATERIALIZED TABLE m FRESHNESS = INTERVAL '1' DAY REFRESH_MODE = FULL AS SELECT n FROM orders",
  );
  expect(warnings).toContainEqual(expect.stringContaining("Each refresh reads orders again"));
});

test("an ordinary table is not called a view if a materialized one wants its name", async () => {
  const { run, warnings } = await gatewayOn();
  await run(
    "CREATE TABLE m (k INT) WITH ('connector' = 'blackhole')",
    "CREATE MATERIALIZED TABLE IF NOT EXISTS m AS SELECT 1 AS k",
  );
  expect(warnings).toEqual([]);
});

const inTopic = (connector: string) =>
  `WITH ('connector' = '${connector}', 'topic' = 'a', 'properties.bootstrap.servers' = '127.0.0.1:1')`;

test("an endless job without state warns of the records in its keyed table", async () => {
  const { cluster, run, warnings } = await gatewayOn({ ...newCluster(), rows: new Map() });
  const table = `CREATE TABLE up (k INT PRIMARY KEY NOT ENFORCED, s INT) ${inTopic("upsert-kafka")}`;
  const plan = async (query: string) =>
    (await run(table, "SET 'blumfeld.apply' = 'plan'", `INSERT INTO up ${query}`))[0];
  expect(await plan(sums())).toContain("Old rows stay in up");
  expect(await plan(sums("TRUE", "lists"))).toBe("up,create,,,,");
  cluster.firstOffset = 3;
  expect(await plan(sums())).toBe("up,create,,,,");
  cluster.firstOffset = 2;
  await run(table, `INSERT INTO up ${sums()}`);
  expect(warnings.at(-1)).toContain("The topic a has records already");
  expect(await plan(sums())).not.toContain("Old rows");
});

test.each([
  ["0 s", 0, /^GroupAggregate.*gets a wrong result\.$/],
  ["1 d", 0, /^With 'table.exec.state.ttl'.*its row in m.*exact results\.$/],
  ["0 s", 2, /The topic a no longer has its oldest 2 offsets/],
])("a new table with a time to live of %s and input from offset %i warns", async (ttl, firstOffset, warning) => {
  const { run, warnings } = await gatewayOn({ ...newCluster(), firstOffset });
  const input = `CREATE TABLE a (n INT) ${inTopic("kafka")}`;
  await run(input, `SET 'table.exec.state.ttl' = '${ttl}'`, create("", sums("TRUE", "a")));
  expect(warnings.join()).toMatch(warning);
});

test("a changed value gives a notice, which returns only with the next one", async () => {
  const { cluster, hosts, jobs, pass, run } = await gatewayOn();
  await run(create());
  const { notices } = jobs()[0]!;
  for (const isChanged of [false, true, false, true]) {
    if (isChanged) hosts[0]!.changed("n was cut", "1.5");
    cluster.input.push(1);
    await pass(3000);
    expect(notices.all).toMatchObject(isChanged ? [{ text: expect.stringContaining("n was cut") }] : []);
    await notices.dismiss(null);
  }
});

test("DROP names the groups that have read the table", async () => {
  const { run, warnings } = await gatewayOn();
  const groupOf = (groupId: string, topic: string, metadata = "") => ({
    groupId,
    type: "classic",
    state: "Empty",
    error: null,
    offsets: [{ topic, metadata }],
  });
  const ownJob = groupOf("own-job", "m", "blumfeld-sql-checkpoint");
  const groups = [groupOf("lake-m", "m"), groupOf("lake-other", "other"), ownJob] as never;
  vi.spyOn(Admin.prototype, "listGroups").mockResolvedValue(groups);
  vi.spyOn(Admin.prototype, "describeGroups").mockResolvedValue([]);
  vi.spyOn(Admin.prototype, "listOffsetsOfGroups").mockResolvedValueOnce(groups).mockRejectedValue(new Error("down"));
  for (const warning of ["have read m: lake-m. Their copies", "are not known: down"]) {
    await run(create(), "DROP MATERIALIZED TABLE m");
    expect(warnings).toEqual([expect.stringContaining(warning)]);
  }
});

test("a query warns of a table that is being computed, is suspended or has a notice", async () => {
  const { cluster, jobs, pass, run, warnings } = await gatewayOn();
  async function warningsAfter(...statements: string[]): Promise<string[]> {
    await run(...statements, "SELECT * FROM m");
    return warnings.filter((text) => / m (is|has) /.test(text));
  }
  expect(await warningsAfter(create())).toEqual([]);
  cluster.lag = 1;
  expect(await warningsAfter()).toEqual([]);
  expect(await warningsAfter(alter("REFRESH"))).toEqual([expect.stringContaining("is being computed again")]);
  cluster.lag = 0;
  await pass(200);
  expect(await warningsAfter()).toEqual([]);
  const { notices } = jobs().find(({ name }) => name === "m")!;
  await notices.raise({ subject: "gap", kind: "missing", text: "Input is lost." });
  expect(await warningsAfter(alter("SUSPEND"))).toEqual([
    "The materialized table m has a notice: Input is lost.",
    expect.stringContaining("is SUSPENDED"),
  ]);
});

test("no job starts if its session is closed while its topic is checked", async () => {
  const { engine, jobs } = await gatewayOn();
  const runner = engine.openSession();
  await runner.execute("CREATE TABLE streams (n INT) WITH ('connector' = 'stream')");
  await runner.execute(`CREATE TABLE up (k INT PRIMARY KEY NOT ENFORCED, s INT) ${inTopic("upsert-kafka")}`);
  vi.spyOn(Admin.prototype, "listOffsets").mockImplementation(() => runner.close().then(() => []));
  await expect(runner.execute(`INSERT INTO up ${sums()}`)).rejects.toThrow("The session was closed");
  expect(jobs()).toEqual([]);
});
