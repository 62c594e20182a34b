// The settings of the JDBC source that name tables by regular expressions: which tables are read, and which of their columns show new rows. Does no IO.
import {
  type ConfigProblem,
  definePluginSettings,
  javaRegExp,
  pluginSetting,
  type SettingsOf,
} from "@blumfeld/connect";
import { list, medium } from "@blumfeld/core/settings";
import { plainTable, type TableName } from "../base/table-name.ts";
import { parseDatabaseUrl } from "../base/url.ts";
import { type connectionSettings, display } from "../settings.ts";

const lists = ["table.include.list", "table.exclude.list"] as const;
const mappings = ["timestamp.columns.mapping", "incrementing.column.mapping"] as const;
type Mapping = (typeof mappings)[number];

export const patternSettings = definePluginSettings({
  "table.include.list": pluginSetting(
    list([], medium),
    "Regular expressions for the tables to read. Each must match a whole name, such as public.orders. Default: all.",
    display("Database", "Tables Included", "LONG"),
  ),
  "table.exclude.list": pluginSetting(
    list([], medium),
    "Regular expressions for the tables not to read, even if table.include.list matches them.",
    display("Database", "Tables Excluded", "LONG"),
  ),
  "incrementing.column.mapping": pluginSetting(
    list([], medium),
    "The column that is counted up, for each table: entries PATTERN:COLUMN. Replaces incrementing.column.name.",
    display("Mode", "Table to incrementing column mappings", "LONG"),
  ),
  "timestamp.columns.mapping": pluginSetting(
    list([], medium),
    "The columns with the time of the last change, for each table: entries PATTERN:[COLUMN|COLUMN]. Replaces timestamp.column.name.",
    display("Mode", "Table to timestamp columns mappings", "LONG"),
  ),
});
type PatternSettings = SettingsOf<typeof connectionSettings & typeof patternSettings>;

/** Whether `table.include.list` and `table.exclude.list` let the connector read this table. */
export function isListed(settings: PatternSettings, table: TableName): boolean {
  const has = (patterns: readonly string[]): boolean => patterns.some((pattern) => matches(settings, pattern, table));
  const included = settings.get("table.include.list");
  return (included.length === 0 || has(included)) && !has(settings.get("table.exclude.list"));
}

/**
 * Returns the columns that the mapping names for a table. Null if the mapping is not set. Throws unless exactly one of its entries matches the table, because
 * rows would be missed with a wrong column.
 */
export function mappedColumns(settings: PatternSettings, mapping: Mapping, table: TableName): readonly string[] | null {
  const entries = settings.get(mapping);
  if (entries.length === 0) return null;
  const found = entries.map(entryOf).filter(({ pattern }) => matches(settings, pattern, table));
  if (found.length === 1) return found[0]!.columns;
  throw new Error(
    `${found.length} entries of ${mapping} match the table ${plainTable(table)}; write exactly one for it, or exclude the table`,
  );
}

/** Finds patterns that are no regular expressions, and entries of mappings that have another form. */
export function patternProblems(settings: PatternSettings): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const check = (name: string, pattern: string): void => {
    try {
      javaRegExp(pattern, { isWhole: true });
    } catch (error) {
      problems.push({ name, message: `${name} has ${pattern}, which cannot be used: ${(error as Error).message}` });
    }
  };
  for (const name of lists) for (const pattern of settings.get(name)) check(name, pattern);
  for (const name of mappings)
    for (const entry of settings.get(name)) {
      const { columns, pattern } = entryOf(entry);
      const isTime = name === "timestamp.columns.mapping";
      const form = isTime ? "PATTERN:[COLUMN] or PATTERN:[COLUMN|COLUMN]" : "PATTERN:COLUMN";
      if (pattern !== "" && !columns.includes("") && (isTime || columns.length === 1)) check(name, pattern);
      else problems.push({ name, message: `${name} has ${entry}; write each entry as ${form}` });
    }
  return problems;
}

function entryOf(entry: string): { readonly pattern: string; readonly columns: readonly string[] } {
  const colon = entry.lastIndexOf(":");
  const columns = entry
    .slice(colon + 1)
    .trim()
    .replace(/^\[(.*)\]$/, "$1");
  return { pattern: entry.slice(0, Math.max(0, colon)).trim(), columns: columns.split("|").map((name) => name.trim()) };
}

/** A pattern must match the whole of `orders`, `public.orders` or, with PostgreSQL's database, `shop.public.orders`. */
function matches(settings: PatternSettings, pattern: string, table: TableName): boolean {
  const url = parseDatabaseUrl(settings.get("connection.url"));
  const catalog = table.schema === null || typeof url === "string" ? table.catalog : url.database;
  const regex = javaRegExp(pattern, { isWhole: true });
  return [table.name, plainTable(table), plainTable({ ...table, catalog })].some((name) => regex.test(name));
}
