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
  let open = groupIds;
  let hasAsked = false;
  // A coordinator that cannot be reached may be replaced, so each attempt looks for them again.
  const attempt = async (): Promise<void> => {
    const coordinators = await findCoordinators(calls, open, options);
    hasAsked = true;
    for (const [groupId, found] of coordinators)
      if (found instanceof KafkaError) results.set(groupId, failed(groupId, found));
    const unreached: OffsetsOfGroup[] = [];
    await sideBySide(batchesOf(coordinators), async ({ groupIds: some, nodeId }) => {
      const ask = () => askCoordinator(calls, nodeId, some, options);
      const found = await orOlder(ask, () => singly(calls, some, options)).catch((error: unknown) => {
        const failures = some.map((groupId) => failed(groupId, asOutcome(error)));
        if (asOutcome(error).retriable) unreached.push(...failures);
        return failures;
      });
      for (const result of found) results.set(result.groupId, result);
    });
    open = unreached.map(({ groupId }) => groupId);
    if (unreached.length > 0) throw unreached[0]!.error;
  };
  await calls.cluster.retrying(attempt, { signal: options.signal, timeoutMs: options.timeoutMs }).catch((error) => {
    if (!hasAsked || !(error instanceof KafkaError)) throw error;
    for (const groupId of open) if (!results.has(groupId)) results.set(groupId, failed(groupId, error));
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
  const form = { ...options, ...versions, isSentOnce: true };
  const answer = await calls.broker(nodeId, ApiKey.OffsetFetch, body, form, (all) =>
    throwCode(all.errorCode, `offsets of the groups of broker ${nodeId}`),
  );
  return answer.groups.map((group) => ({
    groupId: group.groupId,
    offsets: group.errorCode === 0 ? offsetsIn(group) : [],
    error: itemError(group.errorCode, `offsets of group ${group.groupId}`),
  }));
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
