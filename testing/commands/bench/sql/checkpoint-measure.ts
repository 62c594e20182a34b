// npm run check -- bench sql-checkpoint: what a checkpoint of a large state in memory costs the process. Reports the worse of two
// jobs: one with many narrow groups and a folder for its state, and one with wide groups and no folder.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mustRun } from "../../compat/runner/process.ts";
import { Bundles } from "../../exactly-once/processes.ts";
import type { Figure } from "../measure.ts";
import type { CheckpointPlan } from "./checkpoint-process.ts";

const program = "bench/sql/checkpoint-process";

export const sqlCheckpointFigures: readonly Figure[] = [
  { name: "memory that a checkpoint adds", unit: "%", better: "lower", bound: 25 },
  { name: "longest turn of the event loop in a checkpoint", unit: "ms", better: "lower", bound: 100 },
];

export async function measureSqlCheckpoint(keyCount: number): Promise<number[]> {
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-sql-checkpoint-"));
  const bundles = await Bundles.create([program]);
  try {
    const plans: readonly CheckpointPlan[] = [
      { keyCount, textLength: 20, directory },
      { keyCount: keyCount / 5, textLength: 1000, directory: null },
    ];
    const results: number[][] = [];
    for (const plan of plans) {
      const output = await mustRun(process.execPath, [bundles.file(program), JSON.stringify(plan)], {
        deadlineMs: 600_000,
      });
      results.push(JSON.parse(output) as number[]);
    }
    return sqlCheckpointFigures.map((_, at) => Math.max(...results.map((figures) => figures[at]!)));
  } finally {
    bundles.remove();
    rmSync(directory, { recursive: true, force: true });
  }
}
