// Why the console says that a group is behind. A group that only waits for its next commit keeps up.
import type { ListedGroup } from "@blumfeld/client";
import { causeOf, type GroupFacts, rebalancesMin, stillMsMin } from "@blumfeld/operations/diagnosis/cause";
import { lateMsMinOf } from "@blumfeld/operations/diagnosis/group-sample";
import type { Cause } from "../../contract/index.ts";

/** What the console has learnt about how a group commits. */
export interface CommitHabits {
  /** Whether a classic group has the assignor of Kafka Streams. */
  readonly isStreams: boolean;
  /** The interval that the settings of its connector give. */
  readonly intervalMs: number | undefined;
}

/** For how long a committed offset may stand still, and a record may wait: two commit intervals. */
export function patienceMsOf({ groupId, type }: ListedGroup, { intervalMs = 0, isStreams }: CommitHabits): number {
  return Math.max(stillMsMin, 2 * intervalMs, lateMsMinOf(groupId, isStreams || type.toLowerCase() === "streams"));
}

/** `behindMs`: the age of the oldest unread record, if it is known. */
export function watchedCause(facts: GroupFacts, behindMs: number | null, patienceMs: number): Cause | null {
  const ageMs = behindMs ?? Number.POSITIVE_INFINITY;
  if (ageMs < stillMsMin) return null;
  const cause = causeOf(facts, { stillMsMin: patienceMs, rebalancesMin });
  if (cause === null || cause.kind === "nobody" || cause.kind === "rebalancing") return cause;
  return ageMs < patienceMs ? null : cause;
}
