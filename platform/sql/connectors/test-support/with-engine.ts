// For tests of connectors: an engine in this process, with a folder of its own.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainEngine } from "../../session/test-support/plain-engine.ts";

export interface TestEngine {
  readonly folder: string;
  /** Runs the statements to their end, and returns the rows of the last one. Rejects if one of them fails. */
  run(...statements: readonly string[]): Promise<unknown[][]>;
}

export async function withEngine(work: (engine: TestEngine) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "sql-files-"));
  const engine = plainEngine();
  const runner = engine.openRunner();
  async function run(...statements: readonly string[]): Promise<unknown[][]> {
    let rows: unknown[][] = [];
    for (const statement of statements) {
      const execution = await runner.execute(statement);
      rows = [];
      for (let changes = await execution.take(1000, 1000); changes !== null; changes = await execution.take(1000, 1000))
        rows.push(...changes.map(({ row }) => [...row]));
      if (!statement.startsWith("INSERT")) continue;
      const job = engine.jobs.find(execution.jobId!)!;
      await job.done;
      const { error, state } = job.status;
      if (state !== "FINISHED") throw new Error(`the job is ${state}: ${error}`);
    }
    return rows;
  }
  try {
    await run("SET 'restart-strategy.type' = 'none'", "SET 'table.local-time-zone' = 'UTC'");
    await work({ folder, run });
  } finally {
    await runner.close();
    await engine.close();
    rmSync(folder, { recursive: true, force: true });
  }
}
