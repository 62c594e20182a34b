import { expect, test, vi } from "vitest";
import type { BackupTopic } from "../backup/index.ts";
import { itemKey } from "../inventory/kind.ts";
import { aclOf, problemLines } from "../inventory/test-support/steps.ts";
import { readState, restoreOwner, StateWriter } from "../state/index.ts";
import { type Fakes, refusal, startMs, withFakes } from "../test-support/fake-cluster.ts";
import { batchOf, inTransaction, WrittenBackup, withFlippedBit } from "../test-support/written-backup.ts";
import { damageProblem, type RestorePlan } from "./plan.ts";
import { interruptedRestores, restore, restoreTargets } from "./restore.ts";

async function carryOut({ target }: Fakes, backup: WrittenBackup, more: Partial<RestorePlan> = {}, suffix = "") {
  const plan = { ...(await backup.plan()), ...more };
  const remarks: string[] = [];
  const problems = await restore(
    backup.store,
    target,
    plan,
    await restoreTargets(target, plan, (name) => name + suffix),
    { acceptsLoss: false, onRemark: (text) => remarks.push(text) },
  );
  return [...problemLines(problems), ...remarks];
}

const groupOf = (id: string) => ({
  id,
  isShare: false,
  positions: [{ topic: "orders", partition: 0, offset: 1, metadata: "" }],
});

async function written(fields: Partial<BackupTopic> = {}): Promise<WrittenBackup> {
  const backup = new WrittenBackup();
  backup.topic = { ...backup.topic, topicId: "old" as never, ...fields };
  await backup.add(5, [[batchOf(0, 1), batchOf(1, 1, inTransaction)]], {
    groups: [groupOf("g")],
    inventory: { state: { items: {}, files: {}, omitted: [] }, omitted: [] },
  });
  return backup;
}

test(
  "a restore protects, creates, adjusts and opens its topics, and keeps its problems as notices",
  withFakes(async (fakes) => {
    const { target } = fakes;
    const backup = await written({
      replicationFactor: 3,
      settings: {
        own: { "blumfeld.ancestors": "older:1" },
        inherited: { "retention.ms": "10" },
        storage: { "remote.storage.enable": "true" },
      },
    });
    const more = {
      acls: [aclOf("allow ana read topic:orders")],
      problems: [damageProblem(["here"])],
      unchosenTopics: ["g-a-changelog", "g-b-changelog"],
    };
    target.add("g-b-changelog");
    const close = vi.spyOn(StateWriter.prototype, "close");
    expect([
      await carryOut(fakes, backup, more),
      target.takeChanges(),
      target.stored.get("orders")?.configs,
      problemLines((await readState(target.admin)).noticesOf(restoreOwner)),
    ]).toMatchInlineSnapshot(`
  [
    [
      "missing damaged: Records are missing, and transactions may be torn, because the backup is damaged in 1 place: here.",
      "The source keeps orders in tiered storage or replicates through a bucket. The copies do not, and need disk space for their whole retention. What to do: set up tiered storage in the cluster with the copies.",
      "The application g cannot continue correctly without g-a-changelog, which this restore leaves out.",
    ],
    [
      "add-acl User:ana allow orders",
      "create orders 2x1",
      "alter blumfeld.producer.id.min=2000000",
      "commit g orders-0 at 1",
      "alter orders -blumfeld.follows blumfeld.promoted.leader.epoch=103",
    ],
    {
      "blumfeld.ancestors": "old:2/1,0",
      "blumfeld.promoted.leader.epoch": "103",
      "retention.ms": "36000005",
    },
    [
      "missing damaged:orders: orders was restored as of 1970-01-01T00:00:00.005Z. Records are missing, and transactions may be torn, because the backup is damaged in 1 place: here.",
    ],
  ]
`);
    expect([close.mock.calls.length, target.logOf("orders").end]).toEqual([1, 2]);
    await expect(carryOut(fakes, backup)).rejects.toThrow("already has orders,");
    target.settings["remote.log.storage.system.enable"] = "true";
    expect(await carryOut(fakes, backup, { unchosenTopics: more.unchosenTopics }, "-copy")).toEqual([]);
    expect([target.changes, target.stored.get("orders-copy")?.configs]).toMatchInlineSnapshot(`
  [
    [
      "create orders-copy 2x1",
      "commit g orders-copy-0 at 1",
      "alter orders-copy -blumfeld.follows blumfeld.promoted.leader.epoch=103",
    ],
    {
      "blumfeld.promoted.leader.epoch": "103",
      "remote.storage.enable": "true",
      "retention.ms": "36000105",
    },
  ]
`);
  }),
);

