// Reads the state of a cluster for the planner. From one read to the next, it remembers the partitions' rates and since
// when brokers are fenced.
import type { Admin, LogDirDescription, NodeDescription, TopicDescription } from "@blumfeld/client";
import type { BrokerState, ClusterState, DirectoryState, PartitionState } from "@blumfeld/core/balance";
import { type Clock, groupBy, uuidZero } from "@blumfeld/core/base";
import { demotionSetting, isDemoting } from "@blumfeld/core/model/settings";
import type { Drain, Tuning } from "../state/index.ts";
import { brokerCall, targetOf } from "./reassignments.ts";
import { type Measured, Traffic } from "./traffic.ts";

/**
 * A *draft* is the state of a partition while it is put together from several responses. Its `freedom` says which of
 * the planner's rules may move the partition. With "moving" none may, because a move is in progress.
 */
type Draft = { -readonly [Key in keyof PartitionState]: PartitionState[Key] } & Measured & {
    paths: (string | null)[];
  };

/** `blum start --cores` gives the further brokers of a machine ids in steps of this. */
const coreIdStep = 1000;
const none: readonly number[] = [];

export class Observer {
  readonly #admin: Admin;
  readonly #clock: Clock;
  readonly #traffic: Traffic;
  #fencedSinceMs = new Map<number, number>();
  #readCount = 0;
  #brokerIds: ReadonlySet<number> = new Set();

  constructor(admin: Admin, clock: Clock) {
    this.#admin = admin;
    this.#clock = clock;
    this.#traffic = new Traffic(admin);
  }

  /** Whether the partitions' rates are known, which takes two reads of the cluster. */
  get hasRates(): boolean {
    return this.#readCount > 1;
  }

  /** Whether the brokers of the last read are all active, and there is no other. This takes one small request. */
  async hasSameBrokers(): Promise<boolean> {
    const { nodes } = await this.#admin.describeCluster();
    return nodes.length === this.#brokerIds.size && nodes.every(({ nodeId }) => this.#brokerIds.has(nodeId));
  }

  /**
   * Reads the brokers, their directories and all partitions. `drains` has the operators' drains by broker id. Each
   * partition is first a mutable `Draft`, which the later responses complete.
   */
  async clusterState(tuning: Tuning, drains: ReadonlyMap<string, Drain>): Promise<ClusterState> {
    const admin = this.#admin;
    // The reassignments are listed both before and after the topics are read, so that one which begins or ends
    // meanwhile is not missed.
    const ongoing = await admin.listReassignments();
    const topics = new Map<string, Draft[]>();
    for await (const page of admin.describeAllTopics())
      for (const topic of page) topics.set(topic.name, draftsOf(topic, tuning));
    for (const reassignment of [...ongoing, ...(await admin.listReassignments())]) {
      const draft = topics.get(reassignment.topic)?.[reassignment.partition];
      if (draft !== undefined) Object.assign(draft, { replicas: targetOf(reassignment), freedom: "moving" });
    }
    const partitions = [...topics.values()].flat();
    const { nodes } = await admin.describeCluster({ includeFencedBrokers: true });
    const directories = await admin.describeLogDirs(null, brokerCall);
    const refusal = directories.find(({ error }) => error?.code === "CLUSTER_AUTHORIZATION_FAILED");
    if (refusal !== undefined) throw refusal.error;
    const nowMs = this.#clock.monotonicMs();
    for (const directory of directories) addReplicas(topics, directory);
    await this.#traffic.measure(partitions, nowMs, tuning.loadWindowMs);
    // The reads are counted for `hasRates`, because a rate is the difference between two of them.
    this.#readCount++;
    const allNodes = withUnlisted(nodes, partitions);
    this.#brokerIds = new Set(allNodes.map(({ nodeId }) => nodeId));
    const fenced = allNodes.filter(({ isFenced }) => isFenced === true);
    this.#fencedSinceMs = new Map(fenced.map(({ nodeId }) => [nodeId, this.#fencedSinceMs.get(nodeId) ?? nowMs]));
    // On a machine with one broker for each CPU core, these brokers share their core with a controller.
    const withController = await this.#sharingCoreWithController(nodes);
    const directoriesByBroker = groupBy(directories, ({ brokerId }) => brokerId);
    const demoted = await this.#demotedAmong(directories);
    const brokers = allNodes.map(({ host, isFenced, nodeId, rack }): BrokerState => {
      const drain = drains.get(String(nodeId));
      return {
        nodeId,
        rack,
        host,
        fencedMs: isFenced === true ? nowMs - this.#fencedSinceMs.get(nodeId)! : null,
        // A drain without a list of directories empties the whole broker. It is over once the broker was unregistered.
        isDraining: drain?.paths === null && !drain.isRemoved,
        isDemoted: demoted.includes(nodeId),
        // A broker that shares its CPU core with a controller should carry half as much as the others.
        share: withController.includes(nodeId) ? 0.5 : 1,
        directories: isFenced === true ? [] : directoriesOf(directoriesByBroker.get(nodeId) ?? [], drain),
      };
    });
    return { brokers, partitions };
  }

