import { ErrorCode } from "@blumfeld/core/protocol";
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
  expect(look({}).request.mock.calls[0]![1]).toMatchObject({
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
