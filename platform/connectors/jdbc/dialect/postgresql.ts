// The SQL dialect of PostgreSQL. Values are sent and received as text, which PostgreSQL itself converts to and from the column's type, so nothing is rounded.
import type { Schema } from "@blumfeld/connect";
import { idleTransactionMsMax } from "@blumfeld/core/base";
import { utc } from "@blumfeld/core/java";
import type { Client, FieldDef } from "pg";
import { bitCountOf, type MeaningKind, meaningOf } from "../../base/meanings.ts";
import { dateMsMax, dateText, type Instant, instantOf, instantText, parseInstant } from "../base/instant.ts";
import type { DatabaseUrl } from "../base/url.ts";
import {
  type Column,
  type ColumnKind,
  type Cursor,
  type Dialect,
  type FoundTable,
  isLike,
  type Purpose,
  type Session,
  type SqlParameter,
  type SqlValue,
  type TableFacts,
  type TableSearch,
} from "./dialect.ts";
import { isAwaitingAnswer, openClient, refused } from "./postgresql-client.ts";
import { logicalName } from "./shared.ts";

export function postgresql(url: DatabaseUrl): Dialect {
  return {
    name: "PostgreSQL",
    address: url.address,
    quote: '"',
    qualifier: "schema",
    parametersMax: 65_535,
    decimalDigitsMax: null,
    decimalScaleMax: null,
    yearMax: null,
    specialFloats: [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY],
    canRepeatKeys: false,
    readOnly: "SET default_transaction_read_only = on",
    checkDeferred: "SET CONSTRAINTS ALL IMMEDIATE",
    // A name has at most 63 bytes. The server cuts it off after the last character that fits.
    shortName: (name) => name.slice(0, new TextEncoder().encodeInto(name, new Uint8Array(63)).read),
    parameter: (index) => `$${index + 1}`,
    instantExpression: (sql) => sql,
    instantParameter: (index) => `$${index + 1}`,
    // Writes the time with its offset from UTC. This text fits both kinds of column: `timestamp` ignores the offset and keeps the time on the clock,
    // `timestamptz` uses it.
    instantValue: (instant, zone) => instantText(instant, zone, true),
    upsertEnd(keys, others) {
      const set = others.map((name) => `${name} = EXCLUDED.${name}`).join(", ");
      return `ON CONFLICT (${keys.join(", ")}) DO ${set === "" ? "NOTHING" : `UPDATE SET ${set}`}`;
    },
    columnType,
    addColumns: (table, definitions) => [
      `ALTER TABLE ${table} ${definitions.map((definition) => `ADD ${definition}`).join(", ")}`,
    ],
    connect: (purpose) => connect(url, purpose),
  };
}

const columnTypes = {
  int8: "SMALLINT",
  int16: "SMALLINT",
  int32: "INT",
  int64: "BIGINT",
  float32: "REAL",
  float64: "DOUBLE PRECISION",
  boolean: "BOOLEAN",
  string: "TEXT",
  bytes: "BYTEA",
  map: "JSONB",
  struct: "JSONB",
} as const;
const logicalTypes = { decimal: "DECIMAL", date: "DATE", time: "TIME", timestamp: "TIMESTAMP" } as const;

/** Types of extensions are not among these, because a database may lack them. */
const meantTypes: Partial<Record<MeaningKind, string>> = {
  day: "DATE",
  timestamp: "TIMESTAMP",
  zonedTimestamp: "TIMESTAMPTZ",
  time: "TIME",
  zonedTime: "TIMETZ",
  duration: "INTERVAL",
  interval: "INTERVAL",
  variableDecimal: "DECIMAL",
  point: "POINT",
  uuid: "UUID",
  xml: "XML",
  tsvector: "TSVECTOR",
};

function columnType(schema: Schema, isKey: boolean): string | null {
  const kind = meaningOf(schema)?.kind;
  if (kind === "bits") return bitCountOf(schema) === null ? "VARBIT" : `BIT(${bitCountOf(schema)})`;
  // JSON keeps the string as it is, but cannot be a key.
  if (kind === "json") return isKey ? "JSONB" : "JSON";
  const meant = kind === undefined ? undefined : meantTypes[kind];
  if (meant !== undefined) return meant;
  const logical = logicalName(schema);
  if (logical !== null) return logicalTypes[logical];
  if (schema.type !== "array") return columnTypes[schema.type];
  const element = schema.valueSchema === undefined ? null : columnType(schema.valueSchema, isKey);
  return element === null || element === "JSONB" || element.endsWith("[]") ? "JSONB" : `${element}[]`;
}

