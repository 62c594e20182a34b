// What the balancer does to a cluster: cordons, throttles and reassignments, and what it leaves alone.
import { describe, expect, test } from "vitest";
import { gigabyte, kafkaError, MemoryCluster, moveOf } from "../test-support/index.ts";
import { Reassignments, setCordon, type ThrottledMove, Throttles } from "./index.ts";

function setUp() {
  const cluster = new MemoryCluster(4);
  cluster.addTopic("t", [1, 2], [2, 1], [1, 2]);
  for (const broker of cluster.brokers.values()) broker.paths = ["/a", "/b", "/c"];
  return cluster;
}

describe("a cordon", () => {
  test("changes only the directory that is named", async () => {
    const cluster = setUp();
    const after = async (path: string | null, isOn: boolean) => {
      expect(await setCordon(cluster.admin, 1, path, isOn)).toBe(true);
      return Object.fromEntries(cluster.configs)["1 cordoned.log.dirs"];
    };
    expect([await after("/a", true), await after("/c", true)]).toEqual(["/a", "/a,/c"]);
    expect([await after("/a", false), await after("/c", false)]).toEqual(["/c", undefined]);
    expect([await after(null, true), await after("/b", false)]).toEqual(["*", "/a,/c"]);
    expect(await after(null, false)).toBeUndefined();
  });

  test("is not set on an old cluster, in a dry run, or if the broker refuses", async () => {
    const cluster = setUp();
    expect(await setCordon(cluster.admin, 1, null, true, { validateOnly: true })).toBe(true);
    cluster.refusals.set("alter 1", kafkaError("INVALID_CONFIG"));
    await expect(setCordon(cluster.admin, 1, null, true)).rejects.toThrow("INVALID_CONFIG");
    cluster.metadataLevel = 29;
    expect([await setCordon(cluster.admin, 2, null, true), cluster.configs.size]).toEqual([false, 0]);
  });

  test("stays if the broker does not describe its directories, and a failed directory is no obstacle", async () => {
    const cluster = setUp();
    cluster.broker(1).failedPaths = ["/d"];
    await setCordon(cluster.admin, 1, "/a", true);
    cluster.before.describeLogDirs = () => {
      cluster.broker(1).error = kafkaError("REQUEST_TIMED_OUT");
    };
    cluster.before.alterConfigs = () => {
      cluster.broker(1).error = null;
    };
    await expect(setCordon(cluster.admin, 1, "/b", true)).rejects.toThrow("REQUEST_TIMED_OUT");
    expect(cluster.configs.get("1 cordoned.log.dirs")).toBe("/a");
    await setCordon(cluster.admin, 1, null, true);
    expect(cluster.configs.get("1 cordoned.log.dirs")).toBe("*");
  });
});

