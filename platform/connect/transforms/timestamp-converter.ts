// TimestampConverter: changes times between text, Unix time and Connect's Date, Time and Timestamp.

import { dateFormatter, dateParser, dayMs } from "@blumfeld/core/java";
import { high, low, medium, oneOf, required, string } from "@blumfeld/core/model/settings";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { isLogical } from "../data/check-value.ts";
import { DataError, typeOfValue } from "../data/data-error.ts";
import { type Fields, fieldOf, setField } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import { date, logicalNames, type Schema, schemaOf, time, timestamp } from "../data/schema.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, forKeyAndValue, nullReplaced, nullRule } from "./base.ts";

const settings = definePluginSettings({
  field: pluginSetting(string("", high), "The field with the time. Empty: the whole key or value."),
  "target.type": pluginSetting(
    string(required, high, oneOf("string", "unix", "Date", "Time", "Timestamp")),
    "What the time becomes: a string, a number, or one of Connect's types.",
  ),
  format: pluginSetting(
    string("", medium),
    "The format of strings, as a pattern of Java's SimpleDateFormat such as `yyyy-MM-dd HH:mm:ss`. The time is in UTC.",
  ),
  "unix.precision": pluginSetting(
    string("milliseconds", low, oneOf("nanoseconds", "microseconds", "milliseconds", "seconds")),
    "The unit of numbers.",
  ),
  "replace.null.with.default": nullReplaced,
});

type TargetType = "string" | "unix" | "Date" | "Time" | "Timestamp";
const targetSchemas: Readonly<Record<TargetType, Schema>> = {
  string: schemaOf("string"),
  unix: schemaOf("int64"),
  Date: date(),
  Time: time(),
  Timestamp: timestamp(),
};

const purpose = "converting a time in a field";

export const timestampConverter = forKeyAndValue("TimestampConverter", settings, (given) => {
  const name = given.get("field");
  const target = given.get("target.type") as TargetType;
  const convert = converter(target, given.get("format"), given.get("unix.precision") as Precision);
  const replacesNulls = nullRule(given);
  const schemaAs = ({ isOptional }: Schema): Schema => ({ ...targetSchemas[target], isOptional });
  if (name === "") {
    const planOf = perSchema((schema) => ({ schema: schemaAs(schema), form: formOfSchema(schema) }));
    return ({ schema, value }) => {
      if (schema === null) return value === null ? null : { schema, value: convert(value, formOfValue(value)) };
      const plan = planOf(schema);
      return { schema: plan.schema, value: value === null ? null : convert(value, plan.form) };
    };
  }
  const changedSchema = perSchema((schema) => {
    const fields = fieldsOfSchema(schema, purpose);
    const changed = fields.map((field) => (field.name === name ? { name, schema: schemaAs(field.schema) } : field));
    return { ...schema, fields: changed };
  });
  const planOf = perSchema((schema) => {
    const fields = fieldsOfSchema(schema, purpose);
    const copiers = fields.map((field) => {
      const read = fieldCopier(field, replacesNulls(schema));
      if (field.name !== name) return { name: field.name, copy: read };
      const form = formOfSchema(field.schema);
      const copy = (struct: Readonly<Fields>): unknown => {
        const value = read(struct);
        return value === null ? null : convert(value, form);
      };
      return { name, copy };
    });
    return { schema: changedSchema(schema), copiers };
  });
  return (data) => {
    const { schema, value } = data;
    if (value === null) return schema === null ? null : { schema: changedSchema(schema), value };
    const given = fieldsIn(data, purpose);
    if (schema === null) {
      const fields: Fields = { ...given };
      const found = fieldOf(given, name);
      setField(fields, name, found === null ? null : convert(found, formOfValue(found)));
      return { schema, value: fields };
    }
    const plan = planOf(schema);
    const fields: Fields = {};
    for (const each of plan.copiers) setField(fields, each.name, each.copy(given));
    return { schema: plan.schema, value: fields };
  };
});

/** How a time is given: as text, as a number, or as a Date. */
type Form = "string" | "unix" | "date";

function formOfSchema(schema: Schema): Form {
  if (isLogical(schema) && schema.name !== logicalNames.decimal) return "date";
  if (schema.type === "string") return "string";
  if (schema.type === "int64") return "unix";
  throw new DataError(
    `a schema of type ${schema.type} is none for times; use a string, an int64, a Date, Time or Timestamp`,
  );
}

function formOfValue(value: unknown): Form {
  if (value instanceof Date) return "date";
  if (typeof value === "string") return "string";
  if (typeof value === "bigint") return "unix";
  throw new DataError(`${typeOfValue(value)} is not a valid time`);
}

type Precision = "nanoseconds" | "microseconds" | "milliseconds" | "seconds";

function converter(target: TargetType, pattern: string, precision: Precision): (value: unknown, form: Form) => unknown {
  if (pattern === "" && target === "string")
    throw new Error("target.type=string needs the setting format; set it to a pattern such as yyyy-MM-dd HH:mm:ss");
  const format = dateFormatter(pattern);
  const parse = dateParser(pattern, new Date().getUTCFullYear());
  const toMs = (value: unknown, form: Form): number => {
    if (form === "date") return (value as Date).getTime();
    if (form === "unix") return msOfUnix(value as bigint, precision);
    if (pattern === "")
      throw new DataError("the time is a string, and the setting format is missing, which says how to read it");
    const ms = parse(value as string);
    if (ms !== null) return ms;
    throw new DataError(
      `the string ${JSON.stringify((value as string).slice(0, 80))} does not fit the format ${pattern}`,
    );
  };
  return (value, form) => {
    const ms = toMs(value, form);
    switch (target) {
      case "string":
        return format(ms);
      case "unix":
        return unixOfMs(ms, precision);
      case "Date":
        return new Date(Math.floor(ms / dayMs) * dayMs);
      case "Time":
        return new Date(ms - Math.floor(ms / dayMs) * dayMs);
      default:
        return new Date(ms);
    }
  };
}

/** Converts a Unix time of this precision to milliseconds. As in Java, a fraction of a millisecond is cut off, so the time is rounded towards 1970. */
function msOfUnix(value: bigint, precision: Precision): number {
  if (precision === "seconds") return Number(value) * 1000;
  const perMs = { nanoseconds: 1_000_000n, microseconds: 1000n, milliseconds: 1n }[precision];
  return Number(value / perMs);
}

function unixOfMs(ms: number, precision: Precision): bigint {
  if (precision === "seconds") return BigInt(Math.trunc(ms / 1000));
  return BigInt(ms) * { nanoseconds: 1_000_000n, microseconds: 1000n, milliseconds: 1n }[precision];
}
