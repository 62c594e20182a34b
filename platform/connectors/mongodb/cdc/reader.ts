// Reads the changes of MongoDB for the task of Debezium's connector: the snapshot, then the change stream.
//
// `resyncs` reads a collection again when its topic has come to differ from it. `watch` finds such differences, as
// after a drop or a rename. A `ChangeStreamFollower` reads the snapshot and the change stream from MongoDB. Its
// `FollowPlan` has the options for that, and the callbacks that turn documents and events into records.
import type { Position, SourceRecord, SourceTaskContext, TaskReport } from "@blumfeld/connect";
import { housekeepingMs } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { MongoClient } from "mongodb";
import { NamePatterns } from "../../cdc/choice/patterns.ts";
import { heartbeatRecord } from "../../cdc/records/heartbeats.ts";
import type { TableId } from "../../cdc/table.ts";
import type { ChangeReader, ReaderRun } from "../../cdc/task/change-task.ts";
import { ChangeStreamFollower, type FollowPlan, HistoryLost, type Namespace } from "../base/change-stream-follower.ts";
import { pipelineOf } from "../base/documents.ts";
import { CollectionWatch, namespaceOf, namespaceOfTable } from "./collection-watch.ts";
import { readAgain } from "./read-again.ts";
import { type DocumentRecords, offsetOf, tokenOf } from "./records.ts";
import { serverFilter } from "./server-filter.ts";
import type { cdcSettings } from "./settings.ts";

type Context = SourceTaskContext<typeof cdcSettings>;

/** Debezium's `op` for each type of event that changes a document. */
const operations: Readonly<Record<string, string>> = { insert: "c", update: "u", replace: "u", delete: "d" };
/** How often the connector looks for collections of which MongoDB sends no changes. */
const listEveryMs = 30_000;

/** Returns a test for names, from two lists of regular expressions. An empty `include` includes all names. */
export function nameFilter(include: string, exclude = ""): (name: string) => boolean {
  const included = NamePatterns.of(include);
  const excluded = NamePatterns.of(exclude);
  return (name) => (included.isEmpty || included.matches(name)) && !excluded.matches(name);
}

export class MongodbReader implements ChangeReader {
  readonly #context: Context;
  readonly #records: DocumentRecords;
  readonly #connect: () => MongoClient;
  readonly #scope: Namespace;
  readonly #pipeline: readonly unknown[];
  readonly #isCaptured: (namespace: Namespace) => boolean;
  #follower: ChangeStreamFollower | null = null;
  /** Whether a run has got past its snapshot. Later runs only connect again, also with `snapshot.mode=always`. */
  #hasStarted = false;

  constructor(context: Context, records: DocumentRecords, connect: () => MongoClient) {
    const { config, settings } = context;
    this.#context = context;
    this.#records = records;
    this.#connect = connect;
    const [db = "", ...coll] = settings.get("capture.target").split(".");
    const scope = { db, coll: coll.join(".") };
    this.#scope = scope;
    this.#pipeline = [...serverFilter(config), ...pipelineOf("cursor.pipeline", settings.get("cursor.pipeline"))];
    const hasDatabase = nameFilter(settings.get("database.include.list"), settings.get("database.exclude.list"));
    const hasCollection = nameFilter(settings.get("collection.include.list"), settings.get("collection.exclude.list"));
    this.#isCaptured = (each) =>
      (scope.db === "" || each.db === scope.db) &&
      (scope.coll === "" || each.coll === scope.coll) &&
      hasDatabase(each.db) &&
      hasCollection(`${each.db}.${each.coll}`);
  }

