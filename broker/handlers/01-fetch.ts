// Fetch, versions 4-18. Finds byte ranges in the logs, waits for more if the client asks for it, and sends them.
//
// What the versions added:
//   7   fetch sessions (KIP-227)             9   current leader epoch checks (KIP-320)
//   11  rack, preferred read replica (KIP-392)      12  diverging epoch (KIP-595)      13  topic ids (KIP-516)
//   15  replica state (KIP-903)                     16  current leader and its endpoint in the answer (KIP-951)
//
// A waiting fetch holds no records. It ends when an append brings enough records, at its deadline, or with its
// connection. It waits for records in remote storage (KIP-405) as it does for new ones. A fetch in a session looks only
// at the partitions that the session's watch names. A follower's fetch tells the leader how far the follower is. The
// leader records that before the fetch waits, which may move the high watermark.
import { sum } from "@blumfeld/core/base";
import { type ApiKey, ErrorCode, type FetchRequest, type FetchResponseInit } from "@blumfeld/core/protocol";
import { WheelTimer } from "@blumfeld/host/process";
import { answerLater, type Handler, type RequestContext } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import {
  type FetchContext,
  fetchContextOf,
  fetchTopicIdVersion,
  isOvertaken,
  wordEmptyAnswer,
  wordFetchAnswer,
} from "../fetch/fetch-context.ts";
import type { FetchItem } from "../fetch/fetch-item.ts";
import { lendItems } from "../fetch/fetch-lend.ts";
import {
  type FetchBounds,
  type FetchGuide,
  type FetchPlan,
  noGuide,
  planFetch,
  refreshPlan,
  resolveItems,
} from "../fetch/fetch-plan.ts";
import { readItems } from "../fetch/fetch-read.ts";
import type { SessionWatch } from "../fetch/session-watch.ts";
import { answerRepairFetch } from "../healing/repair-fetch.ts";
import type { Partition } from "../partition/partition.ts";
import type { WaitingFetch } from "../partition/waiting.ts";
import type { BrokerParts } from "../parts.ts";
import { LeaderHints } from "./leader-hints.ts";

type Context = RequestContext<typeof ApiKey.Fetch>;

/** The longest time that a fetch may wait, even if the client asks for more: the client's machine may have vanished without closing the connection. */
export const fetchWaitMsMax = 300_000;
const leaderHintVersion = 16;
const replicaStateVersion = 15;
const rackVersion = 11;
const storageErrorVersion = 6;
const readCommitted = 1;
const consumerId = -1;
/**
 * If a request names more partitions than this, one round of the event loop looks up what each partition has, and a later one makes the response. Both in the
 * same round would block the event loop for too long.
 */
const namedPerTurnMax = 2000;

export function createFetchHandler(parts: BrokerParts): Handler<typeof ApiKey.Fetch> {
  return (request, context) => {
    if (request.repairEndOffset >= 0n) return answerRepairFetch(parts, request, context as RequestContext);
    const version = context.apiVersion;
    const { image } = parts.metadata;
    const found = fetchContextOf(request, version, parts.fetchSessions, (id) => image.topics.byId.get(id)?.name);
    if ("errorCode" in found) return { errorCode: found.errorCode, sessionId: 0, responses: [] };
    const fetch = new Fetch(parts, context, request, found);
    return fetch.begin();
  };
}

class Fetch extends WheelTimer implements WaitingFetch {
  private readonly parts: BrokerParts;
  private readonly context: Context;
  private readonly fetchContext: FetchContext;
  private readonly bounds: FetchBounds;
  private readonly guide: FetchGuide;
  private readonly brokerEpoch: number;
  readonly isFollower: boolean;
  readonly takesPointers: boolean;
  private bytesMin: number;
  private waitMs: number;
  private readonly isLarge: boolean;
  /** The partitions at which this fetch waits for new records. */
  private parkedAt: Partition[] = [];
  /** An incremental fetch waits here, for all its partitions together. Other fetches wait at each partition. */
  private readonly watch: SessionWatch | null;
  /** The partitions that this fetch looks at. */
  private items: readonly FetchItem[];
  private readonly rackId: string;
  private forgetClose: (() => void) | null = null;
  private isAnswered = false;
  /** How many bytes of records the response would have, as last calculated by `plan`. */
  private plannedBytes = 0;
  private throttleTimeMs = 0;
  /** True if the client is over its quota: the response has no records, only a throttle time. */
  private isThrottled = false;

