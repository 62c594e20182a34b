// Measures capacity: the highest rate that the production set-up holds with an end-to-end p99 under 500 ms.
import { highestRate } from "./capacity-search.ts";
import { isInSync, leadersOnceInSync } from "./cluster-topics.ts";
import { type Figure, judge, type Row } from "./measure.ts";
import type { Options } from "./options.ts";
import {
  type Period,
  type Production,
  productionRate,
  productionTitle,
  productionTopic,
  timedPeriod,
  withProduction,
} from "./production-cluster.ts";
import { clusterMegabytes, compilerFigure, loadFigure } from "./steps.ts";
import type { SubjectName } from "./subject.ts";
import { warmUp } from "./warm-up.ts";

const p99MsMax = 500;
/** The producer stops when the time is up, so a producer that is held back sends less than it should. */
const sentShareMin = 0.99;
/** At the first rate V8 compiles for as long as the JVM does. */
const warmUpSecondsMin = 60;
/** The time of a compiler cannot be subtracted from a latency, and four JVMs on two cores compile for minutes. */
const warmUpSecondsMax = 360;
/** The clients share the cores with the brokers. Without the optimizing compiler they would be the limit. */
const jvm = ["-XX:+UseSerialGC", "-Xms512m", "-Xmx512m"];

const figures: readonly Figure[] = [
  { name: `highest rate with an end-to-end p99 under ${p99MsMax} ms`, unit: "/s", better: "higher", ratio: 2 },
  { name: "RSS of the three", unit: "MB", better: "lower", ratio: 0.2 },
  { name: "end-to-end p99 at that rate", unit: "ms", better: "lower" },
  { name: "brokers' CPU", unit: "% of a core", better: "lower" },
  compilerFigure,
  loadFigure,
];

const trialSeconds = (isQuick: boolean): number => (isQuick ? 3 : 10);

/** Returns the period if the cluster held the rate with all replicas in sync, and otherwise null. */
async function trial(production: Production, rate: number, seconds: number): Promise<Period | null> {
  await leadersOnceInSync(production.admin, productionTopic);
  const period = await timedPeriod(production, rate, seconds);
  const isHeld =
    period.p99Ms < p99MsMax &&
    period.records >= sentShareMin * rate * seconds &&
    (await isInSync(production.admin, productionTopic));
  process.stderr.write(`  ${rate} records/s: p99 ${Math.round(period.p99Ms)} ms, ${isHeld ? "held" : "not held"}\n`);
  return isHeld ? period : null;
}

/** Searches for the capacity once. Returns a value for each of `figures`, or only the first two if no rate was held. */
async function searchOnce(production: Production, isQuick: boolean): Promise<number[]> {
  const periods = new Map<number, Period | null>();
  const capacity = await highestRate({ firstRate: productionRate, halvingCount: isQuick ? 1 : 3 }, async (rate) => {
    const period = await trial(production, rate, trialSeconds(isQuick));
    periods.set(rate, period);
    return period !== null;
  });
  const held = periods.get(capacity);
  return [capacity, clusterMegabytes(production.cluster.pids), ...(held ? [held.p99Ms, ...held.percents] : [])];
}

/**
 * Each product gets one cluster for all its rounds, so that the long warm-up is needed only once. The products cannot
 * take turns, because the idle cluster would take CPU time from the other.
 */
export async function capacityRows(subjects: readonly SubjectName[], options: Options): Promise<Row[]> {
  const { command, isQuick, rounds } = options;
  const samples = figures.map(() => new Map<SubjectName, number[]>(subjects.map((name) => [name, []])));
  for (const name of subjects)
    await withProduction({ name, command, jvm }, async (production) => {
      const { clients, cluster } = production;
      const pids = [...cluster.pids, clients.pid];
      const plan = { pids, isQuick, secondsMin: warmUpSecondsMin, secondsMax: warmUpSecondsMax };
      await warmUp(plan, () => clients.run(productionRate, trialSeconds(isQuick)));
      for (let round = 1; round <= rounds; round++) {
        process.stderr.write(`capacity of ${productionTitle}: ${name}, round ${round} of ${rounds}\n`);
        const values = await searchOnce(production, isQuick);
        for (const [index, value] of values.entries()) samples[index]!.get(name)!.push(value);
      }
    });
  return figures.map((figure, index) => judge("capacity", figure, samples[index]!));
}
