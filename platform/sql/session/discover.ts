// Before a statement runs, looks for the tables that it names but nobody has created: if the session's cluster has a topic of this name, the topic becomes a
// table.

import { isDefault, lacksCluster } from "../catalog/catalogs.ts";
import { ColumnUses } from "../catalog/column-uses.ts";
import type { CatalogTable } from "../catalog/table.ts";
import { comparedNumbers, readForm, shownForm, type TopicForm, writtenForm } from "../catalog/topic-forms.ts";
import type { SampleSize } from "../catalog/topic-sample.ts";
import type { TablesOfTopic, TopicTables } from "../catalog/topic-tables.ts";
import { recordsHint, rowsHint, tombstonesHint } from "../connectors/kafka/table-hints.ts";
import { SqlError } from "../errors.ts";
import { isAggregate } from "../expressions/index.ts";
import type { TableUse } from "../jobs/job-guard.ts";
import { nodesOf } from "../syntax/nodes.ts";
import type { InsertNode, Statement } from "../syntax/statements.ts";
import type { PlacedCall, QueryNode, SelectNode } from "../syntax/tree.ts";
import { isCharacter, quotedName } from "../types/index.ts";
import type { Session } from "./session.ts";

/** After a topic's name, this asks for a row for each record, even if the records are changes of a table. */
const recordsSuffix = "$records";
/** This asks for the current rows, even if the name alone means the records. */
const rowsSuffix = "$rows";

const topicOf = (name: string): string => name.replace(/\$(records|rows)$/, "");

const isBatchMode = (settings: ReadonlyMap<string, string>): boolean =>
  settings.get("execution.runtime-mode")?.toLowerCase() === "batch";

/** `open` is called only if the statement needs the cluster. */
export async function discoverTopics(
  open: () => Promise<TopicTables>,
  statement: Statement,
  session: Session,
): Promise<void> {
  const { catalogs } = session.state;
  if (statement.kind === "show" && statement.objects === "tables" && statement.from === null) {
    catalogs.topics.names = await (await open()).names();
    return;
  }
  const sizes: readonly SampleSize[] = showsRowsAtOnce(statement, session) ? ["quick", "full"] : ["full"];
  const targets = new Set(nodesOf<InsertNode>(statement, "insert").map(({ target }) => target.path.at(-1)));
  let topics: TopicTables | undefined;
  for (const size of sizes) {
    for (const name of tableNames(statement, session)) {
      if (catalogs.find([name]) !== null && !catalogs.topics.tables.has(name)) continue;
      const wantsRecords = name.endsWith(recordsSuffix);
      const wantsRows = name.endsWith(rowsSuffix);
      topics ??= await open();
      const found = await topics.tables(topicOf(name), size, targets.has(name) ? "write" : "read", wantsRows);
      if (wantsRows && found?.rows === null)
        throw new SqlError(
          "validate",
          `The topic ${topicOf(name)} is not known as a table, so there is no ${name}. Create a table for it with 'connector' = 'upsert-kafka'.`,
        );
      if (found !== null) catalogs.topics.found.set(name, wantsRecords ? { ...found, rows: null } : found);
    }
    if (catalogs.topics.found.size === 0) return;
    if (!chooseTables(statement, session)) continue;
    // A small sample may have only integers where other records have fractions.
    const { found, uses } = catalogs.topics;
    if ([...found.values()].every((topic) => comparedNumbers(topic, uses).length === 0)) return;
  }
}

/** What the reader of `table` should know if it may expect the current rows. */
function deletionsHint(name: string, { description, hasTombstones, rows }: TablesOfTopic, table: CatalogTable) {
  if (table.primaryKey !== null) return rowsHint(name, description!);
  // In a topic of change data capture, a message before each tombstone tells of the deletion.
  const hasChanges = rows?.options.get("format")?.startsWith("debezium") === true;
  return recordsHint(name, description!) ?? (hasTombstones === true && !hasChanges ? tombstonesHint(name) : null);
}

const textNumbersHint = (column: string, topic: string): string =>
  `The column ${column} of ${topic} is read as a STRING, so its values are not compared as numbers. Write CAST(NULLIF(${quotedName(column)}, '') AS DOUBLE), which fails at a value that is not a number.`;