/** PostgreSQL's types that have a counterpart in Connect, by their numbers in pg_type. */
const kinds: Readonly<Record<number, ColumnKind>> = {
  16: "boolean",
  17: "bytes",
  20: "int64",
  21: "int16",
  23: "int32",
  26: "int64",
  114: "json",
  700: "float32",
  701: "float64",
  790: "float64",
  1082: "date",
  1083: "time",
  1114: "timestamp",
  1184: "timestamp",
  1266: "time",
  1700: "numeric",
  3802: "json",
};
const byteaType = 17;
const moneyType = 790;
const bitType = 1560;
const zonedTypes = new Set([1184, 1266]);

/**
 * Returns what the connectors need to know about a column's type. `modifier` is what stands in brackets after the type, such as `(10,2)` after `numeric`, in
 * PostgreSQL's encoding. It is -1 if there are no brackets.
 */
function typeFacts(type: number, modifier: number): Pick<Column, "kind" | "precision" | "scale"> {
  if (type === bitType) return { kind: modifier === 1 ? "boolean" : "string", precision: modifier, scale: 0 };
  const kind = kinds[type] ?? "string";
  if (kind === "numeric") {
    if (modifier < 4) return { kind, precision: 0, scale: null };
    const scale = (modifier - 4) & 0x7ff;
    return { kind, precision: ((modifier - 4) >> 16) & 0xffff, scale: scale > 1000 ? scale - 2048 : scale };
  }
  const digits = kind === "timestamp" || kind === "time" ? (modifier < 0 ? 6 : modifier) : 0;
  return { kind, precision: digits, scale: 0 };
}

/** The settings on which the text of a value depends. A server, a database or a user may have other defaults. */
const sessionSettings = [
  ...["DateStyle = 'ISO, YMD'", "IntervalStyle = postgres", "bytea_output = hex", "extra_float_digits = 3"],
  ...["client_encoding = 'UTF8'", "array_nulls = on", "xmloption = content"],
].map((setting) => `SET ${setting};`);
/** The locale says how many digits of `money` are the fraction. So it is replaced only by one that says the same. */
const plainMoney =
  "SELECT scale(1::money::numeric) AS digits, CASE scale(1::money::numeric) WHEN 2 THEN set_config('lc_monetary', 'C', false) END";

const idleSetting = "idle_in_transaction_session_timeout";
/**
 * Without this limit, the locks of a sink whose machine has vanished would block its successor for two hours. It is set for
 * each transaction, because a pooler would pass a session's setting on to other programs.
 */
const limitedBegin = `BEGIN; SET LOCAL ${idleSetting} = ${idleTransactionMsMax}`;

async function connect(url: DatabaseUrl, purpose: Purpose | undefined): Promise<Session> {
  const client = await openClient(url, { options: { pipeline: true } });
  try {
    const keepsZone = purpose === "sink" || /timezone/i.test(url.parameters.get("options") ?? "");
    await client.query([...sessionSettings, keepsZone ? "" : "SET TimeZone = 'UTC';"].join(" "));
    const [money, limit] = await Promise.all([
      client.query<{ digits: string }>(plainMoney),
      client.query<{ setting: string }>("SELECT setting FROM pg_settings WHERE name = $1", [idleSetting]),
    ]);
    const begin = purpose === "sink" && limit.rows[0]?.setting === "0" ? limitedBegin : "BEGIN";
    return new PostgresqlSession(client, url, Number(money.rows[0]?.digits), begin);
  } catch (error) {
    await client.end().catch(() => {});
    throw refused(error, url);
  }
}

interface ColumnRow {
  name: string;
  type: string;
  modifier: string;
  type_name: string;
  is_required: string;
  is_generated: string;
  is_key: string;
  is_array: string;
  is_computed: string | null;
  needs_override: string;
}

/** Describes a table's columns. A domain counts as its base type, and an array has the type of its elements. */
const columnsQuery = `
WITH RECURSIVE base(attnum, type, modifier, is_array, is_required, depth) AS (
  SELECT attnum, atttypid, atttypmod, false, attnotnull, 0 FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped
  UNION ALL
  SELECT b.attnum, CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE t.typelem END, greatest(b.modifier, t.typtypmod),
    b.is_array OR t.typtype <> 'd', b.is_required OR (t.typnotnull AND NOT b.is_array), b.depth + 1
  FROM base b JOIN pg_type t ON t.oid = b.type WHERE t.typtype = 'd' OR (t.typcategory = 'A' AND left(t.typname, 1) = '_')
)
SELECT DISTINCT ON (a.attnum) a.attname AS name, b.type, b.modifier, b.is_array, b.is_required, format_type(b.type, b.modifier) AS type_name,
  a.attidentity <> '' OR coalesce(pg_get_expr(d.adbin, d.adrelid) LIKE 'nextval(%', false) AS is_generated,
  to_jsonb(a) ->> 'attgenerated' <> '' AS is_computed, a.attidentity = 'a' AS needs_override,
  EXISTS (SELECT FROM pg_index i WHERE i.indrelid = a.attrelid AND i.indisprimary AND a.attnum = ANY (i.indkey)) AS is_key
FROM base b JOIN pg_attribute a ON a.attrelid = to_regclass($1) AND a.attnum = b.attnum
LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum ORDER BY a.attnum, b.depth DESC`;

