// Gives a service's own topic its configured number of replicas. A service also has to start on a single broker, so it
// creates its topics with the brokers that the cluster has. It cannot know whether more will come, and so it watches.
import { housekeepingMs, type Logger, sleep, type Timers } from "../base/index.ts";
import { type PartitionReplicas, type RunningBroker, withMissingReplicas } from "./missing-replicas.ts";

interface Call {
  readonly signal: AbortSignal;
}

interface Outcome {
  readonly error: Error | null;
}

interface DescribedTopic extends Outcome {
  readonly partitions: readonly (PartitionReplicas & { readonly isr: readonly number[] })[];
}

type Reassignment = PartitionReplicas & { readonly topic: string };

/** The calls of the client's `Admin` that the repair needs. */
export interface ReplicaAdmin {
  describeCluster(call: Call): Promise<{ readonly nodes: readonly RunningBroker[] }>;
  describeTopics(names: readonly string[], call: Call): Promise<readonly DescribedTopic[]>;
  listReassignments(call: Call): Promise<readonly Reassignment[]>;
  alterReassignments(wanted: readonly Reassignment[], call: Call): Promise<readonly Outcome[]>;
}

export interface ReplicaRepairParts {
  readonly admin: ReplicaAdmin;
  readonly timers: Pick<Timers, "after" | "housekeepingMsMax">;
  readonly logger?: Logger | undefined;
  readonly topic: string;
  readonly replicationFactor: number;
}

type CheckOutcome = "complete" | "waiting" | "refused";

export const replicaCheckMs = 5_000;
/** A refusal mostly lasts, as for a missing permission, and each attempt adds a line to the brokers' audit log. */
export const refusalBackoffMs = 10 * 60_000;

export class ReplicaRepair {
  /** Resolves when the topic has all its replicas in sync, or the repair is closed. Never rejects. */
  readonly ended: Promise<void>;
  private readonly parts: ReplicaRepairParts;
  private readonly closing = new AbortController();
  private readonly call: Call = { signal: this.closing.signal };

  constructor(parts: ReplicaRepairParts) {
    this.parts = parts;
    this.ended = this.watch();
  }

  close(): Promise<void> {
    this.closing.abort();
    return this.ended;
  }

  private async watch(): Promise<void> {
    const { logger, timers, topic } = this.parts;
    const { signal } = this.call;
    while (!signal.aborted) {
      let outcome: CheckOutcome = "waiting";
      try {
        outcome = await this.check();
      } catch (error) {
        // The service itself reports a cluster that it cannot reach.
        logger?.debug({ topic, error: String(error) }, "the topic's replicas could not be checked");
        if ((error as { code?: unknown }).code === "CLIENT_CLOSED") return;
      }
      if (outcome === "complete") return;
      await sleep(timers, outcome === "refused" ? refusalBackoffMs : housekeepingMs(timers, replicaCheckMs), signal);
    }
  }

  private async check(): Promise<CheckOutcome> {
    const { admin, logger, replicationFactor, topic } = this.parts;
    const { nodes } = await admin.describeCluster(this.call);
    if (nodes.length === 1 && replicationFactor > 1) return "waiting";
    const { error, partitions } = (await admin.describeTopics([topic], this.call))[0]!;
    if (error !== null) throw error;
    // The list of replicas does not prove it, because it is longer while a replica moves.
    if (partitions.every(({ isr }) => isr.length >= replicationFactor)) return "complete";
    const wanted = withMissingReplicas(partitions, nodes, replicationFactor);
    if (wanted.length === 0) return "waiting";
    try {
      await this.reassign(wanted);
      return "waiting";
    } catch (refusal) {
      if (this.call.signal.aborted || (refusal as { retriable?: unknown }).retriable === true) throw refusal;
      const brokers = nodes.map(({ nodeId }) => nodeId).join(",");
      const factor = Math.min(replicationFactor, nodes.length);
      logger?.warn(
        { topic, error: String(refusal) },
        `the topic ${topic} has fewer than ${factor} replicas, and the cluster refuses to add them. As an ` +
          `administrator, run: blum cluster reassign ${topic} ${brokers} --replication-factor ${factor} --yes`,
      );
      return "refused";
    }
  }

  private async reassign(wanted: readonly PartitionReplicas[]): Promise<void> {
    const { admin, logger, replicationFactor, topic } = this.parts;
    // A new reassignment would replace one that an operator or the balancer has begun.
    if ((await admin.listReassignments(this.call)).some((moving) => moving.topic === topic)) return;
    const reassignments = wanted.map((partition) => ({ topic, ...partition }));
    for (const { error } of await admin.alterReassignments(reassignments, this.call)) if (error !== null) throw error;
    logger?.info({ topic, replicationFactor }, "the topic had fewer replicas than configured, and gets more");
  }
}
