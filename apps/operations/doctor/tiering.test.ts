// Tests what the doctor says about a broker that does not tell how its tiering does.
import type { Admin } from "@blumfeld/client";
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { checkTiering } from "./tiering.ts";

function adminWith(errorCode: number): Admin {
  const describeCluster = async () => ({ nodes: [{ nodeId: 7 }] });
  return { describeCluster, request: async () => ({ errorCode, bucketPlace: null }) } as unknown as Admin;
}

test("a user who may not ask is told that the bucket was not checked", async () => {
  const findings = await checkTiering(adminWith(ErrorCode.CLUSTER_AUTHORIZATION_FAILED), { sampleMs: 0 }, true);
  expect(findings).toMatchObject([
    { level: "warning", text: expect.stringContaining("not checked on broker 7: CLUSTER_AUTHORIZATION_FAILED") },
  ]);
});

test("a cluster without a bucket gets no finding", async () => {
  expect(await checkTiering(adminWith(ErrorCode.NONE), { sampleMs: 0 }, true)).toEqual([]);
});