  constructor(parts: BrokerParts, context: Context, request: FetchRequest, fetchContext: FetchContext) {
    super();
    this.parts = parts;
    this.context = context;
    this.fetchContext = fetchContext;
    const { apiVersion } = context;
    const hasState = apiVersion >= replicaStateVersion;
    const replicaId = hasState ? request.replicaState.replicaId : request.replicaId;
    this.brokerEpoch = hasState ? Number(request.replicaState.replicaEpoch) : -1;
    this.isFollower = replicaId >= 0;
    // The setting fetch.max.bytes applies only to consumers. For a follower, only the limit in its request counts.
    const bytesMax = this.isFollower ? request.maxBytes : Math.min(request.maxBytes, parts.config.fetchBytesMax);
    this.bounds = {
      bytesMax,
      isReadCommitted: request.isolationLevel === readCommitted && replicaId < 0,
      replicaId,
      onlyFromLeader: this.isFollower || (replicaId === consumerId && apiVersion < rackVersion),
    };
    this.guide =
      parts.replication?.guideOf(replicaId, request.rackId, context.listenerName, request.takesPointers) ?? noGuide;
    this.takesPointers = this.guide.pointersOf !== undefined;
    this.bytesMin = Math.min(request.minBytes, bytesMax);
    this.waitMs = Math.min(request.maxWaitMs, fetchWaitMsMax);
    this.watch = fetchContext.session?.watch ?? null;
    this.items = fetchContext.items;
    this.rackId = request.rackId;
    this.isLarge = sum(request.topics, ({ partitions }) => partitions.length) > namedPerTurnMax;
  }

  begin(): ReturnType<Handler<typeof ApiKey.Fetch>> {
    const isRefused = this.resolve();
    const plan = this.plan();
    // The follower's progress is noted before the response is made, so that the response has the high watermark that this fetch has moved.
    if (this.isFollower && !isRefused) this.noteProgress();
    if (plan.isAwaited) this.awaitRemote();
    const isEmpty = this.watch === null && this.items.length === 0;
    const isEnough = plan.bytes >= this.bytesMin || plan.isUrgent || isRefused || isEmpty || this.waitMs <= 0;
    if (!isEnough || this.isLarge) {
      if (isEnough) this.waitMs = 0;
      this.park();
      return answerLater;
    }
    this.isAnswered = true;
    const reading = this.read(this.bytesWithinQuota(plan.bytes));
    if (reading !== null) return reading.then(() => this.response());
    return this.response();
  }

  private plan(): FetchPlan {
    const plan = planFetch(this.items, this.boundsNow(), this.guide);
    this.plannedBytes = plan.bytes;
    return plan;
  }

  /** Makes the fetch wait for records in remote storage, even if the client asks for no wait: otherwise it would never get them. */
  private awaitRemote(): void {
    this.waitMs = Math.max(this.waitMs, this.parts.cluster.settings.get("remote.fetch.max.wait.ms"));
    this.bytesMin = Math.max(this.bytesMin, 1);
  }

  /** Records how far the follower is. By fetching at an offset, it shows that it has all records below that offset. */
  private noteProgress(): void {
    const { brokerEpoch, bounds } = this;
    for (const item of this.items) {
      const { divergingEpoch, errorCode, fetchOffset, followerLogStartOffset, partition } = item;
      if (partition === null || errorCode !== ErrorCode.NONE || divergingEpoch !== null) continue;
      const problem = partition.onFollowerFetch({
        brokerId: bounds.replicaId,
        brokerEpoch,
        fetchOffset,
        logStartOffset: followerLogStartOffset,
      });
      if (problem !== ErrorCode.NONE) item.refuse(problem);
      else item.highWatermark = partition.log!.highWatermark;
    }
  }

