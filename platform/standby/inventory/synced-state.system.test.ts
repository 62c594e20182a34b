import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { type Cluster, errorWithCode } from "../base/index.ts";
import { Follower } from "../standby/index.ts";
import { inLab } from "../test-support/lab.ts";
import { balancerKind } from "./balancer-kind.ts";
import { loadState, saveState } from "./index.ts";
import { offsetsKind } from "./offsets-kind.ts";
import { quotaKind } from "./quota-kind.ts";
import { clusterSettingsKind, groupSettingsKind, tieringKind } from "./setting-kinds.ts";
import { configure, itemsOf, problemLines, setQuota, someTopics, stateOf } from "./test-support/steps.ts";

const tiered = { "remote.log.storage.system.enable": "true", "rsm.config.dir": "/tiers" };
const forbidden = errorWithCode(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "test");

/** Sets one item of each kind, or with null removes them. */
async function setAll(cluster: Cluster, number: number | null): Promise<void> {
  const value = number === null ? null : String(number);
  await setQuota(cluster, "ana", number);
  await configure(cluster, "group", "payers", { "share.record.lock.duration.ms": value });
  await configure(cluster, "clientMetrics", "all", { "interval.ms": value });
  await configure(cluster, "broker", "", { "log.roll.ms": value });
  await balancerKind.write(cluster, [{ key: "setting/rest.ms", value, present: null, isShared: false }]);
}

const saved = async (cluster: Cluster) => (await saveState(cluster, { withKeys: false })).state;

test("items are created, changed and removed, and the drill is red until they are", () =>
  inLab(async ({ source, target }) => {
    const { compare, state, sync } = stateOf(source, target);
    await sync();
    const sharedCount = state.tables.shared.size;
    await setAll(source, 20_000);
    expect(await compare(/./)).toMatchInlineSnapshot(`
      [
        "ok ACLs: The standby has the source's ACLs.",
        "ok users: The standby has the source's users.",
        "problem quotas: The standby lacks the source's quotas producer_byte_rate of user ana. [a running standby copies them within seconds]",
        "problem group settings: The standby lacks the source's group settings share.record.lock.duration.ms of payers. [a running standby copies them within seconds]",
        "problem client metrics settings: The standby lacks the source's client metrics settings interval.ms of all. [a running standby copies them within seconds]",
        "problem cluster settings: The standby lacks the source's cluster settings log.roll.ms. [a running standby copies them within seconds]",
        "problem balancer settings: The standby lacks the source's balancer settings rest.ms. [a running standby copies them within seconds]",
      ]
    `);
    for (const number of [20_000, 30_000]) {
      await setAll(source, number);
      expect(await sync()).toEqual([]);
      expect(await saved(target)).toEqual(await saved(source));
    }
    expect(await compare(/quotas/)).toEqual(["ok quotas: The standby has the source's quotas."]);
    await setAll(source, null);
    expect(await compare(/quotas/)).toMatchInlineSnapshot(`
      [
        "problem quotas: The standby still has the quotas producer_byte_rate of user ana, which the source has removed. [a running standby removes them within seconds]",
      ]
    `);
    expect(await sync()).toEqual([]);
    expect(await saved(target)).toEqual(await saved(source));
    expect(state.tables.shared.size).toBe(sharedCount);
  }));

test("a standby keeps what is its own, and loses what both had", () =>
  inLab(async ({ source, target }) => {
    const { compare, sync } = stateOf(source, target);
    for (const user of ["both", "differs", "gone"]) await setQuota(source, user, 1);
    await setQuota(target, "both", 1);
    await setQuota(target, "differs", 2);
    await target.admin.alterQuotas([{ entity: { user: null, clientId: "c" }, values: { producer_byte_rate: 3 } }]);
    await sync();
    expect(await compare(/quotas/)).toMatchInlineSnapshot(`
      [
        "warning quotas: The quotas producer_byte_rate of user differs differ in the standby, and are not changed: the cluster has a value of its own. [blum quota]",
        "warning quotas: Only the standby has the quotas producer_byte_rate of user (default) with clientId c. [remove them unless they are meant to apply after a switch]",
      ]
    `);
    for (const user of ["both", "differs", "gone"]) await setQuota(source, user, null);
    await setQuota(target, "gone", null);
    await sync();
    await setQuota(target, "gone", 1);
    await sync();
    expect(await itemsOf(quotaKind, target)).toEqual({
      "producer_byte_rate of user differs": "2",
      "producer_byte_rate of user gone": "1",
      "producer_byte_rate of user (default) with clientId c": "3",
    });
  }));

test("after a promotion only the source's changes are copied, and with some topics no quotas are", () =>
  inLab(async ({ source, target }) => {
    const { compare, sync } = stateOf(source, target);
    await setQuota(source, "ana", 1);
    await sync(someTopics("a"));
    expect(await compare(/quotas/, someTopics("a"))).toMatchInlineSnapshot(`
      [
        "warning quotas: The quotas producer_byte_rate of user ana are not copied: --topics leaves them out. [blum quota]",
      ]
    `);
    await sync();
    await setQuota(target, "ana", null);
    await setQuota(source, "ben", 1);
    await sync({ isTargetInUse: true });
    expect(await compare(/quotas/, { isTargetInUse: true })).toMatchInlineSnapshot(`
      [
        "warning quotas: The quotas producer_byte_rate of user ana are not copied: they were changed in the standby after a promotion. [blum quota]",
      ]
    `);
    await sync();
    expect(await itemsOf(quotaKind, target)).toEqual(await itemsOf(quotaKind, source));
  }));

