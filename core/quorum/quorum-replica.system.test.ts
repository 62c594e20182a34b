// Tests a quorum with one voter and its own log: when records become visible, what remains after a crash or a disk failure, and when it refuses to start.
import { MemoryDisk } from "@blumfeld/host/disk";
import { FaultyDisk } from "@blumfeld/host/simulated";
import { describe, expect, test } from "vitest";
import type { Disk, Logger, Timers, Uuid } from "../base/index.ts";
import { seededRandom, uuidMetadataTopic, uuidZero } from "../base/index.ts";
import { createLog, loadLog, logConfigDefaults, type PartitionLog, standaloneEnvironment } from "../log/index.ts";
import { type Offset, partitionIndexOf } from "../model/index.ts";
import {
  ApiKey,
  decodeMetadataRecord,
  ErrorCode,
  encodeMetadataRecord,
  type MetadataRecord,
} from "../protocol/index.ts";
import {
  type CommittedBatch,
  NotLeader,
  type PreparedRecord,
  type QuorumListener,
  type Voter,
} from "./base/metadata-quorum.ts";
import { listSnapshots, snapshotFileName } from "./base/snapshot-id.ts";
import { writeSnapshotNow } from "./base/snapshot-writer.ts";
import { epochsPerPeriodMax } from "./epoch-allowance.ts";
import { unwrittenMax } from "./log-tail.ts";
import type { QuorumOptions } from "./quorum-options.ts";
import { QuorumReplica } from "./quorum-replica.ts";
import { snapshotLimitsDefault } from "./snapshot-keeper.ts";

const path = "/data/__cluster_metadata-0";
const directoryId = "N85IxdTFTpqIm9aPpAFvcA" as Uuid;
const voter: Voter = { id: 1, directoryId, endpoints: [{ name: "CONTROLLER", host: "localhost", port: 9093 }] };
const quiet: Logger = { debug() {}, info() {}, warn() {}, error() {}, child: () => quiet };

/** Timers for which the test determines when a turn of Node's event loop ends. */
class ManualTimers implements Timers {
  private turnEnds: (() => void)[] = [];
  private readonly due = new Set<{ readonly delayMs: number; readonly callback: () => void }>();
  after(delayMs: number, callback: () => void) {
    const timer = { delayMs, callback };
    this.due.add(timer);
    return { cancel: () => void this.due.delete(timer) };
  }
  /** Fires the timers with a delay up to `delayMsMax`. */
  fire(delayMsMax: number): void {
    for (const timer of [...this.due]) if (timer.delayMs <= delayMsMax && this.due.delete(timer)) timer.callback();
  }
  atTurnEnd(callback: () => void): void {
    this.turnEnds.push(callback);
  }
  nextTurn(callback: () => void): void {
    this.turnEnds.push(callback);
  }
  endTurn(): void {
    for (const callback of this.turnEnds.splice(0)) callback();
  }
}

class Heard implements QuorumListener {
  readonly names: string[] = [];
  onSnapshot(_id: unknown, records: Iterable<MetadataRecord>): void {
    this.names.splice(0);
    for (const record of records) this.hear(record);
  }
  onCommit(batches: readonly CommittedBatch[]): void {
    for (const batch of batches) for (const record of batch.records) this.hear(record);
  }
  onLeaderChange(): void {}
  private hear(record: MetadataRecord): void {
    if (record.type === "ConfigRecord") this.names.push(record.value.name);
  }
}

function config(name: string): PreparedRecord {
  const value = { resourceType: 4, resourceName: "", name, value: "x" };
  const bytes = encodeMetadataRecord({ type: "ConfigRecord", version: 0, value });
  return { bytes, record: decodeMetadataRecord(bytes) };
}

