// Decides what a record does to a collection.

import { randomUUID } from "node:crypto";
import type { SinkRecord } from "@blumfeld/connect";
import { DataError, isFields } from "@blumfeld/connect/data";
import { type Document, ObjectId } from "mongodb";
import { placeholderTest } from "../../cdc/types/placeholder.ts";
import { type Doc, documentOf, fromData, fromJson } from "../base/documents.ts";
import { namingOf, projection, renamed, type SinkSettings } from "./processors.ts";
import { chainOf } from "./settings.ts";

/** A statement of the server's command `insert`, `update` or `delete`. */
export interface Write {
  readonly command: "insert" | "update" | "delete";
  readonly statement: Document;
}

/** With `$eq`, a value from a record is never taken for a query operator. */
const matching = (fields: Doc) =>
  new Map(
    [...fields].map(([name, $eq]) => {
      if (name.startsWith("$")) throw new DataError(`the key field ${name} begins with $; rename it`);
      return [name, { $eq }];
    }),
  );
const byId = (id: unknown): Doc => new Map([["_id", id]]);
const update = (key: Doc, u: unknown, upsert = true): Write => ({
  command: "update",
  statement: { q: matching(key), u, upsert },
});
const remove = (key: Doc): Write => ({ command: "delete", statement: { q: matching(key), limit: 1 } });
const keyOf = (record: SinkRecord) => documentOf(fromData(record.key, record.keySchema), "the key");
const part = (event: Doc, name: string) => documentOf(event.get(name), `the field ${name}`);

const isPlaceholder = placeholderTest("__debezium_unavailable_value");

/** `row`: the document as the record has it. Where it has the placeholder for an unchanged value, the stored value stays. */
function replace(key: Doc, document: Doc, row: unknown): Write {
  for (const name of document.keys())
    if (name.startsWith("$")) throw new DataError(`the field ${name} begins with $; rename it`);
  const given = [...(isFields(row) ? Object.entries(row) : []), ...document];
  const unchanged = given.filter(([name, value]) => document.has(name) && isPlaceholder(value)).map(([name]) => name);
  if (unchanged.length === 0) return update(key, document);
  // A key without a document gets the placeholder, which shows what is missing.
  const kept = new Map(
    unchanged.map((name) => [name, { $ifNull: [{ $getField: { $literal: name } }, { $literal: document.get(name) }] }]),
  );
  return update(key, [{ $replaceWith: { $mergeObjects: [{ _id: "$_id" }, { $literal: document }, kept] } }]);
}

function providedId(document: Doc | null, what: string): unknown {
  const id = document?.get("_id") ?? null;
  if (id === null) throw new DataError(`${what} has no _id; add one, or choose another document.id.strategy`);
  return id;
}

/** A record on its way through the post processors. Its key is read only if the id needs it. */
interface Documents {
  readonly record: SinkRecord;
  readonly key: () => Doc;
  readonly value: Doc;
}

function idOf({ key, record, value }: Documents, settings: SinkSettings): unknown {
  const strategy = settings.get("document.id.strategy");
  if (/FullKey/i.test(strategy)) return record.key === null ? new Map() : key();
  if (/InKey/i.test(strategy)) return providedId(key(), "the key");
  if (/Partial/i.test(strategy))
    return filled(
      /Key/i.test(strategy) ? projection(key(), "key", settings, true) : projection(value, "value", settings, true),
    );
  if (/InValue/i.test(strategy)) return providedId(value, "the value");
  if (/MetaData/i.test(strategy)) return `${record.topic}#${record.partition}#${record.offset}`;
  return /Uuid/i.test(strategy) ? randomUUID() : new ObjectId();
}

function filled(key: Doc): Doc {
  if (key.size === 0)
    throw new DataError("the record has no field of its key, so it would replace another record's document");
  return key;
}

