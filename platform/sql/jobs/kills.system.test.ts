// Kills the process of a job at every single step of its work in turn: before each write, sync, rename and removal of a file, and before and after each call to
// the system that the job reads and writes. The next process must go on so that nothing is lost, and with transactions nothing is repeated.
import { type Random, seededRandom } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { drawnDisk, FaultyDisk, type TimedProcess, VirtualTime } from "@blumfeld/host/simulated";
import { simulatedThreads } from "@blumfeld/testing/support/sql-threads.ts";
import { expect, test } from "vitest";
import type { Connector, Sink, SinkTransaction, Source } from "../connectors/connector.ts";
import { type RowKind, rowKinds } from "../operators/index.ts";
import { SqlEngine } from "../session/engine.ts";

const rowCount = 24;
const script = [
  "SET 'execution.checkpointing.interval' = '6 ms'",
  "CREATE TABLE orders (id INT, city INT, total INT) WITH ('connector' = 'simulated')",
  "CREATE TABLE totals (city INT, orders BIGINT, total BIGINT) WITH ('connector' = 'simulated')",
];
const totalsByCity = "INSERT INTO totals SELECT city, COUNT(*), SUM(total) FROM orders GROUP BY city";

/** Two groups fill a block of a checkpoint. */
const wideTotals = `INSERT INTO totals SELECT city, COUNT(*), SUM(total) + CHAR_LENGTH(MAX(REPEAT('x', 10000 + id)))
  FROM orders GROUP BY city`;

/** A simulated process, which runs the job. When `isAlive` is false, its timers are not called any more. */
class Process implements TimedProcess {
  isAlive = true;
}

/** What outlives the process: its disk, and the system that the job reads from and writes to. */
class World {
  readonly time = new VirtualTime();
  readonly disk: FaultyDisk;
  readonly random: Random & { below(bound: number): number };
  process = new Process();
  /** How many processes were started. */
  lives = 0;
  steps = 0;
  /** The number of the step before which the process is killed. */
  killedAt = Number.POSITIVE_INFINITY;
  /** What readers of the result see, as texts such as `+U 3,2,40`. */
  readonly shown: string[] = [];
  /** The number of the last checkpoint whose transaction was committed. */
  checkpoint: number | null = null;
  /** The offset that the source has committed. It only shows people how far the source has read. The job itself continues from its checkpoint. */
  committed = 0;

  /** `seed` decides what a power failure leaves on the disk. The job itself always does the same steps. */
  constructor(seed: number) {
    this.random = seededRandom(1);
    this.disk = new FaultyDisk({
      ...drawnDisk(seed),
      onOperation: (operation) => void (operation !== "read" && this.step()),
    });
  }

  step(process = this.process): void {
    if (!process.isAlive) throw new Error("the process is dead");
    if (++this.steps < this.killedAt) return;
    process.isAlive = false;
    // The code of the killed process still runs on for a while. This keeps its writes from the disk.
    this.disk.stopAfter(0);
    this.onKilled();
    throw new Error("killed");
  }

  onKilled: () => void = () => {};
}

/** A table that has the orders, and one that takes the results, each a log like a topic with one partition. */
function simulated(world: World, process: Process, isExactlyOnce: boolean): Connector {
  const now = world.time.timersOf(process);
  const moment = () => new Promise<void>((resolve) => void now.after(1, resolve));
  return {
    name: "simulated",
    abilities: () => ({
      sends: [rowKinds.insert],
      deletesByKey: false,
      isBounded: true,
      accepts: Object.values(rowKinds),
      hasLookUp: false,
      metadata: new Map(),
    }),
    source(_table, columns): Source {
      let read = 0;
      return {
        async run(output, signal) {
          read = output.open("0") ?? 0;
          while (read < rowCount) {
            signal.throwIfAborted();
            const next = Math.min(rowCount, read + 1 + world.random.below(3));
            await output.deliver("0", next, (input) => {
              for (let id = read; id < next; id++) {
                const row = [id, id % 5, (id * 7) % 11];
                input.onRow(
                  rowKinds.insert,
                  columns.map((column) => row[column]),
                );
              }
              read = next;
            });
            await moment();
          }
        },
        saved() {
          world.step(process);
          world.committed = read;
        },
      };
    },
    sink(): Sink {
      const rows: string[] = [];
      const transaction: SinkTransaction = {
        async open() {
          world.step(process);
          return world.checkpoint;
        },
        async commit(checkpoint) {
          await moment();
          world.step(process);
          world.shown.push(...rows.splice(0));
          world.checkpoint = checkpoint;
          world.step(process);
        },
      };
      const write = (kind: RowKind, row: readonly unknown[]): void => {
        const text = `${["+I", "-U", "+U", "-D"][kind]} ${row.join(",")}`;
        if (isExactlyOnce) rows.push(text);
        else world.shown.push(text);
      };
      return {
        transaction: isExactlyOnce ? transaction : null,
        open: async () => world.step(process),
        onRow: write,
        onWatermark() {},
        onIdle() {},
        room: () => null,
        async prepare() {
          await moment();
          world.step(process);
          return null;
        },
        async commit() {
          world.step(process);
        },
        async close() {},
      };
    },
  };
}

