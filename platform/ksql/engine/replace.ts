// The rules of CREATE OR REPLACE: the records and the state that exist must still mean the same afterwards.
import { columnText, keyColumns, schemaText } from "../base/columns.ts";
import { refusal, SqlError } from "../base/errors.ts";
import { type Source, sourceTitle } from "../catalog/source.ts";
import { needExtensions } from "../plan/base/environment.ts";
import type { PersistentPlan } from "../plan/persistent-plan.ts";
import type { StatementOf } from "../syntax/statements.ts";
import type { StatementEnvironment } from "./change.ts";

const nextStep = "Drop it and create it again, or choose another name.";
const rebuildStep =
  "To make this change beside what runs, use blum ksql apply, or SET 'blumfeld.ksql.rebuild' = 'needed'.";

/** The source that a statement replaces. Null: its name is free. "nothing": it exists, and IF NOT EXISTS leaves it. */
export function replacedBy(
  statement: StatementOf<"createSource" | "createAs">,
  { catalog, settings }: StatementEnvironment,
): Source | null | "nothing" {
  const { at, ifNotExists, name, orReplace } = statement;
  const existing = catalog.sources.get(name);
  if (orReplace && !settings.get("ksql.create.or.replace.enabled"))
    throw refusal("CREATE OR REPLACE is switched off. Set ksql.create.or.replace.enabled to true.", at);
  if (orReplace && (existing?.isSource === true || (statement.kind === "createSource" && statement.isSource)))
    throw refusal(`What is created with SOURCE cannot be replaced, and cannot replace. ${nextStep}`, at);
  if (existing === undefined) return null;
  if (orReplace) return existing;
  if (ifNotExists) return "nothing";
  throw refusal(`There is ${sourceTitle(existing)} already. Choose another name, or write CREATE OR REPLACE.`, at);
}

/** Refuses the first aspect whose new and old descriptions differ. */
function checkSame(name: string, aspects: Readonly<Record<string, readonly [wanted: string, old: string]>>): void {
  for (const [aspect, [wanted, old]] of Object.entries(aspects))
    if (wanted !== old)
      throw refusal(
        `CREATE OR REPLACE cannot change the ${aspect} of ${name} from ${old} to ${wanted}. ${rebuildStep}`,
      );
}

/** Describes a format with its options sorted by name, so that equal formats give equal strings. */
const formatText = (format: object): string => JSON.stringify(Object.fromEntries(Object.entries(format).sort()));

/** Throws an SqlError unless the records of both sources can stand in one topic. */
function checkSameTopic(source: Source, old: Source): void {
  const newAndOld = (describe: (each: Source) => string) => [describe(source), describe(old)] as const;
  checkSame(source.name, {
    kind: newAndOld(({ type }) => type),
    topic: newAndOld(({ topic }) => topic),
    key: newAndOld(({ columns }) => schemaText(keyColumns(columns)) || "none"),
    "key format": newAndOld(({ formats }) => formatText(formats.key)),
    "value format": newAndOld(({ formats }) => formatText({ ...formats.value, schemaId: undefined })),
    window: newAndOld(({ window }) => JSON.stringify(window)),
  });
}

/**
 * Throws an SqlError unless the queries that read the old source can continue with the new definition. It must have the
 * same topic, key, formats and timestamp column, and may add columns only at the end.
 */
export function checkReplaces(source: Source, old: Source): void {
  const newAndOld = (describe: (each: Source) => string) => [describe(source), describe(old)] as const;
  const nonKeyColumns = ({ columns }: Source) => columns.filter(({ part }) => part !== "key").map(columnText);
  checkSameTopic(source, old);
  checkSame(source.name, {
    "first columns": newAndOld((each) => nonKeyColumns(each).slice(0, nonKeyColumns(old).length).join(", ")),
    "timestamp column": newAndOld(({ timestamp }) => JSON.stringify(timestamp)),
  });
}

/**
 * Throws an SqlError unless a new query can continue with the offsets and the state of the old one. A plan's state
 * signature describes each aspect that its state depends on, and all must be equal. `needExtensions` refuses what
 * ksqlDB does not allow, if our additions to it are switched off.
 */
export function checkQueryReplaces(
  name: string,
  { stateSignature: signature, sources }: PersistentPlan,
  { stateSignature: old, sources: oldSources }: PersistentPlan,
  environment: StatementEnvironment,
): void {
  if (signature.hasJoinOrWindow || old.hasJoinOrWindow)
    needExtensions(environment, `Replacing a query with a join or a window, as that of ${name},`, null);
  const aspects = Object.entries(signature.aspects).map(([aspect, now]) => [aspect, [now, old.aspects[aspect]]]);
  checkSame(name, Object.fromEntries(aspects));
  for (const [index, source] of sources.entries()) checkReplaces(source, oldSources[index]!);
  // `used` lists the source columns that a query with aggregates names.
  if (signature.used !== old.used)
    needExtensions(environment, "Replacing an aggregate by one that uses other columns", null);
}

/** Whether a check of this file accepts a change. */
export function passes(check: () => void): boolean {
  try {
    check();
    return true;
  } catch (error) {
    if (error instanceof SqlError) return false;
    throw error;
  }
}
