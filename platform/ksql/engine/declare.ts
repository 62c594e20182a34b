// CREATE STREAM and CREATE TABLE on a topic, and ALTER.

import { dateFormatter, dateTimeFormatter } from "@blumfeld/core/java";
import { type Column, columnText, isSystemColumn, keyColumns, schemaText } from "../base/columns.ts";
import { errorText, refusal } from "../base/errors.ts";
import { arrayType, bytesType, isSameType, quotedName, stringType, structType, typeText } from "../base/types.ts";
import { sourceNamed } from "../catalog/catalog.ts";
import { storedSource } from "../catalog/command.ts";
import { type Source, sourceTitle, type TimestampColumn } from "../catalog/source.ts";
import { repeatedIn, resolveType } from "../catalog/types.ts";
import { type Format, inferFields, usesRegistry } from "../formats/index.ts";
import type { ColumnNode, SourceType, StatementOf } from "../syntax/statements.ts";
import type { Change, StatementEnvironment } from "./change.ts";
import { completeFormats, defaultFormat, formatWith, namedFormat } from "./chosen-formats.ts";
import { sourceOptions, WithOptions } from "./options.ts";
import { checkNoRebuildInProgress } from "./rebuild.ts";
import { checkReplaces, replacedBy } from "./replace.ts";
import { partColumns, schemasToRegister, topicToCreate } from "./topics.ts";
import { isRepeatedCreation, isSameSource, keptProperties, mayBeRepeated, noChange } from "./unchanged.ts";

export const commandId = (type: SourceType, name: string, action: string): string =>
  `${type.toLowerCase()}/${quotedName(name)}/${action}`;

export const typeTitle = (type: SourceType): string => (type === "STREAM" ? "Stream" : "Table");

/**
 * Prepares CREATE STREAM or CREATE TABLE without a query. Returns the command to store, and the topic and the schemas
 * to create. There is no command if IF NOT EXISTS applies, or if the statement only repeats the present definition. A
 * CREATE SOURCE TABLE (`isSource`) also gets a query, which keeps its rows in a store for pull queries.
 */
export async function prepareCreateSource(
  statement: StatementOf<"createSource">,
  environment: StatementEnvironment,
): Promise<Change> {
  const { isSource, name, text, type } = statement;
  const { defaults, draft, properties, queryNumber, settings } = environment;
  const id = commandId(type, name, "create");
  const options = new WithOptions(statement.options, sourceOptions);
  if (await isRepeatedCreation(statement, environment))
    return noChange(id, name, environment.catalog.definingQueryOf(name));
  // This is the source that OR REPLACE redefines, null if the name is free, or "nothing" if IF NOT EXISTS applies.
  const replaced = replacedBy(statement, environment);
  if (replaced === "nothing") return { id, command: null, message: `${name} exists already.`, effects: {} };
  const topic = options.string("KAFKA_TOPIC");
  if (topic === undefined) throw refusal(`${name} needs a topic. Add KAFKA_TOPIC = '…' to WITH.`, statement.at);
  const declared = declaredColumns(statement.columns, environment);
  const formatAndColumnsOf = (part: "key" | "value") => {
    const format = formatWith(namedFormat(options, part) ?? defaultFormat(settings, part), part, options);
    return withInferredColumns(part, format, partColumns(declared, part), topic, options, environment);
  };
  const key = await formatAndColumnsOf("key");
  const value = await formatAndColumnsOf("value");
  const headers = declared.filter(({ part }) => part === "headers");
  const columns = key.isInferred || value.isInferred ? [...headers, ...key.columns, ...value.columns] : declared;
  const window = options.window();
  checkColumns(statement, columns, window !== null);
  if (isSource && type === "TABLE" && window !== null)
    throw options.invalid("WINDOW_TYPE", "A SOURCE TABLE cannot have windows. Remove SOURCE.");
  const formats = completeFormats({ key: key.format, value: value.format }, name, columns, options, settings);
  const timestamp = timestampOf(options, columns);
  const isDerived = replaced?.isDerived ?? false;
  const source: Source = {
    name,
    type,
    columns,
    topic,
    formats,
    window,
    timestamp,
    isSource,
    isDerived,
    statement: text,
  };
  if (replaced !== null) checkRedefines(source, replaced, environment);
  const effects = {
    createTopic: await topicToCreate(source, options, null, draft),
    register: await schemasToRegister(source, draft),
  };
  const isRepeated = replaced !== null && isSameSource(source, replaced) && mayBeRepeated(name, environment);
  if (isRepeated && effects.createTopic === undefined && effects.register.length === 0) return noChange(id, name);
  const sourceTableQuery = {
    id: queryIdOf("CST", name, queryNumber),
    sources: [name],
    sink: null,
    partitions: {},
    properties: keptProperties(properties),
    defaults,
  };
  const query = isSource && type === "TABLE" ? sourceTableQuery : undefined;
  return {
    id,
    command: { statement: text, source: storedSource(source), query },
    message: `${typeTitle(type)} created`,
    effects,
  };
}

