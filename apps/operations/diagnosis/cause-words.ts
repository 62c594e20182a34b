// Says why a group is behind, how serious that is, and what to do.
import { replayedTopicOf } from "@blumfeld/core/model";
import { hintWord } from "@blumfeld/host/system";
import { durationText } from "../base/duration-text.ts";
import type { Cause } from "./cause.ts";
import { percent } from "./heat.ts";

export const levelOf = (cause: Cause): "problem" | "warning" =>
  (cause.kind === "stuck" && cause.isUncommitted !== true) || (cause.kind === "slow" && cause.caughtUpMs === null)
    ? "problem"
    : "warning";

export function reasonOf(cause: Cause): string {
  switch (cause.kind) {
    case "nobody":
      return "it has no members";
    case "rebalancing":
      return `it keeps rebalancing${cause.members?.length ? `; coming and going: ${cause.members.join(", ")}` : ""}`;
    case "stuck":
      if (cause.isUncommitted === true)
        return `its member has never committed in ${cause.topic}-${cause.partition}, which begins at offset ${cause.offset}`;
      return `${cause.topic}-${cause.partition} stands still at offset ${cause.offset}${cause.awaitsDatabase ? ", because its worker waits for its database" : ""}`;
    case "transaction":
      return `an open transaction${cause.transactionalId === null ? "" : ` of ${cause.transactionalId}`} holds back ${cause.topic}-${cause.partition}`;
    case "uneven":
      return `${percent(cause.share)} of what waits is in ${cause.topic}-${cause.partition}`;
    case "member":
      return `the member ${cause.member} is slow, and has ${percent(cause.share)} of the lag`;
    case "slow":
      return `${Math.round(cause.written)} records a second are written and ${Math.round(cause.done)} read`;
  }
}

/** A service's work usually stands for a cause that it reports. Changing its group would lose or repeat records. */
function serviceAdviceOf(group: string): string | null {
  const notices = "`blum notice list` shows whether a notice has stopped it";
  const connector = /^connect-(.+)$/.exec(group)?.[1];
  if (connector !== undefined)
    return `\`blum connector status ${hintWord(connector)}\` shows the state of its connector, and ${notices}`;
  if (!group.startsWith("_confluent-ksql-")) return null;
  return `\`blum ksql ${hintWord("SHOW QUERIES;")}\` shows the state of its query, and ${notices}`;
}

/** A replay's group has no consumers, and its lag includes the letters that other replays have sent. */
function replayAdviceOf(group: string): string | null {
  const topic = replayedTopicOf(group);
  if (topic === null) return null;
  return `if it stores the position of \`blum topic replay\`, keep it, or the next replay sends its letters again; \`blum topic dead-letters ${hintWord(topic)}\` lists those that really wait`;
}

export function adviceOf(group: string, cause: Cause): string {
  const name = hintWord(group);
  const ofService = serviceAdviceOf(group);
  if (ofService !== null && (cause.kind === "nobody" || cause.kind === "stuck")) return ofService;
  switch (cause.kind) {
    case "nobody":
      return replayAdviceOf(group) ?? `start its consumers; if it is no longer needed: \`blum group delete ${name}\``;
    case "rebalancing":
      return `look in the members' logs for crashes and max.poll.interval.ms; ${cause.isEager ? "with its eager assignor all members stop each time, which group.protocol=consumer avoids; " : ""}with group.instance.id a restart causes no rebalance`;
    case "stuck": {
      if (cause.awaitsDatabase)
        return "check the database that the worker's log names; the worker continues by itself when that answers";
      const { offset, partition, topic } = cause;
      const doubt = cause.still > 1 ? `${cause.still} partitions stand, so it may also just commit rarely; ` : "";
      const harmless =
        cause.isUncommitted === true
          ? "that is harmless if it began at the end (auto.offset.reset=latest) or keeps its offsets elsewhere; if not, "
          : "";
      return `${harmless || doubt}\`blum consume ${topic} --partition ${partition} --from ${offset} --count 1\` shows the record; to skip it, stop the members and run \`blum group reset ${name} --topic ${topic} --partition ${partition} --to ${offset + 1} --yes\``;
    }
    case "transaction":
      return "let its producer commit or abort; `blum transaction --help` shows how to end it from outside";
    case "uneven":
      return "more members will not help; a handler with keyed concurrency does if the partition has several keys, and a share group if order does not matter";
    case "member":
      return "look at that process and its host; if you stop it, the others take its partitions";
    case "slow": {
      const { caughtUpMs, needs } = cause;
      if (caughtUpMs !== null) return `wait: it will have caught up in about ${durationText(caughtUpMs)}`;
      if (needs === undefined) return `\`blum group why ${name}\` says how many members it needs`;
      return `at today's speed it needs ${needs.members} members${needs.morePartitions ? ", and so more partitions: `blum topic alter TOPIC --partitions N`, which moves keys to other partitions" : ""}`;
    }
  }
}
