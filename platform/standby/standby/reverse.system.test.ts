import { Producer } from "@blumfeld/client";
import { expect, test } from "vitest";
import { describeSettings } from "../base/index.ts";
import { quotaKind } from "../inventory/quota-kind.ts";
import { itemsOf, linesOf, setQuota, someTopics } from "../inventory/test-support/steps.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { drill, Follower, onlyInOld, planReversal, removedTopics, reverse } from "./index.ts";

/** Lets the lab's source follow its target. `saved` has the values that only the source had. */
async function reversed(lab: Lab) {
  const parts = await lab.parts(lab.target, lab.source);
  const saved: string[] = [];
  const topics = await reverse(parts, await planReversal(parts), async ({ ranges }) => {
    for await (const messages of onlyInOld(parts, ranges)) saved.push(...messages.map(({ value }) => String(value)));
  });
  return { parts, saved, topics: topics.toSorted((one, other) => (one.name < other.name ? -1 : 1)) };
}

const followBack = (lab: Lab) => lab.follow({ source: lab.target.options, target: lab.source.options });

test("what was removed before or after the reversal stays removed at the fail-back", () =>
  inLab(async (lab) => {
    const { source, target } = lab;
    for (const topic of ["again", "early", "kept", "late"]) await lab.produce(topic, ["old"]);
    await setQuota(source, "ana", 5);
    await source.admin.alterGroupOffsets("readers", [{ topic: "kept", partition: 0, offset: 1 }]);
    await lab.follow();
    const forgotten = new Follower(await lab.parts());
    await forgotten.settleTopics();
    await lab.promote();
    await setQuota(target, "ana", null);
    await target.admin.deleteGroups(["readers"]);
    await target.admin.deleteTopics(["early", "again"]);
    await lab.produce("again", ["new"], target);
    // A standby process that nobody has stopped brings nothing back.
    await forgotten.syncState(true);
    await forgotten.settleTopics();
    await lab.produce("own", ["1"]);

    const { parts, saved, topics } = await reversed(lab);
    expect(topics.map(({ isCopiedAnew, isRemoved, name }) => `${name} ${isCopiedAnew} ${isRemoved}`)).toEqual([
      "again true undefined",
      "early true true",
      "kept false undefined",
      "late false undefined",
    ]);
    expect([saved, await planReversal(parts)]).toEqual([[], []]);
    expect((await forgotten.compare()).pairs.map((pair) => pair.source.name)).toEqual(["own"]);
    await target.admin.deleteTopics(["late"]);
    await followBack(lab);
    expect(
      linesOf(await drill(parts, true)).filter((line) => line.startsWith("warning topics")),
    ).toMatchInlineSnapshot(`
      [
        "warning topics: The source has deleted these topics, and a planned switch back does so too: late. [save what you need]",
        "warning topics: Only the standby has these topics: own. [delete them unless they are meant to exist after a switch]",
      ]
    `);
    const orphans = [source.topics.get("late")!];
    expect(await removedTopics({ ...parts, ...someTopics("*", "late") }, orphans)).toEqual([]);
    await lab.promote({}, target, source);
    expect(await removedTopics(await lab.parts(target, source), orphans)).toEqual([]);
    await source.refresh();
    expect([...source.topics.keys()].filter((name) => !name.startsWith("_")).sort()).toEqual(["again", "kept", "own"]);
    expect(await lab.values("again", source)).toEqual(["new"]);
    expect([await itemsOf(quotaKind, source), await source.admin.listGroups()]).toEqual([{}, []]);
  }));

test("after a forced switch the lost records are saved, and topics get their replicas and tiering back", () =>
  inLab(
    async (lab) => {
      const { source, target } = lab;
      const storage = { "remote.storage.enable": "true", "local.retention.ms": "5000" };
      await source.admin.createTopics([
        { name: "orders", partitions: 1, replicationFactor: 3, configs: storage },
        { name: "deleted", partitions: 1 },
        { name: "wider", partitions: 1, replicationFactor: 1 },
      ]);
      for (const topic of ["orders", "deleted"]) await lab.produce(topic, ["both"]);
      await lab.follow();
      expect(linesOf(await drill(await lab.parts(), true)).filter((line) => line.includes("fewer"))).toEqual([
        expect.stringMatching(/^warning topics: These topics have fewer replicas in the standby: deleted, orders\./),
      ]);
      for (const topic of ["orders", "deleted"]) await lab.produce(topic, [`late ${topic}`]);
      await source.admin.createPartitions([{ name: "wider", count: 2 }]);
      await lab.promoteByForce();
      await target.admin.deleteTopics(["deleted"]);
      for (const topic of ["orders", "new"]) await lab.produce(topic, ["new"], target);
      const { saved, topics } = await reversed(lab);
      expect(saved.sort()).toEqual(["late deleted", "late orders"]);
      const ranges = [{ partition: 0, fromOffset: 1, sharedEnd: 1, endOffset: 2 }];
      expect(topics).toMatchObject([{ ranges }, { ranges }, { ranges: [], isCopiedAnew: true, partitionCount: 2 }]);
      await followBack(lab);
      await source.refresh();
      expect(["orders", "new", "wider"].map((name) => source.topics.get(name)?.replicationFactor)).toEqual([3, 2, 1]);
      expect((await describeSettings(source, ["orders"])).get("orders")).toMatchObject({ storage });
      expect(await lab.values("orders", source)).toEqual(["both", "new"]);
    },
    {
      sourceCount: 3,
      source: {
        "remote.log.storage.system.enable": "true",
        "rsm.config.dir": "/tiers",
        "default.replication.factor": 2,
      },
    },
  ));

test("a transaction that the switch has aborted is saved, and so is a topic that the old cluster has created again", () =>
  inLab(async (lab) => {
    for (const topic of ["orders", "other"]) await lab.produce(topic, ["before"]);
    await new Producer({ ...lab.source.options, transactionalId: "t" }).transaction(async (transaction) => {
      await transaction.send({ topic: "orders", partition: 0, value: "open" });
      await lab.produce("orders", ["between"]);
      await lab.follow();
    });
    await lab.promoteByForce();
    await lab.source.admin.deleteTopics(["other"]);
    await lab.produce("other", ["another"]);
    const { saved, topics } = await reversed(lab);
    expect(topics[0]?.ranges).toEqual([{ topic: "orders", partition: 0, fromOffset: 1, sharedEnd: 3, endOffset: 4 }]);
    expect(saved.sort()).toEqual(["another", "open"]);
  }));
