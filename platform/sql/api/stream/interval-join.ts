// Joins two streams with keys by event time: each element with those of the other stream that have the same key and are not too much earlier or later.
import { copied } from "@blumfeld/core/base";
import { after, ElementOperator, inTurn, type KeyedTimer, type KeyOf } from "../../operators/elements/index.ts";
import type { Collector } from "./functions.ts";

/** The names of two states, one for the elements of each stream. Each state is a map from event times to lists of elements. */
const sides = ["one", "other"] as const;

export class IntervalJoin extends ElementOperator {
  readonly #lowerMs: number;
  readonly #upperMs: number;
  readonly #join: (one: unknown, other: unknown, out: Collector<unknown>) => unknown;

  /** Two elements match if the event time of the second stream's element minus that of the first stream's element is from `lowerMs` to `upperMs`. */
  constructor(
    keys: readonly KeyOf[],
    lowerMs: number,
    upperMs: number,
    join: (one: unknown, other: unknown, out: Collector<unknown>) => unknown,
  ) {
    super(keys);
    this.#lowerMs = lowerMs;
    this.#upperMs = upperMs;
    this.#join = join;
  }

  protected override onElement(input: number, value: unknown, time: number | null): unknown {
    if (time === null)
      throw new Error("intervalJoin got an element without an event time: call assignTimestampsAndWatermarks");
    if (this.noteLate(time < this.watermark)) return this.drop("late");
    const isFirst = input === 0;
    const [from, to] = isFirst ? [this.#lowerMs, this.#upperMs] : [-this.#upperMs, -this.#lowerMs];
    const own = sides[input]!;
    this.states.set(own, time, [...((this.states.get(own, time) as unknown[] | undefined) ?? []), value]);
    // Sets a timer for the element that has just arrived. When the watermark passes the timer's time, no later element of the other stream can match this
    // element, and the timer removes it from the state.
    this.timers.set("event", this.states.key, to > 0 ? time + to : time, [own, time]);
    return inTurn(this.states.parts(sides[1 - input]!), ([at, values]) => {
      const distance = (at as number) - time;
      if (distance < from || distance > to) return undefined;
      const resultTime = Math.max(time, at as number);
      return inTurn(values as unknown[], (each) =>
        this.#pair(isFirst ? value : each, isFirst ? each : value, resultTime),
      );
    });
  }

  /** Both elements stay in the state, so the function gets copies. */
  #pair(one: unknown, other: unknown, time: number): unknown {
    let isRunning = true;
    const collect = (result: unknown) => {
      if (this.mayUse(isRunning, "collect")) this.send(result, time);
    };
    return after(this.#join(copied(one), copied(other), { collect }), () => {
      isRunning = false;
    });
  }

  protected override onTimer({ owner }: KeyedTimer): void {
    const [side, time] = owner as readonly [string, number];
    this.states.remove(side, time);
  }
}
