// The transforms for headers: DropHeaders, InsertHeader and HeaderFrom.
import {
  distinctSome,
  high,
  list,
  nonNullString,
  oneOf,
  required,
  string,
  type Validator,
} from "@blumfeld/core/model/settings";
import type { Transform } from "../api/conversion.ts";
import type { Header } from "../api/record.ts";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { DataError } from "../data/data-error.ts";
import { type Fields, fieldOf, setField } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import { readText } from "../data/text/read-text.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, nullReplaced, nullRule, structLike, transform } from "./base.ts";

const dropSettings = definePluginSettings({
  headers: pluginSetting(list(required, high, distinctSome), "The headers to remove."),
});

export const dropHeaders = transform("DropHeaders", dropSettings, (given) => {
  const dropped = new Set(given.get("headers"));
  return (record) =>
    record.headers.some(({ name }) => dropped.has(name))
      ? { ...record, headers: record.headers.filter(({ name }) => !dropped.has(name)) }
      : record;
});

const insertSettings = definePluginSettings({
  header: pluginSetting(string(required, high, nonNullString), "The header to add."),
  "value.literal": pluginSetting(
    string(required, high, nonNullString),
    "Its value. The type is guessed as for other headers: `5` is a number, `true` a boolean.",
  ),
});

export const insertHeader = transform("InsertHeader", insertSettings, (given) => {
  const header: Header = { name: given.get("header"), ...readText(given.get("value.literal")) };
  return (record) => ({ ...record, headers: [...record.headers, header] });
});

const some: Validator = {
  text: "non-empty list",
  meaning: "at least one entry",
  check: (value) =>
    (value as readonly string[]).length === 0 ? { complaint: "is an empty list", nextStep: "name at least one" } : null,
};

const fromSettings = definePluginSettings({
  fields: pluginSetting(list(required, high, some), "The fields whose values become headers."),
  headers: pluginSetting(list(required, high, some), "The names of these headers, in the same order."),
  operation: pluginSetting(
    string(required, high, oneOf("move", "copy")),
    "`move` also removes the fields, `copy` leaves them.",
  ),
  "replace.null.with.default": nullReplaced,
});

const purpose = "making headers of fields";

function headerFromPart(part: "key" | "value"): Transform {
  const name = part === "key" ? "HeaderFrom$Key" : "HeaderFrom$Value";
  return transform(name, fromSettings, (given) => {
    const names = given.get("fields");
    const headerNames = given.get("headers");
    if (names.length !== headerNames.length)
      throw new Error(
        `fields has ${names.length} entries and headers ${headerNames.length}; name a header for each field`,
      );
    const isMove = given.get("operation") === "move";
    const replacesNulls = nullRule(given);
    const planOf = perSchema((schema) => {
      const fields = fieldsOfSchema(schema, purpose);
      const rest = isMove ? fields.filter((field) => !names.includes(field.name)) : fields;
      return {
        schema: isMove ? structLike(schema, rest) : schema,
        rest: rest.map((field) => ({ name: field.name, copy: fieldCopier(field, replacesNulls(schema)) })),
        sources: names.map((each, index) => {
          const field = fields.find((candidate) => candidate.name === each);
          if (field === undefined)
            throw new DataError(`there is no field ${each} for the header ${headerNames[index]}`);
          return { name: headerNames[index]!, schema: field.schema, copy: fieldCopier(field, replacesNulls(schema)) };
        }),
      };
    });
    return (record) => {
      const schema = part === "key" ? record.keySchema : record.valueSchema;
      const fields = fieldsIn({ schema, value: part === "key" ? record.key : record.value }, purpose);
      const plan = schema === null ? null : planOf(schema);
      const added: readonly Header[] =
        plan === null
          ? names.map((each, index) => ({ name: headerNames[index]!, schema: null, value: fieldOf(fields, each) }))
          : plan.sources.map(({ copy, ...header }) => ({ ...header, value: copy(fields) }));
      const headers = [...record.headers, ...added];
      if (!isMove) return { ...record, headers };
      const rest: Fields = {};
      if (plan === null) {
        for (const [each, value] of Object.entries(fields)) if (!names.includes(each)) setField(rest, each, value);
      } else for (const { copy, name: each } of plan.rest) setField(rest, each, copy(fields));
      const newSchema = plan?.schema ?? null;
      return part === "key"
        ? { ...record, keySchema: newSchema, key: rest, headers }
        : { ...record, valueSchema: newSchema, value: rest, headers };
    };
  });
}

export const headerFrom: readonly Transform[] = [headerFromPart("key"), headerFromPart("value")];
