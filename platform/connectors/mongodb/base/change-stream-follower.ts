// The task of both sources: it copies collections, then follows a change stream. It holds one batch, and asks for the
// next one while the worker sends it.
//
//   connecting → copying: the plan asks for a copy, and none has finished; the resume token is taken first
//   connecting, copying → streaming: changes are read from the token on (or the task ends, if the plan wants none)
//   copying, streaming → connecting: after a transient error; an unfinished copy then begins again
//   any state → ended: after `close` or any other error
//
// The *plan* is what each source supplies: what to watch, and how documents and events become records. A *token* is
// MongoDB's resume token, a position in the change stream.

import type { Position, SourceRecord, SourceTask } from "@blumfeld/connect";
import { waitingText } from "@blumfeld/connect/waiting";
import { assert, type Logger, sleep } from "@blumfeld/core/base";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { type Document, Long, type MongoClient, MongoServerError, Timestamp } from "mongodb";
import { eventBefore, type TokenBatch } from "./earlier-event.ts";
import { mongoFailureClass } from "./failure-class.ts";
import { clusterTimeOf, isEarlierToken, isEventToken, isInOplog, lastEventField } from "./history-check.ts";
import { batchesPerMark, OplogMarks } from "./oplog-marks.ts";
import { RawBson, rawOf } from "./raw-document.ts";

export interface Namespace {
  readonly db: string;
  readonly coll: string;
}

export interface ListedCollection extends Namespace {
  /** `collection`, `view` or `timeseries`. */
  readonly type: string;
}

/** MongoDB's oplog no longer has the position at which the change stream is to continue. */
export class HistoryLost extends Error {
  constructor(options?: ErrorOptions) {
    super(
      "MongoDB's oplog no longer has the connector's position, so changes are missing; enlarge the oplog, and reset the connector's offsets to start again. This also happens when the deployment was restored or replaced",
      options,
    );
  }
}

/** What a source connector wants to read, and how it makes records of that. */
export interface FollowPlan {
  /** What is watched. An empty name stands for all. */
  readonly scope: Namespace;
  readonly streamOptions: Document;
  readonly pipeline: readonly unknown[];
  /** Whether the server sends an event of more than 16 MB in parts, if it can. They are put together again. */
  readonly splitsLargeEvents?: boolean;
  readonly batchSize: number;
  readonly awaitMs: number;
  /** The `_data` of the resume token to start after; null for now. */
  readonly token: string | null;
  /** The stored offset that has this token. */
  readonly from: Position | null;
  /** The token up to which a killed task has sent records beyond `token`. */
  readonly sentToken?: string | null;
  /** Whether the existing documents are read before the changes. */
  readonly isCopying: boolean;
  /** What an offset has in addition while the copy is unfinished. */
  readonly copyMark: Document;
  readonly isStreaming: boolean;
  /** How often a heartbeat record is sent; 0 for never. */
  readonly heartbeatMs: number;
  heartbeat(token: string): SourceRecord;
  /** The pipeline that copies a collection; null to leave it out. */
  copyPipeline(namespace: Namespace): readonly unknown[] | null;
  /**
   * Returns the records for a copied document. `next` is the collection of the next document, or null after the last
   * one.
   */
  copied(document: RawBson, namespace: Namespace, token: string, next: Namespace | null): SourceRecord[];
  /**
   * Returns the records for a change event. It may instead return a function that makes them, which is called only when
   * the records of all earlier events have been taken.
   */
  changed(event: RawBson, token: string, tokenBefore: string): SourceRecord[] | (() => Promise<SourceRecord[]>);
  /** Called after each connect, when the position in the change stream is known. */
  onConnected?(isCopying: boolean): Promise<void>;
  /** Called once, before the first change is read. */
  onStreaming?(): void;
  /** Called when the records of everything that MongoDB had at this time of our clock were taken. */
  onComplete?(timeMs: number): void;
  /** Called between two batches of changes. */
  onIdle?(): Promise<void>;
}

const pollWaitMs = 500;
const connectingMsNoticed = 2000;
const retryWaitMs = 500;
const searchAwaitMs = 10;
/** Without heartbeats, the position is stored this often. */
const idleOffsetMs = 10_000;
/** The server's error code ChangeStreamHistoryLost. */
const historyLostCode = 286;
/** The server's error code ChangeStreamFatalError. */
const fatalCode = 280;
/** The wire version of MongoDB 7, which can split events. */
const splittingVersion = 21;

