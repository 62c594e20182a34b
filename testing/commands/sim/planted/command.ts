// npm run check -- sim planted: tests the simulations themselves, which must find the bugs that are planted in the code.
import { fork } from "node:child_process";
import { once } from "node:events";
import { availableParallelism } from "node:os";
import { readCommandLine, refuseCommandLine, wholeNumberOption } from "../../../support/command-line.ts";
import { Bundles } from "../../exactly-once/processes.ts";
import type { Report, Share } from "./runs.ts";
import { plantedSuiteNames } from "./suite-names.ts";

const usage = `npm run check -- sim planted    plants known bugs in the code, and prints which seed finds each
  --suite NAME     only the bugs of one simulation: ${plantedSuiteNames.join(", ")}
  --planted NAME   only this bug
  --part K/N       only every Nth bug of a suite, beginning with bug number K
  --seed N         the first seed to try (default 1)
  --seeds N        the most seeds to try for one bug (default: 200 to 400, by suite)
  --jobs N         uses so many processes (default: one for each core)
`;

const foundPercentMin = 95;
const program = "sim/planted/runs-process";

async function reportsOf(bundles: Bundles, share: Share): Promise<Report[]> {
  const reports: Report[] = [];
  const child = fork(bundles.file(program), [JSON.stringify(share)], { execArgv: [] });
  process.once("exit", () => child.kill());
  child.on("message", (report: Report) => {
    reports.push(report);
    const reason = report.failure.split("\n")[0]!.slice(0, 110);
    console.log(`${report.name.padEnd(34)} ${report.seed === null ? "NOT FOUND" : `seed ${report.seed}: ${reason}`}`);
  });
  const [code, signal] = await once(child, "close");
  if (code !== 0) throw new Error(`A process of the simulation ended with ${signal ?? `exit code ${code}`}.`);
  return reports;
}

export async function runPlantedCommand(): Promise<void> {
  const text = { type: "string" } as const;
  const { values } = readCommandLine(usage, {
    allowPositionals: true,
    options: { suite: text, planted: text, part: text, seed: text, seeds: text, jobs: text },
  });
  const chosen = plantedSuiteNames.filter((name) => values.suite === undefined || name === values.suite);
  if (chosen.length === 0) refuseCommandLine(usage, `There is no suite ${values.suite}.`);
  const [partText, partCountText] = (values.part ?? "1/1").split("/");
  const partCount = wholeNumberOption(usage, "part", partCountText ?? "", 1)!;
  const part = wholeNumberOption(usage, "part", partText, 1, partCount)!;
  const jobs = wholeNumberOption(usage, "jobs", values.jobs, 1, 256) ?? availableParallelism();
  const firstSeed = wholeNumberOption(usage, "seed", values.seed, 0) ?? 1;
  const seedsMax = wholeNumberOption(usage, "seeds", values.seeds, 1);

  const bundles = await Bundles.create([program]);
  process.once("exit", () => bundles.remove());
  let plantedCount = 0;
  for (const suite of chosen) {
    const shares = Array.from({ length: jobs }, (_, job): Share => {
      const first = part - 1 + job * partCount;
      return {
        suite,
        only: values.planted,
        isWholeSuite: partCount === 1,
        firstSeed,
        seedsMax,
        first,
        step: jobs * partCount,
      };
    });
    const reports = (await Promise.all(shares.map((share) => reportsOf(bundles, share)))).flat();
    if (reports.length === 0) continue;
    plantedCount += reports.length;
    const foundCount = reports.filter(({ seed }) => seed !== null).length;
    const percent = (100 * foundCount) / reports.length;
    console.log(`planted in ${suite}: ${foundCount} of ${reports.length} found (${percent.toFixed(0)} %)`);
    if (percent < foundPercentMin) process.exitCode = 1;
  }
  if (plantedCount === 0) refuseCommandLine(usage, "No planted bug matches these options.");
}
