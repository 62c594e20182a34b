// The one rule for changing a table that a query defines, wherever it is stored: the table keeps its state if the change
// cannot affect its rows, and is computed again otherwise.

import { isDeepStrictEqual } from "node:util";
import { type Catalogs, defaultCatalogName, keyOf, pathText, runError } from "../catalog/catalogs.ts";
import { withoutSecrets } from "../catalog/secret-options.ts";
import type { CatalogTable, Column } from "../catalog/table.ts";
import type { ConnectedTable } from "../connectors/connector.ts";
import { usedFieldsOf } from "../jobs/read-fields.ts";
import { inspectingHost } from "../jobs/runnable-plan.ts";
import { changedScript, readJobScript } from "../jobs/stored-script.ts";
import { SettingReader } from "../setting-reader.ts";
import { parseScript } from "../syntax/index.ts";
import { nodesOf } from "../syntax/nodes.ts";
import type { Statement } from "../syntax/statements.ts";
import type { PlacedCall } from "../syntax/tree.ts";
import { isInteger, isNumeric, orNull, type SqlType, typeText } from "../types/index.ts";
import { isSameJob, isSameTable, type Definition as Job, whyNotInPlace } from "./job-change.ts";
import { checkpointSetting } from "./live/freshness.ts";
import type { LiveSession } from "./live/live-session.ts";
import { storedTableOf } from "./live/table-note.ts";
import { changedFileError, isChangedOnDisk } from "./module-function.ts";

/** Lets a table be computed again although records of its input are gone. */
export const partialInputSetting = "blumfeld.materialized-table.accept-partial-input";

export type TableChange =
  /** `retime`: only the checkpoints' interval differs. `replace`: a new job continues with the state. */
  | { readonly action: "unchanged" | "retime" | "replace"; readonly reason: null }
  | { readonly action: "recompute"; readonly reason: string };

type Ports = Pick<LiveSession, "connectors" | "session">;

/** Whether the job is that of a CREATE TABLE … AS. In a database, that has become a temporary table and an INSERT. */
export function isOfDefinedTable({ plan, script }: Job): boolean {
  const { statements } = readJobScript(script);
  if (parseScript(statements.at(-1) ?? "")[0]?.kind === "createTable") return true;
  const path = plan.createJob(inspectingHost).sinks[0]?.table?.path;
  if (path === undefined || path[0] === defaultCatalogName) return false;
  return statements.some((text) => text.startsWith(`CREATE TEMPORARY TABLE ${pathText(path)} `));
}

/** Both jobs must write the same table. */
export function changeOf(old: Job, wanted: Job, { connectors, session }: Ports): TableChange {
  const found = foundTablesIn(session.state.catalogs);
  const reason = otherRowsReason(old, wanted, found);
  if (reason !== null) return { action: "recompute", reason };
  if (isSameJob(withoutPace(old, found), withoutPace(wanted, found))) {
    const hasSamePace = old.settings.checkpointIntervalMs === wanted.settings.checkpointIntervalMs;
    return { action: hasSamePace ? "unchanged" : "retime", reason: null };
  }
  const misfit = whyNotInPlace(old, wanted, connectors);
  return misfit === null ? { action: "replace", reason: null } : { action: "recompute", reason: misfit };
}

/**
 * The tables that nobody has declared: topics and materialized tables. Their columns and watermarks follow their
 * records, which is no change of a query.
 */
function foundTablesIn({ materialized, topics }: Catalogs): ReadonlySet<string> {
  const ofTopics = [...topics.tables.keys()].map((name) => keyOf([defaultCatalogName, "default_database", name]));
  return new Set([...ofTopics, ...materialized.keys()]);
}

function withoutPace(job: Job, found: ReadonlySet<string>): Job {
  const { settings, statements } = readJobScript(job.script);
  const script = changedScript(null, {
    settings: { ...settings, [checkpointSetting]: "", [partialInputSetting]: "", "table.dml-sync": "" },
    statements: statements.filter((text) => ![...found].some((name) => text.startsWith(`CREATE TABLE ${name} `))),
  });
  return { ...job, script };
}

