// The task of both sources: it copies collections, then follows a change stream. It holds one batch, and asks for the
// next one while the worker sends it.
import type { SourceRecord, SourceTask } from "@blumfeld/connect";
import { type Logger, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { type Document, Long, type MongoClient, MongoServerError, type Timestamp } from "mongodb";
import { Raw, rawOf } from "./raw-document.ts";
import { isTransient } from "./transient.ts";

export interface Namespace {
  readonly db: string;
  readonly coll: string;
}

export interface ListedCollection extends Namespace {
  /** `collection`, `view` or `timeseries`. */
  readonly type: string;
}

/** MongoDB's oplog no longer has the position at which the change stream is to continue. */
export class HistoryLost extends Error {}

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
  readonly isCopying: boolean;
  /** What an offset has in addition while the copy is unfinished. */
  readonly copyMark: Document;
  readonly isStreaming: boolean;
  readonly heartbeatMs: number;
  heartbeat(token: string): SourceRecord;
  /** The pipeline that copies a collection; null to leave it out. */
  copyPipeline(namespace: Namespace): readonly unknown[] | null;
  /** `next`: the collection of the next document; null after the last one. */
  copied(document: Raw, namespace: Namespace, token: string, next: Namespace | null): SourceRecord[];
  /** May return work that gives the event's records. It is done when the records of all earlier events are taken. */
  changed(event: Raw, token: string, tokenBefore: string): SourceRecord[] | (() => Promise<SourceRecord[]>);
  /** Called after each connect, when the position in the change stream is known. */
  onConnected?(isCopying: boolean): Promise<void>;
  /** Called once, before the first change is read. */
  onStreaming?(): void;
  /** Called between two batches of changes. */
  onIdle?(): Promise<void>;
}

const pollWaitMs = 500;
const retryWaitMs = 500;
const idleOffsetMs = 10_000;
const historyLost = 286;
/** The wire version of MongoDB 7, which can split events. */
const splittingVersion = 21;

export class Follower implements SourceTask {
  /** The records, for a caller that does not use `poll`. */
  readonly batches = this.#run();
  /** The token up to which the records of the change stream were taken from `batches`. */
  passedToken: string | null = null;
  readonly #client: MongoClient;
  readonly #plan: FollowPlan;
  readonly #logger: Logger;
  #next: Promise<IteratorResult<SourceRecord[]> | { error: unknown }> | null = null;
  #token: string | null;
  #notice: string | null = null;
  #isSplitting = false;
  #isClosed = false;

  constructor(client: MongoClient, plan: FollowPlan, logger: Logger) {
    this.#client = client;
    this.#plan = plan;
    this.#logger = logger;
    this.#token = plan.token;
  }

  async poll(): Promise<SourceRecord[]> {
    const ask = () => this.batches.next().catch((error: unknown) => ({ error }));
    this.#next ??= ask();
    let timer: NodeJS.Timeout | undefined;
    const result = await Promise.race([
      this.#next,
      new Promise<null>((resolve) => {
        timer = setTimeout(resolve, pollWaitMs, null);
      }),
    ]);
    clearTimeout(timer);
    if (result === null) return [];
    if ("error" in result) throw result.error;
    if (result.done) return sleep(systemTimers, pollWaitMs).then(() => []);
    this.#next = ask();
    return result.value;
  }

