// Asks about many groups with few requests: one finds their coordinators, and each coordinator gets one for all its groups.
import { groupBy, pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { ApiKey, ErrorCode, type RequestInitOf, type ResponseOf } from "@blumfeld/core/protocol";
import { errorFromCode, KafkaError } from "../base/errors.ts";
import { type AdminCalls, type CallOptions, itemError, orOlder } from "./calls.ts";

const groupsPerRequestMax = 200;
const coordinatorVersionWithKeys = 4;
const groupKeyType = 0;

export type Outcomes<Result> = Map<string, Result | KafkaError>;

/** The groups of one request to a coordinator. */
export interface GroupBatch {
  readonly nodeId: number;
  readonly groupIds: readonly string[];
}

export interface CoordinatorCall extends GroupBatch {
  send<Key extends ApiKey>(key: Key, body: RequestInitOf<Key>): Promise<ResponseOf<Key>>;
}

interface GroupPart {
  readonly groupId: string;
  readonly errorCode: number;
  readonly errorMessage?: string | null;
}

/** Returns the error in place of the result. Any other exception is a bug or an abort, and is thrown. */
export function asOutcome(error: unknown): KafkaError {
  if (error instanceof KafkaError) return error;
  throw error;
}

/** Reads each group's part of a response. `kind` names the group in its error, as in "share group". */
export function outcomesOf<Part extends GroupPart, Result>(
  parts: readonly Part[],
  kind: string,
  read: (part: Part) => Result,
): Outcomes<Result> {
  return new Map(
    parts.map((part) => [
      part.groupId,
      itemError(part.errorCode, `${kind} ${part.groupId}`, part.errorMessage) ?? read(part),
    ]),
  );
}

function portionsOf(groupIds: readonly string[]): string[][] {
  return Array.from({ length: Math.ceil(groupIds.length / groupsPerRequestMax) }, (_, at) =>
    groupIds.slice(at * groupsPerRequestMax, (at + 1) * groupsPerRequestMax),
  );
}

/** Returns the node id of each group's coordinator, as the brokers name it now. */
export async function findCoordinators(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<Outcomes<number>> {
  const found: Outcomes<number> = new Map();
  const together = async (coordinatorKeys: readonly string[]): Promise<void> => {
    const form = { ...options, versionMin: coordinatorVersionWithKeys };
    const { coordinators } = await calls.any(ApiKey.FindCoordinator, { keyType: groupKeyType, coordinatorKeys }, form);
    for (const { errorCode, errorMessage, key, nodeId } of coordinators) {
      found.set(key, itemError(errorCode, `coordinator of group ${key}`, errorMessage) ?? nodeId);
      if (errorCode === ErrorCode.NONE) calls.rememberCoordinator(key, nodeId);
    }
  };
  const alone = async (groupId: string): Promise<void> => {
    found.set(groupId, await calls.cluster.coordinator("group", groupId, options.signal).catch(asOutcome));
  };
  await Promise.all([
    calls.learnBrokers(options),
    sideBySide(portionsOf(groupIds), (some) =>
      orOlder(
        () => together(some),
        async () => void (await sideBySide(some, alone, pipelinedCalls)),
      ),
    ),
  ]);
  return found;
}

/** Leaves out the groups without a coordinator. */
export function batchesOf(coordinators: Outcomes<number>): GroupBatch[] {
  return [...groupBy([...coordinators.keys()], (groupId) => coordinators.get(groupId))].flatMap(([nodeId, ids]) =>
    typeof nodeId === "number" ? portionsOf(ids).map((groupIds) => ({ nodeId, groupIds })) : [],
  );
}

async function knownCoordinators(calls: AdminCalls, groupIds: readonly string[], options: CallOptions) {
  const known: Outcomes<number> = new Map();
  for (const groupId of groupIds) {
    const nodeId = calls.rememberedCoordinator(groupId);
    if (nodeId !== undefined) known.set(groupId, nodeId);
  }
  const others = groupIds.filter((groupId) => !known.has(groupId));
  if (others.length === 0) return known;
  if (groupIds.length === 1)
    return known.set(others[0]!, await calls.cluster.coordinator("group", others[0]!, options.signal));
  return new Map([...known, ...(await findCoordinators(calls, others, options))]);
}

/**
 * Resolves with a result or an error for each group, in the order of `groupIds`. Only the groups with a retriable error
 * are asked about again, until the timeout.
 */
export async function askCoordinators<Result>(
  calls: AdminCalls,
  groupIds: readonly string[],
  options: CallOptions,
  ask: (call: CoordinatorCall) => Promise<Outcomes<Result>>,
): Promise<(Result | KafkaError)[]> {
  if (groupIds.length === 0) return [];
  const outcomes: Outcomes<Result> = new Map();
  let open = [...new Set(groupIds)];
  const attempt = async (_: number, signal: AbortSignal): Promise<void> => {
    const coordinators = await knownCoordinators(calls, open, { signal, timeoutMs: options.timeoutMs });
    for (const [groupId, found] of coordinators) if (found instanceof KafkaError) outcomes.set(groupId, found);
    await sideBySide(batchesOf(coordinators), async (batch) => {
      const send: CoordinatorCall["send"] = async (key, body) =>
        (await calls.cluster.request(batch.nodeId, key, body, { signal })).body;
      const found = await ask({ ...batch, send }).catch(asOutcome);
      for (const groupId of batch.groupIds)
        outcomes.set(groupId, found instanceof KafkaError ? found : (found.get(groupId) ?? unanswered(groupId)));
    });
    open = open.filter((groupId) => isRetriable(outcomes.get(groupId)));
    for (const groupId of open) calls.forgetCoordinator("group", groupId);
    if (open.length > 0) throw outcomes.get(open[0]!);
  };
  const { signal, timeoutMs } = options;
  const failure = await calls.cluster.retrying(attempt, { signal, timeoutMs }).then(() => null, asOutcome);
  // A coordinator that has stayed silent until the timeout may have been replaced.
  for (const groupId of open) calls.forgetCoordinator("group", groupId);
  return groupIds.map((groupId) => outcomes.get(groupId) ?? failure ?? unanswered(groupId));
}

const isRetriable = (outcome: unknown): boolean => outcome instanceof KafkaError && outcome.retriable;

const unanswered = (groupId: string): KafkaError => errorFromCode(ErrorCode.UNKNOWN_SERVER_ERROR, `group ${groupId}`);
