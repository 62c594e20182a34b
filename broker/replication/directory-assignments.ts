// Tells the controller which log directory each of this broker's replicas is in (KIP-858), if the metadata does not have the right one. That happens because a
// broker with several directories chooses one itself, and because replicas move. When a directory fails, the controller then knows which replicas are lost. One
// request at a time.
import type { Logger, Timers, Uuid } from "@blumfeld/core/base";
import { directoryLost } from "@blumfeld/core/controller";
import { ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import type { ControllerChannel } from "../base/interfaces.ts";
import { anonymousPrincipal } from "../base/security-interfaces.ts";
import type { Partition } from "../partition/partition.ts";

/** The pause before the directories are reported again, after a refusal or while the broker is not registered. */
const assignmentRetryMs = 500;
const assignmentRequestMsMax = 30_000;
/** The most replicas in one AssignReplicasToDirs request, as in Kafka. */
const assignmentsPerRequestMax = 2_250;

export interface DirectoryAssignmentsParts {
  readonly nodeId: number;
  readonly brokerEpoch: () => number;
  readonly channel: ControllerChannel;
  /** The id of the log directory with this path; null if it has none. */
  readonly directoryIdOf: (path: string) => Uuid | null;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class DirectoryAssignments {
  private readonly parts: DirectoryAssignmentsParts;
  private wanted = new Map<Partition, Uuid>();
  private isQueued = false;
  private isAsking = false;
  private isClosed = false;

  constructor(parts: DirectoryAssignmentsParts) {
    this.parts = parts;
  }

  /** Checks whether the metadata has the right log directory for this broker's replica. `assigned`: the directory according to the metadata. */
  check(partition: Partition, assigned: Uuid | undefined): void {
    if (partition.log === null || assigned === undefined) return;
    const actual = this.parts.directoryIdOf(partition.log.directory);
    if (actual === null || actual === assigned || assigned === directoryLost) {
      this.wanted.delete(partition);
      return;
    }
    this.wanted.set(partition, actual);
    this.queue(0);
  }

  close(): void {
    this.isClosed = true;
    this.wanted.clear();
  }

  private queue(delayMs: number): void {
    if (this.isQueued || this.isAsking || this.isClosed) return;
    this.isQueued = true;
    this.parts.timers.after(delayMs, () => {
      this.isQueued = false;
      void this.send();
    });
  }

  private async send(): Promise<void> {
    const { brokerEpoch, logger } = this.parts;
    if (this.isClosed || this.wanted.size === 0) return;
    if (brokerEpoch() < 0) return this.queue(assignmentRetryMs);
    this.isAsking = true;
    let isTaken = false;
    try {
      isTaken = await this.request();
    } catch (error) {
      logger.debug({ error: String(error) }, "no controller has accepted the log directories of the replicas yet");
    }
    this.isAsking = false;
    if (this.wanted.size > 0) this.queue(isTaken ? 0 : assignmentRetryMs);
  }

  private async request(): Promise<boolean> {
    const { brokerEpoch, channel, logger, nodeId } = this.parts;
    const asked = [...this.wanted].slice(0, assignmentsPerRequestMax);
    const origin = { principal: anonymousPrincipal, clientAddress: "", listenerName: "", clientId: null };
    const request = {
      brokerId: nodeId,
      brokerEpoch: BigInt(brokerEpoch()),
      directories: directoriesOf(asked),
      adoptions: null,
    };
    const answer = await channel.request(ApiKey.AssignReplicasToDirs, request, {
      ...origin,
      timeoutMs: assignmentRequestMsMax,
    });
    const { errorCode = ErrorCode.NONE } = answer;
    if (errorCode !== ErrorCode.NONE) {
      logger.warn(
        { error: errorOf(errorCode).name },
        "the controller did not accept the log directories of the replicas; the broker sends them again",
      );
      return false;
    }
    // The controller has answered, so no replica in this request has to be reported again, not even one that the controller has refused. It refuses a replica
    // if its metadata does not assign the replica to this broker. If the metadata does that later, `check` is called for the replica again.
    for (const [partition, directory] of asked)
      if (this.wanted.get(partition) === directory) this.wanted.delete(partition);
    return true;
  }
}

function directoriesOf(asked: readonly (readonly [Partition, Uuid])[]) {
  const byDirectory = new Map<Uuid, Map<Uuid, { partitionIndex: number }[]>>();
  for (const [{ index, topicId }, id] of asked) {
    const topics = byDirectory.get(id) ?? new Map<Uuid, { partitionIndex: number }[]>();
    byDirectory.set(id, topics);
    const partitions = topics.get(topicId) ?? [];
    topics.set(topicId, partitions);
    partitions.push({ partitionIndex: index });
  }
  return Array.from(byDirectory, ([id, topics]) => ({
    id,
    topics: Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions })),
  }));
}
