// Nodes of a static quorum in one process, on disks in memory, with a clock that only `pass` moves.
import { MemoryDisk } from "@blumfeld/host/disk";
import { type Logger, seededRandom, type Timers, uuidZero } from "../../base/index.ts";
import { createLog, loadLog, logConfigDefaults, standaloneEnvironment } from "../../log/index.ts";
import { iterateBatches, type Offset, partitionIndexOf } from "../../model/index.ts";
import {
  ApiKey,
  apiOf,
  decodeMetadataRecord,
  decodeRequestHead,
  decodeResponseFrame,
  encodeMetadataRecord,
  encodeRequestFrame,
  encodeResponseFrame,
  type MetadataRecord,
} from "../../protocol/index.ts";
import {
  inspectMetadataFolder,
  type QuorumOptions,
  QuorumReplica,
  type QuorumSend,
  quorumSettingsDefault,
  snapshotLimitsDefault,
} from "../index.ts";

export const folder = "/data/__cluster_metadata-0";
export const firstSegment = "00000000000000000000.log";
/** A snapshot after each commit, with all of the log kept, or none of it. */
export const withSnapshots = { limits: { ...snapshotLimitsDefault, snapshotBytesMax: 1 } };
export const onlySnapshots = { limits: { ...withSnapshots.limits, retentionBytes: 0 } };

const handlers = {
  [ApiKey.Fetch]: ["onFetch", 18],
  [ApiKey.FetchSnapshot]: ["onFetchSnapshot", 1],
  [ApiKey.Vote]: ["onVote", 2],
  [ApiKey.BeginQuorumEpoch]: ["onBeginQuorumEpoch", 1],
  [ApiKey.EndQuorumEpoch]: ["onEndQuorumEpoch", 1],
} as const;

function recordOf(name: string) {
  return { type: "ConfigRecord", version: 0, value: { resourceType: 4, resourceName: "", name, value: "x" } } as const;
}

export class TestNode {
  readonly id: number;
  disk = new MemoryDisk();
  quorum: QuorumReplica | null = null;
  /** The names in the committed records. */
  names: string[] = [];
  /** Why the node has stopped or has not started. */
  problem: string | null = null;
  readonly logged: string[] = [];

  constructor(id: number) {
    this.id = id;
  }

  get files(): Map<string, Buffer> {
    const entries = this.disk.listDirectory(folder).map(({ name }) => name);
    return new Map(entries.sort().map((name) => [name, Buffer.from(this.disk.readFile(`${folder}/${name}`))]));
  }

  fileNames(suffix: string): string[] {
    return [...this.files.keys()].filter((name) => name.endsWith(suffix));
  }

  /** Gives the node a new disk with these files. */
  restore(files = new Map<string, Buffer>()): void {
    this.disk = new MemoryDisk();
    this.disk.makeDirectory(folder);
    for (const [name, bytes] of files) this.disk.writeFileAtomic(`${folder}/${name}`, bytes);
  }

  /** Changes a file in place. */
  change(name: string, change: (bytes: Buffer) => Buffer): void {
    const bytes = change(this.files.get(name)!);
    const file = this.disk.open(`${folder}/${name}`, "append");
    file.write([bytes], 0);
    file.truncate(bytes.length);
    file.close();
  }

  /** Flips a bit in the first letter of `text`, or else in byte `at` of its batch. */
  flip(name: string, text: string, at?: number): void {
    this.change(name, (bytes) => {
      let index = bytes.indexOf(text);
      if (at !== undefined)
        index = [...iterateBatches(bytes)].findLast(({ position }) => position < index)!.position + at;
      bytes.writeUInt8(bytes.readUInt8(index) ^ 4, index);
      return bytes;
    });
  }

  hear(records: Iterable<MetadataRecord>): void {
    for (const record of records) if (record.type === "ConfigRecord") this.names.push(record.value.name);
  }
}

export class TestQuorum {
  /** The nodes after the voters are brokers. */
  readonly nodes = [1, 2, 3, 4].map((id) => new TestNode(id)) as [TestNode, TestNode, TestNode, TestNode];
  readonly voters: TestNode[];
  options: Partial<QuorumOptions>;
  /** False: the requests lose their lineages, as between earlier releases. */
  hasLineages = true;
  onResponse: (bytes: Buffer) => void = () => {};
  /** The hosts to which requests were sent. */
  readonly dialledHosts = new Set<string>();
  private nowMs = 1_000;
  private readonly random = seededRandom(1);
  private readonly due = new Set<{ readonly atMs: number; readonly callback: () => void }>();
  private readonly clock = { wallMs: () => this.nowMs, monotonicMs: () => this.nowMs };
  private readonly timers: Timers = {
    after: (delayMs, callback) => {
      const timer = { atMs: this.nowMs + Math.ceil(delayMs), callback };
      this.due.add(timer);
      return { cancel: () => void this.due.delete(timer) };
    },
    atTurnEnd: (callback) => void this.timers.after(0, callback),
    nextTurn: (callback) => void this.timers.after(0, callback),
  };

  constructor(options: Partial<QuorumOptions> = {}, voterCount = 3) {
    this.options = options;
    this.voters = this.nodes.slice(0, voterCount);
  }

