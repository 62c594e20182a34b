// Tests tables whose rows are in Kafka topics and files: jobs read and write them with a real broker.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Consumer, Producer } from "@blumfeld/client";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, test } from "vitest";
import type { Execution, SqlEngine, StatementRunner } from "../session/index.ts";
import { plainEngine } from "../session/test-support/plain-engine.ts";

async function withEngine(
  work: (run: (sql: string) => Promise<unknown[][]>, folder: string, bootstrap: string) => Promise<void>,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "sql-connectors-"));
  const broker = await startSubject({});
  const { bootstrap } = broker;
  const engine = plainEngine({ directory: join(folder, "jobs") });
  const runner: StatementRunner = engine.openRunner();
  try {
    await work(async (sql) => resultOf(await runner.execute(sql), engine), folder, bootstrap);
  } finally {
    await runner.close();
    await engine.close();
    await broker.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** All rows of a statement's result. Each begins with the number that stands for the kind of its change. For an INSERT, waits until its job has ended. */
async function resultOf(execution: Execution, engine: SqlEngine): Promise<unknown[][]> {
  if (execution.jobId !== null && !execution.isQuery) await engine.jobs.find(execution.jobId)!.done;
  const rows: unknown[][] = [];
  for (;;) {
    const changes = await execution.take(1000, 1000);
    if (changes === null) return rows;
    rows.push(...changes.map(({ kind, row }) => [kind, ...row]));
  }
}

test("a topic is read by the time, key and headers of its records, and written in transactions", async () => {
  await withEngine(async (run, _folder, bootstrap) => {
    await using producer = new Producer({ bootstrapServers: bootstrap });
    const sent = [
      { key: "a", value: '{"id":9007199254740993,"total":1.50}', timestamp: 1000, headers: { trace: "t1" } },
      { key: "b", value: '{"id":2,"total":2.25}', timestamp: 2000 },
    ];
    await producer.send(sent.map((record) => ({ topic: "orders", partition: 0, ...record })));
    const kafka = `'connector' = 'kafka', 'properties.bootstrap.servers' = '${bootstrap}'`;
    await run(`CREATE TABLE orders (id BIGINT, total DECIMAL(10, 2), k STRING, placed TIMESTAMP_LTZ(3) METADATA FROM 'timestamp',
      place BIGINT METADATA FROM 'offset' VIRTUAL, headers MAP<STRING, BYTES> METADATA)
      WITH (${kafka}, 'topic' = 'orders', 'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset',
        'key.format' = 'raw', 'key.fields' = 'k', 'value.format' = 'json', 'value.fields-include' = 'EXCEPT_KEY')`);
    expect(await run("SELECT k, id, total, place, placed FROM orders")).toEqual([
      [0, "a", 9007199254740993n, 150, 0, 1000],
      [0, "b", 2, 225, 1, 2000],
    ]);
    await run(`CREATE TABLE doubled (id BIGINT, total DECIMAL(10, 2)) WITH (${kafka}, 'topic' = 'doubled', 'format' = 'json',
      'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = 'doubled')`);
    await run("INSERT INTO doubled SELECT id, total * 2 FROM orders");
    await using consumer = new Consumer({ bootstrapServers: bootstrap, isolationLevel: "read_committed" });
    await consumer.assignTopics(["doubled"], "beginning");
    const found: unknown[] = [];
    for await (const message of consumer.messages({ until: "end" })) found.push(message.valueText());
    expect(found).toEqual(['{"id":9007199254740993,"total":3}', '{"id":2,"total":4.5}']);
  });
});

test("upsert-kafka keeps the last row of each key, and deletes by records without a value", async () => {
  await withEngine(async (run, _folder, bootstrap) => {
    // The table passes its options that begin with `properties.` to a consumer, a producer and an admin client. Each of them must accept settings that only the
    // others know.
    const kafka = `'properties.bootstrap.servers' = '${bootstrap}', 'properties.group.id' = 'g', 'properties.linger.ms' = '1'`;
    await run(`CREATE TABLE counts (name STRING, c BIGINT, PRIMARY KEY (name) NOT ENFORCED) WITH ('connector' = 'upsert-kafka',
      ${kafka}, 'topic' = 'counts', 'key.format' = 'json', 'value.format' = 'json', 'scan.bounded.mode' = 'latest-offset')`);
    await run("INSERT INTO counts SELECT name, COUNT(*) FROM (VALUES ('x'), ('y'), ('x')) AS t(name) GROUP BY name");
    expect((await run("SELECT SUM(c) FROM counts")).at(-1)).toEqual([2, 3]);
    await using producer = new Producer({ bootstrapServers: bootstrap });
    await producer.send({ topic: "counts", key: '{"name":"x"}', value: null });
    expect((await run("SELECT SUM(c) FROM counts")).at(-1)).toEqual([2, 1]);
  });
});

test("files are read as Windows and spreadsheets write them, and written whole", async () => {
  await withEngine(async (run, folder) => {
    const input = join(folder, "in");
    writeFileSync(input, '\uFEFF1,"two\r\nlines"\r\n2,plain\r\n3,last');
    await run(
      `CREATE TABLE lines (id INT, t STRING) WITH ('connector' = 'filesystem', 'path' = '${input}', 'format' = 'csv')`,
    );
    expect(await run("SELECT * FROM lines")).toEqual([
      [0, 1, "two\r\nlines"],
      [0, 2, "plain"],
      [0, 3, "last"],
    ]);
    const output = join(folder, "out");
    await run(`CREATE TABLE parts (id INT, d DATE) PARTITIONED BY (d)
      WITH ('connector' = 'filesystem', 'path' = '${output}', 'format' = 'json')`);
    await run("INSERT INTO parts SELECT id, DATE '2026-01-31' FROM lines");
    const [file] = readdirSync(join(output, "d=2026-01-31"));
    expect(readFileSync(join(output, "d=2026-01-31", file!), "utf8")).toBe('{"id":1}\n{"id":2}\n{"id":3}\n');
    expect(await run("SELECT d, COUNT(*) FROM parts GROUP BY d")).toContainEqual([2, 20_484, 3]);
  });
});
