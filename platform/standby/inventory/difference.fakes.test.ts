import type { KafkaError } from "@blumfeld/client";
import { expect, test } from "vitest";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { applyChanges, differenceOf, heldRemarks } from "./difference.ts";
import type { ItemKind } from "./kind.ts";
import { quotaKind } from "./quota-kind.ts";
import { digestOf } from "./shared-items.ts";
import { problemLines } from "./test-support/steps.ts";
import { userKind } from "./user-kind.ts";

test(
  "an item is changed, held, agreed on or the standby's own",
  withFakes(async ({ source, target }) => {
    const outcomeOf = async (
      value: string | null,
      present: string | null,
      shared: string | null,
      more: Partial<ItemKind> = {},
      held: string | null = null,
    ) => {
      const only = (text: string | null) => new Map(text === null ? [] : [["key", text]]);
      const found = await differenceOf(
        { ...quotaKind, whyUnknown: "unknown", ...more },
        {
          source,
          target,
          wanted: only(value),
          present: only(present),
          shared: only(shared && digestOf(shared)),
          holds: () => held,
        },
      );
      return (
        found.held[0]?.reason ??
        Object.entries(found)
          .filter(([, list]) => list.length > 0)
          .map(([name]) => name)
          .join()
      );
    };
    const refusing = { guard: () => Promise.reject(target.failure(refusal)) };
    for (const [expected, value, present, shared] of [
      ["own", null, "1", null],
      ["changes", null, "1", "1"],
      ["changes", "2", "1", "1"],
      ["changes", "1", null, "1"],
      ["agreed", "1", "1", null],
      ["", "1", "1", "1"],
      ["", "", "1", ""],
      ["", "1", "", "2"],
      ["changes", null, "", ""],
      ["unknown", "", null, null],
      ["the cluster has a value of its own", "2", "1", "3"],
    ] as const)
      expect(await outcomeOf(value, present, shared)).toBe(expected);
    expect([
      await outcomeOf("1", null, null, refusing),
      await outcomeOf("1", "1", null, refusing),
      await outcomeOf("1", null, null, {}, "why"),
    ]).toEqual([target.failure(refusal).message, "", "why"]);
    expect([
      await outcomeOf("1", null, null, { isOnlyRemoved: true }),
      await outcomeOf(null, "1", "1", { isOnlyRemoved: true }),
    ]).toEqual(["agreed", "changes"]);
  }),
);

test(
  "refusals are grouped by their reason, and an outage is thrown",
  withFakes(async ({ target }) => {
    expect(
      problemLines(
        heldRemarks(
          userKind,
          [
            { key: "b", reason: "one.", present: "" },
            { key: "a", reason: "one." },
            { key: "c", reason: "two", present: "" },
          ],
          "stay",
        ),
      ),
    ).toMatchInlineSnapshot(`
  [
    "doubtful users: The users a, b stay: one. [blum user set NAME]",
    "doubtful users:1: The users c stay: two. [log in there with that cluster's own password or login file]",
  ]
`);
    const changes = ["a", "b"].map((key) => ({ key, value: "1", present: null, isShared: false }));
    const apply = (error: KafkaError) =>
      applyChanges({ ...userKind, write: async () => new Map([["b", error]]) }, target, changes);
    expect(await apply(target.failure(refusal))).toEqual([{ ...changes[1], reason: target.failure(refusal).message }]);
    await expect(apply(target.failure(outage))).rejects.toThrow(outage);
  }),
);
