// Reads from the database's catalog which tables there are, with their columns and keys.
import { type Column, type Table, type TableId, tableText } from "../../cdc/index.ts";
import type { Session } from "../base/database.ts";
import type { ValueModes } from "../base/settings.ts";
import { TypeCatalog, type TypeName } from "../base/type-catalog.ts";
import { isBefore } from "../base/visible-transactions.ts";
import type { RelationMessage } from "../replication/pgoutput.ts";
import { defaultOf } from "../values/default-values.ts";
import { formOf } from "../values/value-types.ts";
import { KnownKeys } from "./known-keys.ts";
import type { TableOutline } from "./partitions.ts";

interface ColumnFacts {
  readonly name: string;
  readonly type: number;
  readonly modifier: number;
  readonly isRequired: boolean;
  /** `s` if the database computes the column's value and stores it. The write-ahead log does not have such a column. */
  readonly generated: string;
  readonly default: string | null;
  /** The transaction that has set the default. */
  readonly defaultXid: number | null;
  readonly comment: string | null;
}

export interface TableFacts extends TableOutline {
  /**
   * The table's replica identity, which says what the write-ahead log has of old rows. d: the primary key, f: all columns, i: the columns of an index, n:
   * nothing.
   */
  readonly identity: string;
  /** See `hasIdentitySql`. */
  readonly hasIdentity?: boolean;
  readonly hasPrimaryKey: boolean;
  /** How many rows the table has, by the database's estimate. */
  readonly rowCount: number;
  readonly columns: readonly ColumnFacts[];
  readonly key: readonly string[];
  /** The transaction that has made the key's index. Null if there is no key. */
  readonly keyXid: number | null;
  readonly isKeyDeferrable: boolean;
  /** The condition for the rows whose changes the publication sends, if it has one. */
  readonly filter?: string | null;
}

/** A table as the write-ahead log announces it, with what the catalog's newer facts leave in doubt. */
export interface LoggedTable extends Table {
  /** See `KeyOfChange.untilXid`. */
  readonly keyUntilXid?: number | undefined;
  readonly isKeyDeferrable?: boolean;
  /** The columns whose defaults were set after the change. */
  readonly laterDefaults?: readonly string[];
}

const idOf = ({ name, namespace }: TableFacts): TableId => ({ name, namespace });

/** The fields of `TableOutline`, for `json_build_object`. */
export const outlineSql = `'oid', c.oid::int8, 'namespace', n.nspname, 'name', c.relname, 'kind', c.relkind,
  'parent', (SELECT inhparent::int8 FROM pg_catalog.pg_inherits WHERE inhrelid = c.oid AND c.relispartition)`;
/** Whether the log can name the rows of the table `c`. Otherwise a published table refuses updates and deletes. */
export const hasIdentitySql = `c.relreplident = 'f' OR EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = c.oid AND i.indimmediate AND i.indisvalid
  AND (c.relreplident = 'd' AND i.indisprimary OR c.relreplident = 'i' AND i.indisreplident))`;
export const notBuiltInSql = "n.nspname <> 'information_schema' AND n.nspname NOT LIKE 'pg\\_%'";

/**
 * Joins the index `k` of the key of the table `c`. Without a primary key, a unique index without nulls serves as one.
 */
export const keyJoinSql = (version: number): string => `LEFT JOIN LATERAL (
  SELECT i.indkey, ${version >= 110_000 ? "i.indnkeyatts" : "i.indnatts"} AS keys, i.xmin::text::int8 AS xid, i.indimmediate FROM pg_catalog.pg_index i
  WHERE i.indrelid = c.oid AND i.indisunique AND i.indisvalid AND i.indpred IS NULL AND i.indexprs IS NULL
    AND NOT EXISTS (SELECT FROM pg_catalog.pg_attribute o WHERE o.attrelid = c.oid AND o.attnum = ANY (i.indkey) AND NOT o.attnotnull)
  ORDER BY i.indisprimary DESC, i.indexrelid LIMIT 1) k ON true`;
