// When a range counts as lost, and when it may be given up. The peer is scripted, and the test runs the timers.
import { fileOf, pairBytes, rangeOf, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { expect, test, vi } from "vitest";
import { Repairs } from "./repairs.ts";

const sound = (await TestReplica.filled()).disk.readFile(fileOf(0)).subarray(pairBytes);

/** The offsets 2 and 3 are damaged, and the peer is away. */
async function repairing(more: object = {}, highWatermark = 4) {
  const replica = await TestReplica.filled();
  replica.flip(fileOf(0), pairBytes + 70);
  await replica.scrub();
  const { log } = replica;
  Object.assign(log.forCleaner, { highWatermark });
  const names = { topic: "t", topicId: "id", index: 7 };
  const partition = {
    ...names,
    log,
    replicas: [1, 2],
    isr: [1],
    isLeader: true,
    lostRanges: [],
    wakeFetches: vi.fn(),
    ...more,
  };
  const peer = { isRunning: false, errorCode: 0, soundStartOffset: 2, records: null as Buffer | null };
  const timers = new Map<() => void, number>();
  const running: Promise<void>[] = [];
  const after = (delayMs: number, callback: () => void) => {
    timers.set(callback, delayMs);
    return { cancel: () => timers.delete(callback) };
  };
  const parts = {
    nodeId: 1,
    image: () => ({ cluster: { isUnfenced: () => peer.isRunning } }),
    addressOf: () => ({}),
    peers: { request: async () => ({ responses: [{ partitions: [peer] }] }) },
    journal: { forced: [], add: vi.fn(), save: vi.fn() },
    logger: { info: vi.fn(), warn: vi.fn(), error: vi.fn() },
    signal: new AbortController().signal,
    spawn: (work: Promise<void>) => running.push(work),
    onFitness: vi.fn(),
    clock: { wallMs: () => 5 },
    timers: { after },
  };
  const repairs = new Repairs(parts as never);
  const look = () => repairs.look(partition as never);
  const giveUp = (start: number, end: number, isForced = false) =>
    repairs.giveUp(partition as never, rangeOf(start, end), isForced);
  /** Runs the timers. Returns the states of the ranges, and the delays of the next timers. */
  const step = async (): Promise<string> => {
    const due = [...timers.keys()];
    timers.clear();
    for (const callback of due) callback();
    await Promise.all(running);
    return [...repairs.ranges().map(({ state }) => state), ...timers.values()].join(" ");
  };
  look();
  return { ...parts, giveUp, look, partition, peer, repairs, replica, step, timers };
}

test("a range waits for a peer, is lost if that lacks it, and is still repaired later", async () => {
  const { journal, logger, look, onFitness, partition, peer, repairs, step, timers } = await repairing();
  for (const expected of ["repairing 100", "repairing 200", "repairing 400", "waiting 800"])
    expect(await step()).toBe(expected);
  look();
  expect([[...timers.values()], await step(), partition.lostRanges]).toEqual([[0], "waiting 100", []]);
  peer.isRunning = true;
  expect([await step(), partition.lostRanges]).toMatchObject(["lost 200", [rangeOf(2, 4)]]);
  peer.isRunning = false;
  expect(await step()).toBe("lost 400");
  expect([logger.warn, logger.error, partition.wakeFetches].map(({ mock }) => mock.calls.length)).toEqual([2, 1, 7]);
  Object.assign(peer, { isRunning: true, records: sound });
  partition.log.forCleaner.damage.isRepairing = true;
  expect(await step()).toBe("waiting 800");
  partition.log.forCleaner.damage.isRepairing = false;
  expect([await step(), repairs.repairCount, repairs.repairedBytes, onFitness.mock.calls.length]).toEqual([
    "",
    1,
    pairBytes,
    2,
  ]);
  expect(journal.add.mock.calls).toEqual([
    [{ ...rangeOf(2, 4), topic: "t", partition: 7, state: "repaired", detail: "copied from broker 2", sinceMs: 5 }],
  ]);
});

test.each([
  [{}, 4, 0],
  [{}, 3, 1],
  [{ isr: [1, 2] }, 4, 1],
  [{ isLeader: false }, 4, 1],
])("with %j and the high watermark %i, %i replicas should not lead", async (partition, highWatermark, count) => {
  const { repairs, timers } = await repairing(partition, highWatermark);
  repairs.close();
  expect([repairs.unfit.length, timers.size]).toEqual([count, 0]);
});

test("only a lost range that is named whole is given up", async () => {
  const { giveUp, journal, partition, peer, replica, step } = await repairing({}, 2);
  await giveUp(0, 2, true);
  await giveUp(4, 9, true);
  await expect(giveUp(3, 4, true)).rejects.toThrow("covers offsets 2 to 3");
  await expect(giveUp(2, 3, true)).rejects.toThrow("covers offsets 2 to 3");
  await expect(giveUp(2, 4)).rejects.toThrow("(broker 2: it is not running)");
  peer.isRunning = true;
  await expect(giveUp(2, 4)).rejects.toThrow("uncommitted records");
  partition.replicas = [1];
  partition.log.forCleaner.damage.isRepairing = true;
  await expect(giveUp(2, 4)).rejects.toThrow("the log was busy");
  partition.log.forCleaner.damage.isRepairing = false;
  await giveUp(2, 4);
  expect([replica.ranges, journal.forced, await step(), partition.lostRanges]).toEqual([[], [], "", []]);
  await giveUp(2, 4);
  expect(journal.add.mock.calls).toMatchObject([[{ state: "given-up", detail: "an operator has given them up" }]]);
});

test.each([true, false])("a forced range is followed until its peer returns (with records: %s)", async (hasRecords) => {
  const { giveUp, journal, look, peer, replica, step, timers } = await repairing();
  await giveUp(2, 4, true);
  expect([await step(), journal.forced]).toEqual(["60000", [{ ...rangeOf(2, 4), topicId: "id", partition: 7 }]]);
  Object.assign(peer, { isRunning: true, records: hasRecords ? sound : [...replica.batches(2)][0] });
  look();
  expect([[...timers.values()], await step(), journal.forced, journal.save.mock.calls]).toEqual([[0], "", [], [[]]]);
  const report = {
    ...rangeOf(2, 4),
    state: "given-up",
    detail: expect.stringContaining("broker 2 has records that broker 1"),
  };
  expect(journal.add.mock.calls.slice(1)).toMatchObject(hasRecords ? [[report]] : []);
});

test("a comparison ends only its own forced range, and equal records are no difference", async () => {
  const { journal, look, peer, repairs, step, timers } = await repairing();
  const own = { ...rangeOf(4, 6), topicId: "id", partition: 7 };
  const others = [
    { ...own, topicId: "other" },
    { ...own, partition: 8 },
  ];
  Object.assign(journal, { forced: [own, ...others] });
  look();
  repairs.close();
  expect(timers.size).toBe(0);
  Object.assign(peer, { isRunning: true, records: sound });
  look();
  await step();
  expect([journal.forced, journal.add.mock.calls]).toMatchObject([others, [[{ state: "repaired" }]]]);
});

test("a filler that is copied from a peer counts as given up, not as a repair", async () => {
  const other = await repairing({ replicas: [1] });
  await other.giveUp(2, 4);
  const { journal, peer, repairs, step } = await repairing();
  Object.assign(peer, { isRunning: true, records: [...other.replica.batches(2)][0] });
  expect([await step(), repairs.repairCount, journal.add.mock.calls]).toMatchObject(["", 0, [[{ state: "given-up" }]]]);
});

test.each([[[1]], [[1, 2]]])("a cut by the start is a loss only without peers: %j", async (replicas) => {
  const { journal, look, partition } = await repairing({ replicas });
  partition.log.forCleaner.damage.truncatedOffset = 24;
  look();
  look();
  const loss = { ...rangeOf(24, 25), state: "given-up", detail: expect.stringContaining("at offset 24") };
  expect(journal.add.mock.calls).toMatchObject(replicas.length === 1 ? [[loss]] : []);
});
