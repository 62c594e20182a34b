import { expect, test, vi } from "vitest";
import { keyOf, stateTopic } from "../base/index.ts";
import type { Cursor } from "../copy/index.ts";
import { type Fakes, outage, refusal, startMs, withFakes } from "../test-support/fake-cluster.ts";
import { CutJournal, journalTopicOf } from "./cut-journal.ts";
import { CutKeeper } from "./cut-keeper.ts";

async function keeping({ follow, source, target, wait }: Fakes, bytesMax?: number) {
  for (const name of ["a", "b"]) source.write(name);
  const all = await follow();
  const { follower, state } = all;
  const keeper = new CutKeeper(all, follower, bytesMax);
  const journal: string[] = [];
  const write = vi
    .spyOn(CutJournal.prototype, "write")
    .mockImplementation(async ({ atMs, groups, slices, topicIds }) =>
      journal.push(
        `${atMs - startMs}: ${topicIds} [${groups.map(({ id }) => id)}] ${slices.map((one) => `${keyOf(one)} to ${one.endOffset}`)}`,
      ),
    );
  vi.spyOn(CutJournal.prototype, "deleteBefore").mockImplementation(
    async (offset) => void journal.push(`delete before ${offset}`),
  );
  /** Returns the cut's state, the stored obstacle, and the end of the copy of `a`. */
  const round = async () => {
    await wait(10);
    await follower.copy(1, true);
    await keeper.store();
    return `${keeper.cut?.state} ${state.tables.cut.get("east")?.obstacle} ${target.logOf("a").end}`;
  };
  return { cut: () => keeper.read().then(round), follower, journal, keeper, round, state, write };
}

test(
  "commits wait for a cut, and the journal gets an entry for each change",
  withFakes(async (fakes) => {
    const { source, target } = fakes;
    const { cut, journal, keeper, round, state } = await keeping(fakes);
    expect([await cut(), journal]).toEqual(["stored null 1", []]);
    source.transact("a");
    source.write("b");
    expect([await round(), target.logOf("b").end]).toEqual(["stored null 1", 2]);
    await keeper.read();
    source.write("a");
    expect([await round(), await cut(), await cut()]).toEqual(["stored null 3", "stored null 4", "stored null 4"]);
    source.commit("g", "a", 9);
    target.add(journalTopicOf("east"));
    await target.refresh();
    vi.spyOn(source.clock, "wallMs").mockReturnValue(startMs);
    await cut();
    expect([keeper.cut?.groups, state.tables.cut.get("east")]).toMatchObject([
      [{ positions: [{ offset: 4 }] }],
      { hasJournal: true },
    ]);
    expect([journal, target.tables.get(stateTopic)?.length]).toMatchInlineSnapshot(`
  [
    [
      "120: west1,west2 [] a-0 to 3",
      "130: west1,west2 [] a-0 to 4",
      "delete before 1",
      "130: west1,west2 [g] ",
      "delete before 2",
    ],
    2,
  ]
`);
  }),
);

test(
  "a cut waits for partitions that fail for a while, but not for those that cannot be copied",
  withFakes(async (fakes) => {
    const { source, target } = fakes;
    const { cut, follower, keeper, round } = await keeping(fakes);
    source.transact("a");
    source.write("b");
    source.faults = { "list b": outage };
    expect(await cut()).toBe("undefined undefined 1");
    source.faults = { "fetch b": outage };
    expect(await cut()).toBe("fetching undefined 1");
    source.faults = { "list b": refusal };
    source.add("empty");
    expect(await cut()).toBe("stored null 3");
    for (const name of ["deleted", "refused", "taken"]) {
      source.write(name);
      expect(await cut()).toBe("fetching null 3");
      if (name === "deleted") source.stored.delete(name);
      if (name === "taken") target.write(name);
      target.faults["create refused"] = refusal;
      await follower.settleTopics();
      if (name === "taken") {
        expect(await round()).toBe("fetching null 3");
        keeper.settledTopics = source.topics;
      }
      expect(await round()).toBe("stored null 3");
    }
  }),
);

test(
  "a cut whose append fails is stored again, and keeps the entry before it",
  withFakes(async (fakes) => {
    const { source, target } = fakes;
    const { cut, journal, round } = await keeping(fakes);
    source.transact("a");
    target.faults.append = outage;
    expect(await cut()).toBe("fetching null 1");
    target.faults = {};
    expect([await round(), journal.length]).toEqual(["stored null 3", 2]);
  }),
);

test(
  "withholding ends beyond its bytes, or after 30 s",
  withFakes(async (fakes) => {
    const { leap, source } = fakes;
    const { cut, round } = await keeping(fakes, 147 + 2 * 69);
    const after = (ms: number) => {
      leap(ms);
      source.write("a");
      return round();
    };
    source.transact("a");
    await round();
    expect([await after(0), await after(0), await after(0)]).toEqual([
      "undefined undefined 1",
      "undefined undefined 1",
      "undefined behind 6",
    ]);
    await cut();
    source.transact("a");
    await cut();
    leap(5_000);
    source.transact("a");
    await round();
    expect([await after(29_990), await after(0)]).toEqual(["stored null 8", "stored behind 12"]);
  }),
);