test("a cluster's role, machines and own records are safe from its source's settings", () =>
  inLab(async (lab) => {
    const { source, target } = lab;
    const { compare, sync } = stateOf(source, target);
    await lab.produce("mine", ["1"], target);
    await configure(target, "broker", "", { "min.insync.replicas": "1" });
    await configure(source, "broker", "", {
      "blumfeld.role": "rehearsal",
      "leader.replication.throttled.rate": "5",
      "max.connections.per.ip": "500",
      "log.retention.ms": "5000",
      "min.insync.replicas": "2",
    });
    await sync();
    expect(await itemsOf(clusterSettingsKind, target)).toEqual({ "min.insync.replicas": "=2" });
    expect(await compare(/cluster/)).toMatchInlineSnapshot(`
      [
        "warning cluster settings: The cluster settings max.connections.per.ip are not copied: they depend on a cluster's machines. [blum config alter]",
        "warning cluster settings: The cluster settings log.retention.ms are not copied: they could delete records of the cluster's own topic mine. [blum config alter]",
      ]
    `);
    await configure(target, "topic", "mine", { "cleanup.policy": "compact" });
    await configure(target, "broker", "", { "min.insync.replicas": "3" });
    await sync();
    expect(await itemsOf(clusterSettingsKind, target)).toEqual({
      "min.insync.replicas": "=3",
      "log.retention.ms": "=5000",
    });
  }));

test("a refused setting is a problem, and holds up no other group", () =>
  inLab(
    async ({ source, target }) => {
      const { state, sync } = stateOf(source, target);
      await configure(source, "group", "slow", { "consumer.session.timeout.ms": "90000" });
      await configure(source, "group", "usual", { "consumer.session.timeout.ms": "50000" });
      expect(await sync()).toMatchInlineSnapshot(`
        [
          "doubtful group-settings: The group settings consumer.session.timeout.ms of slow cannot be copied: group slow: consumer.session.timeout.ms=90000 is above the brokers' group.consumer.max.session.timeout.ms=60000; use a value within this limit (INVALID_CONFIG). [blum config alter]",
        ]
      `);
      expect(await itemsOf(groupSettingsKind, target)).toEqual({ "consumer.session.timeout.ms of usual": "=50000" });
      expect([...state.tables.shared.keys()].join()).not.toContain("slow");
      expect((await loadState(target, await saved(source))).problems).toMatchObject([{ subject: "group-settings" }]);
    },
    { source: { "group.consumer.max.session.timeout.ms": 90_000 } },
  ));

test("what cannot be read is named and never counts as removed, and an outage is an error", () =>
  inLab(async ({ source, target }) => {
    const { compare, sync } = stateOf(source, target);
    await setAll(source, 20_000);
    await sync();
    const before = await saved(target);
    const listing = vi.spyOn(source.admin, "listConfigResources").mockRejectedValue(forbidden);
    expect(await sync()).toEqual([]);
    expect(await saved(target)).toEqual(before);
    expect(problemLines((await saved(source)).omitted)).toMatchInlineSnapshot(`
      [
        "doubtful group-settings: The group settings are not in the backup, because they cannot be read (CLUSTER_AUTHORIZATION_FAILED). [run the backup as an administrator]",
        "doubtful client-metrics: The client metrics settings are not in the backup, because they cannot be read (CLUSTER_AUTHORIZATION_FAILED). [run the backup as an administrator]",
      ]
    `);
    vi.spyOn(target.admin, "describeQuotas").mockRejectedValue(forbidden);
    expect(await compare(/quotas|group/)).toMatchInlineSnapshot(`
      [
        "warning quotas: This user may not read the standby's quotas, so they are not copied (CLUSTER_AUTHORIZATION_FAILED). [allow the user Describe and DescribeConfigs on the standby cluster]",
        "warning group settings: This user may not read the source's group settings, so they are not copied (CLUSTER_AUTHORIZATION_FAILED). [allow the user Describe and DescribeConfigs on the source cluster]",
      ]
    `);
    expect((await loadState(target, before)).remarks).toMatchObject([{ subject: "quotas" }]);
    listing.mockRejectedValue(errorWithCode(ErrorCode.REQUEST_TIMED_OUT, "test"));
    await expect(sync()).rejects.toThrow("REQUEST_TIMED_OUT");
    listing.mockRejectedValue(errorWithCode(ErrorCode.UNSUPPORTED_VERSION, "test"));
    vi.spyOn(source.admin, "listGroups").mockResolvedValue([{ groupId: "payers", type: "Share" }] as never);
    expect(await saved(source)).toMatchObject({
      items: { "group-settings": before.items["group-settings"], "client-metrics": [] },
      omitted: [],
    });
  }));

