// The share session with one broker (KIP-932): fetches records and sends acknowledgements, one request at a time, each with the next session epoch. If the
// session is lost, the broker releases the records that this member has acquired in it, and other members can get them.

import { groupBy, OneAtATime, type Uuid } from "@blumfeld/core/base";
import { ApiKey, ErrorCode, type RequestInitOf, type ResponseOf } from "@blumfeld/core/protocol";
import { callObserver } from "../base/callbacks.ts";
import { errorFromCode, KafkaError } from "../base/errors.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { type AcknowledgementBatch, Acknowledgements } from "./acknowledgements.ts";
import type { AcknowledgementOutcome, ResolvedShareOptions } from "./options.ts";

export interface SharePartition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
}

export type ShareFetchAnswer = ResponseOf<typeof ApiKey.ShareFetch>;
type Topics = RequestInitOf<typeof ApiKey.ShareFetch>["topics"];
type Acked = SharePartition & { readonly offsets: readonly number[]; readonly isUnreported?: boolean };
type Taken = Acked & { readonly batches: readonly AcknowledgementBatch[] };
type Pending = { readonly where: SharePartition; readonly acks: Acknowledgements; readonly isUnreported?: boolean };

/** What one fetch asks for. */
export interface ShareAsk {
  readonly recordCountMax: number;
  readonly acquireMode: number;
  readonly waitMsMax: number;
  readonly isWorker: boolean;
  readonly setsAside?: boolean;
}

interface Sending {
  readonly isRenewAck?: boolean;
  readonly isGivingBack?: boolean;
  readonly besideFetch?: { onFailed(): void };
  readonly timeoutMs?: number | undefined;
}

const epochInitial = 0;
const epochFinal = -1;
const epochMax = 0x7fff_ffff;
const closeMsMax = 1000;
const failureWarning = "an acknowledgement has failed, so messages may be delivered again";
const expiryAdvice = ". Their locks had expired: use run(), lower pollRecordsMax, or call renew()";
const movedCodes: readonly number[] = [ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.FENCED_LEADER_EPOCH];

export const shareKey = ({ partition, topicId }: { readonly partition: number; readonly topicId: Uuid }): string =>
  `${topicId}:${partition}`;

export class ShareNode {
  readonly nodeId: number;
  isFetching = false;
  notBeforeMs = 0;
  /** Whether the broker has understood the last fetch as that of a worker, as only Blumfeld's does. */
  knowsWorkers = false;
  /** Called when the records of the partition with this `shareKey` have lost their locks. Null means all partitions. */
  onLost: (key: string | null) => void = () => {};
  readonly #cluster: ClusterClient;
  readonly #options: ResolvedShareOptions;
  readonly #memberId: string;
  #epoch = epochInitial;
  /** The partitions that the broker's share session contains. */
  readonly #known = new Map<string, SharePartition>();
  readonly #pending = new Map<string, Pending>();
  /** Acknowledgements of locks that may have expired. They are sent apart, or the broker would refuse the others too. */
  readonly #doubtful = new Map<string, Pending>();
  readonly #requests = new OneAtATime();
  /** The acknowledgements that do not wait for the response to a fetch. They use another connection. */
  readonly #besideFetch = new OneAtATime();
  #isFetchSent = false;
  #isWorker = false;
  /** The outcome of the acknowledgements that were sent in the background since the last fetch or commit. */
  #backgroundFailure: Promise<Error | null> | null = null;

  constructor(cluster: ClusterClient, options: ResolvedShareOptions, memberId: string, nodeId: number) {
    this.#cluster = cluster;
    this.#options = options;
    this.#memberId = memberId;
    this.nodeId = nodeId;
  }

  get hasAcknowledgements(): boolean {
    return this.#pending.size > 0;
  }

