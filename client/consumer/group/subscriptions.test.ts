// Tests what follows a change of the subscription or of a manual assignment, and that nothing happens without a cause.
import { ApiKey, type MetadataRequest } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, orders0, orders1, protocols } from "../../test-support/consumer-fixture.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.fill(0, 6);
});
afterEach(() => fixture.close());

const listingCount = (): number =>
  fixture.bodies<MetadataRequest>(ApiKey.Metadata).filter(({ topics }) => topics === null).length;

describe("a manual assignment", () => {
  test.each([
    [true, 2],
    [false, undefined],
  ])("with autoCommit %s, a partition that goes has the committed offset %s", async (autoCommit, offset) => {
    const consumer = fixture.consumer({ autoCommit, pollRecordsMax: 2 });
    consumer.assign([orders0]);
    await fixture.poll(consumer);
    await fixture.poll(consumer);
    consumer.assign([orders1]);
    await fixture.advance(50);
    expect(fixture.committed()).toBe(offset);
    await fixture.until(consumer.close());
    expect(fixture.committed(1)).toBe(autoCommit ? 0 : undefined);
  });

  test("is committed at each interval, also if it is repeated more often, and joins no group", async () => {
    const consumer = fixture.consumer({ autoCommitIntervalMs: 300 });
    for (let count = 0; count < 6; count++) {
      consumer.assign([orders0]);
      await fixture.poll(consumer, 100);
    }
    expect([fixture.committed(), fixture.group.memberIds]).toEqual([6, []]);
  });
});

describe("a subscription", () => {
  test("commits no more often than its interval, also if it is repeated", async () => {
    const consumer = fixture.member({ autoCommitIntervalMs: 400, pollRecordsMax: 1 });
    await fixture.advance(200);
    consumer.subscribe(["orders"]);
    for (let count = 0; count < 6; count++) {
      await fixture.poll(consumer);
      await fixture.advance(100);
    }
    expect(fixture.commitsSent()).toHaveLength(1);
  });

  test("to another topic stops the messages of the earlier one before the group has rebalanced", async () => {
    const consumer = fixture.member({ pollRecordsMax: 2 });
    await fixture.poll(consumer);
    fixture.faults.hold(ApiKey.ConsumerGroupHeartbeat);
    consumer.subscribe(["other"]);
    expect(await fixture.poll(consumer, 50)).toEqual([]);
  });

  test("to a pattern delivers messages, and lists the topics at each interval until names replace it", async () => {
    const consumer = fixture.consumer({ metadataAgeMsMax: 200 });
    for (let count = 0; count < 3; count++) consumer.subscribe(/ord.*/);
    expect(await fixture.poll(consumer)).toHaveLength(6);
    const before = listingCount();
    await fixture.advance(450);
    expect(listingCount() - before).toBe(2);
    consumer.subscribe(["orders"]);
    await fixture.poll(consumer, 450);
    expect(listingCount() - before).toBe(2);
  });

  test("is given up with onRevoked in close", async () => {
    const revoked: unknown[] = [];
    const consumer = fixture.member(protocols.eager, { onRevoked: (partitions) => void revoked.push(partitions) });
    await fixture.poll(consumer);
    await fixture.until(consumer.close());
    expect(revoked).toEqual([[orders0, orders1]]);
  });

  test("labels the consumer's metrics with its group and member", async () => {
    fixture.cluster.telemetry = ({ key }) =>
      key === ApiKey.PushTelemetry
        ? { errorCode: 0 }
        : {
            errorCode: 0,
            clientInstanceId: "instance0000000000000A",
            subscriptionId: 1,
            acceptedCompressionTypes: [],
            pushIntervalMs: 200,
            telemetryMaxBytes: 100_000,
            deltaTemporality: false,
            requestedMetrics: [""],
          };
    const consumer = fixture.member({ groupInstanceId: "host-1" });
    fixture.read(consumer);
    await fixture.advance(1000);
    const metrics = Buffer.from(fixture.bodies<{ metrics: Uint8Array }>(ApiKey.PushTelemetry).at(-1)!.metrics);
    for (const text of ["host-1", consumer.groupMetadata().memberId, "assigned.partitions"])
      expect(metrics.includes(text), text).toBe(true);
    expect(consumer.clientInstanceId).toBe("instance0000000000000A");
  });
});
