// Lists the committed offsets of many groups at once. Brokers since Kafka 3.0 answer for several groups in one request.
// Older brokers get a request for each group.

import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import { clientError, KafkaError } from "../base/errors.ts";
import { type AdminCalls, type CallOptions, type ItemResult, itemError, orOlder, throwCode } from "./calls.ts";
import { asOutcome, batchesOf, findCoordinators } from "./group-batches.ts";
import { type GroupOffset, listGroupOffsets, offsetFetchVersionWithNames, offsetsIn } from "./groups.ts";

/** A group and its committed offsets. */
export interface OffsetsOfGroup extends ItemResult {
  readonly groupId: string;
  readonly offsets: readonly GroupOffset[];
}

const versionWithGroups = 8;

/** Lists the committed offsets of these groups. Resolves with the results in the order of `groupIds`. */
export async function listOffsetsOfGroups(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<OffsetsOfGroup[]> {
  const results = new Map<string, OffsetsOfGroup>();
  const coordinators = await findCoordinators(calls, groupIds, options);
  for (const [groupId, found] of coordinators)
    if (found instanceof KafkaError) results.set(groupId, failed(groupId, found));
  await sideBySide(batchesOf(coordinators), async ({ groupIds: some, nodeId }) => {
    const ask = () => askCoordinator(calls, nodeId, some, options);
    for (const result of await orOlder(ask, () => singly(calls, some, options))) results.set(result.groupId, result);
  });
  const missing = (groupId: string): OffsetsOfGroup =>
    failed(groupId, clientError("COORDINATOR_NOT_AVAILABLE", `the brokers' responses do not contain group ${groupId}`));
  return groupIds.map((groupId) => results.get(groupId) ?? missing(groupId));
}

async function askCoordinator(
  calls: AdminCalls,
  nodeId: number,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<OffsetsOfGroup[]> {
  const body = { groups: groupIds.map((groupId) => ({ groupId, topics: null })), requireStable: false };
  const versions = { versionMin: versionWithGroups, versionMax: offsetFetchVersionWithNames };
  try {
    const answer = await calls.broker(nodeId, ApiKey.OffsetFetch, body, { ...options, ...versions }, (all) =>
      throwCode(all.errorCode, `offsets of the groups of broker ${nodeId}`),
    );
    return answer.groups.map((group) => ({
      groupId: group.groupId,
      offsets: group.errorCode === 0 ? offsetsIn(group) : [],
      error: itemError(group.errorCode, `offsets of group ${group.groupId}`),
    }));
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code === "UNSUPPORTED_VERSION") throw error;
    return groupIds.map((groupId) => failed(groupId, error));
  }
}

function singly(calls: AdminCalls, groupIds: readonly string[], options: CallOptions): Promise<OffsetsOfGroup[]> {
  const ask = (groupId: string): Promise<OffsetsOfGroup> =>
    listGroupOffsets(calls, groupId, null, options).then(
      (offsets) => ({ groupId, offsets, error: null }),
      (error: unknown) => failed(groupId, asOutcome(error)),
    );
  return sideBySide(groupIds, ask, pipelinedCalls);
}

const failed = (groupId: string, error: KafkaError): OffsetsOfGroup => ({ groupId, offsets: [], error });