function openLog(disk: Disk, segmentBytes = logConfigDefaults.segmentBytes): PartitionLog {
  const clock = { wallMs: () => 1000, monotonicMs: () => 1000 };
  const environment = standaloneEnvironment({ disk, clock, random: seededRandom(1) });
  const topicPartition = { topic: "__cluster_metadata", partition: partitionIndexOf(0) };
  const place = { topicPartition, directory: "/data", folder: path };
  const settings = { ...logConfigDefaults, segmentBytes };
  if (disk.status(path) === null) return createLog(environment, place, settings, null);
  const start = 0 as Offset;
  const load = {
    hadCleanShutdown: false,
    isDurable: true,
    recoveryPoint: start,
    logStartOffset: start,
    highWatermark: start,
  };
  return loadLog(environment, place, settings, load).log;
}

interface Started {
  readonly disk: Disk;
  readonly quorum: QuorumReplica;
  readonly heard: Heard;
  readonly timers: ManualTimers;
  readonly failures: unknown[];
  readonly log: PartitionLog;
}

function options(disk: Disk, changes: Partial<QuorumOptions> = {}) {
  const timers = new ManualTimers();
  const heard = new Heard();
  const failures: unknown[] = [];
  const log = (changes.log as PartitionLog | undefined) ?? openLog(disk);
  const all: QuorumOptions = {
    nodeId: 1,
    directoryId,
    staticVoters: null,
    disk,
    timers,
    log,
    logger: quiet,
    random: seededRandom(1),
    clock: { wallMs: () => 1000, monotonicMs: () => 1000 },
    limits: snapshotLimitsDefault,
    listeners: [heard],
    snapshotSource: () =>
      heard.names.map((name) => ({
        type: "ConfigRecord",
        version: 0,
        value: { resourceType: 4, resourceName: "", name, value: "x" },
      })),
    onFailure: (error) => void failures.push(error),
    ...changes,
  };
  return { all, timers, heard, failures, log };
}

function start(disk: Disk, changes: Partial<QuorumOptions> = {}): Started {
  const { all, ...rest } = options(disk, changes);
  const started = QuorumReplica.start(all);
  if (started.kind === "refused") throw new Error(started.message);
  return { disk, quorum: started.quorum, ...rest };
}

function formatted(): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory(path);
  const quorum = { kraftVersion: 1, voters: [voter] };
  writeSnapshotNow(disk, path, { id: { endOffset: 0, epoch: 0 }, lastContainedMs: 1, nowMs: 1, quorum }, []);
  return disk;
}

const settled = () => new Promise((resolve) => setImmediate(resolve));

describe("the only voter's addresses", () => {
  const moved = [{ name: "CONTROLLER", host: "other", port: 4242 }];

  test("are written when it begins to lead elsewhere, once", async () => {
    const disk = formatted();
    const first = start(disk, { endpoints: moved });
    expect(first.quorum.voters).toEqual([{ ...voter, endpoints: moved }]);
    // The log has three records: LeaderChange, kraft.version and the voters.
    expect(first.quorum.nextOffset).toBe(3);
    await first.quorum.close();
    const second = start(disk, { endpoints: moved });
    expect([second.quorum.voters[0]!.endpoints, second.quorum.nextOffset]).toEqual([moved, 4]);
    await second.quorum.close();
    const third = start(disk, { endpoints: voter.endpoints });
    expect([third.quorum.voters[0]!.endpoints, third.quorum.nextOffset]).toEqual([voter.endpoints, 6]);
    await third.quorum.close();
    // No endpoints are configured for this start, so the voter keeps the endpoints that the log has for it.
    const fourth = start(disk);
    expect([fourth.quorum.voters[0]!.endpoints, fourth.quorum.nextOffset]).toEqual([voter.endpoints, 7]);
    await fourth.quorum.close();
  });
});

