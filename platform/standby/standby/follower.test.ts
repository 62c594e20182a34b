import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { type Cluster, describeSettings, errorWithCode } from "../base/index.ts";
import { configure, problemLines, someTopics } from "../inventory/test-support/steps.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { WarehouseCopy } from "../warehouse/index.ts";
import { compareTopics, divergedProblem, Follower, type FollowerParts } from "./index.ts";

async function settled(lab: Lab, more: Partial<FollowerParts> = {}) {
  const parts = { ...(await lab.parts()), ...more };
  const follower = new Follower(parts);
  await follower.settleTopics();
  await follower.copy(1_000, true);
  const subjects = () => parts.state.noticesOf(lab.source.id).map(({ subject }) => subject);
  return { follower, state: parts.state, subjects };
}

const settingsOf = async (cluster: Cluster, name: string) => (await describeSettings(cluster, [name])).get(name);

function failSettings({ admin }: Cluster, topic: string, code: number): void {
  const describe = admin.describeConfigs.bind(admin);
  admin.describeConfigs = async (...args) =>
    (await describe(...args)).map((one) => (one.name === topic ? { ...one, error: errorWithCode(code, topic) } : one));
}

test("copies get their sources' partitions and settings, and the defaults that decide what they keep", () =>
  inLab(
    async (lab) => {
      const { source, target } = lab;
      const configs = { "segment.ms": "5000", "leader.replication.throttled.replicas": "*" };
      await source.admin.createTopics([{ name: "a", partitions: 1, configs }]);
      const { follower } = await settled(lab);
      expect(await settingsOf(target, "a")).toHaveProperty("own", { "segment.ms": "5000", "retention.ms": "777777" });
      await configure(source, "topic", "a", { "segment.ms": null, "cleanup.policy": "compact" });
      await source.admin.createPartitions([{ name: "a", count: 2 }]);
      await follower.settleTopics();
      expect(await settingsOf(target, "a")).toHaveProperty("own", {
        "cleanup.policy": "compact",
        "retention.ms": "777777",
      });
      expect(follower.cursors.map(({ mayBeCompacted }) => mayBeCompacted)).toEqual([true, true]);
      expect([await follower.syncTopics(), follower.sourceEpochMax]).toEqual([false, 0]);
      await source.admin.createTopics([{ name: "b" }]);
      const error = errorWithCode(ErrorCode.POLICY_VIOLATION, "b", "no");
      vi.spyOn(target.admin, "createTopics").mockResolvedValue([{ name: "b", error }] as never);
      expect(await follower.syncTopics()).toBe(false);
      expect(problemLines(follower.topicProblems)).toMatchInlineSnapshot(`
        [
          "missing refused:b: The standby cannot create or change the topic b: b: no (POLICY_VIOLATION)",
        ]
      `);
      const parts = await lab.parts(source, source);
      expect(() => new Follower(parts)).toThrow("have the same cluster id");
    },
    { source: { "log.retention.ms": 777_777 } },
  ));

