// Starts the task of Debezium's MongoDB connector.
import type { SourceTask, SourceTaskContext } from "@blumfeld/connect";
import { MongoClient } from "mongodb";
import { NamePatterns } from "../../cdc/choice/patterns.ts";
import { heartbeatRecord } from "../../cdc/records/heartbeats.ts";
import { pipelineOf } from "../base/documents.ts";
import { Follower, type FollowPlan, type Namespace } from "../base/follow.ts";
import { uriParts } from "../base/settings.ts";
import { DocumentRecords, offsetOf, tokenOf } from "./records.ts";
import { type cdcSettings, cdcUri } from "./settings.ts";

type Context = SourceTaskContext<typeof cdcSettings>;
const operations: Readonly<Record<string, string>> = { insert: "c", update: "u", replace: "u", delete: "d" };

function clientOf({ config, settings }: Context): MongoClient {
  const [, uri] = cdcUri(config);
  const username = settings.get("mongodb.user");
  const defaults = {
    connectTimeoutMS: settings.get("mongodb.connect.timeout.ms"),
    socketTimeoutMS: settings.get("mongodb.socket.timeout.ms"),
    serverSelectionTimeoutMS: settings.get("mongodb.server.selection.timeout.ms"),
    heartbeatFrequencyMS: settings.get("mongodb.heartbeat.frequency.ms"),
    ...(username
      ? {
          auth: { username, password: config["mongodb.password"] ?? "" },
          authSource: settings.get("mongodb.authsource"),
        }
      : {}),
    ...(settings.get("mongodb.ssl.invalid.hostname.allowed") ? { tlsAllowInvalidHostnames: true } : {}),
  };
  const options = Object.fromEntries(Object.entries(defaults).filter(([name]) => !uriParts(uri)!.options.has(name)));
  return new MongoClient(uri, settings.get("mongodb.ssl.enabled") ? { ...options, tls: true } : options);
}

export function chooser(include: string, exclude = ""): (name: string) => boolean {
  const [included, excluded] = [NamePatterns.of(include), NamePatterns.of(exclude)];
  return (name) => (included.isEmpty || included.matches(name)) && !excluded.matches(name);
}

export async function startCdcTask(context: Context): Promise<SourceTask> {
  const { logger, settings } = context;
  const records = new DocumentRecords(context);
  const [from = null] = await context.offsets([records.partition]);
  const hasDatabase = chooser(settings.get("database.include.list"), settings.get("database.exclude.list"));
  const hasCollection = chooser(settings.get("collection.include.list"), settings.get("collection.exclude.list"));
  const isInSnapshot = chooser(settings.get("snapshot.include.collection.list"));
  const isCaptured = ({ coll, db }: Namespace) => hasDatabase(db) && hasCollection(`${db}.${coll}`);
  const [mode, capture] = [settings.get("snapshot.mode").toLowerCase(), settings.get("capture.mode").toLowerCase()];
  const [db = "", ...coll] = settings.get("capture.target").split(".");
  const skipped = settings.get("skipped.operations").split(/\s*,\s*/);
  const hasTombstones = settings.get("tombstones.on.delete");
  const fullDocument = /lookup/i.test(settings.get("capture.mode.full.update.type")) ? "updateLookup" : "whenAvailable";
  let copyOffset: Readonly<Record<string, unknown>> | undefined;
  const plan: FollowPlan = {
    scope: { db, coll: coll.join(".") },
    streamOptions: {
      ...(capture.includes("full") ? { fullDocument } : {}),
      ...(capture.includes("pre_image") ? { fullDocumentBeforeChange: "whenAvailable" } : {}),
    },
    pipeline: pipelineOf("cursor.pipeline", settings.get("cursor.pipeline")),
    batchSize: settings.get("max.batch.size"),
    awaitMs: settings.get("cursor.max.await.time.ms") || 1000,
    token: tokenOf(from),
    isCopying: mode === "always" || (mode.startsWith("initial") && (from === null || Boolean(from.initsync))),
    copyMark: { initsync: true },
    isStreaming: mode !== "initial_only",
    heartbeatMs: settings.get("heartbeat.interval.ms"),
    heartbeat: (token) =>
      heartbeatRecord(records.names, { partition: records.partition, offset: offsetOf(token) }, Date.now()),
    copyPipeline: (each) => (isCaptured(each) && isInSnapshot(`${each.db}.${each.coll}`) ? [] : null),
    copied(document, namespace, token, next) {
      const mark = next === null ? "last" : "true";
      copyOffset ??= { ...offsetOf(token), initsync: true };
      return [records.record("r", document, namespace, next === null ? offsetOf(token) : copyOffset, mark)];
    },
    changed(event, token, tokenBefore) {
      const [type, ns] = [event.get("operationType")!.text, event.get("ns")];
      const namespace = { db: ns?.get("db")?.text ?? "", coll: ns?.get("coll")?.text ?? "" };
      if (!isCaptured(namespace)) return [];
      const op = operations[type];
      if (op === undefined)
        logger.warn({ ...namespace, type }, "this event has no record, so the topic keeps its documents");
      if (op === undefined || skipped.includes(op)) return [];
      const record = records.record(op, event, namespace, offsetOf(token));
      if (op !== "d" || !hasTombstones) return [record];
      // A restart between the two records must not skip the tombstone.
      return [
        { ...record, sourceOffset: offsetOf(tokenBefore) },
        { ...record, value: null, valueSchema: null },
      ];
    },
  };
  return new Follower(clientOf(context), plan, logger);
}
