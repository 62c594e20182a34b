// Runs the statements of one user. Those about catalogs and settings take effect at once. Queries and INSERT are only planned, and whoever holds the session
// runs the plan.

import type { Disk } from "@blumfeld/core/base";
import { Catalogs, defaultCatalogName, pathText, runError } from "../catalog/catalogs.ts";
import { type Functions, invalid, plainColumns } from "../catalog/check-table.ts";
import { createTable } from "../catalog/create-table.ts";
import { withFullNames } from "../catalog/full-names.ts";
import type { SharedFolder } from "../catalog/stored-objects.ts";
import type { CatalogTable, CatalogView, Column } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import { parseQuery } from "../syntax/index.ts";
import type { InsertNode, ObjectName, Statement, StatementOf } from "../syntax/statements.ts";
import type { QueryNode } from "../syntax/tree.ts";
import type { Row } from "../values/value.ts";
import { alter } from "./alter.ts";
import { type CatalogReader, openCatalogFolder } from "./catalog-folder.ts";
import { createFunction, dropFunction } from "./functions.ts";
import { addJar, removeJar } from "./jars.ts";
import { freshnessMsOf } from "./live/freshness.ts";
import {
  compareNames,
  done,
  type ResultColumn,
  type SessionPlan,
  type SessionQueryPlan,
  type StatementResult,
  textRows,
} from "./result.ts";
import { describe, show, showColumns, showCreate, showPartitions } from "./show.ts";
import type { SessionState } from "./state.ts";

/** What a session asks of the planner. Each method throws an SqlError if the statement has no plan. */
export interface SessionPlanner {
  /** The columns that a query returns. */
  columns(query: QueryNode, state: SessionState): readonly ResultColumn[];
  query(query: QueryNode, state: SessionState): SessionQueryPlan;
  inserts(inserts: readonly InsertNode[], state: SessionState): SessionPlan;
}

export interface SessionOptions {
  readonly planner: SessionPlanner;
  readonly functions: Functions;
  readonly settings?: ReadonlyMap<string, string>;
  readonly jobs?: () => readonly Row[];
  /** The disk for catalogs that are stored in folders. */
  readonly disk?: Disk | undefined;
  /** The folder of the default catalog. Default: the catalog is in memory. */
  readonly catalogDirectory?: string | undefined;
  /** The objects that the default catalog has besides those in `catalogDirectory`. */
  readonly shared?: SharedFolder | undefined;
}

export class Session {
  readonly state: SessionState;
  readonly #planner: SessionPlanner;
  readonly #functions: Functions;
  readonly #standardSettings: ReadonlyMap<string, string>;

  constructor(options: SessionOptions) {
    const { catalogDirectory, disk, functions, jobs = () => [], planner, settings = new Map(), shared } = options;
    this.#planner = planner;
    this.#functions = functions;
    this.#standardSettings = settings;
    const reader: CatalogReader = {
      table: (statement) => createTable(statement, this.state.catalogs, functions),
      columns: (query) => this.columns(query),
    };
    this.state = {
      catalogs: new Catalogs(
        disk &&
          ((folder, name) =>
            openCatalogFolder(
              disk,
              folder,
              name,
              reader,
              name === defaultCatalogName && folder === catalogDirectory ? shared : undefined,
            )),
        catalogDirectory,
      ),
      settings: new Map(settings),
      modules: [{ name: "core", isUsed: true }],
      jars: new Set(),
      statementSet: null,
      jobs,
    };
  }