export const keyNamesSql = `coalesce((SELECT json_agg(a.attname ORDER BY p.place) FROM unnest(k.indkey) WITH ORDINALITY p (number, place)
    JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum = p.number WHERE p.place <= k.keys), '[]')`;

// The query for tables with their columns and keys.
const tablesQuery = (version: number): string => `
SELECT json_build_object(${outlineSql}, 'keyXid', k.xid, 'isKeyDeferrable', k.indimmediate IS FALSE,
  'identity', c.relreplident, 'hasIdentity', ${hasIdentitySql}, 'rowCount', greatest(c.reltuples, 0)::int8,
  'hasPrimaryKey', EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = c.oid AND i.indisprimary),
  'columns', coalesce((SELECT json_agg(json_build_object('name', a.attname, 'type', a.atttypid::int8, 'modifier', a.atttypmod, 'isRequired', a.attnotnull,
      'generated', ${version >= 120_000 ? "a.attgenerated" : "''"}, 'default', pg_catalog.pg_get_expr(d.adbin, d.adrelid), 'defaultXid', d.xmin::text::int8,
      'comment', pg_catalog.col_description(c.oid, a.attnum)) ORDER BY a.attnum)
    FROM pg_catalog.pg_attribute a LEFT JOIN pg_catalog.pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
    WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped), '[]'),
  'key', ${keyNamesSql}) AS facts
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
${keyJoinSql(version)}
WHERE c.relkind IN ('r', 'p') AND c.relpersistence = 'p'`;

export interface TableCatalogOptions {
  readonly session: Session;
  readonly types: TypeCatalog;
  readonly modes: ValueModes;
  readonly keys?: KnownKeys;
  /** Called with the rest of a sentence about a column whose records cannot hold its values. */
  readonly onLoss?: (table: TableId, column: string, text: string, isOmitted: boolean) => void;
}

export class TableCatalog {
  readonly keys: KnownKeys;
  readonly #options: TableCatalogOptions;
  readonly #query: string;
  /**
   * The last known state of each table that the connector has read, by the table's number (OID). If the table is dropped, the log may still have changes
   * of it.
   */
  readonly #known = new Map<number, Table>();

  constructor(options: TableCatalogOptions) {
    this.#options = options;
    this.keys = options.keys ?? new KnownKeys();
    this.#query = tablesQuery(options.session.version);
  }

