// Runs seeds in batches that share a worker, and prints each failure with its trace and the command that repeats it.
import { groupBy } from "@blumfeld/core/base";
import { type Plan, planOf } from "./plan.ts";
import { runSeed } from "./run-seed.ts";
import { Servers } from "./servers.ts";
import { SharedWorker } from "./shared-worker.ts";
import { Waits } from "./waits.ts";

/** A seed costs CPU time also while it waits for the others, because its application goes on writing. */
const seedsPerWorkerMax = 8;

/** Only seeds that agree on the worker's settings can share one. */
function batchesOf(plans: readonly Plan[]): Plan[][] {
  return [...groupBy(plans, ({ setup }) => `${setup.isExactlyOnce} ${setup.stopsInCommit}`).values()].flatMap(
    (alike) => {
      const count = Math.ceil(alike.length / seedsPerWorkerMax);
      return Array.from({ length: count }, (_, batch) => alike.filter((_, at) => at % count === batch));
    },
  );
}

/** Resolves with whether all seeds have passed. */
export async function runBatches(seeds: readonly number[], jobs: number, hasSearch: boolean): Promise<boolean> {
  const batches = batchesOf(seeds.map(planOf));
  const totals = { failed: 0, equal: 0, noticed: 0, looks: 0, waits: new Waits(), incidents: [] as string[] };
  const servers = await Servers.start(batches.flat().some(({ setup }) => setup.hasSqlJob));

  const runAndReport = async (plan: Plan, worker: SharedWorker): Promise<void> => {
    const { counts, failure, incidents, trace, waits } = await runSeed(plan, { servers, worker, hasSearch });
    totals.equal += counts.equal;
    totals.noticed += counts.noticed;
    totals.looks += counts.looks;
    totals.waits.add(waits);
    totals.incidents.push(...incidents);
    if (failure !== null || seeds.length === 1) console.log(trace);
    if (failure === null) return;
    totals.failed++;
    console.log(`FAIL  migrations, seed ${plan.seed}: ${failure}\nThe worker's logs are in ${worker.folder}.`);
    console.log(`REPEAT  npm run check -- migrations --seed ${plan.seed}${hasSearch ? " --search" : ""}\n`);
  };
  const lane = async (): Promise<void> => {
    for (let plans = batches.shift(); plans !== undefined; plans = batches.shift()) {
      const own = plans.map(({ seed }) => seed);
      await using worker = new SharedWorker(servers, own, plans[0]!.setup);
      await worker.start();
      await Promise.all(plans.map((plan) => runAndReport(plan, worker)));
    }
  };
  try {
    await Promise.all(Array.from({ length: jobs }, lane));
  } finally {
    await servers[Symbol.asyncDispose]();
  }

  if (totals.failed === 0) servers.removeFolder();
  console.log(`At the ends of the rounds, ${totals.equal} copies were equal, and ${totals.noticed} had a notice.`);
  const incidents = [...groupBy(totals.incidents, (name) => name)].map(([name, { length }]) => `${name} ${length}`);
  console.log(`Incidents: ${incidents.sort().join(", ")}. The reader saw a whole table ${totals.looks} times.`);
  console.log(totals.waits.summary);
  const counted = `${seeds.length} seed${seeds.length === 1 ? "" : "s"} from ${seeds[0]}`;
  console.log(`migrations: ${counted}, ${totals.failed} failed, ${process.uptime().toFixed(1)} s`);
  return totals.failed === 0;
}
