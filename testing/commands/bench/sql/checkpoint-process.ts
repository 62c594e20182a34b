// The process that `sql-checkpoint` measures. A job fills its state, takes a checkpoint, changes every record, and takes
// another. The process prints the peak of its memory in percent above what it had before, and the longest turn of its loop.

import { SqlEngine } from "@blumfeld/sql";
import { type Connector, sinkOnly } from "@blumfeld/sql/connectors/connector.ts";
import { rowKinds } from "@blumfeld/sql/operators/index.ts";

export interface CheckpointPlan {
  readonly keyCount: number;
  readonly textLength: number;
  /** The folder for the state of jobs. Null: there is none, as in `blum sql`. */
  readonly directory: string | null;
}

const { directory, keyCount, textLength } = JSON.parse(process.argv[2]!) as CheckpointPlan;
const rowsAtOnce = 1000;
let checkpoint: () => Promise<void> | null;
let addedPercent = 0;
let heldMs = 0;

async function measureCheckpoint(): Promise<void> {
  const before = process.memoryUsage.rss();
  let isDone = false;
  const taken = checkpoint()!.finally(() => {
    isDone = true;
  });
  while (!isDone) {
    const startedMs = performance.now();
    await new Promise((resolve) => setTimeout(resolve, 0));
    heldMs = Math.max(heldMs, performance.now() - startedMs);
    addedPercent = Math.max(addedPercent, (process.memoryUsage.rss() / before - 1) * 100);
  }
  await taken;
}

const measured: Connector = {
  name: "measured",
  abilities: () => ({ ...sinkOnly(Object.values(rowKinds)), sends: [rowKinds.insert] }),
  source: () => ({
    async run(output) {
      output.open("rows");
      for (const round of [0, 1]) {
        for (let from = 0; from < keyCount; from += rowsAtOnce)
          await output.deliver("rows", round * keyCount + from + rowsAtOnce, (input) => {
            for (let key = from; key < from + rowsAtOnce; key++)
              input.onRow(rowKinds.insert, [key, Buffer.alloc(textLength, `${key} `).toString()]);
          });
        await measureCheckpoint();
      }
    },
  }),
  sink(_table, host) {
    checkpoint = host.checkpointEarly!;
    const nothing = async (): Promise<void> => {};
    const input = { onRow() {}, onWatermark() {}, onIdle() {}, room: () => null };
    return { ...input, transaction: null, open: nothing, prepare: async () => null, commit: nothing, close: nothing };
  },
};

const engine = new SqlEngine({ directory }, [measured]);
const runner = engine.openRunner();
for (const statement of [
  "SET 'execution.checkpointing.interval' = '1 d'",
  "SET 'restart-strategy.type' = 'none'",
  "SET 'table.dml-sync' = 'true'",
  "CREATE TABLE texts (id BIGINT, s STRING) WITH ('connector' = 'measured')",
  "CREATE TABLE counts (id BIGINT, n BIGINT, s STRING) WITH ('connector' = 'measured')",
  "INSERT INTO counts SELECT id, COUNT(*), MAX(s) FROM texts GROUP BY id",
])
  await runner.execute(statement);
await engine.close();
process.stdout.write(JSON.stringify([addedPercent, heldMs]));
