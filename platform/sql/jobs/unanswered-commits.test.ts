// Tests jobs that fail in the commit of their first transaction: after it has taken effect, or before it was requested.

import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import type { Connector, SinkTransaction } from "../connectors/connector.ts";
import { type Row, rowKinds } from "../operators/index.ts";
import { SqlEngine } from "../session/engine.ts";

const rowCount = 3;

/** A system that the job reads from and writes to. It loses the answer to the first commit. */
class Log {
  readonly rows: Row[] = [];
  #checkpoint: number | null = null;
  /** How the next commit fails. */
  failure: "the answer is lost" | "the transaction has expired" | null = "the answer is lost";
  isForgetful = false;
  /** How often a job has had to ask about an interrupted commit. */
  questionCount = 0;

  readonly connector: Connector = {
    name: "log",
    abilities: () => ({
      sends: [rowKinds.insert],
      deletesByKey: false,
      isBounded: true,
      accepts: [rowKinds.insert],
      hasLookUp: false,
      metadata: new Map(),
    }),
    source: () => ({
      run: async (output) => {
        for (let next = output.open("0") ?? 0; next < rowCount;)
          await output.deliver("0", ++next, (input) => input.onRow(rowKinds.insert, [next]));
      },
    }),
    sink: () => {
      const written: Row[] = [];
      const transaction: SinkTransaction = {
        isAbandoned: this.failure === "the transaction has expired",
        open: async () => (this.isForgetful ? null : this.#checkpoint),
        receipt: () => String(written.at(-1)),
        wasCommitted: async (receipt) => {
          this.questionCount++;
          return this.rows.map(String).includes(receipt!);
        },
        commit: async (checkpoint) => {
          const { failure } = this;
          this.failure = null;
          if (failure === "the transaction has expired") throw new Error(failure);
          this.rows.push(...written.splice(0));
          this.#checkpoint = checkpoint;
          if (failure !== null) throw new Error(failure);
        },
      };
      return {
        transaction,
        async open() {},
        onRow: (_kind, row) => void written.push(row),
        onWatermark() {},
        onIdle() {},
        room: () => null,
        prepare: async () => null,
        async commit() {},
        async close() {},
      };
    },
  };
}

test.each([false, true])("the job that continues repeats no rows (the number has expired: %s)", async (isForgetful) => {
  const log = new Log();
  log.isForgetful = isForgetful;
  const engine = new SqlEngine({ directory: "state", disk: new MemoryDisk() }, [log.connector]);
  const runner = engine.openRunner(new Map([["restart-strategy.type", "none"]]));
  try {
    for (const table of ["orders", "copies"])
      await runner.execute(`CREATE TABLE ${table} (id INT) WITH ('connector' = 'log')`);
    const copy = "INSERT INTO copies SELECT id FROM orders";
    await runner.execute(copy);
    const failed = engine.jobs.all().at(-1)!;
    await expect(failed.done).rejects.toThrow("the answer is lost");
    expect(log.rows).toEqual([[1], [2], [3]]);
    await runner.execute(`SET 'execution.state-recovery.path' = '${failed.status.keptCheckpoint}'`);
    await runner.execute(copy);
    await engine.jobs.all().at(-1)!.done;
    expect(log.rows).toEqual([[1], [2], [3]]);
  } finally {
    await runner.close();
    await engine.close();
  }
});

test("a job whose transaction was abandoned writes its rows again without doubting the outcome", async () => {
  const log = new Log();
  log.failure = "the transaction has expired";
  const engine = new SqlEngine({ directory: "state", disk: new MemoryDisk() }, [log.connector]);
  const runner = engine.openRunner(
    new Map([
      ["restart-strategy.type", "fixed-delay"],
      ["restart-strategy.fixed-delay.delay", "1 ms"],
    ]),
  );
  try {
    for (const table of ["orders", "copies"])
      await runner.execute(`CREATE TABLE ${table} (id INT) WITH ('connector' = 'log')`);
    await runner.execute("INSERT INTO copies SELECT id FROM orders");
    await engine.jobs.all().at(-1)!.done;
    expect([log.rows, log.failure, log.questionCount]).toEqual([[[1], [2], [3]], null, 0]);
  } finally {
    await runner.close();
    await engine.close();
  }
});
