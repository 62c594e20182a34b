// Decides what a record does to an index: write, change or delete a document, or nothing. Makes the lines of the bulk request.
import type { Schema, SinkRecord } from "@blumfeld/connect";
import { parsed, perSchema, UnparsedJson } from "@blumfeld/connect/data";
import type { TableChange } from "../base/copy-watch.ts";
import type { JsonText } from "../base/json.ts";
import { documentText } from "./document-text.ts";
import type { DataStreamOptions, DocumentOptions } from "./options.ts";
import { originField } from "./origin.ts";
import { topicPlaceholder } from "./settings.ts";

export interface Operation {
  readonly kind: "index" | "create" | "update" | "delete";
  readonly record: SinkRecord;
  /** Set if the document is the copy of a row. */
  readonly change?: TableChange;
  readonly index: string;
  /** The document's index and id, as `INDEX/ID`. Null if the cluster chooses the id. */
  readonly document: string | null;
  /** Whether the operation has a version number. The cluster then refuses it if an operation with a higher number has already changed the same document. */
  readonly isVersioned: boolean;
  /** The lines for this operation in the body of a bulk request. */
  readonly lines: string;
  /** The approximate size in bytes of `lines`. */
  readonly bytes: number;
}

/** Thrown for a record that cannot be converted to a document for Elasticsearch. */
export class UnfitRecord extends Error {
  override name = "UnfitRecord";
}

/** The most bytes that a document's id may have. The search engine refuses a whole request if one id is longer. */
const idBytesMax = 512;
const indexBytesMax = 255;
/** The field with a document's time, which each document of a data stream must have. */
const timeField = "@timestamp";
/** How often the cluster repeats a change if somebody else changes the document at the same time. */
const conflictRetries = 5;

export class OperationMaker {
  readonly #options: DocumentOptions;
  readonly #writer: JsonText;
  readonly #indexNames = new Map<string, string>();

  constructor(options: DocumentOptions) {
    this.#options = options;
    this.#writer = documentText(options.isMapCompact);
  }

  /**
   * Returns what the record does to an index; null if it does nothing. Throws UnfitRecord for a record that cannot
   * become a document. `origin` is the JSON for the document's `originField`. Such a document has no version: after a
   * truncate the index would refuse the same version again.
   */
  operationFor(record: SinkRecord, origin: string | null = null): Operation | null {
    const { dataStream, isUpsert, onNull } = this.#options;
    const isKeyIgnored = this.#options.isKeyIgnored(record.topic);
    if (record.value === null || record.value === undefined) {
      if (onNull === "fail")
        throw new UnfitRecord("has no value; set behavior.on.null.values to ignore or delete to accept such records");
      // A record without a value deletes the document that its key names. Without a key, there is no document to delete.
      if (onNull === "ignore" || isKeyIgnored || record.key === null || dataStream !== null) return null;
    }
    const index = this.indexOf(record.topic);
    const isDelete = record.value === null || record.value === undefined;
    const id = this.#options.hasClusterIds && !isDelete ? null : this.#idOf(record, isKeyIgnored);
    const kind = isDelete ? "delete" : dataStream !== null ? "create" : isUpsert && id !== null ? "update" : "index";
    const isVersioned =
      origin === null &&
      !this.#options.isUnversioned &&
      !isKeyIgnored &&
      id !== null &&
      (kind === "index" || kind === "delete");
    const version = isVersioned ? `,"version":${this.#version(record)},"version_type":"external"` : "";
    const retries = kind === "update" ? `,"retry_on_conflict":${conflictRetries}` : "";
    const idPart = id === null ? "" : `,"_id":${JSON.stringify(id)}`;
    const action = `{"${kind}":{"_index":${JSON.stringify(index)}${idPart}${version}${retries}}}\n`;
    const lines = isDelete ? action : `${action}${this.#source(record, kind, origin)}\n`;
    return {
      kind,
      record,
      index,
      document: id === null ? null : `${index}/${id}`,
      isVersioned,
      lines,
      bytes: Buffer.byteLength(lines),
    };
  }

  /** The index or data stream for a topic: the topic's name with the changes that the search engine's rules for names need. */
  indexOf(topic: string): string {
    const known = this.#indexNames.get(topic);
    if (known !== undefined) return known;
    const name = this.#options.indices.get(topic) ?? nameFor(topic, this.#options.dataStream);
    this.#indexNames.set(topic, name);
    return name;
  }

  #source(record: SinkRecord, kind: Operation["kind"], origin: string | null): string {
    const own = this.#documentOf(record);
    if (!own.startsWith("{"))
      throw new UnfitRecord("is not an object; only structs and maps with strings as keys can be documents");
    const text = origin === null ? own : `{"${originField}":${origin}${own === "{}" ? "" : ","}${own.slice(1)}`;
    if (kind === "update") return `{"doc":${text},"doc_as_upsert":true}`;
    const time = kind === "create" ? timeFor(record, this.#options.dataStream!) : null;
    if (time === null) return text;
    // The search engine refuses a document that has the same field twice.
    const rest = text.includes(`"${timeField}":`) ? this.#documentOf(withoutTime(record)) : text;
    return `{"${timeField}":${time}${rest === "{}" ? "" : ","}${rest.slice(1)}`;
  }

