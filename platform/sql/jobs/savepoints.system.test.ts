// Tests what becomes of a job's state when the job has ended: a new job begins from a savepoint or a kept checkpoint, also with a changed query.

import { sleep } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import type { Connector } from "../connectors/connector.ts";
import { type RowInput, rowKinds } from "../operators/index.ts";
import { SqlEngine } from "../session/engine.ts";
import type { StatementRunner } from "../session/execution.ts";
import type { RunningJob } from "./jobs.ts";

/** Tables whose rows are kept in arrays in this process. They outlive the jobs, as topics do. */
class Lists {
  readonly rows = new Map<string, (readonly unknown[])[]>();
  /** A source fails when it reaches a row whose first value is this one. */
  poison: unknown = null;

  of(table: string): (readonly unknown[])[] {
    const known = this.rows.get(table) ?? [];
    this.rows.set(table, known);
    return known;
  }

  readonly connector: Connector = {
    name: "list",
    abilities: () => ({
      sends: [rowKinds.insert],
      deletesByKey: false,
      isBounded: false,
      accepts: Object.values(rowKinds),
      hasLookUp: false,
      metadata: new Map(),
    }),
    source: ({ path }, columns, host) => ({
      run: async (output, signal) => {
        const rows = this.of(path[2]);
        const push = (row: readonly unknown[], input: RowInput): void => {
          if (row[0] === this.poison) throw new Error("the row is poisoned");
          input.onRow(
            rowKinds.insert,
            columns.map((column) => row[column]),
          );
        };
        for (let next = output.open("0") ?? 0; !signal.aborted;) {
          const row = rows[next];
          if (row === undefined) await sleep(host.timers, 1, signal);
          else await output.deliver("0", ++next, (input) => push(row, input));
        }
      },
    }),
    sink: ({ path }) => ({
      transaction: null,
      async open() {},
      onRow: (kind, row) => void (kind !== rowKinds.updateBefore && this.of(path[2]).push(row)),
      onWatermark() {},
      onIdle() {},
      room: () => null,
      prepare: async () => null,
      async commit() {},
      async close() {},
    }),
  };
}

interface Setting {
  readonly disk: MemoryDisk;
  readonly lists: Lists;
  readonly runner: StatementRunner;
  readonly run: (...statements: readonly string[]) => Promise<RunningJob>;
  /** Waits until a table has as many rows as expected, and returns the rows that came since the last call. */
  readonly next: (table: string, count: number) => Promise<string[]>;
  /** Ends a job with a savepoint, and makes the next job begin there. */
  readonly replace: (job: RunningJob) => Promise<void>;
}

/** Gives a test an engine with the tables `orders` and `sales` to read, and `a` and `b` to write. */
async function withEngine(work: (setting: Setting) => Promise<void>): Promise<void> {
  const lists = new Lists();
  const disk = new MemoryDisk();
  const engine = new SqlEngine({ directory: "state", disk }, [lists.connector]);
  const runner = engine.openRunner(
    new Map([
      ["execution.checkpointing.savepoint-dir", "savepoints"],
      ["execution.checkpointing.interval", "2 ms"],
      ["restart-strategy.type", "fixed-delay"],
      ["restart-strategy.fixed-delay.delay", "1 ms"],
    ]),
  );
  const seen = new Map<string, number>();
  const setting: Setting = {
    disk,
    lists,
    runner,
    async run(...statements) {
      for (const statement of statements) await runner.execute(statement);
      return engine.jobs.all().at(-1)!;
    },
    async next(table, count) {
      const rows = lists.of(table);
      const from = seen.get(table) ?? 0;
      while (rows.length < from + count) await new Promise((resolve) => setTimeout(resolve, 1));
      seen.set(table, rows.length);
      return rows.slice(from).map((row) => row.join(" "));
    },
    async replace(job) {
      const execution = await runner.execute(`STOP JOB '${job.id}' WITH SAVEPOINT`);
      const [page] = (await execution.take(1, 0))!;
      await runner.execute(`SET 'execution.state-recovery.path' = '${page!.row[0]}'`);
    },
  };
  try {
    for (const table of ["orders", "sales"])
      await runner.execute(`CREATE TABLE ${table} (id INT, city STRING, total INT) WITH ('connector' = 'list')`);
    for (const table of ["a", "b"])
      await runner.execute(`CREATE TABLE ${table} (city STRING, n BIGINT) WITH ('connector' = 'list')`);
    await work(setting);
  } finally {
    await runner.close();
    await engine.close();
  }
}

test("a changed query keeps the state of the steps that are still the same", () =>
  withEngine(async ({ lists, next, replace, run, runner }) => {
    lists.of("orders").push([1, "Ulm", 5], [2, "Bonn", 50]);
    const job = await run(
      "EXECUTE STATEMENT SET BEGIN INSERT INTO a SELECT city, COUNT(*) FROM orders WHERE total > 9 GROUP BY city; INSERT INTO b SELECT city, COUNT(*) FROM orders WHERE total < 9 GROUP BY city; END",
    );
    expect([await next("a", 1), await next("b", 1)]).toEqual([["Bonn 1"], ["Ulm 1"]]);
    await replace(job);
    lists.of("orders").push([3, "Ulm", 6], [4, "Bonn", 60]);
    lists.of("sales").push([5, "Ulm", 7]);
    // The next job has the same statements in another order, and a new one. It also has another parallelism. It must still find the state of each statement.
    await runner.execute("SET 'parallelism.default' = '4'");
    const changed = await run(
      "EXECUTE STATEMENT SET BEGIN INSERT INTO b SELECT city, SUM(total) FROM sales GROUP BY city; INSERT INTO b SELECT city, COUNT(*) FROM orders WHERE total < 9 GROUP BY city; INSERT INTO a SELECT city AS town, COUNT(*) AS orders FROM orders WHERE total > 9 GROUP BY city; END",
    );
    expect(await next("a", 1)).toEqual(["Bonn 2"]);
    expect((await next("b", 2)).sort()).toEqual(["Ulm 2", "Ulm 7"]);
    await replace(changed);
    lists.of("orders").push([6, "Ulm", 70], [7, "Bonn", 70]);
    // The filter has changed, and the savepoint has the state of two aggregates that this one could continue. So it gets the state of neither, and counts from
    // 0.
    await runner.execute("SET 'execution.savepoint.ignore-unclaimed-state' = 'true'");
    await run("INSERT INTO a SELECT city, COUNT(*) FROM orders WHERE total > 9 OR id = 0 GROUP BY city");
    expect((await next("a", 2)).sort()).toEqual(["Bonn 1", "Ulm 1"]);
  }));

