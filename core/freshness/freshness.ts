// Joins the steps of pipelines by their topics. An output is never more complete than the inputs that it was made from.
import { groupBy, sum } from "../base/index.ts";
import {
  allowedLagMs,
  delayOf,
  type FreshnessState,
  freshnessStates,
  type Guarantee,
  lossOf,
  type Obstacle,
  processedMs,
  type Step,
} from "./step.ts";

export interface Freshness {
  readonly state: FreshnessState;
  readonly isCurrent: boolean;
  /** The output has the results of everything that entered the pipeline before this time. Null: nothing is proven. */
  readonly completeUpToMs: number | null;
  /** The step that keeps the output from being current. It may be the output's own step. */
  readonly heldBackBy?: Pick<Step, "kind" | "name" | "title"> & { readonly reason: string };
  /** The weakest guarantee of the steps that lead to the output. Missing if one of them does not tell its own. */
  readonly guarantee?: Guarantee["level"];
  /** The step that may repeat records, which may be the output's own. Without `reason`, its user has asked for that. */
  readonly repeatedBy?: Pick<Step, "kind" | "name" | "title"> & { readonly reason?: string | undefined };
}

export class Pipelines {
  readonly steps: readonly Step[];
  readonly #nowMs: number;
  readonly #writers: ReadonlyMap<string, readonly { readonly step: Step }[]>;
  readonly #delays = new Map<Step, Obstacle | null>();

  constructor(steps: readonly Step[], nowMs: number) {
    this.steps = steps;
    this.#nowMs = nowMs;
    const outputs = steps.flatMap((step) => step.writes.map((topic) => ({ topic, step })));
    this.#writers = groupBy(outputs, ({ topic }) => topic);
  }

  /** The freshness of a step by its name. Null if no service has reported that step. */
  find(kind: string, name: string): Freshness | null {
    const step = this.steps.find((one) => one.kind === kind && one.name === name);
    return step === undefined ? null : this.of(step);
  }

  of(output: Step): Freshness {
    const chain = this.#chainOf(output);
    const topics = chain.flatMap(({ reads }) => reads);
    const causes = chain.flatMap((step) =>
      [this.#delayOf(step), lossOf(step, step === output ? null : topics)].flatMap((one) =>
        one === null ? [] : { step, ...one },
      ),
    );
    const hasLoss = causes.some(({ state }) => state === "incomplete");
    const completeUpToMs = hasLoss ? null : this.#completeUpToMs(chain);
    // Each step may keep up by now, while the results of an earlier delay are still on their way.
    if (completeUpToMs === null)
      causes.push({ step: output, state: "starting", reason: "A step before it has just started." });
    else if (causes.length === 0 && this.#nowMs - completeUpToMs > sum(chain, allowedLagMs))
      causes.push({ step: output, state: "behind", reason: "It is catching up." });
    const [worst] = causes.sort((one, other) => rankOf(other) - rankOf(one));
    if (worst === undefined) return { state: "current", isCurrent: true, completeUpToMs, ...guaranteeOf(chain) };
    const { reason, state, step } = worst;
    return {
      state,
      isCurrent: false,
      completeUpToMs,
      heldBackBy: { kind: step.kind, name: step.name, title: step.title, reason },
      ...guaranteeOf(chain),
    };
  }

  /** The step and all steps before it. Each comes before those whose output it reads, except in a cycle. */
  #chainOf(output: Step): Step[] {
    const seen = new Set<Step>();
    const chain: Step[] = [];
    const visit = (step: Step): void => {
      if (seen.has(step)) return;
      seen.add(step);
      for (const writer of this.#inputsOf(step)) visit(writer);
      chain.push(step);
    };
    visit(output);
    return chain.reverse();
  }

  /** Walks back in time: a step has processed what its inputs had at some moment, so their state at that moment counts. */
  #completeUpToMs(chain: readonly Step[]): number | null {
    const momentsMs = new Map<Step, number>();
    let earliestMs = this.#nowMs;
    for (const step of chain) {
      const timeMs = processedMs(step, momentsMs.get(step) ?? this.#nowMs);
      if (timeMs === null) return null;
      earliestMs = Math.min(earliestMs, timeMs);
      for (const writer of this.#inputsOf(step))
        momentsMs.set(writer, Math.min(timeMs, momentsMs.get(writer) ?? timeMs));
    }
    return earliestMs;
  }

  #inputsOf({ reads }: Step): Step[] {
    return reads.flatMap((topic) => this.#writers.get(topic) ?? []).map(({ step }) => step);
  }

  #delayOf(step: Step): Obstacle | null {
    if (!this.#delays.has(step)) this.#delays.set(step, delayOf(step, this.#nowMs));
    return this.#delays.get(step)!;
  }
}

function guaranteeOf(chain: readonly Step[]): Pick<Freshness, "guarantee" | "repeatedBy"> {
  const weak = chain.flatMap(({ guarantee, kind, name, title }) =>
    guarantee?.level === "at-least-once" ? [{ kind, name, title, reason: guarantee.reason }] : [],
  );
  // A step that nobody has asked to be at least once is the one that a user needs to hear of.
  const repeatedBy = weak.find(({ reason }) => reason !== undefined) ?? weak[0];
  if (repeatedBy !== undefined) return { guarantee: "at-least-once", repeatedBy };
  return chain.every(({ guarantee }) => guarantee !== undefined) ? { guarantee: "exactly-once" } : {};
}

const rankOf = ({ state }: Obstacle): number => freshnessStates.indexOf(state);