  /** Returns the record's value as JSON. Empty if the value is neither an object nor a map. */
  #documentOf(record: SinkRecord): string {
    if (record.value instanceof UnparsedJson) return record.value.bytes.toString();
    const { value, valueSchema } = record;
    const isObject =
      valueSchema === null
        ? typeof value === "object" &&
          !Array.isArray(value) &&
          !(value instanceof Uint8Array) &&
          !(value instanceof Date)
        : valueSchema.type === "struct" || valueSchema.type === "map";
    try {
      return isObject ? this.#writer.text(value, valueSchema) : "";
    } catch (error) {
      throw new UnfitRecord(`cannot be written as JSON: ${(error as Error).message}`);
    }
  }

  #idOf(record: SinkRecord, isKeyIgnored: boolean): string | null {
    const { dataStream, keylessId } = this.#options;
    if (!isKeyIgnored) return dataStream === null ? idOfKey(record) : idOfPlace(record);
    if (keylessId === "none") return null;
    return keylessId === "key" ? idOfKey(record) : idOfPlace(record);
  }

  #version({ headers, original }: SinkRecord): string {
    const name = this.#options.versionHeader;
    if (name === null) return String(original.offset);
    const value = headers.findLast((header) => header.name === name)?.value;
    const text = String(value ?? "");
    if (!/^\d{1,19}$/.test(text))
      throw new UnfitRecord(`has the version ${JSON.stringify(text)} in its header ${name}; it must be an integer`);
    return text;
  }
}

function idOfPlace({ original }: SinkRecord): string {
  return `${original.topic}+${original.partition}+${original.offset}`;
}

const scalarKeys: readonly Schema["type"][] = ["int8", "int16", "int32", "int64", "string"];

function idOfKey({ key, keySchema }: SinkRecord): string {
  if (key === null || key === undefined)
    throw new UnfitRecord("has no key, which would be the document's id; set key.ignore=true if keys do not matter");
  const isScalar =
    keySchema === null
      ? typeof key === "string" || typeof key === "bigint" || typeof key === "number"
      : scalarKeys.includes(keySchema.type) && !(key instanceof Date);
  if (!isScalar)
    throw new UnfitRecord(
      "has a key that is neither a string nor an integer; take one field of it with the transform ExtractField$Key, or set key.ignore=true",
    );
  const id = String(key);
  const bytes = Buffer.byteLength(id);
  if (bytes === 0 || bytes > idBytesMax)
    throw new UnfitRecord(`has a key of ${bytes} bytes; a document's id has 1 to ${idBytesMax}`);
  return id;
}

function nameFor(topic: string, dataStream: DataStreamOptions | null): string {
  if (dataStream !== null) {
    if (dataStream.name === null)
      throw new UnfitRecord(`is of the topic ${topic}; name its data stream in topic.to.external.resource.mapping`);
    return dataStream.name
      .replaceAll(topicPlaceholder, () => topic)
      .toLowerCase()
      .slice(0, indexBytesMax);
  }
  const name = topic
    .toLowerCase()
    .replace(/^[-_]+/, "")
    .slice(0, indexBytesMax);
  // Elasticsearch does not allow these names for an index. The name breaks no other rule, because Kafka's topic names have only letters, digits, dots, dashes
  // and underscores.
  if (name === "" || name === "." || name === "..")
    throw new UnfitRecord(
      `is of the topic ${topic}, whose name cannot be an index; give it another with the transform RegexRouter`,
    );
  return name;
}

/** Returns the JSON for a document's field `@timestamp`. Null if the record's own field of this name is to stay. */
function timeFor(record: SinkRecord, { timestampFields }: DataStreamOptions): string | null {
  const value = parsed(record.value);
  const read = (name: string): unknown => {
    if (value instanceof Map) return value.get(name) ?? null;
    return Object.hasOwn(value as object, name) ? ((value as Record<string, unknown>)[name] ?? null) : null;
  };
  const name = timestampFields.find((each) => read(each) !== null);
  const isOwn = (name === timeField || timestampFields.length === 0) && read(timeField) !== null;
  if (isOwn) return null;
  const found = name === undefined ? record.timestamp : read(name);
  const time = found instanceof Date ? found.getTime() : found;
  return typeof time === "string" ? JSON.stringify(time) : String(time);
}

const schemaWithoutTime = perSchema((schema) =>
  schema.fields === undefined ? schema : { ...schema, fields: schema.fields.filter(({ name }) => name !== timeField) },
);

function withoutTime(record: SinkRecord): SinkRecord {
  const value = parsed(record.value) as object;
  const entries = (value instanceof Map ? [...value] : Object.entries(value)).filter(([name]) => name !== timeField);
  return {
    ...record,
    value: value instanceof Map ? new Map(entries) : Object.fromEntries(entries),
    valueSchema: record.valueSchema === null ? null : schemaWithoutTime(record.valueSchema),
  };
}
