// Says in a sentence why a group is behind, for findings and logs. The page has richer texts of its own.
import { durationText } from "@blumfeld/operations/base/duration-text";
import type { Cause } from "../../contract/index.ts";
import type { GroupState } from "./group-watch.ts";

export function causeText(group: string, { behindMs, cause }: Pick<GroupState, "behindMs" | "cause">): string {
  const late = behindMs === null ? `group ${group} is behind` : `group ${group} is ${durationText(behindMs)} behind`;
  return cause === null ? late : `${late}: ${reasonOf(cause)}`;
}

function reasonOf(cause: Cause): string {
  switch (cause.kind) {
    case "nobody":
      return "it has no members";
    case "rebalancing":
      return `the console has found its members rebalancing ${cause.times} times in ten minutes`;
    case "stuck":
      return `${cause.topic}-${cause.partition} stands still at offset ${cause.offset}`;
    case "transaction":
      return `an open transaction${cause.transactionalId === null ? "" : ` of ${cause.transactionalId}`} holds back ${cause.topic}-${cause.partition}`;
    case "uneven":
      return `${Math.round(cause.share * 100)} % of what waits is in ${cause.topic}-${cause.partition}`;
    case "slow":
      return `${Math.round(cause.written)} records a second are written and ${Math.round(cause.done)} read`;
  }
}
