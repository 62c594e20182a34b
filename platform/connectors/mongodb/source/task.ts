// The task of MongoDB's own source connector, whose records are change events as the server sends them.

import { isDeepStrictEqual } from "node:util";
import {
  javaRegExp,
  type Position,
  type SchemaAndValue,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
  schemaOf,
} from "@blumfeld/connect";
import { registeredData } from "@blumfeld/connect/registered-data";
import { assert } from "@blumfeld/core/base";
import { outgoingOptions } from "@blumfeld/host/transport";
import { MongoClient } from "mongodb";
import { ChangeStreamFollower, type FollowPlan } from "../base/change-stream-follower.ts";
import { documentOf, pipelineOf } from "../base/documents.ts";
import { type JsonStyle, type RawBson, rawOf } from "../base/raw-document.ts";
import { defaultUri, uriParts } from "../base/settings.ts";
import { images, type sourceSettings } from "./settings.ts";
import { dataOf, defaultSchemas, inferSchema } from "./structs.ts";

type Context = SourceTaskContext<typeof sourceSettings>;
const text = schemaOf("string");
const bytes = schemaOf("bytes");
/** The offset for a resume token, in the form that MongoDB's own connector stores. */
const offsetOf = (token: string) => ({ _id: `{"_data": "${token}"}` });

/**
 * Returns the function that turns a document into a record's key or value: BSON, JSON or a struct, as `output.format.*`
 * says. Throws if the settings contradict each other.
 */
function formatOf(
  { settings }: Context,
  part: "key" | "value",
  style: JsonStyle,
): (document: RawBson) => SchemaAndValue {
  const format = settings.get(`output.format.${part}`).toLowerCase();
  const avro = settings.get(`output.schema.${part}`);
  const infers = part === "value" && settings.get("output.schema.infer.value");
  if (format !== "schema" && (avro || infers)) throw new Error(`an output schema needs output.format.${part}=schema`);
  if (format === "bson") return (document) => ({ schema: bytes, value: document.bytes });
  if (format === "json") return (document) => ({ schema: text, value: document.json(style) });
  if (part === "value" && !avro && !infers && settings.get("publish.full.document.only"))
    throw new Error("documents do not have the schema of events; set output.schema.value or output.schema.infer.value");
  let schema = avro ? registeredData("AVRO", avro, []).schemaOf(null)! : defaultSchemas[part];
  return (document) => {
    // An inferred schema replaces the last one only if it differs, because converters cache by object identity.
    const schemaOfDocument = infers ? inferSchema([document]) : schema;
    if (!isDeepStrictEqual(schemaOfDocument, schema)) schema = schemaOfDocument;
    return { schema, value: dataOf(document, schema, style) };
  };
}

/**
 * Parses `topic.namespace.map`, and returns the function that gives the middle parts of a collection's topic name. An
 * entry for `database.collection` replaces both names, one for the database replaces only that, and `*` replaces both
 * for all other databases.
 */
function namespaceMapper(json: string): (db?: string, coll?: string) => unknown[] {
  const map = documentOf(json || "{}", "topic.namespace.map");
  if ([...map].some(([name, topic]) => name.startsWith("/") || typeof topic !== "string"))
    throw new Error("topic.namespace.map takes only names and strings; for a pattern, use the transform RegexRouter");
  return (db = "", coll = "") => {
    if (map.has(`${db}.${coll}`)) return [map.get(`${db}.${coll}`)];
    return map.has("*") && !map.has(db) ? [map.get("*")] : [map.get(db) ?? db, coll];
  };
}

/**
 * Returns the key of the changed document if that is wanted and exists, and otherwise a document with the event's
 * `_id`.
 */
function idDocumentOf(event: RawBson, wantsDocumentKey: boolean): RawBson {
  const documentKey = wantsDocumentKey ? event.get("documentKey") : undefined;
  return documentKey ?? rawOf([["_id", event.get("_id")!]]);
}

/** Returns the options for `$changeStream`, without those that are not set. */
function streamOptionsOf({ settings }: Context): FollowPlan["streamOptions"] {
  // The settings ignore case, so each value is looked up in `images`, the valid values, to get its spelling.
  const spelled = (given: string) => images.find((each) => each.toLowerCase() === given.toLowerCase());
  const options = {
    fullDocument: settings.get("publish.full.document.only")
      ? "updateLookup"
      : spelled(settings.get("change.stream.full.document")),
    fullDocumentBeforeChange: spelled(settings.get("change.stream.full.document.before.change")),
    showExpandedEvents: settings.get("change.stream.show.expanded.events"),
  };
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value));
}

