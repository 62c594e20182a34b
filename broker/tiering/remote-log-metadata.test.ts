import { uuidZero } from "@blumfeld/core/base";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { remoteLogMetadataTopic } from "@blumfeld/core/tiering";
import { expect, test, vi } from "vitest";
import { RemoteLogMetadata, type RemoteLogMetadataParts } from "./remote-log-metadata.ts";

/** Lets broker 1 look at a topic with one partition. Broker 3 of four is fenced. */
function look(partition: object, errorCode: number = ErrorCode.NONE) {
  const partitions = [{ leader: 1, replicas: [1, 2], addingReplicas: [], ...partition }];
  const brokers = new Map([1, 2, 3, 4].map((id) => [id, { id, rack: null, fenced: id === 3 }]));
  const responses = [{ partitions: [{ errorCode, errorMessage: "no room" }] }];
  const request = vi.fn(async (_key: number, _request: unknown) => ({ errorCode: ErrorCode.NONE, responses }));
  const warn = vi.fn();
  const parts = {
    image: () => ({ brokers, topics: new Map([[remoteLogMetadataTopic, { partitions }]]) }),
    settings: { get: (name: string) => (name === "node.id" ? 1 : ""), textOfUnknown: () => undefined },
    channel: { request },
    logger: { warn },
  };
  new RemoteLogMetadata(parts as unknown as RemoteLogMetadataParts).look();
  return { request, warn };
}

test("the topic gets its missing replica on a running broker", () => {
  const [key, request] = look({}).request.mock.calls[0]!;
  expect(key).toBe(ApiKey.AlterPartitionReassignments);
  expect(request).toMatchObject({
    topics: [{ name: remoteLogMetadataTopic, partitions: [{ partitionIndex: 0, replicas: [1, 2, 4] }] }],
    allowReplicationFactorChange: true,
  });
});

test.each([{ leader: 2 }, { addingReplicas: [2] }, { replicas: [1, 2, 3] }])(
  "nothing is asked for with %o",
  (facts) => {
    expect(look(facts).request).not.toHaveBeenCalled();
  },
);

test("a refusal is logged", async () => {
  const { warn } = look({}, ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  await expect.poll(() => warn.mock.calls[0]?.[1]).toContain("no room");
});

test.each<[number, Record<string, string>, number, number, string]>([
  [1, {}, 1, 50, "-1"],
  [4, {}, 3, 50, "-1"],
  [4, { "replication.factor": "2", "num.partitions": "5", "retention.ms": "9000" }, 2, 5, "9000"],
])(
  "with %i brokers and %j, the new topic has %i replicas",
  (brokerCount, given, replicationFactor, numPartitions, value) => {
    const request = vi.fn(async (_key: number, _request: unknown) => ({ topics: [] }));
    const parts = {
      image: () => ({ brokers: { size: brokerCount }, topics: new Map() }),
      settings: {
        get: (name: string) => (name === "remote.log.metadata.manager.impl.prefix" ? "own." : ""),
        textOfUnknown: (name: string) => given[name.replace("own.remote.log.metadata.topic.", "")],
      },
      channel: { request },
    };
    new RemoteLogMetadata(parts as unknown as RemoteLogMetadataParts).segmentsOf(uuidZero, 0);
    const configs = expect.arrayContaining([{ name: "retention.ms", value }]);
    expect(request.mock.calls[0]![1]).toMatchObject({ topics: [{ numPartitions, replicationFactor, configs }] });
  },
);
