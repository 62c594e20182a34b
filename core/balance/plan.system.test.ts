// The planner on seeded random clusters, judged by sums and sets that the test works out itself, and on staged ones.
import { describe, expect, test } from "vitest";
import { seededRandom } from "../base/index.ts";
import {
  addedBy,
  type BrokerState,
  type ClusterState,
  PartitionRates,
  type PartitionState,
  planDefaults,
  planHandovers,
  planMoves,
} from "./index.ts";
import { broker, directory, gigabyte, moved, partition, randomPartitions } from "./test-support/index.ts";

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
const seeds = upTo(Number(process.env.BALANCE_SEEDS ?? 150));
const plan = (state: ClusterState) => planMoves(state, planDefaults);
const safety = (brokers: BrokerState[], ...partitions: PartitionState[]) =>
  planMoves({ brokers, partitions }, { ...planDefaults, evensOut: false });
const plain = (count: number) => upTo(count).map((id) => broker(id));
const total = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);
const sums = ({ brokers, partitions }: ClusterState, key: "sizeBytes" | "bytesInPerSecond"): number[] =>
  brokers.map(({ nodeId }) =>
    total(partitions.filter(({ replicas }) => replicas.includes(nodeId)).map((one) => one[key])),
  );

/** Broker 1 may be lost, drained or cordoned; the last ones may be new. */
function randomCluster(seed: number): ClusterState {
  const random = seededRandom(seed);
  const count = 4 + random.below(8);
  const rackCount = 1 + random.below(4);
  const hostCount = 1 + random.below(3);
  const brokers = upTo(count).map((id) =>
    broker(id, { rack: `r${id % rackCount}`, host: `h${id % (rackCount * hostCount)}` }),
  );
  const fate = [{}, {}, { isDraining: true }, { directories: [directory({ isCordoned: true })] }, null][
    random.below(5)
  ];
  brokers.splice(0, 1, ...(fate === null ? [] : [{ ...brokers[0]!, ...fate }]));
  return { brokers, partitions: randomPartitions(seed, 1 + random.below(150), count - random.below(3)) };
}

describe("on random clusters", () => {
  test("replicas are complete, apart and off drained brokers, and a second plan is empty", () => {
    for (const seed of seeds) {
      const state = randomCluster(seed);
      const { moves } = plan(state);
      const after = moved(state, moves);
      const staying = state.brokers.filter(({ isDraining }) => !isDraining);
      const open = staying.filter(({ directories }) => !directories[0]!.isCordoned);
      const wrong = after.partitions.filter(({ replicas }, at) => {
        const own = staying.filter(({ nodeId }) => replicas.includes(nodeId));
        const count = (some: BrokerState[], place: "rack" | "host") => new Set(some.map((one) => one[place])).size;
        const isApart = (place: "rack" | "host") => count(own, place) >= Math.min(own.length, count(open, place));
        return own.length !== state.partitions[at]!.replicas.length || !isApart("rack") || !isApart("host");
      });
      const intruders = moves.flatMap(addedBy).filter((id) => !open.some(({ nodeId }) => nodeId === id));
      expect({ seed, wrong, intruders, again: plan(after).moves }).toEqual({
        seed,
        wrong: [],
        intruders: [],
        again: [],
      });
      expect(JSON.stringify(plan(state).moves)).toBe(JSON.stringify(moves));
    }
  });

  test("a new broker gets its share of bytes stored and bytes in, for little more than the least copying", () => {
    for (const seed of seeds) {
      const state = { brokers: plain(4), partitions: randomPartitions(seed, 60 + (seed % 150), 3) };
      const { moves } = plan(state);
      const after = moved(state, moves);
      for (const values of [sums(after, "sizeBytes"), sums(after, "bytesInPerSecond")])
        expect((4 * Math.max(...values)) / total(values), `seed ${seed}`).toBeLessThanOrEqual(1.15);
      expect(total(moves.map(({ bytes }) => bytes)) / sums(after, "sizeBytes")[3]!).toBeLessThanOrEqual(1.2);
    }
  });

  test("nothing moves while every rate varies by 20 % from one read to the next", () => {
    for (const seed of seeds) {
      const random = seededRandom(seed);
      const { brokers, partitions } = moved(randomCluster(seed), plan(randomCluster(seed)).moves);
      const varied = partitions.map((one) => {
        const rates = new PartitionRates({ atMs: 0, leader: 1, sizeBytes: 0, endOffset: 0, recordsRead: 0 });
        for (const step of upTo(60)) {
          const bytes = 10 * one.bytesInPerSecond * (0.8 + 0.4 * random.fraction());
          const sizeBytes = rates.last.sizeBytes + bytes;
          rates.add(
            { atMs: step * 10_000, leader: 1, sizeBytes, endOffset: sizeBytes, recordsRead: 2 * bytes },
            300_000,
          );
        }
        return { ...one, bytesInPerSecond: rates.bytesInPerSecond, bytesOutPerSecond: rates.bytesOutPerSecond };
      });
      const { settled } = plan({ brokers, partitions });
      const reasons = (some: PartitionState[]) =>
        planMoves({ brokers, partitions: some }, { ...planDefaults, settled }).moves.map(({ reason }) => reason);
      expect(reasons(varied), `seed ${seed}`).toEqual([]);
    }
  });
});

