// npm run bench -- sql-state: a job whose state is much larger than the memory of its process. It counts each of many keys twice, with all keys in between, so
// the second time every key has to be read from the disk.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Figure } from "../measure.ts";
import { blum } from "../service-process.ts";
import { costOf } from "./sql-measures.ts";

const heapMegabytes = 256;

export const sqlStateFigures: readonly Figure[] = [
  { name: "rows in a second of processor time", unit: "/s", better: "higher" },
  { name: `memory, with ${heapMegabytes} MB for objects`, unit: "MB", better: "lower", bound: 1000 },
];

const scriptFor = (keyCount: number, folder: string): string => `
SET 'state.backend.type' = 'rocksdb';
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
