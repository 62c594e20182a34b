// Answers SHOW and DESCRIBE.
import { type Catalogs, isDefault, keyOf, pathText, runError } from "../catalog/catalogs.ts";
import { invalid } from "../catalog/check-table.ts";
import { withoutSecrets } from "../catalog/secret-options.ts";
import {
  metadataText,
  showCreateCatalog,
  showCreateModel,
  showCreateTable,
  showCreateView,
} from "../catalog/show-create.ts";
import type { CatalogTable, CatalogView, Column } from "../catalog/table.ts";
import { functions as builtIn } from "../functions/index.ts";
import type { ObjectName, StatementOf } from "../syntax/statements.ts";
import { expressionText } from "../syntax/text.ts";
import { withNullable } from "../types/make.ts";
import { quotedName, typeText } from "../types/text.ts";
import type { Row } from "../values/value.ts";
import { matcherOf } from "./like.ts";
import { describedColumns, jobColumns, nameList, type StatementResult, textRows } from "./result.ts";
import type { SessionState } from "./state.ts";

type Found = NonNullable<ReturnType<Catalogs["find"]>>;

/** @throws SqlError of the stage "run" if there is no such table or view. */
export function tableOf(catalogs: Catalogs, name: ObjectName): Found {
  const path = catalogs.complete(name);
  const found = catalogs.declared(path);
  if (found === null) throw runError(`There is no table or view ${pathText(path)}. SHOW TABLES lists them.`);
  return found;
}

export function show(state: SessionState, { from, like, objects }: StatementOf<"show">): StatementResult {
  const { catalogs } = state;
  const matches = matcherOf(like);
  const list = (column: string, names: Iterable<string>) => nameList(column, [...names].filter(matches));
  switch (objects) {
    case "catalogs":
      return list("catalog name", catalogs.catalogs.keys());
    case "databases": {
      if (from !== null && from.path.length > 1)
        throw invalid("SHOW DATABASES takes the name of one catalog.", from.at);
      const name = from?.path[0] ?? catalogs.currentCatalog;
      const catalog = catalogs.catalogs.get(name);
      if (catalog === undefined) throw runError(`There is no catalog ${quotedName(name)}. SHOW CATALOGS lists them.`);
      return list("database name", catalog.databases.keys());
    }
    case "tables":
      return list(
        "table name",
        new Set([
          ...tableNames(catalogs, from, () => true),
          ...topicNames(catalogs, from),
          ...materializedNames(catalogs, from),
        ]),
      );
    case "views":
      return list(
        "view name",
        tableNames(catalogs, from, (table) => table.kind === "view" && table.isMaterialized !== true),
      );
    case "materialized tables":
      return list("materialized table", [
        ...tableNames(catalogs, from, (table) => table.kind === "view" && table.isMaterialized === true),
        ...materializedNames(catalogs, from),
      ]);
    case "models":
      return list("model name", databaseOf(catalogs, from).models.keys());
    case "functions":
    case "user functions":
      return list("function name", functionNames(catalogs, from, objects === "functions"));
    case "procedures":
      throw runError("There are no procedures.");
    case "connections":
      throw invalid("There are no connections. A table has all options that it needs.");
    case "modules":
      return textRows(
        ["module name"],
        state.modules.filter(({ isUsed }) => isUsed).map(({ name }) => [name]),
      );
    case "full modules":
      return textRows(
        ["module name", "used"],
        state.modules.map(({ isUsed, name }) => [name, String(isUsed)]),
      );
    case "jars":
      return list("jars", state.jars);
    case "jobs":
      return { kind: "rows", columns: jobColumns, rows: state.jobs() };
  }
}

/** The catalog and the database that FROM names. Without FROM, the current ones. */
function placeOf({ currentCatalog, currentDatabase }: Catalogs, from: ObjectName | null): readonly [string, string] {
  if (from !== null && from.path.length > 2)
    throw invalid("FROM takes a database, or a catalog and a database.", from.at);
  return [from?.path.at(-2) ?? currentCatalog, from?.path.at(-1) ?? currentDatabase];
}

