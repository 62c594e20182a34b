// npm run check -- bench sql-state: a job whose state is much larger than the memory of its process. It counts each of
// many keys twice, with all keys in between, so the second time every key has to be read from the disk.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mustRun } from "../../compat/runner/process.ts";
import type { Figure } from "../measure.ts";
import { blum } from "../service-process.ts";

const heapMegabytes = 256;

export const sqlStateFigures: readonly Figure[] = [
  { name: "rows in a second of CPU time", unit: "/s", better: "higher" },
  { name: `memory, with ${heapMegabytes} MB for objects`, unit: "MB", better: "lower", bound: 1000 },
];

const scriptFor = (keyCount: number, folder: string): string => `
SET 'io.tmp.dirs' = '${folder}';
SET 'table.dml-sync' = 'true';
CREATE TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '100000000',
  'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '${keyCount * 2}');
CREATE TABLE counts (k BIGINT, c BIGINT) WITH ('connector' = 'blackhole');
INSERT INTO counts SELECT MOD(n, ${keyCount}), COUNT(*) FROM numbers GROUP BY MOD(n, ${keyCount});
`;

export async function measureSqlState(keyCount: number): Promise<number[]> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-state-"));
  try {
    const file = join(folder, "count.sql");
    writeFileSync(file, scriptFor(keyCount, folder));
    const command = `${process.execPath} --max-old-space-size=${heapMegabytes} ${blum} sql --file '${file}'`;
    const { cpuSeconds, residentMegabytes } = await costOf(command);
    return [(keyCount * 2) / cpuSeconds, residentMegabytes];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

interface Cost {
  readonly cpuSeconds: number;
  readonly residentMegabytes: number;
}

/** Runs a command in a shell, and measures its CPU time and memory. */
async function costOf(command: string): Promise<Cost> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-cost-"));
  try {
    const report = join(folder, "cost");
    // The process's peak memory is read while the process runs, because it cannot be read after its end.
    const script = `${command} & pid=$!
      peak=0
      while kill -0 $pid 2>/dev/null; do
        now=$(awk '/VmHWM/ { print $2 }' /proc/$pid/status 2>/dev/null)
        peak=\${now:-$peak}
        sleep 0.2
      done
      wait $pid; code=$?
      { echo "$peak"; times; } >'${report}'
      exit $code`;
    await mustRun("bash", ["-c", script], { deadlineMs: 900_000 });
    // The last line of the report has the processor times of the shell's child processes, one of which was the measured command.
    const [peak, , ofChildren] = readFileSync(report, "utf8").trim().split("\n") as [string, string, string];
    const seconds = ofChildren.split(" ").map((text) => {
      const [minutes, rest] = text.replace("s", "").split("m") as [string, string];
      return Number(minutes) * 60 + Number(rest);
    });
    return { cpuSeconds: seconds[0]! + seconds[1]!, residentMegabytes: Number(peak) / 1000 };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
