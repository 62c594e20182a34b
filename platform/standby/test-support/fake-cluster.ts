// Clusters that are only data in memory. They respond at once and fail on request, so a test can choose exact times and
// rare errors. Producers and consumers cannot reach them; what depends on real brokers is tested with `inLab`.
import type { Acl, KafkaError } from "@blumfeld/client";
import { type Clock, sleep, type Timers, type Uuid } from "@blumfeld/core/base";
import type { RecordBatchView } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { systemRandom } from "@blumfeld/host/process";
import { VirtualTime } from "@blumfeld/host/simulated";
import { onTestFinished, vi } from "vitest";
import { aclKey, allTopics, Cluster, errorWithCode, stateTopic } from "../base/index.ts";
import { aclOf } from "../inventory/test-support/steps.ts";
import { Follower, type FollowerParts } from "../standby/index.ts";
import { type StateRecord, StateWriter, StoredState } from "../state/index.ts";
import { FolderStore } from "../stores/index.ts";
import { type BatchShape, batchAt } from "./batches.ts";
import { fakeAdmin } from "./fake-admin.ts";

type Code = keyof typeof ErrorCode;

/** Unlike the short ids of fake topics, this one can be an ancestor. */
export const wholeId = "BBBBBBBBBBBBBBBBBBBBBA";
export const outage = "REQUEST_TIMED_OUT";
export const refusal = "TOPIC_AUTHORIZATION_FAILED";

export interface FakeLog {
  batches: RecordBatchView[];
  start: number;
  end: number;
  epoch: number;
  /** The first offset of an open transaction. */
  openFrom: number | null;
}

export interface TopicShape {
  /** Default: the name of the cluster and a number. */
  readonly givenId?: string;
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs?: Record<string, string>;
}

interface FakeTopic {
  readonly id: Uuid;
  readonly logs: FakeLog[];
  readonly configs: Record<string, string>;
  readonly replicationFactor: number;
  /** As a Metadata response has them. */
  ancestors: string;
}

const emptyGroup = (groupId: string) => ({
  groupId,
  type: "Classic",
  state: "Empty",
  protocolType: "consumer",
  members: [] as { clientId: string; assignment: { topic: string }[] }[],
  offsets: [] as { topic: string; partition: number; offset: number; error: KafkaError | null }[],
});

const unreachable = () => Promise.reject(new Error("a fake cluster has no network"));

export class FakeCluster extends Cluster {
  name: string;
  readonly nodes = [{ nodeId: 0, host: "::1", port: 1 }];
  readonly stored = new Map<string, FakeTopic>();
  /** The records of the topics that are read as tables. */
  readonly tables = new Map<string, StateRecord[]>();
  readonly groups = new Map<string, ReturnType<typeof emptyGroup>>();
  readonly acls = new Map<string, Acl>();
  readonly settings: Record<string, string> = {
    "blumfeld.role": "primary",
    "blumfeld.producer.id.min": "0",
    "default.replication.factor": "1",
  };
  /** By an action of fake-admin.ts, such as `fetch`, or by an action and its object, such as `fetch orders`. */
  faults: Record<string, Code> = {};
  /** Null: like Apache Kafka, it cannot hold its commits. */
  held: object | null = { isKept: true, shards: [0], shardCount: 1, delayMs: 0, offsetProducers: [] };
  /** What clients have changed, apart from records. */
  readonly changes: string[] = [];
  closedCount = 0;
  #topicCount = 0;

  constructor(name: string, clock: Clock, timers: Timers) {
    const network = { listen: unreachable, connect: unreachable };
    super({
      bootstrapServers: `${name}:1`,
      apiTimeoutMs: 500,
      ports: { clock, timers, network, random: systemRandom },
    });
    this.name = name;
    Object.assign(this, { admin: fakeAdmin(this) });
  }

  /** Creates or replaces a topic. */
  add(name: string, { configs, givenId, partitions = 1, replicationFactor = 1 }: TopicShape = {}): FakeTopic {
    this.#topicCount++;
    const id = (givenId ?? `${this.name}${this.#topicCount}`) as Uuid;
    const topic = { id, logs: [], configs: { ...configs }, replicationFactor, ancestors: "" };
    this.stored.set(name, topic);
    this.grow(name, partitions);
    return topic;
  }

  grow(name: string, count: number): void {
    const { logs } = this.stored.get(name)!;
    while (logs.length < count) logs.push({ batches: [], start: 0, end: 0, epoch: 0, openFrom: null });
  }

  logOf(name: string, partition = 0): FakeLog {
    return this.stored.get(name)?.logs[partition] as FakeLog;
  }

  followsOf(name: string): string {
    return this.stored.get(name)?.configs["blumfeld.follows"] ?? "";
  }

  /** Appends batches of one record. The topic is created if it is missing. */
  write(name: string, count = 1, shape: BatchShape = {}, partition = 0): FakeLog {
    if (!this.stored.has(name)) this.add(name);
    const log = this.logOf(name, partition);
    log.batches.push(...Array.from({ length: count }, (_, at) => batchAt(log.end + at, shape)));
    log.end += count;
    return log;
  }

  /** Appends a record and its commit marker. */
  transact(name: string): void {
    this.write(name, 1, { producerId: 7 });
    this.write(name, 1, { producerId: 7, marker: "commit" });
  }

