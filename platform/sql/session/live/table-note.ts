// The definition of a materialized table. It is a part of its job's script, so no crash or failover can part the two.
import type { CatalogTable } from "../../catalog/table.ts";
import type { NewJob } from "../../jobs/jobs.ts";
import { inspectingHost } from "../../jobs/runnable-plan.ts";
import { changedScript, readJobScript, type TableNote } from "../../jobs/stored-script.ts";

export type { TableNote };

/** The note is not among the script's settings, because users can write those. */
export const noteIn = (script: string): TableNote | undefined => readJobScript(script).materialized;

export const noteOf = ({ script }: Pick<NewJob, "script">): TableNote => noteIn(script!)!;

export function withNote(
  script: string,
  change: Partial<TableNote>,
  settings: Readonly<Record<string, string>> = {},
): string {
  const stored = readJobScript(script);
  return changedScript(script, {
    settings: { ...stored.settings, ...settings },
    materialized: { ...stored.materialized!, ...change },
  });
}

/** Each statement of each session asks for these, and finding one creates all operators of its plan. */
const tables = new WeakMap<NewJob["plan"], CatalogTable>();

/** The table that the job writes. */
export function storedTableOf({ plan }: Pick<NewJob, "plan">): CatalogTable {
  if (!tables.has(plan)) tables.set(plan, plan.createJob(inspectingHost).sinks[0]!.table!.table);
  return tables.get(plan)!;
}
