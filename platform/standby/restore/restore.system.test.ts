// Restores into a simulated cluster: records, settings, groups, access, and what is said about the rest.
import { type Acl, Consumer, Producer } from "@blumfeld/client";
import { expect, test } from "vitest";
import { describeAcls, describeSettings } from "../base/index.ts";
import { saveState } from "../inventory/index.ts";
import { restoreOwner, StateWriter } from "../state/index.ts";
import { type BackupStore, StoreFailure } from "../stores/index.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { asCommit, batchOf, inTransaction, WrittenBackup } from "../test-support/written-backup.ts";
import { interruptedRestores, type RestorePlan, restore, restoreTargets } from "./index.ts";
import { ownerRemarks, strandedRemarks } from "./stranded-work.ts";

const guarded = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
};

const readingBy = (principal: string): Acl => ({
  resourceType: "topic",
  patternType: "literal",
  resourceName: "orders",
  principal,
  host: "*",
  operation: "read",
  permission: "allow",
});

async function carryOut({ target }: Lab, store: BackupStore, plan: RestorePlan) {
  const remarks: string[] = [];
  let progress: number[] = [];
  const problems = await restore(store, target, plan, await restoreTargets(target, plan, String), {
    acceptsLoss: false,
    onRemark: (remark) => remarks.push(remark),
    onProgress(...bytes) {
      progress = bytes;
    },
  });
  return { problems, progress, remarks };
}

const noticesOf = async ({ target }: Lab) => (await new StateWriter(target).read()).noticesOf(restoreOwner);

test("the state of the moment comes back, what does not is named, and damage leaves nothing behind", () =>
  inLab(
    async (lab) => {
      const { sites, source, store, target } = lab;
      const setIsolation = (value: string) =>
        source.admin.alterConfigs([
          { type: "group", name: "billing", changes: [{ name: "share.isolation.level", operation: "set", value }] },
        ]);
      const itemsOf = async (cluster = target) => (await saveState(cluster, { withKeys: false })).state.items;
      for (const topic of ["orders", "billing-sums-changelog", "logs", "__mine"]) await lab.produce(topic, ["a"]);
      await source.admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset: 1 }]);
      await source.admin.createAcls([readingBy("User:app"), readingBy("User:old")]);
      await target.admin.createAcls([readingBy("User:old")]);
      await expect(lab.openBackup({ secretsKeyFile: "secrets.key" })).rejects.toThrow("only into an encrypted backup");
      const backup = await lab.openBackup({ selection: { topics: [], excluded: ["logs"] } });
      const running = backup.run();
      await sites.sleep(1_500);
      await setIsolation("read_committed");
      await sites.sleep(2_000);
      const atMs = backup.checkpointMs;
      const items = await itemsOf(source);
      const empty = await itemsOf();
      await setIsolation("read_uncommitted");
      backup.stop();
      await running;
      const omission = expect.stringMatching(/not in the backup.*: __mine, logs\.$/);
      const plan = await lab.plan({ atMs, excluded: ["*-changelog"] });
      expect([backup.omissions, plan.omissions]).toEqual([[omission], [omission]]);

      await expect(carryOut(lab, { ...store, read: async () => Buffer.of(1) }, plan)).rejects.toThrow("has removed");
      await lab.restore({ topics: ["orders"] }, "-copy");
      expect([await describeAcls(target), await itemsOf()]).toEqual([[readingBy("User:old")], empty]);

      expect(await carryOut(lab, store, plan)).toMatchObject({
        problems: [],
        remarks: [
          omission,
          expect.stringContaining("billing cannot continue correctly without billing-sums-changelog"),
        ],
      });
      expect(await itemsOf()).toEqual(items);
      expect(await describeAcls(target)).toHaveLength(2);
      expect(await target.admin.listGroupOffsets("billing")).toMatchObject([{ offset: 1 }, { offset: 1 }]);
    },
    { source: guarded, target: guarded },
  ));