  /** Gives partition 0 other records at the same offsets, as an unclean election may do. */
  rewrite(name: string): void {
    const log = this.logOf(name);
    log.batches = log.batches.map(({ baseOffset }) => batchAt(baseOffset, { value: "other" }));
    log.epoch++;
  }

  group(id: string): ReturnType<typeof emptyGroup> {
    if (!this.groups.has(id)) this.groups.set(id, emptyGroup(id));
    return this.groups.get(id)!;
  }

  commit(id: string, topic: string, offset: number, partition = 0): void {
    const others = this.group(id).offsets.filter((one) => one.topic !== topic || one.partition !== partition);
    this.group(id).offsets = [...others, { topic, partition, offset, error: null }];
  }

  join(id: string, clientId: string, ...topics: string[]): void {
    this.group(id).state = "Stable";
    this.group(id).members.push({ clientId, assignment: topics.map((topic) => ({ topic })) });
  }

  addAcls(...lines: string[]): void {
    for (const acl of lines.map(aclOf)) this.acls.set(aclKey(acl), acl);
  }

  /** Replaces methods of the admin client. */
  stub(methods: Partial<Record<keyof Cluster["admin"], (...args: never[]) => unknown>>): void {
    Object.assign(this.admin, methods);
  }

  takeChanges(): string[] {
    return this.changes.splice(0);
  }

  failure(code: Code): KafkaError {
    return errorWithCode(ErrorCode[code], this.name, "no");
  }

  faultOf(action: string, name: string): Code | undefined {
    return this.faults[`${action} ${name}`] ?? this.faults[action];
  }

  errorOf(action: string, name: string, isUnknown = false): KafkaError | null {
    const code = this.faultOf(action, name) ?? (isUnknown ? "UNKNOWN_TOPIC_OR_PARTITION" : null);
    return code && this.failure(code);
  }

  /** Ends all faults after this time. */
  healAfter(ms: number): void {
    this.timers.after(ms, () => {
      this.faults = {};
    });
  }
}

/** Leads the connections and state writers that the product opens itself to the fakes. */
function connect(fakes: readonly FakeCluster[]): void {
  type Storing = { store(records: readonly StateRecord[]): Promise<void> };
  const { refresh } = Cluster.prototype;
  const { update } = StoredState.prototype;
  const homes = new WeakMap<object, FakeCluster | undefined>();
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(Cluster.prototype, "refresh").mockImplementation(function (this: Cluster, timeoutMs) {
    Object.assign(this, { admin: fakes.find(({ address }) => address === this.address)!.admin });
    return refresh.call(this, timeoutMs);
  });
  vi.spyOn(StoredState.prototype, "update").mockImplementation(function (this: StoredState, admin) {
    homes.set(
      this,
      fakes.find((fake) => fake.admin === admin),
    );
    return update.call(this, admin);
  });
  vi.spyOn(StateWriter.prototype as unknown as Storing, "store").mockImplementation(async function (
    this: Storing,
    records,
  ) {
    const home = homes.get(this)!;
    const error = home.errorOf("write", stateTopic);
    if (error !== null) throw error;
    home.tables.set(stateTopic, [...(home.tables.get(stateTopic) ?? []), ...records]);
    await (StoredState.prototype as unknown as Storing).store.call(this, records);
  });
}

/** The wall clock at the start of a test. */
export const startMs = 36_000_000;

function fakesIn(time: VirtualTime) {
  let leaptMs = 0;
  const clock = { wallMs: () => time.wallMs() + leaptMs, monotonicMs: () => time.monotonicMs() + leaptMs };
  const owner = { isAlive: true };
  // A copy that a test leaves running must not reach the next test.
  onTestFinished(() => {
    owner.isAlive = false;
  });
  const timers = { ...time.timersOf(owner), housekeepingMsMax: undefined };
  const source = new FakeCluster("east", clock, timers);
  const target = new FakeCluster("west", clock, timers);
  connect([source, target]);
  const logged: string[] = [];
  const log = (_: object, text: string): void => void logged.push(text);
  const parts = async (from = source, to = target): Promise<FollowerParts> => {
    await Promise.all([from.refresh(), to.refresh()]);
    return { source: from, target: to, state: await new StateWriter(to).read(), selection: allTopics };
  };
  return {
    source,
    target,
    parts,
    logged,
    logger: { ...silentLogger, info: log, warn: log },
    store: new FolderStore(new MemoryDisk(), "/backup"),
    wait: (ms: number) => sleep(timers, ms),
    /** Moves the clocks, but not the timers. */
    leap(ms: number): void {
      leaptMs += ms;
    },
    /** The result of the work or its error's message, and the time that it has taken. */
    async timed(work: Promise<unknown>): Promise<[unknown, number]> {
      const beganMs = clock.wallMs();
      return [await work.catch((error: Error) => error.message), clock.wallMs() - beganMs];
    },
    /** Copies the source's topics and records once. */
    async follow() {
      const all = await parts();
      const follower = new Follower(all);
      await follower.settleTopics();
      await follower.copy(1_000, true);
      target.takeChanges();
      return { ...all, follower };
    },
  };
}

export type Fakes = ReturnType<typeof fakesIn>;

/** Returns the body of a test that runs in virtual time. */
export const withFakes = (work: (fakes: Fakes) => Promise<void>) => (): Promise<void> => {
  const time = new VirtualTime({ startWallMs: startMs });
  return time.until(work(fakesIn(time)), 200_000);
};
