import { expect, test } from "vitest";
import { problemLines } from "../inventory/test-support/steps.ts";
import { type Fakes, outage, refusal, startMs, wholeId, withFakes } from "../test-support/fake-cluster.ts";
import { journalTopicOf } from "./cut-journal.ts";
import { noteReversal } from "./fail-back.ts";
import { inspect } from "./inspection.ts";
import { canFreeze, type PlannedOptions, promoteForced, promotePlanned, standbyTopics } from "./promote.ts";

async function planned({ parts }: Fakes, onProgress?: PlannedOptions["onProgress"]) {
  const all = await parts();
  return promotePlanned(all, await inspect(all), { copiesAcls: true, ignoresConsumers: false, onProgress });
}

async function forced({ parts, target }: Fakes, ...topics: string[]) {
  return promoteForced(target, (await parts()).state, await standbyTopics(target, { topics, excluded: [] }));
}

test(
  "a planned switch takes young topics and orphans along, and leaves those of other sources",
  withFakes(async (fakes) => {
    const { follow, source, target } = fakes;
    source.add("a", { partitions: 2 });
    source.write("gone");
    const { state } = await follow();
    source.stored.delete("gone");
    source.write("a", 3, {}, 1).epoch = 4;
    source.write("young");
    source.commit("g", "a", 2, 1);
    source.addAcls("allow ana read topic:a");
    target.add("foreign", { configs: { "blumfeld.follows": "cluster:north:1" } });
    target.add(journalTopicOf("east"));
    target.stored.get("a")!.ancestors = `${wholeId}:0,1`;
    expect(await planned(fakes)).toEqual({
      topics: ["a", "gone", "young"],
      removedTopics: [],
      groupCount: 1,
      isSourceReadOnly: true,
      problems: [],
    });
    expect([...source.changes, ...target.changes]).toMatchInlineSnapshot(`
  [
    "alter a blumfeld.follows=replaced-by:west",
    "alter young blumfeld.follows=replaced-by:west",
    "create young 1x1",
    "alter a blumfeld.follows=promoting:east:east1",
    "alter gone blumfeld.follows=promoting:east:east2",
    "alter young blumfeld.follows=promoting:east:east3",
    "commit g a-1 at 2",
    "add-acl User:ana allow a",
    "alter a -blumfeld.follows blumfeld.promoted.leader.epoch=104 blumfeld.ancestors=east1:0,3;BBBBBBBBBBBBBBBBBBBBBA:0,1",
    "alter gone -blumfeld.follows blumfeld.promoted.leader.epoch=104",
    "alter young -blumfeld.follows blumfeld.promoted.leader.epoch=104",
    "delete __standby_cut_2c5fcd5f",
  ]
`);
    expect((await state.read()).tables.promotion.get("a")).toEqual({
      sourceId: "east",
      isComplete: true,
      sourceTopicId: "east1",
      topicId: "west1",
      atMs: startMs + 200,
      ends: [0, 3],
      stableEnds: [0, 3],
    });
  }),
);

