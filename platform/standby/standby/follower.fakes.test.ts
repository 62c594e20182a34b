import { Delivery } from "@blumfeld/catalog/delivery";
import { expect, test, vi } from "vitest";
import { keyOf } from "../base/index.ts";
import { itemKey } from "../inventory/kind.ts";
import { problemLines, someTopics } from "../inventory/test-support/steps.ts";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { WarehouseCopy } from "../warehouse/warehouse-copy.ts";
import { noteReversal } from "./fail-back.ts";
import { Follower } from "./follower.ts";

test(
  "a follower continues with the stored times, and treats only its own creations as new",
  withFakes(async ({ follow, parts, source, target, timed }) => {
    for (const name of ["listed", "unlisted"]) source.write(name);
    const { state } = await follow();
    await state.write("standby", [["east", { completeMs: 5, topics: [{ name: "listed", completeMs: 7 }] } as never]]);
    source.add("new", { configs: { "cleanup.policy": "delete" } });
    target.add("new");
    const follower = new Follower(await parts());
    expect([follower.sourceEpochMax, await timed(follower.settleTopics())]).toEqual([-1, [undefined, 200]]);
    source.grow("new", 2);
    source.logOf("unlisted").epoch = 3;
    expect([
      await follower.syncTopics(),
      follower.cursors.length,
      await follower.syncTopics(),
      follower.sourceEpochMax,
    ]).toEqual([true, 3, false, 3]);
    expect(follower.cursors.map((one) => `${keyOf(one)} ${one.completeMs} ${one.isNew} ${one.mayBeCompacted}`)).toEqual(
      ["listed-0 7 false true", "unlisted-0 5 false true", "new-0 null true false", "new-1 5 false false"],
    );
    expect(target.changes).toMatchInlineSnapshot(`
  [
    "alter new blumfeld.follows=cluster:east:east3",
    "alter new cleanup.policy=delete",
    "grow new 2",
  ]
`);
    const [former] = follower.cursors;
    target.add("listed", target.stored.get("listed"));
    source.stored.delete("new");
    await follower.syncTopics();
    expect([follower.cursors.length, follower.cursors.includes(former!)]).toEqual([2, false]);
  }),
);

test(
  "only a lasting refusal to create a topic is a problem, and other failures are tried for 3 s",
  withFakes(async ({ follow, source, target, timed }) => {
    const { follower } = await follow();
    source.add("a");
    for (const code of [outage, "TOPIC_ALREADY_EXISTS"] as const) {
      target.faults.create = code;
      expect([await timed(follower.settleTopics()), follower.topicProblems]).toEqual([[undefined, 3_000], []]);
    }
    target.faults.create = refusal;
    expect([await follower.syncTopics(), problemLines(follower.topicProblems)]).toMatchInlineSnapshot(`
  [
    false,
    [
      "missing refused:a: The standby cannot create or change the topic a: west: no (TOPIC_AUTHORIZATION_FAILED)",
    ],
  ]
`);
  }),
);

test(
  "gaps, missed tombstones and divergence become notices, which a new copy ends",
  withFakes(async ({ follow, leap, parts, source, target }) => {
    source.add("compacted", { configs: { "cleanup.policy": "compact", "delete.retention.ms": "5" } });
    for (const name of ["compacted", "cut", "lost"]) source.write(name, 1, { producerId: 7 });
    const { follower, state } = await follow();
    const subjects = () =>
      state
        .noticesOf("east")
        .map(({ subject }) => subject)
        .sort();
    expect([subjects(), target.settings["blumfeld.producer.id.min"]]).toEqual([[], "2000000"]);
    source.write("compacted", 2).batches.splice(1, 1);
    source.write("cut", 2).start = 2;
    source.rewrite("lost");
    await source.refresh();
    leap(6);
    await follower.copy(1, true);
    expect(subjects()).toEqual(["diverged:lost-0", "gap:cut-0", "tombstones:compacted"]);
    const next = new Follower(await parts());
    await next.settleTopics();
    expect(next.cursors.map(({ hasDiverged }) => hasDiverged)).toEqual([false, false, true]);
    const groups = ["cut", "lost"].map((topic) => ({
      id: topic,
      isShare: false,
      positions: [{ topic, partition: 0, offset: 9, metadata: "" }],
    }));
    expect([next.copyable(groups), follower.copyable(groups)]).toMatchObject([
      [],
      [{ id: "cut", positions: [{ offset: 3 }] }],
    ]);
    for (const name of ["compacted", "lost"]) target.stored.delete(name);
    await follower.settleTopics();
    await follower.copy(1, true);
    expect(subjects()).toEqual(["gap:cut-0"]);
    source.write("compacted");
    leap(30_001);
    await follower.copy(1, true);
    expect(subjects()).toEqual(["gap:cut-0"]);
  }),
);

test(
  "the lake is copied and compared only while the catalog follows in the follower's phase",
  withFakes(async ({ follow, source, target }) => {
    const remark = { subject: "lake", kind: "doubtful", text: "Late." } as const;
    const sync = vi.spyOn(WarehouseCopy.prototype, "sync").mockResolvedValue([remark]);
    vi.spyOn(WarehouseCopy.prototype, "compare").mockResolvedValue([{ check: "lake" } as never]);
    const { follower } = await follow();
    const isCompared = async () => {
      await follower.syncState(true);
      return (await follower.compareState(true)).at(-1)?.check === "lake";
    };
    expect(await isCompared()).toBe(false);
    source.add("_catalog");
    await follower.settleTopics();
    expect([await isCompared(), follower.warehouseRemarks]).toEqual([true, [remark]]);
    target.stored.get("_catalog")!.configs["blumfeld.follows"] = "promoting:east:east1";
    expect(await isCompared()).toBe(false);
    follower.phase = "promoting";
    expect(await isCompared()).toBe(true);
    target.faults["describe _catalog"] = refusal;
    expect([await isCompared(), sync.mock.calls]).toEqual([false, [[2_000], [Number.POSITIVE_INFINITY]]]);
  }),
);