  /**
   * Reads until the task ends. If the oplog has lost the position and resyncs are automatic, it continues at the
   * present time, and the resyncs repair the collections.
   */
  async run(run: ReaderRun): Promise<void> {
    const { notices, resyncs } = run;
    const records = this.#records;
    resyncs.open({
      partition: records.partition,
      topicOf: (id) => records.names.ofTable(id),
      sampleTruncate: (id) => records.ofReading(namespaceOfTable(id), null, 0),
    });
    run.connected();
    const watch = new CollectionWatch({ config: this.#context.config, resyncs, notices, isCaptured: this.#isCaptured });
    let { from } = run;
    for (;;) {
      try {
        return await this.#follow(run, watch, from);
      } catch (error) {
        if (!(error instanceof HistoryLost && resyncs.isAutomatic)) throw error;
        this.#hasStarted = true;
        // Without an offset the stream begins at the present time, and `#hasStarted` prevents another snapshot.
        from = null;
      }
    }
  }

  /**
   * Connects, and moves records into the queue until the task ends or something fails. If the oplog has lost the
   * position, that is reported for all collections before the error is thrown.
   */
  async #follow(run: ReaderRun, watch: CollectionWatch, from: Position | null): Promise<void> {
    const { queue, resyncs, signal } = run;
    const client = this.#connect();
    let failure: { readonly error: unknown } | undefined;
    const stop = (): void => {
      resyncs.detach();
      // An error can be ignored here, because the `finally` below closes the follower again and reports it.
      follower.close().catch(() => {});
    };
    const fail = (error: unknown): void => {
      failure ??= { error };
      stop();
    };
    const read = (id: TableId, reading: Parameters<typeof readAgain>[2]): Promise<void> =>
      this.#isCaptured(namespaceOfTable(id))
        ? readAgain({ client, follower, records: this.#records }, namespaceOfTable(id), reading)
        : Promise.reject(new Error("the connector does not get its changes; add it to collection.include.list"));
    const plan = this.#plan(from, watch);
    let listedMs = performance.now();
    const follower: ChangeStreamFollower = new ChangeStreamFollower(
      client,
      {
        ...plan,
        sentToken: from && run.sent ? tokenOf(run.sent.offset) : null,
        onConnected: async (isCopying) => {
          const listed = await follower.collections();
          await watch.begin(listed, isCopying);
          // The snapshot sends these collections' documents, so notices that their topics lack some are withdrawn.
          const copied = isCopying ? listed.filter((each) => plan.copyPipeline(each) !== null) : [];
          for (const { coll, db } of copied) run.notices.repair(`${db}.${coll}`, "rows");
        },
        onComplete: run.onComplete,
        onStreaming: () => {
          this.#hasStarted = true;
          resyncs.attach({ read, fail });
        },
        onIdle: async () => {
          if (performance.now() - listedMs < housekeepingMs(systemTimers, listEveryMs)) return;
          listedMs = performance.now();
          watch.noticeUnwatchable(await follower.collections());
        },
      },
      this.#context.logger,
    );
    this.#follower = follower;
    signal.addEventListener("abort", stop, { once: true });
    try {
      if (!signal.aborted) for await (const batch of follower.batches) await queue.add(batch, bytesOf(batch));
      if (failure !== undefined) throw failure.error;
    } catch (error) {
      resyncs.detach();
      if (!(error instanceof HistoryLost)) throw error;
      const step = resyncs.isAutomatic ? "" : ". The connector continues with blumfeld.resync.mode=auto";
      await watch.onLogLost(
        `MongoDB's oplog no longer has the connector's position${step}`,
        await follower.collections(),
      );
      throw error;
    } finally {
      signal.removeEventListener("abort", stop);
      await follower.close();
    }
  }

  /** Translates Debezium's settings and the stored offset into the follower's plan. */
  #plan(from: Position | null, watch: CollectionWatch): FollowPlan {
    const { settings } = this.#context;
    const records = this.#records;
    const isInSnapshot = nameFilter(settings.get("snapshot.include.collection.list"));
    const mode = settings.get("snapshot.mode").toLowerCase();
    const capture = settings.get("capture.mode").toLowerCase();
    const isLookup = /lookup/i.test(settings.get("capture.mode.full.update.type"));
    // An offset with `initsync` is from a snapshot that was interrupted.
    const lacksFinishedSnapshot = from === null || Boolean(from.initsync);
    const needsSnapshot = mode === "always" || (mode.startsWith("initial") && lacksFinishedSnapshot);
    let copyOffset: Position | undefined;
    return {
      scope: this.#scope,
      streamOptions: {
        ...(capture.includes("full") ? { fullDocument: isLookup ? "updateLookup" : "whenAvailable" } : {}),
        ...(capture.includes("pre_image") ? { fullDocumentBeforeChange: "whenAvailable" } : {}),
      },
      pipeline: this.#pipeline,
      splitsLargeEvents: true,
      batchSize: settings.get("max.batch.size"),
      awaitMs: settings.get("cursor.max.await.time.ms") || 1000,
      token: tokenOf(from),
      from,
      isCopying: needsSnapshot && !this.#hasStarted,
      copyMark: { initsync: true },
      isStreaming: mode !== "initial_only",
      heartbeatMs: settings.get("heartbeat.interval.ms"),
      heartbeat: (token) =>
        heartbeatRecord(records.names, { partition: records.partition, offset: offsetOf(token) }, Date.now()),
      copyPipeline: (each) => (this.#isCaptured(each) && isInSnapshot(`${each.db}.${each.coll}`) ? [] : null),
      copied(document, namespace, token, next) {
        const isLast = next === null;
        // These are Debezium's values for the field `source.snapshot` of a record.
        const snapshotField = isLast ? "last" : "true";
        // An offset with `initsync` means that the snapshot is unfinished, so the last document gets one without it.
        copyOffset ??= { ...offsetOf(token), initsync: true };
        return [records.record("r", document, namespace, isLast ? offsetOf(token) : copyOffset, snapshotField)];
      },
      changed: this.#eventHandler(watch),
    };
  }

  /**
   * Returns the function that makes the records of a change event, and tells `watch` of new and removed collections. In
   * those cases the result is a function, which the follower calls only after all earlier records are queued.
   */
  #eventHandler(watch: CollectionWatch): FollowPlan["changed"] {
    const { settings } = this.#context;
    const skipped = settings.get("skipped.operations").split(/\s*,\s*/);
    const hasTombstones = settings.get("tombstones.on.delete");
    return (event, token, tokenBefore) => {
      const type = event.get("operationType")!.text;
      const namespace = namespaceOf(event.get("ns"));
      if (type === "drop" || type === "rename") {
        const to = type === "rename" ? namespaceOf(event.get("to")) : null;
        return () => watch.onRemoved(namespace, to).then(() => []);
      }
      const op = operations[type];
      if (op === undefined || skipped.includes(op) || !this.#isCaptured(namespace)) return [];
      const record = this.#records.record(op, event, namespace, offsetOf(token));
      const records = op === "d" && hasTombstones ? withTombstone(record, tokenBefore) : [record];
      return watch.isKnown(namespace) ? records : () => watch.onCreated(namespace).then(() => records);
    };
  }

  report(): TaskReport {
    return this.#follower?.report() ?? { notice: null, measures: [] };
  }
}

/**
 * Returns the record of a delete, followed by its tombstone. The delete gets the offset before its event, so that a
 * restart between the two records does not skip the tombstone.
 */
function withTombstone(record: SourceRecord, tokenBefore: string): SourceRecord[] {
  return [
    { ...record, sourceOffset: offsetOf(tokenBefore) },
    { ...record, value: null, valueSchema: null },
  ];
}

/**
 * Estimates the memory of records for the queue's bound: a fixed amount each, and two bytes for each character of the
 * document.
 */
function bytesOf(records: readonly SourceRecord[]): number {
  let bytes = 0;
  for (const { value } of records)
    bytes += 1000 + ((value as { after?: string | null } | null)?.after?.length ?? 0) * 2;
  return bytes;
}