describe("lost replicas", () => {
  const down = (id: number, fencedMs = 900_000, rack: string | null = null) => broker(id, { fencedMs, rack });

  test("are replaced after broker.down.ms, those with the fewest in sync first", () => {
    const partitions = [partition(0, [1, 2, 5], { isr: [1, 2] }), partition(1, [1, 9, 5], { isr: [1] })];
    const changes = (fencedMs: number) =>
      safety([...plain(4), down(5, fencedMs)], ...partitions).moves.map((one) => [one.partition, addedBy(one).length]);
    expect(changes(899_999)).toEqual([[1, 1]]);
    expect(changes(900_000)).toEqual([
      [1, 2],
      [0, 1],
    ]);
  });

  test("wait for the operator if a third of the brokers or a rack is fenced", () => {
    const one = partition(0, [1, 4, 5], { isr: [1] });
    const many = safety([...plain(3), down(4), down(5)], one);
    expect([many.moves, many.obstacles[0]!.reason]).toEqual([[], expect.stringMatching(/^2 of 5 brokers are fenced/)]);
    const rack = safety([...plain(3), broker(6), down(4, 1e6, "c"), down(5, 1e6, "c")], one);
    expect([rack.moves, rack.obstacles[0]!.reason]).toEqual([[], expect.stringMatching(/^all of rack c/)]);
    expect(safety([...plain(3), { ...down(4), isDraining: true }, down(5)], one).moves[0]!.replicas).not.toContain(4);
  });

  test("are only reported if there is nothing to copy from, or nowhere to copy to", () => {
    const { moves, obstacles } = safety(
      plain(2),
      partition(0, [9], { leader: -1 }),
      partition(1, [1, 8, 9], { isr: [1] }),
    );
    expect(moves).toEqual([]);
    expect(obstacles.map(({ reason }) => reason)).toEqual([
      "t-0 has no leader to copy from; start one of its brokers (9)",
      "t-1 needs 3 brokers, and 2 would remain",
    ]);
  });

  test("include those in a failed directory, and avoid a target that has failed", () => {
    const one = partition(0, [1, 2], { isr: [1], offlineReplicas: [2], paths: ["/a", null], avoided: [3] });
    expect(safety(plain(4), one).moves).toMatchObject([{ replicas: [1, 4], rule: "replace" }]);
  });
});

test("a drain hands over the leadership first, and copies each byte of the broker once", () => {
  const state = { brokers: [...plain(4), broker(5, { isDraining: true })], partitions: randomPartitions(1, 60, 5) };
  expect(moved(state, planHandovers(state)).partitions.filter(({ leader }) => leader === 5)).toEqual([]);
  const { moves } = safety(state.brokers, ...state.partitions);
  expect(total(moves.map(({ bytes }) => bytes))).toBe(sums(state, "sizeBytes")[4]);
});

test("a full volume is relieved within its broker first, and never into itself", () => {
  const disk = (path: string, free: number) =>
    directory({ path, totalBytes: 100 * gigabyte, usableBytes: free * gigabyte });
  const partitions = upTo(20).map((index) => partition(index, [1]));
  const on = (id: number, host: string, ...directories: ReturnType<typeof disk>[]) => broker(id, { host, directories });
  const { moves } = safety([on(1, "x", disk("/a", 15), disk("/b", 25)), on(2, "y", disk("/a", 90))], ...partitions);
  const places = moves.map(({ directories, replicas }) => directories[0]?.path ?? replicas[0]);
  expect(places).toEqual(["/b", "/b", "/b", 2, 2, 2, 2]);
  const shared = safety([on(1, "x", disk("/a", 15)), on(2, "x", disk("/a", 15))], ...partitions);
  expect([shared.moves, shared.obstacles[0]!.reason]).toEqual([[], expect.stringMatching(/85 % full/)]);
});

test("a hot partition is reported and stays, and others leave its broker", () => {
  const partitions = upTo(12).map((index) =>
    partition(index, [1 + (index % 3)], { bytesInPerSecond: index === 3 ? 2e7 : 2e6 }),
  );
  const state = { brokers: plain(3), partitions };
  const { moves, obstacles } = plan(state);
  expect(moves.map((one) => one.partition)).toEqual([6, 9, 12]);
  expect(obstacles[0]!.reason).toMatch(/^t-3 is hot/);
});

test("each topic is spread, a controller's core gets half a share, and leaders go to their racks", () => {
  const partitions = upTo(36).map((index) => partition(index, [1], { topic: `t${Math.ceil(index / 12)}` }));
  const { moves } = plan({ brokers: [broker(1), broker(2, { share: 0.5 })], partitions });
  expect(["t1", "t2", "t3"].map((name) => moves.filter(({ topic }) => topic === name).length)).toEqual([4, 4, 4]);
  const brokers = [broker(1, { rack: "a" }), broker(2, { rack: "b" })];
  const led = plan({ brokers, partitions: upTo(4).map((index) => partition(index, [1, 2], { leaderRacks: ["b"] })) });
  expect(led.moves.map(({ bytes, replicas }) => [replicas[0], bytes])).toEqual(upTo(4).map(() => [2, 0]));
});

test.each([{ freedom: "resting" }, { freedom: "excluded" }, { freedom: "moving" }, { isr: [1] }] as const)(
  "partitions with %o are not evened out",
  (state) => {
    const count = (more: object) =>
      plan({ brokers: plain(3), partitions: upTo(6).map((at) => partition(at, [1, 2], more)) }).moves.length;
    expect([count({}) > 0, count(state)]).toEqual([true, 0]);
  },
);

test("a settled cluster is evened out again when its load has really changed", () => {
  const cluster = (factor: number) => ({
    brokers: plain(2),
    partitions: upTo(40).map((at) => partition(at, [1 + (at % 2)], { bytesInPerSecond: at % 2 ? 1e6 : factor * 1e6 })),
  });
  const { settled } = plan(cluster(1));
  expect(planMoves(cluster(1.4), { ...planDefaults, settled }).moves[0]).toMatchObject({ rule: "load", replicas: [2] });
});