  /**
   * Runs a statement. Queries and INSERT statements are only planned, and the caller runs the plan. Throws an SqlError that says what is wrong and, if
   * possible, where in the SQL text.
   */
  execute(statement: Statement): StatementResult {
    if (this.state.statementSet !== null && statement.kind !== "insert" && statement.kind !== "endStatementSet") {
      throw runError("After BEGIN STATEMENT SET only INSERT statements follow, and END.");
    }
    const { catalogs } = this.state;
    switch (statement.kind) {
      case "query":
        return { kind: "query", plan: this.#planner.query(statement.query, this.state) };
      case "insert":
        return this.#insert(statement);
      case "statementSet":
        return { kind: "inserts", plan: this.#planner.inserts(statement.inserts, this.state) };
      case "beginStatementSet":
        this.state.statementSet = [];
        return done;
      case "endStatementSet":
        return this.#endStatementSet();
      case "createTable":
        return this.#createTable(statement);
      case "createView":
        catalogs.createTable(
          catalogs.complete(statement.name),
          this.#view(statement),
          statement.isTemporary,
          statement.ifNotExists,
        );
        return done;
      case "createCatalog":
        catalogs.createCatalog(statement.name.path[0]!, statement.options, statement.comment, statement.ifNotExists);
        return done;
      case "createDatabase": {
        const { path } = statement.name;
        catalogs.createDatabase(
          path.at(-2) ?? catalogs.currentCatalog,
          path.at(-1)!,
          statement.options,
          statement.ifNotExists,
        );
        return done;
      }
      case "createFunction":
        return createFunction(catalogs, statement);
      case "createModel":
        return this.#createModel(statement);
      case "createMaterializedTable":
        return this.#createMaterializedTable(statement);
      case "createConnection":
        throw invalid("There are no connections. A table has all options that it needs.", statement.name.at);
      case "drop":
        return this.#drop(statement);
      case "alterTable":
      case "alterView":
      case "alterCatalog":
      case "alterDatabase":
      case "alterModel":
      case "alterFunction":
      case "alterMaterializedTable":
      case "alterConnection":
        return alter(this.state, statement, this.#functions, (view) => this.#view(view));
      case "show":
        return show(this.state, statement);
      case "showColumns":
        return showColumns(this.state, statement);
      case "showPartitions":
        return showPartitions(this.state, statement);
      case "showCreate":
        return showCreate(this.state, statement);
      case "showCurrent":
        return statement.object === "catalog"
          ? textRows(["current catalog name"], [[catalogs.currentCatalog]])
          : textRows(["current database name"], [[catalogs.currentDatabase]]);
      case "describe":
        return describe(this.state, statement, statement.isExtended);
      case "explain":
        return this.#explain(statement);
      case "use":
        catalogs.use(statement.object, statement.name);
        return done;
      case "set":
        return this.#set(statement);
      case "reset":
        return this.#reset(statement.key);
      case "useModules":
      case "loadModule":
      case "unloadModule":
        return this.#changeModules(statement);
      case "analyze":
        return refuseAnalysis(writableTable(catalogs, statement.table), statement);
      case "truncate":
        writableTable(catalogs, statement.table);
        throw runError("TRUNCATE is for tables of files and databases in batch mode on a Flink cluster.");
      case "delete":
      case "update":
        writableTable(catalogs, statement.table);
        throw new SqlError(
          "plan",
          "Tables here take INSERT only. With a primary key, a new row replaces the old one.",
          statement.table.at,
        );
      case "call":
        throw invalid(`There is no procedure ${statement.name.path.join(".")}.`, statement.name.at);
      case "addJar":
        return addJar(this.state, statement.path);
      case "removeJar":
        return removeJar(this.state, statement.path);
      case "executePlan":
      case "compilePlan":
        throw runError("Plans are not kept in files. A job resumes with its state when its script runs again.");
      case "describeJob":
      case "stopJob":
        throw runError(`There is no job ${statement.job}. SHOW JOBS lists them.`);
      case "quit":
      case "help":
      case "clear":
        return { kind: "client", command: statement.kind };
    }
  }

  /** The columns that a query returns. @throws SqlError if a name in it is unknown, or types do not fit. */
  columns(query: QueryNode): readonly ResultColumn[] {
    return this.#planner.columns(query, this.state);
  }

  /** Whether the queries in a statement are valid with the present tables. Changes nothing. */
  canPlan(statement: Statement): boolean {
    const planner = this.#planner;
    try {
      if (statement.kind === "explain") return this.canPlan(statement.statement);
      if (statement.kind === "insert") planner.inserts([statement], this.state);
      else if (statement.kind === "statementSet") planner.inserts(statement.inserts, this.state);
      else if (statement.kind === "endStatementSet") planner.inserts(this.state.statementSet ?? [], this.state);
      else if (statement.kind === "query") planner.query(statement.query, this.state);
      else if ("query" in statement && statement.query) planner.columns(statement.query, this.state);
      return true;
    } catch (error) {
      if (error instanceof SqlError) return false;
      throw error;
    }
  }

  #insert(statement: StatementOf<"insert">): StatementResult {
    const set = this.state.statementSet;
    const plan = this.#planner.inserts([statement], this.state);
    if (set === null) return { kind: "inserts", plan };
    set.push(statement);
    return done;
  }

  #endStatementSet(): StatementResult {
    const inserts = this.state.statementSet;
    if (inserts === null)
      throw runError("END closes a statement set, and none is open. BEGIN STATEMENT SET opens one.");
    this.state.statementSet = null;
    if (inserts.length === 0) throw runError("The statement set is empty.");
    return { kind: "inserts", plan: this.#planner.inserts(inserts, this.state) };
  }

  #createTable(statement: StatementOf<"createTable">): StatementResult {
    const { catalogs } = this.state;
    const { ifNotExists, isTemporary, name, query, replaces } = statement;
    const path = catalogs.complete(name);
    const old = catalogs.declared(path);
    if (replaces === "always" && old === null) throw runError(`There is no table ${pathText(path)} to replace.`);
    if (query === null) {
      catalogs.createTable(path, createTable(statement, catalogs, this.#functions), isTemporary, ifNotExists);
      return done;
    }
    const found = this.#planner.columns(query, this.state).map(({ name, type }): Column => ({ name, type }));
    const table = this.tableOfQuery(statement, found);
    if (old !== null && ifNotExists) return done;
    const replaced = replaces === "never" ? null : old;
    if (replaced !== null) catalogs.dropTable(path, "table", isTemporary, false);
    catalogs.createTable(path, table, isTemporary, false);
    const insert: InsertNode = {
      kind: "insert",
      target: { path, at: name.at },
      hints: [],
      isOverwrite: false,
      partition: [],
      columns: found.map((column) => ({ path: [column.name], at: name.at })),
      query,
      onConflict: null,
      at: statement.at,
    };
    try {
      return { kind: "inserts", plan: this.#planner.inserts([insert], this.state) };
    } catch (error) {
      catalogs.dropTable(path, "table", isTemporary, true);
      if (replaced !== null) catalogs.createTable(path, replaced.table, isTemporary, false);
      throw error;
    }
  }

  /**
   * CREATE TABLE … AS takes its columns from the query (`found`). The statement can change them in three ways:
   *
   * - It can give a column another type. The column keeps its place.
   * - It can add columns. They come first.
   * - It can name all columns in another order.
   */
  tableOfQuery(statement: StatementOf<"createTable">, found: readonly Column[]): CatalogTable {
    const { columns, names } = statement.schema;
    const named = names.map(({ path, at }) => {
      const column = found.find(({ name }) => name === path.join("."));
      if (column === undefined) throw invalid(`The query has no column ${path.join(".")}.`, at);
      return column;
    });
    if (named.length > 0 && named.length !== found.length) {
      const all = found.map(({ name }) => name).join(", ");
      throw invalid(
        `The table names ${named.length} columns, and its query has ${found.length}: ${all}.`,
        names[0]!.at,
      );
    }
    const ordered = named.length > 0 ? named : found;
    const retyped = new Set(columns.flatMap(({ path, type }) => (type === null ? [] : [path.join(".")])));
    const kept = ordered.filter(({ name }) => !retyped.has(name));
    const table = createTable(statement, this.state.catalogs, this.#functions, kept);
    const placeOf = (column: Column): number => ordered.findIndex(({ name }) => name === column.name);
    return { ...table, columns: [...table.columns].sort((one, other) => placeOf(one) - placeOf(other)) };
  }

  #view({
    columns,
    comment,
    query,
    queryText,
  }: Pick<StatementOf<"createView">, "columns" | "comment" | "query" | "queryText">): CatalogView {
    const found = this.#planner.columns(query, this.state);
    if (columns !== null && columns.length !== found.length) {
      throw invalid(
        `The view names ${columns.length} columns, and its query has ${found.length}: ${found.map(({ name }) => name).join(", ")}.`,
        columns[0]!.at,
      );
    }
    const named = found.map(({ name, type }, i): Column => ({ name: columns?.[i]?.path[0] ?? name, type }));
    if (columns === null) refuseSameNames(query);
    const expandedText = withFullNames(queryText, (path) => this.state.catalogs.complete({ path, at: query.at }));
    return {
      kind: "view",
      columns: named,
      query: parseQuery(expandedText),
      text: queryText,
      expandedText,
      comment,
    };
  }

  /** Outside a gateway no job outlives the process, so the query runs whenever the table is read, like that of a view. */
  #createMaterializedTable(statement: StatementOf<"createMaterializedTable">): StatementResult {
    const { catalogs } = this.state;
    freshnessMsOf(statement.freshness);
    const view = this.#view({
      ...statement,
      columns: statement.schema.names.length > 0 ? statement.schema.names : null,
    });
    catalogs.createTable(
      catalogs.complete(statement.name),
      { ...view, isMaterialized: true },
      false,
      statement.ifNotExists,
    );
    return done;
  }