test("a restore loads what was saved, or only the settings of some groups, and names what was not", () =>
  inLab(async ({ source, target }) => {
    await setAll(source, 20_000);
    await configure(source, "group", "other", { "share.isolation.level": "read_committed" });
    const state = JSON.parse(JSON.stringify(await saved(source)));
    expect(Object.keys(state.items).join()).toBe(
      "users,quotas,group-settings,client-metrics,cluster-settings,balancer",
    );
    await loadState(target, state, { groups: ["other"] });
    expect(await itemsOf(groupSettingsKind, target)).toEqual({ "share.isolation.level of other": "=read_committed" });
    expect(await itemsOf(quotaKind, target)).toEqual({});
    expect(await loadState(target, state)).toEqual({ problems: [], remarks: [] });
    expect(await saved(target)).toEqual(state);
    const partial = await saveState(source, { withKeys: false, ...someTopics("a") });
    expect(Object.keys(partial.state.items)).toEqual(["group-settings"]);
    expect(partial.omitted[0]?.text).toMatchInlineSnapshot(
      `"The quotas producer_byte_rate of user ana are not in the backup: --topics leaves them out."`,
    );
    expect((await loadState(target, partial.state)).remarks).toEqual(partial.omitted);
    expect(problemLines((await loadState(target, null)).remarks)).toMatchInlineSnapshot(`
      [
        "doubtful older-backup: This backup has no users, quotas, group settings, client metrics settings, cluster settings, balancer settings or keys. Release 0.4 saved none, and no SQL jobs. [set those again that the cluster had]",
      ]
    `);
  }));

test.each([true, false])("tiering is copied if the standby has it (%s), and named otherwise", (hasTiering) =>
  inLab(
    async (lab) => {
      const { source, target } = lab;
      const configs = { "remote.storage.enable": "true", "blumfeld.replication.via": "bucket" };
      await source.admin.createTopics([{ name: "clicks", configs }, { name: "plain" }]);
      await lab.follow();
      const { compare, sync } = stateOf(source, target);
      await sync();
      if (!hasTiering)
        return expect(await compare(/tier/)).toEqual([expect.stringMatching(/^warning.*clicks.*disk space/)]);
      expect(await itemsOf(tieringKind, target)).toEqual({
        "blumfeld.replication.via of clicks": "=bucket",
        "local.retention.ms of clicks": "=9000000000",
        "remote.storage.enable of clicks": "=true",
      });
      await configure(source, "topic", "clicks", { "local.retention.ms": "7", "blumfeld.replication.via": null });
      await sync();
      expect(await itemsOf(tieringKind, target)).toEqual(await itemsOf(tieringKind, source));
    },
    {
      source: { ...tiered, "log.retention.ms": 1e10, "log.local.retention.ms": 9e9 },
      target: hasTiering ? tiered : {},
    },
  ),
);

test("offsets that the source has deleted go, but not those that it hides, or the standby's own", () =>
  inLab(async (lab) => {
    const { source, target } = lab;
    const positions = ["a", "b"].map((topic) => ({ topic, partition: 0, offset: 1 }));
    for (const cluster of [source, target]) {
      for (const { topic } of positions) await lab.produce(topic, ["1"], cluster);
      for (const group of ["gone", "half"]) await cluster.admin.alterGroupOffsets(group, positions);
    }
    await target.admin.alterGroupOffsets("own", positions.slice(1));
    const { compare, sync } = stateOf(source, target);
    await sync();
    const listing = vi.spyOn(source.admin, "listGroups").mockResolvedValue([]);
    await sync();
    expect(await compare(/offsets/)).toMatchInlineSnapshot(`
      [
        "warning group offsets: The group offsets gone in a, gone in b, half in a, half in b differ in the standby, and are not changed: the source does not say whether it still has them. [blum group]",
        "warning group offsets: Only the standby has the group offsets own in b. [remove them unless they are meant to apply after a switch]",
      ]
    `);
    listing.mockRestore();
    await source.admin.deleteGroups(["gone"]);
    await source.admin.deleteGroupOffsets("half", positions.slice(1));
    await sync({ topics: new Set() });
    expect(Object.keys(await itemsOf(offsetsKind, target))).toHaveLength(5);
    expect(await sync()).toEqual([]);
    expect(await itemsOf(offsetsKind, target)).toEqual({ "half in a": "", "own in b": "" });
    expect(await target.admin.listGroups()).toHaveLength(2);
  }));

test.each([null, "ANONYMOUS"])("a quota of the user %s throttles copies only if it names one", (user) =>
  inLab(async (lab) => {
    await lab.produce("a", ["x".repeat(100_000)]);
    await setQuota(lab.target, user, 10_000);
    const parts = await lab.parts();
    const follower = new Follower(parts);
    await follower.settleTopics();
    const requests = vi.spyOn(lab.target.admin, "request");
    await follower.copy(1_000, true);
    const isThrottled = requests.mock.settledResults.some(({ value }) => value?.throttleTimeMs > 0);
    expect(isThrottled).toBe(user !== null);
  }),
);
