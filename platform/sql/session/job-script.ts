// Writes down what a job needs to be planned again in another process: the settings and functions of its session, the tables and views that its statement
// names, and the statement itself.

import { createHash } from "node:crypto";
import {
  type CatalogFunction,
  type Catalogs,
  defaultCatalogName,
  isDefault,
  lacksCluster,
  pathText,
} from "../catalog/catalogs.ts";
import { remoteTypeOf } from "../catalog/remote/remote-options.ts";
import { showCreateCatalog, showCreateTable, showCreateView } from "../catalog/show-create.ts";
import type { ObjectPath } from "../catalog/table.ts";
import type { StatementPlan } from "../jobs/runnable-plan.ts";
import { changedScript, readJobScript } from "../jobs/stored-script.ts";
import { parseScript } from "../syntax/index.ts";
import { Lexer } from "../syntax/lexer.ts";
import type { Statement, StatementOf } from "../syntax/statements.ts";
import { quotedText } from "../syntax/text.ts";
import { sessionZoneName, timeZoneSetting } from "../values/session-zone.ts";
import { namedTables } from "./discover.ts";
import type { SessionState } from "./state.ts";

/**
 * Writes the script for the job that a statement starts. `set`: if the statement is the END of a statement set, the INSERT statements since BEGIN STATEMENT
 * SET.
 */
export function writeJobScript(
  statement: Statement,
  set: readonly StatementOf<"insert">[] | null,
  { catalogs, settings }: SessionState,
): string {
  const created = new Map<string, string>();
  const places = new Map<string, string>();
  const addPlace = ([catalog, database]: readonly string[]): void => {
    if (catalog !== defaultCatalogName) {
      // The job keeps its own copies of the tables, so a later change of a stored catalog does not reach it.
      const { comment, defaultDatabase, options: own } = catalogs.catalogs.get(catalog!)!;
      const inMemory = new Map(Object.entries({ type: "generic_in_memory", "default-database": defaultDatabase }));
      // CREATE TABLE … AS takes the options of its table from an Iceberg catalog.
      const options = remoteTypeOf(own) === "iceberg" ? own : inMemory;
      places.set(catalog!, showCreateCatalog(catalog!, { comment, options }));
    }
    if (isDefault([catalog!, database!])) return;
    const path = pathText([catalog!, database!]);
    places.set(path, `CREATE DATABASE IF NOT EXISTS ${path}`);
  };
  const add = (path: readonly string[]): void => {
    const found = catalogs.find(path);
    const name = found === null ? "" : pathText(found.path);
    if (found === null || created.has(name)) return;
    const { isTemporary, table } = found;
    if (!isTemporary) addPlace(found.path);
    // In the script, the tables that a view reads must be created before the view.
    if (table.kind === "view") for (const each of namedTables(parseScript(table.expandedText)[0]!)) add(each);
    const show = (place: ObjectPath): string =>
      table.kind === "view" ? showCreateView(place, table, isTemporary) : showCreateTable(place, table, isTemporary);
    created.set(name, show(found.path));
  };
  const statements = set ?? [statement];
  for (const each of statements) for (const path of namedTables(each)) add(path);
  // REPLACE TABLE … AS needs a table that it can replace, so the script creates that first.
  if (statement.kind === "createTable" && statement.replaces === "always") add(statement.name.path);
  // The script contains all functions of the session, whether the query calls them or not, because they are small.
  const functions: string[] = [];
  // The script does not contain functions that a program has registered in its own code. The process that runs the script must register them again.
  const addFunction = (kind: string, name: string, { className, language, made }: CatalogFunction): void => {
    if (language === "TYPESCRIPT" && made === undefined && catalogs.modules?.allows(className) !== false)
      functions.push(`CREATE ${kind} IF NOT EXISTS ${name} AS ${quotedText(className)}`);
  };
  for (const [catalog, { databases }] of catalogs.catalogs)
    for (const [database, known] of databases)
      for (const [name, made] of known.functions) {
        addPlace([catalog, database]);
        addFunction("FUNCTION", pathText([catalog, database, name]), made);
      }
  for (const [key, made] of catalogs.temporaryFunctions) addFunction("TEMPORARY FUNCTION", key, made);
  for (const [name, made] of catalogs.systemFunctions) addFunction("TEMPORARY SYSTEM FUNCTION", pathText([name]), made);
  const current = [catalogs.currentCatalog, catalogs.currentDatabase];
  addPlace(current);
  const text =
    set === null
      ? withAddress(statement, catalogs)
      : `EXECUTE STATEMENT SET BEGIN\n${set.map((insert) => `${insert.text};\n`).join("")}END`;
  return changedScript(null, {
    // The next process may run on a machine in another time zone.
    settings: { ...Object.fromEntries(settings), [timeZoneSetting]: sessionZoneName(settings) },
    statements: [...places.values(), `USE ${pathText(current)}`, ...functions, ...created.values(), text],
  });
}

/** Like the other tables of a script, that of a CREATE TABLE … AS gets the address that it has taken from its session. */
function withAddress(statement: Statement, { cluster = {} }: Catalogs): string {
  const { text } = statement;
  if (statement.kind !== "createTable" || !lacksCluster(statement.options)) return text;
  const added = Object.entries(cluster)
    .filter(([name]) => !statement.options.has(`properties.${name}`))
    .map(([name, value]) => `${quotedText(`properties.${name}`)} = ${quotedText(value)}, `);
  const lexer = new Lexer(text);
  // Only the list of options has a WITH that is followed by a parenthesis.
  for (let [last, token] = [lexer.next(), lexer.next()]; token.kind !== "end"; [last, token] = [token, lexer.next()])
    if (last.key === "WITH" && token.key === "(")
      return text.slice(0, token.end) + added.join("") + text.slice(token.end);
  return text;
}

/**
 * The text that is stored for a job that a program has started. Other jobs store their SQL script here, with which they can be started again. A program has to
 * start its job again itself; the job then goes on with the same state.
 */
export const programScript = (plan: StatementPlan): string => {
  const shape = plan.stateShape?.(() => "") ?? "";
  return changedScript(null, { isOfProgram: true, state: createHash("sha256").update(shape).digest("hex") });
};

export const isOfProgram = (script: string): boolean => readJobScript(script).isOfProgram === true;
