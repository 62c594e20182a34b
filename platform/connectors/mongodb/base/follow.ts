// The task of both sources: it copies collections, then follows a change stream. It holds one batch, and asks for the
// next one while the worker sends it.
import type { SourceRecord, SourceTask } from "@blumfeld/connect";
import { type Logger, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { type Document, Long, type MongoClient, MongoServerError } from "mongodb";
import { Raw } from "./raw-document.ts";
import { isTransient } from "./transient.ts";

export interface Namespace {
  readonly db: string;
  readonly coll: string;
}

export interface FollowPlan {
  /** What is watched. An empty name stands for all. */
  readonly scope: Namespace;
  readonly streamOptions: Document;
  readonly pipeline: readonly unknown[];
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
  changed(event: Raw, token: string, tokenBefore: string): SourceRecord[];
}

const pollWaitMs = 500;
const retryWaitMs = 500;
const idleOffsetMs = 10_000;
const historyLost = 286;

export class Follower implements SourceTask {
  readonly #client: MongoClient;
  readonly #plan: FollowPlan;
  readonly #logger: Logger;
  readonly #batches = this.#run();
  #next: Promise<IteratorResult<SourceRecord[]> | { error: unknown }> | null = null;
  #token: string | null;
  #notice: string | null = null;
  #isClosed = false;

  constructor(client: MongoClient, plan: FollowPlan, logger: Logger) {
    this.#client = client;
    this.#plan = plan;
    this.#logger = logger;
    this.#token = plan.token;
  }

  async poll(): Promise<SourceRecord[]> {
    const ask = () => this.#batches.next().catch((error: unknown) => ({ error }));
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
    while (!this.#isClosed) {
      try {
        // The driver connects by itself only once. If MongoDB was unavailable then, all later commands would fail.
        await this.#client.connect();
        const { msg, setName } = await this.#client.db("admin").command({ hello: 1 });
        if (msg !== "isdbgrid" && setName === undefined)
          throw new Error(
            "MongoDB runs without a replica set, so it has no change streams; start it with --replSet and run rs.initiate()",
          );
        if (msg === "isdbgrid" && this.#client.options.hosts.length > 1)
          throw new Error("the connection string names several mongos routers; name one");
        if (this.#token === null)
          for await (const { kill, token } of this.#watch()) {
            await kill();
            this.#token = token!;
            break;
          }
        // A copy that starts again keeps its token, or a document deleted in between would stay in the topic.
        if (isCopying) {
          const start = this.#offsetRecord();
          yield [{ ...start, sourceOffset: { ...start.sourceOffset, ...this.#plan.copyMark }, isMilestone: true }];
          yield* this.#copy(this.#token!);
        }
        isCopying = false;
        yield [{ ...this.#offsetRecord(), isMilestone: true }];
        if (!this.#plan.isStreaming) return;
        yield* this.#stream();
      } catch (error) {
        if (this.#isClosed) return;
        if (error instanceof MongoServerError && error.code === historyLost)
          throw new Error(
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
    return this.#aggregate(scope, { pipeline: [{ $changeStream }, ...pipeline] }, { maxTimeMS: awaitMs });
  }

  async *#namespaces(): AsyncGenerator<Namespace> {
    const { scope } = this.#plan;
    if (scope.coll !== "") return yield scope;
    const databases = scope.db
      ? [{ name: scope.db }]
      : (await this.#client.db().admin().listDatabases({ nameOnly: true })).databases;
    for (const { name: db } of databases.filter(({ name }) => !/^(admin|config|local)$/.test(name))) {
      const options = { nameOnly: true, authorizedCollections: true, readPreference: "primary" } as const;
      for (const { name } of await this.#client.db(db).listCollections({ type: "collection" }, options).toArray())
        if (!name.startsWith("system.")) yield { db, coll: name };
    }
  }

  async *#copy(token: string): AsyncGenerator<SourceRecord[]> {
    // The copy has every write before the token, and none that an election can undo.
    const { operationTime } = await this.#client.db("admin").command({ ping: 1 });
    const readConcern = { level: "majority", afterClusterTime: operationTime };
    let held: [Raw, Namespace] | null = null;
    for await (const namespace of this.#namespaces()) {
      const pipeline = this.#plan.copyPipeline(namespace);
      if (pipeline === null) continue;
      for await (const { documents } of this.#aggregate(namespace, { pipeline, readConcern })) {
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
    for await (const { documents, token } of this.#watch()) {
      const records: SourceRecord[] = [];
      for (const event of documents) {
        const before = this.#token!;
        this.#token = event.get("_id")!.get("_data")!.text;
        records.push(...plan.changed(event, this.#token, before));
      }
      this.#token = token ?? this.#token;
      // The position of a quiet collection must move too, or it falls out of the oplog.
      if (performance.now() - markedMs >= (plan.heartbeatMs || idleOffsetMs)) {
        markedMs = performance.now();
        records.push(plan.heartbeatMs > 0 ? plan.heartbeat(this.#token!) : this.#offsetRecord());
      }
      if (records.length > 0) yield records;
    }
  }

  #offsetRecord(): SourceRecord {
    return { ...this.#plan.heartbeat(this.#token!), isOffsetOnly: true };
  }
}
