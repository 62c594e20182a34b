// The doctor's findings about outputs that are not current. There is one for each step that holds outputs back.
import { counted, groupBy, someOf } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import type { Freshness, FreshnessState } from "@blumfeld/core/freshness";
import { takeOverCommand } from "@blumfeld/core/model";
import {
  isSameStep,
  levelOfState,
  repeatsText,
  type StepName,
  secondText,
  stateWords,
  stepText,
} from "./freshness-words.ts";

export interface Output extends StepName {
  readonly freshness: Freshness;
}

const check = "freshness";
const outputsShownMax = 5;

const nextSteps: Readonly<Record<Exclude<FreshnessState, "current">, string>> = {
  starting: "look again after its first commit",
  unknown: "compare its output with its input yourself",
  behind: "if it does not catch up, give it more tasks, or let it write more often",
  paused: "resume it, or delete it if it is no longer needed",
  incomplete: "`blum notice list` says what is missing, and a sink's dead letter queue has the records that it refused",
  stalled: "remove that cause; work that waits for another system then continues by itself",
};

/** `isReported`: whether another check names this step's trouble. It then gets a finding only for the outputs behind it. */
export function freshnessFindings(
  outputs: readonly Output[],
  isReported: (step: StepName, state: FreshnessState) => boolean,
): Finding[] {
  const groups = groupBy(outputs, ({ freshness }) => JSON.stringify([freshness.state, freshness.heldBackBy]));
  const findings = [...groups.values()].flatMap((group) => {
    const { heldBackBy, state } = group[0]!.freshness;
    if (state === "current" || heldBackBy === undefined) {
      const timeMs = Math.min(...group.map(({ freshness }) => freshness.completeUpToMs!));
      const subject = `${counted(group.length, "output")} ${group.length === 1 ? "is" : "are"}`;
      return ok(check, `${subject} current, and complete up to ${secondText(timeMs)}`);
    }
    const others = group.filter((output) => !isSameStep(output, heldBackBy));
    if (others.length === 0 && isReported(heldBackBy, state)) return [];
    const own = group.find((output) => isSameStep(output, heldBackBy));
    const held = others.map((output) => stepText(output) + timeNote(output));
    const effect = held.length === 0 ? "" : `, and holds back ${someOf(held, outputsShownMax)}`;
    const text = `${stepText(heldBackBy)} ${stateWords[state]}${timeNote(own)}${effect}. ${heldBackBy.reason}`;
    const isRehearsed = heldBackBy.reason.includes(takeOverCommand);
    const nextStep = isRehearsed ? "leave it as it is while the original runs" : nextSteps[state];
    return (levelOfState(state) === "problem" ? problem : warning)(check, text, nextStep);
  });
  return [...findings, ...guaranteeFindings(outputs)];
}

function guaranteeFindings(outputs: readonly Output[]): Finding[] {
  const texts = new Set(outputs.flatMap(({ freshness }) => repeatsText(freshness) ?? []));
  return [...texts].map((text) => warning(check, text, "make it exactly once, or set at-least-once to accept repeats"));
}

function timeNote(output: Output | undefined): string {
  const timeMs = output?.freshness.completeUpToMs ?? null;
  return timeMs === null ? "" : ` (complete up to ${secondText(timeMs)})`;
}
