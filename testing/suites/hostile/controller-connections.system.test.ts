// Tests connections to a controller's listener that request too much, read nothing, or end abruptly: section 1 of
// docs/internals/design/hostile-inputs.md. The cluster must keep working meanwhile. Each test has the name of its row
// in that document.

import type { Uuid } from "@blumfeld/core/base";
import { ApiKey, decodeCorrelationId, encodeRequestFrame } from "@blumfeld/core/protocol";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import { letTimePass } from "../../support/real-time.ts";
import { WireConnection } from "../../support/wire/index.ts";
import { framed, header } from "./bytes.ts";
import { StallWatch, stallMsMax, startVictim, type Victim } from "./victim.ts";

const metadataTopicId = "AAAAAAAAAAAAAAAAAAAAAQ" as Uuid;

let victim: Victim;
let watch: StallWatch;
beforeAll(async () => {
  victim = await startVictim();
}, 30_000);
afterAll(() => victim?.stop());
beforeEach(() => {
  watch = new StallWatch();
});
afterEach(async () => {
  expect(watch.stop()).toBeLessThan(stallMsMax);
  await victim.control.check();
  await expectServed(victim);
});

const open = ({ broker }: Victim = victim): Promise<WireConnection> => WireConnection.open(broker.controllerPort);

async function expectServed(asked: Victim): Promise<void> {
  const connection = await open(asked);
  const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
  const answer = await connection.ask(ApiKey.DescribeQuorum, 2, { topics });
  expect(answer.topics[0]!.partitions[0]).toMatchObject({ errorCode: 0, leaderId: 1 });
  connection.destroy();
}

function describeCluster(correlationId: number): Buffer {
  const body = { includeClusterAuthorizedOperations: false, endpointType: 2 };
  return Buffer.concat(encodeRequestFrame(ApiKey.DescribeCluster, 1, { correlationId, clientId: null }, body));
}

test("ApiVersions too new: v0 body, error 35 and the range offered", async () => {
  const connection = await open();
  connection.write(framed(header(ApiKey.ApiVersions, 99), "00", "0278", "0231", "00"));
  expect((await connection.frame())?.toString("hex")).toBe("00000007" + "0023" + "00000001" + "0012" + "0000" + "0005");
  connection.destroy();
});

test("spare bytes after the body: ignored as in Kafka", async () => {
  const connection = await open();
  connection.write(framed(header(ApiKey.ApiVersions, 0), "deadbeef".repeat(100)));
  expect((await connection.frame())?.readInt16BE(4)).toBe(0);
  connection.destroy();
});

test("10,000 pipelined requests, nothing read back: reading paused; order kept", async () => {
  const connection = await open();
  connection.socket.pause();
  connection.write(Buffer.concat(Array.from({ length: 10_000 }, (_, id) => describeCluster(id))));
  await victim.control.check(20);
  await expectServed(victim);
  watch.stop();
  connection.socket.resume();
  for (let id = 0; id < 10_000; id++) expect(decodeCorrelationId((await connection.frame())!)).toBe(id);
  connection.destroy();
  watch = new StallWatch();
});

test("1,000 connects at once", async () => {
  watch.stop();
  const connections = await Promise.all(Array.from({ length: 1000 }, () => open().catch(() => null)));
  await victim.control.check();
  for (const each of connections) each?.destroy();
  await victim.control.check(20);
  watch = new StallWatch();
});

test("> max.connections: closed; clients' connections have a count of their own", async () => {
  const small = await startVictim({ "max.connections": 5 });
  const connections = await Promise.all(Array.from({ length: 12 }, () => open(small)));
  await expect.poll(() => connections.filter((each) => !each.isEnded).length).toBeLessThanOrEqual(5);
  await small.control.check();
  for (const each of connections) each.destroy();
  await vi.waitFor(() => expectServed(small), 20_000);
  await small.stop();
});

test("connections.max.idle.ms: a silent connection is closed", async () => {
  const strict = await startVictim({ "connections.max.idle.ms": 700 });
  const silent = await open(strict);
  await silent.ended(6000);
  await strict.control.check();
  silent.destroy();
  await strict.stop();
});

describe("RST or FIN in any state, duplicate correlation ids: state freed; ids are only echoed", () => {
  test.each(["RST", "FIN"])("%s after each byte of a request", async (how) => {
    const bytes = describeCluster(1);
    for (let length = 0; length <= bytes.length; length++) {
      const connection = await open();
      if (length > 0) connection.write(bytes.subarray(0, length));
      if (length % 3 === 0) await letTimePass(1, "the broker reads the bytes before the connection ends");
      if (how === "RST") connection.reset();
      else connection.finish();
    }
  });

  test.each(["RST", "FIN"])("%s while a fetch of the metadata log is parked", async (how) => {
    const describing = await open();
    const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
    const quorum = (await describing.ask(ApiKey.DescribeQuorum, 2, { topics })).topics[0]!.partitions[0]!;
    describing.destroy();
    const { highWatermark: fetchOffset, leaderEpoch } = quorum;
    const position = { partition: 0, currentLeaderEpoch: leaderEpoch, lastFetchedEpoch: leaderEpoch, fetchOffset };
    for (let at = 0; at < 50; at++) {
      const connection = await open();
      connection.send(ApiKey.Fetch, 17, {
        maxWaitMs: 60_000,
        minBytes: 1,
        maxBytes: 1024,
        replicaState: { replicaId: -1, replicaEpoch: -1 },
        topics: [{ topicId: metadataTopicId, partitions: [{ ...position, partitionMaxBytes: 1024 }] }],
      });
      if (at % 2 === 0) await letTimePass(2, "the broker takes up the request before the connection ends");
      if (how === "RST") connection.reset();
      else connection.finish();
    }
  });

  test.each([-1, 0, -(2 ** 31), 2 ** 31 - 1])("correlation id %d is echoed, again and again", async (id) => {
    const connection = await open();
    connection.write(Buffer.concat([describeCluster(id), describeCluster(id)]));
    for (let time = 0; time < 2; time++) expect(decodeCorrelationId((await connection.frame())!)).toBe(id);
    connection.destroy();
  });
});