test(
  "a restore that is refused on its way continues later, and waits for a broker that lags",
  withFakes(async (fakes) => {
    const { target, timed } = fakes;
    const backup = await written({ settings: { own: {}, inherited: { "retention.bytes": "9" } } });
    for (const action of ["create orders", "describe orders", "alter orders"]) {
      target.faults = { [action]: refusal };
      await expect(carryOut(fakes, backup)).rejects.toThrow(refusal);
    }
    target.add("own");
    target.faults = { "describe own": refusal };
    expect([target.changes, [...(await interruptedRestores(target))]]).toEqual([
      ["create orders 2x1"],
      [["orders", { atMs: 5, within: { generation: 1, lastSequence: 0 } }]],
    ]);
    expect(problemLines((await readState(target.admin)).noticesOf(restoreOwner))).toMatchInlineSnapshot(`
  [
    "missing unfinished:orders:5: The restore of orders has not finished, so consumers see only a part of the records. [if that command has ended, run it again]",
  ]
`);
    const plan = await backup.plan();
    expect(await restoreTargets(target, plan, String)).toMatchObject([{ state: "begun", retentionMs: null }]);
    target.faults = { create: "INVALID_CONFIG" };
    const targets = await restoreTargets(target, plan, String, ["orders"]);
    expect(targets).toMatchObject([{ state: "new", ancestors: null }]);
    target.faults = { create: "TOPIC_ALREADY_EXISTS", "describe orders": "UNKNOWN_TOPIC_OR_PARTITION" };
    target.healAfter(70);
    expect(await timed(restore(backup.store, target, plan, targets, { acceptsLoss: false }))).toEqual([[], 100]);
    expect(target.stored.get("orders")?.configs["retention.bytes"]).toBe("9");
  }),
);

test(
  "the retention is extended beyond a tenth of it, or beyond an hour",
  withFakes(async ({ target }) => {
    const plan = await (await written()).plan();
    const extended = async (ageMs: number, keptMs: number, policy = "delete") => {
      const topics = [
        {
          ...plan.topics[0]!,
          settings: { own: { "retention.ms": `${keptMs}`, "cleanup.policy": policy }, inherited: {} },
        },
      ];
      return (await restoreTargets(target, { ...plan, topics, atMs: startMs - ageMs }, String))[0]?.retentionMs;
    };
    expect(await Promise.all([extended(101, 1_000), extended(1, 0), extended(3_600_001, 1e9)])).toEqual([
      1_101, 1, 1_003_600_001,
    ]);
    expect(
      await Promise.all([
        extended(100, 1_000),
        extended(3_600_000, 1e9),
        extended(1e7, 2 ** 50),
        extended(9, 1, "compact"),
      ]),
    ).toEqual([null, null, null, null]);
    delete target.settings["blumfeld.producer.id.min"];
    await expect(extended(1, 1)).rejects.toThrow("cannot keep the offsets");
  }),
);

test(
  "offsets that cannot be committed are listed as far as a notice has room",
  withFakes(async (fakes) => {
    const { target } = fakes;
    const backup = await written();
    target.faults.commit = refusal;
    const listed = async (idLength: number) => {
      const groups = Array.from({ length: 12 }, (_, at) => groupOf(`${at}`.padEnd(idLength, "g")));
      return (
        (await carryOut(fakes, backup, { groups }, `${idLength}`))[0]!.split(`at offset 1 of orders${idLength}-0`)
          .length - 1
      );
    };
    expect([await listed(1), await listed(200), await listed(2_000)]).toMatchInlineSnapshot(`
  [
    12,
    8,
    1,
  ]
`);
  }),
);

test(
  "damage removes what the restore has created, unless it is accepted, and is reported once",
  withFakes(async ({ target }) => {
    const backup = await written();
    target.addAcls("allow old read topic:orders");
    const plan = {
      ...(await backup.plan()),
      acls: [...target.acls.values(), aclOf("allow new read topic:orders")],
      problems: [damageProblem(["planned"])],
    };
    await backup.change(0, withFlippedBit);
    const run = async (acceptsLoss: boolean) =>
      restore(backup.store, target, plan, await restoreTargets(target, plan, String), { acceptsLoss });
    await expect(run(false)).rejects.toThrow("has damaged records, so the restore has removed");
    expect([target.changes, (await readState(target.admin)).noticesOf(restoreOwner)]).toMatchInlineSnapshot(`
  [
    [
      "add-acl User:new allow orders",
      "create orders 2x1",
      "delete orders",
      "remove-acl User:new allow orders",
    ],
    [],
  ]
`);
    expect([await run(true), target.logOf("orders").end]).toMatchObject([
      [{ text: expect.stringContaining("has damaged records") }],
      2,
    ]);
  }),
);

test.each([
  { had: 1, brokerCount: 3, gets: 1 },
  { had: 1, brokerCount: 1, gets: 2 },
  { had: 1, brokerCount: 2, gets: 1 },
  { had: 3, brokerCount: 3, gets: 3 },
  { had: 5, brokerCount: 6, gets: 4 },
])(
  "a topic with $had replicas on $brokerCount brokers gets $gets of four, where two are usual",
  ({ brokerCount, gets, had }) =>
    withFakes(async (fakes) => {
      const { target } = fakes;
      for (const nodeId of [1, 2, 3]) target.nodes.push({ ...target.nodes[0]!, nodeId });
      target.settings["default.replication.factor"] = "2";
      await carryOut(fakes, await written({ replicationFactor: had }), { brokerCount });
      expect(target.stored.get("orders")).toMatchObject({ replicationFactor: gets, configs: { "retention.ms": "-1" } });
    })(),
);