  /** A catalog that asks through another connection, and shares nothing with this one. */
  on(session: Session): TableCatalog {
    return new TableCatalog({ ...this.#options, session, types: new TypeCatalog(session), keys: new KnownKeys() });
  }

  /** Null if there is no table with this OID. */
  async one(oid: number): Promise<TableFacts | null> {
    const rows = await this.#options.session.query<{ facts: string }>(`${this.#query} AND c.oid = $1`, [String(oid)]);
    return rows[0] === undefined ? null : (JSON.parse(rows[0].facts) as TableFacts);
  }

  /** All tables whose changes are in the write-ahead log, in the order of their names, without PostgreSQL's own tables. */
  async all(): Promise<TableFacts[]> {
    const rows = await this.#options.session.query<{ facts: string }>(`${this.#query} AND ${notBuiltInSql}`);
    const facts = rows.map(({ facts: text }) => JSON.parse(text) as TableFacts);
    const nameOf = (table: TableFacts): string => `${table.namespace}\0${table.name}`;
    return facts.sort((one, other) => (nameOf(one) < nameOf(other) ? -1 : 1));
  }

  /** The table with all its columns, for rows that come from a query. */
  async describe(facts: TableFacts): Promise<Table> {
    await this.#options.types.load(facts.columns.map(({ type }) => type));
    const columns = facts.columns.map((column) => ({ column, facts: column }));
    const table = this.#table(idOf(facts), facts.key, columns);
    if (!this.#known.has(facts.oid)) this.#known.set(facts.oid, table);
    return table;
  }

  onType(type: TypeName): void {
    this.#options.types.announce(type);
  }

  /**
   * Returns the table with the columns that the write-ahead log announces for the next rows of the transaction `xid`.
   * The log gives the names and types of the columns, and often the key. The defaults and which columns may be null
   * come from the catalog or, if the table has been dropped, from what the connector last knew of it.
   */
  async ofRelation(relation: RelationMessage, xid: number): Promise<LoggedTable> {
    const { types } = this.#options;
    const { columns, oid } = relation;
    await types.load(
      columns.map(({ type }) => type),
      { isFresh: true },
    );
    const facts = await this.one(oid);
    const before = this.#known.get(oid);
    const { key, untilXid } = this.keys.of(relation, facts, xid);
    const table = this.#table(
      { namespace: relation.namespace, name: relation.name },
      key,
      columns.map((column) => ({ column, facts: facts?.columns.find(({ name }) => name === column.name) ?? null })),
      before,
    );
    this.#known.set(oid, table);
    const later = facts?.columns.filter(({ defaultXid }) => defaultXid !== null && isBefore(xid, defaultXid)) ?? [];
    return {
      ...table,
      keyUntilXid: untilXid,
      isKeyDeferrable: facts?.isKeyDeferrable === true,
      laterDefaults: later.map(({ name }) => name),
    };
  }

  #table(
    id: TableId,
    keyColumns: readonly string[],
    columns: readonly {
      readonly column: Pick<ColumnFacts, "name" | "type" | "modifier">;
      readonly facts: ColumnFacts | null;
    }[],
    before?: Table,
  ): Table {
    const { modes, types } = this.#options;
    const lookup = types.get.bind(types);
    return {
      id,
      keyColumns,
      columns: columns.map(({ column, facts }): Column => {
        const type = types.get(column.type);
        const onLoss = (text: string, isOmitted = false): void =>
          this.#options.onLoss?.(id, column.name, text, isOmitted);
        const form = type === undefined ? null : formOf(type, column.modifier, { ...modes, onLoss }, lookup);
        if (type !== undefined && form === null)
          onLoss(
            `is omitted, because records have no type for ${type.name}. Set include.unknown.datatypes=true to get its text as bytes, or name it in column.exclude.list.`,
            true,
          );
        if (type === undefined || form === null) return hiddenColumn(column.name, type?.name ?? "unknown");
        const known = facts === null ? before?.columns.find(({ name }) => name === column.name) : undefined;
        const isRequired = facts === null ? known?.isOptional === false : facts.isRequired || type.isRequired;
        const isGenerated = facts !== null && facts.generated !== "";
        const defaultValue = isGenerated ? undefined : defaultOf(facts?.default ?? null, type.name, form.type);
        const { isText, length, scale } = form;
        return {
          name: column.name,
          type: form.type,
          isOptional: !isRequired,
          defaultValue: defaultValue ?? known?.defaultValue,
          isText,
          typeName: type.name.toUpperCase(),
          ...(length === undefined ? {} : { length }),
          ...(scale === undefined ? {} : { scale }),
          ...(facts?.comment ? { comment: facts.comment } : {}),
        };
      }),
    };
  }

  static nameOf(table: TableId): string {
    return tableText(table);
  }
}

/**
 * Returns a column for a type whose values cannot be written into Kafka records. The records leave this column out, but the database's rows still have a value
 * for it. In a key, it has that value as a string.
 */
function hiddenColumn(name: string, typeName: string): Column {
  return {
    name,
    typeName: typeName.toUpperCase(),
    isOptional: true,
    isHidden: true,
    type: { schema: { type: "string", isOptional: true }, convert: (text) => text },
  };
}

const namesShownMax = 10;

/** The names of tables for a message. */
export function namesOf(tables: readonly TableId[]): string {
  const shown = tables.slice(0, namesShownMax).map(tableText).join(", ");
  return tables.length <= namesShownMax ? shown : `${shown} and ${tables.length - namesShownMax} more`;
}
