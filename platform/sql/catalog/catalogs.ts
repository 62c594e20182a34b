// The catalogs of a session, their databases, and the tables, functions and models in these. Temporary objects are kept apart from the catalogs, and hide
// others with the same name.

import { SqlError } from "../errors.ts";
import type { AnyUserFunction } from "../functions/user/index.ts";
import type { ObjectName } from "../syntax/statements.ts";
import { quotedName } from "../types/text.ts";
import type { SqlType } from "../types/type.ts";
import { ColumnUses } from "./column-uses.ts";
import { icebergOptionsOf, jdbcCatalogOptions, jdbcCatalogProblem, remoteTypeOf } from "./remote/remote-options.ts";
import type { CatalogTable, CatalogView, ObjectPath, TableLookup } from "./table.ts";
import type { TablesOfTopic } from "./topic-tables.ts";

export interface CatalogFunction {
  /** The Java class of a function, or the file and the export of a function in TypeScript or JavaScript: './functions.mjs#discount'. */
  readonly className: string;
  readonly language: "JAVA" | "SCALA" | "PYTHON" | "TYPESCRIPT";
  readonly resources: readonly string[];
  /** The function itself, if a program has registered it instead of naming a file. */
  readonly made?: AnyUserFunction;
}

export interface CatalogModel {
  readonly input: readonly { readonly name: string; readonly type: SqlType }[];
  readonly output: readonly { readonly name: string; readonly type: SqlType }[];
  readonly comment: string | null;
  readonly options: ReadonlyMap<string, string>;
}

/** Objects by their names: a Map, or the files of a catalog's folder. */
export interface NamedObjects<T> extends Iterable<[string, T]> {
  readonly size: number;
  keys(): Iterable<string>;
  has(name: string): boolean;
  get(name: string): T | undefined;
  set(name: string, object: T): unknown;
  delete(name: string): boolean;
}

/** Returns the databases that are stored in a folder. */
export type OpenFolder = (folder: string, catalog: string) => NamedObjects<Database>;

/** Decides from which files a session may load functions. A place is a file and its export: './functions.mjs#discount'. */
export interface ModuleRights {
  allows(place: string): boolean;
  /** Is called before each use of a function. Throws if it is not allowed. */
  require(place: string): void;
}

export interface Database {
  readonly options: Map<string, string>;
  readonly tables: NamedObjects<CatalogTable | CatalogView>;
  readonly functions: NamedObjects<CatalogFunction>;
  readonly models: NamedObjects<CatalogModel>;
}

export interface Catalog {
  readonly databases: NamedObjects<Database>;
  readonly defaultDatabase: string;
  readonly options: Map<string, string>;
  comment: string | null;
}

export const defaultCatalogName = "default_catalog";
const defaultDatabaseName = "default_database";

export const pathText = (path: readonly string[]): string => path.map(quotedName).join(".");
export const keyOf = (path: readonly string[]): string => path.map(quotedName).join(".");

/**
 * Puts the name of a function into lower case, because functions are found whatever the case of their names. The names of catalog and database stay as they
 * are.
 */
export const lowered = ([catalog, database, name]: ObjectPath): ObjectPath => [catalog, database, name.toLowerCase()];

type TableKind = "table" | "view" | "materializedTable";

const kindOf = (table: CatalogTable | CatalogView | undefined): TableKind | undefined =>
  table?.kind === "view" && table.isMaterialized === true ? "materializedTable" : table?.kind;

export const isDefault = ([catalog, database]: readonly string[]): boolean =>
  catalog === defaultCatalogName && database === defaultDatabaseName;

export const newDatabase = (): Database => ({
  options: new Map(),
  tables: new Map(),
  functions: new Map(),
  models: new Map(),
});

/** Whether these are the options of a Kafka table that names no brokers. */
export const lacksCluster = (options: ReadonlyMap<string, string>): boolean =>
  /^(upsert-)?kafka$/.test(options.get("connector") ?? "") && !options.has("properties.bootstrap.servers");

export const runError = (message: string): SqlError => new SqlError("run", message);

