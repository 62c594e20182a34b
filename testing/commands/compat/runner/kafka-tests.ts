// Runs Apache Kafka's own test classes against Blumfeld nodes, through an adapter whose folder the environment variable
// KAFKA_TESTS_ADAPTER names. Tests that pass with Kafka must also pass with Blumfeld.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { cacheDir, inTurn, projectDir } from "./cache.ts";
import { type Check, judge, type KnownDifference, knownDifferences } from "./checks.ts";
import { type CommandOptions, portRange, run } from "./process.ts";
import type { ClientReport } from "./report.ts";
import type { SessionOptions } from "./session.ts";

interface TestSet {
  readonly name: string;
  /** The files that list the test classes. They are in the folder of the adapter, the program that runs Kafka's tests with Blumfeld nodes. */
  readonly lists: readonly string[];
  /** Whether a test that wants a broker and a separate controller gets one combined node instead, which saves processes. */
  readonly isFolded: boolean;
}

export const kafkaTests: TestSet = { name: "kafka-tests", lists: ["broker.txt", "coordinators.txt"], isFolded: true };
/** Apache Kafka's own tests of single requests. They run on nodes that are only controllers or only brokers, and on several brokers. */
export const kafkaRequestTests: TestSet = { name: "kafka-requests", lists: ["requests.txt"], isFolded: false };
const deadlineMs = 900_000;
/** The number of test classes that run at the same time. Tests spend most of their time waiting. */
const jobs = 4;
/** The time limit for one of Kafka's test classes, in seconds. */
const classSecondsMax = 600;

type Row = { class: string; test: string; result: string; message?: string };

function report(
  name: string,
  checks: readonly Check[],
  known: readonly KnownDifference[],
  seconds: number,
): ClientReport {
  return { client: name, outcomes: judge(checks, known), seconds };
}

const nameOf = (row: Row): string => `${row.class} ${row.test}`;

function parsed(text: string): Row[] {
  const lines = text.split("\n").filter((line) => line.startsWith("{"));
  return lines.map((line) => JSON.parse(line) as Row);
}

