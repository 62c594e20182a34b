// Decides which topics are mirrored. Does no IO.
import type { NameFilter } from "./name-filter.ts";
import type { ReplicationPolicy } from "./policy.ts";

export interface TopicChoice {
  readonly policy: ReplicationPolicy;
  readonly targetAlias: string;
  readonly isWanted: NameFilter;
  /** Whether topics with heartbeats are mirrored even if the user's patterns do not include them. */
  readonly withHeartbeats: boolean;
}

/**
 * Whether a topic of the source is mirrored: the user wants it, it is not an internal topic, and it has not come from the target. Without the last rule,
 * clusters that mirror each other would copy the same records back and forth forever.
 */
export function isMirrored({ isWanted, policy, targetAlias, withHeartbeats }: TopicChoice, topic: string): boolean {
  if (policy.isInternal(topic) || policy.hasBeenAt(targetAlias, topic)) return false;
  return isWanted(topic) || (withHeartbeats && policy.isHeartbeats(topic));
}
