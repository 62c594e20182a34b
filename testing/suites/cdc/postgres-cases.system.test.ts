// Tests what the recorded workload does not reach, with a real PostgreSQL and without a worker: restarts within transactions, partitions, signals, the outbox,
// large rows, and everything that a user can get wrong.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Producer } from "@blumfeld/client";
import type { Config } from "@blumfeld/connect";
import { sourceSamples } from "@blumfeld/connect/service/sample-records.ts";
import { checkPostgres, postgresCdc } from "@blumfeld/connectors/postgres-cdc";
import { Database } from "@blumfeld/connectors/postgres-cdc/base/database.ts";
import { outboxOf, publicationOf } from "@blumfeld/connectors/postgres-cdc/base/settings.ts";
import { Outbox } from "@blumfeld/connectors/postgres-cdc/reading/outbox.ts";
import { startBroker } from "blumfeld";
import type pg from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { type Fields, PostgresRuns, run, shown } from "../../commands/compat/cdc/postgres-runs.ts";
import { databasePassword } from "../../commands/compat/connect/databases.ts";
import { silentLogger } from "../../support/connect/connector-lab.ts";

describe("PostgresCdc on a real database", { timeout: 360_000 }, () => {
  let runs: PostgresRuns;
  let client: pg.Client;
  const connected = (user: string, password: string): Promise<pg.Client> => runs.connect(user, password);
  const configOf = (...given: Parameters<PostgresRuns["configOf"]>): Config => runs.configOf(...given);
  beforeAll(async () => {
    runs = await PostgresRuns.start();
    client = runs.client;
  }, 120_000);
  afterAll(() => runs?.close(), 60_000);

  test("a run that ends within a transaction is continued without a repetition, also among rows of one COPY", async () => {
    await client.query("CREATE TABLE steps (id int PRIMARY KEY, t text)");
    const config = configOf("steps", "public.steps", { "max.batch.size": "3" });
    let { offsets } = await run(config);
    // PostgreSQL writes many rows of one COPY statement into a single entry of its log, so all of these rows have the same position in the log.
    await client.query("BEGIN; INSERT INTO steps SELECT i, 'x' FROM generate_series(1, 3) i; COMMIT");
    await client.query("COPY steps FROM PROGRAM 'seq 4 20 | sed s/$/,y/' (FORMAT csv)");
    await client.query("UPDATE steps SET id = 100 WHERE id = 1");
    const seen: string[] = [];
    for (let part = 0; part < 12; part++) {
      const next = await run(config, offsets, 2);
      offsets = next.offsets;
      seen.push(...shown(next.records));
    }
    expect(seen).toEqual([...Array.from({ length: 20 }, (_, index) => `c ${index + 1}`), "d 1", "- 1", "c 100"]);
  });

  test("a dry run shows rows, and neither creates nor drops a slot or a publication", async () => {
    await client.query("CREATE TABLE tried (id int PRIMARY KEY); INSERT INTO tried VALUES (1), (2)");
    const config = configOf("tried", "public.tried", { "slot.drop.on.stop": "true" });
    const made = async (): Promise<number | null> => {
      const slots = "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'tried'";
      return (await client.query(`${slots} UNION ALL SELECT 1 FROM pg_publication WHERE pubname = 'tried'`)).rowCount;
    };
    expect(shown(await sourceSamples(postgresCdc, config, silentLogger))).toEqual(["r 1", "r 2"]);
    expect(await made()).toBe(0);
    await run({ ...config, "slot.drop.on.stop": "false" });
    expect(shown(await sourceSamples(postgresCdc, config, silentLogger))).toEqual(["r 1", "r 2"]);
    expect(await made()).toBe(2);
  });

  test("partitions have their own topics, or that of their table", async () => {
    await client.query(`CREATE TABLE sales (id int, day date, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
      CREATE TABLE sales_1 PARTITION OF sales FOR VALUES FROM ('2024-01-01') TO ('2025-01-01');
      INSERT INTO sales VALUES (1, '2024-05-05')`);
    for (const [name, isViaRoot, topic] of [
      ["leaves", "false", "leaves.public.sales_1"],
      ["roots", "true", "roots.public.sales"],
    ] as const) {
      const config = configOf(name, "public.sales.*", { "publish.via.partition.root": isViaRoot });
      const first = await run(config);
      await client.query(`INSERT INTO sales VALUES (${isViaRoot === "true" ? 3 : 2}, '2024-06-06')`);
      const second = await run(config, first.offsets);
      expect([...first.records, ...second.records].map((record) => record.topic)).toEqual(
        Array.from({ length: name === "roots" ? 3 : 2 }, () => topic),
      );
    }
  });

  test("signals read tables again: in chunks while rows change, or at once", async () => {
    await client.query(`CREATE TABLE signals (id varchar(64) PRIMARY KEY, type varchar(32), data varchar(2048));
      CREATE TABLE goods (id int PRIMARY KEY, n int); INSERT INTO goods SELECT i, 0 FROM generate_series(1, 50) i`);
    const config = configOf("goods", "public.goods", {
      "signal.data.collection": "public.signals",
      "incremental.snapshot.chunk.size": "7",
      "publication.autocreate.mode": "all_tables",
    });
    const first = await run(config);
    expect(first.records).toHaveLength(50);
    const ask = (id: string, data: object) =>
      client.query("INSERT INTO signals VALUES ($1, 'execute-snapshot', $2)", [id, JSON.stringify(data)]);
    await ask("1", { "data-collections": ["public.goods"] });
    let isOver = false;
    const changing = (async () => {
      for (let n = 1; !isOver; n++) await client.query(`UPDATE goods SET n = ${n} WHERE id = ${1 + (n % 50)}`);
    })();
    const second = await run(config, first.offsets, 1500);
    isOver = true;
    await changing;
    const rows = new Map<unknown, number>();
    const again = new Set<unknown>();
    for (const { value } of second.records) {
      const { after, op } = value as {
        readonly op: string;
        readonly after: { readonly id: number; readonly n: number };
      };
      // The operation `r` means that a snapshot has read the row. Such a record must not be older than the row's last change.
      if (op === "r") expect(after.n).toBeGreaterThanOrEqual(rows.get(after.id) ?? 0);
      if (op === "r") again.add(after.id);
      rows.set(after.id, after.n);
    }
    expect(rows.size).toBe(50);
    expect(again.size).toBeGreaterThan(0);
    const condition = { "data-collection": "public.goods", filter: "id <= 2" };
    const third = await run(config, second.offsets);
    await ask("2", { type: "blocking", "data-collections": ["public.goods"], "additional-conditions": [condition] });
    await ask("3", {
      type: "incremental",
      "data-collections": ["public.goods"],
      "additional-conditions": [{ ...condition, filter: "nonsense" }],
    });
    await client.query("UPDATE goods SET n = -1 WHERE id = 50");
    const fourth = await run(config, third.offsets);
    // A blocking snapshot reads the rows in the order of their pages, which the updates have changed.
    expect(shown(fourth.records).join()).toMatch(/^(r 1,r 2|r 2,r 1),u 50$/);
  });

  test("signals arrive although the settings do not choose their table, and the marks of a snapshot can be deleted", async () => {
    await client.query(`CREATE TABLE requests (id varchar(64) PRIMARY KEY, type varchar(32), data varchar(2048));
      CREATE TABLE told (id int PRIMARY KEY); INSERT INTO told VALUES (1), (2), (3)`);
    const config = configOf("told", "public.told", {
      "signal.data.collection": "public.requests",
      "incremental.snapshot.chunk.size": "2",
      "incremental.snapshot.watermarking.strategy": "INSERT_DELETE",
    });
    const { offsets } = await run(config);
    const data = JSON.stringify({ "data-collections": ["public.told"] });
    await client.query("INSERT INTO requests VALUES ('1', 'execute-snapshot', $1)", [data]);
    expect(shown((await run(config, offsets, 1000, 6)).records)).toEqual(["r 1", "r 2", "r 3"]);
    const { rows } = await client.query("SELECT type FROM requests WHERE type LIKE 'snapshot-window%'");
    expect(rows.length).toBeLessThan(3);
  });

  test("the status names tables that the publication lacks", async () => {
    await client.query("CREATE TABLE known (id int PRIMARY KEY); CREATE PUBLICATION lacking FOR TABLE known");
    await client.query("CREATE TABLE forgotten (id int PRIMARY KEY)");
    const stop = new AbortController();
    const task = await postgresCdc.startTask({
      connector: "lacking",
      task: 0,
      settings: { get: () => null } as never,
      config: configOf("lacking", "public.known,public.forgotten", { "publication.autocreate.mode": "disabled" }),
      logger: { info() {}, warn() {}, error() {}, debug() {} } as never,
      signal: stop.signal,
      offsets: async () => [null],
    });
    while (task.report!().notice === null) await task.poll();
    expect(task.report!().notice).toContain('ALTER PUBLICATION "lacking" ADD TABLE ONLY "public"."forgotten"');
    stop.abort();
    await task.close?.();
  });

  test("signals also come from a file and from a topic", async () => {
    await client.query("CREATE TABLE asked (id int PRIMARY KEY); INSERT INTO asked VALUES (1)");
    await using broker = await startBroker({ storage: "memory", port: 0 });
    const folder = mkdtempSync(join(tmpdir(), "blumfeld-signals-"));
    const file = join(folder, "signals.txt");
    const config = configOf("asked", "public.asked", {
      "signal.enabled.channels": "file,kafka",
      "signal.file": file,
      "signal.poll.interval.ms": "100",
      "signal.kafka.bootstrap.servers": broker.bootstrap,
    });
    const first = await run(config);
    const request = { type: "execute-snapshot", data: { "data-collections": ["public.asked"] } };
    writeFileSync(file, `no signal\n${JSON.stringify(request)}\n`);
    const second = await run(config, first.offsets);
    expect(shown(second.records)).toEqual(["r 1"]);
    expect(readFileSync(file, "utf8")).toBe("");
    await using producer = new Producer({ bootstrapServers: broker.bootstrap });
    // The connector reads only signals that arrive after it has begun to read the signal topic. The test does not know when that is, so it sends the signal
    // again and again until the connector has read it.
    let isOver = false;
    const sending = (async () => {
      while (!isOver) {
        await producer.send({ topic: "asked-signal", partition: 0, key: "asked", value: JSON.stringify(request) });
        await delay(500);
      }
    })();
    const third = await run(config, second.offsets, 20, 20);
    isOver = true;
    await sending;
    rmSync(folder, { recursive: true });
    expect(new Set(shown(third.records))).toEqual(new Set(["r 1"]));
  });

  test("the outbox table is made, and its rows are deleted when they are stored", async () => {
    const config = configOf("outbox", "public.outbox", { "blumfeld.outbox.table": "public.outbox" });
    const first = await run(config);
    await client.query(
      "INSERT INTO outbox VALUES ('00000000-0000-4000-8000-000000000001', 'Order', '1', 'Created', '{}')",
    );
    // The connector deletes rows of the outbox only after their offsets are stored. `runSource` stores offsets at the end of a run, so another run is needed to
    // delete the rows.
    let { offsets } = await run(config, first.offsets);
    const count = async () => Number((await client.query("SELECT count(*) AS n FROM outbox")).rows[0].n);
    const stop = new AbortController();
    const task = await postgresCdc.startTask({
      connector: "outbox",
      task: 0,
      settings: { get: () => null } as never,
      config,
      logger: { info() {}, warn() {}, error() {}, debug() {} } as never,
      signal: stop.signal,
      offsets: async () => [offsets[0]?.offset ?? null],
    });
    for (const endMs = performance.now() + 30_000; (await count()) > 0 && performance.now() < endMs;) {
      const records = await task.poll();
      for (const { sourceOffset, sourcePartition, value } of records) {
        expect(value).toBeNull();
        offsets = [{ partition: sourcePartition, offset: sourceOffset }];
      }
      await task.commit?.(offsets);
    }
    stop.abort();
    await task.close?.();
    expect(await count()).toBe(0);
  });

  test("the rows that an outbox's snapshot has sent are deleted by a later run", async () => {
    await client.query("CREATE TABLE early (id int PRIMARY KEY); INSERT INTO early VALUES (1)");
    const config = configOf("early", "public.early", { "blumfeld.outbox.table": "public.early" });
    const { offsets, records } = await run(config);
    expect(shown(records)).toEqual(["r 1"]);
    const session = await new Database(config).connect();
    onTestFinished(() => session.close());
    const outbox = new Outbox(session, outboxOf(config)!, offsets[0]!.offset);
    for (const _round of ["look", "delete"]) expect(await outbox.clean(2n ** 62n, publicationOf(config))).toBeNull();
    expect((await client.query("SELECT id FROM early")).rows).toEqual([]);
  });

  test("an outbox's events that the cluster has lost are sent again or skipped, as the user says", async () => {
    vi.stubEnv("BLUMFELD_HOUSEKEEPING_MS", "");
    onTestFinished(() => void vi.unstubAllEnvs());
    const settings = { "blumfeld.outbox.table": "public.events", "blumfeld.outbox.format": "records" };
    const config = configOf("events", "public.events", settings);
    const trusting = (what: string) => ({ ...config, "offset.mismatch.strategy": `trust_${what}` });
    const send = (topic: string) =>
      client.query("INSERT INTO events (topic, headers, timestamp_ms) VALUES ($1, '[]', 0)", [topic]);
    const topicsOf = ({ records }: Awaited<ReturnType<typeof run>>) => records.map(({ topic }) => topic);
    const first = await run(config, [], 1);
    // `run` stores offsets only at its end, so the relay cannot open its table by itself.
    await client.query(`ALTER TABLE events DROP CONSTRAINT relay_has_not_started;
      COMMENT ON TABLE events IS 'Sent by the Blumfeld relay ${config["topic.prefix"]}'`);
    await send("kept");
    const { offsets: copied } = await run(config, first.offsets);
    await send("lost");
    await send("lost");
    expect(topicsOf(await run(config, copied))).toEqual(["lost", "lost"]);
    await client.query("DELETE FROM events");
    await expect(run(config, copied)).rejects.toThrow("The database still has them");
    expect(topicsOf(await run(trusting("offset"), copied))).toEqual(["lost", "lost"]);
    await send("new");
    expect(topicsOf(await run(trusting("slot"), copied))).toEqual(["new"]);
  });

  test("an outbox of rows that has lost its slot stops and keeps its rows, also with automatic resyncs", async () => {
    const settings = { "blumfeld.outbox.table": "public.slotless", "blumfeld.resync.mode": "auto" };
    const config = configOf("slotless", "public.slotless", settings);
    const { offsets } = await run(config);
    await client.query("INSERT INTO slotless VALUES (gen_random_uuid(), 'Order', '1', 'Created', '{}')");
    // The slot is in use until the server has noticed the end of the run.
    await vi.waitFor(() => client.query("SELECT pg_drop_replication_slot('slotless')"), { timeout: 60_000 });
    await expect(run(config, offsets)).rejects.toThrow("slotless is gone, so changes may be lost. Stop the relay");
    expect((await client.query("SELECT id FROM slotless")).rows).toHaveLength(1);
  });

  test("large rows and wide tables pass", async () => {
    const columns = Array.from({ length: 1599 }, (_, index) => `c${index} int`).join(", ");
    await client.query(
      `CREATE TABLE wide (id int PRIMARY KEY, ${columns}); CREATE TABLE large (id int PRIMARY KEY, t text)`,
    );
    const config = configOf("sizes", "public.wide,public.large");
    const first = await run(config);
    await client.query(
      "INSERT INTO wide (id, c1598) VALUES (1, 5); INSERT INTO large VALUES (1, repeat('x', 100000000))",
    );
    const { records } = await run(config, first.offsets, 1000, 30);
    const rows = records.map(({ value }) => (value as { readonly after: Fields }).after);
    expect(rows[0]).toMatchObject({ id: 1, c1598: 5 });
    expect(String(rows[1]!.t)).toHaveLength(100_000_000);
  });

  test("a slot that is gone, moved or foreign is told, and when_needed starts over", async () => {
    await client.query("CREATE TABLE kept (id int PRIMARY KEY); INSERT INTO kept VALUES (1)");
    const config = configOf("kept", "public.kept");
    const { offsets } = await run(config);
    const restart = (more: Config = {}) => run({ ...config, ...more }, offsets);
    // The server releases the slot a moment after the connector has closed its connection.
    const active = "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'kept' AND active";
    await expect.poll(async () => (await client.query(active)).rowCount).toBe(0);
    await client.query("SELECT pg_drop_replication_slot('kept')");
    await expect(restart()).rejects.toThrow(/the replication slot kept is gone, so changes may be lost.*when_needed/);
    await client.query("INSERT INTO kept VALUES (2)");
    await client.query("SELECT pg_create_logical_replication_slot('kept', 'pgoutput')");
    await expect(restart()).rejects.toThrow("another program has moved the slot");
    expect(shown((await restart({ "snapshot.mode": "when_needed" })).records)).toEqual(["r 1", "r 2"]);
    await client.query("SELECT pg_create_physical_replication_slot('foreign_one')");
    await expect(restart({ "slot.name": "foreign_one" })).rejects.toThrow("of a physical standby");
  });

  test("rows that vanish between a snapshot without a stored offset and its repetition are deleted", async () => {
    await client.query("CREATE TABLE twice (id int PRIMARY KEY); INSERT INTO twice VALUES (1), (2), (3)");
    const config = configOf("twice", "public.twice");
    const first = await run(config, [], 2);
    expect(shown(first.records)).toEqual(["r 1", "r 2"]);
    await client.query("INSERT INTO twice VALUES (4)");
    await client.query("DELETE FROM twice WHERE id = 1");
    await client.query("UPDATE twice SET id = 5 WHERE id = 2");
    await client.query("DELETE FROM twice WHERE id = 3; INSERT INTO twice VALUES (3)");
    const snapshot = ["r 4", "r 5", "r 3"];
    const log = ["d 1", "- 1", "d 2", "- 2", "c 5", "d 3", "- 3", "c 3"];
    expect(shown((await run(config, [], 12, 100)).records)).toEqual([...snapshot, ...log]);
  });

  test("the changes that follow a repeated snapshot have the columns that were added before it", async () => {
    await client.query("CREATE TABLE wider (id int PRIMARY KEY); INSERT INTO wider VALUES (1), (2), (3)");
    const config = configOf("wider", "public.wider");
    await run(config, [], 2);
    await client.query("DELETE FROM wider WHERE id = 1; INSERT INTO wider VALUES (4)");
    await client.query("ALTER TABLE wider ADD n int NOT NULL DEFAULT 7; ALTER TABLE wider ALTER n DROP DEFAULT");
    const { records } = await run(config, [], 7, 100);
    expect(shown(records)).toEqual(["r 2", "r 3", "r 4", "d 1", "- 1", "c 4"]);
    expect(records.at(-1)!.value).toMatchObject({ after: { id: 4, n: 7 } });
  });

  test("an open transaction holds up a new slot: the task says so, and ends when it has to", async () => {
    const other = await connected("postgres", databasePassword);
    await other.query("CREATE TABLE held (id int PRIMARY KEY)");
    await other.query("BEGIN; INSERT INTO held VALUES (1)");
    const stop = new AbortController();
    const task = await postgresCdc.startTask({
      connector: "held",
      task: 0,
      settings: { get: () => null } as never,
      config: configOf("held", "public.held"),
      logger: { info() {}, warn() {}, error() {}, debug() {} } as never,
      signal: stop.signal,
      offsets: async () => [null],
    });
    while (task.report!().notice === null) await task.poll();
    expect(task.report!().notice).toContain("pg_stat_activity shows them");
    stop.abort();
    await task.close?.();
    await other.end();
  });

  test("a task that waits for a lock ends when it has to, and its slot is dropped if that is wanted", async () => {
    await client.query("CREATE TABLE locked (id int PRIMARY KEY)");
    const config = configOf("locked", "public.locked", { "slot.drop.on.stop": "true" });
    const slots = async () =>
      (await client.query("SELECT FROM pg_replication_slots WHERE slot_name = 'locked'")).rowCount;
    await run(config);
    expect(await slots()).toBe(0);
    const other = await connected("postgres", databasePassword);
    await other.query("BEGIN; LOCK TABLE locked");
    const stop = new AbortController();
    const task = await postgresCdc.startTask({
      connector: "locked",
      task: 0,
      settings: { get: () => null } as never,
      config: { ...config, "slot.drop.on.stop": "false", "replica.identity.autoset.values": "public.locked:FULL" },
      logger: { info() {}, warn() {}, error() {}, debug() {} } as never,
      signal: stop.signal,
      offsets: async () => [null],
    });
    const polled = task.poll();
    const waiting = "SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
    while ((await client.query(waiting)).rowCount === 0) await delay(50);
    stop.abort();
    expect(await polled).toEqual([]);
    await task.close?.();
    await other.end();
  });

  test("a table that is created while a new slot waits is read too", async () => {
    const other = await connected("postgres", databasePassword);
    await other.query("CREATE TABLE waited (id int PRIMARY KEY); BEGIN; INSERT INTO waited VALUES (1)");
    const tables = "public.waited,public.arrived";
    const reading = run(configOf("arrived", tables, { "publication.autocreate.mode": "all_tables" }), [], 2, 60);
    const isWaiting = async () =>
      (await client.query("SELECT FROM pg_replication_slots WHERE slot_name = 'arrived'")).rowCount === 1;
    while (!(await isWaiting())) await delay(50);
    await client.query("CREATE TABLE arrived (id int PRIMARY KEY); INSERT INTO arrived VALUES (2)");
    await other.query("COMMIT");
    expect(shown((await reading).records)).toEqual(["r 2", "r 1"]);
    await other.end();
  });

  test("a slot is kept through a failover from PostgreSQL 17 on", async () => {
    await client.query("CREATE TABLE moving (id int PRIMARY KEY); INSERT INTO moving VALUES (1)");
    const { rows } = await client.query("SELECT current_setting('server_version_num')::int AS version");
    const first = run(configOf("moving", "public.moving", { "slot.failover": "true" }));
    if (rows[0].version < 170_000) return expect(first).rejects.toThrow("slot.failover=true needs PostgreSQL 17");
    expect(shown((await first).records)).toEqual(["r 1"]);
    const slots = await client.query("SELECT failover FROM pg_replication_slots WHERE slot_name = 'moving'");
    expect(slots.rows).toEqual([{ failover: true }]);
  });

  test("what is missing is told with the next step, and the check prints its SQL", async () => {
    await client.query("CREATE TABLE keyless (a int); CREATE TABLE odd (id int PRIMARY KEY, n numeric)");
    await client.query("CREATE ROLE reader LOGIN PASSWORD 'reader'; INSERT INTO odd VALUES (1, 'NaN')");
    const tables = "public.keyless,public.odd";
    const reader = { "database.user": "reader", "database.password": "reader" };
    await expect(run(configOf("rights", tables, { "database.password": "wrong" }))).rejects.toThrow(
      "Check database.user",
    );
    await expect(run(configOf("rights", tables, reader))).rejects.toThrow("blum cdc check");
    await expect(run(configOf("rights", "public.odd"))).rejects.toThrow(
      "set decimal.handling.mode to double or string",
    );

    const url = new URL(`postgresql://reader:reader@127.0.0.1:${runs.server.port}/postgres`);
    const check = async () => (await checkPostgres(url, { tables })).filter(({ level }) => level === "problem");
    const problems = await check();
    expect(problems.map((finding) => finding.check)).toEqual(["rights", "rights", "keys"]);
    for (const statement of problems.flatMap(({ sql }) => sql)) await client.query(statement);
    expect(await check()).toEqual([]);
  });
});