  /** Running voters that have committed "alpha", "bravo" and "charlie". */
  static async founded(options: Partial<QuorumOptions> = {}, voterCount = 3): Promise<TestQuorum> {
    const quorum = new TestQuorum(options, voterCount);
    await quorum.start(...quorum.voters);
    for (const name of ["alpha", "bravo", "charlie"]) await quorum.commit(name);
    return quorum;
  }

  get leader(): TestNode | undefined {
    return this.nodes.find(({ problem, quorum }) => problem === null && quorum?.roleName === "leader");
  }

  async pass(lengthMs: number): Promise<void> {
    const endMs = this.nowMs + lengthMs;
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve));
      const [next] = [...this.due].sort((one, other) => one.atMs - other.atMs);
      this.nowMs = Math.min(next?.atMs ?? endMs, endMs);
      if (next === undefined || next.atMs > endMs) return;
      this.due.delete(next);
      next.callback();
    }
  }

  async commit(name: string): Promise<void> {
    const bytes = encodeMetadataRecord(recordOf(name));
    const { committed } = this.leader!.quorum!.append([{ bytes, record: decodeMetadataRecord(bytes) }]);
    await Promise.all([committed, this.pass(200)]);
  }

  async stop(...nodes: TestNode[]): Promise<void> {
    await Promise.all([...nodes.map((node) => this.close(node)), this.pass(10)]);
  }

  /** Leaves only what the nodes have written so far. */
  async crash(...nodes: TestNode[]): Promise<void> {
    for (const node of nodes) node.restore(node.files);
    await this.stop(...nodes);
  }

  /** Starts the nodes, and lets enough time pass for an election. */
  async start(...nodes: TestNode[]): Promise<void> {
    for (const node of nodes) this.open(node);
    await this.pass(8_000);
  }

  private async close(node: TestNode): Promise<void> {
    const { quorum } = node;
    node.quorum = null;
    await quorum?.close();
  }

  private open(node: TestNode): void {
    const note = (_fields: object, message: string): void => void node.logged.push(message);
    const logger: Logger = { debug() {}, info() {}, warn: note, error: note, child: () => logger };
    const ports = { disk: node.disk, clock: this.clock, random: this.random, timers: this.timers, logger };
    node.names = [];
    node.problem = inspectMetadataFolder(ports, folder)?.message ?? null;
    if (node.problem !== null) return;
    const endpoints = [{ name: "CONTROLLER", host: "localhost", port: 0 }];
    const started = QuorumReplica.start({
      ...ports,
      nodeId: node.id,
      directoryId: uuidZero,
      clusterId: "cluster",
      isController: this.voters.includes(node),
      staticVoters: this.voters.map(({ id }) => ({ id, directoryId: null, endpoints })),
      log: openLog(ports),
      limits: snapshotLimitsDefault,
      settings: { ...quorumSettingsDefault, retryBackoffMs: 50 },
      listeners: [
        {
          onSnapshot: (_id, records) => {
            node.names = [];
            node.hear(records);
          },
          onCommit: (batches) => node.hear(batches.flatMap(({ records }) => records)),
          onLeaderChange() {},
        },
      ],
      snapshotSource: () => node.names.map(recordOf),
      send: this.send,
      onFailure: (error) => {
        node.problem = String(error);
      },
      ...this.options,
    });
    if (started.kind === "refused") node.problem = started.message;
    else node.quorum = started.quorum;
  }

  private readonly send: QuorumSend = async (to, key, init) => {
    this.dialledHosts.add(to.host);
    await new Promise<void>((resolve) => this.timers.after(1, resolve));
    if (!(key in handlers)) return new Promise(() => {});
    const { problem, quorum } = this.nodes[to.id - 1]!;
    if (quorum === null || problem !== null) throw new Error("no answer");
    const [method, apiVersion] = handlers[key as keyof typeof handlers];
    const sent = this.hasLineages ? init : { ...init, lineage: null };
    const frame = Buffer.concat(encodeRequestFrame(key, apiVersion, { correlationId: 0, clientId: "" }, sent));
    const head = decodeRequestHead(frame.subarray(4), true);
    if ("unsupported" in head) throw new Error("an unsupported request");
    const request = apiOf(key).decodeRequest(head.reader, apiVersion) as never;
    const response = await quorum[method](request, { apiVersion, listenerName: "CONTROLLER", nowMs: this.nowMs });
    const bytes = Buffer.concat(encodeResponseFrame(key, apiVersion, 0, response as never));
    this.onResponse(bytes);
    return decodeResponseFrame(key, apiVersion, bytes.subarray(4));
  };
}

function openLog(ports: Parameters<typeof standaloneEnvironment>[0]) {
  const environment = standaloneEnvironment(ports);
  const topicPartition = { topic: "__cluster_metadata", partition: partitionIndexOf(0) };
  const place = { topicPartition, directory: "/data", folder };
  if (ports.disk.status(folder) === null) return createLog(environment, place, logConfigDefaults, null);
  const start = 0 as Offset;
  const offsets = { recoveryPoint: start, logStartOffset: start, highWatermark: start };
  return loadLog(environment, place, logConfigDefaults, { ...offsets, hadCleanShutdown: false, isGapless: true }).log;
}
