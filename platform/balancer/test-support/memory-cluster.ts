// A model of a Kafka cluster behind the calls of `Admin` that the balancer uses. Replicas are copied when a test says so.
import { type Admin, type ConfigAlteration, KafkaError } from "@blumfeld/client";
import { type PartitionName, partitionName } from "@blumfeld/core/balance";

export const gigabyte = 1e9;

export const kafkaError = (code: KafkaError["code"], retriable = false): KafkaError =>
  new KafkaError({ code, message: code, retriable });

export interface ModelBroker {
  rack: string | null;
  host: string;
  isFenced: boolean;
  /** What every request to this broker fails with. */
  error: KafkaError | null;
  responseMs: number;
  paths: string[];
  failedPaths: string[];
}

interface ModelLog {
  readonly brokerId: number;
  readonly path: string;
  sizeBytes: number;
  isFuture: boolean;
}

export interface ModelPartition extends PartitionName {
  replicas: number[];
  isr: number[];
  leader: number;
  offlineReplicas: number[];
  /** The replicas before and after the reassignment that is in progress. */
  reassignment: { readonly from: number[]; readonly to: number[] } | null;
  endOffset: number;
  logs: ModelLog[];
}

type Resource = Omit<ConfigAlteration, "changes">;
type Placement = PartitionName & { readonly brokerId: number; readonly path: string };
type Calls = ReturnType<MemoryCluster["calls"]>;

const without = (ids: readonly number[], others: readonly number[]): number[] =>
  ids.filter((id) => !others.includes(id));

export class MemoryCluster {
  readonly clock = {
    nowMs: 1_000_000,
    monotonicMs: (): number => this.clock.nowMs,
    wallMs: (): number => this.clock.nowMs + 1e12,
  };
  readonly brokers = new Map<number, ModelBroker>();
  readonly partitions = new Map<string, ModelPartition>();
  readonly topicIds = new Map<string, string>();
  /** The dynamic settings, by `RESOURCE SETTING`. */
  readonly configs = new Map<string, string>();
  /** The settings in the brokers' files. */
  readonly staticConfigs = new Map<string, string>();
  /** The committed offsets of each group, by the partitions' names. */
  readonly groups = new Map<string, Record<string, number>>();
  /** The errors that requests about a topic or a partition get, by `CALL NAME`. */
  readonly refusals = new Map<string, KafkaError>();
  /** Runs before a call is served. It may throw, or change the cluster. */
  readonly before: { [Name in keyof Calls]?: (...args: Parameters<Calls[Name]>) => void } = {};
  /** The names of all calls so far. */
  readonly requests: string[] = [];
  voters: number[] = [];
  metadataLevel = 30;
  listsFencedBrokers = true;
  readonly admin: Admin;
  /** The directories that were named for replicas that do not exist yet. */
  readonly #wantedPaths = new Map<string, string>();

  constructor(brokerCount: number) {
    for (let id = 1; id <= brokerCount; id++) this.addBroker(id);
    const served = Object.entries(this.calls()).map(([name, call]) => {
      const serve = (...args: never[]): unknown => {
        this.requests.push(name);
        (this.before[name as keyof Calls] as ((...args: never[]) => void) | undefined)?.(...args);
        return (call as (...args: never[]) => unknown)(...args);
      };
      return [name, name === "describeAllTopics" ? serve : async (...args: never[]) => serve(...args)];
    });
    this.admin = Object.fromEntries(served);
  }

  addBroker(id: number, more: Partial<ModelBroker> = {}): void {
    const usual = { rack: null, host: `host${id}`, isFenced: false, error: null, responseMs: 0 };
    this.brokers.set(id, { ...usual, paths: ["/a"], failedPaths: [], ...more });
  }

  /** Each partition has 1 GB and 1,000 records. */
  addTopic(topic: string, ...assignments: number[][]): void {
    for (const [partition, replicas] of assignments.entries()) {
      const logs = replicas.map((brokerId) => ({ brokerId, path: "/a", sizeBytes: gigabyte, isFuture: false }));
      const state = { replicas, isr: replicas, leader: replicas[0]!, offlineReplicas: [], reassignment: null };
      this.partitions.set(`${topic}-${partition}`, { topic, partition, ...state, endOffset: 1000, logs });
    }
  }

  broker(id: number): ModelBroker {
    return this.brokers.get(id)!;
  }

  partition(name: string): ModelPartition {
    return this.partitions.get(name)!;
  }

  count(request: keyof Calls): number {
    return this.requests.filter((name) => name === request).length;
  }

  fence(id: number): void {
    Object.assign(this.broker(id), { isFenced: true, error: kafkaError("REQUEST_TIMED_OUT") });
    for (const one of this.partitions.values()) {
      one.isr = without(one.isr, [id]);
      if (one.leader === id) one.leader = one.isr[0] ?? -1;
    }
  }

