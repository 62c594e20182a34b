// Which checks each form of .ci/run takes, and in which order.
import { existsSync } from "node:fs";
import type { Change } from "./change.ts";
import type { CheckHistory } from "./check-history.ts";
import type { Row } from "./report.ts";
import { longestFirst } from "./schedule.ts";
import { type Check, generatedFiles, seededSteps, sourceCheck } from "./steps.ts";

export interface Plan {
  readonly checks: readonly Check[];
  /** The age at which the run must end. Only a run with such a limit may omit checks. */
  readonly limitSeconds?: number;
  /** The passes of earlier runs that still hold. */
  readonly earlier?: readonly Row[];
  readonly notes?: readonly string[];
}

/** This leaves time to stop a check and to print the report. */
const closingSeconds = 30;
/** A longer list would not fit into a command line. */
const pathCountMax = 500;

const isOptional = (check: Check, change: Change): boolean =>
  check.isInEveryRun !== true && check.isSearch !== true && (check.isForRelease !== true || change.hasOwnFileOf(check));

/** `.ci/run`: the checks of every run, then those that the change can affect, and then the others. */
export function plainPlan(checks: readonly Check[], change: Change, seed: number): Plan {
  const optional = checks.filter((check) => isOptional(check, change));
  return {
    checks: [...checks.filter(({ isInEveryRun }) => isInEveryRun), ...change.closestFirst(optional, seed)],
    limitSeconds: 30 * 60 - closingSeconds,
  };
}

/**
 * `.ci/run all`: every check whose last pass does not hold for this commit.
 * @param changeSince Returns null for a commit none of whose passes holds.
 */
export async function completePlan(
  checks: readonly Check[],
  history: Pick<CheckHistory, "lastRunOf" | "timesOf">,
  changeSince: (commit: string) => Promise<Pick<Change, "affects"> | null>,
): Promise<Plan> {
  const changes = new Map<string, Pick<Change, "affects"> | null>();
  const earlier: Row[] = [];
  for (const check of checks) {
    const { failedSeeds, pass, time } = history.lastRunOf(check.name);
    if (pass?.command !== check.command || time === undefined || failedSeeds !== undefined) continue;
    if (!changes.has(pass.commit)) changes.set(pass.commit, await changeSince(pass.commit));
    if (changes.get(pass.commit)?.affects(check) === false)
      earlier.push({ ...time, check, commit: pass.commit, passed: pass.caseCount, failed: 0 });
  }
  const open = checks.filter((check) => !earlier.some((row) => row.check === check));
  return { checks: longestFirst(open, history.timesOf(open)), earlier };
}

/** The passes of checks that must still be repeated with another seed. A job has one seed, but its checks may have failed with several. */
export function passesWithFailedSeeds(rows: readonly Row[], history: Pick<CheckHistory, "lastRunOf">): Row[] {
  return rows.filter(({ check, failed }) => failed === 0 && history.lastRunOf(check.name).failedSeeds !== undefined);
}

/** `.ci/run changed`: only what the change can affect. */
export function changedPlan(checks: readonly Check[], change: Change, seed: number): Plan {
  if (change.files.length === 0) return { checks: [] };
  const seeded = seededSteps.filter((check) => change.affects(check));
  const others = checks.filter((check) => isOptional(check, change) && change.affects(check));
  return {
    checks: [
      ...quickChecks(change.tests.quick),
      ...sourceChecks(change.files),
      ...seeded.map((check) => ({ ...check, isInEveryRun: false })),
      ...change.closestFirst(others, seed),
    ],
    limitSeconds: 10 * 60 - closingSeconds,
    notes: ["For the manual's site, what releases offered and the found seeds, run: .ci/run source test seeded"],
  };
}

function quickChecks(files: readonly string[]): Check[] {
  if (files.length === 0) return [];
  const command = `npx vitest run ${files.join(" ")}`;
  return [{ name: "affected-quick-tests", stage: "test", command, isAlone: true, isInEveryRun: true }];
}

function sourceChecks(changed: readonly string[]): Check[] {
  const sources = changed.filter((file) => /\.(tsx?|mjs|json)$/.test(file));
  const present = sources.filter((file) => existsSync(file));
  const paths = present.length > pathCountMax ? "." : present.join(" ");
  return [
    sourceCheck("tidy", "npx tsx tools/tidy/main.ts"),
    ...(present.length > 0 ? [sourceCheck("biome", `npx biome check --no-errors-on-unmatched ${paths}`)] : []),
    ...(sources.length > 0 ? [sourceCheck("typecheck")] : []),
    generatedFiles,
  ];
}