/** Says why the jobs may compute different rows from the same input. Null: they cannot. */
function otherRowsReason(old: Job, wanted: Job, found: ReadonlySet<string>): string | null {
  const query = queryOf(wanted);
  if (queryOf(old) !== query) return "its query has changed";
  if (!isDeepStrictEqual(shapeOf(storedTableOf(old)), shapeOf(storedTableOf(wanted))))
    return "its columns have changed";
  const before = inputsOf(old);
  for (const input of inputsOf(wanted)) {
    const name = keyOf(input.table.path);
    const earlier = before.filter(({ table }) => keyOf(table.path) === name);
    const isSame = found.has(name) ? hasSameTopic : isSameInput;
    if (!earlier.some((each) => isSame(each, input, query)))
      return `the definition of ${input.table.path[2]} has changed`;
  }
  return changedSettingOf(old, wanted) ?? changedFileOf(old, wanted);
}

/** Throws if this process would go on with an outdated version of a function. */
function changedFileOf(old: Job, wanted: Job): string | null {
  const before = readJobScript(old.script).functionFiles ?? {};
  for (const [path, hash] of Object.entries(readJobScript(wanted.script).functionFiles ?? {})) {
    if (isChangedOnDisk(path)) throw changedFileError(path, "the table would keep the results of its old functions");
    if ((before[path] ?? hash) !== hash) return `${path} has changed`;
  }
  return null;
}

/** Statements that differ only in their layout, their comments or the case of keywords give the same text. */
const treeText = (tree: unknown): string =>
  JSON.stringify(tree, (_name, value: unknown) => {
    const isPlace = typeof value === "object" && value !== null && "endColumn" in value && "endLine" in value;
    if (isPlace) return undefined;
    return typeof value === "bigint" ? `${value}n` : value instanceof Map ? [...value] : value;
  });

/** The job's query with its views, and the functions that any statement of the job calls. */
function queryOf({ script }: Job): string {
  const statements = readJobScript(script).statements.flatMap((text) => parseScript(text));
  const called = new Set(
    statements.flatMap((each) => nodesOf<PlacedCall>(each, "call")).map(({ path }) => path.at(-1)!.toLowerCase()),
  );
  const partOf = (statement: Statement): unknown[] => {
    if (statement.kind === "createFunction")
      return called.has(statement.name.path.at(-1)!.toLowerCase()) ? [{ ...statement, text: "" }] : [];
    if (statement.kind === "createView") return [[statement.name.path, statement.columns, statement.query]];
    if (statement.kind === "use") return [statement.name.path];
    return "query" in statement && statement.query !== null ? [statement.query] : [];
  };
  return treeText(statements.flatMap(partOf));
}

const textOf = ({ name, type }: Column): string => `${name} ${typeText(orNull(type))}`;
const shapeOf = ({ columns, primaryKey }: CatalogTable) => [columns.map(textOf), primaryKey?.columns];

interface Input {
  readonly table: ConnectedTable;
  /** The columns that the job reads, as indexes of the table's. */
  readonly columns: readonly number[];
  /** Whether results wait for its watermark. */
  readonly isAwaited?: boolean;
}

function inputsOf({ plan }: Job): Input[] {
  const lookedUp: Input[] = [];
  const { sources } = plan.createJob({
    ...inspectingHost,
    openLookUp(table, key, columns) {
      lookedUp.push({ table, columns: [...key, ...columns] });
      return () => {};
    },
  });
  return [...sources, ...lookedUp];
}

/** The columns that the job reads, with the fields that it uses in place of a row. */
function readTypesOf({ columns, table }: Input): Map<string, SqlType> {
  const read = columns.map((at) => table.columns[at]!);
  return new Map(
    read.flatMap((column) => usedFieldsOf(column, column.use ?? "whole")).map(({ name, type }) => [name, type]),
  );
}

/** Inferred types vary with the records. They count only if the old job would misread values of the new type. */
function hasSameTopic(old: Input, wanted: Input): boolean {
  const isSame = (name: string): boolean => old.table.table.options.get(name) === wanted.table.table.options.get(name);
  const before = readTypesOf(old);
  const isCovered = ([name, type]: [string, SqlType]): boolean => {
    const earlier = before.get(name) ?? type;
    if (isNumeric(type) && isNumeric(earlier)) return !isInteger(earlier) || isInteger(type);
    return type.kind === earlier.kind || [type, earlier].some(({ kind }) => kind.startsWith("TIMESTAMP"));
  };
  return (
    ["connector", "topic"].every(isSame) &&
    startOf(old) === startOf(wanted) &&
    [...readTypesOf(wanted)].every(isCovered)
  );
}

