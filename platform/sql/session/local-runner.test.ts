import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { plainEngine } from "./test-support/plain-engine.ts";

test("with table.dml-sync, INSERT has written its rows when it answers", async () => {
  const folder = mkdtempSync(join(tmpdir(), "sql-sync-"));
  const engine = plainEngine();
  const runner = engine.openRunner(new Map([["table.dml-sync", "true"]]));
  try {
    await runner.execute(
      `CREATE TABLE written (n INT) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '${join(folder, "out")}')`,
    );
    await runner.execute("INSERT INTO written VALUES (1), (2)");
    expect(engine.jobs.all().map(({ status }) => status.state)).toEqual(["FINISHED"]);
    const result = await runner.execute("SELECT n FROM written");
    expect((await result.take(10, 5_000))?.map(({ row }) => row)).toEqual([[1], [2]]);
  } finally {
    await runner.close();
    await engine.close();
    rmSync(folder, { recursive: true, force: true });
  }
});

test("a session forgets its queries when they have ended", async () => {
  const engine = plainEngine();
  const runner = engine.openRunner();
  await runner.execute("SELECT 1");
  const [job] = engine.jobs.all();
  await job!.done;
  const cancel = vi.spyOn(job!, "cancel");
  await runner.close();
  expect(cancel).not.toHaveBeenCalled();
  await engine.close();
});

test("a query whose state grows beyond the limit ends with advice, and is not started again", async () => {
  const engine = plainEngine();
  const runner = engine.openRunner(new Map([["blumfeld.state.records.max", "100"]]));
  await runner.execute(`CREATE TABLE numbers (n BIGINT) WITH ('connector' = 'datagen',
    'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '1000000')`);
  await runner.execute("CREATE TABLE nowhere (n BIGINT, c BIGINT) WITH ('connector' = 'blackhole')");
  await runner.execute("INSERT INTO nowhere SELECT n, COUNT(*) FROM numbers GROUP BY n");
  const [job] = engine.jobs.all();
  await expect(job!.done).rejects.toThrow(/blumfeld\.state\.records\.max allows 100\. .*table\.exec\.state\.ttl/);
  expect(job!.status).toMatchObject({ state: "FAILED", restarts: 0 });
  await engine.close();
});