test(
  "a refused journal is tried again after a minute, and an unsettled source is given 30 s",
  withFakes(async (fakes) => {
    const { leap, source, target } = fakes;
    const { cut, keeper, write } = await keeping(fakes);
    source.transact("a");
    write.mockRejectedValueOnce(target.failure(outage)).mockRejectedValueOnce(target.failure(refusal));
    await expect(cut()).rejects.toThrow(outage);
    expect(await cut()).toBe("fetching undefined 1");
    leap(59_990);
    source.transact("a");
    expect([await cut(), await cut()]).toEqual(["stored journal 5", "stored null 5"]);
    const hold = (more: object) => {
      source.held = { ...source.held, ...more };
      return cut();
    };
    await hold({ isKept: false });
    await hold({ isKept: true });
    await hold({ isKept: false });
    leap(29_980);
    expect([await cut(), await cut()]).toEqual(["undefined null 5", "stored unsettled 5"]);
    await keeper.read();
    await keeper.store();
    expect(keeper.cut?.state).toBe("fetching");
    source.faults["list b"] = refusal;
    expect(await cut()).toBe("stored unsettled 5");
    expect([await hold({ isKept: true, delayMs: 2 }), await cut(), await cut()]).toEqual([
      "stored null 5",
      "undefined null 5",
      "stored null 5",
    ]);
  }),
);

test(
  "a copy's start follows only after a cut, unless there are no cuts",
  withFakes(async (fakes) => {
    const { source } = fakes;
    const { cut, follower, keeper, round } = await keeping(fakes);
    const start = () => keeper.startOf(follower.cursors[0]!);
    source.write("a", 3).start = 1;
    await round();
    expect([start(), keeper.startOf({ isNew: true, sourceStart: 4 } as Cursor)]).toEqual([-1, 4]);
    source.logOf("a").start = 2;
    await cut();
    expect(start()).toBe(1);
    source.held = null;
    source.commit("g", "a", 1);
    await cut();
    expect([start(), keeper.cut?.groups.length]).toEqual([2, 1]);
    follower.topics.clear();
    await keeper.read();
    expect(keeper.cut).toMatchObject({ state: "stored", groups: [] });
  }),
);

test(
  "a cut waits neither for offsets that the source has lost nor for a stopped partition",
  withFakes(async (fakes) => {
    const { source } = fakes;
    const { cut, keeper, round } = await keeping(fakes);
    source.write("__unwanted");
    source.write("b");
    await keeper.read();
    source.logOf("b").end = 1;
    expect(await round()).toBe("stored null 1");
    source.transact("a");
    await round();
    source.faults["list a"] = refusal;
    expect(await cut()).toBe("stored null 3");
    source.write("b");
    await keeper.read();
    await keeper.store();
    expect(keeper.cut?.state).toBe("fetching");
    source.add("b");
    source.write("b");
    expect(await cut()).toBe("fetching null 3");
  }),
);

test(
  "a single topic has exact cuts, and the journal of an earlier process is continued",
  withFakes(async (fakes) => {
    const { source, target } = fakes;
    target.add(journalTopicOf("east"));
    const { cut, follower, journal } = await keeping(fakes);
    source.stored.delete("b");
    await follower.settleTopics();
    expect([await cut(), await cut()]).toEqual(["stored null 1", "stored null 1"]);
    expect([journal.length, target.tables.get(stateTopic)?.length]).toEqual([1, 1]);
    source.held = null;
    expect(await cut()).toBe("stored unsupported 1");
  }),
);

test.each([true, false])(
  "no cut is recorded once the last topic is promoted (the source can hold commits: %s)",
  (canHold) =>
    withFakes(async (fakes) => {
      const { follower, keeper, round } = await keeping(fakes);
      if (!canHold) fakes.source.held = null;
      await keeper.read();
      follower.topics.clear();
      expect(await round()).toBe("stored undefined 1");
      await keeper.read();
      expect(keeper.cut?.state).toBe("stored");
    })(),
);

test(
  "a cut waits for a topic that is being created, but not for a partition that is refused",
  withFakes(async (fakes) => {
    const { source, target } = fakes;
    const { cut, follower, keeper } = await keeping(fakes);
    source.write("b");
    source.faults["fetch b"] = refusal;
    expect(await cut()).toBe("stored null 1");
    source.write("young");
    target.faults.create = outage;
    await follower.syncTopics();
    keeper.settledTopics = source.topics;
    expect(await cut()).toBe("fetching null 1");
  }),
);

test(
  "without cuts, the offsets of copied topics wait for the records before them",
  withFakes(async (fakes) => {
    const { source } = fakes;
    const { cut, keeper } = await keeping(fakes);
    source.held = null;
    source.commit("g", "__unwanted", 1);
    source.write("a");
    source.faults.fetch = outage;
    expect([await cut(), keeper.cut?.groups]).toEqual(["fetching unsupported 1", []]);
  }),
);

test(
  "a lone marker holds back what follows it, but not the other partitions of its fetch",
  withFakes(async (fakes) => {
    const { source, target } = fakes;
    source.add("c", { partitions: 4 });
    const { round } = await keeping(fakes);
    source.write("c", 1, { producerId: 7, marker: "commit" });
    for (const _ of [1, 2]) {
      for (const partition of [1, 2, 3]) source.write("c", 1, {}, partition);
      await round();
      source.write("c");
    }
    expect(target.stored.get("c")?.logs.map(({ end }) => end)).toEqual([0, 2, 2, 2]);
  }),
);

test(
  "the time in which the source is gone does not count as unsettled",
  withFakes(async (fakes) => {
    const { leap, source } = fakes;
    const { cut } = await keeping(fakes);
    source.held = { ...source.held, isKept: false };
    await cut();
    source.faults.connect = outage;
    await expect(cut()).rejects.toThrow(outage);
    leap(30_000);
    source.faults = {};
    expect(await cut()).toBe("undefined undefined 1");
  }),
);
