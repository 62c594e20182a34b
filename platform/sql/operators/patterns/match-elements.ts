// Looks for a pattern in the elements of each key of a data stream, by the rules of Flink's library CEP. The steps are
// those of MATCH_RECOGNIZE. Unlike there, an open match may let elements pass, and is reported if its time runs out.

import { copied } from "@blumfeld/core/base";
import { type Awaitable, after, inTurn } from "../elements/awaiting.ts";
import { ElementOperator, type KeyOf } from "../elements/element-operator.ts";
import type { KeyedTimer } from "../elements/keyed-timers.ts";
import { type PatternSteps, patternSteps } from "./pattern.ts";

/** Which elements may come between an element and the one before it: none, those that do not fit, or any. */
export type Contiguity = "strict" | "relaxed" | "any";

/** The elements that a match has taken, by the names of their stages. */
export type MatchedElements = Record<string, unknown[]>;

export interface Stage {
  readonly name: string;
  readonly contiguity: Contiguity;
  /** Whether an element that fits ends the match, as for `notNext` and `notFollowedBy`. */
  readonly isForbidden: boolean;
  /** `earlier` returns what the match has taken so far. */
  readonly fits: (value: unknown, earlier: () => MatchedElements) => Awaitable<boolean>;
  readonly min: number;
  /** Null: any number. */
  readonly max: number | null;
  /** The contiguity between the repetitions. */
  readonly inner: Contiguity;
}

export type SkipStrategy = "noSkip" | "skipToNext" | "skipPastLastEvent";

export interface MatchElementsOptions {
  readonly keyOf: KeyOf;
  readonly stages: readonly Stage[];
  readonly withinMs: number | null;
  readonly skip: SkipStrategy;
  readonly isEventTime: boolean;
  /** The side output that gets late elements. Null: they are dropped and counted. */
  readonly lateTag: string | null;
  /** These two may return a promise. */
  readonly onMatch: (operator: MatchElements, match: MatchedElements, time: number) => unknown;
  readonly onTimeout: ((operator: MatchElements, match: MatchedElements, time: number) => unknown) | null;
}

/** `number` counts the elements of a key for as long as it has open matches. */
type Taken = readonly [stage: number, number: number, value: unknown];

/** An open match, or a complete one that waits for its turn. It is plain data, because checkpoints store it. */
interface Attempt {
  readonly taken: readonly Taken[];
  readonly startTime: number;
  /** The steps that may take its next element. `end` stands for the end of a pattern whose last stage is forbidden. */
  readonly next: readonly number[];
  /** Whether it has let an element pass since the last one that it took. */
  readonly hasPassed: boolean;
}

const end = -1;
/** One watermark can release any number of elements, so the job's own check of its state might come too late. */
const openMatchesMax = 100_000;

const firstNumberOf = ({ taken }: Attempt): number => taken[0]![1];

export class MatchElements extends ElementOperator {
  readonly #options: MatchElementsOptions;
  readonly #steps: PatternSteps;
  readonly #endsForbidden: boolean;

  constructor(options: MatchElementsOptions) {
    super([options.keyOf ?? (() => null)]);
    this.#options = options;
    const parts = options.stages.flatMap(({ isForbidden, max, min }, variable) =>
      isForbidden
        ? []
        : [{ kind: "repeat", part: { kind: "variable", variable }, min, max, isReluctant: true } as const],
    );
    this.#steps = patternSteps({ kind: "sequence", parts });
    this.#endsForbidden = options.stages.at(-1)!.isForbidden;
  }

  protected override onElement(_input: number, value: unknown, time: number | null): Awaitable<void> {
    const { isEventTime, lateTag } = this.#options;
    if (!isEventTime) return this.#onTime(this.host.now(), [value]);
    if (time === null)
      throw new Error(
        "a pattern got an element without an event time: call assignTimestampsAndWatermarks, or inProcessingTime",
      );
    if (lateTag === null) this.noteLate(time <= this.watermark);
    if (time <= this.watermark) return lateTag === null ? this.drop("late") : this.sendAside(lateTag, value, time);
    const same = (this.states.get("waiting", time) as unknown[] | undefined) ?? [];
    same.push(value);
    this.states.set("waiting", time, same);
    this.timers.set("event", this.states.key, time);
  }

  protected override onTimer({ time }: KeyedTimer): Awaitable<void> {
    const waiting = (this.states.get("waiting", time) as unknown[] | undefined) ?? [];
    this.states.remove("waiting", time);
    return this.#onTime(time, waiting);
  }

  /** Ends the matches whose time is over, and then tries the elements of this time. */
  #onTime(time: number, values: readonly unknown[]): Awaitable<void> {
    const tried = after(this.#expire(time), () => inTurn(values, (value) => this.#try(value, time)));
    return after(tried, () => {
      if (this.#attempts("open").length + this.#attempts("complete").length === 0) this.states.clear("count");
    });
  }

  #attempts(state: "open" | "complete"): (readonly [place: unknown, attempt: Attempt])[] {
    return [...this.states.parts(state)] as (readonly [unknown, Attempt])[];
  }

