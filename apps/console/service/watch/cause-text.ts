// Says in a sentence why a group is behind, for findings and logs. The page has richer texts of its own.
import { durationText } from "@blumfeld/operations/base/duration-text";
import { reasonOf } from "@blumfeld/operations/diagnosis/cause-words";
import type { GroupState } from "./group-watch.ts";

export function causeText(group: string, { behindMs, cause }: Pick<GroupState, "behindMs" | "cause">): string {
  const late = behindMs === null ? `group ${group} is behind` : `group ${group} is ${durationText(behindMs)} behind`;
  return cause === null ? late : `${late}: ${reasonOf(cause)}`;
}