  produce(name: string, records: number, bytes: number): void {
    const one = this.partition(name);
    one.endOffset += records;
    for (const log of one.logs) log.sizeBytes += bytes;
  }

  /** Starts or cancels a reassignment as Kafka's controller does. */
  reassign(name: string, to: readonly number[] | null): KafkaError | null {
    const one = this.partitions.get(name);
    if (one === undefined) return kafkaError("UNKNOWN_TOPIC_OR_PARTITION");
    if (to === null && one.reassignment === null) return kafkaError("NO_REASSIGNMENT_IN_PROGRESS");
    const from = one.reassignment?.from ?? one.replicas;
    const added = without(to ?? from, from);
    this.#assign(one, added.length === 0 ? [...(to ?? from)] : [...to!, ...without(from, to!)]);
    one.reassignment = added.length === 0 ? null : { from, to: [...to!] };
    for (const brokerId of added) {
      const path = this.#wantedPaths.get(`${name} ${brokerId}`) ?? "/a";
      one.logs.push({ brokerId, path, sizeBytes: 0, isFuture: false });
    }
    return null;
  }

  /** Every new replica catches up. */
  completeMoves(): void {
    for (const one of this.partitions.values()) {
      const sizeBytes = Math.max(...one.logs.map((log) => log.sizeBytes));
      const moved = one.logs.filter(({ isFuture }) => isFuture).map(({ brokerId }) => brokerId);
      one.logs = one.logs
        .filter(({ brokerId, isFuture }) => isFuture || !moved.includes(brokerId))
        .map((log) => ({ ...log, sizeBytes, isFuture: false }));
      if (one.reassignment === null) continue;
      one.isr = [...one.isr, ...without(one.reassignment.to, one.reassignment.from)];
      this.#assign(one, one.reassignment.to);
      one.reassignment = null;
    }
  }