  /** Returns a function that tells whether the client may read a topic. */
  private permissions(): (topic: string) => boolean {
    const { context } = this;
    const { authorizer } = this.parts;
    if (this.isFollower) {
      // A follower's fetch can move the high watermark (CVE-2018-1288), so it needs the permission ClusterAction.
      const { ClusterAction } = AclOperation;
      const isAllowed = authorizer.authorize(context, ClusterAction, ResourceType.Cluster, clusterResourceName);
      if (isAllowed) context.exempt();
      return () => isAllowed;
    }
    const known = new Map<string, boolean>();
    return (topic) => {
      const isAllowed = known.get(topic) ?? authorizer.authorize(context, AclOperation.Read, ResourceType.Topic, topic);
      known.set(topic, isAllowed);
      return isAllowed;
    };
  }

  /** Finds the partitions that this fetch must look at. Returns true if any of them is refused. */
  private resolve(): boolean {
    const { parts, context, watch } = this;
    const { image } = parts.metadata;
    const mayRead = this.permissions();
    if (watch !== null) {
      const { isReadCommitted, replicaId } = this.bounds;
      watch.begin({
        reader: {
          replicaId,
          brokerEpoch: this.brokerEpoch,
          rackId: this.rackId,
          isReadCommitted,
          takesPointers: this.takesPointers,
        },
        nowMs: this.fetchContext.session!.lastUsedMs,
        lagMsMax: parts.cluster.settings.get("replica.lag.time.max.ms"),
        mayRead,
      });
      this.items = watch.dueItems();
    }
    const usesTopicIds = context.apiVersion >= fetchTopicIdVersion;
    const { isFollower } = this;
    return resolveItems(this.items, { partitions: parts.partitions, image, usesTopicIds, isFollower, mayRead });
  }

  /**
   * Returns the limits for this response. All responses share a limited amount of memory, and this response may have at most as many bytes as are free. If none
   * are free, because clients have not read earlier responses yet, it may have a single batch.
   */
  private boundsNow(): FetchBounds {
    const available = this.parts.responseBuffers.availableBytes;
    return available >= this.bounds.bytesMax ? this.bounds : { ...this.bounds, bytesMax: available };
  }

  // --- waiting -----------------------------------------------------------------------------------

  private park(): void {
    if (this.watch !== null) this.watch.wait(this);
    else {
      for (const { partition } of this.items) {
        if (partition === null) continue;
        partition.park(this);
        this.parkedAt.push(partition);
      }
    }
    const calls = this.isFollower ? this.parts.replication?.followerCalls : undefined;
    const waitMs = calls?.begin(this.bounds.replicaId, this, this.waitMs) ?? this.waitMs;
    this.parts.requestWheel.set(this, waitMs);
    this.forgetClose = this.context.connection.whenClosed(() => this.leave());
  }

  private leave(): void {
    for (const partition of this.parkedAt) partition.unpark(this);
    this.parkedAt = [];
    this.watch?.leave(this);
    if (this.isFollower) this.parts.replication?.followerCalls.end(this.bounds.replicaId, this);
    this.parts.requestWheel.cancel(this);
    this.forgetClose?.();
    this.forgetClose = null;
    this.isAnswered = true;
  }

  onReadable(): void {
    if (this.isAnswered) return;
    this.takeDueItems();
    const plan = this.plan();
    if (plan.bytes >= this.bytesMin || plan.isUrgent) this.answer(plan.bytes);
  }

  override onDeadline(): void {
    if (this.isAnswered) return;
    this.takeDueItems();
    if (!this.isFollower || this.plannedBytes > 0) return this.answer(this.plan().bytes);
    // The follower's wait is over, and there are no new records for it. Only the watermarks may have changed, so they are looked up again for the response.
    refreshPlan(this.items);
    this.answer(0);
  }

  /** Adds the partitions of the session that have changed during the wait. They belong to its latest request. */
  private takeDueItems(): void {
    if (this.watch !== null) this.items = isOvertaken(this.fetchContext) ? [] : this.watch.dueItems();
  }

  private answer(bytes: number): void {
    this.leave();
    const reading = this.read(this.bytesWithinQuota(bytes));
    if (reading === null) {
      this.context.answer(this.response());
      return;
    }
    reading.then(
      () => this.context.answer(this.response()),
      (error: unknown) => {
        this.parts.logger.error({ api: "Fetch" }, `request failed: ${String(error)}`);
        this.context.connection.close("a fetch request failed");
        this.context.answer(null);
      },
    );
  }

  // --- answering ---------------------------------------------------------------------------------

