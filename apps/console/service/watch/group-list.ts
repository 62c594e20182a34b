// Lists the groups of a cluster, also if some of its brokers do not answer.
import type { Admin, ListedGroup } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import type { Failure, GroupType } from "../../contract/index.ts";
import { failureOf } from "../base/console-error.ts";

export interface PlacedGroup extends ListedGroup {
  /** The broker that coordinates the group. */
  readonly brokerId: number;
}

export interface ListedGroups {
  readonly groups: readonly PlacedGroup[];
  /** The errors of the brokers that did not answer. The groups that these brokers coordinate are missing in `groups`. */
  readonly failures: readonly Failure[];
}

const answerMsMax = 3_000;
/** `blum group reset` saves the offsets that it overwrites in groups whose names begin with this. The console does not show these groups. */
const hiddenPrefix = "blum.undo.";

export async function listGroups(admin: Admin, brokerIds: readonly number[]): Promise<ListedGroups> {
  const found = new Map<string, PlacedGroup>();
  const failures: Failure[] = [];
  let last: unknown = null;
  await Promise.all(
    brokerIds.map(async (nodeId) => {
      try {
        const answer = await admin.request({ nodeId }, ApiKey.ListGroups, {}, { timeoutMs: answerMsMax });
        // The balancer's group only elects an instance, and the tab of moves says whether one runs.
        for (const { groupId, groupState: state, groupType: type, protocolType } of answer.groups)
          if (!groupId.startsWith(hiddenPrefix) && protocolType !== "balancer")
            found.set(groupId, { groupId, protocolType, state, type, brokerId: nodeId });
      } catch (error) {
        last = error;
        failures.push(failureOf(error));
      }
    }),
  );
  if (failures.length > 0 && failures.length === brokerIds.length) throw last;
  const groups = [...found.values()].sort((one, other) => (one.groupId < other.groupId ? -1 : 1));
  return { groups, failures };
}

const types: ReadonlySet<string> = new Set(["classic", "consumer", "share", "streams"]);

export const groupTypeOf = (type: string): GroupType => {
  const name = type.toLowerCase();
  return types.has(name) ? (name as GroupType) : "unknown";
};
