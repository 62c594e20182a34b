import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { auditFields } from "./audit-entry.ts";
import { changesOf } from "./changes.ts";

const origin = { principal: { principalType: "User", name: "carol" }, clientAddress: "10.0.0.7", listenerName: "A" };

const recordsOf = (key: ApiKey, request: object, response: object) =>
  changesOf(
    key,
    request as never,
  )?.(response as never).map((change) => auditFields({ kind: "change", origin: origin as never, change }));

// The numbers are those of Kafka's protocol: 2 is a topic, 4 a prefix, 3 READ, and 3 ALLOW.
const entry = {
  resourceType: 2,
  resourceName: "pay",
  principal: "User:ana",
  host: "*",
  operation: 3,
  permissionType: 3,
};

test.each([
  [ErrorCode.NONE, "done"],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "refused"],
  [ErrorCode.INVALID_REQUEST, "failed"],
  [ErrorCode.REQUEST_TIMED_OUT, "unknown"],
])("a grant with the error %i has its giver, its recipient and the outcome %s", (errorCode, outcome) => {
  const request = { creations: [{ ...entry, resourcePatternType: 4 }] };
  expect(recordsOf(ApiKey.CreateAcls, request, { results: [{ errorCode }] })).toMatchObject([
    {
      principal: "User:carol",
      operation: "CREATE",
      resource: "User:ana",
      what: "allow User:ana read topic:pay*",
      outcome,
    },
  ]);
});

test("a deletion names the entries that were removed, and not its filter", () => {
  const matchingAcls = [{ ...entry, patternType: 3, host: "10.0.0.1" }];
  const response = { filterResults: [{ matchingAcls }, { matchingAcls: [] }] };
  expect(recordsOf(ApiKey.DeleteAcls, { filters: [{}, {}] }, response)).toMatchObject([
    { operation: "DELETE", what: "allow User:ana read topic:pay from 10.0.0.1", outcome: "done" },
  ]);
});

test("each topic of a request has its own outcome, in whichever order the response has them", () => {
  const topics = ["a", "b"].map((name) => ({ name, numPartitions: -1, replicationFactor: -1, configs: [] }));
  const results = [
    { name: "b", errorCode: ErrorCode.TOPIC_ALREADY_EXISTS },
    { name: "a", numPartitions: 3, replicationFactor: 1 },
  ];
  expect(recordsOf(ApiKey.CreateTopics, { topics }, { topics: results })).toMatchObject([
    { resource: "a", what: "partitions=3, replicas=1", outcome: "done" },
    { resource: "b", outcome: "failed", error: "TOPIC_ALREADY_EXISTS" },
  ]);
  expect(recordsOf(ApiKey.CreateTopics, { topics, validateOnly: true }, { topics: results })).toBeUndefined();
});

test("a change of settings has their values, but no password", () => {
  const configs = [
    { name: "log.retention.ms", value: "5", configOperation: 0 },
    { name: "ssl.key.password", value: "marked", configOperation: 0 },
    { name: "num.io.threads", value: null, configOperation: 1 },
  ];
  const resource = { resourceType: 4, resourceName: "1" };
  const request = { resources: [{ ...resource, configs }] };
  expect(recordsOf(ApiKey.IncrementalAlterConfigs, request, { responses: [resource] })).toMatchObject([
    { resourceType: "BROKER", what: "log.retention.ms=5, ssl.key.password=******, num.io.threads removed" },
  ]);
});

test.each([
  [ErrorCode.NONE, "done"],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "refused"],
  [ErrorCode.INVALID_REQUEST, "failed"],
  [undefined, "unknown"],
])("giving records up with the error %s is a deletion with the outcome %s", (healingOutcome, outcome) => {
  const givenUp = { topic: "pay", partition: 2, startOffset: 3n, endOffset: 5n };
  expect(recordsOf(ApiKey.AlterReplicaLogDirs, { givenUp }, { healingOutcome })).toMatchObject([
    {
      operation: "DELETE_RECORDS",
      resourceType: "TOPIC",
      resource: "pay",
      what: "damaged offsets 3 to 4 of partition 2",
      outcome,
    },
  ]);
  expect(recordsOf(ApiKey.AlterReplicaLogDirs, { givenUp: null }, { healingOutcome })).toEqual([]);
});