  acknowledgementsOf(where: SharePartition, mayHaveExpired = false): Acknowledgements {
    // The request starts in a later turn, so it takes the acknowledgements that the caller is about to add.
    if (mayHaveExpired && this.#doubtful.size === 0)
      this.#inBackground(this.#requests.run(() => this.#send(takeAll(this.#doubtful), this.#epoch)));
    const entries = mayHaveExpired ? this.#doubtful : this.#pending;
    const key = shareKey(where);
    let entry = entries.get(key);
    if (entry === undefined) {
      entry = { where, acks: new Acknowledgements() };
      entries.set(key, entry);
    }
    return entry.acks;
  }

  /** Fetches records of these partitions. The same request contains the acknowledgements for these partitions. Rejects if the whole request fails. */
  fetch(targets: readonly SharePartition[], ask: ShareAsk): Promise<ShareFetchAnswer> {
    this.#isWorker = ask.isWorker;
    // A commit reports only the failures since the last fetch, but still waits for the earlier requests.
    this.#backgroundFailure &&= this.#backgroundFailure.then(() => null);
    return this.#requests.run(async () => {
      // Acknowledgements for partitions that are not in this fetch, because they are no longer assigned, are sent first, in a request of their own.
      const wanted = new Map(targets.map((target) => [shareKey(target), target]));
      if (this.#epoch !== epochInitial && [...this.#pending.keys()].some((key) => !wanted.has(key)))
        await this.#send(takeAll(this.#pending), this.#epoch);
      this.#isFetchSent = true;
      try {
        return await this.#fetch(wanted, ask);
      } finally {
        this.#isFetchSent = false;
      }
    });
  }

  /** Sends the acknowledgements. Rejects with the error of the first one that the broker refuses. */
  async commit(): Promise<void> {
    const earlier = this.#backgroundFailure;
    this.#backgroundFailure = null;
    const failure = await firstFailure(earlier, this.#sendPending());
    if (failure !== null) throw failure;
  }

  /** Resolves when the requests that have begun are over, also a fetch. */
  async settled(): Promise<void> {
    await Promise.all([this.#requests.settled(), this.#besideFetch.settled()]);
  }

  /** Releases records that no handler has got. Only a broker that knows workers leaves their delivery uncounted. */
  giveBack(where: SharePartition, offsets: readonly number[]): void {
    const acks = new Acknowledgements();
    for (const offset of offsets) acks.set(offset, "release");
    this.#inBackground(this.#soon(() => [taken({ where, acks, isUnreported: true })], { isGivingBack: true }));
  }

  /** Sends a request as early as the broker allows. A fetch may wait long for new records. */
  async #soon(take: () => readonly Taken[], how: Sending = {}): Promise<void> {
    const inSession = (takeNow: typeof take) => this.#requests.run(() => this.#send(takeNow(), this.#epoch, how));
    if (!this.knowsWorkers || !this.#isFetchSent || this.#epoch === epochInitial) return inSession(take);
    let resent: Promise<void> | undefined;
    await this.#besideFetch.run(async () => {
      const entries = take();
      const onFailed = (): void => {
        // The other connection may fail while the session lives. Its finished jobs would then be repeated.
        resent = inSession(() => entries);
      };
      await this.#send(entries, this.#epoch, { ...how, besideFetch: { onFailed } });
    });
    await resent;
  }

  /** Sends the acknowledgements although the program has not asked for it. */
  flush(): void {
    if (this.hasAcknowledgements) this.#inBackground(this.#sendPending());
  }

  /** Keeps a failure for the next `commit`. */
  #inBackground(sent: Promise<void>): void {
    this.#backgroundFailure = firstFailure(this.#backgroundFailure, sent);
  }

