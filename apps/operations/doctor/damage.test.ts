// Tests what the doctor says about damage, and about the scrubber.
import { expect, test } from "vitest";
import { damageAdmin, denial, range } from "../damage/test-support/damage-admin.ts";
import { checkDamage, unaskedControllers } from "./damage.ts";

const dayMs = 86_400_000;
const nowMs = 100 * dayMs;
const check = (...args: Parameters<typeof damageAdmin>) => checkDamage(damageAdmin(...args), nowMs);
const lines = async (...args: Parameters<typeof damageAdmin>) =>
  (await check(...args)).map(({ level, text }) => `${level}: ${text}`);

test("it vouches only for brokers that can tell", async () => {
  expect(await lines([[{}], [{}]])).toEqual(["ok: no damage is known on 2 brokers"]);
  expect(await lines([[{}], [null], []])).toEqual(["ok: no damage is known on 1 broker; 2 more cannot tell"]);
  expect(await lines([[null]])).toEqual([]);
  expect(await lines([[denial], [denial]])).toEqual([
    "warning: could not be checked: this needs Describe on the cluster",
  ]);
  expect(await lines([[{}], [new Error("late")]])).toEqual(["warning: broker 2 could not be asked: late"]);
});

test("damage is a problem, a loss is named once, and what is over is a warning", async () => {
  const ranges = (["repaired", "repaired", "given-up", "repairing", "waiting", "lost"] as const).map((state) =>
    range(state),
  );
  const scripts = [
    [{ ranges }],
    [{ ranges: [range("lost"), range("waiting", { topic: "__cluster_metadata", sinceMs: 1 })] }],
  ];
  expect(await lines(scripts)).toEqual([
    "problem: offsets 10 to 19 of orders-0 are lost, and readers stop there: why",
    "problem: broker 2 has damaged metadata: why",
    "problem: offsets 10 to 19 of orders-0 are damaged on broker 1, and the repair waits: why",
    "problem: offsets 10 to 19 of orders-0 are damaged on broker 1: why",
    "warning: broker 1 has recently repaired 2 damaged ranges, in orders-0",
    "warning: broker 1 has recently given up 1 damaged range, in orders-0",
  ]);
  expect((await check(scripts))[0]!.nextStep).toContain("`blum cluster scrub --give-up orders-0 --offsets 10-19`");
});

test("ranges beyond the tenth are counted", async () => {
  const ranges = Array.from({ length: 11 }, (_, partition) => range("lost", { partition }));
  expect((await lines([[{ ranges }]])).slice(10)).toEqual(["problem: 1 more range cannot be read"]);
  expect(await lines([[{ ranges: ranges.slice(1) }]])).toHaveLength(10);
});

test("stray folders with records and failed moves are named", async () => {
  const strayFolders = [
    { path: "/a/empty", sizeBytes: 0 },
    { path: "/a/full", sizeBytes: 1500 },
  ];
  const scripts = [[{ strayFolders, failedMoves: [{ topic: "orders", partition: 1, path: "/b", reason: "ENOSPC" }] }]];
  expect(await lines(scripts)).toEqual([
    "warning: broker 1 has 1,500 bytes of records that the cluster does not use, in /a/full",
    "warning: broker 1 could not move orders-1 to /b: ENOSPC",
  ]);
  expect((await check(scripts))[0]!.nextStep).toContain("blum cluster recover --config FILE --adopt");
});

test.each([
  [14, {}, /^ok/],
  [15, {}, /^warning: .* 15 d 0 h ago/],
  [15, denial, /^warning: .* 15 d 0 h ago/],
  [60, { "blumfeld.log.scrub.interval.ms": String(30 * dayMs) }, /^ok/],
  [61, { "blumfeld.log.scrub.interval.ms": String(30 * dayMs) }, /^warning/],
  [0, { "blumfeld.log.scrub.bytes.per.second": "0" }, /^warning: broker 1 does not look for damage/],
])("a pass that is %i days old, with %j", async (days, settings, expected) => {
  expect(await lines([[{ lastPassMs: nowMs - days * dayMs }]], settings)).toEqual([expect.stringMatching(expected)]);
});

test("controllers that are no brokers are named as not checked", () => {
  const voters = [1, 2, 3].map((replicaId) => ({ replicaId })) as never;
  expect(unaskedControllers({ voters }, [1, 4])[0]!.text).toMatch(/^not checked: controller 2, 3;/);
  expect(unaskedControllers({ voters }, [1, 2, 3])).toEqual([]);
});
