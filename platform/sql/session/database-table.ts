// CREATE TABLE … AS in a JDBC catalog: creates the table in PostgreSQL, and starts the job that keeps it current.
import { pathText, runError } from "../catalog/catalogs.ts";
import { invalid, withKey } from "../catalog/check-table.ts";
import {
  createPostgresTable,
  fitsPostgresTable,
  postgresObstacleOf,
  quotedPostgresName,
} from "../catalog/remote/postgres-table.ts";
import { jdbcOptionsOf, remoteTypeOf } from "../catalog/remote/remote-options.ts";
import type { ObjectPath } from "../catalog/table.ts";
import type { Statement } from "../syntax/statements.ts";
import { applyModeOf } from "./apply-mode.ts";
import type { Execution } from "./execution.ts";
import { doneExecution } from "./executions.ts";
import type { JobApplier } from "./job-applier.ts";
import { hasCommonSink } from "./job-change.ts";
import { doubtsOf, type LiveSession } from "./live/live-session.ts";
import { planFilling, planResult, type ResultStatement, resultTableOf } from "./live/result-table.ts";
import { storedTableOf } from "./live/table-note.ts";
import type { RemoteCatalogs } from "./remote-catalogs.ts";
import type { SessionState } from "./state.ts";
import { fixedPartError, isOfDefinedTable } from "./table-change.ts";

type Creation = ResultStatement & { readonly kind: "createTable" };

export function isDatabaseTable(statement: Statement, { catalogs, statementSet }: SessionState): statement is Creation {
  if (statement.kind !== "createTable" || statement.query === null || statement.isTemporary) return false;
  const [catalog] = catalogs.complete(statement.name);
  return statementSet === null && remoteTypeOf(catalogs.catalogs.get(catalog)?.options) === "jdbc";
}

function refuseUnsupported(statement: Creation, catalog: ReadonlyMap<string, string>): void {
  const { comment, distribution, name, options, replaces, schema } = statement;
  if (!catalog.get("base-url")!.startsWith("jdbc:postgresql:"))
    throw invalid(
      "CREATE TABLE … AS makes tables only in PostgreSQL. Create this one in its database, and write INSERT INTO.",
      name.at,
    );
  if (replaces !== "never")
    throw invalid("REPLACE does not drop a table of PostgreSQL. Stop its job, and drop it there.", name.at);
  if (distribution !== null || comment !== null || schema.columns.some((column) => column.comment !== null))
    throw invalid("A table in a JDBC catalog takes no DISTRIBUTED and no COMMENT. Omit them.", name.at);
  const other = [...options.keys()].find((option) => !option.startsWith("sink."));
  if (other !== undefined)
    throw invalid(`A table in a JDBC catalog takes only the options 'sink.…'. Omit '${other}'.`, name.at);
}

async function planTable(statement: Creation, path: ObjectPath, live: LiveSession) {
  const catalog = live.session.state.catalogs.catalogs.get(path[0])!.options;
  refuseUnsupported(statement, catalog);
  const plan = await planResult(statement, live);
  const result = resultTableOf(statement, plan, live);
  const { columns, primaryKey: key } = result.table;
  if (key === null && !plan.isInsertOnly)
    throw invalid(
      `The query updates its rows, and no key of them is known. Select all columns of its GROUP BY, or write CREATE TABLE ${pathText(path)} (PRIMARY KEY (…) NOT ENFORCED) AS.`,
      statement.name.at,
    );
  const warnings = columns
    .filter(({ name, type }) => type.nullable && key?.columns.includes(name))
    .map(
      ({ name }) =>
        `PostgreSQL allows no NULL in a primary key, so the job fails if ${name} is NULL. COALESCE prevents that.`,
    );
  if (key === null)
    warnings.push(
      `${path[2]} has no primary key, so a restart of the job may write rows twice. Declare one to prevent that.`,
    );
  const primaryKey = key && { ...key, name: "key" };
  const options = new Map([...statement.options, ...jdbcOptionsOf(catalog, path[1], quotedPostgresName(path[2]))]);
  const table = { ...result.table, columns: withKey(columns, primaryKey), primaryKey, options };
  const creation = createPostgresTable(path[2], table);
  return { table, creation, warnings, planned: await planFilling(path, { ...result, table }, live) };
}

export async function createDatabaseTable(
  statement: Creation,
  live: LiveSession,
  catalogs: Pick<RemoteCatalogs, "change">,
  applier: Pick<JobApplier, "apply">,
): Promise<Execution> {
  const { state } = live.session;
  const path = state.catalogs.complete(statement.name);
  const mode = applyModeOf(state.settings);
  const { creation, planned, table, warnings } = await planTable(statement, path, live);
  const writers = () => live.jobs.all().filter(({ definition }) => hasCommonSink(definition, planned.job));
  let isSkipped = false;
  await catalogs.change(path[0], async (remote) => {
    const existing = await remote.table(path);
    const writer = writers().find(({ isRunning }) => isRunning);
    if (existing === null) {
      if (writer !== undefined)
        throw runError(`${pathText(path)} was dropped, but its job still runs. End it with STOP JOB '${writer.id}'.`);
      await live.guard?.mayStart(planned.describe(), 0);
      if (mode !== "plan") await remote.results!.run(path[1], creation);
      return;
    }
    const fits = fitsPostgresTable(existing, table);
    const applied = mode === "off" ? [] : writers().filter(({ status }) => status.state !== "CANCELED");
    const former = applied.findLast(({ definition }) => isOfDefinedTable(definition));
    const obstacle = former && postgresObstacleOf(existing, storedTableOf(former.definition).columns, table);
    if (obstacle)
      throw fixedPartError(
        path,
        obstacle,
        `Choose another name, or change the table in PostgreSQL first. To start over, write STOP JOB '${former.id}' and drop the table there.`,
      );
    if (former !== undefined || (fits && applied.length > 0)) return;
    // This is what a crash between the table's creation and the start of its job leaves.
    if (fits && writer === undefined && !(await remote.results!.hasRows(path))) return;
    isSkipped = statement.ifNotExists;
    if (!isSkipped)
      throw runError(
        `There is a table ${pathText(path)} already, with ${fits ? "rows or a job" : "other columns or another key"}. Choose another name, or stop its job and ${fits ? "empty it in PostgreSQL with TRUNCATE" : "drop it in PostgreSQL"}.`,
      );
  });
  if (isSkipped) return doneExecution();
  if (mode !== "off")
    return applier.apply(planned.job, planned.describe(), mode === "plan", {
      definesTable: true,
      doubts: [...doubtsOf(planned), ...(table.primaryKey === null ? warnings : [])],
      // Every inferred column may be NULL, so this alone must not need the user's consent.
      notes: table.primaryKey === null ? [] : warnings,
    });
  return { ...planned.start(await live.admit(planned.describe())), warnings: [...planned.warnings, ...warnings] };
}
