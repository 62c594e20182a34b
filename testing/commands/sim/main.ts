// npm run sim: runs all suites as the CI does, with 1,000 quorums, 50 clusters and 10,000 groups of Connect's workers.
// npm run sim -- quorum --seeds 1000 [--from 1] [--jobs 2]: runs a quorum for each of many seeds. Prints the first failures, each with the command that repeats
// it.
// npm run sim -- cluster --seeds 50: does the same with whole clusters.
// npm run sim -- connect --seeds 10000: does the same with groups of Connect's workers.
// npm run sim -- lake --seeds 200: does the same with the Iceberg sink.
// npm run sim -- planted [--suite cluster] [--seeds 300] [--planted NAME]: puts known bugs into the code on purpose, and prints which seed found each.
// npm run sim -- quorum --seed 42: runs one seed and prints its whole trace.
import { type ChildProcess, fork } from "node:child_process";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { Bundles } from "../exactly-once/processes.ts";
import { type Report, type Share, type SuiteName, suiteNames, suites } from "./runs.ts";

/** The run ends after this many failures. */
const failuresMax = 3;
const jobsDefaultMax = 4;
const progressEvery = 1000;
/** To test the simulator, known bugs are put into the code on purpose. The simulator must find at least this many percent of them, or the run fails. */
const foundPercentMin = 95;
const seedsDefault = { quorum: 1000, cluster: 50, connect: 10_000, lake: 20, bucket: 10 } as const;

interface Options {
  readonly from: number;
  readonly jobs: number;
  readonly seed: number | null;
  readonly seeds: number | null;
  readonly planted: string | null;
}

function numberOf(name: string, text: string): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new Error(`--${name} ${text} is not an integer`);
}

function suiteOf(text: string): SuiteName {
  const suite = suiteNames.find((name) => name === text);
  if (suite === undefined) throw new Error(`there is no suite ${text}; there are ${suiteNames.join(", ")} and planted`);
  return suite;
}

/** Divides the seeds among `jobs` processes, which run them. The processes run a bundle, which starts faster than the sources. `onReport` can end the run. */
async function inProcesses(
  share: Omit<Share, "first" | "step">,
  jobs: number,
  onReport: (report: Report) => "go-on" | "stop",
): Promise<void> {
  const bundles = await Bundles.create(["sim/runs-process"]);
  const children: ChildProcess[] = [];
  try {
    const ends = Array.from({ length: jobs }, (_, first) => {
      const text = JSON.stringify({ ...share, first, step: jobs } satisfies Share);
      const child = fork(bundles.file("sim/runs-process"), [text], { execArgv: ["--enable-source-maps"] });
      children.push(child);
      return new Promise<void>((resolve, reject) => {
        child.on("message", (report) => {
          if (onReport(report as Report) === "stop") for (const each of children) each.kill();
        });
        child.once("error", reject);
        child.once("exit", (code, signal) => {
          if (code === 0 || signal !== null) resolve();
          else reject(new Error(`a process of the simulation ended with exit code ${code}`));
        });
      });
    });
    await Promise.all(ends);
  } finally {
    for (const child of children) child.kill();
    bundles.remove();
  }
}

