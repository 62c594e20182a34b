// Lists the committed offsets of many groups at once. Brokers since Kafka 3.0 answer for several groups in one request. Older brokers are asked about one group
// after another.
import { ApiKey } from "@blumfeld/core/protocol";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import { type AdminCalls, type CallOptions, type ItemResult, itemError, orOlder, throwCode } from "./calls.ts";
import { type GroupOffset, listGroupOffsets, offsetFetchVersionWithNames, offsetsIn } from "./groups.ts";

/** A group and its committed offsets. */
export interface OffsetsOfGroup extends ItemResult {
  readonly groupId: string;
  readonly offsets: readonly GroupOffset[];
}

/** One request asks about at most this many groups. */
const groupsPerRequestMax = 200;
const versionWithGroups = 8;
const coordinatorVersionWithKeys = 4;
const groupKeyType = 0;

/** Lists the committed offsets of these groups. Resolves with the results in the order of `groupIds`. */
export async function listOffsetsOfGroups(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<OffsetsOfGroup[]> {
  const results = new Map<string, OffsetsOfGroup>();
  const requests: (() => Promise<void>)[] = [];
  for (const [nodeId, ids] of await coordinatorsOf(calls, groupIds, options, results))
    for (let at = 0; at < ids.length; at += groupsPerRequestMax) {
      const some = ids.slice(at, at + groupsPerRequestMax);
      requests.push(async () => {
        const ask = () => askCoordinator(calls, nodeId, some, options);
        for (const result of await orOlder(ask, () => oneByOne(calls, some, options)))
          results.set(result.groupId, result);
      });
    }
  await Promise.all(requests.map((request) => request()));
  const missing = (groupId: string): OffsetsOfGroup =>
    failed(groupId, clientError("COORDINATOR_NOT_AVAILABLE", `the brokers' responses do not contain group ${groupId}`));
  return groupIds.map((groupId) => results.get(groupId) ?? missing(groupId));
}

/**
 * Looks up the coordinators of these groups. Returns the group ids by the node id of their coordinator. If a group's coordinator cannot be found, puts the
 * error into `results`.
 */
async function coordinatorsOf(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
  results: Map<string, OffsetsOfGroup>,
): Promise<Map<number, string[]>> {
  const byNode = new Map<number, string[]>();
  const add = (groupId: string, nodeId: number): void => {
    const list = byNode.get(nodeId);
    if (list === undefined) byNode.set(nodeId, [groupId]);
    else list.push(groupId);
  };
  await calls.learnBrokers(options);
  for (let at = 0; at < groupIds.length; at += groupsPerRequestMax) {
    const some = groupIds.slice(at, at + groupsPerRequestMax);
    const ask = async (): Promise<void> => {
      const body = { keyType: groupKeyType, coordinatorKeys: some };
      const versions = { ...options, versionMin: coordinatorVersionWithKeys };
      const { coordinators } = await calls.any(ApiKey.FindCoordinator, body, versions);
      for (const { errorCode, errorMessage, key, nodeId } of coordinators) {
        if (errorCode === 0) add(key, nodeId);
        else results.set(key, failed(key, errorFromCode(errorCode, `coordinator of group ${key}`, errorMessage)));
      }
    };
    await orOlder(ask, async () => {
      for (const groupId of some) add(groupId, await calls.cluster.coordinator("group", groupId, options.signal));
    });
  }
  return byNode;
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

async function oneByOne(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<OffsetsOfGroup[]> {
  const results: OffsetsOfGroup[] = [];
  for (const groupId of groupIds) {
    try {
      results.push({ groupId, offsets: await listGroupOffsets(calls, groupId, null, options), error: null });
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      results.push(failed(groupId, error));
    }
  }
  return results;
}

const failed = (groupId: string, error: KafkaError): OffsetsOfGroup => ({ groupId, offsets: [], error });
