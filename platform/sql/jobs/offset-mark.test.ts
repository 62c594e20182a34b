// Tests which jobs mark their group offsets.
import { expect, test } from "vitest";
import { offsetMarkOf } from "./offset-mark.ts";
import type { RunnablePlan } from "./runnable-plan.ts";

const plan = (title: string, ...tables: (string | null)[]) =>
  ({
    shapes: [{ title }],
    sinks: tables.map((name) => ({ table: name && { path: [name] } })),
  }) as unknown as RunnablePlan;

test("jobs with state have the same mark if they write the same tables", () => {
  const mark = offsetMarkOf(plan("GroupAggregate()", "a", "b"), {})!;
  expect(mark.isBinding).toBe(true);
  expect(offsetMarkOf(plan("Join()", "b", "a"), { ignoresUnclaimedState: true })).toEqual({
    ...mark,
    isBinding: false,
  });
  expect(offsetMarkOf(plan("Join()", "a"), {})!.text).not.toBe(mark.text);
});

test("queries, batches and jobs without state have none", () => {
  expect(offsetMarkOf(plan("Join()", null), {})).toBeUndefined();
  expect(offsetMarkOf(plan("Join()", "a"), { isBatch: true })).toBeUndefined();
  for (const title of ["LookupJoin()", "Calc(select=[Rank])"])
    expect(offsetMarkOf(plan(title, "a"), {})).toBeUndefined();
});
