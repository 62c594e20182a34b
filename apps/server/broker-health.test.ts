// Tests which troubles a broker reports to the controller, and which its health pages name.
import type { Uuid } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { BrokerHealth, type BrokerHealthParts } from "./broker-health.ts";

function setUp() {
  const state = { nowMs: 0, full: [] as string[], waitedMs: new Map<string, number>(), unreachable: [] as number[] };
  const node = {
    isWithoutController: false,
    hasStaleMetadata: false,
    cutOffFrom: [] as number[],
    settings: new Map([["broker.session.timeout.ms", 9000]]),
  };
  const ranges: { state: string }[] = [];
  const repairs = { unfit: [] as object[], ranges: () => ranges };
  const parts = {
    healing: { repairs },
    partitions: { writeTurn: { waitedMs: (path: string) => state.waitedMs.get(path) ?? 0 } },
    logManager: { isRefusingProducers: (path: string) => state.full.includes(path) },
    replication: { unreachableLeaders: { ids: state.unreachable } },
  };
  const health = new BrokerHealth({
    node,
    broker: { parts },
    directories: ["a", "b"].map((name) => ({ path: `/${name}`, directoryId: name as Uuid })),
    clock: { monotonicMs: () => state.nowMs },
  } as unknown as BrokerHealthParts);
  const sickAt = (nowMs: number) => {
    state.nowMs = nowMs;
    return health.report().sickDirectories;
  };
  return {
    health,
    node,
    sickAt,
    state,
    repairs,
    texts: () => health.troubles().map(({ kind, text }) => `${kind}: ${text}`),
  };
}

test("a healthy broker has nothing to say, and one that cannot reach others is not sick itself", () => {
  const { health, state, texts } = setUp();
  expect(health.report()).toEqual({ sickDirectories: [], unreachableBrokers: [], damagedReplicas: [] });
  state.unreachable.push(4);
  expect([health.report(), texts()]).toEqual([
    { sickDirectories: [], unreachableBrokers: [4], damagedReplicas: [] },
    [],
  ]);
});

test("a disk is sick when it has been full for 3 s without a break", () => {
  const { sickAt, state, texts } = setUp();
  state.full = ["/b"];
  expect([sickAt(1000), sickAt(3999), sickAt(4000)]).toEqual([[], [], ["b"]]);
  expect(texts()).toEqual(["full disk: /b is full and refuses producers"]);
  state.full = [];
  expect(sickAt(5000)).toEqual([]);
  state.full = ["/b"];
  expect([sickAt(6000), sickAt(9000)]).toEqual([[], ["b"]]);
});

test("a disk hangs when a write has not ended for a session", () => {
  const { sickAt, state, texts } = setUp();
  state.waitedMs.set("/a", 9000).set("/b", 8999);
  expect([sickAt(0), texts()]).toEqual([["a"], ["hung disk: a write to /a has not ended for 9 s"]]);
});

test("stale metadata makes every directory sick", () => {
  const { node, sickAt, texts } = setUp();
  node.hasStaleMetadata = true;
  expect(sickAt(0)).toEqual(["a", "b"]);
  expect(texts()).toEqual(["stale metadata: this broker's metadata has been behind the controller's for a session"]);
});

test("the pages name a lost controller, and the brokers that cannot reach this one", () => {
  const { node, texts } = setUp();
  Object.assign(node, { isWithoutController: true, cutOffFrom: [2] });
  expect(texts()).toEqual([expect.stringContaining("no controller: "), "unreachable: broker 2 cannot reach this one"]);
  node.cutOffFrom = [2, 3];
  expect(texts()[1]).toBe("unreachable: the brokers 2, 3 cannot reach this one");
});

test.each([
  ["repairing", "repair"],
  ["waiting", "damage"],
  ["lost", "damage"],
])("a replica with a range that is %s is reported, as a trouble of the kind %s", (state, kind) => {
  const { health, repairs } = setUp();
  repairs.unfit.push({ topicId: "id", index: 3 });
  repairs.ranges().push({ state });
  expect(health.report().damagedReplicas).toEqual([{ topicId: "id", partitionId: 3 }]);
  expect(health.troubles()).toMatchObject([{ kind }]);
});
