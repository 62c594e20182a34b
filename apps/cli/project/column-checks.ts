// Refuses a new version of a schema that lacks a field which a job or a query reads, whatever the registry would allow.
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import type { ScriptStep } from "../sql/script-plan.ts";
import { type DeclaredSteps, isUndeclared, type RunningWork } from "./running-work.ts";

export interface SchemaChange extends PlannedChange {
  /** The paths of the fields that the subject's latest version has, and the new one has not. */
  readonly lostFields?: readonly string[];
}

interface Reader {
  readonly title: string;
  readonly fields: ScriptStep["fields"];
  /** ksqlDB's names are in upper case. */
  readonly ignoresCase: boolean;
}

/** What will run after the apply: the project's statements as they are now, and all other work. */
function readersOf({ jobs, queries }: RunningWork, { ksql, sql }: DeclaredSteps): Reader[] {
  const ofSql = [
    ...(sql ?? []).map(({ fields, subject }) => ({ title: `the job ${subject}`, fields })),
    ...jobs
      .filter(({ jid }) => isUndeclared(sql ?? [], jid))
      .map((job) => ({ title: `the job ${job.title ?? job.name}`, fields: job["read-fields"] })),
  ];
  const ofKsql = [
    ...(ksql ?? []).map(({ fields, subject }) => ({ title: `ksqlDB's ${subject}`, fields })),
    ...queries
      .filter(({ id }) => isUndeclared(ksql ?? [], id))
      .map(({ id, readFields }) => ({ title: `the query ${id}`, fields: readFields })),
  ];
  return [
    ...ofSql.map((reader) => ({ ...reader, ignoresCase: false })),
    ...ofKsql.map((reader) => ({ ...reader, ignoresCase: true })),
  ];
}

function reads({ fields = {}, ignoresCase }: Reader, topic: string, lost: string): boolean {
  const path = `${ignoresCase ? lost.toUpperCase() : lost}.`;
  const own = Object.hasOwn(fields, topic) ? fields[topic]! : [];
  return own.some((field) => path.startsWith(`${ignoresCase ? field.toUpperCase() : field}.`));
}

export function withColumnChecks(
  changes: readonly SchemaChange[],
  work: RunningWork,
  steps: DeclaredSteps,
): PlannedChange[] {
  const readers = readersOf(work, steps);
  return changes.map(({ lostFields = [], ...change }) => {
    const topic = /^(.*)-value$/.exec(change.name)?.[1] ?? "";
    const problems = readers.flatMap((reader) => {
      const taken = lostFields.filter((field) => reads(reader, topic, field));
      return taken.length === 0 ? [] : `the new schema lacks ${taken.join(", ")}, which ${reader.title} reads`;
    });
    if (problems.length === 0) return change;
    const refusal = `${problems.join("\n")}\nkeep the field in the schema, or change or stop its readers`;
    return { ...change, obstacle: change.obstacle === undefined ? refusal : `${refusal}\n${change.obstacle}` };
  });
}