/**
 * Returns the function that makes the record of a change event. Its result is empty for an event that is not published.
 */
function recordMaker(context: Context, sourcePartition: Position) {
  const { settings } = context;
  const formatter = /(extended|simplified)json$/.exec(settings.get("output.json.formatter").toLowerCase());
  const style = { mode: formatter?.[1] ?? "strict", comma: ", " } as JsonStyle;
  const asKey = formatOf(context, "key", style);
  const asValue = formatOf(context, "value", style);
  const mapped = namespaceMapper(settings.get("topic.namespace.map"));
  const isDocumentOnly = settings.get("publish.full.document.only");
  const hasTombstones = isDocumentOnly && settings.get("publish.full.document.only.tombstone.on.delete");
  // The schema of a key selects fields of the whole event.
  const isKeyOfEvent = /schema/i.test(settings.get("output.format.key"));
  const hasDocumentKey = settings.get("change.stream.document.key.as.key");
  return (event: RawBson, sourceOffset: Position): SourceRecord[] => {
    const ns = event.get("ns");
    const value = isDocumentOnly ? event.get("fullDocument") : event;
    if (event.get("operationType")?.text === "invalidate" || (value === undefined && !hasTombstones)) return [];
    if (ns === undefined) throw new Error("an event has no field ns, which names its topic; keep ns in pipeline");
    const parts = [
      settings.get("topic.prefix"),
      ...mapped(ns.get("db")?.text, ns.get("coll")?.text),
      settings.get("topic.suffix"),
    ];
    const keyDocument = isKeyOfEvent ? event : idDocumentOf(event, hasDocumentKey);
    const key = asKey(keyDocument);
    const data = value && asValue(value);
    return [
      {
        topic: parts.filter(Boolean).join(settings.get("topic.separator")),
        partition: null,
        timestamp: null,
        keySchema: key.schema,
        key: key.value,
        valueSchema: data?.schema ?? null,
        value: data?.value ?? null,
        headers: [],
        sourcePartition,
        sourceOffset,
      },
    ];
  };
}

/**
 * Starts the task at the stored offset. It translates the settings into a plan for the ChangeStreamFollower, which
 * copies the existing documents if that is wanted, and then follows the change stream.
 */
export async function startSourceTask(context: Context): Promise<SourceTask> {
  const { config, logger, settings } = context;
  const uri = (config["connection.uri"] ?? defaultUri).trim();
  const scope = { db: settings.get("database"), coll: settings.get("collection") };
  const parts = uriParts(uri);
  assert(parts !== null, "an invalid connection string has passed validation");
  // The default name of the source partition has the hosts and the scope, but no login and no options.
  const address = `${uri.split(":")[0]}://${parts.hosts}/${[scope.db, scope.coll].filter(Boolean).join(".")}`;
  const sourcePartition = { ns: settings.get("offset.partition.name") || address };
  const [from = null] = await context.offsets([sourcePartition]);
  const records = recordMaker(context, sourcePartition);
  const pipeline = pipelineOf("pipeline", settings.get("pipeline"));
  const copyStages = pipelineOf(
    "startup.mode.copy.existing.pipeline",
    settings.get("startup.mode.copy.existing.pipeline"),
  );
  const copiedNamespaces = javaRegExp(settings.get("startup.mode.copy.existing.namespace.regex"));
  const mode = settings.get("startup.mode").toLowerCase();
  const wantsCopy = mode ? mode === "copy_existing" : settings.get("copy.existing");
  // Offsets have the field `copy` until the last existing document is sent.
  const hasFinishedCopy = from !== null && !("copy" in from);
  const plan: FollowPlan = {
    scope,
    pipeline,
    streamOptions: streamOptionsOf(context),
    batchSize: settings.get("poll.max.batch.size"),
    awaitMs: settings.get("poll.await.time.ms"),
    from,
    token: from === null ? null : (JSON.parse(String(from._id))._data ?? null),
    isCopying: wantsCopy && !hasFinishedCopy,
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
      if (!copiedNamespaces.test(`${ns.db}.${ns.coll}`)) return null;
      // Each document is made to look like the event of its insert, so that the user's pipeline applies to it too.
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
  return new ChangeStreamFollower(new MongoClient(uri, outgoingOptions), plan, logger);
}