const startOf = ({ table }: Input): string => table.table.options.get("scan.startup.mode") ?? "earliest-offset";

/** Logins, addresses and tuning. `isSameTable` compares the addresses. */
const neutralOption =
  /^(properties\.(?!isolation\.level)|sink\.|lookup\.|url$|username$|scan\.(fetch-size|topic-partition-discovery\.))|-confluent\.(url|properties\.|ssl\.|[\w-]*auth)/;
/** In the other formats, a column's place counts, and so do the columns that the job does not read. */
const formatByName = /(^|-)json$|-confluent$|^parquet$/;

function isSameInput(one: Input, other: Input, query: string): boolean {
  const mayBeUsed = (name: string): boolean => query.includes(JSON.stringify(name)) || query.includes('"kind":"star"');
  const meaningOf = (input: Input): string => {
    const { columns: stored, table } = input.table;
    const formats = [...table.options].filter(([name]) => /^(key\.|value\.)?format$/.test(name));
    const isByName = formats.every(([, format]) => formatByName.test(format));
    const types = isByName ? [...readTypesOf(input)] : stored.map(({ name, type }) => [name, type] as const);
    const computed = table.columns.filter(({ computed, name }) => computed !== undefined && mayBeUsed(name));
    return treeText([
      types.map(([name, type]) => `${name} ${typeText(type)}`).sort(isByName ? undefined : () => 0),
      input.columns.flatMap((at) => stored[at]!.metadata ?? []),
      computed.map(({ computed, name }) => [name, computed]),
      table.primaryKey?.columns,
      input.isAwaited === true || /current_watermark/i.test(query)
        ? [
            table.watermark,
            table.columns.filter(({ name }) => name === table.watermark?.column[0]).map(({ computed }) => computed),
          ]
        : null,
      [...withoutSecrets(table.options)].filter(([name]) => !neutralOption.test(name)).sort(),
    ]);
  };
  return isSameTable(one.table, other.table) && meaningOf(one) === meaningOf(other);
}

const ttlSetting = "table.exec.state.ttl";
/** These decide which rows reach the table, or with which values. */
const rowSettings = /^table\.exec\.(sink\.\S*enforcer|sort\.default-limit|source\.cdc-events-duplicate)$/;

function changedSettingOf(old: Job, wanted: Job): string | null {
  const before = readJobScript(old.script).settings;
  const after = readJobScript(wanted.script).settings;
  const ttlOf = (settings: typeof before): number =>
    new SettingReader(new Map(Object.entries(settings))).duration(ttlSetting, 0) || Number.POSITIVE_INFINITY;
  // A shorter time makes the job forget more from now on, but a longer one cannot bring back what it has forgotten.
  if (ttlOf(after) > ttlOf(before)) return `'${ttlSetting}' may have removed state that is needed now`;
  const name = Object.keys({ ...before, ...after }).find(
    (each) => rowSettings.test(each) && before[each] !== after[each],
  );
  return name === undefined ? null : `'${name}' has changed`;
}

/** The refusal of a change that the readers of a table could not follow. `obstacle` is what would have to stay. */
export const fixedPartError = (path: readonly string[], obstacle: string, nextStep: string): Error =>
  runError(`${pathText(path)} can get more columns, but ${obstacle} must stay, because it has readers. ${nextStep}`);

/** What would keep the topic of a keyed table from taking the new rows. Null: nothing. */
export function topicObstacleOf(old: CatalogTable, wanted: CatalogTable): string | null {
  const key = old.primaryKey?.columns;
  if (key === undefined) return "its lack of a key";
  if (!isDeepStrictEqual(key, wanted.primaryKey?.columns)) return `its key (${key.join(", ")})`;
  const columns = wanted.columns.map(textOf);
  const lost = old.columns.map(textOf).find((column) => !columns.includes(column));
  if (lost !== undefined) return `its column ${lost}`;
  const fixedOptions = ({ options }: CatalogTable) =>
    new Map([...options].filter(([name]) => /^(key\.|value\.|sink\.trans)/.test(name) && !/-confluent\./.test(name)));
  if (!isDeepStrictEqual(fixedOptions(old), fixedOptions(wanted))) return "its formats and its transactional id";
  const format = old.options.get("value.format")!;
  const isByName = /^json$|-confluent$/.test(format);
  return isByName || isDeepStrictEqual(old.columns.map(textOf), columns)
    ? null
    : `with the format ${format} its columns`;
}
