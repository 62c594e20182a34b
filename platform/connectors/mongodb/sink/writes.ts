// Decides what a record does to a collection.

import { randomUUID } from "node:crypto";
import type { SettingsOf, SinkRecord } from "@blumfeld/connect";
import { DataError, isFields } from "@blumfeld/connect/data";
import { type Document, ObjectId } from "mongodb";
import { placeholderTest } from "../../cdc/types/placeholder.ts";
import { type Doc, documentOf, fromData, fromJson } from "../base/documents.ts";
import type { sinkSettings } from "./settings.ts";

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
const remove = (id: unknown): Write => ({ command: "delete", statement: { q: matching(byId(id)), limit: 1 } });
const keyOf = (record: SinkRecord) => documentOf(fromData(record.key, record.keySchema), "the key");
const part = (event: Doc, name: string) => documentOf(event.get(name), `the field ${name}`);

const isPlaceholder = placeholderTest("__debezium_unavailable_value");

/** `row`: the document as the record has it. Where it has the placeholder for an unchanged value, the stored value stays. */
function replace(key: Doc, document: Doc, row: unknown): Write {
  for (const name of document.keys())
    if (name.startsWith("$")) throw new DataError(`the field ${name} begins with $; rename it`);
  const given = isFields(row) ? Object.entries(row) : [...document];
  const unchanged = given.filter(([, value]) => isPlaceholder(value)).map(([name]) => name);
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

function idOf(strategy: string, record: SinkRecord, value: Doc | null): unknown {
  if (/FullKey/i.test(strategy)) return record.key === null ? new Map() : keyOf(record);
  if (/InKey/i.test(strategy)) return providedId(keyOf(record), "the key");
  if (/InValue/i.test(strategy)) return providedId(value, "the value");
  if (/MetaData/i.test(strategy)) return `${record.topic}#${record.partition}#${record.offset}`;
  return /Uuid/i.test(strategy) ? randomUUID() : new ObjectId();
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
  if (op.startsWith("d")) return [remove(id)];
  const name = isDebezium ? "after" : "fullDocument";
  if (!event.get(name)) return patches(byId(id), part(event, "updateDescription"));
  const document = part(event, name);
  if (/rdbms/i.test(handler)) for (const column of (id as Doc).keys()) document.delete(column);
  return [replace(byId(id), document, isFields(record.value) && record.value[name])];
}

export function writesOf(record: SinkRecord, settings: SettingsOf<typeof sinkSettings>): Write[] {
  const [handler, strategy, model] = [
    settings.get("change.data.capture.handler"),
    settings.get("document.id.strategy"),
    settings.get("writemodel.strategy"),
  ];
  if (record.value === null)
    return !handler && settings.get("delete.on.null.values") ? [remove(idOf(strategy, record, null))] : [];
  const value = documentOf(fromData(record.value, record.valueSchema), "the value");
  if (handler) return changeWrites(handler, record, value);
  if (!value.has("_id") || settings.get("document.id.strategy.overwrite.existing"))
    value.set("_id", idOf(strategy, record, value));
  if (/InsertOne/i.test(model)) return [{ command: "insert", statement: value }];
  const key = /BusinessKey/i.test(model) ? part(value, "_id") : byId(value.get("_id"));
  if (key.size === 0)
    throw new DataError("the business key is empty and would match any document; give the record a key");
  value.delete("_id");
  if (!/UpdateOne/i.test(model)) return [replace(key, value, record.value)];
  const now = new Date();
  return [
    update(
      key,
      /Timestamps/i.test(model)
        ? { $set: value.set("_modifiedTS", now), $setOnInsert: { _insertedTS: now } }
        : { $set: value },
    ),
  ];
}
