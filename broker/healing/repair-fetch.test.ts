import { DiskError } from "@blumfeld/core/base";
import { ErrorCode } from "@blumfeld/core/protocol";
import { fileOf, pairBytes, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test, vi } from "vitest";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import { answerRepairFetch } from "./repair-fetch.ts";

async function serving() {
  const replica = await TestReplica.filled();
  const partition = { topicId: "id", log: replica.log, fetchProblem: vi.fn((): number => ErrorCode.NONE) };
  const parts = {
    authorizer: { authorize: vi.fn(() => true) },
    metadata: { image: { topics: { byId: new Map([["id", { name: "t" }]]) } } },
    partitions: new Map([["t", partition]]),
    logger: quietLogger,
  };
  const fetch = async (fetchOffset: number, repairEndOffset: number) => {
    const topics = [{ topicId: "id", partitions: [{ partition: 0, currentLeaderEpoch: 4, fetchOffset }] }];
    const response = await answerRepairFetch(
      parts as never,
      { topics, repairEndOffset } as never,
      { exempt() {} } as never,
    );
    return response.responses![0]!.partitions![0]!;
  };
  return { ...parts, fetch, partition, replica };
}

test.each([
  [0, 8, 0, 1],
  [2, 8, 4, 2],
  [2, 4, 4, 0],
  [24, 30, 30, 0],
])("with unknown damage at 2, a fetch from %i to %i gets from %i on %i batches", async (from, end, start, count) => {
  const { fetch, replica } = await serving();
  replica.flip(fileOf(0), pairBytes + 70);
  expect(await fetch(from, end)).toMatchObject({
    errorCode: ErrorCode.NONE,
    soundStartOffset: start,
    records: expect.objectContaining({ length: count * pairBytes }),
    removals: { endOffset: 0 },
  });
});

test("a flipped leader epoch is corrected before it is sent", async () => {
  const { fetch, replica } = await serving();
  const sound = await fetch(0, 8);
  replica.flip(fileOf(0), pairBytes + 14);
  expect(await fetch(0, 8)).toEqual(sound);
});

test("a replica that cannot vouch for its log responds with an error", async () => {
  const { fetch, partition, replica } = await serving();
  const errorCode = async () => (await fetch(0, 8)).errorCode;
  const fenced = ErrorCode.FENCED_LEADER_EPOCH;
  partition.fetchProblem.mockReturnValueOnce(fenced).mockReturnValueOnce(ErrorCode.NONE).mockReturnValueOnce(fenced);
  expect([await errorCode(), await errorCode()]).toEqual([fenced, fenced]);
  expect(partition.fetchProblem.mock.calls).toEqual(Array(3).fill([4, false]));
  vi.spyOn(partition.log, "read").mockImplementationOnce(() => {
    throw new DiskError("EMFILE", "file", "open");
  });
  expect(await errorCode()).toBe(ErrorCode.KAFKA_STORAGE_ERROR);
  await replica.restart("stop");
  expect(await errorCode()).toBe(ErrorCode.KAFKA_STORAGE_ERROR);
  partition.topicId = "earlier";
  expect(await errorCode()).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test("a fetch needs a broker's right, and learns how far the log is compacted", async () => {
  const { authorizer, fetch, partition } = await serving();
  Object.assign(partition.log.forCleaner, { cleanedOffset: 8 });
  expect(await fetch(0, 8)).toMatchObject({ partitionIndex: 0, removals: { endOffset: 8, isLeaderDamaged: false } });
  partition.log.forCleaner.removals.raiseTo(9);
  expect(await fetch(0, 8)).toMatchObject({ removals: { endOffset: 9 } });
  const right = [AclOperation.ClusterAction, ResourceType.Cluster, clusterResourceName];
  expect(authorizer.authorize.mock.calls).toEqual(Array(2).fill([expect.anything(), ...right]));
});
