// The report at the end of .ci/run: each check with its times and its commit, the failures, and the totals.
import type { CheckResult } from "./check-history.ts";
import { type Check, stageNames } from "./steps.ts";

export interface Row extends CheckResult {
  readonly check: Check;
  /** The commit on which the check ran, or null for uncommitted changes. */
  readonly commit: string | null;
}

export interface Failure {
  readonly checks: readonly Check[];
  readonly reasons: readonly string[];
  readonly seed: number;
}

export interface Findings {
  readonly rows: readonly Row[];
  readonly failures: readonly Failure[];
  /** The checks without a result. */
  readonly omitted: readonly Check[];
  /** Whether the run has a time limit, and has come to its end. Otherwise each omitted check is a failure. */
  readonly mayOmit: boolean;
  readonly notes: readonly string[];
}

const columns = ["seconds", "cpuSeconds", "passed", "failed"] as const;
const stages = ["install", ...stageNames, "nightly"];

const totalOf = (rows: readonly Row[], key: keyof CheckResult): number => rows.reduce((sum, row) => sum + row[key], 0);
const namesOf = (checks: readonly Check[]): string => checks.map(({ name }) => name).join(" ");

function lineOf(rows: readonly Row[], label: string): string {
  return `${columns.map((key) => String(Math.round(totalOf(rows, key))).padStart(8)).join("")}  ${label}`;
}

function tableOf(rows: readonly Row[]): string[] {
  const groups = stages
    .map((stage) => rows.filter(({ check }) => check.stage === stage))
    .filter((own) => own.length > 0);
  const cpuMinutes = (totalOf(rows, "cpuSeconds") / 60).toFixed(1);
  return [
    "\n seconds     CPU  passed  failed  commit     check",
    ...groups
      .flat()
      .map((row) => lineOf([row], `${(row.commit ?? "changed").slice(0, 9).padEnd(11)}${row.check.name}`)),
    "\n seconds     CPU  passed  failed  stage",
    ...groups.map((own) => lineOf(own, own[0]!.check.stage)),
    lineOf(rows, `all ${rows.length} checks, with ${cpuMinutes} CPU minutes`),
  ];
}

function omissionsOf(omitted: readonly Check[]): string[] {
  return stageNames.flatMap((stage) => {
    const own = omitted.filter((check) => check.stage === stage);
    return own.length === 0 ? [] : [`\nOmitted, ${own.length} of the stage ${stage}: .ci/run slice ${namesOf(own)}`];
  });
}

export function reportOf(findings: Findings): { readonly text: string; readonly hasPassed: boolean } {
  const { failures, mayOmit, notes, omitted, rows } = findings;
  const failedCount = totalOf(rows, "failed") + (mayOmit ? 0 : omitted.length);
  const lines = [
    ...omissionsOf(omitted),
    ...tableOf(rows),
    // A viewer may show only the end of a long output.
    ...failures.flatMap(({ checks, reasons, seed }) => [
      `\nFailed: ${namesOf(checks)}`,
      ...reasons,
      ...checks.map(({ command }) => `The whole check: export BLUMFELD_SEED=${seed}; ${command}`),
    ]),
    "",
    ...(omitted.length > 0 ? [`Omitted checks: ${omitted.length}${mayOmit ? "" : ", which count as failed"}.`] : []),
    ...notes,
    `${totalOf(rows, "passed")} passed, ${failedCount} failed`,
  ];
  return { text: lines.join("\n"), hasPassed: failedCount === 0 };
}