export class Catalogs implements TableLookup {
  readonly catalogs = new Map<string, Catalog>();
  readonly temporaryTables = new Map<
    string,
    { readonly path: ObjectPath; readonly table: CatalogTable | CatalogView }
  >();
  readonly temporaryFunctions = new Map<string, CatalogFunction>();
  readonly systemFunctions = new Map<string, CatalogFunction>();
  /** Topics that are tables without CREATE TABLE. They belong to the default database. A table that was created there with the same name hides the topic. */
  readonly topics = {
    names: [] as readonly string[],
    tables: new Map<string, CatalogTable>(),
    /** What is known of each topic. For each statement, `tables` gets the form of its table that the statement needs. */
    found: new Map<string, TablesOfTopic>(),
    /** How the last statement that has named a topic uses the columns. */
    uses: new ColumnUses(),
  };
  /** The gateway's materialized tables, by `keyOf` their paths. Like topics, they are hidden by created tables. */
  readonly materialized = new Map<string, { readonly path: ObjectPath; readonly table: CatalogTable }>();
  /** Whether CREATE TABLE and CREATE VIEW replace an object that exists, as in a script that is applied again. */
  isReplacing = false;
  /** The settings with which Kafka's clients reach the session's cluster. */
  cluster: Readonly<Record<string, string>> | undefined;
  /** Null: all files. */
  modules: ModuleRights | null = null;
  currentCatalog = defaultCatalogName;
  currentDatabase = defaultDatabaseName;

  readonly #openFolder: OpenFolder | undefined;

