// Tests that a job that writes into a table continues after its process was restarted.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { plainEngine } from "./test-support/plain-engine.ts";

const engineOn = (directory: string) => plainEngine({ directory });

/** Waits until the finished files in a folder have as many lines as expected, and returns these, sorted. */
async function linesIn(folder: string, count: number): Promise<string[]> {
  for (let lines: string[] = []; ; await new Promise((resolve) => setTimeout(resolve, 10))) {
    lines = readdirSync(folder)
      .filter((name) => !name.startsWith("."))
      .flatMap((name) => readFileSync(join(folder, name), "utf8").trimEnd().split("\n"));
    if (lines.length >= count) return lines.sort();
  }
}

test("a job goes on in the next process, with its views, its settings and its state", async () => {
  const folder = mkdtempSync(join(tmpdir(), "sql-continue-"));
  const [input, output, state] = ["in", "out", "jobs"].map((name) => join(folder, name)) as [string, string, string];
  for (const each of [input, output, join(state, "notes")]) mkdirSync(each, { recursive: true });
  writeFileSync(join(state, "notes", "mine"), "not a job");
  writeFileSync(join(input, "1"), "1\n2\n");
  const files = "'connector' = 'filesystem', 'format' = 'csv'";
  const script = [
    "SET 'execution.checkpointing.interval' = '20 ms'",
    "CREATE DATABASE shop",
    "USE shop",
    `CREATE TABLE numbers (n INT) WITH (${files}, 'path' = '${input}', 'source.monitor-interval' = '10 ms')`,
    `CREATE TABLE seen (n INT, c BIGINT) WITH (${files}, 'path' = '${output}', 'sink.rolling-policy.rollover-interval' = '0 ms')`,
    "CREATE VIEW tens AS SELECT n * 10 AS n FROM numbers",
    "BEGIN STATEMENT SET",
    "INSERT INTO seen SELECT n, ROW_NUMBER() OVER (ORDER BY p) FROM (SELECT n, PROCTIME() AS p FROM tens)",
    "END",
  ];
  try {
    const first = engineOn(state);
    const runner = first.openRunner();
    for (const statement of script) await runner.execute(statement);
    expect(await linesIn(output, 2)).toEqual(["10,1", "20,2"]);
    const [job] = first.jobs.all();
    await runner.close();
    await first.close();
    expect(job!.status.state).toBe("SUSPENDED");

    writeFileSync(join(input, "2"), "3\n");
    const second = engineOn(state);
    await second.continueJobs();
    expect(second.jobs.all().map(({ id }) => id)).toEqual([job!.id]);
    expect(await linesIn(output, 3)).toEqual(["10,1", "20,2", "30,3"]);
    await second.jobs.all()[0]!.cancel();
    await second.close();
    expect(readdirSync(state)).toEqual(["notes"]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});