const databaseOf = (catalogs: Catalogs, from: ObjectName | null) => catalogs.database(placeOf(catalogs, from));

function materializedNames(catalogs: Catalogs, from: ObjectName | null): string[] {
  const [catalog, database] = placeOf(catalogs, from);
  return [...catalogs.materialized.values()].flatMap(({ path }) =>
    path[0] === catalog && path[1] === database ? path[2] : [],
  );
}

function tableNames(
  catalogs: Catalogs,
  from: ObjectName | null,
  isWanted: (table: CatalogTable | CatalogView) => boolean,
): Set<string> {
  const { tables } = databaseOf(catalogs, from);
  const names = new Set([...tables].filter(([, table]) => isWanted(table)).map(([name]) => name));
  const [catalog, database] = placeOf(catalogs, from);
  for (const { path, table } of catalogs.temporaryTables.values()) {
    if (path[0] === catalog && path[1] === database && isWanted(table)) names.add(path[2]);
  }
  return names;
}

/**
 * The names of the cluster's topics, which SHOW TABLES lists too: in the default database, each topic is a table without CREATE TABLE. Empty for other
 * databases, or if the statement has a FROM.
 */
const topicNames = (
  { currentCatalog, currentDatabase, topics }: Catalogs,
  from: ObjectName | null,
): readonly string[] => (from === null && isDefault([currentCatalog, currentDatabase]) ? topics.names : []);

/** As in Flink, a database that does not exist has no functions of its own, and is no error. */
function functionNames(catalogs: Catalogs, from: ObjectName | null, withBuiltIn: boolean): Set<string> {
  const [catalog, database] = placeOf(catalogs, from);
  const functions = catalogs.catalogs.get(catalog)?.databases.get(database)?.functions.keys() ?? [];
  const temporary = [...catalogs.temporaryFunctions.keys()]
    .filter((key) => key.startsWith(`${keyOf([catalog, database])}.`))
    .map((key) => key.split("`").at(-2)!);
  const own = [...functions, ...catalogs.systemFunctions.keys(), ...temporary];
  return new Set(
    withBuiltIn ? [...own, ...builtIn.flatMap(({ names }) => names).filter((name) => /^\w+$/.test(name))] : own,
  );
}

export function describe(
  state: SessionState,
  { name, object }: StatementOf<"describe">,
  isExtended: boolean,
): StatementResult {
  const { catalogs } = state;
  switch (object) {
    case "table":
      return describeTable(tableOf(catalogs, name), () => true);
    case "catalog": {
      const catalog = catalogs.catalogs.get(name.path[0]!);
      if (catalog === undefined) throw runError(`There is no catalog ${quotedName(name.path[0]!)}.`);
      const options = [...withoutSecrets(catalog.options)]
        .filter(([key]) => key !== "type")
        .map(([key, value]): Row => [`option:${key}`, value]);
      const rows: Row[] = [
        ["name", name.path[0]!],
        ["type", catalog.options.get("type") ?? "generic_in_memory"],
        ["comment", catalog.comment],
      ];
      return textRows(["info name", "info value"], isExtended ? [...rows, ...options] : rows);
    }
    case "model": {
      const path = catalogs.complete(name);
      const model = catalogs.database(path).models.get(path[2]);
      if (model === undefined) throw runError(`There is no model ${pathText(path)}.`);
      const row = (isInput: boolean) => (column: { name: string; type: Column["type"] }) => [
        column.name,
        typeText(withNullable(column.type, true)),
        column.type.nullable,
        isInput,
      ];
      return {
        kind: "rows",
        columns: [...describedColumns(false).slice(0, 3), { ...describedColumns(false)[2]!, name: "is input" }],
        rows: [...model.input.map(row(true)), ...model.output.map(row(false))],
      };
    }
    case "function": {
      const found = catalogs.functionOf(name);
      if (found === null)
        throw runError(`There is no function ${name.path.map(quotedName).join(".")}. SHOW FUNCTIONS lists them.`);
      return textRows(
        ["info name", "info value"],
        [
          ["class name", found.className],
          ["function language", found.language],
          ["resource uris", found.resources.join(", ")],
        ],
      );
    }
    default:
      throw invalid("There are no connections and no descriptions of databases.", name.at);
  }
}

