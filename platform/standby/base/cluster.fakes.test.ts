import { KafkaError } from "@blumfeld/client";
import { uuidZero } from "@blumfeld/core/base";
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { appendCopies } from "../copy/index.ts";
import { outage, withFakes } from "../test-support/fake-cluster.ts";
import { partitionsOf } from "./cluster.ts";

test(
  "requests go to the leader once, with its epoch, and with bounds on their time and size",
  withFakes(async ({ source }) => {
    source.write("a", 3).epoch = 4;
    const request = vi.spyOn(source.admin, "request");
    const item = { topic: "a", partition: 0, topicId: source.stored.get("a")!.id, offset: 1, bytesMax: 9 };
    expect([source.isStale, (await source.offsets([item], "end")).get(item)]).toMatchObject([
      true,
      { message: expect.stringContaining("east:1"), code: "LEADER_NOT_AVAILABLE" },
    ]);
    await source.refresh();
    for (const spec of ["start", "end", "stable"] as const) await source.offsets([item], spec);
    for (const topicId of [item.topicId, uuidZero])
      expect([...(await source.fetch([{ ...item, topicId }])).values()]).toMatchObject([
        { leaderEpoch: 4, records: { length: 138 } },
      ]);
    expect(request.mock.calls.map((call) => JSON.stringify(call))).toMatchInlineSnapshot(`
  [
    "["any",3,{"topics":null,"allowAutoTopicCreation":false},{"timeoutMs":500}]",
    "[{"nodeId":0},2,{"replicaId":-1,"isolationLevel":0,"topics":[{"name":"a","partitions":[{"partitionIndex":0,"currentLeaderEpoch":4,"timestamp":-2}]}],"timeoutMs":5000},{"isSentOnce":true,"timeoutMs":5000}]",
    "[{"nodeId":0},2,{"replicaId":-1,"isolationLevel":0,"topics":[{"name":"a","partitions":[{"partitionIndex":0,"currentLeaderEpoch":4,"timestamp":-1}]}],"timeoutMs":5000},{"isSentOnce":true,"timeoutMs":5000}]",
    "[{"nodeId":0},2,{"replicaId":-1,"isolationLevel":1,"topics":[{"name":"a","partitions":[{"partitionIndex":0,"currentLeaderEpoch":4,"timestamp":-1}]}],"timeoutMs":5000},{"isSentOnce":true,"timeoutMs":5000}]",
    "[{"nodeId":0},1,{"maxWaitMs":0,"minBytes":0,"maxBytes":4194304,"topics":[{"topic":"a","topicId":"east1","partitions":[{"partition":0,"currentLeaderEpoch":4,"fetchOffset":1,"partitionMaxBytes":9}]}]},{"isSentOnce":true}]",
    "[{"nodeId":0},1,{"maxWaitMs":0,"minBytes":0,"maxBytes":4194304,"topics":[{"topic":"a","topicId":"AAAAAAAAAAAAAAAAAAAAAA","partitions":[{"partition":0,"currentLeaderEpoch":4,"fetchOffset":1,"partitionMaxBytes":9}]}]},{"isSentOnce":true,"versionMax":12}]",
  ]
`);
    expect([source.isStale, source.nodeIds]).toEqual([false, [0]]);
  }),
);

test(
  "metadata is sorted, and has no topics without a name or partitions",
  withFakes(async ({ source, target }) => {
    const partitions = [1, 0].map((at) => ({
      partitionIndex: at,
      leaderId: at + 5,
      leaderEpoch: 2,
      replicaNodes: Array(3 - at),
    }));
    source.stub({
      request: async () => ({
        clusterId: null,
        brokers: [],
        topics: [
          { name: null, partitions },
          { name: "empty", partitions: [] },
          { name: "a", partitions },
        ],
      }),
    });
    await source.refresh();
    expect([source.id, [...source.topics.values()]]).toMatchObject([
      "",
      [{ name: "a", replicationFactor: 3, partitions: [{ leaderId: 5 }, { leaderId: 6 }] }],
    ]);
    target.id = "north";
    await expect(target.refresh()).rejects.toThrow("west:1: it is now the cluster west, not north");
  }),
);

test(
  "only failed partitions are asked again, until the timeout",
  withFakes(async ({ source, timed }) => {
    source.add("a", { partitions: 2 });
    await source.refresh();
    const asked: number[] = [];
    const retrying = source.retryUntilDone(partitionsOf(source.topics.get("a")!), (left) =>
      source.askLeaders<(typeof left)[number], number>(left, async (_, items, onResult) => {
        asked.push(items.length);
        onResult("a", 0, 0, 1);
        onResult("a", 1, ErrorCode[outage], 1, "why");
      }),
    );
    expect([await timed(retrying), asked, source.isStale]).toEqual([
      [`the cluster at east:1 is not ready: a-1: why (${outage})`, 500],
      [2, 1, 1, 1, 1, 1],
      true,
    ]);
  }),
);

test(
  "each leader is asked only for its own partitions, and each partition gets its own outcome",
  withFakes(async ({ source }) => {
    source.add("a", { partitions: 3 });
    source.write("a", 2, {}, 2).epoch = 5;
    await source.refresh();
    const items = partitionsOf(source.topics.get("a")!).map((one) => ({
      ...one,
      topicId: uuidZero,
      offset: one.partition === 1 ? 9 : 0,
      bytesMax: 1,
      follows: "",
    }));
    Object.assign(source.leaderOf(items[0]!), { leaderId: 1 });
    const request = vi.spyOn(source.admin, "request");
    for (const ends of [await source.offsets(items, "end"), await appendCopies(source, items)])
      expect([...ends.values()]).toEqual([0, 0, 2]);
    expect([...(await source.fetch(items)).values()]).toMatchObject([
      { leaderEpoch: 0 },
      { code: "OFFSET_OUT_OF_RANGE" },
      { leaderEpoch: 5 },
    ]);
    expect(request.mock.calls.map((call) => JSON.stringify(call).match(/currentLeaderEpoch|follows/g)?.length)).toEqual(
      [1, 2, 1, 2, 1, 2],
    );
    request.mockRejectedValueOnce(new KafkaError({ code: "CLIENT_INVALID_ARGUMENT", message: "", retriable: false }));
    expect([(await source.fetch(items)).get(items[0]!), source.isStale]).toMatchObject([
      { code: "LEADER_NOT_AVAILABLE", message: expect.stringContaining("east:1") },
      true,
    ]);
    request.mockResolvedValueOnce({
      errorCode: 0,
      responses: [
        { topic: "a", partitions: [0, 7].map((partitionIndex) => ({ partitionIndex, errorCode: 0, records: null })) },
      ],
    } as never);
    expect([...(await source.fetch(items.slice(0, 1))).values()]).toMatchObject([{ records: { length: 0 } }]);
  }),
);

test(
  "a partition without a leader is looked up again, and the error of a whole fetch is its own",
  withFakes(async ({ source }) => {
    source.write("a", 3);
    const item = { topic: "a", partition: 0, topicId: uuidZero, offset: 0, bytesMax: 1 };
    expect(source.leaderOf(item)).toEqual({ leaderId: -1, leaderEpoch: -1 });
    expect((await source.allOffsets([item], "end")).get(item)).toBe(3);
    source.stub({ request: async () => ({ errorCode: ErrorCode[outage], responses: [] }) });
    expect((await source.fetch([item])).get(item)).toMatchObject({
      code: outage,
      message: expect.stringContaining("Fetch: the request did not finish"),
    });
  }),
);