/** Foreign keys are triggers too. A collation may take different strings for equal, which changes what a key is. */
const factsQuery = `
SELECT (SELECT count(*) FROM pg_index WHERE indrelid = c.oid AND (indisunique OR indisexclusion)) AS unique_count,
  c.relkind = 'r' AND NOT (c.relhastriggers OR c.relhasrules OR c.relrowsecurity) AND NOT EXISTS (
    SELECT FROM pg_attribute a JOIN pg_collation o ON o.oid = a.attcollation
    WHERE a.attrelid = c.oid AND to_jsonb(o) ->> 'collisdeterministic' = 'false') AS is_plain,
  row_security_active(c.oid) AS hides_rows
FROM pg_class c WHERE c.oid = to_regclass($1)`;

const tablesQuery = `
SELECT current_database() AS catalog, n.nspname AS schema, c.relname AS name, CASE
  WHEN n.nspname IN ('pg_catalog', 'information_schema') THEN 'SYSTEM TABLE'
  WHEN c.relpersistence = 't' THEN 'LOCAL TEMPORARY' WHEN c.relkind = 'p' THEN 'PARTITIONED TABLE' WHEN c.relkind = 'f' THEN 'FOREIGN TABLE'
  WHEN c.relkind = 'v' THEN 'VIEW' WHEN c.relkind = 'm' THEN 'MATERIALIZED VIEW' ELSE 'TABLE' END AS type
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname NOT LIKE 'pg_toast%' ORDER BY n.nspname, c.relname`;

class PostgresqlSession implements Session {
  readonly isPipelined: boolean;
  readonly #begin: string;
  readonly #client: Client;
  readonly #url: DatabaseUrl;
  /** The number of digits after the point in values of the type `money`. */
  readonly #moneyDigits: number;

  constructor(client: Client, url: DatabaseUrl, moneyDigits: number, begin: string) {
    // The driver starts a statement's timeout when it is queued.
    this.isPipelined = Number(url.parameters.get("socketTimeout") ?? 0) === 0;
    this.#begin = begin;
    this.#moneyDigits = moneyDigits;
    this.#client = client;
    this.#url = url;
  }

  async tables(search: TableSearch): Promise<FoundTable[]> {
    const { rows } = await this.#query<{ catalog: string; schema: string; name: string; type: string }>(tablesQuery);
    return rows
      .filter(({ catalog }) => isLike(search.catalogPattern, catalog))
      .filter(({ schema, type }) => isLike(search.schemaPattern, schema) && search.types.includes(type))
      .map(({ schema, name, type }) => ({ catalog: null, schema, name, type }));
  }

  async columns(_table: unknown, quoted: string): Promise<Column[] | null> {
    const { rows } = await this.#query<ColumnRow>(columnsQuery, [quoted]);
    if (rows.length === 0) return null;
    return rows.map((row) => {
      const isArray = row.is_array === "t";
      const facts = typeFacts(Number(row.type), Number(row.modifier));
      return {
        name: row.name,
        ...facts,
        kind: isArray ? "array" : facts.kind,
        elementKind: facts.kind,
        typeName: isArray ? `${row.type_name}[]` : row.type_name,
        isNullable: row.is_required !== "t",
        isKey: row.is_key === "t",
        isGenerated: row.is_generated === "t",
        isComputed: row.is_computed === "t",
        needsOverride: row.needs_override === "t",
        hasZone: zonedTypes.has(Number(row.type)),
      };
    });
  }