  #createModel(statement: StatementOf<"createModel">): StatementResult {
    const { catalogs } = this.state;
    const input = plainColumns(statement.input);
    const output = plainColumns(statement.output);
    if (input.length > 0 !== output.length > 0)
      throw invalid("A model has columns for INPUT and for OUTPUT, or for neither.", statement.name.at);
    if (statement.options.size === 0)
      throw invalid("A model needs options: WITH ('provider' = '…').", statement.name.at);
    const path = catalogs.complete(statement.name);
    const { models } = catalogs.database(path);
    if (models.has(path[2])) {
      if (statement.ifNotExists) return done;
      throw runError(`There is a model ${pathText(path)} already.`);
    }
    models.set(path[2], { input, output, comment: statement.comment, options: statement.options });
    return done;
  }

  #drop(statement: StatementOf<"drop">): StatementResult {
    const { catalogs } = this.state;
    const { ifExists, isTemporary, name, object } = statement;
    switch (object) {
      case "catalog":
        catalogs.dropCatalog(name.path[0]!, ifExists);
        return done;
      case "database":
        catalogs.dropDatabase(
          name.path.at(-2) ?? catalogs.currentCatalog,
          name.path.at(-1)!,
          ifExists,
          statement.isCascade,
        );
        return done;
      case "function":
        return dropFunction(catalogs, statement);
      case "model": {
        const path = catalogs.complete(name);
        if (!catalogs.database(path).models.delete(path[2]) && !ifExists)
          throw runError(`There is no model ${pathText(path)}.`);
        return done;
      }
      case "connection":
        throw invalid("There are no connections.", name.at);
      default:
        catalogs.dropTable(catalogs.complete(name), object, isTemporary, ifExists);
        return done;
    }
  }

  #explain({ statement }: StatementOf<"explain">): StatementResult {
    const answer = (text: string) => textRows(["result"], [[text]]);
    const planner = this.#planner;
    if (statement.kind === "query") return answer(planner.query(statement.query, this.state).explain());
    if (statement.kind === "insert") return answer(planner.inserts([statement], this.state).explain());
    if (statement.kind === "statementSet") return answer(planner.inserts(statement.inserts, this.state).explain());
    if (statement.kind === "createTable" && statement.query !== null)
      return answer(planner.query(statement.query, this.state).explain());
    throw invalid("EXPLAIN takes a query, INSERT or a statement set.", statement.at);
  }

  #set({ key, value }: StatementOf<"set">): StatementResult {
    if (key !== null) {
      this.state.settings.set(key, value!);
      return done;
    }
    const settings = [...this.state.settings].sort(([a], [b]) => compareNames(a, b));
    return textRows(["key", "value"], settings);
  }

  #reset(key: string | null): StatementResult {
    const { settings } = this.state;
    for (const each of key === null ? [...settings.keys()] : [key]) {
      const standard = this.#standardSettings.get(each);
      if (standard === undefined) settings.delete(each);
      else settings.set(each, standard);
    }
    return done;
  }

  #changeModules(statement: StatementOf<"useModules" | "loadModule" | "unloadModule">): StatementResult {
    const { state } = this;
    const isLoaded = (name: string) => state.modules.some((module) => module.name === name);
    const unknown = (name: string) => runError(`There is no module ${name}. SHOW FULL MODULES lists them.`);
    if (statement.kind === "useModules") {
      const names = statement.names.map(({ path }) => path[0]!);
      for (const [i, name] of names.entries()) {
        if (!isLoaded(name)) throw unknown(name);
        if (names.indexOf(name) !== i) throw runError(`The module ${name} is there twice.`);
      }
      const others = state.modules.filter(({ name }) => !names.includes(name));
      state.modules = [
        ...names.map((name) => ({ name, isUsed: true })),
        ...others.map(({ name }) => ({ name, isUsed: false })),
      ];
      return done;
    }
    const name = statement.name.path[0]!;
    if (statement.kind === "unloadModule") {
      if (!isLoaded(name)) throw unknown(name);
      state.modules = state.modules.filter((module) => module.name !== name);
      return done;
    }
    if (isLoaded(name)) throw runError(`The module ${name} is loaded already.`);
    if (name !== "core") throw runError(`There is no module ${name}. All functions are in the module core.`);
    state.modules = [...state.modules, { name, isUsed: true }];
    return done;
  }
}

