import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, type MetadataRecord } from "@blumfeld/core/protocol";
import { afterEach, describe, expect, it } from "vitest";
import { BrokerFixture, type FixtureClient } from "../test-support/broker-fixture.ts";

let broker: BrokerFixture;
afterEach(() => broker.stop());

const produceVersion = 9;
const fetchVersion = 11;
const builder = new RecordBatchBuilder();
builder.append(Date.now(), null, Buffer.alloc(10_000));
const records = builder.build({});

function quota(key: string, value: number, clientId: string | null = "fixture"): MetadataRecord {
  const entity = [{ entityType: "client-id", entityName: clientId }];
  return { type: "ClientQuotaRecord", version: 0, value: { entity, key, value, remove: false } };
}

async function start(...quotas: MetadataRecord[]): Promise<FixtureClient> {
  broker = await BrokerFixture.start({ topics: [{ name: "orders" }] });
  broker.apply(quotas);
  return broker.client();
}

async function produce(client: FixtureClient) {
  const partitionData = [{ index: 0, records: Buffer.from(records) }];
  const topicData = [{ name: "orders", partitionData }];
  const request = { transactionalId: null, acks: 1, timeoutMs: 1_000, topicData };
  const answer = await client.ask(ApiKey.Produce, produceVersion, request);
  expect(answer.responses[0]!.partitionResponses[0]!.errorCode).toBe(ErrorCode.NONE);
  return answer;
}

function fetch(client: FixtureClient, isSession = false) {
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000_000 }];
  const wait = { maxWaitMs: 100, minBytes: 1, maxBytes: 1_000_000 };
  const session = { sessionId: 0, sessionEpoch: isSession ? 0 : -1 };
  return client.ask(ApiKey.Fetch, fetchVersion, { ...wait, ...session, topics: [{ topic: "orders", partitions }] });
}

describe("quotas of a node", () => {
  it("serves what passes a produce quota at once, and takes the next request when the time is over", async () => {
    const client = await start(quota("producer_byte_rate", 1_000));
    const askedMs = performance.now();
    const { throttleTimeMs } = await produce(client);
    // The quota of 1,000 bytes a second allows 10,000 bytes in the 10 seconds over which it is measured. The request has between 10,100 and 10,200 bytes, which
    // is slightly more.
    expect(throttleTimeMs).toBeGreaterThan(0);
    expect(throttleTimeMs).toBeLessThan(1_000);
    // The next request must be delayed by the throttle time, counted from the first request. Part of that time may have passed before the response arrived, and
    // a timer may fire a millisecond early.
    await produce(client);
    expect(performance.now() - askedMs).toBeGreaterThanOrEqual(throttleTimeMs - 1);
  });

  it("holds one client back and no other", async () => {
    const client = await start(quota("producer_byte_rate", 1_000, "other"));
    expect((await produce(client)).throttleTimeMs).toBe(0);
  });

  it("answers a fetch above the quota with nothing but the time to wait, and gives the records afterwards", async () => {
    const client = await start();
    await produce(client);
    broker.apply([quota("consumer_byte_rate", 1_100)]);
    const first = await fetch(client);
    expect([first.throttleTimeMs, first.responses.length]).toEqual([0, 1]);
    const second = await fetch(client, true);
    expect(second.throttleTimeMs).toBeGreaterThan(0);
    expect(second.responses).toEqual([]);
    expect(second.sessionId).toBe(0);
    // The client may fetch again when the time over which its quota is measured has passed. To save that time, this test removes the quota.
    const { value } = quota("consumer_byte_rate", 0);
    broker.apply([{ type: "ClientQuotaRecord", version: 0, value: { ...value, remove: true } } as MetadataRecord]);
    const other = await broker.client();
    expect((await fetch(other, true)).responses[0]!.partitions[0]!.records!.length).toBe(records.length);
  });

  it("gives a batch that is larger than a whole window has room for", async () => {
    const client = await start(quota("consumer_byte_rate", 100));
    await produce(client);
    const answer = await fetch(client);
    expect(answer.responses[0]!.partitions[0]!.records!.length).toBe(records.length);
    expect(answer.throttleTimeMs).toBeGreaterThan(0);
  });

  it("bounds the time that a client's requests take", async () => {
    // This quota for the time of handlers is so small that every request exceeds it.
    const client = await start(quota("request_percentage", 1e-9));
    const { throttleTimeMs } = await client.ask(ApiKey.Metadata, 9, { topics: null });
    expect(throttleTimeMs).toBe(1_000);
  });
});