function processorOf(name: string, settings: SinkSettings): (given: Documents) => Partial<Documents> {
  if (name.endsWith("KeyProjector")) return ({ key }) => ({ key: () => projection(key(), "key", settings) });
  if (name.endsWith("ValueProjector")) return ({ value }) => ({ value: projection(value, "value", settings) });
  if (name.endsWith("MetaAdder"))
    return ({ record: { offset, partition, timestamp, timestampType, topic }, value }) => ({
      value: value
        .set("topic-partition-offset", `${topic}-${partition}-${offset}`)
        .set(
          timestampType === "create" ? "CREATE_TIME" : "LOG_APPEND_TIME",
          timestamp === null ? null : BigInt(timestamp),
        ),
    });
  if (name.endsWith("IdAdder"))
    return (given) =>
      given.value.has("_id") && !settings.get("document.id.strategy.overwrite.existing")
        ? {}
        : { value: given.value.set("_id", idOf(given, settings)) };
  const naming = namingOf(name.endsWith("Mapping") ? "mapping" : "regexp", settings);
  return ({ key, value }) => ({ key: () => renamed(key(), "key", naming), value: renamed(value, "value", naming) });
}

function patches(key: Doc, description: Doc): Write[] {
  const cuts = ((description.get("truncatedArrays") ?? []) as Doc[]).map((cut) => ({
    $push: { [String(cut.get("field"))]: { $each: [], $slice: cut.get("newSize") ?? cut.get("size") } },
  }));
  const $set = documentOf(description.get("updatedFields") ?? new Map(), "updatedFields");
  const $unset = new Map(((description.get("removedFields") ?? []) as string[]).map((name) => [name, ""]));
  return [...cuts, { $set, $unset }].map((change) => update(key, change, false));
}

function changeWrites(handler: string, record: SinkRecord, event: Doc): Write[] {
  const isDebezium = /debezium/i.test(handler);
  const op = String(event.get(isDebezium ? "op" : "operationType"));
  if (!/^([crud]|insert|replace|update|delete)$/.test(op))
    throw new DataError(
      `the operation ${op} is not a change of one document; filter such records out, or check change.data.capture.handler`,
    );
  const id = !isDebezium
    ? part(event, "documentKey").get("_id")
    : /rdbms/i.test(handler)
      ? keyOf(record)
      : fromJson(String(keyOf(record).get("id")));
  if (op.startsWith("d")) return [remove(byId(id))];
  const name = isDebezium ? "after" : "fullDocument";
  if (!event.get(name)) return patches(byId(id), part(event, "updateDescription"));
  const document = part(event, name);
  if (/rdbms/i.test(handler)) for (const column of (id as Doc).keys()) document.delete(column);
  return [replace(byId(id), document, isFields(record.value) && record.value[name])];
}

export function writePlanner(settings: SinkSettings): (record: SinkRecord) => Write[] {
  const handler = settings.get("change.data.capture.handler");
  const chain = chainOf(settings.get("post.processor.chain"));
  if (!chain.some((name) => name.endsWith("IdAdder"))) chain.unshift("DocumentIdAdder");
  const processors = chain.map((name) => processorOf(name, settings));
  return (record) => {
    if (record.value === null && (handler || !settings.get("delete.on.null.values"))) return [];
    const given =
      record.value === null ? new Map() : documentOf(fromData(record.value, record.valueSchema), "the value");
    if (handler) return changeWrites(handler, record, given);
    const documents: Documents = { record, key: () => keyOf(record), value: given };
    for (const process of processors) Object.assign(documents, process(documents));
    if (record.value === null) return [remove(filterOf(documents.value, settings.get("delete.writemodel.strategy")))];
    return documentWrites(documents, settings.get("writemodel.strategy"));
  };
}

/** A business key matches each of its nested fields by itself. */
const leavesOf = (document: Doc, prefix = ""): [string, unknown][] =>
  [...document].flatMap(([name, value]) =>
    value instanceof Map && value.size > 0 ? leavesOf(value, `${prefix}${name}.`) : [[prefix + name, value]],
  );

const filterOf = (value: Doc, model: string): Doc =>
  /BusinessKey/i.test(model) ? filled(new Map(leavesOf(part(value, "_id")))) : byId(providedId(value, "the document"));

function documentWrites({ record, value }: Documents, model: string): Write[] {
  if (/InsertOne/i.test(model)) return [{ command: "insert", statement: value }];
  const key = filterOf(value, model);
  value.delete("_id");
  if (!/UpdateOne/i.test(model)) return [replace(key, value, record.value)];
  const now = new Date();
  return [
    update(
      key,
      /Timestamp/i.test(model)
        ? { $set: value.set("_modifiedTS", now), $setOnInsert: { _insertedTS: now } }
        : { $set: value },
    ),
  ];
}