test(
  "a switch that is disturbed says why, and is undone in both clusters",
  withFakes(async (fakes) => {
    const { follow, parts, source, target, timed } = fakes;
    source.write("a");
    source.commit("g", "a", 1);
    await follow();
    const disturbed = async (disturb: () => unknown) => {
      const all = await parts();
      const inspection = await inspect(all);
      disturb();
      const outcome = await timed(promotePlanned(all, inspection, { copiesAcls: false, ignoresConsumers: false }));
      expect([source.followsOf("a"), target.followsOf("a")]).toEqual(["", "cluster:east:east1"]);
      source.faults = {};
      target.faults = {};
      source.logOf("a").openFrom = null;
      return outcome.join(" after ");
    };
    await expect(planned(fakes, () => source.write("a"))).rejects.toThrow("producers still write to a-0");
    expect([
      await disturbed(() => Object.assign(source.logOf("a"), { openFrom: 0 })),
      await disturbed(() => Object.assign(source.faults, { group: outage })),
      await disturbed(() => Object.assign(source.faults, { group: refusal })),
      await disturbed(() => Object.assign(target.faults, { commit: outage })),
      await disturbed(() => Object.assign(source.faults, { fetch: outage })),
      await disturbed(() => Object.assign(source.faults, { fetch: refusal })),
      await disturbed(() => {
        source.add("b");
        target.faults.create = refusal;
      }),
      await disturbed(() => source.rewrite("a")),
    ]).toMatchInlineSnapshot(`
  [
    "transactions are open at east:1 in a-0 after 500",
    "a switch would lose data. The offsets of the groups g are not copied: east: no (REQUEST_TIMED_OUT) after 500",
    "a switch would lose data. The offsets of the groups g are not copied: east: no (TOPIC_AUTHORIZATION_FAILED) after 0",
    "a switch would lose data. The offsets of the groups g are not copied: the group g: the request did not finish within its time limit (REQUEST_TIMED_OUT) after 500",
    "1 partition could not be copied to the end. a-0: the request did not finish within its time limit (REQUEST_TIMED_OUT) after 500",
    "a switch would lose data. Copying fails for a-0. a-0: not authorized for the topic (TOPIC_AUTHORIZATION_FAILED) after 0",
    "a switch would lose data. The standby cannot create or change the topic b: west: no (TOPIC_AUTHORIZATION_FAILED) after 0",
    "a switch would lose data. The source has lost records of a-0 that the standby has, as after an unclean election. The standby keeps them, and has stopped copying this partition. after 100",
  ]
`);
    await expect(planned(fakes)).rejects.toMatchObject({ nextStep: expect.stringMatching(/^save what .*; --force/) });
  }),
);

test(
  "a switch refuses partitions that appear while it waits",
  withFakes(async (fakes) => {
    const { follow, source } = fakes;
    source.write("a");
    await follow();
    const log = Object.assign(source.write("a"), { openFrom: 1 });
    source.timers.after(70, () => {
      Object.assign(log, { openFrom: null });
      source.grow("a", 2);
    });
    await expect(planned(fakes)).rejects.toThrow("new topics or partitions");
  }),
);

test(
  "a switch waits for a slow copy, and reports its progress",
  withFakes(async ({ follow, parts, source, target }) => {
    source.write("a");
    source.write("b");
    await follow();
    source.write("a", 2);
    const all = await parts();
    const inspection = await inspect(all);
    source.faults["fetch a"] = outage;
    source.healAfter(70);
    const counts: number[] = [];
    await promotePlanned(all, inspection, {
      copiesAcls: false,
      ignoresConsumers: false,
      onProgress: (count) => counts.push(count),
    });
    expect([counts, target.logOf("a").end]).toEqual([[2, 2, 2, 0], 3]);
  }),
);

test(
  "a source that follows another is left as it is, and must be quiet for 2 s",
  withFakes(async (fakes) => {
    const { follow, source, target, timed } = fakes;
    source.add("a", { configs: { "blumfeld.follows": "cluster:north:1" } });
    source.add("b");
    await follow();
    source.timers.after(1_999, () => source.write("a"));
    await expect(planned(fakes)).rejects.toThrow("producers still write to a-0 in");
    expect(target.changes.join()).not.toContain("promoting");
    source.logOf("a").openFrom = 0;
    await expect(planned(fakes)).rejects.toThrow("open at east:1 in a-0");
    source.logOf("a").openFrom = null;
    expect(await timed(planned(fakes))).toMatchObject([{ isSourceReadOnly: false }, 2_000]);
    expect(source.changes).toEqual([]);
    source.faults["alter b"] = refusal;
    expect([await canFreeze(source, ["a"], "west"), await canFreeze(source, ["a", "b"], "west")]).toEqual([
      true,
      false,
    ]);
    source.stub({ describeCluster: async () => ({}) });
    expect(await canFreeze(source, ["a"], "west")).toBe(false);
  }),
);