  /** `folder`: where the default catalog is stored. Without `openFolder`, all catalogs are in memory. */
  constructor(openFolder?: OpenFolder, folder?: string) {
    this.#openFolder = openFolder;
    this.#addCatalog(defaultCatalogName, folder, {
      defaultDatabase: defaultDatabaseName,
      options: new Map(),
      comment: null,
    });
  }

  #addCatalog(name: string, folder: string | undefined, catalog: Omit<Catalog, "databases">): void {
    const databases = folder === undefined ? new Map<string, Database>() : this.#openFolder?.(folder, name);
    if (databases === undefined) throw runError("This session has no disk for a catalog of the type 'file'.");
    if (!databases.has(catalog.defaultDatabase)) databases.set(catalog.defaultDatabase, newDatabase());
    this.catalogs.set(name, { ...catalog, databases });
  }

  /** Adds the current catalog and database to a name without them. */
  complete({ path, at }: ObjectName): ObjectPath {
    if (path.length > 3)
      throw new SqlError(
        "validate",
        `A name has a catalog, a database and a name at most, not ${path.length} parts.`,
        at,
      );
    const name = path.at(-1)!;
    return [path.at(-3) ?? this.currentCatalog, path.at(-2) ?? this.currentDatabase, name];
  }

  /** Finds a table as a statement uses it. A Kafka table without an address gets that of the session's cluster. */
  find(path: readonly string[]) {
    const found = this.declared(path);
    if (found?.table.kind !== "table" || this.cluster === undefined || !lacksCluster(found.table.options)) return found;
    const defaults = Object.entries(this.cluster).map(([name, value]) => [`properties.${name}`, value] as const);
    return { ...found, table: { ...found.table, options: new Map([...defaults, ...found.table.options]) } };
  }

  /** Finds a table as it was written. */
  declared(path: readonly string[]) {
    if (path.length === 0 || path.length > 3) return null;
    const full: ObjectPath = [path.at(-3) ?? this.currentCatalog, path.at(-2) ?? this.currentDatabase, path.at(-1)!];
    const temporary = this.temporaryTables.get(keyOf(full));
    if (temporary !== undefined) return { path: full, table: temporary.table, isTemporary: true };
    const created = this.catalogs.get(full[0])?.databases.get(full[1])?.tables.get(full[2]);
    const table =
      created ??
      this.materialized.get(keyOf(full))?.table ??
      (isDefault(full) ? this.topics.tables.get(full[2]) : undefined);
    return table === undefined ? null : { path: full, table, isTemporary: false };
  }

  /** Registers a function of the program under this name, in all databases. It replaces an earlier function with the same name. */
  registerFunction(name: string, made: AnyUserFunction): void {
    this.systemFunctions.set(name.toLowerCase(), { className: name, language: "TYPESCRIPT", resources: [], made });
  }

  functionOf(name: ObjectName): CatalogFunction | null {
    const path = this.complete(name);
    const simple = name.path.length === 1 ? this.systemFunctions.get(path[2].toLowerCase()) : undefined;
    const known = this.catalogs.get(path[0])?.databases.get(path[1])?.functions;
    return simple ?? this.temporaryFunctions.get(keyOf(lowered(path))) ?? known?.get(path[2].toLowerCase()) ?? null;
  }

  /** @throws SqlError if there is no such catalog or database. */
  database([catalogName, databaseName]: readonly string[]): Database {
    const catalog = this.catalogs.get(catalogName!);
    if (catalog === undefined)
      throw runError(`There is no catalog ${quotedName(catalogName!)}. SHOW CATALOGS lists them.`);
    const database = catalog.databases.get(databaseName!);
    if (database === undefined)
      throw runError(
        `There is no database ${quotedName(databaseName!)} in ${quotedName(catalogName!)}. SHOW DATABASES lists them.`,
      );
    return database;
  }

  createTable(path: ObjectPath, table: CatalogTable | CatalogView, isTemporary: boolean, ifNotExists: boolean): void {
    const key = keyOf(path);
    const known = isTemporary ? this.temporaryTables : this.database(path).tables;
    if (known.has(isTemporary ? key : path[2])) {
      if (ifNotExists) return;
      const kind = isTemporary ? "temporary table or view" : "table or view";
      if (!this.isReplacing)
        throw runError(`There is a ${kind} ${pathText(path)} already. Drop it first, or write IF NOT EXISTS.`);
    }
    if (isTemporary) this.temporaryTables.set(key, { path, table });
    else this.database(path).tables.set(path[2], this.#asStored(path, table));
  }

  /** A table in an Iceberg catalog names no connector. It gets that, and the way to the catalog, from there. */
  #asStored(path: ObjectPath, table: CatalogTable | CatalogView): CatalogTable | CatalogView {
    const options = this.catalogs.get(path[0])?.options ?? new Map<string, string>();
    if (table.kind === "view" || remoteTypeOf(options) !== "iceberg") return table;
    return { ...table, options: icebergOptionsOf(options, path, table.options) };
  }

  /** Copies all catalogs into memory, so that later statements change nothing that is stored. */
  detach(): void {
    for (const [name, catalog] of this.catalogs) {
      if (catalog.databases instanceof Map) continue;
      const databases = [...catalog.databases].map(
        ([key, { functions, models, options, tables }]): [string, Database] => [
          key,
          {
            options: new Map(options),
            tables: new Map(tables),
            functions: new Map(functions),
            models: new Map(models),
          },
        ],
      );
      this.catalogs.set(name, { ...catalog, databases: new Map(databases) });
    }
  }

  dropTable(path: ObjectPath, kind: TableKind, isTemporary: boolean, ifExists: boolean): void {
    const words = kind === "materializedTable" ? "materialized table" : kind;
    const key = keyOf(path);
    const temporary = this.temporaryTables.get(key);
    if (isTemporary) {
      if (kindOf(temporary?.table) === kind) this.temporaryTables.delete(key);
      else if (!ifExists) throw runError(`There is no temporary ${words} ${pathText(path)}.`);
      return;
    }
    if (kindOf(temporary?.table) === kind) {
      throw runError(
        `A temporary ${words} hides ${pathText(path)}. Write DROP TEMPORARY ${words.toUpperCase()} first.`,
      );
    }
    const tables = this.catalogs.get(path[0])?.databases.get(path[1])?.tables;
    if (tables !== undefined && kindOf(tables.get(path[2])) === kind) tables.delete(path[2]);
    else if (!ifExists) throw runError(`There is no ${words} ${pathText(path)}.`);
  }

  createCatalog(
    name: string,
    options: ReadonlyMap<string, string>,
    comment: string | null,
    ifNotExists: boolean,
  ): void {
    if (this.catalogs.has(name)) {
      if (ifNotExists) return;
      throw runError(`There is a catalog ${quotedName(name)} already.`);
    }
    checkCatalogOptions(options);
    const defaultDatabase = options.get("default-database") ?? "default";
    this.#addCatalog(name, options.get("path"), { defaultDatabase, options: new Map(options), comment });
  }

  dropCatalog(name: string, ifExists: boolean): void {
    if (!this.catalogs.has(name)) {
      if (ifExists) return;
      throw runError(`There is no catalog ${quotedName(name)}.`);
    }
    if (name === this.currentCatalog)
      throw runError(`The catalog ${quotedName(name)} is in use. Write USE CATALOG with another one first.`);
    this.catalogs.delete(name);
  }

  createDatabase(catalogName: string, name: string, options: ReadonlyMap<string, string>, ifNotExists: boolean): void {
    const catalog = this.catalogs.get(catalogName);
    if (catalog === undefined) throw runError(`There is no catalog ${quotedName(catalogName)}.`);
    if (catalog.databases.has(name)) {
      if (ifNotExists) return;
      throw runError(`There is a database ${quotedName(name)} in ${quotedName(catalogName)} already.`);
    }
    const database = newDatabase();
    for (const [key, value] of options) database.options.set(key, value);
    catalog.databases.set(name, database);
  }

  dropDatabase(catalogName: string, name: string, ifExists: boolean, isCascade: boolean): void {
    if (catalogName === this.currentCatalog && name === this.currentDatabase) {
      throw runError(`The database ${quotedName(name)} is in use. Write USE with another one first.`);
    }
    const databases = this.catalogs.get(catalogName)?.databases;
    const database = databases?.get(name);
    if (databases === undefined || database === undefined) {
      if (ifExists) return;
      throw runError(`There is no database ${quotedName(name)} in ${quotedName(catalogName)}.`);
    }
    if (!isCascade && database.tables.size + database.functions.size > 0) {
      throw runError(
        `The database ${quotedName(name)} is not empty. DROP DATABASE … CASCADE drops it with everything in it.`,
      );
    }
    for (const objects of [database.tables, database.functions, database.models])
      for (const each of [...objects.keys()]) objects.delete(each);
    databases.delete(name);
  }

  use(kind: "catalog" | "database", { path, at }: ObjectName): void {
    if (kind === "catalog") {
      const [name] = path;
      const catalog = this.catalogs.get(name!);
      if (catalog === undefined) throw runError(`There is no catalog ${quotedName(name!)}. SHOW CATALOGS lists them.`);
      this.currentCatalog = name!;
      const { databases, defaultDatabase } = catalog;
      this.currentDatabase = databases.has(defaultDatabase) ? defaultDatabase : [...databases.keys()][0]!;
      return;
    }
    if (path.length > 2) throw new SqlError("validate", "USE takes a database, or a catalog and a database.", at);
    const catalogName = path.at(-2) ?? this.currentCatalog;
    const databaseName = path.at(-1)!;
    this.database([catalogName, databaseName]);
    this.currentCatalog = catalogName;
    this.currentDatabase = databaseName;
  }
}

export function checkCatalogOptions(options: ReadonlyMap<string, string>): void {
  const type = options.get("type");
  if (type === undefined) throw runError("A catalog needs the option 'type': WITH ('type' = 'generic_in_memory').");
  if (!["generic_in_memory", "file", "iceberg", "jdbc"].includes(type))
    throw runError(`There is no catalog type '${type}'. There are generic_in_memory, file, iceberg and jdbc.`);
  // The connector checks the options of an Iceberg catalog, because its tables have the same ones.
  if (type === "iceberg" && !options.has("path")) return;
  const problem = type === "jdbc" ? jdbcCatalogProblem(options) : null;
  if (problem !== null) throw runError(problem);
  if (type === "file" && !options.get("path"))
    throw runError("A catalog of the type 'file' needs its folder: 'path' = '…'.");
  const own = type === "file" ? ["path"] : type === "jdbc" ? jdbcCatalogOptions : [];
  const known = [...new Set(["type", "default-database", "property-version", ...own])];
  for (const key of options.keys()) {
    if (!known.includes(key)) throw runError(`A catalog has no option '${key}'. There are ${known.join(", ")}.`);
  }
}