test("an interrupted restore is read-only, continues where it was, and overwrites nothing", () =>
  inLab(
    async (lab) => {
      const { source, store, target } = lab;
      const large = ["a", "b", "c"].map((letter) => letter.repeat(250_000));
      await lab.produce("orders", ["deleted", ...large]);
      await source.admin.deleteRecords([{ topic: "orders", partition: 0, beforeOffset: 1 }]);
      await lab.backUpOnce();
      await lab.produce("orders", ["d"]);
      await lab.backUpOnce();
      const plan = await lab.plan();
      const read: BackupStore["read"] = (name) =>
        name.endsWith("0.backup")
          ? store.read(name)
          : Promise.reject(new StoreFailure("the bucket", new Error("away")));
      await expect(carryOut(lab, { ...store, read }, plan)).rejects.toThrow("away");
      await expect(carryOut(lab, { ...store, read: async () => null }, plan)).rejects.toThrow("is missing, although");
      expect([...(await interruptedRestores(target))]).toEqual([
        ["orders", { atMs: plan.atMs, within: { generation: 1, lastSequence: 1 } }],
      ]);
      expect(await noticesOf(lab)).toMatchObject([{ text: expect.stringContaining("has not finished") }]);
      await expect(new Producer(target.options).send({ topic: "orders", value: "x" })).rejects.toThrow("read-only");
      const { progress } = await carryOut(lab, store, plan);
      expect(progress).toEqual(Array(2).fill(plan.files[0]!.bytes + plan.files[1]!.bytes));
      await lab.produce("orders", ["e"], target);
      const records = await lab.sites.read(lab.sites.west, "orders", "read_committed");
      expect(records.map(({ offset, value }) => offset + value[0]!).join()).toBe("1a,2b,3c,4d,5e");
      expect(await noticesOf(lab)).toEqual([]);
      expect((await describeSettings(target, ["orders"])).get("orders")).toMatchObject({
        own: {
          "max.message.bytes": "2000000",
          "blumfeld.ancestors": expect.stringContaining(`${plan.topics[0]?.topicId}:5`),
        },
      });
      await expect(lab.restore()).rejects.toThrow("already has orders");
      expect(await restoreTargets(target, plan, String, ["orders"])).toMatchObject([{ state: "new" }]);
    },
    { source: { "message.max.bytes": "2000000" } },
  ));

test("an old backup gets a longer retention, and says what this cluster cannot give it", () =>
  inLab(async (lab) => {
    const { sites, target } = lab;
    const backup = new WrittenBackup();
    const atMs = sites.wallMs - 7_200_000;
    const settings = {
      own: { "retention.ms": "1000000" },
      inherited: {},
      storage: { "remote.storage.enable": "true" },
    };
    backup.topic = { ...backup.topic, replicationFactor: 3, settings };
    const groups = [
      { id: "busy", isShare: false, positions: [{ topic: "orders", partition: 0, offset: 1, metadata: "" }] },
    ];
    const torn = [
      [batchOf(0, atMs), batchOf(1, atMs, inTransaction), batchOf(2, atMs, asCommit)],
      [batchOf(0, atMs, inTransaction)],
    ];
    await backup.add(atMs, torn, { groups, acls: [readingBy("User:app")] });
    const plan = await backup.plan();
    const isExtended = async (ageMs: number, own: Record<string, string>) => {
      const topics = [{ ...plan.topics[0]!, settings: { own, inherited: {} } }];
      return (
        (await restoreTargets(target, { ...plan, topics, atMs: sites.wallMs - ageMs }, String))[0]?.retentionMs !== null
      );
    };
    for (const [ageMs, retention, expected] of [
      [9e4, 1e6, false],
      [11e4, 1e6, true],
      [35e5, 1e9, false],
      [37e5, 1e9, true],
      [1e9, -1, false],
      [1e9, 2 ** 50, false],
    ] as const)
      expect(await isExtended(ageMs, { "retention.ms": String(retention) })).toBe(expected);
    expect(await isExtended(1e9, { "retention.ms": "1", "cleanup.policy": "compact" })).toBe(false);

    await lab.produce("other", ["a"], target);
    const member = new Consumer({ ...target.options, groupId: "busy", autoOffsetReset: "earliest" });
    member.subscribe(["other"]);
    await member.batches()[Symbol.asyncIterator]().next();
    const { problems, remarks } = await carryOut(lab, backup.store, plan);
    expect(problems).toMatchObject([
      { subject: "acls" },
      { repair: expect.stringContaining("busy at offset 1 of orders-0") },
    ]);
    expect(await noticesOf(lab)).toHaveLength(2);
    expect(remarks).toEqual([
      expect.stringContaining("orders in tiered storage"),
      expect.stringMatching(/Release 0.4 .* What to do: /),
    ]);
    expect(await lab.values("orders")).toEqual(["0"]);
    expect((await describeSettings(target, ["orders"])).get("orders")).toMatchObject({
      own: { "retention.ms": expect.stringMatching(/^82\d{5}$/) },
    });
  }));

test("work is named if its owners may be missing", () => {
  const after = (subject: string) => ownerRemarks(["connect-configs"], [{ subject, kind: "doubtful", text: "" }]);
  expect([after("users"), after("quotas")]).toEqual([[expect.stringMatching(/^Connectors run as their owners/)], []]);
});

test("work is named if only some of its topics come back", () => {
  const absent = ["connect-offsets", "_sql_checkpoints", "shop-input", "shopping-a-changelog"];
  expect(strandedRemarks(["connect-configs"], ["shop"], absent)).toEqual([
    "Connectors cannot continue correctly without connect-offsets, which this restore leaves out.",
  ]);
  expect(strandedRemarks(["_sql_jobs"], [], absent)).toEqual([expect.stringMatching(/^SQL jobs .* _sql_checkpoints,/)]);
});