function listed(file: string): string[] {
  const lines = readFileSync(file, "utf8").split("\n");
  return lines.map((line) => line.replace(/(^|\s)#.*/, "").trim()).filter((line) => line !== "");
}

/**
 * Returns the test classes to run. Some test methods are known to give another result than with Kafka. If a class has such methods, only its other methods run,
 * because a test that waits for something that never comes delays all others by minutes.
 */
function selected(classes: readonly string[], baseline: readonly Row[], known: readonly KnownDifference[]): string[] {
  const methodOf = (test: string): string => test.replace(/#.*/, "");
  return classes.flatMap((each) => {
    const left = new Set(
      known.filter((row) => row.check.startsWith(`${each} `)).map((row) => methodOf(row.check.slice(each.length + 1))),
    );
    if (left.size === 0) return [each];
    const methods = new Set(baseline.filter((row) => row.class === each).map((row) => methodOf(row.test)));
    return [...methods].filter((method) => !left.has(method)).map((method) => `${each}#${method}`);
  });
}

interface Adapter {
  readonly args: readonly string[];
  readonly work: string;
  readonly options: CommandOptions;
}

/** Runs the adapter, which starts Kafka's own test classes against Blumfeld, once for each class. Several run at the same time. */
async function runClasses(classes: readonly string[], { args, options, work }: Adapter) {
  const endMs = performance.now() + deadlineMs;
  const all = { rows: [] as Row[], output: "", timedOut: false };
  const ranges = Array.from({ length: jobs }, () => portRange());
  const runOne = async (job: number, wanted: readonly string[]): Promise<number> => {
    const out = join(work, `${wanted[0] ?? "preparation"}.jsonl`);
    const own = ["--ports", ranges[job]!, "--out", out, "--work", join(work, `nodes-${job}`)];
    const leftSeconds = Math.ceil((endMs - performance.now()) / 1000);
    const limit = ["--timeout", `${Math.min(classSecondsMax, leftSeconds)}`];
    // The adapter is the program that runs Kafka's test classes. It stops each class at the class's time limit, together with the nodes of that class. If the
    // adapter itself hangs, it is killed 30 s after the time limit of the whole run.
    const limits = { ...options, deadlineMs: (leftSeconds + 30) * 1000 };
    const result = await run("python3", [...args, ...own, ...limit, "--classes", ...wanted], limits);
    all.output += result.output;
    all.timedOut ||= result.timedOut;
    if (existsSync(out)) all.rows.push(...parsed(readFileSync(out, "utf8")));
    return result.code;
  };
  // Without a test class, the adapter (the program that runs Kafka's test classes) only fetches and compiles what all classes need.
  if ((await inTurn("maven", () => runOne(0, []))) !== 0) return all;
  const waiting = [...classes];
  const runJob = async (job: number): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      if (performance.now() < endMs) await runOne(job, [next]);
      else all.timedOut = true;
    }
  };
  await Promise.all(Array.from({ length: jobs }, (_, job) => runJob(job)));
  return all;
}

export async function runKafkaTests(
  target: SessionOptions["target"],
  say: (line: string) => void,
  { isFolded, lists, name }: TestSet = kafkaTests,
): Promise<ClientReport> {
  const folder = resolve(process.env.KAFKA_TESTS_ADAPTER ?? "");
  if (!existsSync(join(folder, "run.py")))
    throw new Error("set KAFKA_TESTS_ADAPTER to the folder of the adapter for Kafka's own tests, which has run.py");
  if (target.kind === "bootstrap") {
    say(`${name}: skipped: these tests start their own nodes, so they need --broker rather than --bootstrap`);
    return report(name, [], [], 0);
  }
  const known = target.kind === "kafka" ? [] : knownDifferences({ name });
  const work = mkdtempSync(join(tmpdir(), "blumfeld-kafka-tests-"));
  const out = join(work, "result.jsonl");
  const names = join(work, "names.txt");
  const baselineFile = join(folder, "baseline.jsonl");
  const baseline = parsed(readFileSync(baselineFile, "utf8"));
  const classes = lists.flatMap((list) => listed(join(folder, list)));
  writeFileSync(names, `${classes.join("\n")}\n`);
  // The nodes start in folders of their own, so the command must change to the project's root first.
  const start = target.kind === "kafka" ? "kafka" : `env -C '${projectDir}' ${target.command}`;
  const layout = target.kind === "kafka" || !isFolded ? [] : ["--fold"];
  const args = [join(folder, "run.py"), ...layout, "--start", start];
  // Keeps Python from writing compiled files into the adapter's folder.
  const env = { KAFKA_OWN_TESTS: join(cacheDir, "kafka-own-tests"), PYTHONDONTWRITEBYTECODE: "1" };
  const onLine = (line: string): void => {
    if (!line.startsWith("total:")) say(`${name}: ${line}`);
  };
  const startedMs = performance.now();
  try {
    const result = await runClasses(selected(classes, baseline, known), { args, work, options: { env, onLine } });
    const { rows } = result;
    writeFileSync(out, rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
    const checks: Check[] = rows
      .filter((row) => row.result === "pass")
      .map((row) => ({ name: nameOf(row), ok: true, why: "" }));
    if (rows.length === 0) checks.push({ name: "run", ok: false, why: result.output.slice(-1500) });
    const compare = [join(folder, "compare.py"), out, baselineFile, "--names", names];
    const compared = await run("python3", compare, { env, deadlineMs });
    for (const row of parsed(compared.output)) {
      checks.push({
        name: nameOf(row),
        ok: false,
        why: `${row.result} here, pass on Apache Kafka: ${row.message ?? ""}`,
      });
    }
    const complete = !result.timedOut && (compared.code === 0 || compared.output.includes("baseline passes:"));
    checks.push({ name: "comparison", ok: complete, why: complete ? "" : compared.output.slice(-500) });
    return report(name, checks, known, (performance.now() - startedMs) / 1000);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