test("an unused topic becomes a copy, and each topic that cannot follow has its problem", () =>
  inLab(async (lab) => {
    const { source, target } = lab;
    const names = ["unused", "used", "wider", "replaced", "deleted", "recreated", "secret", "hidden", "vanishing"];
    await source.admin.createTopics(names.map((name) => ({ name, partitions: 1 })));
    await target.admin.createTopics(names.slice(0, 4).map((name) => ({ name, partitions: name === "wider" ? 2 : 1 })));
    await lab.produce("used", ["1"], target);
    await configure(target, "topic", "replaced", { "blumfeld.follows": "replaced-by:other" });
    failSettings(source, "secret", ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    failSettings(source, "vanishing", ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    failSettings(target, "hidden", ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    const { follower } = await settled(lab, someTopics("*", "typo"));
    await source.admin.deleteTopics(["deleted", "recreated"]);
    await source.admin.createTopics([{ name: "recreated" }]);
    await follower.settleTopics();
    expect([...follower.topics.keys()].sort()).toEqual(["secret", "unused"]);
    expect(await settingsOf(target, "secret")).toHaveProperty("own", { "retention.ms": "-1", "retention.bytes": "-1" });
    expect(problemLines(follower.comparison.problems).sort()).toMatchInlineSnapshot(`
      [
        "doubtful deleted:deleted: The source has deleted the topic deleted, or no longer shows it to this user. The standby keeps it. [save what you need from it, and then run \`blum topic delete deleted -b west1:9092\` in the standby]",
        "doubtful settings: This user may not read the settings of secret in the source. The copies keep their records forever, and are not compacted. [allow the user DescribeConfigs on these topics]",
        "doubtful unmatched: No topic that this user may see in the source matches typo. [check --topics, and the user's permission to describe the topics]",
        "missing exists:replaced: The topic replaced was replaced by its standby, and follows nothing yet. [blum standby reverse]",
        "missing exists:used: The topic used is not followed, because this cluster has another topic of that name. [delete that one with \`blum topic delete used -b west1:9092\`, or leave it out with --exclude used]",
        "missing exists:wider: The topic wider is not followed, because this cluster has another topic of that name. [delete that one with \`blum topic delete wider -b west1:9092\`, or leave it out with --exclude wider]",
        "missing hidden-copies: This user may not read the settings of hidden in the standby, so these topics are not followed. [log in to the standby as an administrator]",
        "missing recreated:recreated: The source has deleted the topic recreated and created it again. The standby keeps the old records, and does not follow the new topic. [save what you need from it, and then run \`blum topic delete recreated -b west1:9092\` in the standby]",
      ]
    `);
    expect(await follower.dropRemovedTopics()).toEqual([]);
    failSettings(source, "unused", ErrorCode.UNKNOWN_SERVER_ERROR);
    await expect(follower.compare()).rejects.toThrow("UNKNOWN_SERVER_ERROR");
  }));

test("notices of gaps and divergence outlast the process, and end when the topic is copied again", () =>
  inLab(async (lab) => {
    const { source, target } = lab;
    const deleteUpTo = (beforeOffset: number) =>
      source.admin.deleteRecords([{ topic: "a", partition: 0, beforeOffset }]);
    await lab.produce("a", ["0", "1"]);
    await deleteUpTo(1);
    expect((await settled(lab)).subjects()).toEqual([]);
    await lab.produce("a", ["2", "3"]);
    await deleteUpTo(3);
    const { follower, state, subjects } = await settled(lab);
    expect(subjects()).toEqual(["gap:a-0"]);
    const positions = ["a", "unknown"].map((topic) => ({ topic, partition: 0, offset: 9, metadata: "" }));
    const groups = [{ id: "g", isShare: false, positions }];
    expect(follower.copyable(groups)).toMatchObject([{ positions: [{ topic: "a", offset: 4 }] }]);
    const diverged = divergedProblem(follower.cursors[0]!);
    expect(problemLines([diverged])).toMatchInlineSnapshot(`
      [
        "missing diverged:a-0: The source has lost records of a-0 that the standby has, as after an unclean election. The standby keeps them, and has stopped copying this partition. [save what you need from it, and run \`blum topic delete a -b STANDBY\` in the standby, which then copies the topic again]",
      ]
    `);
    for (const subject of [diverged.subject, "tombstones:a", "gap:a-0-0"])
      await state.raise(source.id, { ...diverged, subject });
    expect((await settled(lab)).follower.copyable(groups)).toEqual([]);
    await target.admin.deleteTopics(["a"]);
    await follower.settleTopics();
    await follower.copy(1_000, true);
    expect([subjects(), await lab.values("a")]).toEqual([["gap:a-0-0"], ["3"]]);
  }));

test("the lake's files are sent while the catalog follows, and without a time limit in the switch", () =>
  inLab(async (lab) => {
    using sending = vi.spyOn(WarehouseCopy.prototype, "sync");
    using comparing = vi.spyOn(WarehouseCopy.prototype, "compare");
    await lab.source.admin.createTopics([{ name: "_catalog", partitions: 1 }]);
    const { follower } = await settled(lab);
    await follower.syncState(true);
    await follower.compareState(true);
    await lab.promote();
    await follower.syncState(true);
    expect([sending.mock.calls, comparing.mock.calls]).toEqual([[[2_000], [Number.POSITIVE_INFINITY]], [[]]]);
  }));

test("a topic's ancestors are not given to brokers that lack the setting", () =>
  inLab(async (lab) => {
    const configs = { "blumfeld.ancestors": `${lab.source.id}:5`, "segment.ms": "5000" };
    await lab.source.admin.createTopics([{ name: "a", partitions: 1, configs }]);
    const { selection, source, state, target } = await lab.parts();
    const wanted = async () => (await compareTopics(source, target, selection, state)).pairs[0]?.settings?.own;
    expect(await wanted()).toEqual(configs);
    vi.spyOn(target.admin, "describeConfigs").mockResolvedValue([
      { type: "broker", name: "1", error: null, entries: [] },
    ]);
    expect(await wanted()).toEqual({ "segment.ms": "5000" });
  }));
