// Which topics of a share group a user sees, and in which order their partitions come.
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { createDescribeShareGroupOffsetsHandler } from "./90-describe-share-group-offsets.ts";

async function described(allowed: string[], topics: object[] | null) {
  const names = ["orders", "wages"];
  const initialized = new Map(names.map((name) => [`id-${name}`, { name, partitions: new Set([2, 10, 0]) }]));
  const read = async () => ({ errorCode: ErrorCode.NONE, state: { startOffset: 5n, batches: [] } });
  const parts = {
    authorizer: {
      authorize: (_origin: unknown, _operation: unknown, _type: unknown, name: string) => allowed.includes(name),
    },
    coordinators: { groups: { config: { isShareProtocolEnabled: true } }, shares: { anywhere: { read } } },
    metadata: { image: { topics: new Map(names.map((name) => [name, { id: `id-${name}` }])) } },
    shareStates: { known: async () => ({ errorCode: ErrorCode.NONE, group: { initialized } }) },
  };
  const request = { groups: [{ groupId: "workers", topics, withDeliveries: true }] };
  return createDescribeShareGroupOffsetsHandler(parts as never)(request as never, {} as never);
}

test("a request for all topics gets those that the user may describe, with ascending partitions", async () => {
  const partitions = [0, 2, 10].map((partitionIndex) => ({ partitionIndex, startOffset: 5n }));
  expect(await described(["workers", "orders"], null)).toMatchObject({
    groups: [{ topics: [{ topicName: "orders", partitions }] }],
  });
});

test("a named topic that the user may not describe has an error and no offset", async () => {
  const partitions = [{ startOffset: -1n, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED }];
  expect(await described(["workers"], [{ topicName: "wages", partitions: [0] }])).toMatchObject({
    groups: [{ topics: [{ partitions }] }],
  });
});