  /**
   * Returns how many bytes may be read now. If the client is over its quota, that is 0: it gets an empty response with a throttle time (KIP-219), and no
   * records are read in vain. Followers have their own replication quota.
   */
  private bytesWithinQuota(bytes: number): number {
    const { quotas } = this.parts;
    const context = this.context as RequestContext;
    if (this.isFollower || bytes === 0) return bytes;
    this.throttleTimeMs = quotas.onFetch(context, bytes);
    if (this.throttleTimeMs === 0) return bytes;
    quotas.undoFetch(context, bytes);
    const bytesMax = quotas.fetchBytesMax(context);
    if (bytes > bytesMax) {
      // This fetch would return more than the quota allows in a whole measuring window, so waiting would not help. The response gets fewer records instead.
      const fewer = planFetch(this.items, { ...this.boundsNow(), bytesMax }, this.guide).bytes;
      this.throttleTimeMs = quotas.onFetch(context, fewer);
      // A single batch may exceed the quota: it is sent, and the client is throttled afterwards.
      if (this.throttleTimeMs === 0 || fewer > bytesMax) return fewer;
      quotas.undoFetch(context, fewer);
    }
    this.isThrottled = true;
    return 0;
  }

  private read(bytes: number): Promise<void> | null {
    if (bytes === 0) return null;
    const sentBytes = this.takesPointers ? sum(this.items, ({ slice }) => slice?.sizeBytes ?? 0) : bytes;
    const readBytes = sentBytes - this.lend();
    if (readBytes === 0) return null;
    const { responseBuffers } = this.parts;
    const buffer = responseBuffers.take(readBytes);
    this.context.onSent(() => responseBuffers.give(buffer));
    return readItems(this.items, buffer, this.parts);
  }

  /**
   * If the connection can send directly from files, lends it the parts of the log files that contain the records. Returns how many bytes of records need not be
   * read into memory.
   */
  private lend(): number {
    const lent = lendItems(this.items, this.context.connection, this.parts.logger);
    if (lent.length === 0) return 0;
    this.context.onSent(() => {
      for (const records of lent) records.release();
    });
    return sum(lent, ({ length }) => length);
  }

  private response(): FetchResponseInit {
    const { parts, context, fetchContext } = this;
    const version = context.apiVersion;
    const wording = this.isThrottled
      ? wordEmptyAnswer(fetchContext)
      : wordFetchAnswer(fetchContext, this.items, parts.fetchSessions, this.isFollower, version);
    const hints = version >= leaderHintVersion ? new LeaderHints(parts.metadata.image, context) : null;
    const responses: {
      topic: string;
      topicId: FetchItem["topicId"];
      partitions: ReturnType<FetchItem["toResponse"]>[];
    }[] = [];
    let last: (typeof responses)[number] | undefined;
    for (const item of wording.items) {
      if (last === undefined || last.topic !== item.topic || last.topicId !== item.topicId) {
        last = { topic: item.topic, topicId: item.topicId, partitions: [] };
        responses.push(last);
      }
      // Older clients do not know this error, and would not retry.
      if (item.errorCode === ErrorCode.KAFKA_STORAGE_ERROR && version < storageErrorVersion)
        item.errorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER;
      last.partitions.push(item.toResponse(hints?.of(item.topic, item.index, item.errorCode)));
      const bytes = (item.lent ?? item.records)?.length ?? 0;
      if (bytes > 0 && item.partition !== null) {
        if (this.isFollower) item.partition.traffic.replicationBytesOut += bytes;
        else item.partition.traffic.bytesOut += bytes;
      }
    }
    if (this.isFollower) {
      parts.replication?.onFollowerAnswer(this.bounds.replicaId, wording.items);
      parts.healing.complaints.onFollowerAnswer(this.bounds.replicaId, wording.items);
    }
    if (wording.errorCode === ErrorCode.NONE) this.watch?.settle(this.items, this.bounds);
    for (const item of this.items) item.release();
    return {
      throttleTimeMs: this.throttleTimeMs,
      errorCode: wording.errorCode,
      sessionId: wording.sessionId,
      responses,
      // Only consumers need the addresses of new leaders: a follower knows the other brokers' addresses from the metadata.
      nodeEndpoints: this.isFollower ? [] : (hints?.endpoints ?? []),
    };
  }
}
