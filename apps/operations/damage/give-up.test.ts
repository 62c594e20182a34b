// Tests which ranges an operator may give up.
import type { DamagedRange } from "@blumfeld/client";
import { expect, test } from "vitest";
import { surveyDamage } from "./damage-survey.ts";
import { type GiveUpRequest, planGiveUp } from "./give-up.ts";
import { damageAdmin, denial, range } from "./test-support/damage-admin.ts";

async function plan(ranges: DamagedRange[], more: Partial<GiveUpRequest> = {}) {
  const survey = await surveyDamage(damageAdmin([[{ ranges }], [{ ranges }]]));
  return planGiveUp(survey, { partition: "orders-0", startOffset: 10, endOffset: 20, isForced: false, ...more });
}

test("it takes the named offsets on every broker, and nothing else", async () => {
  const others = [{ partition: 1 }, { startOffset: 0, endOffset: 10 }, { startOffset: 20, endOffset: 30 }];
  const ranges = [range("lost"), range("repaired"), range("given-up"), ...others.map((more) => range("lost", more))];
  expect(await plan(ranges)).toEqual([1, 2].map((brokerId) => ({ brokerId, ...range("lost") })));
  expect(await plan([range("waiting")], { isForced: true })).toHaveLength(2);
});

test.each([
  ["waiting", {}, "offsets 10 to 19 on broker 1 may still be repaired: why"],
  ["repairing", { isForced: true }, "are being repaired"],
  ["lost", { startOffset: 11 }, "the damage covers offsets 10 to 19"],
  ["lost", { endOffset: 19 }, "the damage covers offsets 10 to 19"],
  ["repaired", {}, "no broker reports such damage in orders-0"],
  ["lost", { partition: "__cluster_metadata-0" }, "metadata cannot be given up"],
] as const)("a range that is %s is refused with %j", async (state, more, message) => {
  await expect(plan([range(state)], more)).rejects.toThrow(message);
});

test.each([denial, new Error("late")])(
  "a broker that could not be asked does not count as sound: %s",
  async (error) => {
    const survey = await surveyDamage(damageAdmin([[{}], [], [error]]));
    const request = { partition: "orders-0", startOffset: 10, endOffset: 20, isForced: false };
    expect(() => planGiveUp(survey, request)).toThrow(`broker 3 could not be asked for its damage: ${error.message}`);
  },
);
