// The words with which the command line and the console say up to when an output is complete.
import type { Freshness, FreshnessState } from "@blumfeld/core/freshness";

export interface StepName {
  readonly kind: string;
  readonly name: string;
  readonly title?: string | undefined;
}

export function stepText({ kind, name, title }: StepName): string {
  if (kind === "service") return `the ${name}`;
  return title === undefined ? `the ${kind} ${name}` : `the ${kind} "${title}" (${name})`;
}

export const isSameStep = (one: StepName, other: StepName): boolean =>
  one.kind === other.kind && one.name === other.name;

export const secondText = (timeMs: number): string => new Date(timeMs).toISOString().replace(/\.\d+/, "");

export const stateWords: Readonly<Record<FreshnessState, string>> = {
  current: "is current",
  starting: "is not proven current yet",
  unknown: "is not proven current",
  behind: "is behind",
  paused: "does not run",
  incomplete: "lacks data",
  stalled: "stands still",
};

/** A problem does not end by itself, or has already cost data. */
export const levelOfState = (state: FreshnessState): "problem" | "warning" =>
  state === "stalled" || state === "incomplete" ? "problem" : "warning";

export const guaranteeWords = { "exactly-once": "exactly once", "at-least-once": "at least once" } as const;

/** Says which step may repeat records although its user has not asked for that, and how to change it. Null if none does. */
export function repeatsText({ repeatedBy }: Freshness): string | null {
  if (repeatedBy?.reason === undefined) return null;
  return `${stepText(repeatedBy)} may repeat records after a crash. ${repeatedBy.reason}`;
}

/** Says what keeps an output from being current. Null if nothing does. */
export function heldBackText(output: StepName, { heldBackBy, state }: Freshness): string | null {
  if (heldBackBy === undefined) return null;
  const subject = isSameStep(output, heldBackBy)
    ? stepText(heldBackBy)
    : `${stepText(output)} is held back by ${stepText(heldBackBy)}, which`;
  return `${subject} ${stateWords[state]}. ${heldBackBy.reason}`;
}
