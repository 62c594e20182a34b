import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { SqlEngine } from "../session/engine.ts";
import { type HeapUser, SharedHeap } from "./state-limit.ts";

/** A heap of 1,000 bytes, with jobs whose states have these sizes. */
function heapWith(sizes: readonly number[]) {
  const bytes = { other: 0, garbage: 0, collections: 0 };
  const usedBytes = (): number => bytes.other + bytes.garbage + users.reduce((sum, { size }) => sum + size, 0);
  const collect = (): void => void Object.assign(bytes, { garbage: 0, collections: bytes.collections + 1 });
  const heap = new SharedHeap({ bytesMax: 1000, usedBytes, oldBytes: usedBytes, collect });
  const stopped: number[] = [];
  const users = sizes.map((size, index): HeapUser & { size: number; dueBytes: number } => ({
    size,
    dueBytes: 0,
    measureHeap: () => size,
    onHeapFull: () => void stopped.push(index),
  }));
  for (const user of users) heap.enter(user);
  return { bytes, heap, stopped, users };
}

test("a full heap stops only the job with the largest state, whichever job grows", () => {
  const { heap, stopped, users } = heapWith([100, 650, 100]);
  for (const user of users) heap.check(user);
  expect(stopped).toEqual([1]);
});

test("garbage stops no job", () => {
  const { bytes, heap, stopped, users } = heapWith([600]);
  bytes.garbage = 300;
  heap.check(users[0]!);
  heap.check(users[0]!);
  expect([stopped, bytes.collections]).toEqual([[], 1]);
});

test("a job is stopped before it asks for more than is left", () => {
  const { heap, stopped, users } = heapWith([500]);
  users[0]!.dueBytes = 500;
  heap.check(users[0]!);
  expect(stopped).toEqual([0]);
});

test("a job with hardly any state is not stopped for what the rest of the process holds", () => {
  const { bytes, heap, stopped, users } = heapWith([1]);
  bytes.other = 900;
  heap.check(users[0]!);
  expect([stopped, bytes.collections]).toEqual([[], 0]);
});

/** Runs a query on 2,000 rows with a text of this length. */
async function run(query: string, length: number, settings: Readonly<Record<string, string>>): Promise<void> {
  const engine = new SqlEngine();
  const runner = engine.openRunner(new Map(Object.entries({ ...settings, "table.dml-sync": "true" })));
  try {
    await runner.execute(`CREATE TABLE t (n INT, s AS REPEAT('x', ${length}) || CAST(n AS STRING)) WITH (
      'connector' = 'datagen', 'rows-per-second' = '1000000',
      'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '2000')`);
    await runner.execute("CREATE TABLE nowhere (n BIGINT, s STRING) WITH ('connector' = 'blackhole')");
    await runner.execute(`INSERT INTO nowhere ${query}`);
  } finally {
    await engine.close();
  }
}

test.each([
  ["streaming", "SELECT n, MAX(s) FROM t GROUP BY n"],
  ["streaming", "SELECT COUNT(DISTINCT s), '' FROM t"],
  ["streaming", "SELECT a.n, a.s FROM t a JOIN t b ON a.n = b.n"],
  ["batch", "SELECT ROW_NUMBER() OVER (ORDER BY s), s FROM t"],
])("the limit counts bytes, so it stops wide rows and not narrow ones: %s %s", async (mode, query) => {
  const settings = { "blumfeld.state.bytes.max": "2 mb", "execution.runtime-mode": mode };
  await run(query, 10, settings);
  await expect(run(query, 3000, settings)).rejects.toThrow(/bytes\.max allows 2048 kB\. .*table\.exec\.state\.ttl/);
});

test("large checkpoints of a job without a folder are in a temporary one until the job ends", async () => {
  const folder = mkdtempSync(join(tmpdir(), "sql-spill-"));
  const engine = new SqlEngine();
  try {
    const runner = engine.openRunner(new Map([["io.tmp.dirs", folder]]));
    await runner.execute("CREATE TABLE t (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1000')");
    await runner.execute("CREATE TABLE nowhere (n INT, s STRING) WITH ('connector' = 'blackhole')");
    await runner.execute("SET 'execution.checkpointing.interval' = '10 ms'");
    await runner.execute(
      "INSERT INTO nowhere SELECT n, MAX(REPEAT('x', 10000) || CAST(n AS STRING)) FROM t GROUP BY n",
    );
    const [job] = engine.jobs.all();
    while (job!.status.stateBytes < 2_000_000) await new Promise((resolve) => setTimeout(resolve, 5));
    expect(readdirSync(folder)).not.toEqual([]);
    await job!.cancel();
    expect(readdirSync(folder)).toEqual([]);
  } finally {
    await engine.close();
    rmSync(folder, { recursive: true, force: true });
  }
});