/**
 * Throws an SqlError unless CREATE OR REPLACE may give a source this definition. Normally the new one must be
 * compatible with the old (`checkReplaces`). But if the settings allow rebuilding queries from their input, a source
 * that no query writes to may change freely: its readers keep the old definition until they are rebuilt.
 */
function checkRedefines(source: Source, old: Source, environment: StatementEnvironment): void {
  const { catalog, settings } = environment;
  checkNoRebuildInProgress([source.name], environment);
  const mayChangeFreely = source.type === old.type && !old.isDerived && catalog.writersOf(source.name).length === 0;
  if (!mayChangeFreely || settings.get("blumfeld.ksql.rebuild") === "never") checkReplaces(source, old);
}

/**
 * Returns an id such as `CTAS_TOTALS_7`. It is a part of the names of the query's topics, so it has only the characters
 * that those allow.
 */
export const queryIdOf = (prefix: string, name: string, number: number): string =>
  `${prefix}_${name
    .toUpperCase()
    .replace(/[^\w.-]/g, "_")
    .slice(0, 100)}_${number}`;

const headersType = arrayType(
  structType([
    { name: "KEY", type: stringType },
    { name: "VALUE", type: bytesType },
  ]),
);

/**
 * Resolves the types of a statement's columns, and checks its header columns: their types, and that none overlap. A
 * column with a `header` has the value of that one header, and one without it has all headers.
 */
export function declaredColumns(
  nodes: readonly ColumnNode[],
  { catalog }: Pick<StatementEnvironment, "catalog">,
): Column[] {
  return nodes.map(({ at, header, name, part, type: node }, index) => {
    const column = { name, part, header, type: resolveType(node, catalog.types) };
    if (part !== "headers") return column;
    const wanted = header === undefined ? headersType : bytesType;
    if (!isSameType(column.type, wanted))
      throw refusal(`${columnText(column)} must have the type ${typeText(wanted)}.`, at);
    // Two header columns overlap if either has all headers, or if both name the same one.
    const overlaps = (other: ColumnNode) =>
      other.part === "headers" && (header === undefined || other.header === undefined || other.header === header);
    const other = nodes.slice(0, index).find(overlaps);
    if (other !== undefined)
      throw refusal(`The columns ${other.name} and ${name} have the same header. Remove one of them.`, at);
    return column;
  });
}

/**
 * Takes the columns of the key or the value from the registry if the statement lists none. If an earlier statement of
 * the same request has yet to register the schema, its `planned` columns are used.
 */
async function withInferredColumns(
  part: "key" | "value",
  format: Format,
  columns: readonly Column[],
  topic: string,
  options: WithOptions,
  { draft }: StatementEnvironment,
) {
  if (format.schemaId !== undefined && columns.length > 0)
    throw options.invalid(
      `${part.toUpperCase()}_SCHEMA_ID`,
      `The ${part} columns come from that schema. Remove them from the list.`,
    );
  if (columns.length > 0 || !usesRegistry(format.name)) return { format, columns, isInferred: false };
  const planned = format.schemaId === undefined ? draft.plannedFields(`${topic}-${part}`) : undefined;
  const wrapsSingle = part === "value" ? options.boolean("WRAP_SINGLE_VALUE") : undefined;
  const inferred =
    planned === undefined
      ? await inferFields({ ...format, wrapsSingle }, part, topic, draft.cluster.registry)
      : { format, fields: plannedAsInferred(planned, part, format) };
  return {
    format: inferred.format,
    columns: inferred.fields.map(({ name, type }): Column => ({ name, type, part })),
    isInferred: true,
  };
}

/**
 * Predicts the columns that will be inferred from a schema that an earlier statement of the same request has yet to
 * register. `fields` are the columns from which that schema is made. A value, or a Protobuf key, gives a column for
 * each field. Any other key gives the one column ROWKEY, which is a STRUCT if there are several fields.
 */
