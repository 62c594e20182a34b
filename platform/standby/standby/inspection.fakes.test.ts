import { expect, test } from "vitest";
import { problemLines } from "../inventory/test-support/steps.ts";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { inspect } from "./inspection.ts";

test(
  "an inspection waits for transient errors, and names each obstacle",
  withFakes(async ({ follow, parts, source, target, timed }) => {
    for (const name of ["a", "short", "other", "emptied", "deleted", "promoting"]) source.write(name, 2);
    await follow();
    source.stored.delete("deleted");
    source.logOf("emptied").start = 2;
    target.stored.get("promoting")!.configs["blumfeld.follows"] = "promoting:east:east6";
    const obstacles = async () => problemLines((await inspect(await parts())).obstacles);
    source.faults["fetch a"] = outage;
    source.healAfter(300);
    expect(await timed(obstacles())).toEqual([[], 400]);
    source.faults = { "fetch a": refusal, "fetch emptied": refusal };
    expect(await timed(obstacles())).toEqual([[expect.stringContaining("fails for a-0.")], 0]);
    source.faults = { "group hidden": refusal };
    source.logOf("short").end = 1;
    source.rewrite("promoting");
    for (const id of ["hidden", "busy", "idle"]) source.commit(id, "a", 1);
    for (const id of ["busy", "own"]) target.join(id, "app");
    target.group("idle");
    expect(await timed(obstacles())).toMatchInlineSnapshot(`
  [
    [
      "missing diverged:promoting-0: The source has lost records of promoting-0 that the standby has, as after an unclean election. The standby keeps them, and has stopped copying this partition. [save what you need from it, and run \`blum topic delete promoting -b STANDBY\` in the standby, which then copies the topic again]",
      "missing failing:OFFSET_OUT_OF_RANGE: Copying fails for short-0. The source has fewer records of short-0 than the standby.",
      "doubtful groups: The offsets of the groups hidden are not copied: east: no (TOPIC_AUTHORIZATION_FAILED)",
      "doubtful busy-groups: The groups busy already have members in the standby, so their offsets cannot be copied. [stop these consumers until the switch is done]",
    ],
    1800,
  ]
`);
  }),
);

test(
  "a group is active if it has members, and offsets or an assignment in a copied topic",
  withFakes(async ({ parts, source }) => {
    source.write("a");
    for (const id of ["idle", "committed"]) source.commit(id, "a", 1);
    source.join("committed", "app", "a");
    source.join("assigned", "app");
    source.join("assigned", "app", "other", "a");
    source.join("elsewhere", "app", "other");
    source.commit("elsewhere", "other", 1);
    expect((await inspect(await parts())).activeGroups).toEqual(["committed", "assigned"]);
  }),
);

test(
  "an inspection finds new leaders in both clusters, and waits for the ends too",
  withFakes(async ({ follow, parts, source, target }) => {
    source.write("a");
    await follow();
    const all = await parts();
    source.faults.list = outage;
    source.healAfter(1);
    for (const cluster of [source, target]) cluster.timers.after(1, () => cluster.logOf("a").epoch++);
    const { cursors, obstacles } = await inspect(all);
    expect([obstacles, ...[source, target].map((cluster) => cluster.leaderOf(cursors[0]!).leaderEpoch)]).toEqual([
      [],
      1,
      1,
    ]);
  }),
);