  /**
   * The ids of the demoted brokers, which an operator has configured to give up their leaderships. It asks only those
   * that have just described a directory, so that no request waits for a dead one.
   */
  async #demotedAmong(directories: readonly LogDirDescription[]): Promise<number[]> {
    const ids = new Set(directories.filter(({ error }) => error === null).map(({ brokerId }) => brokerId));
    const resources = [...ids].map((id) => ({ type: "broker" as const, name: String(id) }));
    const described = await this.#admin.describeConfigs(resources, { ...brokerCall, keys: [demotionSetting] });
    return described
      .filter(({ entries }) => entries.some(({ name, value }) => name === demotionSetting && isDemoting(value)))
      .map(({ name }) => Number(name));
  }

  /**
   * The brokers that share their CPU core with a controller, on machines that run one broker for each core. A broker is
   * on such a machine if its host also has the broker whose id is `coreIdStep` higher. It shares its core if it is a
   * voter of the quorum too.
   */
  async #sharingCoreWithController(nodes: readonly NodeDescription[]): Promise<number[]> {
    const withFurtherCores = nodes.filter(({ host, nodeId }) =>
      nodes.some((other) => other.nodeId === nodeId + coreIdStep && other.host === host),
    );
    if (withFurtherCores.length === 0) return [];
    const { voters } = await this.#admin.describeQuorum();
    return withFurtherCores
      .map(({ nodeId }) => nodeId)
      .filter((id) => voters.some(({ replicaId }) => replicaId === id));
  }
}

/**
 * The partitions of a topic as its metadata has them. Their sizes, directories and rates are added later. `freedom`
 * tells the planner whether it may move a partition for balance, and `avoided` will list the brokers to which a move
 * has failed.
 */
function draftsOf({ id, name: topic, partitions }: TopicDescription, tuning: Tuning): Draft[] {
  const freedom = tuning.isExcluded(topic) ? "excluded" : "free";
  const leaderRacks = tuning.leaderRacksOf(topic);
  return partitions.map(({ isr, leader, offlineReplicas, partition, replicas }) => ({
    topic,
    topicId: id === uuidZero ? topic : id,
    partition,
    replicas,
    paths: replicas.map(() => null),
    leader,
    isr,
    offlineReplicas,
    sizeBytes: 0,
    leaderBytes: null,
    bytesInPerSecond: 0,
    bytesOutPerSecond: 0,
    freedom,
    leaderRacks,
    avoided: none,
  }));
}

/**
 * Adds what one log directory reports to the unfinished partition states in `topics`: each replica's path and size. A
 * replica that is being copied between directories (`isFuture`) gets the new path, and its partition is marked as
 * "moving", so that the planner leaves it alone. The leader's size is preferred to the followers'.
 */
function addReplicas(topics: ReadonlyMap<string, Draft[]>, { brokerId, path, replicas }: LogDirDescription): void {
  for (const { isFuture, partition, sizeBytes, topic } of replicas) {
    const draft = topics.get(topic)?.[partition];
    if (draft === undefined) continue;
    const at = draft.replicas.indexOf(brokerId);
    if (at >= 0 && (isFuture || draft.paths[at] === null)) draft.paths[at] = path;
    if (isFuture) draft.freedom = "moving";
    else if (brokerId === draft.leader) draft.leaderBytes = sizeBytes;
    draft.sizeBytes = draft.leaderBytes ?? Math.max(draft.sizeBytes, sizeBytes);
  }
}

/** A broker's working log directories, each marked with whether an operator's drain names it for emptying. */
function directoriesOf(described: readonly LogDirDescription[], drain: Drain | undefined): DirectoryState[] {
  return described
    .filter(({ error }) => error === null)
    .map(({ isCordoned, path, totalBytes, usableBytes }) => ({
      path,
      totalBytes,
      usableBytes,
      isCordoned,
      isDraining: drain?.paths?.includes(path) === true,
    }));
}

/**
 * Returns the listed brokers together with those that partitions name and that may be registered all the same. These
 * are added as fenced, so that their replicas are not taken for lost at once. There are two cases: Kafka before 4.0
 * lists no fenced brokers, and a broker with a replica in sync must be registered, even if the list does not show it.
 */
function withUnlisted(nodes: readonly NodeDescription[], partitions: readonly Draft[]): NodeDescription[] {
  const ids = new Set<number>();
  // A Kafka that lists no fenced brokers leaves `isFenced` null in all of them.
  const listsFenced = nodes[0]?.isFenced !== null;
  for (const { isr, leader, replicas } of partitions) {
    const inSync = leader < 0 ? none : isr;
    for (const id of listsFenced ? inSync : replicas) ids.add(id);
  }
  for (const { nodeId } of nodes) ids.delete(nodeId);
  return [...nodes, ...[...ids].map((nodeId) => ({ nodeId, host: `${nodeId}`, port: -1, rack: null, isFenced: true }))];
}