describe("throttles", () => {
  const leaders = "t leader.replication.throttled.replicas";
  const followers = "t follower.replication.throttled.replicas";
  const throttled = (...args: Parameters<typeof moveOf>) => ({ ...moveOf(...args), bytesInPerSecond: 1e6 });
  const move = throttled([1, 2], [1, 3]);
  const apply = (cluster: MemoryCluster, moves: ThrottledMove[], topics = ["t"]) =>
    new Throttles(cluster.admin).apply({ moves, bytesPerSecond: 10_050_000, brokerIds: [1, 2, 3, 4], topics });

  test("name only the moving replicas, leave room for what producers write, and are gone afterwards", async () => {
    const cluster = setUp();
    const within = throttled([1, 2], [1, 2], { partition: 2, directories: [{ brokerId: 2, path: "/b" }] });
    const moves = [move, throttled([2, 1], [3, 4], { partition: 1 }), within];
    expect(await apply(cluster, moves, [])).toEqual([]);
    expect(Object.fromEntries(cluster.configs)).toEqual({
      [leaders]: "0:1,0:2,0:2147483647,1:2,1:1,1:2147483647",
      [followers]: "0:3,0:2147483647,1:3,1:4,1:2147483647",
      // Either of them may lead, and then sends t-0 to two followers and t-1 to three.
      "1 leader.replication.throttled.rate": "15074747",
      "2 leader.replication.throttled.rate": "15074747",
      "2 replica.alter.log.dirs.io.max.bytes.per.second": "11074747",
      "3 follower.replication.throttled.rate": "12074747",
      "4 follower.replication.throttled.rate": "11074747",
    });
    await apply(cluster, [move]);
    expect(cluster.configs.get(followers)).toBe("0:3,0:2147483647");
    expect(cluster.configs.get("1 leader.replication.throttled.rate")).toBe("12074747");
    await apply(cluster, [throttled([1, 2], [1, 4])]);
    expect(cluster.configs.get(followers)).toBe("0:4,0:2147483647");
    await apply(cluster, []);
    expect([...cluster.configs]).toEqual([]);
  });

  test("that are right already are not written again", async () => {
    const cluster = setUp();
    cluster.addTopic("idle", [1]);
    await apply(cluster, [move]);
    cluster.before.alterConfigs = (list) => expect(list).toEqual([]);
    await apply(cluster, [move], ["idle"]);
  });

  test("of an operator are neither changed nor removed", async () => {
    const cluster = setUp();
    cluster.configs.set(leaders, "*").set(followers, "0:4, 2:1").set("1 leader.replication.throttled.rate", "5000");
    cluster.staticConfigs.set("3 follower.replication.throttled.rate", "174747");
    const before = new Map(cluster.configs);
    await apply(cluster, [move, throttled([2, 1], [2, 3], { partition: 1 })]);
    expect(Object.fromEntries(cluster.configs)).toEqual({
      ...Object.fromEntries(before),
      [followers]: "0:4,2:1,1:3,1:2147483647",
      "2 leader.replication.throttled.rate": "14074747",
    });
    await apply(cluster, []);
    expect(cluster.configs).toEqual(before.set(followers, "0:4,2:1"));
  });

  test("are looked for in at most 1,000 topics at a time, of which some may be deleted", async () => {
    const cluster = setUp();
    const asked: string[][] = [];
    cluster.before.describeConfigs = (resources) => {
      // The model serves only the first, which keeps the test quick.
      if (resources[0]?.type !== "broker") asked.push(resources.map(({ name }) => name));
      (resources as unknown[]).length = 1;
    };
    const topics = Array.from({ length: 2000 }, (_, at) => `deleted${at}`);
    await apply(cluster, [], topics);
    expect(asked.map(({ length }) => length)).toEqual([1000, 1000]);
    expect(asked.flat().join()).toBe(topics.join());
  });

  test("of a topic that cannot be described are not overwritten", async () => {
    const cluster = setUp();
    cluster.configs.set(followers, "2:1");
    cluster.refusals.set("describe t", kafkaError("REQUEST_TIMED_OUT"));
    cluster.before.alterConfigs = (list) => expect(list).toEqual([]);
    await expect(apply(cluster, [move])).rejects.toThrow("REQUEST_TIMED_OUT");
  });

  test("are set on the others if one broker does not respond, but a missing permission is an error", async () => {
    const cluster = setUp();
    cluster.refusals.set("alter 2", kafkaError("REQUEST_TIMED_OUT"));
    expect(await apply(cluster, [move])).toEqual([2]);
    expect(cluster.configs.has("3 follower.replication.throttled.rate")).toBe(true);
    cluster.refusals.set("alter 2", kafkaError("CLUSTER_AUTHORIZATION_FAILED"));
    await expect(apply(cluster, [move])).rejects.toThrow("CLUSTER_AUTHORIZATION_FAILED");
    cluster.refusals.set("alter 2", new Error("bug") as never);
    await expect(apply(cluster, [move])).rejects.toThrow("bug");
  });
});

