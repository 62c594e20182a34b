// Tests the hostile inputs that need a login and an authorizer: rows of sections 1 to 3 of
// docs/internals/design/hostile-inputs.md. `mallory` may write, read and use transactions on her own resources, and
// tries everything else. Each test has the name of its row in that document.

import { Admin } from "@blumfeld/client";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { plainToken } from "@blumfeld/core/security";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { makeBatch, WireConnection } from "../../support/wire/index.ts";
import { fetch, fetchRequest, produce } from "./victim.ts";

const topic = "orders";
const receiveBytesMax = 2048;
const plainLogin = "org.apache.kafka.common.security.plain.PlainLoginModule required";

let broker: RunningBroker;
let connection: WireConnection;

async function loggedIn(user: string): Promise<WireConnection> {
  const opened = await WireConnection.open(broker.port);
  await opened.ask(ApiKey.SaslHandshake, 1, { mechanism: "PLAIN" });
  const answer = await opened.ask(ApiKey.SaslAuthenticate, 2, { authBytes: plainToken(user, `${user}-secret`) });
  expect(answer.errorCode).toBe(ErrorCode.NONE);
  return opened;
}

beforeAll(async () => {
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "PLAINTEXT",
      "sasl.mechanism.inter.broker.protocol": "PLAIN",
      "sasl.enabled.mechanisms": "PLAIN",
      "sasl.server.max.receive.size": receiveBytesMax,
      "listener.name.plaintext.plain.sasl.jaas.config": `${plainLogin} user_admin="admin-secret" user_mallory="mallory-secret";`,
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:admin",
    },
  });
  const sasl = { mechanism: "PLAIN", username: "admin", password: "admin-secret" } as const;
  await using admin = new Admin({ bootstrapServers: broker.bootstrap, sasl });
  await admin.createTopic({ name: topic, partitions: 1 });
  const rule = { patternType: "literal", principal: "User:mallory", host: "*", permission: "allow" } as const;
  const created = await admin.createAcls([
    { ...rule, resourceType: "topic", resourceName: topic, operation: "all" },
    { ...rule, resourceType: "transactional-id", resourceName: "her-own", operation: "all" },
    { ...rule, resourceType: "group", resourceName: "her-own", operation: "all" },
  ]);
  expect(created.map(({ error }) => error)).toEqual([null, null, null]);
}, 30_000);
afterAll(() => broker?.close());
beforeEach(async () => {
  connection = await loggedIn("mallory");
});
afterEach(async () => {
  // After each test, the user of the test's connection, mallory, must still be able to write to the topic.
  expect((await produce(connection, topic, 0, makeBatch(["value"]))).errorCode).toBe(ErrorCode.NONE);
  connection.destroy();
});

test("before SASL done: length > sasl.server.max.receive.size: close; afterwards socket.request.max.bytes counts", async () => {
  const stranger = await WireConnection.open(broker.port);
  const size = Buffer.alloc(4);
  size.writeInt32BE(receiveBytesMax + 1);
  stranger.write(size);
  await stranger.ended();
  const large = makeBatch(["x".repeat(receiveBytesMax * 2)]);
  expect((await produce(connection, topic, 0, large)).errorCode).toBe(ErrorCode.NONE);
});

test("fetch with replica id >= 0 without ClusterAction (CVE-2018-1288): 29 on each partition", async () => {
  const one = fetchRequest(topic, 0, 0, { replicaId: 1 });
  const partition = one.topics[0]!.partitions[0]!;
  const partitions = [partition, { ...partition, partition: 1 }];
  const answer = await connection.ask(ApiKey.Fetch, 11, { ...one, topics: [{ topic, partitions }] });
  expect(answer.responses[0]!.partitions.map(({ errorCode }) => errorCode)).toEqual([29, 29]);
  expect((await fetch(connection, topic, 0, 0, { maxWaitMs: 0 })).errorCode).toBe(ErrorCode.NONE);
});

test("WriteTxnMarkers from a client: 31", async () => {
  const markers = [
    {
      producerId: 1,
      producerEpoch: 0,
      transactionResult: true,
      coordinatorEpoch: 0,
      topics: [{ name: topic, partitionIndexes: [0] }],
    },
  ];
  const answer = await connection.ask(ApiKey.WriteTxnMarkers, 1, { markers });
  const codes = answer.markers
    .flatMap(({ topics }) => topics.flatMap(({ partitions }) => partitions))
    .map((each) => each.errorCode);
  expect(codes).toEqual([ErrorCode.CLUSTER_AUTHORIZATION_FAILED]);
});

test("txn batch with another's transactional id (CVE-2018-17196): 53", async () => {
  const records = makeBatch(["value"], { producerId: 4000, producerEpoch: 0, baseSequence: 0, transactional: true });
  const produced = await produce(connection, topic, 0, records, { transactionalId: "another's", version: 11 });
  expect(produced.errorCode).toBe(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
});

test("commit for another's group: 30", async () => {
  const answer = await connection.ask(ApiKey.OffsetCommit, 8, {
    groupId: "another's",
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }] }],
  });
  expect(answer.topics[0]!.partitions[0]!.errorCode).toBe(ErrorCode.GROUP_AUTHORIZATION_FAILED);
});

test("ACL for empty principal, or for none: 42, and nothing of it stays", async () => {
  const admin = await loggedIn("admin");
  const principals = ["", "User:", ":mallory", "mallory"];
  const rule = { resourceType: 2, resourcePatternType: 3, host: "*", operation: 2, permissionType: 3 };
  const creations = principals.map((principal) => ({ ...rule, resourceName: "hers", principal }));
  const { results } = await admin.ask(ApiKey.CreateAcls, 3, { creations });
  expect(results.map(({ errorCode }) => errorCode)).toEqual(principals.map(() => ErrorCode.INVALID_REQUEST));
  const any = { resourceTypeFilter: 2, patternTypeFilter: 3, operation: 1, permissionType: 1 };
  const filter = { ...any, resourceNameFilter: "hers", principalFilter: null, hostFilter: null };
  const found = await admin.ask(ApiKey.DescribeAcls, 3, filter);
  expect(found).toMatchObject({ errorCode: ErrorCode.NONE, resources: [] });
  admin.destroy();
});

test("ElectLeaders unclean, AlterReassignments without right: 31", async () => {
  const election = { electionType: 1, topicPartitions: [{ topic, partitions: [0] }], timeoutMs: 1000 };
  const elected = await connection.ask(ApiKey.ElectLeaders, 2, election);
  expect(elected.errorCode).toBe(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  const moved = await connection.ask(ApiKey.AlterPartitionReassignments, 0, {
    timeoutMs: 1000,
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, replicas: [1] }] }],
  });
  expect(moved.errorCode).toBe(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
});

test("DescribeUserScramCredentials of everybody without right: 31, where Apache Kafka fails and never answers", async () => {
  const answer = await connection.ask(ApiKey.DescribeUserScramCredentials, 0, { users: null });
  expect(answer).toMatchObject({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, results: [] });
});

test("any API but ApiVersions/SaslHandshake first: close", async () => {
  const stranger = await WireConnection.open(broker.port);
  stranger.send(ApiKey.Metadata, 12, { topics: null });
  await stranger.ended();
  expect(await stranger.frame()).toBeNull();
});