  report() {
    return { notice: this.#notice, measures: [] };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#client.close();
  }

  async *#run(): AsyncGenerator<SourceRecord[]> {
    let { isCopying } = this.#plan;
    let hasStreamed = false;
    while (!this.#isClosed) {
      try {
        // The driver connects by itself only once. If MongoDB was unavailable then, all later commands would fail.
        await this.#client.connect();
        const { maxWireVersion, msg, setName } = await this.#client.db("admin").command({ hello: 1 });
        if (msg !== "isdbgrid" && setName === undefined)
          throw new Error(
            "MongoDB runs without a replica set, so it has no change streams; start it with --replSet and run rs.initiate()",
          );
        if (msg === "isdbgrid" && this.#client.options.hosts.length > 1)
          throw new Error("the connection string names several mongos routers; name one");
        this.#isSplitting = this.#plan.splitsLargeEvents === true && maxWireVersion >= splittingVersion;
        if (this.#token === null)
          for await (const { kill, token } of this.#watch()) {
            await kill();
            this.#token = token!;
            break;
          }
        await this.#plan.onConnected?.(isCopying);
        // A copy that starts again keeps its token, or a document deleted in between would stay in the topic.
        if (isCopying) {
          const start = this.#offsetRecord();
          yield [{ ...start, sourceOffset: { ...start.sourceOffset, ...this.#plan.copyMark }, isMilestone: true }];
          yield* this.#copy(this.#token!);
        }
        isCopying = false;
        yield [{ ...this.#offsetRecord(), isMilestone: true }];
        if (!this.#plan.isStreaming) return;
        if (!hasStreamed) this.#plan.onStreaming?.();
        hasStreamed = true;
        yield* this.#stream();
      } catch (error) {
        if (this.#isClosed) return;
        if (error instanceof MongoServerError && error.code === historyLost)
          throw new HistoryLost(
            "MongoDB's oplog no longer has the connector's position, so changes are missing; enlarge the oplog, and reset the connector's offsets to start again",
            { cause: error },
          );
        if (!isTransient(error)) throw error;
        this.#notice = `MongoDB is unavailable (${error.message}); the task keeps trying`;
        this.#logger.warn({}, this.#notice);
        await sleep(systemTimers, retryWaitMs);
      }
    }
  }

  /** Runs an aggregation on the primary. The first batch is empty. The driver's own cursors decode every event. */
  async *#aggregate({ coll, db }: Namespace, command: Document, more: Document = {}) {
    const session = this.#client.startSession({ causalConsistency: false });
    const run = (request: Document) =>
      this.#client.db(db || "admin").command(request, { session, raw: true, readPreference: "primary" });
    const collection = coll || "$cmd.aggregate";
    try {
      let reply = await run({ aggregate: coll || 1, ...command, cursor: { batchSize: 0 } });
      while (!this.#isClosed) {
        this.#notice = null;
        const cursor = new Raw(reply.cursor);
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

  #watch() {
    const { awaitMs, pipeline, scope, streamOptions } = this.#plan;
    const $changeStream: Document = { ...streamOptions };
    if (scope.db === "") $changeStream.allChangesForCluster = true;
    if (this.#token !== null) $changeStream.startAfter = { _data: this.#token };
    const split = "$changeStreamSplitLargeEvent";
    const isAdded = this.#isSplitting && !pipeline.some((stage) => stage instanceof Map && stage.has(split));
    const stages = [{ $changeStream }, ...pipeline, ...(isAdded ? [{ [split]: {} }] : [])];
    return this.#aggregate(scope, { pipeline: stages }, { maxTimeMS: awaitMs });
  }

  /** What the server has within the scope, without its own databases and collections. */
  async collections(): Promise<ListedCollection[]> {
    const { scope } = this.#plan;
    const databases = scope.db
      ? [{ name: scope.db }]
      : (await this.#client.db().admin().listDatabases({ nameOnly: true })).databases;
    const listed: ListedCollection[] = [];
    for (const { name: db } of databases.filter(({ name }) => !/^(admin|config|local)$/.test(name))) {
      const options = { nameOnly: true, authorizedCollections: true, readPreference: "primary" } as const;
      for (const { name, type = "collection" } of await this.#client.db(db).listCollections({}, options).toArray())
        if (!name.startsWith("system.") && (scope.coll === "" || name === scope.coll))
          listed.push({ db, coll: name, type });
    }
    return listed;
  }

  /** Reads a collection in batches, as a majority of the replica set has it at some time from `afterClusterTime` on. */
  async *documents(
    namespace: Namespace,
    pipeline: readonly unknown[],
    afterClusterTime: Timestamp,
  ): AsyncGenerator<Raw[]> {
    const readConcern = { level: "majority", afterClusterTime };
    for await (const { documents } of this.#aggregate(namespace, { pipeline, readConcern })) yield documents;
  }

  async *#copy(token: string): AsyncGenerator<SourceRecord[]> {
    // The copy has every write before the token, and none that an election can undo.
    const { operationTime } = await this.#client.db("admin").command({ ping: 1 });
    let held: [Raw, Namespace] | null = null;
    const { scope } = this.#plan;
    const listed = scope.coll === "" ? (await this.collections()).filter(({ type }) => type === "collection") : [scope];
    for (const namespace of listed.map(({ coll, db }) => ({ db, coll }))) {
      const pipeline = this.#plan.copyPipeline(namespace);
      if (pipeline === null) continue;
      for await (const documents of this.documents(namespace, pipeline, operationTime)) {
        const records: SourceRecord[] = [];
        for (const document of documents) {
          if (held !== null) records.push(...this.#plan.copied(held[0], held[1], token, namespace));
          held = [document, namespace];
        }
        if (records.length > 0) yield records;
      }
    }
    if (held !== null) yield this.#plan.copied(held[0], held[1], token, null);
  }

  async *#stream(): AsyncGenerator<SourceRecord[]> {
    const plan = this.#plan;
    let markedMs = performance.now();
    const fragments: Raw[] = [];
    for await (const { documents, token } of this.#watch()) {
      let records: SourceRecord[] = [];
      for (const document of documents) {
        const event = this.#isSplitting ? joined(fragments, document) : document;
        if (event === null) continue;
        const [before, own] = [this.#token!, event.get("_id")!.get("_data")!.text];
        const made = plan.changed(event, own, before);
        if (Array.isArray(made)) records.push(...made);
        else {
          if (records.length > 0) yield records;
          records = await made();
        }
        this.#token = own;
      }
      // A stream that resumed in the middle of an event would lack its first parts.
      if (fragments.length === 0) this.#token = token ?? this.#token;
      // The position of a quiet collection must move too, or it falls out of the oplog.
      if (performance.now() - markedMs >= (plan.heartbeatMs || idleOffsetMs)) {
        markedMs = performance.now();
        records.push(plan.heartbeatMs > 0 ? plan.heartbeat(this.#token!) : this.#offsetRecord());
      }
      if (records.length > 0) yield records;
      this.passedToken = this.#token;
      await plan.onIdle?.();
    }
  }

  #offsetRecord(): SourceRecord {
    return { ...this.#plan.heartbeat(this.#token!), isOffsetOnly: true };
  }
}

/** Returns the whole event, with the token of its last part. Null while `fragments` waits for further parts. */
function joined(fragments: Raw[], document: Raw): Raw | null {
  const split = document.get("splitEvent");
  if (split === undefined) return document;
  fragments.push(document);
  if (split.get("fragment")!.int32 < split.get("of")!.int32) return null;
  const fields = new Map(fragments.splice(0).flatMap((part) => part.map((value, name) => [name, value] as const)));
  fields.delete("splitEvent");
  return rawOf([...fields]);
}