test(
  "members refuse a switch, and an undoing that fails is reported with its cause",
  withFakes(async (fakes) => {
    const { follow, source } = fakes;
    source.write("a");
    await follow();
    source.join("g", "app", "a");
    await expect(planned(fakes)).rejects.toThrow("1 group still has members");
    source.groups.clear();
    const cause = new Error("interrupted");
    await expect(
      planned(fakes, () => {
        source.faults.alter = refusal;
        throw cause;
      }),
    ).rejects.toMatchObject({ cause, message: expect.stringMatching(/half-way.*: interrupted/) });
  }),
);

test(
  "forced switches of single topics say what may be lost, and reduce the standby's status",
  withFakes(async (fakes) => {
    const { follow, source, target } = fakes;
    for (const name of ["a", "b", "c"]) source.write(name, 2);
    const { state } = await follow();
    const topics = [
      { name: "a", behindCount: 2 },
      { name: "b", behindCount: 3 },
    ];
    await state.write("standby", [
      ["east", { completeMs: 5, sourceEpochMax: 6, topicCount: 4, topics, knowsCuts: true } as never],
    ]);
    await state.write("cut", [["east", { obstacle: null, hasJournal: false }]]);
    const status = async () => (await state.read()).tables.standby.get("east");
    target.logOf("a").openFrom = 1;
    target.add(journalTopicOf("east"));
    target.faults.delete = refusal;
    expect(problemLines((await forced(fakes, "a")).problems)).toMatchInlineSnapshot(`
  [
    "missing forced:a: The switch of a was forced. Records that the source got after 1970-01-01T00:00:00.005Z may be missing. Each transaction is there whole and with its offsets, or not at all. [when the old cluster is back, \`blum standby reverse\` saves the records that only it has]",
    "doubtful aborted:a: Transactions were open at the forced switch in a-0, and were aborted. The source may have committed them.",
  ]
`);
    expect(await status()).toMatchObject({ topicCount: 3, behindCount: 3, topics: [{ name: "b" }] });
    expect([state.tables.promotion.get("a"), state.noticesOf("east").length]).toMatchObject([
      { ends: [2], stableEnds: [1] },
      2,
    ]);
    expect(await forced(fakes, "b")).toMatchObject({
      topics: ["b"],
      removedTopics: [],
      groupCount: 0,
      isSourceReadOnly: false,
    });
    expect(await status()).toMatchObject({ topicCount: 2, behindCount: 0 });
    await state.write("standby", [["east", null]]);
    expect(problemLines((await forced(fakes)).problems)).toMatchInlineSnapshot(`
  [
    "missing forced:c: The switch of c was forced. Records that the source got at any time, since the first copy was not complete, may be missing, and transactions that it committed then may be incomplete or be repeated, because the standby has not caught up with its source. [when the old cluster is back, \`blum standby reverse\` saves the records that only it has]",
    "doubtful journal: The topic __standby_cut_2c5fcd5f has copies of the last transactions, and cannot be deleted: west: no (TOPIC_AUTHORIZATION_FAILED) [blum topic delete __standby_cut_2c5fcd5f]",
  ]
`);
    expect(target.changes.filter((line) => line.includes("epoch"))).toMatchInlineSnapshot(`
  [
    "alter a -blumfeld.follows blumfeld.promoted.leader.epoch=1106",
    "alter b -blumfeld.follows blumfeld.promoted.leader.epoch=1106",
    "alter c -blumfeld.follows blumfeld.promoted.leader.epoch=1100",
  ]
`);
  }),
);

test(
  "a resumed switch keeps the ends of its first attempt, but not those of another switch",
  withFakes(async (fakes) => {
    const { follow, source, target } = fakes;
    for (const name of ["resumed", "former", "other"]) source.write(name, 2);
    const { state } = await follow();
    for (const [name, { configs, id }] of target.stored) {
      if (name !== "former") configs["blumfeld.follows"] = target.followsOf(name).replace("cluster", "promoting");
      await state.write("promotion", [[name, { topicId: name === "other" ? "old" : id, ends: [1] } as never]]);
    }
    await forced(fakes);
    await state.read();
    expect([...target.stored.keys()].map((name) => state.tables.promotion.get(name)?.ends)).toEqual([[1], [2], [2]]);
  }),
);

