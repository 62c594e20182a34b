// Computes the target assignment of a whole streams group, and the records for what changed.
import type { GroupRecord } from "../base/group.ts";
import type { StreamsGroupConfig } from "../base/streams-config.ts";
import { assignSticky } from "./sticky-assignor.ts";
import type { StreamsGroup } from "./streams-group.ts";
import type { StreamsMember } from "./streams-member.ts";
import { streamsTargetEpochRecord, streamsTargetRecord } from "./streams-records.ts";
import { noTaskTarget, sameTaskTarget, type TaskTarget } from "./tasks.ts";
import type { ConfiguredTopology } from "./topology-configure.ts";

/** Computes each member's tasks. As long as the topology cannot run, for example because topics are missing, no member gets tasks. */
export function makeStreamsTarget(
  group: StreamsGroup,
  members: readonly StreamsMember[],
  configured: ConfiguredTopology,
  { rackTags, standbyReplicaCount }: StreamsGroupConfig,
  assignmentEpoch: number,
  nowMs: number,
  targetOf = (memberId: string): TaskTarget => group.targetOf(memberId),
): { readonly targets: ReadonlyMap<string, TaskTarget>; readonly records: GroupRecord[] } {
  const { groupId } = group;
  const isReady = configured.status === null && configured.subtopologies !== null;
  const targets = isReady
    ? assignSticky(
        members.map(({ memberId, processId, clientTags }) => ({
          memberId,
          processId,
          places: rackTags.map((tag) => clientTags.find(({ key }) => key === tag)?.value),
          target: targetOf(memberId),
        })),
        [...configured.subtopologies].map(([id, { taskCount, isStateful }]) => ({ id, taskCount, isStateful })),
        standbyReplicaCount,
      )
    : new Map(members.map(({ memberId }) => [memberId, noTaskTarget]));
  const records: GroupRecord[] = [];
  for (const [memberId, target] of targets) {
    const before = group.targets.get(memberId);
    if (before === undefined || !sameTaskTarget(before, target))
      records.push(streamsTargetRecord(groupId, memberId, target));
  }
  records.push(streamsTargetEpochRecord(groupId, assignmentEpoch, nowMs));
  return { targets, records };
}