test(
  "a follower protects the transit topics first, follows a changed policy, and adds up gaps",
  withFakes(async ({ follow, parts, source, target }) => {
    target.addAcls("allow ana read topic:*", "deny ana read topic:a");
    const { follower, state } = await follow();
    expect(target.acls.size).toBe(2);
    source.write("a");
    await follower.settleTopics();
    expect(target.changes).toEqual(["add-acl User:ana deny __standby_cut_", "create a 1x1"]);
    for (const start of [0, 4, 6]) {
      source.write("a", 2).start = start;
      await follower.copy(1, true);
    }
    expect(state.noticesOf("east")[0]?.text).toContain("3 to 3, 5 to 5");
    source.stored.get("a")!.configs["cleanup.policy"] = "compact";
    await follower.settleTopics();
    expect(follower.topics.get("a")?.pair.settings?.own).toEqual({ "cleanup.policy": "compact" });
    source.faults.list = refusal;
    await follower.copy(1, true);
    expect(
      follower.copyable([
        { id: "g", isShare: false, positions: [{ topic: "a", partition: 0, offset: 1, metadata: "" }] },
      ]),
    ).toEqual([]);
    const same = await parts(source, source);
    expect(() => new Follower(same)).toThrow(/^east:1 and east:1 .* id east$/);
  }),
);

test(
  "a removed ACL comes back unless a topic of this source is promoted",
  withFakes(async ({ follow, source, target }) => {
    source.write("a");
    source.addAcls("allow ana read topic:a");
    const { follower, state } = await follow();
    const isCopied = async () => {
      target.acls.clear();
      await follower.syncState(true);
      return target.acls.size > 0;
    };
    await state.write("promotion", [["a", { sourceId: "east", topicId: "west1" } as never]]);
    expect([await isCopied(), await isCopied()]).toEqual([true, true]);
    delete target.stored.get("a")!.configs["blumfeld.follows"];
    expect(await isCopied()).toBe(false);
  }),
);

test(
  "a follower sends no changes while there are none, and reports a refused one",
  withFakes(async ({ follow, source, target }) => {
    for (const cluster of [source, target]) cluster.add("a");
    const create = vi.spyOn(target.admin, "createTopics");
    const { follower } = await follow();
    const calls = [create, vi.spyOn(target.admin, "alterConfigs"), vi.spyOn(target.admin, "createPartitions")];
    await follower.syncTopics();
    for (const call of calls) expect(call).not.toHaveBeenCalled();
    source.grow("a", 2);
    target.faults.grow = refusal;
    await follower.syncTopics();
    expect(follower.topicProblems).toMatchObject([{ subject: "refused:a" }]);
  }),
);

test(
  "the standby's producer ids stay above the source's",
  withFakes(async ({ follow, source, target }) => {
    source.write("a", 1, { producerId: 5_000_000 });
    const { follower } = await follow();
    const describe = vi.spyOn(target.admin, "describeConfigs");
    await follower.copy(1, true);
    expect([target.settings["blumfeld.producer.id.min"], describe.mock.calls]).toEqual(["7000000", []]);
  }),
);

test(
  "an offset in an empty copy is copyable, and one in another topic is not",
  withFakes(async ({ follow, source }) => {
    source.add("a");
    const { follower } = await follow();
    const positions = ["a", "other"].map((topic) => ({ topic, partition: 0, offset: 0, metadata: "" }));
    expect(follower.copyable([{ id: "g", isShare: false, positions }])).toMatchObject([
      { positions: [{ topic: "a" }] },
    ]);
  }),
);

test(
  "purged records of a repartition topic are no loss",
  withFakes(async ({ follow, source }) => {
    source.add("app-repartition", { configs: { "retention.ms": "-1", "retention.bytes": "-1" } });
    const { follower, state } = await follow();
    source.write("app-repartition", 3).start = 2;
    await follower.inspect();
    await follower.copy(1, false);
    expect([follower.cursors[0]?.endOffset, state.noticesOf("east")]).toEqual([3, []]);
  }),
);

test(
  "the source's lake tables are compared with the standby's files",
  withFakes(async ({ follow, source }) => {
    source.add("_catalog");
    source.tables.set("_catalog", [{ key: itemKey("table", "lake", "t"), value: '{"location":"file:///t"}' }]);
    vi.spyOn(Delivery.prototype, "update").mockResolvedValue({ locations: [] } as never);
    const { follower } = await follow();
    expect((await follower.compareState(true)).at(-1)?.text).toContain("lake.t are not copied");
  }),
);

test.each([
  { follows: "cluster:east:east1", dropped: ["second"] },
  { follows: "", dropped: [] },
  { follows: "cluster:north:1", dropped: [] },
])("a fail-back lasts only while another topic still follows the source: $follows", ({ dropped, follows }) =>
  withFakes(async ({ follow, source, target }) => {
    for (const name of ["other", "first", "second"]) source.add(name);
    const all = await follow();
    await noteReversal(all);
    target.stored.get("other")!.configs["blumfeld.follows"] = follows;
    for (const name of ["first", "second"]) source.stored.delete(name);
    const drop = async (name: string) => {
      const follower = new Follower({ ...all, ...someTopics(`${name}*`) });
      await follower.compare();
      return follower.dropRemovedTopics();
    };
    expect([await drop("first"), await drop("second"), target.stored.has("first")]).toEqual([
      ["first"],
      dropped,
      false,
    ]);
  })(),
);
