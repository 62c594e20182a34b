// npm run bench -- sql: runs the queries of the nexmark benchmark on a Kafka topic, with `blum sql` and with Apache Flink, and compares their processor time. A
// run on a tenth of the events is subtracted, so that the start of the process does not count.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { flinkProgram } from "../../compat/runner/flink.ts";
import { mustRun } from "../../compat/runner/process.ts";
import { type Figure, judge, type Row } from "../measure.ts";
import { blum } from "../service-process.ts";
import { type SubjectName, startSubject } from "../subject.ts";
import { firstRowFigures, measureFirstRow } from "./first-row-measure.ts";
import { type NexmarkQuery, queries, scriptOf, writeEvents } from "./nexmark.ts";

type SqlEngineName = "blumfeld" | "flink";

interface Cost {
  readonly cpuSeconds: number;
  readonly residentMegabytes: number;
}

/** Runs a command in a shell, and measures its processor time and memory. */
export async function costOf(command: string): Promise<Cost> {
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

/** Returns the command line that starts Flink, quoted for a shell. */
async function flinkCommand(): Promise<string> {
  const { args, command } = await flinkProgram();
  return [command, ...args].map((word) => `'${word}'`).join(" ");
}

const firstRowName = "first-row";
export const sqlNames: readonly string[] = [firstRowName, ...queries.map(({ name }) => name)];

export interface SqlBenchOptions {
  readonly isAgainstFlink: boolean;
  readonly eventCount: number;
  readonly rounds: number;
  /** The names of the measures to run: those of nexmark's queries, such as "q4", and "first-row". */
  readonly names: readonly string[];
}

export async function sqlRows({ eventCount, isAgainstFlink, names, rounds }: SqlBenchOptions): Promise<Row[]> {
  const subject = await startSubject("blumfeld");
  const { bootstrap } = subject.broker;
  const commands = new Map<SqlEngineName, string>([["blumfeld", `${process.execPath} ${blum} sql --file`]]);
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-"));
  try {
    if (isAgainstFlink) commands.set("flink", await flinkCommand());
    await using admin = new Admin({ bootstrapServers: bootstrap });
    await admin.createTopics([{ name: "few" }, { name: "all" }]);
    const fewCount = eventCount / 10;
    await writeEvents(bootstrap, "few", fewCount);
    await writeEvents(bootstrap, "all", eventCount);
    const rows: Row[] = [];
    if (names.includes(firstRowName)) rows.push(...(await firstRowRows(bootstrap, rounds)));
    for (const query of queries.filter(({ name }) => names.includes(name))) {
      const speeds = new Map<SubjectName, readonly number[]>();
      const memory = new Map<SubjectName, readonly number[]>();
      for (const [engine, command] of commands) {
        const [found, sizes]: [number[], number[]] = [[], []];
        for (let round = 0; round < rounds; round++) {
          process.stderr.write(`sql ${query.name}: ${engine}, round ${round + 1} of ${rounds}`);
          const cost = async (topic: string): Promise<Cost> => {
            const file = join(folder, `${query.name}-${topic}.sql`);
            writeFileSync(file, scriptOf(query, bootstrap, topic));
            return costOf(`${command} '${file}'`);
          };
          const few = await cost("few");
          const all = await cost("all");
          const speed = (eventCount - fewCount) / (all.cpuSeconds - few.cpuSeconds);
          process.stderr.write(`: ${Math.round(speed)} in a CPU second, ${Math.round(all.residentMegabytes)} MB\n`);
          found.push(speed);
          sizes.push(all.residentMegabytes);
        }
        // The table has a single column for the program with which Blumfeld is compared, and this column is always called `kafka`. So Flink's results go there
        // too.
        const column = engine === "flink" ? "kafka" : engine;
        speeds.set(column, found);
        memory.set(column, sizes);
      }
      rows.push(judge(`sql ${query.name}`, speedOf(query), speeds), judge(`sql ${query.name}`, memoryFigure, memory));
    }
    return rows;
  } finally {
    rmSync(folder, { recursive: true, force: true });
    await subject.stop();
  }
}

async function firstRowRows(bootstrap: string, rounds: number): Promise<Row[]> {
  const results: number[][] = [];
  for (let round = 0; round < rounds; round++) results.push(await measureFirstRow(bootstrap, "all"));
  return firstRowFigures.map((figure, index) =>
    judge("sql", figure, new Map([["blumfeld", results.map((values) => values[index]!)]])),
  );
}

const speedOf = ({ isStateless }: NexmarkQuery): Figure => ({
  name: "events in a second of processor time",
  unit: "/s",
  better: "higher",
  ratio: isStateless ? 1 : 0.7,
});
const memoryFigure: Figure = { name: "memory", unit: "MB", better: "lower", ratio: 0.25 };
