// Tests the two questions that the fetcher asks a leader about a position: where it is, and whether it is still valid.
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { clientFacts } from "../base/client-facts.ts";
import type { KafkaError } from "../base/errors.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { ConsumerFixture } from "../test-support/consumer-fixture.ts";
import { AssignedPartition, type ResetTarget } from "./assigned-partition.ts";
import { PositionCheck } from "./position-check.ts";
import { lookUpPositions } from "./position-lookup.ts";

let fixture: ConsumerFixture;
let client: ClusterClient;
let partition: AssignedPartition;

const partitionOf = (index: number) =>
  new AssignedPartition("orders", index, `orders-${index}`, clientFacts(client, null));

beforeEach(async () => {
  fixture = new ConsumerFixture();
  fixture.fill(0, 10);
  fixture.partition(0).leaderEpoch = 9;
  client = fixture.client();
  await fixture.until(client.metadata.waitForTopic("orders", Infinity));
  partition = partitionOf(0);
});
afterEach(() => fixture.close());

describe("a lookup", () => {
  function lookUp(target: ResetTarget): Promise<number | KafkaError> {
    partition.requireReset(target);
    return lookUpPositions(client, [partition], { isReadCommitted: false });
  }

  test.each([
    [{ beforeEnd: 3 }, 7],
    [{ beforeEnd: 9 }, 2],
    [{ timestamp: 1004 }, 4],
    ["latest", 10],
  ] as const)("of %j in a log from 2 to 10 finds %i, which needs no check and has no epoch", async (target, offset) => {
    fixture.partition(0).startOffset = 2;
    const found = lookUp(target);
    expect(partition.isResetting).toBe(true);
    await fixture.until(found);
    expect([partition.position, partition.leaderEpochChecked, partition.epochs.before(offset)]).toEqual([
      offset,
      9,
      -1,
    ]);
  });

  test("that fails after a seek does not delay the new position", async () => {
    fixture.faults.refuse(ApiKey.ListOffsets, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    const found = lookUp("latest");
    partition.seek(3);
    expect([await fixture.until(found), partition.notBeforeMs]).toMatchObject([{ retriable: false }, 0]);
  });
});

describe("a check", () => {
  let target: ResetTarget | null;
  let errors: KafkaError[];
  let positions: PositionCheck;

  /** The records 0 to 9 were fetched, and 0 to 7 handed out. The epoch 1 begins at offset 0, 3 at 4, and 5 at 6. */
  beforeEach(() => {
    target = "earliest";
    errors = [];
    positions = new PositionCheck(client, {
      resetTarget: () => target,
      freed() {},
      fail: (error) => errors.push(error),
    });
    partition.seek(0);
    partition.epochs.note(1, 0);
    partition.epochs.note(3, 4);
    partition.epochs.note(5, 6);
    partition.tracker.position = 8;
    partition.fetchOffset = 10;
  });

  const check = (partitions = [partition], signal = new AbortController().signal) =>
    fixture.until(positions.check(partitions, signal));

  function answer(leaderEpoch: number, endOffset: number): void {
    const partitions = [{ partition: 0, errorCode: 0, leaderEpoch, endOffset }];
    fixture.faults.plan(ApiKey.OffsetForLeaderEpoch, () => ({ answer: { topics: [{ topic: "orders", partitions }] } }));
  }

  test.each([
    [{ leaderId: 0 }, true],
    [{ leaderId: -1 }, false],
    [{ leaderEpoch: -1 }, false],
  ])("with the leader %j is due: %s", (leader, isDue) => {
    partition.leaderEpochChecked = 5;
    Object.assign(client.metadata.partition("orders", 0)!, leader);
    expect(positions.isDue(partition)).toBe(isDue);
  });

  test.each([
    [5, 10, 8, 10, false],
    [5, 9, 8, 8, false],
    [3, 5, 5, 5, false],
    [4, 9, 6, 6, true],
    [0, 0, 0, 0, false],
  ])(
    "that finds the end of epoch %i at %i leaves the position %i and fetches from %i; it is due again: %s",
    async (epoch, endOffset, position, fetchOffset, isDue) => {
      answer(epoch, endOffset);
      await check();
      expect(partition).toMatchObject({ position, fetchOffset, reset: null, leaderEpochChecked: isDue ? -1 : 9 });
    },
  );

  test("that goes back to a record of epoch 0 is due again", async () => {
    partition.seek(2, 0);
    partition.epochs.note(5, 2);
    partition.fetchOffset = 4;
    answer(4, 9);
    await check();
    expect(positions.isDue(partition)).toBe(true);
  });

  test.each([
    [-1, 10],
    [5, -1],
  ])("that gets the epoch %i and the offset %i knows nothing, and resets the position", async (epoch, endOffset) => {
    partition.seek(8, 5);
    answer(epoch, endOffset);
    await check();
    expect(partition.reset).toBe("earliest");
  });

  test("without autoOffsetReset reports the offset, drops the fetched records, and pauses", async () => {
    target = null;
    answer(3, 5);
    await check();
    expect(String(errors)).toContain("differs from offset 5 on");
    expect(partition).toMatchObject({ position: 8, fetchOffset: 8 });
    expect(partition.notBeforeMs).toBeGreaterThan(fixture.cluster.time.nowMs);
  });

  test("asks about all partitions of a leader in one request", async () => {
    const other = partitionOf(1);
    other.seek(0, 0);
    await check([partition, other]);
    expect(fixture.bodies(ApiKey.OffsetForLeaderEpoch)).toMatchObject([{ topics: [{ partitions: [{}, {}] }] }]);
  });

  test.each([
    [3, 3, 1, []],
    [99, 99, 0, ["UNSUPPORTED_VERSION"]],
  ])("of a broker with the versions %i to %i sends %i requests", async (minVersion, maxVersion, count, codes) => {
    const key = ApiKey.OffsetForLeaderEpoch;
    const change = ({ apiKeys }: { apiKeys: { apiKey: number }[] }) =>
      Object.assign(apiKeys.find(({ apiKey }) => apiKey === key)!, { minVersion, maxVersion });
    fixture.faults.alter(ApiKey.ApiVersions, change, Infinity);
    fixture.cluster.network.cut("node1:9092");
    await check();
    expect([fixture.bodies(key).length, errors.map(({ code }) => code)]).toEqual([count, codes]);
  });

  test("that is aborted ends without an error", async () => {
    await check([partition], AbortSignal.abort(new Error("closed")));
    expect([errors, partition.position]).toEqual([[], 8]);
  });
});
