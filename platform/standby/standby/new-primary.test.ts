// A standby whose source is replaced. The fake source changes its id and its topic, as if another cluster had taken over.
import { idOfCopy } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { type Fakes, outage, startMs, wholeId, withFakes } from "../test-support/fake-cluster.ts";
import { journalTopicOf } from "./cut-journal.ts";
import { Follower } from "./follower.ts";

const newId = idOfCopy(wholeId, "CCCCCCCCCCCCCCCCCCCCCA");
const formerFollows = `cluster:east:${wholeId}`;
const status = { sourceAddress: "old:1", updatedMs: startMs, intervalMs: 1, completeMs: 5, topicCount: 1, topics: [] };
const gap = { subject: "gap:orders-0", kind: "missing", text: "lost" } as const;

/** The copy has 3 records, and the new primary 5. */
async function replaced({ follow, parts, source, target }: Fakes, ancestors = `${wholeId}:3`, clusterId = "north") {
  source.add("orders", { givenId: wholeId });
  source.write("orders", 3);
  source.addAcls("allow ann read topic:orders");
  const former = await follow();
  await former.follower.syncState(true);
  await former.state.write("standby", [["east", { ...status, isStopped: true } as never]]);
  await former.state.raise("east", gap);
  source.add("orders", { givenId: newId }).ancestors = ancestors;
  source.write("orders", 5);
  source.id = clusterId;
  source.name = clusterId;
  const all = await parts();
  const follower = new Follower(all);
  const step = async (): Promise<string> => {
    await follower.settleTopics();
    await follower.copy(1_000, true);
    return follower.comparison.problems.map(({ repair, text }) => `${text} ${repair}`).join();
  };
  const subjects = (owner = clusterId) => all.state.noticesOf(owner).map(({ subject }) => subject);
  return { ...all, source, target, follower, step, subjects };
}

test.each(["north", "east"])("a copy continues with its descendant in %s, and keeps its notices", (clusterId) =>
  withFakes(async (fakes) => {
    const { follower, state, step, subjects, target } = await replaced(fakes, `${wholeId}:3`, clusterId);
    await state.write("cut", [[clusterId, { obstacle: null, hasJournal: true }]]);
    await follower.settleTopics();
    expect(follower.cursors).toMatchObject([{ isNew: false, completeMs: 5 }]);
    expect(await step()).toBe("");
    expect([target.followsOf("orders"), target.logOf("orders").end]).toEqual([`cluster:${clusterId}:${newId}`, 5]);
    expect([subjects(), state.tables.cut.size]).toEqual([[gap.subject], 0]);
    expect(state.tables.standby.has("east")).toBe(clusterId === "east");
  })(),
);

test.each([
  [`${wholeId}:2`, "kept it only up to offset 2"],
  [`${wholeId}:4/1`, "aborted transactions between offset 1 and offset 3"],
  ["sibling:4", "last records may differ"],
])("a copy that is ahead of %s stops, until its repair is run", (ancestors, reason) =>
  withFakes(async (fakes) => {
    const { state, step, subjects, target } = await replaced(fakes, ancestors);
    expect(await step()).toMatch(new RegExp(`orders-0 up to offset 3.*${reason}.*blum topic delete orders -b west:1`));
    expect([target.followsOf("orders"), subjects("east")]).toEqual([formerFollows, [gap.subject]]);
    target.stored.delete("orders");
    expect([await step(), target.logOf("orders").end, subjects(), state.tables.standby.size]).toEqual(["", 5, [], 0]);
  })(),
);

type Replaced = Awaited<ReturnType<typeof replaced>>;
const setFollows = ({ stored }: Fakes["source"], follows: string) =>
  Object.assign(stored.get("orders")!.configs, { "blumfeld.follows": follows });

test.each<[string, (parts: Replaced) => unknown]>([
  ["old:1 still runs", ({ state }) => state.write("standby", [["east", status as never]])],
  ["is not the primary", ({ source }) => setFollows(source, "replaced-by:south")],
  ["is not the primary", ({ source }) => Object.assign(source.settings, { "blumfeld.role": "rehearsal" })],
  [
    "is not the primary",
    ({ source, target }) => {
      source.stored.get("orders")!.ancestors = "";
      target.stored.get("orders")!.ancestors = `${wholeId};${newId}:1`;
    },
  ],
  ["promotion has not finished", ({ target }) => setFollows(target, `promoting:east:${wholeId}`)],
  ["it has 2 partitions, and the source 1", ({ target }) => target.grow("orders", 2)],
  ["its end cannot be read", ({ target }) => Object.assign(target.faults, { "list orders": outage })],
])("a copy stays as it is, because %s", (reason, arrange) =>
  withFakes(async (fakes) => {
    const parts = await replaced(fakes);
    await arrange(parts);
    expect(await parts.step()).toContain(reason);
    expect(parts.target.followsOf("orders")).toContain(`:east:${wholeId}`);
  })(),
);

test(
  "the former source's journal goes, and so does an ACL that the new primary has revoked",
  withFakes(async (fakes) => {
    const { follower, source, step, target } = await replaced(fakes);
    target.add(journalTopicOf("east"));
    source.acls.clear();
    await step();
    expect(target.acls.size).toBe(1);
    await follower.syncState(true);
    expect([target.acls.size, target.stored.has(journalTopicOf("east"))]).toEqual([0, false]);
  }),
);

test(
  "old records that only the new primary has are noticed, until the topic is copied again",
  withFakes(async (fakes) => {
    const { step, subjects, target } = await replaced(fakes);
    target.logOf("orders").start = 1;
    expect([await step(), subjects()]).toEqual(["", [gap.subject, "older:orders"]]);
    target.stored.delete("orders");
    expect([await step(), subjects()]).toEqual(["", []]);
  }),
);

test.each([
  ["0", "delete", []],
  ["0", "compact", ["older:orders"]],
  [String(2 * startMs), "delete", ["older:orders"]],
])(
  "with retention.ms=%s and the policy %s, an old record that only the new primary has raises %j",
  (retentionMs, policy, raised) =>
    withFakes(async (fakes) => {
      const { source, step, subjects, target } = await replaced(fakes);
      source.stored.get("orders")!.configs["retention.ms"] = retentionMs;
      source.stored.get("orders")!.configs["cleanup.policy"] = policy;
      target.logOf("orders").start = 1;
      expect([await step(), subjects()]).toEqual(["", [gap.subject, ...raised]]);
    })(),
);
