// npm run check -- bench pipeline: what all processes cost that turn rows of PostgreSQL into a visible sum.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { sum } from "@blumfeld/core/base";
import { startPostgresql } from "../../compat/connect/databases.ts";
import { type Figure, judge, type Row } from "../measure.ts";
import type { Options } from "../options.ts";
import { residentMegabytes } from "../process-figures.ts";
import type { SubjectName } from "../subject.ts";
import type { Suite } from "../suite.ts";
import { warmUp, workSeconds } from "../warm-up.ts";
import { Orders } from "./orders.ts";
import { type Engine, type Stack, type StackPlan, startStack } from "./stacks.ts";

interface Load {
  readonly title: string;
  readonly rowCount: number;
  run(orders: Orders): Promise<void>;
}

interface Side extends Stack {
  readonly orders: Orders;
}

const idleSeconds = 5;
const transactionRows = 10_000;
const third = 1 / 3;

const idle: Load = { title: "idle", rowCount: 0, run: () => delay(idleSeconds * 1000) };

const steady = (rowsPerSecond: number, seconds: number): Load => ({
  title: `${rowsPerSecond.toLocaleString("en")} rows a second`,
  rowCount: rowsPerSecond * seconds,
  run: (orders) => orders.insertSteadily(rowsPerSecond, seconds),
});

const backlog = (rowCount: number): Load => ({
  title: "a backlog",
  rowCount,
  async run(orders) {
    for (let done = 0; done < rowCount; done += transactionRows) await orders.insert(transactionRows);
  },
});

const measures = {
  "pipeline-one": { queryCount: 1, loads: [idle, steady(100, 10), steady(2000, 6), backlog(100_000)] },
  "pipeline-many": { queryCount: 20, loads: [steady(100, 10)] },
};
const titles = { ksql: "ksqlDB", sql: "SQL" } as const;

function figuresOf({ rowCount }: Load): Figure[] {
  const memory: Figure = { name: "memory", unit: "MB", better: "lower", ratio: third };
  if (rowCount === 0) return [{ name: "CPU time in a second", unit: "ms", better: "lower", ratio: third }, memory];
  return [
    { name: "CPU time for a row", unit: "µs", better: "lower", ratio: third },
    memory,
    { name: "p99 from the commit to the sum", unit: "ms", better: "lower", ratio: 1 },
    { name: "packets to the broker for 100 rows", unit: "", better: "lower" },
  ];
}

/** How many TCP segments with data each open connection has brought to the broker. */
function packetCounts(bootstrap: string): Map<string, number> {
  const text = execFileSync("ss", ["-tniHO", "state", "established", `sport = :${bootstrap.split(":")[1]}`]).toString();
  const lines = text.matchAll(/^\s*\d+\s+\d+\s+\S+\s+(\S+).*data_segs_in:(\d+)/gm);
  return new Map([...lines].map(([, peer, count]) => [peer!, Number(count)]));
}

/** Returns a value for each of the load's figures. */
async function measure({ bootstrap, orders, pids }: Side, load: Load): Promise<number[]> {
  const packetsBefore = packetCounts(bootstrap);
  const secondsBefore = sum(pids, workSeconds);
  await load.run(orders);
  const delaysMs = await orders.summed();
  const seconds = sum(pids, workSeconds) - secondsBefore;
  const packets = sum([...packetCounts(bootstrap)], ([peer, count]) => count - (packetsBefore.get(peer) ?? 0));
  const megabytes = sum(pids, residentMegabytes);
  // The last commits of this load must not count for the next one.
  await delay(1500);
  if (load.rowCount === 0) return [(seconds * 1000) / idleSeconds, megabytes];
  const p99 = delaysMs[Math.floor(delaysMs.length * 0.99)]!;
  return [(seconds * 1e6) / load.rowCount, megabytes, p99, (packets * 100) / load.rowCount];
}

async function startSide(plan: Omit<StackPlan, "databasePort" | "folder">): Promise<Side> {
  const { defer } = plan;
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-pipeline-"));
  defer(async () => rmSync(folder, { recursive: true, force: true }));
  const database = await startPostgresql(["wal_level=logical", "fsync=off"]);
  defer(() => database[Symbol.asyncDispose]());
  const orders = await Orders.create(database.port);
  try {
    const stack = await startStack({ ...plan, folder, databasePort: database.port });
    await orders.watch(stack.bootstrap, plan.outputs);
    return { ...stack, orders };
  } finally {
    defer(() => orders.close());
  }
}

async function rowsOf(name: keyof typeof measures, { against, blum, isQuick, rounds }: Options): Promise<Row[]> {
  const { loads, queryCount } = measures[name];
  const outputs = Array.from({ length: queryCount }, (_, at) => `total_${at}`);
  const engines: readonly Engine[] = against === "java" ? ["ksql", "sql", "java"] : ["ksql", "sql"];
  const sides = new Map<Engine, Side>();
  const stops: (() => PromiseLike<unknown>)[] = [];
  /** By engine and load, the values of each round. */
  const values = new Map(engines.map((engine) => [engine, loads.map((): number[][] => [])]));
  try {
    for (const engine of engines) {
      process.stderr.write(`${name}: ${engine}, warm-up\n`);
      const side = await startSide({ engine, outputs, blum, defer: (stop) => stops.push(stop) });
      sides.set(engine, side);
      await warmUp({ pids: side.pids, isQuick, secondsMin: 30, secondsMax: 90 }, async () => {
        for (const load of [backlog(50_000), steady(2000, 3), steady(100, 5)]) await measure(side, load);
      });
    }
    for (let round = 0; round < rounds; round++)
      for (const [engine, side] of sides) {
        process.stderr.write(`${name}: ${engine}, round ${round + 1} of ${rounds}\n`);
        for (const [at, load] of loads.entries()) values.get(engine)![at]!.push(await measure(side, load));
      }
  } finally {
    for (const stop of stops.reverse()) await stop();
  }
  return (["ksql", "sql"] as const).flatMap((engine) =>
    loads.flatMap((load, loadIndex) =>
      figuresOf(load).map((figure, index) => {
        const samplesOf = (side: Engine) => (values.get(side)?.[loadIndex] ?? []).map((round) => round[index]!);
        const samples = new Map<SubjectName, number[]>([
          ["blumfeld", samplesOf(engine)],
          ["kafka", samplesOf("java")],
        ]);
        const queries = queryCount === 1 ? titles[engine] : `${queryCount} queries of ${titles[engine]}`;
        return judge(name, { ...figure, name: `${queries}, ${load.title}: ${figure.name}` }, samples);
      }),
    ),
  );
}

export function pipelineSuite(options: Options): Suite {
  const names = Object.keys(measures) as (keyof typeof measures)[];
  return {
    names,
    sets: { pipeline: names },
    peers: ["java"],
    async *run(chosen) {
      for (const name of names) if (chosen.includes(name)) yield rowsOf(name, options);
    },
  };
}