test("a node that is no voter grants no vote in an epoch that it must not adopt", async () => {
  const { quorum } = start(formatted(), {
    nodeId: 2,
    directoryId: "AAAAAAAAAAAAAAAAAAAAAg" as Uuid,
    send: () => new Promise(() => {}),
  });
  const ask = async (replicaEpoch: number) => {
    const asked = {
      partitionIndex: 0,
      replicaEpoch,
      replicaId: 3,
      replicaDirectoryId: directoryId,
      voterDirectoryId: uuidZero,
      lastOffsetEpoch: 1,
      lastOffset: 100n,
      preVote: false,
    };
    const topics = [{ topicName: "__cluster_metadata", partitions: [asked] }];
    const answer = await quorum.onVote(
      { clusterId: null, voterId: -1, topics, lineage: null },
      {
        apiVersion: 2,
        listenerName: "CONTROLLER",
        nowMs: 1000,
      },
    );
    const { errorCode, leaderEpoch, voteGranted } = answer.topics[0]!.partitions[0]!;
    return { errorCode, leaderEpoch, voteGranted };
  };
  const before = await ask(epochsPerPeriodMax + 5);
  expect(before).toMatchObject({ errorCode: ErrorCode.UNKNOWN_LEADER_EPOCH, voteGranted: false });
  await quorum.close();
});

describe("an append", () => {
  test("is seen by nobody before it is synced, then by listeners before its promise", async () => {
    const node = start(formatted());
    let release = (): void => {};
    node.log.flushAsync = () => new Promise((resolve) => (release = resolve));
    const { committed, firstOffset } = node.quorum.append([config("a"), config("b")]);
    expect(firstOffset).toBe(3);
    const order: string[] = [];
    void committed.then(() => order.push(`answered after ${node.heard.names.join()}`));
    node.timers.endTurn();
    await settled();
    expect([node.heard.names, order, node.quorum.highWatermark]).toEqual([[], [], 3]);
    release();
    await settled();
    expect([node.heard.names, order, node.quorum.highWatermark]).toEqual([["a", "b"], ["answered after a,b"], 5]);
  });

  test("shares its sync with all that is written while another sync is in progress", async () => {
    const node = start(formatted());
    let syncs = 0;
    let release = (): void => {};
    node.log.flushAsync = () => {
      syncs++;
      return new Promise((resolve) => (release = resolve));
    };
    for (let turn = 0; turn < 10; turn++) {
      node.quorum.append([config(`t${turn}`)]);
      node.timers.endTurn();
    }
    await settled();
    release();
    await settled();
    release();
    await settled();
    expect(syncs).toBe(2);
    expect(node.heard.names).toHaveLength(10);
  });

  test("that the disk refuses is refused, once and for good", async () => {
    const node = start(formatted());
    node.log.flushAsync = () => Promise.reject(new Error("EIO"));
    const first = node.quorum.append([config("a")]).committed;
    node.timers.endTurn();
    await expect(first).rejects.toThrow("EIO");
    await expect(node.quorum.append([config("b")]).committed).rejects.toThrow("EIO");
    expect(node.failures).toHaveLength(1);
    expect(node.heard.names).toEqual([]);
  });
});

describe("on a full disk", () => {
  test("a lone voter keeps what was decided and commits it, in order, when there is room", async () => {
    const disk = formatted();
    const node = start(disk);
    const { nextOffset } = node.quorum;
    disk.setBytesMax(0);
    const decided = ["a", "b"].map((name) => {
      const { committed } = node.quorum.append([config(name)]);
      node.timers.endTurn();
      return committed;
    });
    await settled();
    expect([node.heard.names, node.failures, node.quorum.highWatermark]).toEqual([[], [], nextOffset]);
    disk.setBytesMax(Number.POSITIVE_INFINITY);
    decided.push(node.quorum.append([config("c")]).committed);
    node.timers.endTurn();
    await Promise.all(decided);
    expect(node.heard.names).toEqual(["a", "b", "c"]);
    await node.quorum.close();
    const again = start(disk);
    expect(again.heard.names).toEqual(["a", "b", "c"]);
  });

  test("a node that waits for room can still be closed, and says that its records are not written", async () => {
    const disk = formatted();
    const node = start(disk);
    disk.setBytesMax(0);
    const refused = expect(node.quorum.append([config("a")]).committed).rejects.toBeInstanceOf(NotLeader);
    node.timers.endTurn();
    await settled();
    await expect(node.quorum.close()).rejects.toMatchObject({ code: "ENOSPC" });
    await refused;
  });
});

