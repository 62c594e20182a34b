import { seededRandom } from "@blumfeld/core/base";
import { expect, test, vi } from "vitest";
import type { SqlType } from "../../types/index.ts";
import { CountedValues } from "../../values/counted-values.ts";
import type { AggregateArguments } from "./definition.ts";
import { aggregateFunction } from "./index.ts";

function retractable(name: string) {
  const type: SqlType = { kind: "INT", nullable: true };
  return aggregateFunction(name)!
    .type({ name, args: [{ type }] } as unknown as AggregateArguments)
    .make(true);
}

test.each([
  ["MIN", Math.min],
  ["MAX", Math.max],
])("%s follows a group that grows and shrinks, also if a value is retracted before it is added", (name, bestOf) => {
  const random = seededRandom(3);
  const aggregate = retractable(name);
  const accumulator = aggregate.create();
  const counts = new Map<number, number>();
  const present = (): number[] => [...counts].flatMap(([value, count]) => (count > 0 ? value : []));
  for (let step = 0; step < 3000; step++) {
    const isAdded = present().length === 0 || random.below(100) < (step % 1000 < 600 ? 75 : 20);
    const value = isAdded || random.below(3) === 0 ? random.below(300) : bestOf(...present());
    counts.set(value, (counts.get(value) ?? 0) + (isAdded ? 1 : -1));
    (isAdded ? aggregate.add : aggregate.retract!)(accumulator, [value]);
    expect(aggregate.result(accumulator)).toBe(present().length === 0 ? null : bestOf(...present()));
  }
});

test("deleting the smallest values of a large group goes through its values only once", () => {
  using searches = vi.spyOn(CountedValues.prototype, "present");
  const aggregate = retractable("MIN");
  const accumulator = aggregate.create();
  for (let value = 0; value < 1000; value++) aggregate.add(accumulator, [value]);
  for (let value = 0; value < 500; value++) aggregate.retract!(accumulator, [value]);
  expect([aggregate.result(accumulator), searches.mock.calls.length]).toEqual([500, 1]);
});
