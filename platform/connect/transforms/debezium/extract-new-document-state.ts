// ExtractNewDocumentState: turns Debezium's envelopes for MongoDB, whose documents are JSON text, into structs.
import type { Json, JsonObject } from "@blumfeld/core/json";
import { bool, low, oneOf, string } from "@blumfeld/core/model/settings";
import { otherOptions } from "@blumfeld/core/settings";
import type { Transform } from "../../api/conversion.ts";
import { definePluginSettings, pluginSetting } from "../../api/settings.ts";
import { adjustedName, type NameAdjustment } from "../../data/adjusted-name.ts";
import { type Fields, fieldOf, isFields, setField } from "../../data/fields.ts";
import type { Schema } from "../../data/schema.ts";
import { addedHeaders, addedSchema, addedValue, parseAddedFields, tombstoneHeaders } from "./added-fields.ts";
import { type DocumentRules, documentData, parseDocument } from "./document-data.ts";
import { debeziumTransform, envelopeOf } from "./envelope.ts";
import { deletesOf, stateSettings } from "./extract-new-record-state.ts";

const schemasMax = 256;

const settings = definePluginSettings({
  "delete.tombstone.handling.mode": stateSettings["delete.tombstone.handling.mode"],
  "delete.handling.mode": stateSettings["delete.handling.mode"],
  "drop.tombstones": stateSettings["drop.tombstones"],
  "add.fields": stateSettings["add.fields"],
  "add.fields.prefix": stateSettings["add.fields.prefix"],
  "add.headers": stateSettings["add.headers"],
  "add.headers.prefix": stateSettings["add.headers.prefix"],
  "delete.tombstone.handling.mode.rewrite-with-id": pluginSetting(
    bool(false, low),
    "Whether a rewritten delete has _id.",
  ),
  "array.encoding": pluginSetting(
    string("array", low, oneOf("array", "document")),
    "document: an array becomes a struct with the fields _0, _1 and so on.",
  ),
  "flatten.struct": pluginSetting(bool(false, low), "Whether the fields of nested documents move to the top."),
  "flatten.struct.delimiter": pluginSetting(string("_", low), "What joins the names of these fields."),
  "field.name.adjustment.mode": pluginSetting(
    string("none", low, oneOf("none", "avro", "avro_unicode")),
    "How field names are made valid for Avro.",
  ),
  ...otherOptions({
    refused: {
      "sanitize.field.names": ["set field.name.adjustment.mode=avro", "false"],
      "operation.header": ["set add.headers=op", "false"],
      "add.source.fields": ["use add.fields"],
      "route.by.field": ["use the transform ExtractTopic"],
    },
    withoutEffect: { "replace.null.with.default": "documents have no defaults" },
  }),
});

/** The document after the change. Without one: what is known of the old one, with the changed fields. */
function documentIn({ after, before, updateDescription }: Fields): Map<string, Json> {
  const document = new Map(parseDocument(String(after ?? before ?? "{}")) as JsonObject);
  if (after || !isFields(updateDescription)) return document;
  for (const [name, value] of parseDocument(String(updateDescription.updatedFields ?? "{}")) as JsonObject)
    document.set(name, value);
  for (const name of (updateDescription.removedFields ?? []) as string[]) document.set(name, null);
  return document;
}

const transform = debeziumTransform("ExtractNewDocumentState", settings, (given) => {
  const { hasTombstones, mode } = deletesOf(given);
  const isRewritten = mode.startsWith("rewrite");
  const fields = parseAddedFields(given.get("add.fields"), given.get("add.fields.prefix"));
  const headers = parseAddedFields(given.get("add.headers"), given.get("add.headers.prefix"));
  const rules: DocumentRules = {
    hasArrays: given.get("array.encoding") === "array",
    delimiter: given.get("flatten.struct") ? given.get("flatten.struct.delimiter") : null,
    fieldName: (name) => adjustedName(name, given.get("field.name.adjustment.mode") as NameAdjustment, true),
  };
  // Converters and sinks keep their plans by the schema's identity.
  const schemas = new Map<string, Schema>();
  const shared = (schema: Schema): Schema => {
    const text = JSON.stringify(schema);
    if (schemas.size >= schemasMax) schemas.clear();
    if (!schemas.has(text)) schemas.set(text, schema);
    return schemas.get(text)!;
  };
  return (record) => {
    const envelope = envelopeOf(record);
    const idText = isFields(record.key) ? fieldOf(record.key, "id") : null;
    if (typeof idText !== "string" || (envelope === null && record.value !== null)) return record;
    const id = parseDocument(idText);
    const key = documentData(new Map([["id", id]]), "key", { ...rules, delimiter: null });
    const added = envelope === null ? tombstoneHeaders(headers) : addedHeaders(headers, record.valueSchema!, envelope);
    const keyed = {
      ...record,
      key: key.value,
      keySchema: shared({ ...key.schema, name: undefined }),
      headers: [...record.headers, ...added],
    };
    if (envelope === null) return hasTombstones ? keyed : null;
    const isDelete = envelope.op === "d";
    if (isDelete && !isRewritten) return mode === "drop" ? null : { ...keyed, value: null, valueSchema: null };
    const document = documentIn(envelope);
    if (!isDelete || given.get("delete.tombstone.handling.mode.rewrite-with-id")) document.set("_id", id);
    if (isRewritten) document.set("__deleted", isDelete);
    const { schema, value } = documentData(document, record.valueSchema!.name!.replace(/\.Envelope$/, ""), rules);
    for (const field of fields) setField(value, field.name, addedValue(envelope, field));
    const all = [...schema.fields!, ...fields.map((field) => addedSchema(record.valueSchema!, field))];
    return { ...keyed, value, valueSchema: shared({ ...schema, fields: all }) };
  };
});

export const extractNewDocumentState: Transform = {
  ...transform,
  otherNames: ["io.debezium.connector.mongodb.transforms.ExtractNewDocumentState"],
};