describe("one of three voters, whose disk hangs,", () => {
  /** The other voters grant every vote. Operations on the paths that match `hanging` wait for `heal`. */
  function startHanging(hanging: RegExp) {
    let heal = (): void => {};
    const healed = new Promise<void>((resolve) => (heal = resolve));
    const disk = new FaultyDisk({ later: async (_operation, file) => (hanging.test(file) ? healed : undefined) });
    const votes: boolean[] = [];
    const granted = { errorCode: ErrorCode.NONE, leaderId: -1, leaderEpoch: 0, voteGranted: true };
    const node = start(disk, {
      staticVoters: [1, 2, 3].map((id) => ({ ...voter, id, directoryId: null })),
      send: (_to, key, request) => {
        if (key !== ApiKey.Vote) return new Promise(() => {});
        votes.push((request as { topics: { partitions: { preVote: boolean }[] }[] }).topics[0]!.partitions[0]!.preVote);
        return Promise.resolve({ errorCode: ErrorCode.NONE, topics: [{ partitions: [granted] }] } as never);
      },
    });
    node.timers.fire(2_000);
    return { ...node, heal, realVoteCount: () => votes.filter((isPre) => !isPre).length };
  }

  async function fetchedBytes(quorum: QuorumReplica, replicaId: number, offset: number): Promise<number> {
    const position = { fetchOffset: BigInt(offset), lastFetchedEpoch: Math.min(offset, 1), highWatermark: -1n };
    const partition = { ...position, partition: 0, currentLeaderEpoch: 1, replicaDirectoryId: uuidZero };
    const topics = [{ topicId: uuidMetadataTopic, partitions: [partition] }];
    const request = { clusterId: null, replicaState: { replicaId }, maxWaitMs: 0, maxBytes: 1_000, topics };
    const response = await quorum.onFetch(request as never, {
      apiVersion: 17,
      listenerName: "CONTROLLER",
      nowMs: 1000,
    });
    return (response!.responses[0]!.partitions[0]!.records as Buffer).length;
  }

  test("asks for votes only when its own is stored, and its election does not time out before", async () => {
    const node = startHanging(/quorum-state/);
    await settled();
    node.timers.fire(10_000);
    await settled();
    expect([node.quorum.roleName, node.quorum.leaderAndEpoch.epoch, node.realVoteCount()]).toEqual(["candidate", 1, 0]);
    node.heal();
    await settled();
    expect([node.quorum.roleName, node.realVoteCount()]).toEqual(["leader", 2]);
  });

  test("sends its records from memory, and commits when both others have them", async () => {
    const { heard, log, quorum, timers } = startHanging(/\.log$/);
    await settled();
    const { committed } = quorum.append([config("a")]);
    timers.endTurn();
    expect(await fetchedBytes(quorum, 2, 0)).toBe(log.sizeBytes);
    await fetchedBytes(quorum, 2, 2);
    expect(quorum.highWatermark).toBe(0);
    await fetchedBytes(quorum, 3, 2);
    await committed;
    expect([heard.names, quorum.highWatermark, log.writtenEndOffset]).toEqual([["a"], 2, 0]);
  });

  test("resigns when too many records are unwritten", async () => {
    const { quorum, timers } = startHanging(/\.log$/);
    await settled();
    const roleAfter = (batchCount: number): string => {
      for (let count = 0; count < batchCount; count++) {
        quorum.append([config("a")]).committed.catch((error: unknown) => expect(error).toBeInstanceOf(NotLeader));
        timers.endTurn();
      }
      timers.fire(2_000);
      return quorum.roleName;
    };
    expect([roleAfter(unwrittenMax.batchCount - 1), roleAfter(1)]).toEqual(["leader", "resigned"]);
  });
});