test(
  "an obstacle refuses a switch before anything changes",
  withFakes(async (fakes) => {
    const { follow, source, target } = fakes;
    source.write("a");
    await follow();
    for (const cluster of [source, target]) cluster.write("taken");
    await expect(planned(fakes)).rejects.toThrow("a switch would lose data. The topic taken is not followed");
    expect([source.changes, target.changes]).toEqual([[], []]);
  }),
);

test(
  "a switch back lists a deleted topic as removed, and not as promoted",
  withFakes(async (fakes) => {
    const { follow, source } = fakes;
    for (const name of ["a", "gone"]) source.write(name);
    await noteReversal(await follow());
    source.stored.delete("gone");
    expect(await planned(fakes)).toMatchObject({ topics: ["a"], removedTopics: ["gone"] });
  }),
);

test(
  "the record of an earlier promotion is gone before a topic is fenced",
  withFakes(async (fakes) => {
    const { follow, source, target } = fakes;
    source.write("a");
    const { state } = await follow();
    await state.write("promotion", [["a", { topicId: "west1", ends: [0] } as never]]);
    target.faults.alter = refusal;
    await expect(forced(fakes)).rejects.toThrow(refusal);
    expect((await state.read()).tables.promotion.size).toBe(0);
  }),
);

test(
  "a switch continues where the running standby has got to since the inspection",
  withFakes(async ({ follow, parts, source }) => {
    source.write("a");
    const { follower } = await follow();
    const all = await parts();
    const inspection = await inspect(all);
    source.write("a");
    await follower.copy(1, true);
    source.write("a");
    const counts: number[] = [];
    await promotePlanned(all, inspection, {
      copiesAcls: false,
      ignoresConsumers: false,
      onProgress: (count) => counts.push(count),
    });
    expect(counts).toEqual([0]);
  }),
);

test(
  "a source that refuses to become read-only is switched, and members can be ignored",
  withFakes(async ({ follow, source }) => {
    source.write("a");
    source.join("g", "app", "a");
    source.faults.alter = refusal;
    const all = await follow();
    const promoted = await promotePlanned(all, await inspect(all), { copiesAcls: false, ignoresConsumers: true });
    expect(promoted).toMatchObject({ topics: ["a"], isSourceReadOnly: false });
  }),
);

test(
  "the standby's cut no longer counts while a switch copies the last records",
  withFakes(async ({ follow, source }) => {
    source.write("a");
    const all = await follow();
    await all.state.write("cut", [["east", { obstacle: null, hasJournal: false }]]);
    const cutCounts: number[] = [];
    const onProgress = () => cutCounts.push(all.state.tables.cut.size);
    await promotePlanned(all, await inspect(all), { copiesAcls: false, ignoresConsumers: false, onProgress });
    expect(cutCounts).toEqual([0]);
  }),
);

test(
  "a forced switch records where the aborted transactions begin, and that the journal is missing",
  withFakes(async (fakes) => {
    const { follow, source, target } = fakes;
    for (const name of ["a", "b"]) source.write(name, 2);
    const { state } = await follow();
    const topics = ["a", "b"].map((name) => ({ name, behindCount: 0 }));
    await state.write("standby", [["east", { topicCount: 2, topics, knowsCuts: true } as never]]);
    await state.write("cut", [["east", { obstacle: null, hasJournal: true }]]);
    target.logOf("a").openFrom = 1;
    target.stored.get("a")!.ancestors = `${wholeId}:0`;
    expect((await forced(fakes, "a")).problems[0]?.text).toContain("may be incomplete or be repeated");
    expect(target.stored.get("a")?.configs["blumfeld.ancestors"]).toMatch(/^east1:2\/1/);
    const topicCount = async () => (await state.read()).tables.standby.get("east")?.topicCount;
    expect(await topicCount()).toBe(1);
    await forced(fakes, "b");
    expect(await topicCount()).toBe(0);
  }),
);