describe("reassignments", () => {
  const into = (brokerId: number, path: string) => ({ brokerId, path });
  const logsOf = (cluster: MemoryCluster, name: string) =>
    cluster.partition(name).logs.map(({ brokerId, path }) => `${brokerId}${path}`);

  test("put new replicas into their directories, and one that is refused holds up no other", async () => {
    const cluster = setUp();
    cluster.refusals.set("reassign t-2", kafkaError("POLICY_VIOLATION"));
    const moves = [
      moveOf([1, 2], [1, 3], { directories: [into(3, "/b"), into(1, "/c")] }),
      moveOf([2, 1], [2, 3], { partition: 1, directories: [into(3, "/none")] }),
      moveOf([1, 2], [1, 4], { partition: 2 }),
    ];
    const refused = await new Reassignments(cluster.admin).start(moves, {});
    expect([...refused].map(([name, { code }]) => `${name} ${code}`)).toEqual([
      "t-1 LOG_DIR_NOT_FOUND",
      "t-2 POLICY_VIOLATION",
    ]);
    cluster.completeMoves();
    expect(["t-0", "t-1"].map((name) => logsOf(cluster, name).join())).toEqual(["1/c,3/b", "2/a,1/a"]);
  });

  test.each([
    [kafkaError("UNSUPPORTED_VERSION"), true],
    [kafkaError("REQUEST_TIMED_OUT"), false],
    [Object.assign(new Error("bug"), { code: "UNSUPPORTED_VERSION" }), false],
  ])("are repeated without the check of the replication factor after %s: %s", async (error, isRepeated) => {
    const cluster = setUp();
    cluster.before.alterReassignments = (_, { keepsReplicationFactor }) => {
      if (keepsReplicationFactor) throw error;
    };
    const started = new Reassignments(cluster.admin).start([moveOf([1, 2], [1, 3])], { keepsReplicationFactor: true });
    expect(await started.catch((reason) => reason)).toEqual(isRepeated ? new Map() : error);
    expect(cluster.partition("t-0").reassignment !== null).toBe(isRepeated);
  });

  test("are followed by the bytes of the new copies alone", async () => {
    const cluster = setUp();
    const reassignments = new Reassignments(cluster.admin);
    const moves = [
      moveOf([1, 2], [1, 3], { directories: [into(3, "/b")] }),
      moveOf([2, 1], [2, 1], { partition: 1, directories: [into(1, "/b"), into(2, "/b")] }),
      moveOf([1, 2], [1, 4], { partition: 2 }),
    ];
    const states = async () =>
      (await reassignments.states(moves)).map(
        ({ copiedBytes, directories, partition, reassignedTo }) =>
          `${partition?.replicas} to ${reassignedTo} ${directories} ${copiedBytes}`,
      );
    expect(await states()).toEqual(["1,2 to null arrived 0", "2,1 to null absent 0", "1,2 to null arrived 0"]);
    await reassignments.start(moves, {});
    cluster.produce("t-0", 1, 5);
    cluster.produce("t-1", 1, 6);
    cluster.produce("t-2", 1, 7);
    cluster.partition("t-1").logs.at(-1)!.sizeBytes = 20;
    expect(await states()).toEqual(["1,3,2 to 1,3 arrived 5", "2,1 to null copying 26", "1,4,2 to 1,4 arrived 7"]);
    cluster.completeMoves();
    expect((await states())[1]).toBe(`2,1 to null arrived ${2 * (gigabyte + 6)}`);
    cluster.fence(1);
    expect((await states())[1]).toBe(`2,1 to null absent ${gigabyte + 6}`);
  });

  test("of a deleted topic have no partition, but another error is not taken for a deletion", async () => {
    const cluster = setUp();
    const states = () => new Reassignments(cluster.admin).states([moveOf([1], [2], { topic: "gone" })]);
    expect(await states()).toMatchObject([{ partition: null }]);
    expect(cluster.count("describeLogDirs")).toBe(0);
    cluster.refusals.set("describe gone", kafkaError("TOPIC_AUTHORIZATION_FAILED"));
    await expect(states()).rejects.toThrow("TOPIC_AUTHORIZATION_FAILED");
  });

  test("are cancelled so that every replica stays where it was", async () => {
    const cluster = setUp();
    const reassignments = new Reassignments(cluster.admin);
    const moves = [moveOf([1, 2], [1, 3]), moveOf([2, 1], [2, 1], { partition: 1, directories: [into(1, "/b")] })];
    await reassignments.start([...moves, moveOf([1, 2], [1, 2], { directories: [into(1, "/c")] })].toReversed(), {});
    cluster.before.moveReplicas = (list) => expect(list).toMatchObject([{ partition: 1, ...into(1, "/a") }]);
    await reassignments.cancel(moves);
    // The move of t-0 within broker 1 is not among those that were cancelled.
    expect(["t-0", "t-1"].map((name) => logsOf(cluster, name).join())).toEqual(["1/a,2/a,1/c", "2/a,1/a"]);
    cluster.refusals.set("reassign t-1", kafkaError("INVALID_REPLICA_ASSIGNMENT"));
    await expect(reassignments.cancel(moves)).rejects.toThrow("INVALID_REPLICA_ASSIGNMENT");
  });

  test("cause no request if there are none", async () => {
    const cluster = setUp();
    const reassignments = new Reassignments(cluster.admin);
    await Promise.all([reassignments.states([]), reassignments.cancel([]), reassignments.elect([])]);
    expect(cluster.requests).toEqual([]);
  });
});
