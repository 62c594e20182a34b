// Tests that many groups share requests, and that only those with a passing error are asked about again.
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { ClusterClient } from "../connection/cluster-client.ts";
import { AdminCalls } from "./calls.ts";
import { askCoordinators, outcomesOf } from "./group-batches.ts";

/** `coordinatorOf` is called for each lookup of a group. No request leaves the process. */
function callsWith(coordinatorOf: (groupId: string) => number) {
  const options = { bootstrapServers: "127.0.0.1:1", retryBackoffMs: 1 };
  const cluster = new ClusterClient(options, { allowAutoTopicCreation: false, topicIdleMsMax: 1 });
  onTestFinished(() => cluster.close());
  cluster.metadata.brokers = new Map([1, 2].map((nodeId) => [nodeId, { nodeId } as never]));
  const lookUps = vi.spyOn(cluster, "requestAny").mockImplementation(async (_, body) => {
    const keys = (body as { coordinatorKeys: string[] }).coordinatorKeys;
    return { coordinators: keys.map((key) => ({ key, errorCode: 0, nodeId: coordinatorOf(key) })) } as never;
  });
  return { calls: new AdminCalls(cluster), lookUps };
}

test("each coordinator gets one request, and a group that has moved is asked about at its new one", async () => {
  const places = [1, 2];
  const { calls, lookUps } = callsWith((groupId) =>
    groupId === "moved" ? places.shift()! : groupId === "far" ? 2 : 1,
  );
  const requests: string[] = [];
  const codeOf = (groupId: string, nodeId: number): number => {
    if (groupId === "denied") return ErrorCode.GROUP_AUTHORIZATION_FAILED;
    return groupId === "moved" && nodeId === 1 ? ErrorCode.NOT_COORDINATOR : ErrorCode.NONE;
  };
  const ask = (ids: readonly string[]) =>
    askCoordinators(calls, ids, {}, async ({ groupIds, nodeId }) => {
      requests.push(`${nodeId}: ${groupIds.join()}`);
      const parts = groupIds.map((groupId) => ({ groupId, errorCode: codeOf(groupId, nodeId) }));
      return outcomesOf(parts.reverse(), "group", () => nodeId);
    });
  const outcomes = await ask(["near", "far", "moved", "denied", "near"]);
  expect(outcomes).toMatchObject([1, 2, 2, { code: "GROUP_AUTHORIZATION_FAILED" }, 1]);
  expect(requests).toEqual(["1: near,moved,denied", "2: far", "2: moved"]);
  expect(await ask(["near", "far"])).toEqual([1, 2]);
  expect(lookUps).toHaveBeenCalledTimes(2);
});
