// npm run check -- bench sql: runs the queries of the nexmark benchmark on a Kafka topic, with Blumfeld's SQL gateway
// and with Apache Flink. Each query gets a new process, which runs it twice. The first run lets the JIT compiler do its
// work; only the second is timed. The memory is the peak over both runs.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { type Figure, judge, type Row } from "../measure.ts";
import { peakResidentMegabytes } from "../process-figures.ts";
import { type SubjectName, startSubject } from "../subject.ts";
import { type Engine, startBlumfeld, startFlink } from "./engines.ts";
import { type EventTopic, writeEvents } from "./events.ts";
import { firstRowFigures, measureFirstRow } from "./first-row-measure.ts";
import { type NexmarkQuery, queries, statementsOf } from "./nexmark.ts";

const firstRowName = "first-row";
export const sqlNames: readonly string[] = [firstRowName, ...queries.map(({ name }) => name)];

export interface SqlBenchOptions {
  readonly isAgainstFlink: boolean;
  /** The events of the timed run. The warm-up has half as many. */
  readonly eventCount: number;
  /** Blumfeld's `parallelism.default`, and the number of the topic's partitions. Flink's parallelism is always 1. */
  readonly parallelism: number;
  readonly rounds: number;
  /** The names of the measures to run: those of nexmark's queries, such as "q4", and "first-row". */
  readonly names: readonly string[];
}

interface Input {
  readonly bootstrapServers: string;
  readonly warmUp: EventTopic;
  readonly timed: EventTopic;
}

const figuresOf = ({ keeps }: NexmarkQuery): readonly Figure[] => [
  { name: "events in a second of CPU time", unit: "/s", better: "higher", ratio: keeps === "nothing" ? 1 : 0.7 },
  { name: "events in a second", unit: "/s", better: "higher" },
  { name: "memory", unit: "MB", better: "lower", ratio: 0.25 },
];

export async function sqlRows(options: SqlBenchOptions): Promise<Row[]> {
  const { eventCount, names, parallelism: partitionCount, rounds } = options;
  const subject = await startSubject("blumfeld", { properties: { "num.partitions": partitionCount } });
  try {
    const bootstrapServers = subject.broker.bootstrap;
    const warmUp = { name: "warm_up", eventCount: Math.ceil(eventCount / 2), partitionCount };
    const timed = { name: "timed", eventCount, partitionCount };
    await using admin = new Admin({ bootstrapServers });
    await admin.createTopics([{ name: warmUp.name }, { name: timed.name }]);
    for (const topic of [warmUp, timed]) await writeEvents(bootstrapServers, topic);
    const rows = names.includes(firstRowName) ? await firstRowRows(bootstrapServers, timed.name, rounds) : [];
    for (const query of queries.filter(({ name }) => names.includes(name)))
      rows.push(...(await queryRows(query, { bootstrapServers, warmUp, timed }, options)));
    return rows;
  } finally {
    await subject.stop();
  }
}

/** Measures a query on the engines in turn. If one fails, the rows say so, and the other queries are still measured. */
async function queryRows(
  query: NexmarkQuery,
  input: Input,
  { isAgainstFlink, parallelism, rounds }: SqlBenchOptions,
): Promise<Row[]> {
  const ours = (folder: string) => startBlumfeld(folder, input.bootstrapServers, parallelism);
  // A row keeps the values of the other side under `kafka`, whichever program that is. The head of the table names the program.
  const sides: [string, SubjectName, (folder: string) => Promise<Engine>][] = [["blumfeld", "blumfeld", ours]];
  if (isAgainstFlink) sides.push(["flink", "kafka", (folder) => startFlink(folder, query)]);
  const figures = figuresOf(query);
  const samples = figures.map(() => new Map<SubjectName, number[]>(sides.map(([, column]) => [column, []])));
  let missing: Pick<Row, "missing"> = {};
  for (let round = 0; round < rounds; round++)
    for (const [name, column, start] of sides) {
      process.stderr.write(`sql ${query.name}: ${name}, round ${round + 1} of ${rounds}: `);
      try {
        const values = await measureQuery(query, input, start);
        for (const [index, value] of values.entries()) samples[index]!.get(column)!.push(value);
        const [perCpuSecond, perSecond, megabytes] = values.map(Math.round);
        process.stderr.write(`${perCpuSecond} in a CPU second, ${perSecond} in a second, ${megabytes} MB\n`);
      } catch (error) {
        process.stderr.write(`${(error as Error).message}\n`);
        missing = { missing: `${name} has failed` };
      }
    }
  return figures.map((figure, index) => ({ ...judge(`sql ${query.name}`, figure, samples[index]!), ...missing }));
}

/** Returns a value for each of `figuresOf`. */
async function measureQuery(
  query: NexmarkQuery,
  { bootstrapServers, timed, warmUp }: Input,
  start: (folder: string) => Promise<Engine>,
): Promise<number[]> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-"));
  try {
    await using engine = await start(folder);
    const { countChar, pid, sideInput } = engine;
    const run = async ({ eventCount, name }: EventTopic): Promise<number[]> => {
      const { declarations, job } = statementsOf(query, {
        bootstrapServers,
        topic: name,
        name,
        folder,
        sideInput,
        countChar,
      });
      for (const statement of declarations) await engine.run(statement);
      let begun = { cpu: 0, ms: 0 };
      await engine.run(job, () => {
        begun = { cpu: engine.cpuSeconds(), ms: performance.now() };
      });
      const seconds = (performance.now() - begun.ms) / 1000;
      return [eventCount / (engine.cpuSeconds() - begun.cpu), eventCount / seconds, peakResidentMegabytes(pid)];
    };
    await run(warmUp);
    return await run(timed);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function firstRowRows(bootstrap: string, topic: string, rounds: number): Promise<Row[]> {
  const results: number[][] = [];
  for (let round = 0; round < rounds; round++) results.push(await measureFirstRow(bootstrap, topic));
  return firstRowFigures.map((figure, index) =>
    judge("sql", figure, new Map([["blumfeld", results.map((values) => values[index]!)]])),
  );
}
