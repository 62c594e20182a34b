// Connectors as steps of pipelines: their topics, what is known to be in their way, and the evidence of their tasks.

import { commaList } from "@blumfeld/core/base";
import type { Obstacle, Step, TaskEvidence } from "@blumfeld/core/freshness";
import { lossesOf, type Notice } from "@blumfeld/service";
import { isStopping } from "@blumfeld/service/notices";
import { waitReasonOf } from "../client/waiting.ts";
import type { ConnectorEntry } from "../herder/cluster-config.ts";
import { rehearsalReason } from "../runtime/rehearsal-runtime.ts";
import type { Status } from "../topics/status-records.ts";

export interface ConnectorFacts extends Pick<ConnectorEntry, "name" | "config" | "target"> {
  readonly isSink: boolean;
  /** Whether the cluster is a rehearsal, in which no connector runs. */
  readonly isRehearsal?: boolean | undefined;
  /** Those of the connector and its tasks. */
  readonly statuses: readonly Pick<Status, "state" | "trace">[];
  /** The topics that the workers have seen it use. */
  readonly usedTopics: readonly string[];
  readonly notices: readonly Notice[];
  readonly tasks: readonly TaskEvidence[];
  readonly canProve: boolean;
  readonly guarantee?: Step["guarantee"];
  /** The source connector that a sink's settings name, if there is no such connector. */
  readonly missingSource?: string | undefined;
  /** Removes from a trace what its reader may not see. */
  hide(text: string): string;
}

export function connectorSteps(connectors: readonly ConnectorFacts[]): Step[] {
  const readTopics = connectors.flatMap(readsOf);
  return connectors.map((facts) => {
    const writes = writesOf(facts, readTopics);
    return {
      kind: "connector",
      name: facts.name,
      reads: readsOf(facts),
      writes,
      tasks: facts.tasks,
      stageCount: 1,
      obstacle: obstacleOf(facts),
      losses: lossesOf(facts.notices, writes),
      guarantee: facts.guarantee,
    };
  });
}

function readsOf({ config, isSink, usedTopics }: ConnectorFacts): readonly string[] {
  if (!isSink) return [];
  // The workers keep listing a topic that was taken out of a sink's settings.
  return config["topics.regex"]?.trim() ? usedTopics : commaList(config.topics);
}

/** The settings count if the source has written nothing yet, or if the workers do not track topics. */
function writesOf({ config, isSink, usedTopics }: ConnectorFacts, readTopics: readonly string[]): readonly string[] {
  if (isSink) return [];
  const prefix = config["topic.prefix"];
  const prefixed = prefix ? readTopics.filter((topic) => topic.startsWith(`${prefix}.`)) : [];
  const named = [...commaList(config.topic ?? config["kafka.topic"]), ...prefixed];
  return usedTopics.length > 0 ? usedTopics : [...new Set(named)];
}

function obstacleOf({
  canProve,
  hide,
  isRehearsal,
  missingSource,
  name,
  notices,
  statuses,
  target,
}: ConnectorFacts): Obstacle | null {
  if (target !== "STARTED") return { state: "paused", reason: `It is ${target.toLowerCase()}.` };
  if (isRehearsal) return { state: "paused", reason: rehearsalReason };
  const failed = statuses.find(({ state }) => state === "FAILED");
  if (failed !== undefined)
    return { state: "stalled", reason: `It has failed: ${hide(failed.trace ?? "").split("\n")[0]}` };
  const stopping = notices.find(isStopping);
  if (stopping !== undefined)
    return { state: "stalled", reason: `It waits until its notice ${stopping.subject} is dismissed.` };
  const waitReason = waitReasonOf(statuses);
  if (waitReason !== null) return { state: "stalled", reason: hide(waitReason) };
  if (missingSource) {
    // `blum lake add` puts both on the same workers. The source of any other sink may run elsewhere.
    const state = name.startsWith("lake-") ? "stalled" : "unknown";
    return { state, reason: `These workers do not have its source connector ${missingSource}.` };
  }
  return canProve ? null : { state: "unknown", reason: "Its plug-in or its system does not say where the data ends." };
}

/**
 * Joins what several workers know of one connector. `taskCount` is the number of tasks that it should have.
 * `olderUrl` names one of its workers that lacks the route, as those of release 0.4 and of Apache Kafka do.
 */
export function joinedStep(own: Step, others: readonly Step[], taskCount: number, olderUrl?: string): Step {
  const parts = [own, ...others.filter(({ name }) => name === own.name)];
  const tasks = parts.flatMap((part) => part.tasks);
  const isWhole = tasks.length === taskCount;
  const missing: Obstacle =
    olderUrl !== undefined
      ? { state: "unknown", reason: `The worker at ${olderUrl} does not say how far its tasks are.` }
      : { state: "behind", reason: `It has ${taskCount} tasks, of which ${tasks.length} run.` };
  const obstacle = parts.find((part) => part.obstacle !== null)?.obstacle ?? (isWhole ? null : missing);
  return { ...own, tasks: isWhole ? tasks : [], obstacle };
}
