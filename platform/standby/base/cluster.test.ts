import { uuidZero } from "@blumfeld/core/base";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { inLab } from "../test-support/lab.ts";
import { intercept } from "../test-support/programs.ts";
import { Cluster, errorWithCode } from "./cluster.ts";

const orders = { topic: "orders", partition: 0 };

test("each partition gets a result or an error, and only transient errors are retried", () =>
  inLab(async (lab) => {
    await lab.produce("orders", ["a", "b"]);
    const cluster = new Cluster({ ...lab.source.options, apiTimeoutMs: 500 });
    expect([cluster.isStale, cluster.leaderOf(orders)]).toEqual([true, { leaderId: -1, leaderEpoch: -1 }]);
    expect([...(await cluster.allOffsets([orders], "end")).values(), cluster.isStale]).toEqual([2, false]);
    expect(cluster.topics.get("orders")).toMatchObject({ replicationFactor: 1, partitions: [{ leaderId: 1 }] });
    const fetch = async (offset: number) => {
      await cluster.refresh();
      const [result] = (await cluster.fetch([{ ...orders, topicId: uuidZero, offset, bytesMax: 1_000 }])).values();
      return [result, cluster.isStale];
    };
    expect(await fetch(1)).toMatchObject([{ leaderEpoch: 0, records: { length: 70 } }, false]);
    expect(await fetch(3)).toMatchObject([{ code: "OFFSET_OUT_OF_RANGE" }, false]);
    const moved = { topic: "orders", partitions: [{ partitionIndex: 0, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }] };
    for (const [errorCode, responses, code, isStale] of [
      [0, [], "THROTTLING_QUOTA_EXCEEDED", false],
      [0, [moved], "NOT_LEADER_OR_FOLLOWER", true],
      [ErrorCode.INVALID_REQUEST, [], "INVALID_REQUEST", true],
    ] as const) {
      intercept(cluster, ApiKey.Fetch, async () => ({ errorCode, responses }));
      expect(await fetch(0)).toMatchObject([{ code }, isStale]);
    }
    Object.assign(cluster.leaderOf(orders), { leaderId: 9 });
    expect((await cluster.offsets([orders], "end")).get(orders)).toMatchObject({ code: "LEADER_NOT_AVAILABLE" });
    await expect(cluster.allOffsets([{ ...orders, partition: 1 }], "end")).rejects.toThrow("east1:9092 is not ready");
    const refusal = errorWithCode(ErrorCode.INVALID_REQUEST, "what", "why");
    await expect(cluster.retryUntilDone([orders], async () => new Map([[orders, refusal]]))).rejects.toThrow(
      /^what: why \(INVALID_REQUEST\)$/,
    );
    cluster.id = "another";
    await expect(cluster.refresh()).rejects.toMatchObject({ code: "INCONSISTENT_CLUSTER_ID" });
  }));
