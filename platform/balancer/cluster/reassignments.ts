// Starts, follows and cancels moves.
import {
  type Admin,
  KafkaError,
  type LogDirDescription,
  type OngoingReassignment,
  type ReassignmentOptions,
} from "@blumfeld/client";
import { addedBy, type Move, type MoveState, type PartitionName, partitionName } from "@blumfeld/core/balance";
import { assert, groupBy, groupByTopic, sum } from "@blumfeld/core/base";

/** For calls that every broker gets, so that one that has just died delays the others' results no longer than this. */
export const brokerCall = { timeoutMs: 5_000 };

/** A broker that does not have the replica yet responds with this, and remembers the directory for it. */
const replicaNotCreatedYet = "REPLICA_NOT_AVAILABLE";

/** The replicas that a partition has when its reassignment is complete. */
export const targetOf = ({ removingReplicas, replicas }: OngoingReassignment): number[] =>
  replicas.filter((id) => !removingReplicas.includes(id));

/** One log of a partition in a broker's directory. */
type Copy = LogDirDescription["replicas"][number] & { readonly brokerId: number; readonly path: string };

export class Reassignments {
  readonly #admin: Admin;

  constructor(admin: Admin) {
    this.#admin = admin;
  }

  /**
   * Chooses the log directories of the new replicas, and then sends the reassignments. Returns the errors of the moves
   * that were refused, by their partitions' names.
   */
  async start(
    moves: readonly Move[],
    { keepsReplicationFactor, signal }: ReassignmentOptions,
  ): Promise<Map<string, KafkaError>> {
    const refused = new Map<string, KafkaError>();
    const placed = moves.flatMap(({ directories, partition, topic }) =>
      directories.map((one) => ({ topic, partition, ...one })),
    );
    // This one error only says that the broker lacks the replica so far, and will create it in that directory.
    for (const one of await this.#admin.moveReplicas(placed, { signal }))
      if (one.error !== null && one.error.code !== replicaNotCreatedYet) refused.set(partitionName(one), one.error);
    const wanted = moves.filter((move) => !refused.has(partitionName(move)));
    const altered = await this.#admin.alterReassignments(wanted, { keepsReplicationFactor, signal }).catch((error) => {
      // Kafka before 4.1 does not have the option `keepsReplicationFactor`, so the request is sent again without it.
      if (!(error instanceof KafkaError) || error.code !== "UNSUPPORTED_VERSION") throw error;
      return this.#admin.alterReassignments(wanted, { signal });
    });
    for (const one of altered) if (one.error !== null) refused.set(partitionName(one), one.error);
    return refused;
  }

  /**
   * Reads how far each move has come. The results are in the order of `moves`. Each has the partition's metadata, the
   * target of its reassignment if one is in progress, the progress of replicas that change their log directory, and the
   * bytes that the new copies have so far.
   */
  async states(moves: readonly Move[]): Promise<MoveState[]> {
    if (moves.length === 0) return [];
    const ongoing = new Map((await this.#admin.listReassignments()).map((one) => [partitionName(one), one]));
    const described = await this.#admin.describeTopics([...groupByTopic(moves).keys()]);
    const failed = described.find(({ error }) => error !== null && error.code !== "UNKNOWN_TOPIC_OR_PARTITION");
    if (failed !== undefined) throw failed.error;
    const topics = new Map(described.map(({ name, partitions }) => [name, partitions]));
    const copies = await this.copies(
      moves.filter((move) => ongoing.has(partitionName(move)) || move.directories.length > 0),
    );
    return moves.map((move) => {
      const reassignment = ongoing.get(partitionName(move));
      const logs = copies.get(partitionName(move)) ?? [];
      // For each replica that only changes its directory: its log in the new one, if that exists.
      const inNewDirectories = move.directories
        .filter(({ brokerId }) => move.from.includes(brokerId))
        .map(({ brokerId, path }) => logs.find((copy) => copy.brokerId === brokerId && copy.path === path));
      const newCopies = [...inNewDirectories, ...logs.filter(({ brokerId }) => addedBy(move).includes(brokerId))];
      const partitions = topics.get(move.topic);
      assert(partitions !== undefined, "each topic that was asked for is described");
      return {
        partition: partitions[move.partition] ?? null,
        reassignedTo: reassignment === undefined ? null : targetOf(reassignment),
        directories: directoryProgressOf(inNewDirectories),
        copiedBytes: sum(newCopies, (copy) => copy?.sizeBytes ?? 0),
      };
    });
  }

  /** Cancels the moves, so that their replicas stay where they were. */
  async cancel(moves: readonly (PartitionName & Pick<Move, "directories">)[], signal?: AbortSignal): Promise<void> {
    if (moves.length === 0) return;
    const cancelled = moves.map(({ partition, topic }) => ({ topic, partition, replicas: null }));
    const results = await this.#admin.alterReassignments(cancelled, { signal });
    const refused = results.find(({ error }) => error !== null && error.code !== "NO_REASSIGNMENT_IN_PROGRESS");
    if (refused !== undefined) throw refused.error;
    // A replica's move to another directory is cancelled by asking to move it to its present one. If that is cordoned,
    // the broker refuses, and the move completes.
    const copies = await this.copies(moves.filter(({ directories }) => directories.length > 0));
    const presentLogs = [...copies.values()].flatMap((logs) =>
      logs.filter((copy) => !copy.isFuture && logs.some((other) => other.isFuture && other.brokerId === copy.brokerId)),
    );
    await this.#admin.moveReplicas(presentLogs, { signal });
  }

  /** Elects the preferred leaders. One that is not in sync is left to the controller, which tries again by itself. */
  async elect(partitions: readonly PartitionName[], signal?: AbortSignal): Promise<void> {
    if (partitions.length > 0) await this.#admin.electLeaders("preferred", partitions, { signal });
  }

  /** The logs that the active brokers have of these partitions, by the partitions' names. */
  async copies(partitions: readonly PartitionName[]): Promise<Map<string, Copy[]>> {
    if (partitions.length === 0) return new Map();
    const topics = [...groupByTopic(partitions)].map(([name, own]) => ({
      name,
      partitions: own.map((one) => one.partition),
    }));
    const directories = await this.#admin.describeLogDirs(null, { ...brokerCall, topics });
    const all = directories.flatMap(({ brokerId, path, replicas }) =>
      replicas.map((one) => ({ ...one, brokerId, path })),
    );
    return groupBy(all, partitionName);
  }
}

/**
 * The progress of a move's replicas that change their log directory within a broker. `copies` has the log of each in
 * its new directory, or undefined if there is none. Kafka calls a log "future" while it is being copied.
 */
function directoryProgressOf(copies: readonly (Copy | undefined)[]): MoveState["directories"] {
  if (copies.some((copy) => copy?.isFuture)) return "copying";
  return copies.includes(undefined) ? "absent" : "arrived";
}
