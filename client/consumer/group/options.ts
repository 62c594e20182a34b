// The settings of group membership, with Kafka's defaults.

import { clientError } from "../../base/errors.ts";
import { checkedNumber } from "../../connection/options.ts";
import { checkHeartbeat } from "../../group/options.ts";
import { type AnyAssignor, assignorsByName } from "./assignors.ts";

export const pollIntervalMsDefault = 300_000;

export interface GroupOptions {
  /** The consumer group. Needed for `subscribe` and for committing offsets. */
  readonly groupId?: string;
  /** An id that stays the same across restarts. A member that is back within the session timeout then keeps its partitions (KIP-345). */
  readonly groupInstanceId?: string;
  /** The member is removed from the group after this long without a heartbeat. Default 45,000. */
  readonly sessionTimeoutMs?: number;
  /** The time between heartbeats. Default 3,000. */
  readonly heartbeatIntervalMs?: number;
  /** The longest time between two reads by the program. After that, its partitions go to other members. Default 300,000. */
  readonly pollIntervalMsMax?: number;
  /** Whether consumed offsets are committed automatically. Default true. */
  readonly autoCommit?: boolean;
  /** The time between automatic commits. Default 5,000. */
  readonly autoCommitIntervalMs?: number;
  /** Assignors in order of preference: your own, or "range", "roundrobin", "sticky" or "cooperative-sticky". Default range, cooperative-sticky. */
  readonly assignors?: readonly (string | AnyAssignor)[];
  /**
   * Default "auto": the consumer protocol (KIP-848) if the cluster supports it, otherwise the classic one. Also the classic one if you set `assignors`,
   * `sessionTimeoutMs` or `heartbeatIntervalMs`, which only the brokers set in the consumer protocol.
   */
  readonly groupProtocol?: "auto" | "classic" | "consumer";
  /** The brokers' assignor in the consumer protocol: "uniform" or "range". Default: the coordinator chooses one for the group. */
  readonly serverAssignor?: string;
}

export interface ResolvedGroupOptions {
  readonly groupId: string;
  readonly groupInstanceId: string | null;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly pollIntervalMsMax: number;
  readonly autoCommit: boolean;
  readonly autoCommitIntervalMs: number;
  readonly assignors: readonly AnyAssignor[];
  readonly groupProtocol: "auto" | "classic" | "consumer";
  readonly serverAssignor: string | null;
  readonly rack: string | null;
}

function resolveProtocol(options: GroupOptions): "auto" | "classic" | "consumer" {
  const { groupProtocol = "auto" } = options;
  if (!["auto", "classic", "consumer"].includes(groupProtocol))
    throw clientError("CLIENT_INVALID_OPTION", `groupProtocol=${groupProtocol} is not auto, classic or consumer`);
  const classicOnly = (["assignors", "sessionTimeoutMs", "heartbeatIntervalMs"] as const).find(
    (name) => options[name] !== undefined,
  );
  if (classicOnly === undefined) return groupProtocol;
  if (groupProtocol === "consumer")
    throw clientError(
      "CLIENT_INVALID_OPTION",
      `${classicOnly} is configured on the brokers with groupProtocol=consumer; remove the option`,
    );
  return "classic";
}

/** Checks the group's settings and fills in the defaults. Returns null if there is no group id. */
export function resolveGroupOptions(
  options: GroupOptions,
  { rack }: { readonly rack: string | undefined },
): ResolvedGroupOptions | null {
  const { groupId } = options;
  if (groupId === undefined) return null;
  if (groupId === "") throw clientError("CLIENT_INVALID_OPTION", "groupId is empty");
  const sessionTimeoutMs = checkedNumber("sessionTimeoutMs", options.sessionTimeoutMs, 45_000, 1);
  const heartbeatIntervalMs = checkedNumber("heartbeatIntervalMs", options.heartbeatIntervalMs, 3000, 1);
  checkHeartbeat(heartbeatIntervalMs, sessionTimeoutMs);
  const assignors = (options.assignors ?? ["range", "cooperative-sticky"]).map((assignor): AnyAssignor => {
    if (typeof assignor !== "string") return assignor;
    const known = assignorsByName.get(assignor);
    if (known !== undefined) return known;
    const names = [...assignorsByName.keys()].join(", ");
    throw clientError("CLIENT_INVALID_OPTION", `assignors: "${assignor}" is not one of ${names}`);
  });
  if (assignors.length === 0) throw clientError("CLIENT_INVALID_OPTION", "assignors is empty");
  return {
    groupId,
    groupInstanceId: options.groupInstanceId ?? null,
    sessionTimeoutMs,
    heartbeatIntervalMs,
    pollIntervalMsMax: checkedNumber("pollIntervalMsMax", options.pollIntervalMsMax, pollIntervalMsDefault, 1),
    autoCommit: options.autoCommit ?? true,
    autoCommitIntervalMs: checkedNumber("autoCommitIntervalMs", options.autoCommitIntervalMs, 5000, 1),
    assignors,
    groupProtocol: resolveProtocol(options),
    serverAssignor: options.serverAssignor ?? null,
    rack: rack ?? null,
  };
}