describe("a restart", () => {
  test("after a torn write has what was whole, in a new epoch", async () => {
    const disk = formatted();
    const node = start(disk);
    const { committed } = node.quorum.append([config("a")]);
    node.timers.endTurn();
    await committed;
    await node.quorum.close();
    const file = disk.open(`${path}/00000000000000000000.log`, "append");
    file.write([Buffer.from("00000000000000630000004f", "hex")], file.sizeBytes());
    file.close();
    const again = start(disk);
    expect(again.heard.names).toEqual(["a"]);
    expect(again.quorum.leaderAndEpoch).toEqual({ leaderId: 1, epoch: 2 });
  });

  test("from a snapshot does not replay what it contains, and old ones go by retention", async () => {
    const disk = formatted();
    const limits = { ...snapshotLimitsDefault, snapshotBytesMax: 1, retentionBytes: 0 };
    const node = start(disk, { limits, log: openLog(disk, 14_000) });
    for (let round = 0; round < 20; round++) {
      const { committed } = node.quorum.append(Array.from({ length: 40 }, (_, index) => config(`${round}-${index}`)));
      node.timers.endTurn();
      await committed;
      for (let turn = 0; turn < 3; turn++) {
        node.timers.endTurn();
        await settled();
      }
    }
    const snapshots = listSnapshots(disk, path);
    expect(snapshots).toHaveLength(1);
    expect(node.log.logStartOffset).toBe(snapshots[0]!.endOffset);
    await node.quorum.close();
    const again = start(disk);
    expect(again.heard.names).toEqual(node.heard.names);
    expect(new Set(again.heard.names).size).toBe(800);
  });
});

describe("refused", () => {
  test("a snapshot with a flipped bit", () => {
    const disk = formatted();
    const file = disk.open(`${path}/${snapshotFileName({ endOffset: 0, epoch: 0 })}`, "append");
    file.write([Buffer.from([0xff])], 100);
    file.close();
    expect(QuorumReplica.start(options(disk).all)).toMatchObject({ kind: "refused", code: "damaged" });
  });

  test("a log that is cut before its first snapshot", () => {
    const disk = formatted();
    const log = openLog(disk);
    log.truncateFullyAndStartAt(50 as Offset);
    start(disk, { log: openLog(formatted()) });
    disk.writeFileAtomic(
      `${path}/quorum-state`,
      Buffer.from('{"leaderId":1,"leaderEpoch":2,"votedId":-1,"data_version":1}'),
    );
    const message = expect.stringMatching(/its newest snapshot ends at 0.*Restore the folder from a backup/);
    expect(QuorumReplica.start(options(disk, { log }).all)).toMatchObject({
      kind: "refused",
      code: "damaged",
      message,
    });
  });

  test.each<[string, Partial<QuorumOptions>, nextStep: RegExp]>([
    [
      "another directory than the one that was voted for",
      { directoryId: "tuE19BN9ef9hj9F0OTSAGg" as Uuid },
      /Restore its meta\.properties/,
    ],
    ["another node's quorum", { nodeId: 2 }, /Use a directory whose only voter is 2/],
  ])("%s", (_name, changes, nextStep) => {
    expect(QuorumReplica.start(options(formatted(), changes).all)).toMatchObject({
      kind: "refused",
      code: "unsupported-quorum",
      message: expect.stringMatching(nextStep),
    });
  });

  test("several static voters, and none at all", () => {
    const bare = new MemoryDisk();
    expect(QuorumReplica.start(options(bare).all)).toMatchObject({ code: "unsupported-quorum" });
    const staticVoters = [1, 2, 3].map((id) => ({ ...voter, id, directoryId: null }));
    const three = options(new MemoryDisk(), { staticVoters }).all;
    expect(QuorumReplica.start(three)).toMatchObject({ code: "unsupported-quorum" });
  });
});