  calls() {
    return {
      describeCluster: (options: { includeFencedBrokers?: boolean } = {}) => ({
        nodes: [...this.brokers]
          .filter(([, { isFenced }]) => !isFenced || (options.includeFencedBrokers && this.listsFencedBrokers))
          .map(([nodeId, { host, isFenced, rack }]) => ({
            nodeId,
            host,
            rack,
            isFenced: this.listsFencedBrokers ? isFenced : null,
          })),
      }),
      describeQuorum: () => ({ voters: this.voters.map((replicaId) => ({ replicaId })) }),
      describeFeatures: ({ nodeId }: { nodeId?: number } = {}) => {
        const broker = this.brokers.get(nodeId ?? -1);
        if (broker?.error) throw broker.error;
        this.clock.nowMs += broker?.responseMs ?? 0;
        const other = { name: "other.version", finalized: 99 };
        return { features: [other, { name: "metadata.version", finalized: this.metadataLevel }] };
      },
      describeTopics: (names: readonly string[]) => names.map((name) => this.#describeTopic(name)),
      describeAllTopics: () => {
        const names = new Set([...this.partitions.values()].map(({ topic }) => topic));
        return [...names].map((name) => [this.#describeTopic(name)]);
      },
      describeLogDirs: (
        ids: readonly number[] | null,
        options: { topics?: { name: string; partitions: number[] }[] } = {},
      ) => {
        const active = [...this.brokers].filter(([, { isFenced }]) => !isFenced).map(([id]) => id);
        const names = options.topics?.flatMap(({ name, partitions }) => partitions.map((index) => `${name}-${index}`));
        const asked = [...this.partitions].filter(([name]) => names?.includes(name) ?? true).map(([, one]) => one);
        return (ids ?? active).flatMap((id) => this.#describeLogDirs(id, asked));
      },
      listReassignments: () =>
        [...this.partitions.values()].flatMap(({ partition, reassignment, replicas, topic }) => {
          if (reassignment === null) return [];
          const { from, to } = reassignment;
          return { topic, partition, replicas, addingReplicas: without(to, from), removingReplicas: without(from, to) };
        }),
      alterReassignments: (
        list: readonly (PartitionName & { replicas: readonly number[] | null })[],
        _options: { keepsReplicationFactor?: boolean; signal?: AbortSignal },
      ) =>
        list.map((one) => {
          const name = partitionName(one);
          return { ...one, error: this.refusals.get(`reassign ${name}`) ?? this.reassign(name, one.replicas) };
        }),
      moveReplicas: (list: readonly Placement[], _options: { signal?: AbortSignal }) =>
        list.map((one) => ({ ...one, error: this.#place(one) })),
      electLeaders: (_kind: string, list: readonly PartitionName[], _options: { signal?: AbortSignal }) => {
        for (const one of list.map((name) => this.partition(partitionName(name))))
          if (one.isr.includes(one.replicas[0]!)) one.leader = one.replicas[0]!;
      },
      describeConfigs: (resources: readonly Resource[], { keys }: { keys: readonly string[] }) =>
        resources.map((resource) => {
          const error = this.refusals.get(`describe ${resource.name}`) ?? this.#errorOf(resource);
          const entries = error === null ? keys.map((key) => this.#configOf(resource, key)) : [];
          return { ...resource, error, entries };
        }),
      alterConfigs: (list: readonly ConfigAlteration[], options: { validateOnly?: boolean; signal?: AbortSignal }) =>
        list.map((resource) => {
          const error = this.refusals.get(`alter ${resource.name}`) ?? this.#errorOf(resource);
          for (const { name, operation, value } of error === null && !options.validateOnly ? resource.changes : [])
            if (operation === "delete") this.configs.delete(`${resource.name} ${name}`);
            else this.configs.set(`${resource.name} ${name}`, value!);
          return { ...resource, error };
        }),
      findOffsets: (list: readonly PartitionName[]) =>
        list.map(partitionName).map((name) => ({
          offset: this.refusals.has(`find ${name}`) ? -1 : this.partition(name).endOffset,
        })),
      listGroups: () => [...this.groups.keys()].map((groupId) => ({ groupId })),
      listOffsetsOfGroups: (ids: readonly string[]) =>
        ids.map((groupId) => ({
          groupId,
          offsets: Object.entries(this.groups.get(groupId)!).map(([name, offset]) => {
            const { partition, topic } = this.partition(name);
            return { topic, partition, offset };
          }),
        })),
    };
  }

  #assign(one: ModelPartition, replicas: number[]): void {
    one.replicas = replicas;
    one.isr = one.isr.filter((id) => replicas.includes(id));
    one.logs = one.logs.filter(({ brokerId }) => replicas.includes(brokerId));
    if (!replicas.includes(one.leader)) one.leader = one.isr[0] ?? -1;
  }

  #place({ brokerId, partition, path, topic }: Placement): KafkaError | null {
    const name = `${topic}-${partition}`;
    if (!this.broker(brokerId).paths.includes(path)) return kafkaError("LOG_DIR_NOT_FOUND");
    const one = this.partition(name);
    const present = one.logs.find((log) => log.brokerId === brokerId && !log.isFuture);
    if (present === undefined) {
      this.#wantedPaths.set(`${name} ${brokerId}`, path);
      return kafkaError("REPLICA_NOT_AVAILABLE");
    }
    one.logs = one.logs.filter((log) => log.brokerId !== brokerId || !log.isFuture);
    if (present.path !== path) one.logs.push({ brokerId, path, sizeBytes: 0, isFuture: true });
    return null;
  }

  #describeTopic(name: string) {
    const partitions = [...this.partitions.values()].filter(({ topic }) => topic === name).map((one) => ({ ...one }));
    const absence = partitions.length === 0 ? kafkaError("UNKNOWN_TOPIC_OR_PARTITION") : null;
    const error = this.refusals.get(`describe ${name}`) ?? absence;
    return { name, id: this.topicIds.get(name) ?? `id of ${name}`, partitions, error };
  }

  #describeLogDirs(brokerId: number, partitions: readonly ModelPartition[]) {
    const { error, failedPaths, paths } = this.broker(brokerId);
    const unknown = { brokerId, totalBytes: null, usableBytes: null, isCordoned: false, replicas: [] };
    if (error !== null) return [{ ...unknown, path: "", error }];
    const cordoned = this.configs.get(`${brokerId} cordoned.log.dirs`)?.split(",") ?? [];
    const working = paths.map((path) => ({
      ...unknown,
      path,
      error: null,
      isCordoned: cordoned.includes(path) || cordoned.includes("*"),
      replicas: partitions.flatMap(({ logs, partition, topic }) =>
        logs
          .filter((log) => log.brokerId === brokerId && log.path === path)
          .map(({ isFuture, sizeBytes }) => ({ topic, partition, isFuture, sizeBytes })),
      ),
    }));
    return [...failedPaths.map((path) => ({ ...unknown, path, error: kafkaError("KAFKA_STORAGE_ERROR") })), ...working];
  }

  #errorOf({ name, type }: Resource): KafkaError | null {
    return type === "broker" ? this.broker(Number(name)).error : this.#describeTopic(name).error;
  }

  #configOf({ name: resource, type }: Resource, name: string) {
    const dynamic = this.configs.get(`${resource} ${name}`);
    if (dynamic !== undefined) return { name, value: dynamic, source: `dynamic-${type}` };
    const fixed = this.staticConfigs.get(`${resource} ${name}`);
    if (fixed !== undefined) return { name, value: fixed, source: "static-broker" };
    return { name, value: type === "broker" ? "9223372036854775807" : "", source: "default" };
  }
}
