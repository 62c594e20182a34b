import { checkpointCommitMetadata } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { planReversal, reverse } from "../standby/index.ts";
import { inLab } from "../test-support/lab.ts";
import { workOnQueue } from "../test-support/programs.ts";
import { commitGroup, type Delivery, type Group, positionUpTo, readGroups } from "./groups.ts";

const position = { topic: "jobs", partition: 0, offset: 1, metadata: "" };

test("a position claims no offset beyond the end of a copy", () => {
  const deliveries: Delivery[] = [
    [2, 3, 2, 1],
    [5, 9, 4, 2],
  ];
  const upTo = (end: number) => positionUpTo({ ...position, deliveries }, end);
  expect(upTo(6)).toEqual({ ...position, deliveries: [deliveries[0], [5, 5, 4, 2]] });
  expect(upTo(5).deliveries).toEqual([deliveries[0]]);
  expect(positionUpTo(position, 0)).toStrictEqual({ ...position, offset: 0 });
  expect(positionUpTo({ ...position, metadata: checkpointCommitMetadata }, 0).offset).toBe(1);
});

test("a queue neither repeats nor skips work after a switch and a fail-back", () =>
  inLab(async (lab) => {
    const { source, target } = lab;
    await lab.produce("jobs", ["a", "b", "c"]);
    await workOnQueue(source, "c", "a");
    await lab.produce("jobs", ["d"]);
    await lab.follow();
    await lab.promote();
    expect(await target.admin.describeShareGroupOffsets("workers")).toMatchObject([{ startOffset: 0, lag: 2 }]);
    expect(await workOnQueue(target, "d", "a")).toEqual(["a", "d"]);
    await lab.produce("jobs", ["e"], target);
    const back = await lab.parts(target, source);
    await reverse(back, await planReversal(back), async () => {});
    await lab.follow({ source: target.options, target: source.options });
    await lab.promote({}, target, source);
    expect(await workOnQueue(source, "e")).toEqual(["a", "e"]);
  }));

test("a share group has no position in a deleted topic, and one in its successor", () =>
  inLab(async ({ target }) => {
    const { admin } = target;
    for (const offset of [1, 2]) {
      await admin.createTopic({ name: "jobs", partitions: 1 });
      await admin.alterShareGroupOffsets("queue", [{ topic: "jobs", partition: 0, startOffset: offset }]);
      expect(await admin.describeShareGroupOffsets("queue")).toMatchObject([{ startOffset: offset }]);
      await admin.deleteTopics(["jobs"]);
      expect(await admin.describeShareGroupOffsets("queue")).toEqual([]);
    }
  }));

test("copied offsets are fenced by what the topic follows, and invalid deliveries are refused", () =>
  inLab(async ({ target }) => {
    await target.admin.createTopic({ name: "jobs", partitions: 1, configs: { "blumfeld.follows": "new" } });
    const queueWith = (deliveries: Delivery[], offset = 1): Group => ({
      id: "queue",
      isShare: true,
      positions: [{ ...position, offset, deliveries }],
    });
    const groups = [
      { id: "plain", isShare: false, positions: [{ ...position, metadata: "mine" }] },
      queueWith([
        [1, 1, 0, 0],
        [2, 4, 2, 1],
      ]),
    ];
    for (const group of groups) {
      expect(await commitGroup(target, group, () => "new")).toBeNull();
      const late = { ...group, positions: [{ ...position, offset: 0 }] };
      expect(await commitGroup(target, late, () => "old")).toMatchObject({ code: "FENCED_STATE_EPOCH" });
    }
    const ranges: Delivery[] = [
      [0, 1, 2, 1],
      [2, 1, 2, 1],
      [1, 1, 1, 1],
      [1, 1, 2, -1],
      [1, 2 ** 31, 2, 1],
    ];
    const valid: Delivery = [1, 1, 2, 1];
    for (const group of [...ranges.map((one) => queueWith([one])), queueWith([valid, valid]), queueWith([valid], -1)])
      expect(await commitGroup(target, group, () => "new")).toMatchObject({ code: "INVALID_REQUEST" });
    expect(await readGroups(target, () => true)).toEqual({ groups, failures: new Map(), active: new Set() });
    expect((await readGroups(target, () => false)).groups).toEqual([]);
    await target.close();
    expect(await commitGroup(target, groups[0]!, () => "new")).toMatchObject({ code: "CLIENT_CLOSED" });
  }));

test("offsets are still copied after the coordinator has moved to another broker", () =>
  inLab(
    async ({ sites, target }) => {
      const { admin } = target;
      await admin.createTopic({ name: "jobs", partitions: 1, configs: { "blumfeld.follows": "new" } });
      const groups = [false, true].map((isShare) => ({ id: `${isShare}`, isShare, positions: [position] }));
      const commit = () => Promise.all(groups.map((group) => commitGroup(target, group, () => "new")));
      await sites.sleep(200);
      expect(await commit()).toEqual([null, null]);
      const reader = await sites.connect(sites.west);
      const before = await readGroups(reader, () => true);
      const offsets = { topic: "__consumer_offsets", partition: 0 };
      const replicas = [1, 2, 3].filter((id) => id !== reader.leaderOf(offsets).leaderId);
      await admin.alterReassignments([{ ...offsets, replicas }]);
      await sites.sleep(500);
      expect(await commit()).toEqual([null, null]);
      expect(await readGroups(reader, () => true)).toEqual(before);
    },
    { targetCount: 3 },
  ));
