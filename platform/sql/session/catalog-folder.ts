// A catalog in a folder, which outlives the session. Each file has the statement that creates its object.
import { resolve } from "node:path";
import { type Disk, DiskError } from "@blumfeld/core/base";
import {
  type CatalogFunction,
  type CatalogModel,
  type Database,
  type NamedObjects,
  pathText,
  runError,
} from "../catalog/catalogs.ts";
import { plainColumns } from "../catalog/check-table.ts";
import { optionsText, showCreateModel, showCreateTable, showCreateView } from "../catalog/show-create.ts";
import { type SharedFolder, StoredObjects } from "../catalog/stored-objects.ts";
import type { CatalogTable, CatalogView, Column, ObjectPath } from "../catalog/table.ts";
import { parseScript } from "../syntax/index.ts";
import type { Statement, StatementOf } from "../syntax/statements.ts";
import { quotedText } from "../syntax/text.ts";
import type { QueryNode } from "../syntax/tree.ts";
import { quotedName } from "../types/text.ts";
import type { ResultColumn } from "./result.ts";

/** What the session does for a catalog that reads its files. */
export interface CatalogReader {
  table(statement: StatementOf<"createTable">): CatalogTable;
  columns(query: QueryNode): readonly ResultColumn[];
}

/** Returns the databases in a folder. A new folder is readable only by its owner, since options may have passwords. */
export function openCatalogFolder(
  disk: Disk,
  given: string,
  catalog: string,
  reader: CatalogReader,
  shared?: SharedFolder,
): NamedObjects<Database> {
  const folder = resolve(given);
  try {
    if (disk.status(folder) === null) {
      disk.makeDirectory(folder);
      disk.makePrivate?.(folder);
    }
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw runError(`The catalog's folder cannot be created: ${error.message}`);
  }
  const objects = <T>(
    database: string,
    kind: string,
    write: (path: ObjectPath, object: T) => string,
    read: (text: string) => T,
  ): NamedObjects<T> =>
    new StoredObjects<T>(
      disk,
      folder,
      {
        within: [database],
        kind,
        write: (name, object) => write([catalog, database, name], object),
        read: (_, text) => read(text),
      },
      shared,
    );
  return new StoredObjects<Database>(
    disk,
    folder,
    {
      within: [],
      kind: "database",
      write: (name, { options }) => `CREATE DATABASE ${pathText([catalog, name])}\n${optionsText(options)}`,
      read: (name, text) => ({
        options: new Map(only(text, "createDatabase").options),
        tables: objects(
          name,
          "table",
          (path, table) => writeTable(path, table, reader),
          (file) => readTable(file, reader),
        ),
        functions: objects(name, "function", writeFunction, readFunction),
        models: objects(name, "model", showCreateModel, readModel),
      }),
    },
    shared,
  );
}

function only<Kind extends Statement["kind"]>(text: string, ...kinds: readonly Kind[]): StatementOf<Kind> {
  const [statement, ...more] = parseScript(text);
  if (statement === undefined || more.length > 0 || !kinds.includes(statement.kind as Kind))
    throw runError("The file must have the one CREATE statement of its object. Correct it, or remove it.");
  return statement as StatementOf<Kind>;
}

function writeTable(path: ObjectPath, table: CatalogTable | CatalogView, reader: CatalogReader): string {
  if (table.kind === "table") return showCreateTable(path, table, false);
  const text = showCreateView(path, { ...table, expandedText: withFixedColumns(table, reader) }, false);
  return table.isMaterialized === true ? text.replace("CREATE VIEW", "CREATE MATERIALIZED TABLE") : text;
}

/** Names the columns that `*` stands for now. They then keep their places if a table or a topic gets other columns. */
function withFixedColumns({ expandedText, query }: CatalogView, reader: CatalogReader): string {
  if (!/(\b(SELECT|DISTINCT|ALL)|[,./])\s*\*/i.test(expandedText) || expandedText.includes(fixedAlias))
    return expandedText;
  const names = reader.columns(query).map(({ name }) => quotedName(name));
  if (new Set(names).size < names.length) return expandedText;
  return `SELECT ${names.join(", ")} FROM (\n${expandedText}\n) AS ${fixedAlias}`;
}

const fixedAlias = "`$stored`";

function readTable(text: string, reader: CatalogReader): CatalogTable | CatalogView {
  const statement = only(text, "createTable", "createView", "createMaterializedTable");
  if (statement.kind === "createTable") return reader.table(statement);
  const { comment, query, queryText } = statement;
  const isMaterialized = statement.kind === "createMaterializedTable";
  const names = isMaterialized ? statement.schema.names : statement.columns;
  if (names === null || names.length === 0)
    throw runError("A stored view must name its columns: CREATE VIEW v (a, b).");
  // The types are found only when they are needed. The view can then be listed and dropped, even if its tables are gone.
  const columns = names.map(
    ({ path: [name] }, index): Column => ({
      name: name!,
      get type() {
        const column = reader.columns(query)[index];
        if (column === undefined) throw runError(`The query of the view has no column for ${name}. Create it again.`);
        return column.type;
      },
    }),
  );
  return { kind: "view", columns, query, text: queryText, expandedText: queryText, comment, isMaterialized };
}

function writeFunction(path: ObjectPath, { className, language, resources }: CatalogFunction): string {
  const isModule = language === "TYPESCRIPT";
  // The next session may have another working directory.
  const place = isModule ? className.replace(/^[^#]*/, (file) => resolve(file)) : className;
  const jars = resources.length === 0 ? "" : ` USING ${resources.map((uri) => `JAR ${quotedText(uri)}`).join(", ")}`;
  return `CREATE FUNCTION ${pathText(path)} AS ${quotedText(place)} LANGUAGE ${isModule ? "JAVASCRIPT" : language}${jars}\n`;
}

function readFunction(text: string): CatalogFunction {
  const { className, language, resources } = only(text, "createFunction");
  return {
    className,
    language: language === "JAVASCRIPT" ? "TYPESCRIPT" : language === "SQL" ? "JAVA" : (language ?? "JAVA"),
    resources: resources.map(({ uri }) => uri),
  };
}

function readModel(text: string): CatalogModel {
  const { comment, input, options, output } = only(text, "createModel");
  return { input: plainColumns(input), output: plainColumns(output), comment, options };
}
