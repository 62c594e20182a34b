// Decides what a record does to a collection. The settings choose strategies by the names of the original's Java
// classes. Each kind of strategy has a table here, from the class name to what it does.

import { randomUUID } from "node:crypto";
import type { SinkRecord } from "@blumfeld/connect";
import { DataError, isFields } from "@blumfeld/connect/data";
import { assert } from "@blumfeld/core/base";
import { type Document, ObjectId } from "mongodb";
import { placeholderTest } from "../../cdc/types/placeholder.ts";
import { type Doc, documentOf, fromData, fromJson } from "../base/documents.ts";
import { namingOf, projection, type SinkSettings, withRenamedFields } from "./processors.ts";
import { chainOf } from "./settings.ts";

/** A statement of the server's command `insert`, `update` or `delete`. */
export interface Write {
  readonly command: "insert" | "update" | "delete";
  readonly statement: Document;
}

/**
 * Returns the filter for documents with these fields. With `$eq`, a value from a record is never taken for a query
 * operator.
 */
function equalityFilter(fields: Doc): Doc {
  const filter: Doc = new Map();
  for (const [name, value] of fields) {
    if (name.startsWith("$")) throw new DataError(`the key field ${name} begins with $; rename it`);
    filter.set(name, { $eq: value });
  }
  return filter;
}

const byId = (id: unknown): Doc => new Map([["_id", id]]);
const update = (key: Doc, change: unknown, { upsert = true } = {}): Write => ({
  command: "update",
  statement: { q: equalityFilter(key), u: change, upsert },
});
const remove = (key: Doc): Write => ({ command: "delete", statement: { q: equalityFilter(key), limit: 1 } });
const keyOf = (record: SinkRecord): Doc => documentOf(fromData(record.key, record.keySchema), "the key");
const subdocument = (parent: Doc, name: string): Doc => documentOf(parent.get(name), `the field ${name}`);

/** Returns the table's entry for a class. The tables have only the ends of the names, and case does not count. */
function forClass<Entry>(table: Readonly<Record<string, Entry>>, className: string): Entry {
  const fullName = `.${className.toLowerCase()}`;
  const found = Object.entries(table).find(([name]) => fullName.endsWith(`.${name.toLowerCase()}`));
  assert(found !== undefined, `the settings have accepted the unknown class ${className}`);
  return found[1];
}

const isPlaceholder = placeholderTest("__debezium_unavailable_value");

/**
 * Returns the write that replaces the document with this key, or inserts it. Debezium sends a placeholder for a large
 * value that has not changed, and such a field keeps its stored value. `row` is the same document before its conversion
 * for the driver, and is searched for placeholders too.
 */
