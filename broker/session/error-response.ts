// Builds each API's response to a request that failed as a whole. If the response has a field for an error of the whole request, the error is there; otherwise
// each requested item has it. Used for errors that a handler throws, and by handlers that refuse whole requests.
import { uuidZero } from "@blumfeld/core/base";
import type { ApiKey, RequestOf, ResponseInitOf } from "@blumfeld/core/protocol";
import { besideEach, type ErrorResponseBuilder, none, throttleTimeMs } from "./error-response-items.ts";

const noBytes = Buffer.alloc(0);

/**
 * For each API whose response has a field for an error of the whole request: the function that builds such a response. The keys are the APIs' numbers. If the
 * response also has a field for an error message, the message is there.
 */
const atTheTop: { readonly [Key in ApiKey]?: ErrorResponseBuilder<Key> } = {
  1: (_, errorCode) => ({ errorCode, responses: [] }),
  10: (request, errorCode, errorMessage, version) => {
    const nowhere = { nodeId: none, host: "", port: none, errorCode, errorMessage };
    if (version < 4) return { throttleTimeMs, ...nowhere, coordinators: [] };
    return { throttleTimeMs, coordinators: request.coordinatorKeys.map((key) => ({ key, ...nowhere })) };
  },
  11: (request, errorCode, _, version) => ({
    throttleTimeMs,
    errorCode,
    generationId: none,
    protocolType: null,
    protocolName: version < 7 ? "" : null,
    leader: "",
    memberId: request.memberId,
    members: [],
  }),
  12: (_, errorCode) => ({ throttleTimeMs, errorCode }),
  13: (_, errorCode) => ({ throttleTimeMs, errorCode, members: [] }),
  14: (_, errorCode) => ({ throttleTimeMs, errorCode, assignment: noBytes }),
  16: (_, errorCode) => ({ throttleTimeMs, errorCode, groups: [] }),
  17: (_, errorCode) => ({ errorCode, mechanisms: [] }),
  18: (_, errorCode) => ({ errorCode, apiKeys: [] }),
  22: (_, errorCode) => ({ throttleTimeMs, errorCode, producerId: none, producerEpoch: none }),
  25: (_, errorCode) => ({ throttleTimeMs, errorCode }),
  26: (_, errorCode) => ({ throttleTimeMs, errorCode }),
  29: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage, resources: [] }),
  35: (_, errorCode) => ({ throttleTimeMs, errorCode, results: [] }),
  36: (_, errorCode, errorMessage) => ({ errorCode, errorMessage, authBytes: noBytes }),
  38: (_, errorCode) => ({
    errorCode,
    principalType: "",
    principalName: "",
    issueTimestampMs: none,
    expiryTimestampMs: none,
    maxTimestampMs: none,
    tokenId: "",
    hmac: noBytes,
    throttleTimeMs,
  }),
  39: (_, errorCode) => ({ errorCode, expiryTimestampMs: none, throttleTimeMs }),
  40: (_, errorCode) => ({ errorCode, expiryTimestampMs: none, throttleTimeMs }),
  41: (_, errorCode) => ({ errorCode, tokens: [], throttleTimeMs }),
  // ElectLeaders: version 0 has no error for the whole request, only for each partition.
  43: (request, errorCode, errorMessage, version) => ({
    throttleTimeMs,
    errorCode: version < 1 ? 0 : errorCode,
    replicaElectionResults: (request.topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode, errorMessage })),
    })),
  }),
  45: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    errorCode,
    errorMessage,
    responses: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode, errorMessage })),
    })),
  }),
  46: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage, topics: [] }),
  47: (_, errorCode) => ({ errorCode, throttleTimeMs, topics: [] }),
  48: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage, entries: null }),
  50: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    errorCode,
    errorMessage,
    // As in Kafka, the response has one result for each requested user, without the user's name.
    results: (request.users ?? []).map(() => ({ user: "", errorCode, errorMessage, credentialInfos: [] })),
  }),
  52: (_, errorCode) => ({ errorCode, topics: [], nodeEndpoints: [] }),
  53: (_, errorCode) => ({ errorCode, topics: [], nodeEndpoints: [] }),
  54: (_, errorCode) => ({ errorCode, topics: [], nodeEndpoints: [] }),
  56: (_, errorCode) => ({ throttleTimeMs, errorCode, topics: [] }),
  58: (_, errorCode) => ({ responseData: null, errorCode }),
  59: (_, errorCode) => ({ throttleTimeMs, errorCode, topics: [], nodeEndpoints: [] }),
  62: (_, errorCode) => ({ throttleTimeMs, errorCode, brokerEpoch: none }),
  63: (_, errorCode) => ({ throttleTimeMs, errorCode, isCaughtUp: false, isFenced: true, shouldShutDown: false }),
  67: (_, errorCode) => ({ throttleTimeMs, errorCode, producerIdStart: none, producerIdLen: 0 }),
  70: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage }),
  73: (_, errorCode) => ({ throttleTimeMs, errorCode, directories: [] }),
  82: (_, errorCode) => ({ throttleTimeMs, errorCode }),
  55: (_, errorCode, errorMessage) => ({ errorCode, errorMessage, topics: [], nodes: [] }),
  57: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage, results: [] }),
  60: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage, clusterId: "", brokers: [] }),
  64: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage }),
  66: (_, errorCode) => ({ throttleTimeMs, errorCode, unknownStateFilters: [], transactionStates: [] }),
  68: (_, errorCode, errorMessage) => ({
    throttleTimeMs,
    errorCode,
    errorMessage,
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
  }),
  71: (_, errorCode) => ({
    throttleTimeMs,
    errorCode,
    clientInstanceId: uuidZero,
    subscriptionId: 0,
    acceptedCompressionTypes: [],
    pushIntervalMs: 0,
    telemetryMaxBytes: 0,
    deltaTemporality: false,
    requestedMetrics: [],
  }),
  72: (_, errorCode) => ({ throttleTimeMs, errorCode }),
  74: (_, errorCode) => ({ throttleTimeMs, errorCode, configResources: [] }),
  76: (_, errorCode, errorMessage) => ({
    throttleTimeMs,
    errorCode,
    errorMessage,
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
  }),
  78: (_, errorCode, errorMessage) => ({
    throttleTimeMs,
    errorCode,
    errorMessage,
    acquisitionLockTimeoutMs: 0,
    responses: [],
    nodeEndpoints: [],
  }),
  79: (_, errorCode, errorMessage) => ({
    throttleTimeMs,
    errorCode,
    errorMessage,
    acquisitionLockTimeoutMs: 0,
    responses: [],
    nodeEndpoints: [],
  }),
  80: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage }),
  81: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage }),
  88: (_, errorCode, errorMessage) => ({
    throttleTimeMs,
    errorCode,
    errorMessage,
    memberId: "",
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
    acceptableRecoveryLag: 0,
    taskOffsetIntervalMs: 0,
    status: null,
    endpointInformationEpoch: 0,
  }),
  91: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage, responses: [] }),
  92: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage, responses: [] }),
  93: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage }),
  94: (_, errorCode, errorMessage) => ({ throttleTimeMs, errorCode, errorMessage }),
};

/** Builds the response to a request that failed as a whole. Null if the API has no response with an error: then the connection is closed. */
export function errorResponseOf<Key extends ApiKey>(
  key: Key,
  request: RequestOf<Key>,
  errorCode: number,
  message: string | null,
  version: number,
): ResponseInitOf<Key> | null {
  const build = (atTheTop[key] ?? besideEach[key]) as ErrorResponseBuilder<Key> | undefined;
  return build === undefined ? null : build(request, errorCode, message, version);
}
