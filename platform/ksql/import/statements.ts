// Prepares the statement of an old command with our planner, and checks that it means what it has meant in ksqlDB.
import { schemaText } from "../base/columns.ts";
import { refusal, SqlError } from "../base/errors.ts";
import { quotedName } from "../base/types.ts";
import { sourceOf } from "../catalog/command.ts";
import type { Source } from "../catalog/source.ts";
import { type Change, isChange, prepareChange, type StatementEnvironment } from "../engine/index.ts";
import { parseStatement } from "../syntax/parse.ts";
import type { Statement } from "../syntax/statements.ts";
import type { ActiveCommand } from "./active-commands.ts";
import { isCreation, type OldFormat, type OldSource } from "./old-commands.ts";

/**
 * Turns a command from ksqlDB's command topic into a `Change`, which is what our server stores and does for a
 * statement. A command has the statement's text and, in `ddl`, ksqlDB's own description of the stream or table that it
 * creates. Rejects with an SqlError if our planner refuses the statement, if its topic is missing, or if the resulting
 * source differs from that description.
 */
export async function changeOf(old: ActiveCommand, environment: StatementEnvironment): Promise<Change> {
  const { ddl, hadQuery, query, statement } = old;
  const prepare = async (text: string) => {
    // ksqlDB has added options such as PARTITIONS to the stored text. They may be out of date, so they are removed.
    const parsed = withoutDerivedOptions(parseStatement(text));
    if (!isChange(parsed)) throw refusal("This is not a statement that changes streams, tables or types.");
    const change = await prepareChange(parsed, environment);
    const missing = change.effects.createTopic?.name;
    if (missing !== undefined) throw refusal(`The topic ${missing} does not exist.`);
    const source = change.command?.source;
    if (isCreation(ddl) && source !== undefined) checkSame(sourceOf(source), ddl);
    return change;
  };
  // A statement that creates no source, or whose query still writes to its sink, is taken as it is written.
  if (!isCreation(ddl) || query?.sink) return prepare(statement);
  // This is a plain CREATE without a query, generated from ksqlDB's description of the source.
  const declaration = declarationOf(ddl, environment.catalog.sources.has(ddl.sourceName));
  // The query of this CREATE … AS SELECT has ended since, so only its stream or table is declared.
  if (hadQuery) return prepare(declaration);
  // The written text comes first. The generated one helps where an old ksqlDB had other options or other defaults.
  return prepare(statement).catch((error: unknown) => {
    if (!(error instanceof SqlError)) throw error;
    return prepare(declaration);
  });
}

/**
 * Removes what ksqlDB has added to a statement when it stored it: the topic's settings, which may have changed since,
 * and the columns that come from a schema id.
 */
function withoutDerivedOptions(statement: Statement): Statement {
  if (statement.kind !== "createSource" && statement.kind !== "createAs") return statement;
  const topicOptions = ["PARTITIONS", "REPLICAS", "RETENTION_MS", "CLEANUP_POLICY"];
  const options = new Map([...statement.options].map(([name, option]) => [name.toUpperCase(), option]));
  for (const name of topicOptions) options.delete(name);
  if (statement.kind === "createAs") return { ...statement, options };
  const columns = statement.columns.filter(({ part }) => !options.has(`${part.toUpperCase()}_SCHEMA_ID`));
  return { ...statement, options, columns };
}

const columnName = (written: string): string => written.replace(/^`(.*)`$/, "$1");
const sizeMsOf = ({ windowInfo }: OldSource): number | null =>
  windowInfo?.size ? Math.round(windowInfo.size * 1000) : null;

/** Refuses a source that we would define differently from ksqlDB. */
function checkSame({ columns, formats, name, timestamp, topic, window }: Source, old: OldSource): void {
  const aspects = {
    schema: [schemaText(columns), old.schema],
    topic: [topic, old.topicName],
    "key format": [formats.key.name, old.formats.keyFormat.format],
    "value format": [formats.value.name, old.formats.valueFormat.format],
    window: [window?.type, old.windowInfo?.type],
    "timestamp column": [timestamp?.column, old.timestampColumn ? columnName(old.timestampColumn.column) : undefined],
  };
  for (const [aspect, [ours = "none", theirs = "none"]] of Object.entries(aspects))
    if (ours !== theirs) throw refusal(`The ${aspect} of ${name} would be ${ours}. In ksqlDB it is ${theirs}.`);
}

function formatOptions(part: "KEY" | "VALUE", { format, properties = {} }: OldFormat) {
  const delimiter = { " ": "SPACE", "\t": "TAB" }[properties.delimiter ?? ""] ?? properties.delimiter;
  return {
    [`${part}_FORMAT`]: format,
    [`${part}_DELIMITER`]: delimiter,
    [`${part}_SCHEMA_ID`]: properties.schemaId,
    [`${part}_SCHEMA_FULL_NAME`]: properties.fullSchemaName,
    [`${part}_PROTOBUF_NULLABLE_REPRESENTATION`]: properties.nullableRepresentation?.toUpperCase(),
  };
}

/** Writes a CREATE STREAM or CREATE TABLE without a query, from ksqlDB's stored description of a source. */
function declarationOf(old: OldSource, orReplace: boolean): string {
  const { formats, isSource, schema, sourceName, timestampColumn, topicName, windowInfo } = old;
  const isTable = old["@type"] === "createTableV1";
  // ksqlDB writes KEY for a table's key too. Quoted names and strings are matched only so that they stay as they are.
  const columns = schema.replace(/`[^`]*`|'[^']*'| KEY(?=,|$)/g, (part) =>
    isTable && part === " KEY" ? " PRIMARY KEY" : part,
  );
  const [wrapping] = formats.valueFeatures ?? [];
  const options = Object.entries({
    KAFKA_TOPIC: topicName,
    ...formatOptions("KEY", formats.keyFormat),
    ...formatOptions("VALUE", formats.valueFormat),
    WRAP_SINGLE_VALUE: wrapping && String(wrapping === "WRAP_SINGLES"),
    TIMESTAMP: timestampColumn && `\`${columnName(timestampColumn.column)}\``,
    TIMESTAMP_FORMAT: timestampColumn?.format,
    WINDOW_TYPE: windowInfo?.type,
    WINDOW_SIZE: sizeMsOf(old) && `${sizeMsOf(old)} MILLISECONDS`,
  }).flatMap(([name, value]) => (value ? `${name}='${String(value).replaceAll("'", "''")}'` : []));
  const kind = `${orReplace ? "OR REPLACE " : ""}${isSource ? "SOURCE " : ""}${isTable ? "TABLE" : "STREAM"}`;
  return `CREATE ${kind} ${quotedName(sourceName)} (${columns}) WITH (${options.join(", ")});`;
}