function replace(key: Doc, document: Doc, row: unknown): Write {
  for (const name of document.keys())
    if (name.startsWith("$")) throw new DataError(`the field ${name} begins with $; rename it`);
  const fieldsOfBothForms = [...(isFields(row) ? Object.entries(row) : []), ...document];
  const unchanged = fieldsOfBothForms
    .filter(([name, value]) => document.has(name) && isPlaceholder(value))
    .map(([name]) => name);
  if (unchanged.length === 0) return update(key, document);
  // Each such field takes its stored value. If there is none, it gets the placeholder, which shows what is missing.
  const storedValues = new Map(
    unchanged.map((name) => [name, { $ifNull: [{ $getField: { $literal: name } }, { $literal: document.get(name) }] }]),
  );
  return update(key, [{ $replaceWith: { $mergeObjects: [{ _id: "$_id" }, { $literal: document }, storedValues] } }]);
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

/** Returns the key. Throws if it is empty, because all records with an empty key would write the same document. */
function nonEmptyKey(key: Doc): Doc {
  if (key.size === 0)
    throw new DataError(
      "the record has none of the fields that identify its document, so it would replace another record's document",
    );
  return key;
}

/** `document.id.strategy`: how a document gets its `_id`. */
const idStrategies: Readonly<Record<string, (given: Documents, settings: SinkSettings) => unknown>> = {
  BsonOidStrategy: () => new ObjectId(),
  UuidStrategy: () => randomUUID(),
  KafkaMetaDataStrategy: ({ record }) => `${record.topic}#${record.partition}#${record.offset}`,
  FullKeyStrategy: ({ key, record }) => (record.key === null ? new Map() : key()),
  ProvidedInKeyStrategy: ({ key }) => providedId(key(), "the key"),
  ProvidedInValueStrategy: ({ value }) => providedId(value, "the value"),
  PartialKeyStrategy: ({ key }, settings) => nonEmptyKey(projection(key(), "key", settings, true)),
  PartialValueStrategy: ({ value }, settings) => nonEmptyKey(projection(value, "value", settings, true)),
};

/** A post processor returns the documents that it has changed. */
type Processor = (given: Documents) => Partial<Documents>;

/**
 * Returns the post processor that sets a document's `_id` by `document.id.strategy`. A post processor returns only what
 * it has changed, so `{}` leaves the document as it is.
 */
function idAdder(settings: SinkSettings): Processor {
  const idOf = forClass(idStrategies, settings.get("document.id.strategy"));
  const overwrites = settings.get("document.id.strategy.overwrite.existing");
  return (given) => {
    if (given.value.has("_id") && !overwrites) return {};
    return { value: given.value.set("_id", idOf(given, settings)) };
  };
}

/** Adds the record's place in Kafka and its timestamp to the value. */
function addKafkaMetadata({ record, value }: Documents): Partial<Documents> {
  const { offset, partition, timestamp, timestampType, topic } = record;
  const timeField = timestampType === "create" ? "CREATE_TIME" : "LOG_APPEND_TIME";
  value.set("topic-partition-offset", `${topic}-${partition}-${offset}`);
  value.set(timeField, timestamp === null ? null : BigInt(timestamp));
  return { value };
}

function keyProjector(settings: SinkSettings): Processor {
  return ({ key }) => ({ key: () => projection(key(), "key", settings) });
}

function valueProjector(settings: SinkSettings): Processor {
  return ({ value }) => ({ value: projection(value, "value", settings) });
}

/** Returns the post processor that renames fields by `field.renamer.*`. The key is converted only if it is needed. */
function renamer(kind: "mapping" | "regexp", settings: SinkSettings): Processor {
  const naming = namingOf(kind, settings);
  return ({ key, value }) => ({
    key: () => withRenamedFields(key(), "key", naming),
    value: withRenamedFields(value, "value", naming),
  });
}

/** `post.processor.chain`. Whether a projector allows or blocks is read from the settings, which must agree with it. */
const postProcessors: Readonly<Record<string, (settings: SinkSettings) => Processor>> = {
  DocumentIdAdder: idAdder,
  KafkaMetaAdder: () => addKafkaMetadata,
  AllowListKeyProjector: keyProjector,
  BlockListKeyProjector: keyProjector,
  WhitelistKeyProjector: keyProjector,
  BlacklistKeyProjector: keyProjector,
  AllowListValueProjector: valueProjector,
  BlockListValueProjector: valueProjector,
  WhitelistValueProjector: valueProjector,
  BlacklistValueProjector: valueProjector,
  RenameByMapping: (settings) => renamer("mapping", settings),
  RenameByRegExp: (settings) => renamer("regexp", settings),
};

/** Returns the innermost fields of a document, each with its path in dot notation. */
const leavesOf = (document: Doc, prefix = ""): [string, unknown][] =>
  [...document].flatMap(([name, value]) =>
    value instanceof Map && value.size > 0 ? leavesOf(value, `${prefix}${name}.`) : [[prefix + name, value]],
  );

/** Returns the fields by which the stored document for a value is found. */
type KeyFinder = (value: Doc) => Doc;

const idKey: KeyFinder = (value) => byId(providedId(value, "the document"));
/**
 * The id strategy has put the business key into `_id`, such as `{_id: {sku: 7}}`. The stored document is found by these
 * fields themselves, here by `{sku: 7}`.
 */
const businessKey: KeyFinder = (value) => nonEmptyKey(new Map(leavesOf(subdocument(value, "_id"))));

/** Returns the write that replaces the stored document that `findKey` identifies. That document keeps its `_id`. */
function replaceOne({ record, value }: Documents, findKey: KeyFinder): Write {
  const key = findKey(value);
  value.delete("_id");
  return replace(key, value, record.value);
}

/**
 * Returns the write that sets the value's fields in the stored document that `findKey` identifies, and leaves its other
 * fields alone. With `hasTimestamps`, it also records when the document was inserted and last modified.
 */
function updateOne({ value }: Documents, findKey: KeyFinder, { hasTimestamps = false } = {}): Write {
  const key = findKey(value);
  value.delete("_id");
  if (!hasTimestamps) return update(key, { $set: value });
  const now = new Date();
  value.set("_modifiedTS", now);
  return update(key, { $set: value, $setOnInsert: { _insertedTS: now } });
}

/** `writemodel.strategy`: how a document is written. */
const writeModels: Readonly<Record<string, (given: Documents) => Write>> = {
  InsertOneDefaultStrategy: ({ value }) => ({ command: "insert", statement: value }),
  DefaultWriteModelStrategy: (given) => replaceOne(given, idKey),
  ReplaceOneDefaultStrategy: (given) => replaceOne(given, idKey),
  ReplaceOneBusinessKeyStrategy: (given) => replaceOne(given, businessKey),
  UpdateOneDefaultStrategy: (given) => updateOne(given, idKey),
  UpdateOneTimestampsStrategy: (given) => updateOne(given, idKey, { hasTimestamps: true }),
  UpdateOneBusinessKeyTimestampStrategy: (given) => updateOne(given, businessKey, { hasTimestamps: true }),
};

/** `delete.writemodel.strategy`: how a tombstone finds its document. */
const deleteModels: Readonly<Record<string, KeyFinder>> = {
  DeleteOneDefaultStrategy: idKey,
  DeleteOneBusinessKeyStrategy: businessKey,
};

/** Where one kind of change event has its parts. */
interface EventFormat {
  readonly operationField: string;
  readonly documentField: string;
  /** Whether the id consists of a row's key columns, which the stored document then has only in its `_id`. */
  readonly isRow: boolean;
  idOf(record: SinkRecord, event: Doc): unknown;
}

const debeziumRows: EventFormat = { operationField: "op", documentField: "after", isRow: true, idOf: keyOf };

/** `change.data.capture.handler`: which kind of change events the records are. */
const eventFormats: Readonly<Record<string, EventFormat>> = {
  "cdc.mongodb.ChangeStreamHandler": {
    operationField: "operationType",
    documentField: "fullDocument",
    isRow: false,
    idOf: (_, event) => subdocument(event, "documentKey").get("_id"),
  },
  "debezium.mongodb.ChangeStreamHandler": {
    operationField: "op",
    documentField: "after",
    isRow: false,
    idOf: (record) => fromJson(String(keyOf(record).get("id"))),
  },
  RdbmsHandler: debeziumRows,
  PostgresHandler: debeziumRows,
  MysqlHandler: debeziumRows,
};

/**
 * Returns the writes that apply an event's `updateDescription`: first they shorten the truncated arrays (a `$push` of
 * nothing with `$slice`), and then they set and remove fields. They are not upserts, so a missing document stays
 * missing.
 */
function partialUpdates(key: Doc, description: Doc): Write[] {
  const truncations = ((description.get("truncatedArrays") ?? []) as Doc[]).map((array) => ({
    $push: { [String(array.get("field"))]: { $each: [], $slice: array.get("newSize") ?? array.get("size") } },
  }));
  const $set = documentOf(description.get("updatedFields") ?? new Map(), "updatedFields");
  const $unset = new Map(((description.get("removedFields") ?? []) as string[]).map((name) => [name, ""]));
  return [...truncations, { $set, $unset }].map((change) => update(key, change, { upsert: false }));
}

/**
 * Returns the writes that apply a change event: a delete, the whole new document if the event has it, or else its
 * changes.
 */
function changeWrites(format: EventFormat, record: SinkRecord, event: Doc): Write[] {
  const { documentField, isRow, operationField } = format;
  const op = String(event.get(operationField));
  if (!/^([crud]|insert|replace|update|delete)$/.test(op))
    throw new DataError(
      `the operation ${op} is not a change of one document; filter such records out, or check change.data.capture.handler`,
    );
  const id = format.idOf(record, event);
  if (op === "d" || op === "delete") return [remove(byId(id))];
  if (!event.get(documentField)) return partialUpdates(byId(id), subdocument(event, "updateDescription"));
  const document = subdocument(event, documentField);
  // For a row of a SQL table, the key columns form the `_id`, and are not stored a second time.
  if (isRow) for (const column of (id as Doc).keys()) document.delete(column);
  const unconverted = isFields(record.value) ? record.value[documentField] : null;
  return [replace(byId(id), document, unconverted)];
}

/**
 * Returns the function that gives the writes for a record under these settings. It throws for a record that cannot be
 * written.
 */
export function writePlanner(settings: SinkSettings): (record: SinkRecord) => Write[] {
  const handler = settings.get("change.data.capture.handler");
  const eventFormat = handler ? forClass(eventFormats, handler) : null;
  const writeOf = forClass(writeModels, settings.get("writemodel.strategy"));
  const deletedKeyOf = forClass(deleteModels, settings.get("delete.writemodel.strategy"));
  const chain = chainOf(settings.get("post.processor.chain"));
  if (!chain.some((name) => name.endsWith("DocumentIdAdder"))) chain.unshift("DocumentIdAdder");
  const processors = chain.map((name) => forClass(postProcessors, name)(settings));
  const ignoresTombstones = eventFormat !== null || !settings.get("delete.on.null.values");
  return (record) => {
    const isTombstone = record.value === null;
    if (isTombstone && ignoresTombstones) return [];
    const value = isTombstone ? new Map() : documentOf(fromData(record.value, record.valueSchema), "the value");
    if (eventFormat !== null) return changeWrites(eventFormat, record, value);
    const documents: Documents = { record, key: () => keyOf(record), value };
    for (const process of processors) Object.assign(documents, process(documents));
    return [isTombstone ? remove(deletedKeyOf(documents.value)) : writeOf(documents)];
  };
}