  #expire(time: number): Awaitable<void> {
    const { onTimeout, withinMs } = this.#options;
    if (withinMs === null) return;
    const expired = this.#attempts("open").filter(([, { startTime }]) => time - startTime >= withinMs);
    if (expired.length === 0) return;
    const reported = inTurn(expired, ([place, attempt]) => {
      this.states.remove("open", place);
      if (attempt.next.includes(end) && this.#options.stages.at(-1)!.contiguity !== "strict")
        return this.states.append("complete", attempt);
      return onTimeout?.(this, this.#elementsOf(attempt.taken), attempt.startTime + withinMs);
    });
    return after(reported, () => this.#sendComplete(time));
  }

  #try(value: unknown, time: number): Awaitable<void> {
    const number = (this.states.get("count", null) as number | undefined) ?? 0;
    this.states.set("count", null, number + 1);
    const open = this.#attempts("open");
    if (open.length > openMatchesMax)
      throw new RangeError(
        `a key has ${open.length} open matches of a pattern, and the limit is ${openMatchesMax}: give the pattern a shorter within, or stricter conditions`,
      );
    // The conditions may change what they get.
    const element = { value, shown: copied(value), number, time };
    const fresh: Attempt = {
      taken: [],
      startTime: time,
      next: this.#steps.first.map(({ step }) => step),
      hasPassed: false,
    };
    const continued = inTurn(open, ([place, attempt]) =>
      after(this.#offer(attempt, element), (next) => {
        if (next.length === 0) this.states.remove("open", place);
        else if (!attempt.hasPassed || next.length < attempt.next.length)
          this.states.set("open", place, { ...attempt, next, hasPassed: true });
      }),
    );
    const begun = after(continued, () => this.#offer(fresh, element));
    return after(begun, () => this.#sendComplete(time));
  }

  /** Lets each of an attempt's next steps take the element. Returns those that may still take a later one. */
  #offer(attempt: Attempt, element: Offered): Awaitable<number[]> {
    const { stages } = this.#options;
    const last = attempt.taken.at(-1)?.[0] ?? -1;
    const earlier = () => this.#elementsOf(attempt.taken);
    const left: number[] = [];
    const offered = inTurn(attempt.next, (step) => {
      const index = step === end ? stages.length : this.#steps.variables[step]!;
      return after(this.#forbidding(attempt, index > last ? stages[last + 1] : undefined, element), (forbidding) => {
        if (forbidding === "strict" || (forbidding !== null && step === end)) return undefined;
        if (step === end) {
          if (stages.at(-1)!.contiguity === "strict") this.states.append("complete", attempt);
          else left.push(step);
          return undefined;
        }
        const stage = stages[index]!;
        const contiguity = index === last ? stage.inner : stage.contiguity;
        return after(stage.fits(element.shown, earlier), (fits) => {
          // As in Flink, an element that `notFollowedBy` forbids may still complete a match.
          if (fits) this.#take(attempt, step, element, forbidding === null);
          if (forbidding === null && (contiguity === "any" || (contiguity === "relaxed" && !fits))) left.push(step);
        });
      });
    });
    return after(offered, () => left);
  }

  /** The contiguity of the stage after an attempt, if that stage forbids the element. Otherwise null. */
  #forbidding(attempt: Attempt, stage: Stage | undefined, { shown }: Offered): Awaitable<Contiguity | null> {
    if (stage?.isForbidden !== true || (stage.contiguity === "strict" && attempt.hasPassed)) return null;
    const fitting = stage.fits(shown, () => this.#elementsOf(attempt.taken));
    return after(fitting, (fits) => (fits ? stage.contiguity : null));
  }

  #take({ startTime, taken }: Attempt, step: number, { number, value }: Offered, mayContinue: boolean): void {
    const { isEventTime, withinMs } = this.#options;
    const steps = this.#steps;
    const next = steps.next[step]!.map((each) => each.step);
    if (steps.isLast[step] && this.#endsForbidden) next.push(end);
    const attempt: Attempt = {
      taken: [...taken, [steps.variables[step]!, number, value]],
      startTime,
      next,
      hasPassed: false,
    };
    if (steps.isLast[step] && !this.#endsForbidden) this.states.append("complete", attempt);
    if (next.length === 0 || !mayContinue) return;
    this.states.append("open", attempt);
    if (withinMs !== null && taken.length === 0)
      this.timers.set(isEventTime ? "event" : "processing", this.states.key, startTime + withinMs);
  }

  #sendComplete(time: number): Awaitable<void> {
    const { onMatch, skip } = this.#options;
    const complete = this.#attempts("complete").sort(
      ([, one], [, other]) => firstNumberOf(one) - firstNumberOf(other) || other.taken.length - one.taken.length,
    );
    return inTurn(complete, ([place, match]) => {
      if (this.states.get("complete", place) === undefined) return undefined;
      const first = firstNumberOf(match);
      // A match that began earlier comes first if it becomes complete, and may then rule this one out.
      if (skip !== "noSkip" && this.#attempts("open").some(([, open]) => firstNumberOf(open) < first)) return undefined;
      this.states.remove("complete", place);
      if (skip !== "noSkip") this.#skipUpTo(skip === "skipToNext" ? first : match.taken.at(-1)![1]);
      return onMatch(this, this.#elementsOf(match.taken), time);
    });
  }

  /** Drops the matches that begin with the element of this number, or before it. */
  #skipUpTo(number: number): void {
    for (const state of ["open", "complete"] as const)
      for (const [place, attempt] of this.#attempts(state))
        if (firstNumberOf(attempt) <= number) this.states.remove(state, place);
  }

  /** Other matches may hold the same elements, so these are copies. */
  #elementsOf(taken: readonly Taken[]): MatchedElements {
    const { stages } = this.#options;
    const lists = stages.map((): unknown[] => []);
    for (const [stage, , value] of taken) lists[stage]!.push(copied(value));
    return Object.fromEntries(stages.flatMap(({ isForbidden, name }, at) => (isForbidden ? [] : [[name, lists[at]!]])));
  }
}

interface Offered {
  readonly value: unknown;
  /** The copy that the conditions get. */
  readonly shown: unknown;
  readonly number: number;
  readonly time: number;
}
