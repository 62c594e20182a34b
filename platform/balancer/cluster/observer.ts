// Takes pictures of a cluster for the planner. From one to the next it remembers rates, and since when brokers are fenced.
import type { Admin, LogDirDescription, NodeDescription, TopicDescription } from "@blumfeld/client";
import type { BrokerPicture, ClusterPicture, DirectoryPicture, PartitionPicture } from "@blumfeld/core/balance";
import { type Clock, groupBy, uuidZero } from "@blumfeld/core/base";
import { demotionSetting, isDemoting } from "@blumfeld/core/model/settings";
import type { Drain, Tuning } from "../state/index.ts";
import { brokerCall, targetOf } from "./reassignments.ts";
import { type Measured, Traffic } from "./traffic.ts";

type Draft = { -readonly [Key in keyof PartitionPicture]: PartitionPicture[Key] } & Measured & {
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
  #pictureCount = 0;
  #brokerIds: ReadonlySet<number> = new Set();

  constructor(admin: Admin, clock: Clock) {
    this.#admin = admin;
    this.#clock = clock;
    this.#traffic = new Traffic(admin);
  }

  /** Rates need two pictures. */
  get hasRates(): boolean {
    return this.#pictureCount > 1;
  }

  /** Whether the brokers of the last picture are all active, and there is no other. This takes one small request. */
  async hasSameBrokers(): Promise<boolean> {
    const { nodes } = await this.#admin.describeCluster();
    return nodes.length === this.#brokerIds.size && nodes.every(({ nodeId }) => this.#brokerIds.has(nodeId));
  }

  async picture(tuning: Tuning, drains: ReadonlyMap<string, Drain>): Promise<ClusterPicture> {
    const admin = this.#admin;
    // A reassignment that begins or ends while the topics are read is in one of the two lists.
    const ongoing = await admin.listReassignments();
    const topics = new Map<string, Draft[]>();
    for await (const page of admin.describeAllTopics())
      for (const topic of page) topics.set(topic.name, draftsOf(topic, tuning));
    for (const one of [...ongoing, ...(await admin.listReassignments())]) {
      const draft = topics.get(one.topic)?.[one.partition];
      if (draft !== undefined) Object.assign(draft, { replicas: targetOf(one), freedom: "moving" });
    }
    const partitions = [...topics.values()].flat();
    const { nodes } = await admin.describeCluster({ includeFencedBrokers: true });
    const directories = await admin.describeLogDirs(null, brokerCall);
    const refusal = directories.find(({ error }) => error?.code === "CLUSTER_AUTHORIZATION_FAILED");
    if (refusal !== undefined) throw refusal.error;
    const nowMs = this.#clock.monotonicMs();
    for (const directory of directories) addReplicas(topics, directory);
    await this.#traffic.measure(partitions, nowMs, tuning.loadWindowMs);
    this.#pictureCount++;
    const all = withUnlisted(nodes, partitions);
    this.#brokerIds = new Set(all.map(({ nodeId }) => nodeId));
    const fenced = all.filter(({ isFenced }) => isFenced === true);
    this.#fencedSinceMs = new Map(fenced.map(({ nodeId }) => [nodeId, this.#fencedSinceMs.get(nodeId) ?? nowMs]));
    const busy = await this.#controllersAmongCores(nodes);
    const own = groupBy(directories, ({ brokerId }) => brokerId);
    const demoted = await this.#demotedAmong(directories);
    const brokers = all.map(({ host, isFenced, nodeId, rack }): BrokerPicture => {
      const drain = drains.get(String(nodeId));
      return {
        nodeId,
        rack,
        host,
        fencedMs: isFenced === true ? nowMs - this.#fencedSinceMs.get(nodeId)! : null,
        isDraining: drain?.paths === null && !drain.isRemoved,
        isDemoted: demoted.includes(nodeId),
        share: busy.includes(nodeId) ? 0.5 : 1,
        directories: isFenced === true ? [] : directoriesOf(own.get(nodeId) ?? [], drain),
      };
    });
    return { brokers, partitions };
  }

  /** Asks only the brokers that have just described a directory, so that no request waits for a dead one. */
  async #demotedAmong(directories: readonly LogDirDescription[]): Promise<number[]> {
    const ids = new Set(directories.filter(({ error }) => error === null).map(({ brokerId }) => brokerId));
    const resources = [...ids].map((id) => ({ type: "broker" as const, name: String(id) }));
    const described = await this.#admin.describeConfigs(resources, { ...brokerCall, keys: [demotionSetting] });
    return described
      .filter(({ entries }) => entries.some(({ name, value }) => name === demotionSetting && isDemoting(value)))
      .map(({ name }) => Number(name));
  }

  /** The brokers that share their core with a controller, on machines that have a broker for each core. */
  async #controllersAmongCores(nodes: readonly NodeDescription[]): Promise<number[]> {
    const first = nodes.filter(({ host, nodeId }) =>
      nodes.some((other) => other.nodeId === nodeId + coreIdStep && other.host === host),
    );
    if (first.length === 0) return [];
    const { voters } = await this.#admin.describeQuorum();
    return first.map(({ nodeId }) => nodeId).filter((id) => voters.some(({ replicaId }) => replicaId === id));
  }
}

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

function directoriesOf(described: readonly LogDirDescription[], drain: Drain | undefined): DirectoryPicture[] {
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
 * Adds as fenced the brokers that may be registered although the list lacks them: Kafka before 4.0 lists no fenced
 * brokers, and a broker with a replica in sync has registered since the list was made.
 */
function withUnlisted(nodes: readonly NodeDescription[], partitions: readonly Draft[]): NodeDescription[] {
  const ids = new Set<number>();
  const listsFenced = nodes[0]?.isFenced !== null;
  for (const { isr, leader, replicas } of partitions)
    for (const id of listsFenced ? (leader < 0 ? none : isr) : replicas) ids.add(id);
  for (const { nodeId } of nodes) ids.delete(nodeId);
  return [...nodes, ...[...ids].map((nodeId) => ({ nodeId, host: `${nodeId}`, port: -1, rack: null, isFenced: true }))];
}
