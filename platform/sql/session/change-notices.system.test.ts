// Tests the notices of jobs that read change topics: tables that stop at a truncate, and gaps that a reading repairs.
import { Admin } from "@blumfeld/client";
import { schemaOf } from "@blumfeld/connect";
import { MemoryDisk } from "@blumfeld/host/disk";
import {
  type Change,
  type ChangeTopics,
  finalRows,
  startChangeTopics,
} from "@blumfeld/testing/support/sql-change-topics.ts";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

const patiently = { timeout: 100_000, interval: 20 };

let topics: ChangeTopics;
beforeAll(async () => {
  topics = await startChangeTopics();
});
afterAll(() => topics.stop());

const keyed = "id INT, PRIMARY KEY (id) NOT ENFORCED";
const insert = (id: number, partition = 0): Change => ({ op: "c", after: { id }, lsn: id, partition });
const write = (topic: string, changes: readonly Change[], partitionCount = 1) =>
  topics.write({ topic, columns: { id: schemaOf("int32") }, key: ["id"], partitionCount }, changes);

async function session(topic: string, columns: string, settings: Record<string, string> = {}) {
  const lines: string[] = [];
  const engine = topics.engine({ directory: "state", disk: new MemoryDisk(), print: (line) => lines.push(line) });
  onTestFinished(() => engine.close());
  const runner = engine.openRunner(new Map(Object.entries({ "restart-strategy.type": "none", ...settings })));
  await runner.execute(`CREATE TABLE t (${columns}) WITH (${topics.optionsFor(topic)})`);
  await runner.execute("CREATE TABLE printed (id INT) WITH ('connector' = 'print')");
  const job = () => engine.jobs.all().at(-1)!;
  return {
    lines,
    runner,
    job,
    start: () => runner.execute("INSERT INTO printed SELECT id FROM t"),
    subjects: () =>
      job()
        .status.notices.map(({ subject }) => subject.replace(/^.*?\.t:/, "t:"))
        .sort(),
    /** Ends the job with a savepoint, at which the next one begins. */
    async stop(): Promise<void> {
      await runner.execute(`SET 'execution.state-recovery.path' = '${await job().stop("savepoints")}'`);
    },
  };
}

test.each([1, 2])(
  "a table without a key stops before a truncate, in %i subtasks and through a restart",
  async (count) => {
    const topic = `keyless${count}`;
    const truncates = [0, 1].map((partition): Change => ({ op: "t", lsn: 3, partition }));
    await write(topic, [insert(1), insert(2, 1), ...truncates, insert(4), insert(5, 1)], 2);
    const { job, lines, start, stop, subjects } = await session(topic, "id INT", { "parallelism.default": `${count}` });
    const stopped = [0, 1].map((partition) => `t:stopped:${topic}-${partition}`);
    await start();
    await expect.poll(subjects, patiently).toEqual(stopped);
    const notice = { table: expect.stringMatching(/\.t$/), text: expect.stringMatching(/offset 1: .* was truncated/) };
    expect(job().status).toMatchObject({ state: "RUNNING", notices: [notice, notice] });
    await job().notices.dismiss(null);
    await stop();
    await start();
    await expect.poll(subjects, patiently).toEqual(stopped);
    await stop();
    expect(lines.sort()).toEqual(["+I[1]", "+I[2]"]);
  },
);

test("the client of a SELECT gets an error instead", async () => {
  await write("selected", [insert(1), { op: "t", lsn: 2 }]);
  const { runner } = await session("selected", "id INT");
  await expect(finalRows(await runner.execute("SELECT id FROM t"))).rejects.toThrow("the table was truncated");
});

test("with a time to live, a table follows a truncate unless a row can have expired, also in an earlier run", async () => {
  await write("expiring", [insert(1), { op: "t", lsn: 2 }, insert(3)]);
  const { lines, runner, start, stop, subjects } = await session("expiring", keyed, { "table.exec.state.ttl": "1 d" });
  await start();
  await expect.poll(() => lines, patiently).toEqual(["+I[1]", "-D[1]", "+I[3]"]);
  for (const [at, ttl] of ["1 ms", "0 ms"].entries()) {
    await stop();
    await runner.execute(`SET 'table.exec.state.ttl' = '${ttl}'`);
    await start();
    await write("expiring", [insert(4 + at)]);
    await expect.poll(() => lines.at(-1), patiently).toBe(`+I[${4 + at}]`);
  }
  await write("expiring", [{ op: "t", lsn: 6 }, insert(7)]);
  await expect.poll(subjects, patiently).toEqual(["t:stopped:expiring-0"]);
  expect(lines).toHaveLength(5);
});

test("the notice of a gap outlasts a plain truncate, and ends with a new reading", async () => {
  await write("gapped", [insert(1)]);
  const { lines, start, stop, subjects } = await session("gapped", keyed);
  await start();
  await expect.poll(() => lines, patiently).toEqual(["+I[1]"]);
  await stop();
  await write("gapped", [insert(2), { op: "t", lsn: 3 }, insert(4)]);
  await using admin = new Admin({ bootstrapServers: topics.bootstrap });
  await admin.deleteRecords([{ topic: "gapped", partition: 0, beforeOffset: 2 }]);
  await start();
  await expect.poll(() => lines.at(-1), patiently).toBe("+I[4]");
  expect(subjects()).toEqual(["t:gap:gapped-0"]);
  await write("gapped", [{ op: "t", lsn: 5, resync: "one" }]);
  await expect.poll(subjects, patiently).toEqual([]);
});

test("a table whose topic had lost its beginning before the job's first start has a notice", async () => {
  await write("late", [insert(1), insert(2)]);
  await using admin = new Admin({ bootstrapServers: topics.bootstrap });
  await admin.deleteRecords([{ topic: "late", partition: 0, beforeOffset: 1 }]);
  const { lines, start, subjects } = await session("late", keyed);
  await start();
  await expect.poll(() => lines, patiently).toEqual(["+I[2]"]);
  expect(subjects()).toEqual(["t:gap:late-0"]);
});

test("a job that takes each record as a new row says that a resync repeats rows", async () => {
  await write("appended", [insert(1), { ...insert(1), op: "r", resync: "a" }]);
  const { runner, subjects } = await session("appended", keyed);
  await runner.execute(`CREATE TABLE plain (bytes_ BYTES) WITH (${topics.optionsFor("appended", "raw")})`);
  await runner.execute("INSERT INTO printed SELECT 1 FROM plain");
  await expect.poll(subjects, patiently).toEqual([expect.stringContaining("resent:appended")]);
});