test(
  "each partition gets its own records, and the notices have the restored moment",
  withFakes(async (fakes) => {
    const { target } = fakes;
    const backup = new WrittenBackup();
    backup.generation = 3;
    backup.topic = { ...backup.topic, number: 5 };
    await backup.add(5, [[batchOf(0, 1)], [Buffer.concat([batchOf(0, 1), batchOf(1, 1)]), batchOf(2, 1)]], {
      groups: [groupOf("g")],
    });
    target.faults = { commit: refusal, acls: refusal };
    await carryOut(fakes, backup, { newestMs: 9, problems: [damageProblem(["here"])] });
    const recordCounts = target.stored
      .get("orders")
      ?.logs.map(({ batches }) => batches.map(({ recordCount }) => recordCount));
    expect(recordCounts).toEqual([[1], [1, 1, 1]]);
    const text = expect.stringContaining("as of 1970-01-01T00:00:00.005Z");
    expect((await readState(target.admin)).noticesOf(restoreOwner)).toMatchObject([
      { subject: "damaged:orders", text },
      { subject: "groups:orders", text },
    ]);
  }),
);

test(
  "a file that disappears leaves the topics for the next attempt",
  withFakes(async ({ target }) => {
    const backup = await written();
    const plan = { ...(await backup.plan()), newestMs: 9 };
    await backup.change(0, () => null);
    const restoring = restore(backup.store, target, plan, await restoreTargets(target, plan, String), {
      acceptsLoss: false,
    });
    await expect(restoring).rejects.toThrow("is missing, although it was there when the restore began");
    expect((await readState(target.admin)).noticesOf(restoreOwner)).toMatchObject([{ subject: "unfinished:orders:5" }]);
    target.add("other", { configs: { "blumfeld.follows": "backup:id:2:3:4" } });
    expect([...(await interruptedRestores(target))]).toEqual([
      ["orders", { atMs: 5, within: { generation: 1, lastSequence: 0 } }],
      ["other", { atMs: 4, within: { generation: 2, lastSequence: 3 } }],
    ]);
  }),
);

test(
  "restored connectors get remarks about their missing offsets and owners",
  withFakes(async (fakes) => {
    const state = {
      items: {},
      files: {},
      omitted: [{ subject: "users", kind: "doubtful", text: "No users." } as const],
    };
    const backup = await written({ name: "connect-configs" });
    expect(await carryOut(fakes, backup, { state, unchosenTopics: ["connect-offsets"] })).toEqual([
      "No users.",
      expect.stringContaining("Connectors cannot continue correctly without connect-offsets"),
      expect.stringContaining("Connectors run as their owners"),
    ]);
  }),
);

test(
  "a lake table that was never saved is a remark, and one whose files are lost is a problem",
  withFakes(async (fakes) => {
    const warehouse = {
      tables: [
        {
          name: "lost",
          location: "file:///lake/lost",
          metadataFile: "file:///lake/lost/1.metadata.json",
          snapshotCount: 1,
        },
      ],
      omitted: [{ subject: "lake:unsaved", kind: "doubtful", text: "Never saved." } as const],
    };
    const backup = await written({ name: "_catalog" });
    const read = vi.spyOn(backup.store, "read");
    expect(await carryOut(fakes, backup, { warehouse })).toEqual([
      expect.stringMatching(/^missing lake:lost/),
      "Never saved.",
    ]);
    await backup.add(6, [], { warehouse });
    await expect(backup.plan()).rejects.toThrow("The lake table lost cannot be restored");
    expect(read.mock.calls.filter(([name]) => !name.startsWith("000001/"))).toEqual([]);
  }),
);

test(
  "named topics bring only their own groups' settings, and raise the producer ids",
  withFakes(async (fakes) => {
    const items = { "group-settings": ["g", "other"].map((id) => [itemKey(id, "name"), "=1"] as const) };
    await carryOut(fakes, await written(), {
      isWhole: false,
      state: { items, files: {}, omitted: [] },
      producerIdMax: 5_000_000,
    });
    expect(fakes.target.changes.filter((line) => /^alter (?!orders)/.test(line))).toEqual([
      "alter blumfeld.producer.id.min=7000000",
      "alter g name=1",
    ]);
  }),
);

test(
  "a topic that a broker shows late is adjusted too, and a right one is left alone",
  withFakes(async (fakes) => {
    const { target } = fakes;
    const backup = await written();
    const right = (await backup.plan()).topics[0]!;
    const settings = { own: {}, inherited: { "retention.bytes": "9" } };
    const others = ["early", "late"].map((name, at) => ({ ...right, name, number: at + 1, settings }));
    target.faults["describe late"] = "UNKNOWN_TOPIC_OR_PARTITION";
    target.healAfter(220);
    await carryOut(fakes, backup, { topics: [right, ...others] });
    expect(target.changes.filter((line) => /^alter (?!.*blumfeld)/.test(line))).toEqual([
      "alter early retention.bytes=9",
      "alter late retention.bytes=9",
    ]);
  }),
);