export const showColumns = (state: SessionState, { like, table }: StatementOf<"showColumns">): StatementResult =>
  describeTable(tableOf(state.catalogs, table), matcherOf(like));

function describeTable({ table }: Found, isWanted: (name: string) => boolean): StatementResult {
  const columns = table.columns.filter(({ name }) => isWanted(name));
  const hasComments = table.columns.some(({ comment }) => comment !== undefined);
  const key = table.kind === "table" ? table.primaryKey : null;
  const watermark = table.kind === "table" ? table.watermark : null;
  const rows = columns.map((column): Row => {
    const isTime = watermark?.column[0] === column.name;
    const mark = isTime ? " *ROWTIME*" : isProcessingTime(column) ? " *PROCTIME*" : "";
    const type = typeText(withNullable(column.type, true)) + mark;
    const keyText = key?.columns.includes(column.name) ? `PRI(${key.columns.join(", ")})` : null;
    const row = [
      column.name,
      type,
      column.type.nullable,
      keyText,
      extrasOf(column),
      isTime ? expressionText(watermark!.expression) : null,
    ];
    return hasComments ? [...row, column.comment ?? null] : row;
  });
  return { kind: "rows", columns: describedColumns(hasComments), rows };
}

const isProcessingTime = ({ computed }: Column): boolean =>
  computed?.kind === "call" && computed.path[0] === "PROCTIME";

function extrasOf(column: Column): string | null {
  if (column.computed !== undefined) return `AS ${expressionText(column.computed)}`;
  return column.metadata === undefined ? null : metadataText(column);
}

export function showCreate({ catalogs }: SessionState, { name, object }: StatementOf<"showCreate">): StatementResult {
  const answer = (text: string) => textRows(["result"], [[text]]);
  if (object === "catalog") {
    const catalog = catalogs.catalogs.get(name.path[0]!);
    if (catalog === undefined || catalog.options.size === 0)
      throw runError(`There is no CREATE statement for the catalog ${quotedName(name.path[0]!)}.`);
    return answer(showCreateCatalog(name.path[0]!, { ...catalog, options: new Map(withoutSecrets(catalog.options)) }));
  }
  const path = catalogs.complete(name);
  if (object === "model") {
    const model = catalogs.database(path).models.get(path[2]);
    if (model === undefined) throw runError(`There is no model ${pathText(path)}.`);
    return answer(showCreateModel(path, model));
  }
  if (object === "connection") throw invalid("There are no connections.", name.at);
  const { isTemporary, table } = tableOf(catalogs, name);
  if (object === "materializedTable" && (table.kind === "table" || table.isMaterialized !== true))
    throw runError(`${pathText(path)} is not a materialized table.`);
  if (object !== "materializedTable" && table.kind !== object)
    throw runError(`${pathText(path)} is a ${table.kind}. Write SHOW CREATE ${table.kind.toUpperCase()}.`);
  return answer(
    table.kind === "view"
      ? showCreateView(path, table, isTemporary)
      : showCreateTable(path, { ...table, options: withoutSecrets(table.options) }, isTemporary),
  );
}

export function showPartitions({ catalogs }: SessionState, { table }: StatementOf<"showPartitions">): StatementResult {
  const found = tableOf(catalogs, table);
  if (found.table.kind === "view" || found.table.partitionKeys.length === 0)
    throw runError(`${pathText(found.path)} is not partitioned.`);
  return textRows(["partition name"], []);
}
