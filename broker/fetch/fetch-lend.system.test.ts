// Tests fetches from a broker whose logs are files: the connection sends the records directly from the files. A broker with logs in memory, which reads the
// records first, must give the same answers.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@blumfeld/core/base";
import { controlKey, endTxnMarkerValue, type Offset, RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey, type FetchRequestInit } from "@blumfeld/core/protocol";
import { FileDisk } from "@blumfeld/host/disk";
import { readBatches } from "@blumfeld/testing/support/wire/batches.ts";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { BrokerFixture, type FixtureClient } from "../test-support/broker-fixture.ts";
import { lentBytesMin } from "./fetch-lend.ts";

const version = 11;
const timestampMs = 1_700_000_000_000;
const clientAppend = { origin: "client", nowMs: timestampMs } as const;

let root: string;
let onFiles: BrokerFixture;
let inMemory: BrokerFixture;
beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), "blumfeld-lend-"));
  const topics = [{ name: "t", partitionCount: 1, config: { segmentBytes: 4_000_000 } }];
  onFiles = await BrokerFixture.start({ topics, disk: new FileDisk(), logs: { directories: [root] } });
  inMemory = await BrokerFixture.start({ topics });
});
afterEach(async () => {
  await onFiles.stop();
  await inMemory.stop();
  rmSync(root, { recursive: true });
});

const partitionOf = (fixture: BrokerFixture) => fixture.broker.parts.partitions.get("t", 0)!;

function fetchOf(fetchOffset: number, bytesMax: number, isolationLevel = 0): FetchRequestInit {
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: bytesMax }];
  return { maxWaitMs: 0, minBytes: 1, maxBytes: bytesMax, isolationLevel, topics: [{ topic: "t", partitions }] };
}

function batchOf(value: Buffer, producerId: number | null = null, baseSequence = 0): Buffer {
  const builder = new RecordBatchBuilder();
  builder.append(timestampMs, null, value);
  return builder.build(
    producerId === null ? undefined : { producerId, producerEpoch: 0, baseSequence, transactional: true },
  );
}

function markerOf(kind: "abort" | "commit", producerId: number): Buffer {
  const builder = new RecordBatchBuilder();
  builder.append(timestampMs, controlKey(kind), endTxnMarkerValue(0));
  return builder.build({ producerId, producerEpoch: 0, baseSequence: -1, transactional: true, control: true });
}

async function written(fixture: BrokerFixture): Promise<void> {
  await expect.poll(() => partitionOf(fixture).log!.highWatermark).toBe(partitionOf(fixture).log!.logEndOffset);
}

test("answers are the same whether the connection sends the files or the broker reads them", async () => {
  const random = seededRandom(22);
  const sequences = new Map<number, number>();
  for (let index = 0; index < 160; index++) {
    const producerId = random.below(4);
    const sequence = sequences.get(producerId) ?? 0;
    const value = random.bytes(1 + random.below(60_000));
    let batch = batchOf(value, producerId, sequence);
    let options: Parameters<ReturnType<typeof partitionOf>["append"]>[1] = clientAppend;
    if (producerId === 0) batch = batchOf(value);
    else if (sequence > 0 && random.below(5) === 0) {
      batch = markerOf(random.below(2) === 0 ? "abort" : "commit", producerId);
      options = { origin: "coordinator", nowMs: timestampMs };
    } else sequences.set(producerId, sequence + 1);
    for (const fixture of [onFiles, inMemory])
      expect(partitionOf(fixture).append(Buffer.from(batch), options).kind).toBe("appended");
  }
  await written(onFiles);
  await written(inMemory);
  const clients = [await onFiles.client(), await inMemory.client()];
  let lentCount = 0;
  for (let round = 0; round < 60; round++) {
    const request = fetchOf(random.below(160), 1 + random.below(3_000_000), random.below(2));
    const answers = await Promise.all(clients.map((client) => client.ask(ApiKey.Fetch, version, request)));
    const [lent, read] = answers.map((answer) => {
      const { records, ...fields } = answer.responses[0]!.partitions[0]!;
      // The records are returned apart from the other fields, because the two are compared in different ways: `toEqual` would take seconds for megabytes of
      // records.
      return { fields, records: records! };
    });
    expect(lent!.fields, JSON.stringify(request)).toEqual(read!.fields);
    expect(lent!.records.equals(read!.records), JSON.stringify(request)).toBe(true);
    if (lent!.records.length >= lentBytesMin) lentCount++;
  }
  expect(lentCount).toBeGreaterThan(20);
});

/** Fetches everything. Calls `meanwhile` when the broker has sent only a part of the response, and reads the response after that. */
async function fetchSlowly(client: FixtureClient, meanwhile: () => void): Promise<string[]> {
  client.connection.pause();
  using reads = vi.spyOn(partitionOf(onFiles).log!, "read");
  client.send(ApiKey.Fetch, version, fetchOf(0, 50_000_000));
  // The answer is larger than the socket's buffers, so the rest of it cannot be sent while the client is paused.
  await expect.poll(() => reads.mock.calls.length).toBeGreaterThan(0);
  meanwhile();
  client.connection.resume();
  const answer = await client.receive(ApiKey.Fetch, version);
  const batches = readBatches(answer.responses[0]!.partitions[0]!.records);
  return batches.flatMap(({ records }) => records.map(({ value }) => value!.toString("latin1", 0, 8)));
}

test("an answer has the records that it promised, even if they are truncated, replaced or deleted while it is sent", async () => {
  const fixture = onFiles;
  const partition = partitionOf(fixture);
  const values = (name: string, count: number): string[] =>
    Array.from({ length: count }, (_, index) => `${name} ${index}`.padEnd(8));
  const append = async (names: readonly string[]): Promise<void> => {
    for (const name of names)
      expect(partition.append(batchOf(Buffer.from(name.padEnd(90_000, "."))), clientAppend).kind).toBe("appended");
    await written(fixture);
  };
  const client = await fixture.client();
  await append(values("old", 40));
  // A broker truncates committed records only after an unclean election. This test does it directly, while the client is reading them.
  const first = await fetchSlowly(client, () => {
    partition.log!.truncateTo(3 as Offset);
    for (const name of values("new", 8)) partition.append(batchOf(Buffer.from(name.padEnd(90_000, "x"))), clientAppend);
    partition.log!.writePending();
  });
  expect(first).toEqual(values("old", 40));
  await written(fixture);
  const second = await fetchSlowly(client, () => {
    partition.log!.truncateFullyAndStartAt(0 as Offset);
  });
  expect(second).toEqual([...values("old", 3), ...values("new", 8)]);
});