async function runSeeds(suite: SuiteName, { from, jobs, seeds: asked }: Options): Promise<boolean> {
  const seeds = asked ?? seedsDefault[suite];
  const beganMs = performance.now();
  const sum = { done: 0, failures: 0, simulatedMs: 0, eventCount: 0, committedCount: 0 };
  await inProcesses({ suite, planted: null, from, seeds }, Math.min(jobs, seeds), (report) => {
    if (report.kind !== "seed" || sum.failures === failuresMax) return "stop";
    sum.done++;
    sum.simulatedMs += report.simulatedMs;
    sum.eventCount += report.eventCount;
    sum.committedCount += report.committedCount;
    if (sum.done % progressEvery === 0) console.log(`${suite}: ${sum.done} seeds so far, ${sum.failures} failed`);
    const { failure, seed, trace } = report;
    if (failure === null) return "go-on";
    sum.failures++;
    console.error(`${trace}\n\nseed ${seed}: ${failure}\nrepeat it: npm run sim -- ${suite} --seed ${seed}\n`);
    return sum.failures < failuresMax ? "go-on" : "stop";
  });
  const tookMs = performance.now() - beganMs;
  console.log(
    `${suite}: ${sum.done} seeds, ${sum.failures} failed; ${Math.round(sum.simulatedMs / 1000)} s simulated in ${(tookMs / 1000).toFixed(1)} s (${Math.round(sum.simulatedMs / tookMs)} times as fast), ${sum.eventCount} events, ${sum.committedCount} records acknowledged`,
  );
  return sum.failures === 0 && sum.done === seeds;
}

async function runOne(suite: SuiteName, seed: number): Promise<boolean> {
  const result = await suites[suite].run(seed, true);
  console.log(result.trace);
  console.log(`seed ${seed}: hash ${result.hash}, ${result.failure ?? "all held"}`);
  return result.failure === null;
}

async function runPlanted(suite: SuiteName, { from, jobs, planted, seeds: asked }: Options): Promise<boolean> {
  const seeds = asked ?? suites[suite].plantedSeeds;
  let [found, total] = [0, 0];
  await inProcesses({ suite, planted: planted ?? "all", from, seeds }, jobs, (report) => {
    if (report.kind !== "planted") return "stop";
    total++;
    if (report.seed !== null) found++;
    const reason = report.failure.split("\n")[0]!.slice(0, 110);
    console.log(`${report.name.padEnd(34)} ${report.seed === null ? "NOT FOUND" : `seed ${report.seed}: ${reason}`}`);
    return "go-on";
  });
  const percent = (100 * found) / Math.max(total, 1);
  console.log(`planted in ${suite}: ${found} of ${total} found (${percent.toFixed(0)} %)`);
  return total > 0 && percent >= foundPercentMin;
}

const usage = `npm run sim                              all suites as the CI runs them: 1,000 quorums, 50 clusters, 10,000 groups of Connect's workers, 20 lakes, 10 clusters with a bucket
npm run sim -- quorum|cluster|connect|lake|bucket [options]  one suite
npm run sim -- planted [options]         planted faults: which seed found each
  --seeds N      so many seeds
  --from N       from this one on
  --seed N       this one alone, with its whole trace
  --jobs N       processes
  --planted NAME one planted fault; --suite quorum|cluster|lake|bucket: those of one suite
`;

async function main(): Promise<boolean> {
  const text = { type: "string" } as const;
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: {
      help: { type: "boolean", default: false },
      seed: text,
      seeds: text,
      from: text,
      jobs: text,
      planted: text,
      suite: text,
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return true;
  }
  const options: Options = {
    from: numberOf("from", values.from ?? "1"),
    jobs: Math.max(1, numberOf("jobs", values.jobs ?? String(Math.min(availableParallelism(), jobsDefaultMax)))),
    seed: values.seed === undefined ? null : numberOf("seed", values.seed),
    seeds: values.seeds === undefined ? null : numberOf("seeds", values.seeds),
    planted: values.planted ?? null,
  };
  const [what] = positionals;
  const chosen = values.suite === undefined ? suiteNames : [suiteOf(values.suite)];
  let isWell = true;
  if (what === "planted")
    for (const suite of chosen.filter((name) => suites[name].bugs.length > 0))
      isWell = (await runPlanted(suite, options)) && isWell;
  else if (what === undefined) for (const suite of chosen) isWell = (await runSeeds(suite, options)) && isWell;
  else if (options.seed !== null) isWell = await runOne(suiteOf(what), options.seed);
  else isWell = await runSeeds(suiteOf(what), options);
  return isWell;
}

process.exitCode = (await main()) ? 0 : 1;