export class ChangeStreamFollower implements SourceTask {
  /** The records, for a caller that does not use `poll`. */
  readonly batches = this.#run();
  /** The token up to which the records of the change stream were taken from `batches`. */
  passedToken: string | null = null;
  readonly #client: MongoClient;
  readonly #plan: FollowPlan;
  readonly #logger: Logger;
  /** The batch that is being read ahead. */
  #nextBatch: Promise<IteratorResult<SourceRecord[]> | { error: unknown }> | null = null;
  /** The resume token of the last event that was read. Null until the first connection, if the plan has none. */
  #token: string | null;
  /** The token of the last event. It stands for the history if the oplog cannot be read. */
  #eventToken: string | null = null;
  #statusText: string | null = null;
  #completeUpToMs: number | null = null;
  #isSplitting = false;
  #isClosed = false;

  constructor(client: MongoClient, plan: FollowPlan, logger: Logger) {
    this.#client = client;
    this.#plan = plan;
    this.#logger = logger;
    this.#token = plan.token;
    const stored = String(plan.from?.[lastEventField]);
    if (stored.startsWith(this.#scopePrefix)) this.#eventToken = stored.slice(this.#scopePrefix.length);
    else if (plan.token !== null && isEventToken(plan.token)) this.#eventToken = plan.token;
  }

  /** Returns the next batch, or no records if it is not ready within `pollWaitMs`. */
  async poll(): Promise<SourceRecord[]> {
    const readAhead = () => this.batches.next().catch((error: unknown) => ({ error }));
    this.#nextBatch ??= readAhead();
    let timer: NodeJS.Timeout | undefined;
    const outcome = await Promise.race([
      this.#nextBatch,
      new Promise<null>((resolve) => {
        timer = setTimeout(resolve, pollWaitMs, null);
      }),
    ]);
    clearTimeout(timer);
    if (outcome === null) return [];
    if ("error" in outcome) throw outcome.error;
    // The task has nothing more to read. The pause keeps the worker from polling in a busy loop.
    if (outcome.done) return sleep(systemTimers, pollWaitMs).then(() => []);
    this.#nextBatch = readAhead();
    return outcome.value;
  }

  get pollIntervalMs(): number {
    return batchesPerMark * this.#plan.awaitMs;
  }

  completeUpToMs(): number | null {
    return this.#completeUpToMs;
  }

  report() {
    return { notice: this.#statusText, measures: [] };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#client.close();
  }

  get #knownToken(): string {
    assert(this.#token !== null, "the change stream is used before its position is known");
    return this.#token;
  }

  /** Yields all batches of the task, and connects again after transient errors. */
  async *#run(): AsyncGenerator<SourceRecord[]> {
    let { isCopying } = this.#plan;
    let hasStreamed = false;
    while (!this.#isClosed) {
      try {
        await this.#connect();
        if (!(await this.#isInHistory())) throw new HistoryLost();
        // A copy that starts again keeps its token, or a document deleted in between would stay in the topic.
        if (this.#token === null) await this.#beginNow();
        await this.#plan.onConnected?.(isCopying);
        if (isCopying) {
          // The token is stored before the copy, with a mark that tells a restarted task that the copy is unfinished.
          // The worker stores the offset of a milestone record before it polls again.
          const start = this.#offsetRecord();
          yield [{ ...start, sourceOffset: { ...start.sourceOffset, ...this.#plan.copyMark }, isMilestone: true }];
          yield* this.#copy(this.#knownToken);
        }
        isCopying = false;
        // This stores the token without that mark, so a restart does not copy again.
        yield [{ ...this.#offsetRecord(), isMilestone: true }];
        if (!this.#plan.isStreaming) return;
        if (!hasStreamed) this.#plan.onStreaming?.();
        hasStreamed = true;
        yield* this.#stream();
      } catch (error) {
        if (this.#isClosed) return;
        if (isPositionLost(error)) throw new HistoryLost({ cause: error });
        if (mongoFailureClass(error) !== "unavailable") throw error;
        this.#statusText = `${waitingText}: MongoDB is unavailable (${(error as Error).message}); the task keeps trying`;
        this.#logger.warn({}, this.#statusText);
        await sleep(systemTimers, retryWaitMs);
      }
    }
  }

  /** Connects, and throws if the deployment is not one whose change stream can be followed. */
  async #connect(): Promise<void> {
    // The driver connects by itself only once. If MongoDB was unavailable then, all later commands would fail.
    const before = this.#statusText;
    // The driver searches for 30 seconds by default, and the task must not look healthy for that long.
    const timer = systemTimers.after(connectingMsNoticed, () => {
      this.#statusText ??= `${waitingText}: MongoDB is unavailable (it has not responded yet); the task keeps trying`;
    });
    await this.#client.connect().finally(() => timer.cancel());
    this.#statusText = before;
    const { maxWireVersion, msg, setName } = await this.#client.db("admin").command({ hello: 1 });
    // This is how a mongos, the router of a sharded cluster, identifies itself.
    const isRouter = msg === "isdbgrid";
    if (!isRouter && setName === undefined)
      throw new Error(
        "MongoDB runs without a replica set, so it has no change streams; start it with --replSet and run rs.initiate()",
      );
    if (isRouter && this.#client.options.hosts.length > 1)
      throw new Error("the connection string names several mongos routers; name one");
    // From MongoDB 7 on, the server can send a change event of more than 16 MB in parts.
    this.#isSplitting = this.#plan.splitsLargeEvents === true && maxWireVersion >= splittingVersion;
  }

  /** A stored event can be found again only in the scope in which it was read. */
  get #scopePrefix(): string {
    return `${this.#plan.scope.db}.${this.#plan.scope.coll}$`;
  }

  /** False if the deployment is known to lack what was read before. */
  async #isInHistory(): Promise<boolean> {
    if (!(await this.#hasToken(this.#token, this.#eventToken))) return false;
    const { sentToken, token } = this.#plan;
    if (!sentToken || (this.#token !== token && !isEarlierToken(this.#token, sentToken))) return true;
    return this.#hasToken(sentToken, isEventToken(sentToken) ? sentToken : null);
  }

  async #hasToken(token: string | null, eventToken: string | null): Promise<boolean> {
    const time = clusterTimeOf(token ?? "");
    // A source that only copies never moves its token, which therefore falls out of the oplog.
    if (time === null || !this.#plan.isStreaming) return true;
    const isFound = (await isInOplog(this.#client, time)) ?? (await this.#hasEvent(eventToken));
    // This is no notice, because an ordinary restart looks the same.
    if (isFound === null)
      this.#logger.warn(
        {},
        "the oplog cannot be read and has no change that the connector knows, so a restore would not be noticed; give the user the role read on local, or run blum verify after a restore",
      );
    return isFound ?? true;
  }

  /** Null if that cannot be found out. */
  async #hasEvent(eventToken: string | null): Promise<boolean | null> {
    const time = clusterTimeOf(eventToken ?? "");
    if (time === null) return null;
    try {
      for await (const { events, reached } of this.#tokensFrom(time, this.#plan.awaitMs)) {
        if (events.length > 0) return clusterTimeOf(events[0]!) === time;
        if (reached > time) return false;
      }
    } catch (error) {
      // The event is older than the oplog, which says nothing about the later position.
      if (!isPositionLost(error)) throw error;
    }
    return null;
  }

  /** Yields the tokens of all events in the scope from a cluster time on. */
  async *#tokensFrom(start: bigint, maxTimeMS: number): AsyncGenerator<TokenBatch> {
    const { scope, streamOptions } = this.#plan;
    const $changeStream: Document = { startAtOperationTime: new Timestamp(start) };
    if (scope.db === "") $changeStream.allChangesForCluster = true;
    if (streamOptions.showExpandedEvents) $changeStream.showExpandedEvents = true;
    const pipeline = [{ $changeStream }, { $project: { _id: 1 } }];
    for await (const { documents, kill, token } of this.#aggregate(scope, { pipeline }, { maxTimeMS })) {
      const events = documents.map((event) => event.get("_id")!.get("_data")!.text);
      let wantsMore = false;
      try {
        yield { events, reached: clusterTimeOf(token ?? "") ?? 0n };
        wantsMore = true;
      } finally {
        if (!wantsMore) await kill();
      }
    }
  }

  /** Takes the first token, and an event that stands for its history if the oplog cannot be read. */
  async #beginNow(): Promise<void> {
    this.#token = await this.#presentToken();
    const time = clusterTimeOf(this.#token ?? "");
    if (time === null || !this.#plan.isStreaming || (await isInOplog(this.#client, time)) !== null) return;
    this.#eventToken = await eventBefore(time, (start) => this.#tokensFrom(start, searchAwaitMs), systemClock);
  }

  /** The cluster time of the primary's last write. */
  async #operationTime(): Promise<Timestamp> {
    return (await this.#client.db("admin").command({ ping: 1 }, { readPreference: "primary" })).operationTime;
  }

  /** Opens a change stream only to learn the resume token for the present time. */
  async #presentToken(): Promise<string | null> {
    for await (const { kill, token } of this.#watch()) {
      await kill();
      return token ?? null;
    }
    return null;
  }

  /**
   * Runs an aggregation on the primary, and yields its batches as raw BSON. The first batch is empty. It sends the
   * commands itself, because the driver's own cursors decode every event. `more` has further fields for `getMore`.
   */
  async *#aggregate({ coll, db }: Namespace, command: Document, more: Document = {}) {
    const session = this.#client.startSession({ causalConsistency: false });
    const run = (request: Document) =>
      this.#client.db(db || "admin").command(request, { session, raw: true, readPreference: "primary" });
    // An aggregation of a whole database or deployment names the collection 1, and its cursor belongs to
    // `$cmd.aggregate`.
    const collection = coll || "$cmd.aggregate";
    try {
      let reply = await run({ aggregate: coll || 1, ...command, cursor: { batchSize: 0 } });
      while (!this.#isClosed) {
        // The server has responded, so the task's status no longer says that it is unavailable.
        this.#statusText = null;
        const cursor = new RawBson(reply.cursor);
        const id = Long.fromBigInt(cursor.get("id")!.int64);
        const documents = cursor.get("nextBatch")?.map((each) => each) ?? [];
        const kill = () => run({ killCursors: collection, cursors: [id] });
        yield { documents, kill, token: cursor.get("postBatchResumeToken")?.get("_data")?.text };
        if (id.isZero()) return;
        reply = await run({ getMore: id, collection, batchSize: this.#plan.batchSize, ...more });
      }
      throw new Error("the task has ended");
    } finally {
      await session.endSession();
    }
  }

  /** Opens the change stream after the present token, or at the present time if there is none. */
  #watch() {
    const { awaitMs, pipeline, scope, streamOptions } = this.#plan;
    const $changeStream: Document = { ...streamOptions };
    if (scope.db === "") $changeStream.allChangesForCluster = true;
    if (this.#token !== null) $changeStream.startAfter = { _data: this.#token };
    // This stage makes the server send an event of more than 16 MB in parts. The user's pipeline may have it already.
    const split = "$changeStreamSplitLargeEvent";
    const hasSplitStage = pipeline.some((stage) => stage instanceof Map && stage.has(split));
    const stages = [{ $changeStream }, ...pipeline];
    if (this.#isSplitting && !hasSplitStage) stages.push({ [split]: {} });
    return this.#aggregate(scope, { pipeline: stages }, { maxTimeMS: awaitMs });
  }

  /** Lists the collections within the scope, without the server's own databases and collections. */
  async collections(): Promise<ListedCollection[]> {
    const { scope } = this.#plan;
    const databases = scope.db
      ? [{ name: scope.db }]
      : (await this.#client.db().admin().listDatabases({ nameOnly: true })).databases;
    const listed: ListedCollection[] = [];
    for (const { name: db } of databases.filter(({ name }) => !/^(admin|config|local)$/.test(name))) {
      const options = { nameOnly: true, authorizedCollections: true, readPreference: "primary" } as const;
      const collections = await this.#client.db(db).listCollections({}, options).toArray();
      for (const { name, type = "collection" } of collections) {
        const isInScope = scope.coll === "" || name === scope.coll;
        if (isInScope && !name.startsWith("system.")) listed.push({ db, coll: name, type });
      }
    }
    return listed;
  }

  /** Reads a collection in batches, as a majority of the replica set has it at some time from `afterClusterTime` on. */
  async *documents(
    namespace: Namespace,
    pipeline: readonly unknown[],
    afterClusterTime: Timestamp,
  ): AsyncGenerator<RawBson[]> {
    const readConcern = { level: "majority", afterClusterTime };
    for await (const { documents } of this.#aggregate(namespace, { pipeline, readConcern })) yield documents;
  }

  /** Yields the records for the existing documents of all collections that the plan wants. */
  async *#copy(token: string): AsyncGenerator<SourceRecord[]> {
    // The documents are read as of this time or later, and as a majority of the replica set has them. So the copy has
    // every write before the token, and none that an election can undo.
    const operationTime = await this.#operationTime();
    // A document becomes records only when the next one is read, because the plan is told the next one's namespace, or
    // null for the last document.
    let previous: { readonly document: RawBson; readonly namespace: Namespace } | null = null;
    const { scope } = this.#plan;
    const listed = scope.coll === "" ? (await this.collections()).filter(({ type }) => type === "collection") : [scope];
    for (const namespace of listed.map(({ coll, db }) => ({ db, coll }))) {
      const pipeline = this.#plan.copyPipeline(namespace);
      if (pipeline === null) continue;
      for await (const documents of this.documents(namespace, pipeline, operationTime)) {
        const records: SourceRecord[] = [];
        for (const document of documents) {
          if (previous !== null)
            records.push(...this.#plan.copied(previous.document, previous.namespace, token, namespace));
          previous = { document, namespace };
        }
        if (records.length > 0) yield records;
      }
    }
    if (previous !== null) yield this.#plan.copied(previous.document, previous.namespace, token, null);
  }

  /** Yields the records for each batch of the change stream, and then advances the token past that batch. */
  async *#stream(): AsyncGenerator<SourceRecord[]> {
    const plan = this.#plan;
    let offsetSentMs = performance.now();
    const fragments: RawBson[] = [];
    const marks = new OplogMarks(systemClock);
    for await (const { documents, token } of this.#watch()) {
      let records: SourceRecord[] = [];
      for (const document of documents) {
        const event = this.#isSplitting ? reassemble(fragments, document) : document;
        if (event === null) continue;
        // The server gives every event its resume token as `_id`.
        const eventToken = event.get("_id")!.get("_data")!.text;
        const recordsOrDeferred = plan.changed(event, eventToken, this.#knownToken);
        // The plan returns a function instead of records if the event must wait until all earlier records are taken.
        if (Array.isArray(recordsOrDeferred)) records.push(...recordsOrDeferred);
        else {
          if (records.length > 0) yield records;
          records = await recordsOrDeferred();
        }
        this.#token = eventToken;
        if (isEventToken(eventToken)) this.#eventToken = eventToken;
      }
      // The token stays while an event has arrived only in part, because a stream that resumed there would lack the
      // first parts.
      if (fragments.length === 0) this.#token = token ?? this.#token;
      // The position of a quiet collection must move too, or it falls out of the oplog.
      if (performance.now() - offsetSentMs >= (plan.heartbeatMs || idleOffsetMs)) {
        offsetSentMs = performance.now();
        records.push(plan.heartbeatMs > 0 ? this.#heartbeat() : this.#offsetRecord());
      }
      if (records.length > 0) yield records;
      // A resync reads this to learn how far the changes have been handed on.
      this.passedToken = this.#token;
      const passedMs = marks.passedMs(this.#knownToken, documents.length);
      if (passedMs !== null) {
        this.#completeUpToMs = passedMs;
        plan.onComplete?.(passedMs);
      }
      await marks.takeIfDue(() => this.#operationTime());
      await plan.onIdle?.();
    }
  }

  /** Returns a record that is not sent, and only makes the worker store the present token. */
  #offsetRecord(): SourceRecord {
    return { ...this.#heartbeat(), isOffsetOnly: true };
  }

  #heartbeat(): SourceRecord {
    const record = this.#plan.heartbeat(this.#knownToken);
    if (this.#eventToken === null) return record;
    return {
      ...record,
      sourceOffset: { ...record.sourceOffset, [lastEventField]: this.#scopePrefix + this.#eventToken },
    };
  }
}

function isPositionLost(error: unknown): boolean {
  if (!(error instanceof MongoServerError)) return false;
  return error.code === historyLostCode || (error.code === fatalCode && /token was not found/i.test(error.message));
}

/**
 * Puts a split event together again, and collects its parts in `fragments` until then. Returns the whole event with the
 * token of its last part, or null while parts are missing.
 */
function reassemble(fragments: RawBson[], document: RawBson): RawBson | null {
  const split = document.get("splitEvent");
  if (split === undefined) return document;
  fragments.push(document);
  if (split.get("fragment")!.int32 < split.get("of")!.int32) return null;
  const fields = new Map(fragments.splice(0).flatMap((part) => part.map((value, name) => [name, value] as const)));
  fields.delete("splitEvent");
  return rawOf([...fields]);
}