function plannedAsInferred(fields: readonly Pick<Column, "name" | "type">[], part: "key" | "value", format: Format) {
  if (part === "value" || format.name === "PROTOBUF")
    return fields.map(({ name, type }) => ({ name: name.toUpperCase(), type }));
  return [{ name: "ROWKEY", type: fields.length === 1 ? fields[0]!.type : structType(fields) }];
}

/** Refuses a source that has no columns, a name twice, the name of a system column, or no key where it needs one. */
function checkColumns(
  { at, name, type }: Pick<StatementOf<"alter">, "at" | "name" | "type">,
  columns: readonly Column[],
  isWindowed: boolean,
): void {
  if (columns.length === 0)
    throw refusal(
      `${name} has no columns. List them in brackets, or use a format whose schema is in the registry.`,
      at,
    );
  const twice = repeatedIn(columns.map((column) => column.name));
  if (twice !== undefined) throw refusal(`${name} has two columns named ${twice}. Rename one of them.`, at);
  const system = columns.find((column) => isSystemColumn(column.name));
  if (system !== undefined) throw refusal(`${system.name} is the name of a system column. Choose another name.`, at);
  if (keyColumns(columns).length > 0) return;
  if (type === "TABLE") throw refusal(`The table ${name} needs a key. Mark a column as PRIMARY KEY.`, at);
  if (isWindowed) throw refusal(`The window is a part of the key, and ${name} has none. Mark a column as KEY.`, at);
}

/**
 * Reads TIMESTAMP and TIMESTAMP_FORMAT of WITH. With `isChecked`, it throws an SqlError unless the column exists and
 * can be read as a time.
 */
export function timestampOf(
  options: WithOptions,
  columns: readonly Column[],
  isChecked = true,
): TimestampColumn | null {
  const [written, format = null] = [options.string("TIMESTAMP"), options.string("TIMESTAMP_FORMAT")];
  if (written === undefined && format !== null)
    throw options.invalid("TIMESTAMP_FORMAT", "Name its column with TIMESTAMP.");
  if (written === undefined) return null;
  const name = /^`.*`$|^".*"$/.test(written) ? written.slice(1, -1) : written.trim().toUpperCase();
  if (!isChecked) return { column: name, format };
  const column = columns.find((each) => each.name === name && each.part !== "headers");
  if (column === undefined) throw options.invalid("TIMESTAMP", `There is no such column in ${schemaText(columns)}.`);
  const { kind } = column.type;
  const isTimeType = format === null ? kind === "BIGINT" || kind === "TIMESTAMP" : kind === "VARCHAR";
  if (!isTimeType) {
    const rule = "It must be a BIGINT or a TIMESTAMP, or else a STRING with a TIMESTAMP_FORMAT";
    throw options.invalid("TIMESTAMP", `This column is ${typeText(column.type)}. ${rule}.`);
  }
  if (format !== null) checkPattern(format, options);
  return { column: name, format };
}

function checkPattern(pattern: string, options: WithOptions): void {
  try {
    dateFormatter(pattern, dateTimeFormatter);
  } catch (error) {
    throw options.invalid("TIMESTAMP_FORMAT", `This is not a valid pattern: ${errorText(error)}.`);
  }
}

/** Prepares ALTER STREAM or ALTER TABLE, which adds value columns at the end. */
export async function prepareAlter(
  statement: StatementOf<"alter">,
  environment: StatementEnvironment,
): Promise<Change> {
  const { at, name, text, type } = statement;
  const old = sourceNamed(environment.catalog, name, at);
  if (old.type !== type) throw refusal(`${name} is a ${old.type.toLowerCase()}. Write ALTER ${old.type}.`, at);
  if (old.isSource)
    throw refusal(`${name} was created with SOURCE, so it cannot be altered. Drop it, and create it again.`, at);
  if (old.isDerived)
    throw refusal(`The columns of ${sourceTitle(old)} come from its query. Use CREATE OR REPLACE.`, at);
  const columns = [...old.columns, ...declaredColumns(statement.columns, environment)];
  checkColumns(statement, columns, false);
  if (old.formats.value.wrapsSingle === false || old.formats.value.schemaId !== undefined)
    throw refusal(
      `WRAP_SINGLE_VALUE or VALUE_SCHEMA_ID fixes the columns of ${name}. Drop it, and create it again.`,
      at,
    );
  const { value } = completeFormats(old.formats, name, columns, new WithOptions(new Map(), []), environment.settings);
  const source = storedSource({ ...old, columns, formats: { ...old.formats, value } });
  return {
    id: commandId(type, name, "alter"),
    command: { statement: text, source },
    message: `${typeTitle(type)} ${name} altered.`,
    effects: {},
  };
}