/** The warnings for a statement that reads these tables, if it reads topics by their names. */
export function topicHints(uses: readonly TableUse[], { state }: Session): string[] {
  const { found, tables } = state.catalogs.topics;
  const hints = uses.flatMap(({ operation, table: { path, table } }) => {
    const name = path[2];
    const description = found.get(name)?.description;
    const isByName = state.catalogs.find(path)?.table === tables.get(name);
    if (operation !== "read" || description === undefined || !isByName) return [];
    const topic = found.get(name)!;
    const hint = name.endsWith(recordsSuffix) ? null : deletionsHint(topicOf(name), topic, table);
    const texts = comparedNumbers(topic, state.catalogs.topics.uses, !isBatchMode(state.settings))
      .filter(([column]) => table.columns.some((each) => each.name === column && isCharacter(each.type)))
      .map(([column]) => textNumbersHint(column, topicOf(name)));
    return [hint ?? [], texts].flat();
  });
  return [...new Set(hints)];
}

/** Whether the statement only picks and computes rows of one table. Its user expects the first of them without delay. */
function showsRowsAtOnce(statement: Statement, { state }: Session): boolean {
  if (statement.kind !== "query" || statement.query.orderBy.length > 0) return false;
  const [select, ...others] = nodesOf<SelectNode>(statement, "select");
  const [path, ...joined] = namedTables(statement);
  if (select === undefined || path === undefined || others.length + joined.length > 0) return false;
  const isView = state.catalogs.find(path)?.table.kind === "view";
  return (
    !isView && !select.isDistinct && select.groupBy === null && !nodesOf<PlacedCall>(select, "call").some(isAggregate)
  );
}

/** Makes the table with a row for each record of a topic. */
type Choice = (topic: TablesOfTopic, name: string) => CatalogTable;

/** The forms that need nothing but the records' values, and the others. Each list has the preferred form first. */
function formsFor(statement: Statement): readonly (readonly TopicForm[])[] {
  // A job that writes must keep its columns when its script is applied again, whatever records have arrived since. So
  // it gets numbers only if it is invalid with strings, and otherwise a warning.
  const withNumbers = (forms: readonly TopicForm[]): TopicForm[] =>
    (statement.kind === "query" ? [true, false] : [false, true]).flatMap((hasNumbers) =>
      forms.map((form) => ({ ...form, hasNumbers })),
    );
  const rich = [false, true].flatMap((hasEventTime) =>
    (["used", "all"] as const).map((times) => ({ times, hasMetadata: true, hasEventTime })),
  );
  return [
    [...withNumbers([{ times: "onlyUsed" }, { times: "none" }]), { times: "none", isNewest: true }],
    // A statement that fails gets the last form, which has all that it names, and no time that it takes for a string.
    [...withNumbers(rich), { times: "used", hasMetadata: true, hasEventTime: true, hasNumbers: true }],
  ];
}

function choicesFor(statement: Statement, { state }: Session): readonly (readonly Choice[])[] {
  if (statement.kind === "showCreate") return [[(topic) => shownForm(topic, false)]];
  if (statement.kind === "describe" || statement.kind === "showColumns") return [[(topic) => shownForm(topic, true)]];
  const uses = new ColumnUses();
  const read = new Set<string>();
  const parts = new Set<Statement | QueryNode>([statement, ...(state.statementSet ?? [])]);
  for (const part of parts) {
    uses.add(part);
    for (const path of namedTables(part, false)) {
      read.add(path.at(-1)!);
      const table = state.catalogs.find(path)?.table;
      if (table?.kind === "view") parts.add(table.query);
    }
  }
  state.catalogs.topics.uses = uses;
  const hasIdleTimeout = state.settings.has("table.exec.source.idle-timeout");
  const choice =
    (form: TopicForm, isNarrow: boolean): Choice =>
    (topic, name) =>
      isNarrow && !read.has(name) ? writtenForm(topic) : readForm(topic, form, uses, hasIdleTimeout);
  return formsFor(statement).map((forms) =>
    [true, false].flatMap((isNarrow) => forms.map((form) => choice(form, isNarrow))),
  );
}

const readings = ["rows", "records"] as const;
/** What the names of keyed tables stand for in a statement, and those of topics with a database's changes. */
type Meaning = Readonly<Record<"ofTables" | "ofChanges", (typeof readings)[number]>>;

const isKeyed = ({ rows }: TablesOfTopic): boolean => rows?.options.get("connector") === "upsert-kafka";

