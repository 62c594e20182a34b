// Chooses the formats of a stream or a table, from WITH, the settings, and the source of its query.
import { type Column, keyColumns, valueColumns } from "../base/columns.ts";
import { refusal } from "../base/errors.ts";
import type { QuerySettings } from "../base/query-settings.ts";
import {
  checkFormat,
  type Format,
  type FormatName,
  type Formats,
  formatNames,
  usesRegistry,
  wrappings,
} from "../formats/index.ts";
import { checkNoMap } from "../plan/analysis/keys.ts";
import { withKeyWrapping } from "../plan/steps/serdes.ts";
import type { WithOptions } from "./options.ts";

type Part = keyof Formats;

/** The format that WITH names for the key or the value. */
export function namedFormat(options: WithOptions, part: Part): FormatName | undefined {
  const own = `${part.toUpperCase()}_FORMAT`;
  if (options.string(own) !== undefined && options.string("FORMAT") !== undefined)
    throw refusal(
      `FORMAT sets both formats, so ${own} cannot stand beside it. Write KEY_FORMAT and VALUE_FORMAT.`,
      options.at(own),
    );
  return options.oneOf(own, formatNames) ?? options.oneOf("FORMAT", formatNames);
}

/** Returns the format that the settings give a key or a value for which WITH names none. Refuses if they give none. */
export function defaultFormat(settings: QuerySettings, part: Part): FormatName {
  const setting = `ksql.persistence.default.format.${part}` as const;
  const name = settings.get(setting)?.toUpperCase() as FormatName | undefined;
  if (name !== undefined && formatNames.includes(name)) return name;
  if (name !== undefined) throw refusal(`${setting} is ${name}. It must be one of ${formatNames.join(", ")}.`);
  throw refusal(
    `The ${part} format is missing. Add ${part.toUpperCase()}_FORMAT = 'JSON' or another to WITH, or set ${setting}.`,
  );
}

/**
 * Reads a format's options from WITH, and refuses those that do not apply to it. If `inherited`, the format of a
 * query's source, is the same, its delimiter and Protobuf options are the defaults.
 */
export function formatWith(
  name: FormatName,
  part: Part,
  options: WithOptions,
  inherited: Format | null = null,
): Format {
  /** Returns the full name of an option for this part. Refuses the option if it is given but does not apply. */
  const checkedOptionName = (suffix: string, applies: boolean): string => {
    const full = `${part.toUpperCase()}_${suffix}`;
    if (!applies && options.string(full) !== undefined)
      throw refusal(`${full} means nothing for the format ${name}. Remove it.`, options.at(full));
    return full;
  };
  const isProtobuf = name === "PROTOBUF" || name === "PROTOBUF_NOSR";
  const defaults = inherited?.name === name ? inherited : null;
  const nameOptions = [
    checkedOptionName("SCHEMA_FULL_NAME", name === "AVRO" || isProtobuf),
    checkedOptionName("AVRO_SCHEMA_FULL_NAME", name === "AVRO"),
  ];
  const [nameOption, ...duplicates] = nameOptions.filter((each) => options.string(each) !== undefined);
  if (duplicates.length > 0)
    throw refusal(`${duplicates[0]} is the old name of ${nameOption}. Remove it.`, options.at(duplicates[0]!));
  const schemaFullName = nameOption === undefined ? undefined : options.string(nameOption)!.trim();
  if (schemaFullName === "") throw options.invalid(nameOption!, "It must be a name, such as 'com.example.Order'.");
  const nullableRepresentation = options.oneOf(checkedOptionName("PROTOBUF_NULLABLE_REPRESENTATION", isProtobuf), [
    "OPTIONAL",
    "WRAPPER",
  ]);
  return {
    name,
    delimiter: delimiterOf(options, checkedOptionName("DELIMITER", name === "DELIMITED")) ?? defaults?.delimiter,
    schemaId: options.integer(checkedOptionName("SCHEMA_ID", usesRegistry(name)), 0, 2 ** 31 - 1),
    schemaFullName: schemaFullName ?? (isProtobuf ? defaults?.schemaFullName : undefined),
    nullableRepresentation: nullableRepresentation ?? defaults?.nullableRepresentation,
  };
}

function delimiterOf(options: WithOptions, option: string): string | undefined {
  const value = options.string(option);
  if (value === "SPACE" || value === "TAB") return value === "SPACE" ? " " : "\t";
  if (value === undefined || /^[^\s"]$/.test(value)) return value;
  throw options.invalid(option, "It must be one character other than a blank or a double quote, or SPACE or TAB.");
}

/**
 * Completes a source's key and value formats with what depends on its name and columns: the name of an Avro key's
 * schema, and whether a single column is wrapped in a record. Refuses formats that cannot hold the columns.
 */
export function completeFormats(
  chosen: Formats,
  name: string,
  columns: readonly Column[],
  options: WithOptions,
  settings: QuerySettings,
): Formats {
  const keys = keyColumns(columns);
  const values = valueColumns(columns);
  for (const key of keys) checkNoMap(key.type, key.name, null);
  const schemaFullName = chosen.key.schemaFullName ?? (chosen.key.name === "AVRO" ? avroKeyName(name) : undefined);
  const key = withKeyWrapping({ ...chosen.key, schemaFullName }, keys.length);
  const value = { ...chosen.value, wrapsSingle: valueWrapping(chosen.value.name, values.length, options, settings) };
  checkFormat(key, "key", keys);
  checkFormat(value, "value", values);
  return { key, value };
}

/** Returns the name that ksqlDB gives the Avro schema of a key: `MY_ORDERS` has `….MyOrdersKey`. */
function avroKeyName(sourceName: string): string {
  const words = sourceName.toLowerCase().split("_");
  const camelCase = words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join("");
  return `io.confluent.ksql.avro_schemas.${camelCase}Key`;
}

/**
 * Decides whether a single value column is wrapped in a record: by WRAP_SINGLE_VALUE, or else by the setting, if the
 * format allows what that says. Undefined leaves it to the format.
 */
export function valueWrapping(
  format: FormatName,
  columnCount: number,
  options: WithOptions,
  settings: QuerySettings,
): boolean | undefined {
  const allows = (wraps: boolean) => wrappings(format)[wraps ? "wrapped" : "bare"];
  const wraps = options.boolean("WRAP_SINGLE_VALUE");
  if (wraps !== undefined && !allows(wraps))
    throw options.invalid("WRAP_SINGLE_VALUE", `The format ${format} does not allow that. Remove the option.`);
  if (wraps !== undefined && columnCount !== 1)
    throw options.invalid(
      "WRAP_SINGLE_VALUE",
      `It is for a single value column, and there are ${columnCount}. Remove it.`,
    );
  // The setting counts only for a single column, and only if WITH does not say.
  const preferred = settings.get("ksql.persistence.wrap.single.values")?.toLowerCase();
  if (wraps !== undefined || preferred === undefined || columnCount !== 1) return wraps;
  if (preferred !== "true" && preferred !== "false")
    throw refusal(`ksql.persistence.wrap.single.values is ${preferred}. It must be true or false.`);
  return allows(preferred === "true") ? preferred === "true" : undefined;
}
