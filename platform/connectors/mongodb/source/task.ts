// The task of MongoDB's own source connector, whose records are change events as the server sends them.
import {
  javaRegExp,
  type Position,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
  schemaOf,
} from "@blumfeld/connect";
import { MongoClient } from "mongodb";
import { pipelineOf } from "../base/documents.ts";
import { Follower, type FollowPlan } from "../base/follow.ts";
import { type JsonStyle, Raw } from "../base/raw-document.ts";
import { defaultUri, uriParts } from "../base/settings.ts";
import { images, type sourceSettings } from "./settings.ts";

type Context = SourceTaskContext<typeof sourceSettings>;
const [text, bytes] = [schemaOf("string"), schemaOf("bytes")];
const offsetOf = (token: string) => ({ _id: `{"_data": "${token}"}` });

/** Returns the document `{_id: id}`. */
function withId(id: Raw): Raw {
  const document = Buffer.concat([Buffer.of(0, 0, 0, 0, id.type), Buffer.from("_id\0"), id.bytes, Buffer.of(0)]);
  document.writeInt32LE(document.length);
  return new Raw(document);
}

function recordMaker({ settings }: Context, sourcePartition: Position) {
  const formatter = /(extended|simplified)json$/.exec(settings.get("output.json.formatter").toLowerCase());
  const style = { mode: formatter?.[1] ?? "strict", comma: ", " } as JsonStyle;
  const keySchema = /bson/i.test(settings.get("output.format.key")) ? bytes : text;
  const valueSchema = /bson/i.test(settings.get("output.format.value")) ? bytes : text;
  const isDocumentOnly = settings.get("publish.full.document.only");
  const hasTombstones = isDocumentOnly && settings.get("publish.full.document.only.tombstone.on.delete");
  const hasDocumentKey = settings.get("change.stream.document.key.as.key");
  return (event: Raw, sourceOffset: Position): SourceRecord[] => {
    const [ns, value] = [event.get("ns"), isDocumentOnly ? event.get("fullDocument") : event];
    if (event.get("operationType")?.text === "invalidate" || (value === undefined && !hasTombstones)) return [];
    if (ns === undefined) throw new Error("an event has no field ns, which names its topic; keep ns in pipeline");
    const parts = [
      settings.get("topic.prefix"),
      ns.get("db")?.text,
      ns.get("coll")?.text,
      settings.get("topic.suffix"),
    ];
    const key = (hasDocumentKey && event.get("documentKey")) || withId(event.get("_id")!);
    return [
      {
        topic: parts.filter(Boolean).join(settings.get("topic.separator")),
        partition: null,
        timestamp: null,
        keySchema,
        key: keySchema === text ? key.json(style) : key.bytes,
        valueSchema: value ? valueSchema : null,
        value: (valueSchema === text ? value?.json(style) : value?.bytes) ?? null,
        headers: [],
        sourcePartition,
        sourceOffset,
      },
    ];
  };
}

export async function startSourceTask(context: Context): Promise<SourceTask> {
  const { config, logger, settings } = context;
  const uri = (config["connection.uri"] ?? defaultUri).trim();
  const scope = { db: settings.get("database"), coll: settings.get("collection") };
  const address = `${uri.split(":")[0]}://${uriParts(uri)!.hosts}/${[scope.db, scope.coll].filter(Boolean).join(".")}`;
  const sourcePartition = { ns: settings.get("offset.partition.name") || address };
  const [from = null] = await context.offsets([sourcePartition]);
  const records = recordMaker(context, sourcePartition);
  const pipeline = pipelineOf("pipeline", settings.get("pipeline"));
  const copyStages = pipelineOf(
    "startup.mode.copy.existing.pipeline",
    settings.get("startup.mode.copy.existing.pipeline"),
  );
  const copied = javaRegExp(settings.get("startup.mode.copy.existing.namespace.regex"));
  const mode = settings.get("startup.mode").toLowerCase();
  const image = (given: string) => images.find((each) => each.toLowerCase() === given.toLowerCase());
  const options = {
    fullDocument: settings.get("publish.full.document.only")
      ? "updateLookup"
      : image(settings.get("change.stream.full.document")),
    fullDocumentBeforeChange: image(settings.get("change.stream.full.document.before.change")),
    showExpandedEvents: settings.get("change.stream.show.expanded.events"),
  };
  const plan: FollowPlan = {
    scope,
    pipeline,
    streamOptions: Object.fromEntries(Object.entries(options).filter(([, value]) => value)),
    batchSize: settings.get("poll.max.batch.size"),
    awaitMs: settings.get("poll.await.time.ms"),
    token: from === null ? null : (JSON.parse(String(from._id))._data ?? null),
    isCopying: (mode ? mode === "copy_existing" : settings.get("copy.existing")) && (from === null || "copy" in from),
    copyMark: { copy: "true" },
    isStreaming: true,
    heartbeatMs: settings.get("heartbeat.interval.ms"),
    heartbeat: (token) => ({
      topic: settings.get("heartbeat.topic.name"),
      partition: null,
      timestamp: null,
      keySchema: text,
      key: offsetOf(token)._id,
      valueSchema: null,
      value: null,
      headers: [],
      sourcePartition,
      sourceOffset: offsetOf(token),
    }),
    copyPipeline(ns) {
      if (!copied.test(`${ns.db}.${ns.coll}`)) return null;
      const newRoot = {
        _id: { _id: "$_id", copyingData: true },
        operationType: "insert",
        documentKey: { _id: "$_id" },
        fullDocument: "$$ROOT",
        ns: { $literal: ns },
      };
      return [...copyStages, { $replaceRoot: { newRoot } }, ...pipeline];
    },
    copied: (event, _, token, next) =>
      records(event, next === null ? offsetOf(token) : { ...offsetOf(token), copy: "true" }),
    changed: (event, token) => records(event, offsetOf(token)),
  };
  return new Follower(new MongoClient(uri), plan, logger);
}
