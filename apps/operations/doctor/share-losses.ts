// Finds the share groups that have lost messages without processing them. The protocol does not tell the members.
import type { Admin } from "@blumfeld/client";
import { groupBy, pipelinedCalls, sideBySide, someOf, sum } from "@blumfeld/core/base";
import { type Finding, warning } from "@blumfeld/core/base/findings";
import { ApiKey } from "@blumfeld/core/protocol";
import { isShareGroup } from "../diagnosis/group-diagnosis.ts";
import { briefly } from "../diagnosis/sampling.ts";
import type { LogDirState } from "./log-dir-states.ts";

type Loss = LogDirState["shareLosses"][number];

/** A group's offsets show a loss until the group moves on. From its next fetch on, the partition's leader knows it. */
export async function checkShareLosses(admin: Admin, states: readonly LogDirState[]): Promise<Finding[]> {
  const passed = groupBy(
    states.flatMap(({ shareLosses }) => shareLosses),
    ({ groupId }) => groupId,
  );
  const findings: Finding[] = [];
  const groupIds = (await admin.listGroups(briefly)).filter(isShareGroup).map(({ groupId }) => groupId);
  const inOffsets = await sideBySide(groupIds, (groupId) => lossesInOffsets(admin, groupId), pipelinedCalls);
  for (const [at, groupId] of groupIds.entries()) {
    const losses = [...(passed.get(groupId) ?? []), ...inOffsets[at]!];
    if (losses.length === 0) continue;
    const byPartition = groupBy(losses, ({ partition }) => partition);
    const count = sum([...byPartition.values()], (same) => Math.max(...same.map(({ lostCount }) => Number(lostCount))));
    const givenUp = losses.flatMap(({ givenUpOffsets, partition }) =>
      givenUpOffsets.length === 0 ? [] : `${partition} at ${givenUpOffsets.join(", ")}`,
    );
    const offsets =
      givenUp.length === 0 ? "" : `; the latest offsets that it has given up are in ${givenUp.join(" and in ")}`;
    findings.push(
      warning(
        "share groups",
        `the share group ${groupId} has lost about ${count} of the messages in ${someOf([...byPartition.keys()])}: they were deleted before it had processed them, or reached share.delivery.count.limit${offsets}`,
        "send them again, and raise the topic's retention or add members; if the broker's log names the limit, give the group a dead-letter topic",
      ),
    );
  }
  return findings;
}

async function lossesInOffsets(admin: Admin, groupId: string): Promise<Loss[]> {
  const request = { groups: [{ groupId, topics: null }] };
  const { groups } = await admin.request({ groupId }, ApiKey.DescribeShareGroupOffsets, request, briefly);
  return groups
    .flatMap(({ topics }) => topics)
    .flatMap(({ partitions, topicName }) =>
      partitions.map(({ lostCount, partitionIndex }) => ({
        groupId,
        partition: `${topicName}-${partitionIndex}`,
        lostCount,
        givenUpOffsets: [],
      })),
    )
    .filter(({ lostCount }) => lostCount > 0);
}