const needsHistory = (names: readonly string[]): SqlError =>
  new SqlError(
    "validate",
    `The statement needs metadata columns or rows that never change, but reads the current rows of ${names.join(", ")}. For every version of the rows, write ${names.map((name) => `\`${topicOf(name)}${recordsSuffix}\``).join(" or ")}.`,
  );

/**
 * Gives the topics the first form with which the statement is valid. A topic with changes stands for the rows of their
 * table. It stands for its records in a statement that is valid only then, such as one that names `after` and `op`, or
 * one that writes into the topic. A keyed table always stands for its rows; its records are tried only for the error.
 * Returns false if the statement is valid with no form.
 */
function chooseTables(statement: Statement, session: Session): boolean {
  const { catalogs, settings } = session.state;
  const { found, tables } = catalogs.topics;
  // In batch mode a query must end, so it reads only the records that are there when it starts.
  const isBatch = isBatchMode(settings);
  const bounded = (table: CatalogTable): CatalogTable =>
    isBatch ? { ...table, options: new Map([...table.options, ["scan.bounded.mode", "latest-offset"]]) } : table;
  /** Returns a text that is the same for the same tables. */
  const apply = (choice: Choice, meaning: Meaning): string => {
    for (const [name, topic] of found) {
      const wantsRows = name.endsWith(rowsSuffix) || (isKeyed(topic) ? meaning.ofTables : meaning.ofChanges) === "rows";
      tables.set(name, bounded((wantsRows && topic.rows) || choice(topic, name)));
    }
    return JSON.stringify(
      [...tables.values()].map(({ columns, primaryKey, watermark }) => [columns, primaryKey, watermark?.column]),
    );
  };
  const groups = choicesFor(statement, session);
  const tried = new Set<string>();
  for (const ofTables of readings)
    for (const choices of groups)
      for (const ofChanges of readings)
        for (const choice of choices) {
          const isNew = tried.size < tried.add(apply(choice, { ofTables, ofChanges })).size;
          if (!isNew || !session.canPlan(statement)) continue;
          if (ofTables === "rows") return true;
          apply(choice, { ofTables: "rows", ofChanges });
          throw needsHistory(
            [...tableNames(statement, session)].filter((name) => found.has(name) && isKeyed(found.get(name)!)),
          );
        }
  apply(groups.at(-1)!.at(-1)!, { ofTables: "rows", ofChanges: "rows" });
  return false;
}

/** Whether the statement uses a Kafka table that names no brokers, also through a view. */
export function needsOwnCluster(statement: Statement, { state }: Session): boolean {
  if (statement.kind === "createTable" && statement.query !== null && lacksCluster(statement.options)) return true;
  const parts = new Set<Statement | QueryNode>([statement]);
  for (const part of parts)
    for (const path of namedTables(part)) {
      const table = state.catalogs.declared(path)?.table;
      if (table?.kind === "view") parts.add(table.query);
      else if (table !== undefined && lacksCluster(table.options)) return true;
    }
  return false;
}

/** The names that may be topics, in a statement and in the views that it reads. A stored view names its tables in full. */
function tableNames(statement: Statement, { state }: Session): Set<string> {
  const names = new Set<string>();
  const parts = new Set<Statement | QueryNode>([statement]);
  for (const part of parts)
    for (const path of namedTables(part)) {
      const table = state.catalogs.find(path)?.table;
      if (table?.kind === "view") parts.add(table.query);
      else if (path.length === 1 || (path.length === 3 && isDefault(path) && table === undefined))
        names.add(path.at(-1)!);
    }
  return names;
}

/** The names in a statement that may be tables: those in FROM, the target of INSERT, and what DESCRIBE, SHOW COLUMNS or SHOW CREATE TABLE is about. */
export function namedTables(statement: Statement | QueryNode, hasTargets = true): readonly (readonly string[])[] {
  const names: (readonly string[])[] = [];
  const add = (path: unknown) => {
    if (Array.isArray(path)) names.push(path as string[]);
  };
  /** `hidden`: the names that WITH defines for this part of the statement. They stand for queries, not for tables, so they are left out. */
  const visit = (part: unknown, hidden: ReadonlySet<string>): void => {
    if (typeof part !== "object" || part === null || part instanceof Uint8Array) return;
    if ("kind" in part && part.kind === "tableName" && "path" in part) {
      const path = part.path as readonly string[];
      if (path.length > 1 || !hidden.has(path[0]!)) add(path);
    }
    if (hasTargets && "target" in part) add((part.target as { path?: unknown }).path);
    const inner = new Set(hidden);
    if ("body" in part && "with" in part) {
      for (const { name, query } of (part as QueryNode).with) {
        visit(query, new Set(inner));
        inner.add(name);
      }
    }
    for (const [name, child] of Object.entries(part)) if (name !== "with") visit(child, inner);
  };
  visit(statement, new Set());
  if (!("kind" in statement)) return names;
  if (statement.kind === "showColumns") add(statement.table.path);
  if ((statement.kind === "describe" || statement.kind === "showCreate") && statement.object === "table")
    add(statement.name.path);
  return names;
}
