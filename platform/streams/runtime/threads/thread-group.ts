// Chooses how a thread takes part in its application's group: with the streams protocol, the classic one, or not at all.
import { type Admin, ClassicStreamsMember, StreamsMember, type StreamsTopology } from "@blumfeld/client";
import type { Clock, Logger } from "@blumfeld/core/base";
import { StreamsError, TopologyError } from "../../errors.ts";
import type { TopologyDefinition } from "../../topology/definition.ts";
import { isGlobal, subtopologiesOf } from "../../topology/subtopologies.ts";
import { alert } from "../alerts.ts";
import { clientOptionsOf, type KafkaStreamsOptions } from "../options.ts";
import type { TaskGroup } from "../task-group.ts";
import { patternSources } from "../task-parts.ts";

export interface ThreadGroupOptions {
  readonly definition: TopologyDefinition;
  readonly streams: KafkaStreamsOptions;
  readonly topology: StreamsTopology;
  /** The thread's name, which ends with its number. */
  readonly name: string;
  readonly processId: string | undefined;
  readonly copiedOffsets: () => ReadonlyMap<string, number>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export function threadGroup(options: ThreadGroupOptions): TaskGroup {
  const { clock, copiedOffsets, definition, logger, name, processId, streams, topology } = options;
  if (topology.subtopologies.length === 0 && subtopologiesOf(definition).some(isGlobal)) return noGroup(clock);
  const { applicationId, groupInstanceId, heartbeatIntervalMs, sessionTimeoutMs, standbyReplicas } = streams;
  const { acceptableRecoveryLag, probingRebalanceIntervalMs, rack, rebalanceTimeoutMs, warmupReplicasMax } = streams;
  const membership = {
    ...clientOptionsOf(streams),
    endpoint: streams.applicationServer,
    groupId: applicationId,
    processId,
    rack,
    rebalanceTimeoutMs,
    topology,
  };
  const warmUp = { acceptableRecoveryLag, probingRebalanceIntervalMs, warmupReplicasMax };
  if (groupProtocolOf(streams, definition) === "classic")
    return new ClassicStreamsMember({
      ...membership,
      ...warmUp,
      copiedOffsets,
      // Each thread is a member of its own. Kafka Streams numbers them in the same way.
      groupInstanceId: groupInstanceId && `${groupInstanceId}${name.slice(name.lastIndexOf("-"))}`,
      heartbeatIntervalMs,
      sessionTimeoutMs,
      standbyReplicas,
    });
  if (standbyReplicas !== undefined)
    logger.warn(
      { ...alert, standbyReplicas },
      `standbyReplicas has no effect with the group protocol "streams": set streams.num.standby.replicas of the group ${applicationId} instead`,
    );
  for (const [option, value] of Object.entries(warmUp))
    if (value !== undefined)
      logger.warn(alert, `${option} has no effect with the group protocol "streams": set groupProtocol to "classic"`);
  return new StreamsMember(membership);
}

/**
 * With the streams protocol, the session timeout and the heartbeat interval are settings of the group. Sets those that
 * the program has chosen. If the brokers refuse, the application runs with the group's values, and warns.
 */
export async function configureGroup(
  group: TaskGroup,
  { applicationId, heartbeatIntervalMs, sessionTimeoutMs }: KafkaStreamsOptions,
  { admin, logger, signal }: { readonly admin: Admin; readonly logger: Logger; readonly signal: AbortSignal },
): Promise<void> {
  const wanted = {
    "streams.session.timeout.ms": sessionTimeoutMs,
    "streams.heartbeat.interval.ms": heartbeatIntervalMs,
  };
  const changes = Object.entries(wanted).flatMap(([name, value]) =>
    value === undefined ? [] : [{ name, operation: "set" as const, value: String(value) }],
  );
  if (!(group instanceof StreamsMember) || changes.length === 0) return;
  const [outcome] = await admin.alterConfigs([{ type: "group", name: applicationId, changes }], { signal });
  if (outcome?.error == null) return;
  const texts = changes.map(({ name, value }) => `${name}=${value}`).join(" and ");
  logger.warn(
    { ...alert, error: String(outcome.error) },
    `the brokers refuse ${texts} for the group ${applicationId}, which keeps its own values: change the brokers' limits, or set groupProtocol to "classic"`,
  );
}

/**
 * A streams group has no topics by pattern, and static members only from Kafka 4.4 on, so an application with either
 * uses the classic protocol. Throws a TopologyError if it has asked for the protocol `streams`.
 */
function groupProtocolOf(streams: KafkaStreamsOptions, topology: TopologyDefinition): "streams" | "classic" {
  const { groupInstanceId, groupProtocol: chosen } = streams;
  const [source] = patternSources(topology);
  if (source === undefined) return chosen ?? (groupInstanceId === undefined ? "streams" : "classic");
  if (chosen !== "streams") return "classic";
  throw new TopologyError(
    `${source.name} reads topics by the pattern ${source.topics}, which the group protocol "streams" does not support: omit groupProtocol, or set it to "classic"`,
  );
}

/** An application with only global tables has no tasks to divide and no offsets, so it joins no group. */
function noGroup(clock: Clock): TaskGroup {
  const refuse = () => Promise.reject(new StreamsError("an application with only global tables has no offsets"));
  const done = () => Promise.resolve();
  return {
    tasks: { active: [], standby: [], warmup: [], isLost: false },
    lease: {
      isValid: true,
      get confirmedMs() {
        return clock.wallMs();
      },
      renewed: done,
    },
    isSettled: () => Promise.resolve(true),
    start: done,
    commit: refuse,
    committed: refuse,
    withSteadyEpoch: refuse,
    shutdownApplication: done,
    close: done,
  };
}