interface Mode {
  readonly isExactlyOnce: boolean;
  readonly settings: readonly string[];
  readonly insert?: string;
  /** Whether the job has several subtasks. Only the changes of each city then have a fixed order. */
  readonly isParallel?: true;
}

/** Runs a process until the job has finished or the process is killed. Returns whether the job has finished. */
async function live(world: World, { insert = totalsByCity, isExactlyOnce, settings }: Mode): Promise<boolean> {
  const process = new Process();
  world.process = process;
  const killed = new Promise<boolean>((resolve) => {
    world.onKilled = () => resolve(false);
  });
  const run = async (): Promise<boolean> => {
    const ports = { clock: world.time, timers: world.time.timersOf(process), random: world.random };
    const connector = simulated(world, process, isExactlyOnce);
    // Each process has another number of cores, so a job with a high parallelism is rescaled by each restart.
    const threads = simulatedThreads({ ...ports, connector, countMax: [3, 2, 1][world.lives++ % 3]! });
    const engine = new SqlEngine({ ...ports, threads, directory: "jobs", disk: world.disk, logger: silentLogger }, [
      connector,
    ]);
    await engine.continueJobs();
    // If the process was killed before the job was stored, the job is lost, and the user starts it again.
    if (engine.jobs.all().length === 0) {
      const runner = engine.openRunner();
      for (const statement of [...settings, ...script, insert]) await runner.execute(statement);
    }
    const [job] = engine.jobs.all();
    await job!.done;
    return process.isAlive;
  };
  return world.time.until(Promise.race([run().catch(() => new Promise<never>(() => {})), killed]));
}

/** The final rows by city, from a changelog in which rows may be repeated. */
const tableOf = (shown: readonly string[]): ReadonlyMap<string, string> =>
  new Map(
    shown
      .filter((text) => text.startsWith("+"))
      .map((text): [string, string] => [text.slice(3).split(",")[0]!, text.slice(3)]),
  );

/** Sorts a changelog by city. The changes of one city keep their order. */
const byCity = (shown: readonly string[]): readonly string[] =>
  shown.toSorted((one, other) => Number.parseInt(one.slice(3), 10) - Number.parseInt(other.slice(3), 10));

/** With a limit of 8 records in memory, the state of each group is moved to disk and back again and again. */
const onDisk = ["SET 'state.backend.type' = 'rocksdb'", "SET 'blumfeld.state.records.max' = '8'"];

test.each<readonly [string, Mode]>([
  ["exactly once", { isExactlyOnce: true, settings: [] }],
  ["exactly once with its state on disk", { isExactlyOnce: true, settings: onDisk }],
  [
    "exactly once in batch mode",
    {
      isExactlyOnce: true,
      settings: ["SET 'execution.runtime-mode' = 'batch'"],
      insert: "INSERT INTO totals SELECT 0, COUNT(*), SUM(total) FROM orders",
    },
  ],
  [
    "exactly once with several subtasks",
    { isExactlyOnce: true, isParallel: true, settings: ["SET 'parallelism.default' = '3'"] },
  ],
  ["at least once", { isExactlyOnce: false, settings: [] }],
  ["exactly once with checkpoints of several blocks", { isExactlyOnce: true, settings: [], insert: wideTotals }],
  ["at least once with checkpoints of several blocks", { isExactlyOnce: false, settings: [], insert: wideTotals }],
])("a job that is killed at any step goes on %s", async (_name, mode) => {
  const { isExactlyOnce } = mode;
  const undisturbed = new World(1);
  expect(await live(undisturbed, mode)).toBe(true);
  expect(undisturbed.committed).toBe(rowCount);
  expect(undisturbed.steps).toBeGreaterThan(30);
  for (let step = 1; step <= undisturbed.steps; step++) {
    const world = new World(step);
    world.killedAt = step;
    let lives = 1;
    for (; !(await live(world, mode)); lives++) {
      world.disk.crash(step % 2 === 0 ? { writes: "any", names: "tail" } : {});
      // The next process is killed too, while it takes over.
      world.killedAt = lives === 1 ? world.steps + 1 + (step % 9) : Number.POSITIVE_INFINITY;
    }
    const message = `killed at step ${step}`;
    expect(lives, message).toBeGreaterThan(1);
    expect(world.committed, message).toBe(rowCount);
    if (mode.isParallel) expect(byCity(world.shown), message).toEqual(byCity(undisturbed.shown));
    else if (isExactlyOnce) expect(world.shown, message).toEqual(undisturbed.shown);
    else {
      expect(tableOf(world.shown), message).toEqual(tableOf(undisturbed.shown));
      expect(new Set(world.shown), message).toEqual(new Set(undisturbed.shown));
    }
  }
});