  async facts(_table: unknown, quoted: string): Promise<TableFacts> {
    const [row] = (await this.#query<Record<string, string>>(factsQuery, [quoted])).rows;
    return {
      uniqueCount: Number(row?.unique_count),
      isPlain: row?.is_plain === "t",
      hidesRows: row?.hides_rows === "t",
    };
  }

  async now(): Promise<Instant> {
    const { rows } = await this.#query<{ now: string }>("SELECT clock_timestamp() AS now");
    return parseInstant(rows[0]!.now, utc) ?? instantOf(Date.now());
  }

  async run(sql: string, values: readonly SqlParameter[] = []): Promise<number> {
    return (await this.#query(sql === "BEGIN" ? this.#begin : sql, values)).rowCount ?? 0;
  }

  async open(sql: string, values: readonly SqlParameter[]): Promise<Cursor> {
    try {
      const [, , { fields }] = await Promise.all([
        this.#query("BEGIN READ ONLY"),
        this.#query(`DECLARE records NO SCROLL CURSOR FOR ${sql}`, values),
        this.#query("FETCH 0 FROM records"),
      ]);
      const columns = columnsOf(fields, await this.#requiredPlaces(fields));
      let isAtEnd = false;
      const nextRows = async (max: number): Promise<SqlValue[][]> => {
        const rows = isAtEnd ? [] : (await this.#rows(`FETCH ${Math.trunc(max)} FROM records`)).rows;
        isAtEnd = rows.length < Math.trunc(max);
        return rows;
      };
      return {
        columns,
        next: async (max) => converted(await nextRows(max), columns, this.#moneyDigits),
        close: async () => void (await this.#query("ROLLBACK")),
      };
    } catch (error) {
      await this.#query("ROLLBACK").catch(() => {});
      throw error;
    }
  }

  async openSmall(sql: string, values: readonly SqlParameter[]): Promise<Cursor> {
    const { fields, rows } = await this.#rows(sql, values);
    const columns = columnsOf(fields, new Set());
    return {
      columns,
      next: async (max) => converted(rows.splice(0, max), columns, this.#moneyDigits),
      close: async () => {},
    };
  }

  /** A result says from which column of which table each of its columns comes, and the catalog knows whether that may be null. */
  async #requiredPlaces(fields: readonly FieldDef[]): Promise<Set<string>> {
    const { rows } = await this.#query<{ place: string }>(
      "SELECT attrelid || ':' || attnum AS place FROM pg_attribute WHERE attnotnull AND attrelid = ANY ($1::oid[])",
      [`{${[...new Set(fields.map(({ tableID }) => tableID))].join(",")}}`],
    );
    return new Set(rows.map(({ place }) => place));
  }

  async #rows(text: string, values: readonly SqlParameter[] = []) {
    try {
      return await this.#client.query<SqlValue[]>({ text, values: values.map(parameterOf), rowMode: "array" });
    } catch (error) {
      throw refused(error, this.#url);
    }
  }

  async #query<Row extends object>(sql: string, values?: readonly SqlParameter[]) {
    try {
      return await this.#client.query<Row>(sql, values?.map(parameterOf));
    } catch (error) {
      throw refused(error, this.#url);
    }
  }

  async close(): Promise<void> {
    // With a pipeline, the driver would wait for the running statement.
    if (isAwaitingAnswer(this.#client)) this.#client.connection.stream.destroy();
    await this.#client.end().catch(() => {});
  }
}

function parameterOf(value: SqlParameter): string | Buffer | null {
  if (typeof value !== "object") return Object.is(value, -0) ? "-0" : String(value);
  return value === null || Buffer.isBuffer(value) ? value : instantText(value, utc, true);
}

const columnsOf = (fields: readonly FieldDef[], requiredPlaces: ReadonlySet<string>): Column[] =>
  fields.map(({ columnID, dataTypeID, dataTypeModifier, name, tableID }) => ({
    name,
    ...typeFacts(dataTypeID, dataTypeModifier),
    typeName: dataTypeID === moneyType ? "money" : dataTypeID === byteaType ? "bytea" : `type ${dataTypeID}`,
    isNullable: !requiredPlaces.has(`${tableID}:${columnID}`),
    isKey: false,
    isGenerated: false,
  }));

function converted(rows: SqlValue[][], columns: readonly Column[], moneyDigits: number): SqlValue[][] {
  for (const [index, { kind, typeName }] of columns.entries()) {
    if (kind === "bytes") for (const row of rows) row[index] = bytesOf(row[index] as string | null);
    else if (typeName === "money")
      for (const row of rows) row[index] = amountOf(row[index] as string | null, moneyDigits);
    else if (kind === "timestamp" || kind === "date")
      for (const row of rows) if (/^-?infinity$/.test(String(row[index]))) row[index] = endOfTime(row[index] as string);
  }
  return rows;
}

function bytesOf(text: string | null): Buffer | null {
  return text === null ? null : Buffer.from(text.slice(2), "hex");
}

/** Converts PostgreSQL's text for money in any locale, such as `-$1,234.50`, to a number such as `-123450e-2`. */
function amountOf(text: string | null, digits: number): string | null {
  return text === null ? null : `${/[-(]/.test(text) ? "-" : ""}${text.replaceAll(/\D/g, "")}e-${digits}`;
}

/** `infinity` becomes the last day that a Date of JavaScript can hold. */
function endOfTime(text: string): string {
  return dateText(text.startsWith("-") ? -dateMsMax : dateMsMax);
}
