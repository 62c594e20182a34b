// ExtractNewRecordState: turns Debezium's envelopes into plain rows, for sinks that expect rows.
import { bool, list, low, medium, oneOfAnyCase, string } from "@blumfeld/core/model/settings";
import type { ConnectRecord } from "../../api/record.ts";
import { definePluginSettings, pluginSetting, type SettingsOf } from "../../api/settings.ts";
import { type Fields, fieldOf, setField } from "../../data/fields.ts";
import { perSchema } from "../../data/per-schema.ts";
import { type Field, type Schema, schemaOf } from "../../data/schema.ts";
import { addedHeaders, addedSchema, addedValue, parseAddedFields, tombstoneHeaders } from "./added-fields.ts";
import { debeziumTransform, envelopeOf, rowSchemaOf } from "./envelope.ts";

const settings = definePluginSettings({
  "delete.tombstone.handling.mode": pluginSetting(
    string(
      "tombstone",
      medium,
      oneOfAnyCase("drop", "tombstone", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"),
    ),
    "What a delete becomes. tombstone: a record without a value. rewrite: the old row, and each row tells in __deleted whether it was deleted. drop: nothing.",
  ),
  "delete.handling.mode": pluginSetting(
    string(null, low),
    "The older form of delete.tombstone.handling.mode: drop (its default), none (a record without a value) or rewrite.",
  ),
  "drop.tombstones": pluginSetting(
    bool(true, low),
    "Belongs to delete.handling.mode: whether the tombstone that follows each delete is dropped.",
  ),
  "replace.null.with.default": pluginSetting(
    bool(false, low),
    "Whether a null in a rewritten row becomes the default of its column.",
  ),
  "add.source.fields": pluginSetting(list([], low), "The older form of add.fields, for the fields of source."),
  "operation.header": pluginSetting(
    bool(false, low),
    "The older form of add.headers=op. The header is called __debezium-operation.",
  ),
  "route.by.field": pluginSetting(string("", low), "A field of the row whose value becomes the topic."),
  "add.fields.prefix": pluginSetting(string("__", low), "What stands before the names of added fields."),
  "add.fields": pluginSetting(
    list([], low),
    "Fields of the envelope to add to the row, such as op, source.table or, with another name, op:kind.",
  ),
  "add.headers.prefix": pluginSetting(string("__", low), "What stands before the names of added headers."),
  "add.headers": pluginSetting(list([], low), "Fields of the envelope to add as headers."),
  "drop.fields.header.name": pluginSetting(
    string(null, low),
    "A header with a list of fields that the row does not get, as ExtractChangedRecordState writes it.",
  ),
  "drop.fields.from.key": pluginSetting(bool(false, low), "Whether these fields are omitted from the key too."),
  "drop.fields.keep.schema.compatible": pluginSetting(
    bool(true, low),
    "Whether only fields that may be missing are omitted.",
  ),
});

export { settings as stateSettings };

type DeleteSettings = Pick<
  typeof settings,
  "delete.tombstone.handling.mode" | "delete.handling.mode" | "drop.tombstones"
>;

const deletedName = "__deleted";
const deletedSchema = schemaOf("string", { isOptional: true });

/** What becomes of a delete, and whether the tombstone after it is kept. */
export function deletesOf(given: Pick<SettingsOf<DeleteSettings>, "get" | "givenTexts">): {
  readonly mode: string;
  readonly hasTombstones: boolean;
} {
  const names = new Set([...given.givenTexts()].map(([name]) => name));
  if (
    names.has("delete.tombstone.handling.mode") ||
    !(names.has("delete.handling.mode") || names.has("drop.tombstones"))
  ) {
    const mode = given.get("delete.tombstone.handling.mode").toLowerCase();
    // The modes `tombstone` and `delete-to-tombstone` make a tombstone of the delete itself, and need no second one.
    return { mode, hasTombstones: mode === "rewrite-with-tombstone" };
  }
  const mode = given.get("delete.handling.mode")?.toLowerCase() || "drop";
  if (!["drop", "none", "rewrite"].includes(mode))
    throw new Error(
      `delete.handling.mode is ${mode}; write drop, none or rewrite, or set delete.tombstone.handling.mode`,
    );
  return { mode: mode === "none" ? "tombstone" : mode, hasTombstones: !given.get("drop.tombstones") };
}

export const extractNewRecordState = debeziumTransform("ExtractNewRecordState", settings, (given) => {
  const { hasTombstones, mode } = deletesOf(given);
  const isRewritten = mode.startsWith("rewrite");
  const isNullReplaced = isRewritten && given.get("replace.null.with.default");
  const present = parseAddedFields(given.get("add.fields"), given.get("add.fields.prefix"));
  const older = parseAddedFields(
    given.get("add.source.fields").map((name) => `source.${name}:${name}`),
    "__",
  );
  const fields = [...present, ...older.filter(({ name }) => present.every((field) => field.name !== name))];
  const headers = [
    ...parseAddedFields(given.get("add.headers"), given.get("add.headers.prefix")),
    ...parseAddedFields(given.get("operation.header") ? ["op:debezium-operation"] : [], "__"),
  ];
  const ofTombstone = tombstoneHeaders(headers);
  const routeField = given.get("route.by.field");
  const dropHeader = given.get("drop.fields.header.name");
  const isCompatible = given.get("drop.fields.keep.schema.compatible");
  const planOf = perSchema((envelope) => {
    const row = rowSchemaOf(envelope);
    const added: Field[] = [
      ...(isRewritten ? [{ name: deletedName, schema: deletedSchema }] : []),
      ...fields.map((field) => addedSchema(envelope, field)),
    ];
    const schema: Schema = { ...row, isOptional: false, fields: [...row.fields!, ...added] };
    return { row, schema };
  });
  return (record) => {
    if (record.value === null && record.valueSchema === null)
      return hasTombstones ? { ...record, headers: [...record.headers, ...ofTombstone] } : null;
    const envelope = envelopeOf(record);
    if (envelope === null) return record;
    const { after, before, op } = envelope;
    const plan = planOf(record.valueSchema!);
    const withHeaders = {
      ...record,
      headers: [...record.headers, ...addedHeaders(headers, record.valueSchema!, envelope)],
    };
    const isDelete = op === "d";
    if (isDelete && mode === "drop") return null;
    const source = isDelete ? before : after;
    const routed = routeField === "" || source === null ? null : fieldOf(source, routeField);
    const topic = routed === null || routed === "" ? record.topic : String(routed);
    if (isDelete && !isRewritten) return { ...withHeaders, topic, value: null, valueSchema: plan.row };
    // The record says that a table was truncated. It contains no row, so it is dropped.
    if (source === null) return null;
    const value: Fields = { ...source };
    if (isNullReplaced)
      for (const { name, schema } of plan.row.fields!)
        setField(value, name, fieldOf(source, name) ?? schema.defaultValue ?? null);
    if (isRewritten) value[deletedName] = String(isDelete);
    for (const field of fields) setField(value, field.name, addedValue(envelope, field));
    const changed = { ...withHeaders, topic, value, valueSchema: plan.schema };
    return dropHeader === null
      ? changed
      : withoutFields(changed, dropHeader, { isCompatible, isKeyToo: given.get("drop.fields.from.key") });
  };
});

/** Leaves out the fields of the record whose names are listed in this header. */
function withoutFields<R extends ConnectRecord>(
  record: R,
  header: string,
  { isCompatible, isKeyToo }: { readonly isCompatible: boolean; readonly isKeyToo: boolean },
): R {
  const names = record.headers.findLast(({ name }) => name === header)?.value;
  if (!Array.isArray(names) || names.length === 0) return record;
  const shortened = (schema: Schema | null): Schema | null => {
    if (schema?.type !== "struct") return schema;
    const fields = schema.fields!.filter(
      ({ name, schema: own }) => !names.includes(name) || (isCompatible && !own.isOptional),
    );
    return { ...schema, fields };
  };
  const valueSchema = shortened(record.valueSchema);
  return isKeyToo ? { ...record, valueSchema, keySchema: shortened(record.keySchema) } : { ...record, valueSchema };
}