  #sendPending(): Promise<void> {
    if (!this.hasAcknowledgements) return Promise.resolve();
    return this.#soon(() => takeAll(this.#pending));
  }

  /**
   * Renews locks without telling `onAcknowledged`, where they would look like handled messages. `offsets` is called when
   * the request is next, because an earlier request may acknowledge some.
   */
  renewUnreported(where: SharePartition, offsets: () => readonly number[]): Promise<void> {
    return this.#requests.run(async () => {
      const acks = new Acknowledgements();
      for (const offset of offsets()) acks.set(offset, "renew");
      if (acks.isEmpty) return;
      await this.#send([taken({ where, acks, isUnreported: true })], this.#epoch, { isRenewAck: true });
    });
  }

  renew(where: SharePartition, offset: number): Promise<void> {
    return this.#requests.run(async () => {
      const acks = new Acknowledgements();
      acks.set(offset, "renew");
      await this.#send([taken({ where, acks })], this.#epoch, { isRenewAck: true });
    });
  }

  /** Sends the remaining acknowledgements and closes the session, which releases the records still acquired. */
  async close(): Promise<void> {
    // A worker's first fetch may be acquiring records, and a closed connection would count as their delivery.
    if (this.#epoch === epochInitial && !this.#isWorker) return;
    if (!this.#cluster.isConnected(this.nodeId, "fetch")) return this.#reset();
    // What fails there is sent again in the session, which must not have ended by then.
    await this.#besideFetch.settled();
    await this.#requests.run(async () => {
      await this.#besideFetch.settled();
      if (this.#epoch === epochInitial) return;
      // A failure is reported with the acknowledgements, and the session ends with its connection.
      await this.#send(takeAll(this.#pending), epochFinal, { timeoutMs: closeMsMax }).catch(() => {});
    });
  }

  async #fetch(wanted: ReadonlyMap<string, SharePartition>, ask: ShareAsk): Promise<ShareFetchAnswer> {
    const isNew = this.#epoch === epochInitial;
    if (isNew) this.#dropAcknowledgements("SHARE_SESSION_NOT_FOUND");
    const { entries, topics } = this.#topics([...wanted.values()], isNew);
    const forgotten = [...this.#known].filter(([key]) => !wanted.has(key)).map(([, known]) => known);
    const { fetchBytesMax, fetchBytesMin, groupId } = this.#options;
    const body = {
      groupId,
      memberId: this.#memberId,
      shareSessionEpoch: this.#epoch,
      shareAcquireMode: ask.acquireMode,
      isWorker: ask.isWorker,
      setsAside: ask.setsAside,
      maxWaitMs: ask.waitMsMax,
      minBytes: fetchBytesMin,
      maxBytes: fetchBytesMax,
      maxRecords: ask.recordCountMax,
      batchSize: ask.recordCountMax,
      topics,
      forgottenTopicsData: byTopic(forgotten).map(([topicId, list]) => ({
        topicId,
        partitions: list.map(({ partition }) => partition),
      })),
    };
    const timeoutMs = this.#cluster.context.options.requestTimeoutMs + ask.waitMsMax;
    try {
      const answer = await this.#cluster.request(this.nodeId, ApiKey.ShareFetch, body, { lane: "fetch", timeoutMs });
      const { errorCode, errorMessage, responses } = answer.body;
      if (errorCode !== ErrorCode.NONE) throw errorFromCode(errorCode, `share fetch from ${this.nodeId}`, errorMessage);
      this.#advance(wanted);
      this.knowsWorkers = answer.body.deliveryCountMax > 0;
      this.#notify(entries, (topicId, partition) => {
        const found = responses.find((topic) => topic.topicId === topicId);
        return found?.partitions.find((one) => one.partitionIndex === partition)?.acknowledgeErrorCode ?? 0;
      });
      return answer.body;
    } catch (error) {
      this.#onFailure(entries, error);
      throw error;
    }
  }

  /** Sends acknowledgements in a request of their own. */
  async #send(
    entries: readonly Taken[],
    epoch: number,
    { besideFetch, isGivingBack = false, isRenewAck = false, timeoutMs }: Sending = {},
  ): Promise<void> {
    // An earlier request may have taken them all.
    if (entries.length === 0 && epoch !== epochFinal) return;
    const isBesideFetch = besideFetch !== undefined;
    const topics = byTopic(entries).map(([topicId, all]) => ({
      topicId,
      partitions: all.map(({ batches, partition }) => ({
        partitionIndex: partition,
        acknowledgementBatches: [...batches],
      })),
    }));
    const { groupId } = this.#options;
    const body = {
      groupId,
      memberId: this.#memberId,
      shareSessionEpoch: epoch,
      topics,
      ...(isRenewAck ? { isRenewAck } : {}),
      isBesideFetch,
      isGivingBack,
    };
    try {
      if (epoch === epochInitial) throw errorFromCode(ErrorCode.SHARE_SESSION_NOT_FOUND, "acknowledgement");
      const answer = await this.#cluster.request(this.nodeId, ApiKey.ShareAcknowledge, body, {
        lane: isBesideFetch ? "main" : "fetch",
        timeoutMs,
      });
      const { errorCode, errorMessage, responses } = answer.body;
      if (errorCode !== ErrorCode.NONE)
        throw errorFromCode(errorCode, `acknowledgement to ${this.nodeId}`, errorMessage);
      if (epoch === epochFinal) this.#reset();
      else if (!isBesideFetch) this.#advance(this.#known);
      const refusal = this.#notify(entries, (topicId, partition) => {
        const found = responses.find((topic) => topic.topicId === topicId);
        return found?.partitions.find((one) => one.partitionIndex === partition)?.errorCode ?? 0;
      });
      if (refusal !== null) throw refusal;
    } catch (error) {
      if (error instanceof AcknowledgementRefused) throw error.refusal;
      if (besideFetch !== undefined) return besideFetch.onFailed();
      this.#onFailure(entries, error);
      throw error;
    }
  }

  /** The partitions to name in a request: those that are new to the share session, and those with acknowledgements to send. */
  #topics(wanted: readonly SharePartition[], isNew: boolean): { topics: Topics; entries: Acked[] } {
    const entries: Acked[] = [];
    const named: (SharePartition & { readonly batches: readonly object[] })[] = [];
    for (const target of wanted) {
      const pending = this.#pending.get(shareKey(target));
      this.#pending.delete(shareKey(target));
      const entry = pending === undefined ? undefined : taken(pending);
      if (entry !== undefined) entries.push(entry);
      if (isNew || entry !== undefined || !this.#known.has(shareKey(target)))
        named.push({ ...target, batches: entry?.batches ?? [] });
    }
    const topics = byTopic(named).map(([topicId, list]) => ({
      topicId,
      partitions: list.map(({ batches, partition }) => ({
        partitionIndex: partition,
        acknowledgementBatches: batches,
      })),
    })) as Topics;
    return { topics, entries };
  }

  #advance(known: ReadonlyMap<string, SharePartition>): void {
    const next = new Map(known);
    this.#known.clear();
    for (const [key, where] of next) this.#known.set(key, where);
    this.#epoch = this.#epoch === epochMax ? 1 : this.#epoch + 1;
  }

  #reset(): void {
    this.#epoch = epochInitial;
    this.#known.clear();
    this.onLost(null);
  }

  /**
   * Call this when the session is lost, or when it is unknown whether the request was carried out. Reports the error for the request's acknowledgements, and
   * makes the next request start a new session.
   */
  #onFailure(entries: readonly Acked[], error: unknown): void {
    if (!(error instanceof KafkaError)) return;
    // If the broker is too old for renewals, no request was sent, so the session is intact.
    if (error.code !== "UNSUPPORTED_VERSION") this.#reset();
    for (const { isUnreported, offsets, partition, topic } of entries)
      if (offsets.length > 0 && !isUnreported) this.#report({ topic, partition, offsets, error });
  }

  #dropAcknowledgements(code: "SHARE_SESSION_NOT_FOUND"): void {
    for (const { acks, where } of this.#pending.values()) {
      const { offsets } = acks.take();
      const error = errorFromCode(ErrorCode[code], `${where.topic}-${where.partition}`);
      this.#report({ topic: where.topic, partition: where.partition, offsets, error });
    }
    this.#pending.clear();
  }

  /** Tells the program for each acknowledgement whether the broker accepted it. Returns the first refusal. */
  #notify(
    entries: readonly Acked[],
    codeOf: (topicId: Uuid, partition: number) => number,
  ): AcknowledgementRefused | null {
    let refusal: AcknowledgementRefused | null = null;
    for (const { isUnreported, offsets, partition, topic, topicId } of entries) {
      if (offsets.length === 0) continue;
      const code = codeOf(topicId, partition);
      if (movedCodes.includes(code)) this.onLost(shareKey({ topicId, partition }));
      const error = code === ErrorCode.NONE ? null : errorFromCode(code, `acknowledgement of ${topic}-${partition}`);
      if (error !== null) refusal ??= new AcknowledgementRefused(error);
      if (!isUnreported) this.#report({ topic, partition, offsets, error });
    }
    return refusal;
  }

  #report(outcome: AcknowledgementOutcome): void {
    const { error, offsets, partition, topic } = outcome;
    if (error !== null) {
      const fields = { topic, partition, count: offsets.length, error: error.message };
      const advice = error instanceof KafkaError && error.code === "INVALID_RECORD_STATE" ? expiryAdvice : "";
      this.#cluster.context.programLogger.warn(fields, failureWarning + advice);
    }
    callObserver("onAcknowledged", this.#cluster.context.programLogger, () => this.#options.onAcknowledged(outcome));
  }
}

/** The broker has refused an acknowledgement, but the request itself did not fail: the session continues. */
class AcknowledgementRefused extends Error {
  readonly refusal: KafkaError;
  constructor(refusal: KafkaError) {
    super(refusal.message);
    this.refusal = refusal;
  }
}

function taken({ acks, isUnreported, where }: Pending): Taken {
  return { ...where, isUnreported, ...acks.take() };
}

/** Empties the map. */
function takeAll(pending: Map<string, Pending>): Taken[] {
  const entries = [...pending.values()].map(taken);
  pending.clear();
  return entries;
}

async function firstFailure(earlier: Promise<Error | null> | null, sent: Promise<void>): Promise<Error | null> {
  const [outcome] = await Promise.allSettled([sent]);
  return (await earlier) ?? (outcome.status === "rejected" ? outcome.reason : null);
}

function byTopic<Item extends SharePartition>(items: readonly Item[]): [Uuid, Item[]][] {
  const topics = groupBy(items, ({ topicId }) => topicId);
  return [...topics];
}
