// InsertField: adds the record's topic, partition, offset or timestamp, or a text, as fields.
import { medium, string } from "@blumfeld/core/model/settings";
import type { ConnectRecord, SinkRecord } from "../api/record.ts";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { type Fields, setField } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import { type Schema, schemaOf, timestamp } from "../data/schema.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, forKeyAndValue, nullReplaced, nullRule, structLike } from "./base.ts";

const suffixes = "With `!` after it the field must not be null; with `?`, or without, it may be.";
const name = (what: string) => pluginSetting(string(null, medium), `The field for ${what}. ${suffixes}`);

const settings = definePluginSettings({
  "topic.field": name("the topic"),
  "partition.field": name("the partition"),
  "offset.field": name("the offset, which only sinks have"),
  "timestamp.field": name("the timestamp"),
  "static.field": name("the value of `static.value`"),
  "static.value": pluginSetting(string(null, medium), "The string for `static.field`."),
  "replace.null.with.default": nullReplaced,
});

interface Insertion {
  readonly name: string;
  readonly schema: Schema;
  /** The functions that compute the inserted value from a record: `value` if the data has a schema, `plainValue` if it has none. */
  readonly value: (record: ConnectRecord) => unknown;
  readonly plainValue: (record: ConnectRecord) => unknown;
}

const offsetOf = (record: ConnectRecord): bigint | null => {
  const { offset } = record as Partial<SinkRecord>;
  return offset === undefined ? null : BigInt(offset);
};
const whole = (value: number | null): bigint | null => (value === null ? null : BigInt(value));

const purpose = "inserting fields";

export const insertField = forKeyAndValue("InsertField", settings, (given) => {
  const text = given.get("static.value");
  if (given.get("static.field") !== null && text === null) throw new Error("static.field needs static.value; set it");
  const insertions = [
    insertion(given.get("topic.field"), schemaOf("string"), ({ topic }) => topic),
    insertion(
      given.get("partition.field"),
      schemaOf("int32"),
      ({ partition }) => partition,
      (record) => whole(record.partition),
    ),
    insertion(given.get("offset.field"), schemaOf("int64"), offsetOf),
    insertion(
      given.get("timestamp.field"),
      timestamp(),
      ({ timestamp: ms }) => (ms === null ? null : new Date(ms)),
      (record) => whole(record.timestamp),
    ),
    insertion(given.get("static.field"), schemaOf("string"), () => text),
  ].filter((each) => each !== null);
  if (insertions.length === 0)
    throw new Error(
      "there is nothing to insert; set topic.field, partition.field, offset.field, timestamp.field or static.field",
    );
  const replacesNulls = nullRule(given);
  const planOf = perSchema((schema) => {
    const fields = fieldsOfSchema(schema, purpose);
    return {
      schema: structLike(schema, [...fields, ...insertions]),
      fields: fields.map((field) => ({ name: field.name, copy: fieldCopier(field, replacesNulls(schema)) })),
    };
  });
  return (data, record) => {
    const { schema, value } = data;
    if (value === null) return null;
    const given = fieldsIn(data, purpose);
    if (schema === null) {
      const fields: Fields = { ...given };
      for (const each of insertions) {
        const inserted = each.plainValue(record);
        if (inserted !== null) setField(fields, each.name, inserted);
      }
      return { schema, value: fields };
    }
    const plan = planOf(schema);
    const fields: Fields = {};
    for (const each of plan.fields) setField(fields, each.name, each.copy(given));
    for (const each of insertions) setField(fields, each.name, each.value(record));
    return { schema: plan.schema, value: fields };
  };
});

function insertion(
  given: string | null,
  schema: Schema,
  value: (record: ConnectRecord) => unknown,
  plainValue = value,
): Insertion | null {
  if (given === null) return null;
  const isOptional = !given.endsWith("!");
  return { name: given.replace(/[!?]$/, ""), schema: { ...schema, isOptional }, value, plainValue };
}
