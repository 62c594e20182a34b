// Compares a materialized table with the definition that it should get.
import { isDeepStrictEqual } from "node:util";
import { type Catalogs, defaultCatalogName, pathText, runError } from "../catalog/catalogs.ts";
import { withoutStatementSecrets } from "../catalog/secret-options.ts";
import type { CatalogTable, Column } from "../catalog/table.ts";
import { readJobScript } from "../jobs/stored-script.ts";
import { parseScript } from "../syntax/index.ts";
import { typeText } from "../types/index.ts";
import { isSameJob, type Definition as Job, whyNotInPlace } from "./job-change.ts";
import { checkpointSetting } from "./live/freshness.ts";
import type { LiveSession } from "./live/live-session.ts";
import type { Definition } from "./live/table-definition.ts";
import { noteOf, storedTableOf } from "./live/table-note.ts";

/** Lets a table be computed again although records of its input are gone. */
export const partialInputSetting = "blumfeld.materialized-table.accept-partial-input";

export const definitionIn = (job: Job): Definition => parseScript(noteOf(job).statement)[0] as Definition;

/**
 * `replace`: the job stays. `handOver`: a new job gets its state. `recompute`: a new job replaces all rows. Throws if
 * the topic cannot take them.
 */
export function changeOf(
  old: Job,
  wanted: Job,
  { connectors, session }: LiveSession,
): "unchanged" | "replace" | "handOver" | "recompute" {
  const bucketsOf = (job: Job) => definitionIn(job).distribution?.buckets ?? null;
  const obstacle =
    bucketsOf(old) === bucketsOf(wanted)
      ? obstacleOf(storedTableOf(old), storedTableOf(wanted))
      : "its number of buckets";
  if (obstacle !== null)
    throw runError(
      `${pathText(noteOf(old).path)} can get more columns, but ${obstacle} must stay, because its topic has records and readers. Drop the table first, or choose another name.`,
    );
  const before = essenceOf(old, session.state.catalogs);
  const after = essenceOf(wanted, session.state.catalogs);
  if (!isSameJob(before, after)) {
    const isSameQuery = isDeepStrictEqual(queryOf(before), queryOf(after));
    return isSameQuery && whyNotInPlace(old, wanted, connectors) === null ? "handOver" : "recompute";
  }
  const hasSamePace = old.settings.checkpointIntervalMs === wanted.settings.checkpointIntervalMs;
  return hasSamePace && noteOf(old).statement === noteOf(wanted).statement ? "unchanged" : "replace";
}

/** The statements that decide a job's rows, without passwords and without the functions that they do not name. */
function queryOf({ script }: Job): string[] {
  const { statements } = readJobScript(script!);
  const functionIn = (text: string): string | undefined => {
    const [statement] = parseScript(text);
    return statement?.kind === "createFunction" ? statement.name.path.at(-1) : undefined;
  };
  const callers = statements
    .filter((text) => functionIn(text) === undefined)
    .join()
    .toLowerCase();
  return statements
    .filter((text) => callers.includes(functionIn(text) ?? ""))
    .map((text) => withoutStatementSecrets(text));
}

function obstacleOf(old: CatalogTable, wanted: CatalogTable): string | null {
  const key = old.primaryKey!.columns;
  if (!isDeepStrictEqual(key, wanted.primaryKey!.columns)) return `its key (${key.join(", ")})`;
  const textOf = ({ name, type }: Column): string => `${name} ${typeText(type)}`;
  const columns = wanted.columns.map(textOf);
  const lost = old.columns.map(textOf).find((column) => !columns.includes(column));
  if (lost !== undefined) return `its column ${lost}`;
  const fixedOptions = ({ options }: CatalogTable) =>
    new Map([...options].filter(([name]) => /^(key\.|value\.|sink\.trans)/.test(name)));
  if (!isDeepStrictEqual(fixedOptions(old), fixedOptions(wanted))) return "its formats and its transactional id";
  const format = old.options.get("value.format")!;
  const isByName = /^json$|-confluent$/.test(format);
  return isByName || isDeepStrictEqual(old.columns.map(textOf), columns)
    ? null
    : `with the format ${format} its columns`;
}

/** The columns of topics and of other materialized tables may grow, which is no change of a query that omits them. */
function essenceOf(job: Job, { materialized, topics }: Catalogs): Job {
  const { settings, statements } = readJobScript(job.script!);
  const ofTopics = [...topics.tables.keys()].map((name) => pathText([defaultCatalogName, "default_database", name]));
  const found = [...ofTopics, ...materialized.keys()];
  const script = {
    settings: { ...settings, [checkpointSetting]: "", [partialInputSetting]: "", "table.dml-sync": "" },
    statements: statements.filter((text) => !found.some((name) => text.startsWith(`CREATE TABLE ${name} `))),
  };
  return { ...job, script: JSON.stringify(script) };
}