test("a savepoint is refused if the query has no use for a part of it, unless that is allowed", () =>
  withEngine(async ({ lists, next, replace, run, runner }) => {
    lists.of("orders").push([1, "Ulm", 5], [2, "Ulm", 5]);
    const job = await run("INSERT INTO a SELECT city, COUNT(*) FROM orders GROUP BY city");
    await next("a", 2);
    await replace(job);
    lists.of("orders").push([3, "Ulm", 5]);
    const other = "INSERT INTO a SELECT city, SUM(total) FROM orders GROUP BY city";
    await expect(run(other)).rejects.toThrow(
      /^The savepoint has state that fits no part of the query: GroupAggregate\(groupBy=\[city\], select=\[city, COUNT\(\*\).*\. To continue without it, SET 'execution\.state-recovery\.ignore-unclaimed-state' = 'true'\.$/,
    );
    await runner.execute("SET 'execution.state-recovery.ignore-unclaimed-state' = 'true'");
    await run(other);
    // The sum starts over, and the source goes on where the savepoint was taken.
    expect(await next("a", 1)).toEqual(["Ulm 5"]);
  }));

test("a job takes over a state in memory and keeps it on disk, and the other way round", () =>
  withEngine(async ({ lists, next, replace, run, runner }) => {
    const query = "INSERT INTO a SELECT city, COUNT(*) FROM orders GROUP BY city";
    const cities = ["Ulm", "Bonn", "Jena"];
    for (const [round, backend] of ["hashmap", "rocksdb", "rocksdb", "hashmap", "rocksdb"].entries()) {
      await runner.execute(`SET 'state.backend.type' = '${backend}'`);
      await runner.execute(`SET 'blumfeld.state.records.max' = '${backend === "rocksdb" ? 4 : 1000}'`);
      for (const city of cities) lists.of("orders").push([round, city, 1]);
      const job = await run(query);
      expect(await next("a", 3)).toEqual(cities.map((city) => `${city} ${round + 1}`));
      await replace(job);
    }
  }));

test("a job that fails for good leaves its last checkpoint without its script, and the fixed query goes on from there", () =>
  withEngine(async ({ disk, lists, next, run, runner }) => {
    lists.of("orders").push([1, "Ulm", 5], [2, "Ulm", 5]);
    const job = await run("INSERT INTO a SELECT city, COUNT(*) FROM orders GROUP BY city");
    await next("a", 2);
    const { checkpoint } = job.status.checkpoint;
    while (job.status.checkpoint.checkpoint < checkpoint + 2) await new Promise((resolve) => setTimeout(resolve, 1));
    lists.poison = 3;
    lists.of("orders").push([3, "Ulm", 5]);
    await expect(job.done).rejects.toThrow("the row is poisoned");
    expect(job.status).toMatchObject({ state: "FAILED", restarts: 1 });
    expect(job.status.keptCheckpoint).toMatch(new RegExp(`^state/checkpoints/${job.id}/chk-\\d+$`));
    const kept = job.status.keptCheckpoint!;
    const files = disk.listDirectory(kept).map(({ name }) => disk.readFile(`${kept}/${name}`).toString("latin1"));
    expect(files.join()).not.toContain("CREATE TABLE");
    lists.poison = null;
    await runner.execute(`SET 'execution.state-recovery.path' = '${kept}'`);
    await run("INSERT INTO a SELECT city, COUNT(*) FROM orders GROUP BY city");
    expect(await next("a", 1)).toEqual(["Ulm 3"]);
  }));

test.each([
  ["no-externalized-checkpoints", false, false],
  ["DELETE_ON_CANCELLATION", true, false],
  ["RETAIN_ON_CANCELLATION", true, true],
])("with %s, the last checkpoint is kept after a failure (%s) and after a cancellation (%s)", (retention, ...kept) =>
  withEngine(async ({ lists, run, runner }) => {
    await runner.execute(`SET 'execution.checkpointing.externalized-checkpoint-retention' = '${retention}'`);
    await runner.execute("SET 'execution.checkpointing.dir' = 'file:///kept'");
    const results: boolean[] = [];
    for (const poison of [3, null]) {
      lists.rows.clear();
      lists.poison = poison;
      lists.of("orders").push([1, "Ulm", 5], [2, "Ulm", 5]);
      const job = await run("INSERT INTO a SELECT city, COUNT(*) FROM orders GROUP BY city");
      while (job.status.checkpoint.checkpoint === 0) await new Promise((resolve) => setTimeout(resolve, 1));
      lists.of("orders").push([3, "Ulm", 5]);
      if (poison === null) await job.cancel();
      else await job.done.catch(() => {});
      const { keptCheckpoint } = job.status;
      if (keptCheckpoint !== null) expect(keptCheckpoint).toMatch(`/kept/${job.id}/chk-`);
      results.push(keptCheckpoint !== null);
    }
    expect(results).toEqual(kept);
  }),
);