function writableTable(catalogs: Catalogs, name: ObjectName): CatalogTable {
  const path = catalogs.complete(name);
  const found = catalogs.find(path);
  if (found?.table.kind !== "table")
    throw invalid(`There is no table ${pathText(path)}. SHOW TABLES lists them.`, name.at);
  return found.table;
}

function refuseAnalysis(table: CatalogTable, { columns, partition, table: name }: StatementOf<"analyze">): never {
  if (partition.length > 0 && table.partitionKeys.length === 0) throw invalid("The table is not partitioned.", name.at);
  const unknown = Array.isArray(columns)
    ? columns.find(({ path }) => !table.columns.some((column) => column.name === path[0]))
    : undefined;
  if (unknown !== undefined) throw invalid(`The table has no column ${unknown.path[0]}.`, unknown.at);
  throw runError("ANALYZE TABLE changes no plan here. Omit it.");
}

/** Refuses a view whose SELECT has two items with the same name, since the view would have two columns with this name. */
function refuseSameNames({ body }: QueryNode): void {
  if (body.kind !== "select") return;
  const seen = new Set<string>();
  for (const { alias, value } of body.items) {
    const name = alias ?? (value.kind === "name" ? value.path.at(-1)! : null);
    if (name === null) continue;
    if (seen.has(name)) throw invalid(`The view has two columns ${name}. Write AS with another name.`, value.at);
    seen.add(name);
  }
}
