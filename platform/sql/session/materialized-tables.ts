// Runs the statements of a gateway's session that are about materialized tables.

import { keyOf, pathText, runError } from "../catalog/catalogs.ts";
import { invalid } from "../catalog/check-table.ts";
import { withoutStatementSecrets } from "../catalog/secret-options.ts";
import type { ObjectPath } from "../catalog/table.ts";
import type { ConnectedTable } from "../connectors/connector.ts";
import type { ClusterLogin } from "../connectors/kafka/cluster-login.ts";
import { type JobGuard, tablesOf } from "../jobs/job-guard.ts";
import type { NewJob, RunningJob } from "../jobs/jobs.ts";
import { changedScript } from "../jobs/stored-script.ts";
import { parseScript } from "../syntax/index.ts";
import { nodesOf } from "../syntax/nodes.ts";
import type { InsertNode, Statement, StatementOf } from "../syntax/statements.ts";
import { stringType } from "../types/index.ts";
import { completeScript, stepExecution } from "./applied-step.ts";
import { applyModeOf } from "./apply-mode.ts";
import type { Execution } from "./execution.ts";
import { doneExecution, fixedExecution } from "./executions.ts";
import { hasCommonSink } from "./job-change.ts";
import { lateStarts } from "./late-starts.ts";
import { checkpointMsFor, freshnessMsOf } from "./live/freshness.ts";
import { doubtsOf, type LiveSession } from "./live/live-session.ts";
import {
  type Definition,
  definitionText,
  onlyForView,
  type PlannedTable,
  planTable,
  topicOf,
  viewClausesOf,
} from "./live/table-definition.ts";
import type { TableJobs } from "./live/table-jobs.ts";
import { noteOf, storedTableOf, withNote } from "./live/table-note.ts";
import { TableTopic } from "./live/table-topic.ts";
import { changeOf, fixedPartError, partialInputSetting, type TableChange, topicObstacleOf } from "./table-change.ts";
import { deletedInput, missingTopicsOf, renamedInput, unorderedInput } from "./topic-doubts.ts";

/** How long a statement waits for its table's rows. */
const fillMsMax = 10_000;

export class MaterializedTables {
  /** Why the last statement has left its table to the session, as a view. */
  #viewReason = "";
  readonly #live: LiveSession;
  readonly #jobs: TableJobs;
  /** The tables of the script that is being applied, by their topics. Its plan needs them before they exist. */
  readonly #applied = new Map<string, NewJob>();

  constructor(live: LiveSession, jobs: TableJobs) {
    this.#live = live;
    this.#jobs = jobs;
  }

  /** Call this before each statement. Returns null if the session has to run the statement itself. */
  async execute(statement: Statement): Promise<Execution | null> {
    const { catalogs, statementSet } = this.#live.session.state;
    this.#viewReason = "";
    this.#publish();
    this.#refuseWriting(statement);
    const isAbout =
      statement.kind.endsWith("MaterializedTable") ||
      ("object" in statement && statement.object === "materializedTable");
    if (!isAbout || !("name" in statement) || statementSet !== null) return null;
    const path = catalogs.complete(statement.name);
    // A table of an earlier release is a view in the catalog, and stays one.
    const isTaken = catalogs.catalogs.get(path[0])?.databases.get(path[1])?.tables.has(path[2]);
    if (isTaken) return null;
    return this.#jobs.inTurn(topicOf(path), async () => {
      const job = this.#jobs.find(topicOf(path));
      if (job !== undefined && keyOf(noteOf(job.definition).path) !== keyOf(path))
        throw runError(
          `The topic ${job.name} belongs to ${pathText(noteOf(job.definition).path)}. Write that name, or choose another.`,
        );
      if (statement.kind === "createMaterializedTable")
        return job === undefined ? this.#createNew(statement, path) : this.#create(statement, path, job);
      if (job === undefined) return null;
      if (statement.kind === "showCreate") return this.#show(job);
      await this.#live.guard?.alter(job, null);
      return statement.kind === "alterMaterializedTable" ? this.#alter(statement, job) : this.#drop(job);
    });
  }

  /** The warnings for a CREATE MATERIALIZED TABLE that the session has run itself. */
  viewWarningsOf({ name }: Extract<Statement, { kind: "createMaterializedTable" }>): string[] {
    const { catalogs } = this.#live.session.state;
    const path = catalogs.complete(name);
    // With IF NOT EXISTS, the name may belong to an ordinary table.
    if (catalogs.database(path).tables.get(path[2])?.kind === "table") return [];
    const warning = `This materialized table is a view: it stores nothing, lacks input that has expired, and ends with the session unless its catalog is stored. To store it, drop it and create it again. ${this.#viewReason}`;
    return [warning.trim()];
  }

  /** What the reader of this table should know, if it is a materialized one. */
  warningsFor({ table: { options } }: ConnectedTable): string[] {
    const job = this.#jobs.find(options.get("topic") ?? "");
    if (job === undefined || !this.#sees(job)) return [];
    const { name, notices, state } = job.status;
    const warnings = notices.map(({ text }) => `The materialized table ${name} has a notice: ${text}`);
    if (state !== "RUNNING" && state !== "FINISHED")
      warnings.push(`The job of ${name} is ${state}, so its rows may be partial or outdated. See blum sql jobs.`);
    else if (job.isRecomputing)
      warnings.push(
        `The table ${name} is being computed again, and has its former rows until then. blum sql jobs shows the lag.`,
      );
    else if (this.#jobs.isFilling(job))
      warnings.push(
        `The job of ${name} has not caught up yet, so its rows may be partial. blum sql jobs shows its lag.`,
      );
    return warnings;
  }

  #sees(job: RunningJob): boolean {
    return this.#live.guard?.sees(job) ?? true;
  }

  #isOn(setting: string): boolean {
    return this.#live.session.state.settings.get(setting)?.toLowerCase() === "true";
  }

  async #login(): Promise<ClusterLogin | undefined> {
    return (await this.#live.guard?.topicUser?.())?.login;
  }

  /** Tells the session's catalogs of the tables. Users who do not see a table's job still find its topic. */
  #publish(): void {
    const { catalogs, settings } = this.#live.session.state;
    const isBatch = settings.get("execution.runtime-mode")?.toLowerCase() === "batch";
    const visible = this.#jobs.all().flatMap((job) => (this.#sees(job) ? job.definition : []));
    catalogs.materialized.clear();
    for (const job of [...visible, ...this.#applied.values()]) {
      const { path, state } = noteOf(job);
      if (state === "dropped" || !catalogs.catalogs.has(path[0])) continue;
      const table = storedTableOf(job);
      // The options may have a registry's password, which is not for the table's readers.
      const options = new Map([...table.options].filter(([name]) => !/^sink\.|-confluent\./.test(name)));
      if (isBatch) options.set("scan.bounded.mode", "latest-offset");
      catalogs.materialized.set(keyOf(path), { path, table: { ...table, options } });
    }
  }

  #refuseWriting(statement: Statement): void {
    const { catalogs } = this.#live.session.state;
    if (catalogs.materialized.size === 0) return;
    for (const { target } of nodesOf<InsertNode>(statement, "insert")) {
      const found = catalogs.find(target.path);
      if (found !== null && found.table === catalogs.materialized.get(keyOf(found.path))?.table)
        throw invalid(
          `${pathText(found.path)} is a materialized table. Insert into the tables that its query reads.`,
          target.at,
        );
    }
  }

  async #show(job: RunningJob): Promise<Execution> {
    await this.#live.guard?.describe(job);
    const text = withoutStatementSecrets(noteOf(job.definition).statement);
    return fixedExecution([{ name: "result", type: stringType }], [[text]]);
  }

  /** Returns null if the table can only be a view. */
  async #createNew(definition: Definition, path: ObjectPath): Promise<Execution | null> {
    this.#live.session.state.catalogs.database(path);
    const clauses = viewClausesOf(definition);
    if (clauses.length > 0) {
      this.#viewReason = `Omit ${clauses.join(" and ")}.`;
      return null;
    }
    return this.#define(definition, undefined).catch((error: Error) => {
      if (!("isOnlyForView" in error)) throw error;
      this.#viewReason = `First remove this obstacle: ${error.message}`;
      return null;
    });
  }

  async #create(definition: Definition, path: ObjectPath, job: RunningJob): Promise<Execution> {
    const { settings } = this.#live.session.state;
    refuseDropped(job);
    if (definition.orAlter || applyModeOf(settings) !== "off") return this.#define(definition, job);
    if (definition.ifNotExists) return doneExecution();
    throw runError(`There is a materialized table ${pathText(path)} already. Write CREATE OR ALTER, or IF NOT EXISTS.`);
  }

  async #define(definition: Definition, old: RunningJob | undefined): Promise<Execution> {
    const { admit, guard, jobs, session } = this.#live;
    const mode = applyModeOf(session.state.settings);
    const login = await this.#login();
    const cluster = login ? { "bootstrap.servers": login.data.bootstrapServers } : this.#live.cluster;
    if (cluster === undefined)
      throw onlyForView(
        runError(
          "A materialized table is stored in the cluster, for which this session has no login. Let the gateway ask for logins, or write CREATE VIEW.",
        ),
      );
    if (old !== undefined) await guard?.describe(old);
    const planned = await planTable(definition, cluster, this.#live, () => this.#publish());
    const { guarded, job: wanted } = planned;
    if (this.#applied.has(wanted.name))
      throw invalid(`The script has two materialized tables ${wanted.name}. Remove one.`);
    const change = old && this.#changeOf(old.definition, wanted);
    const hasFailed = old?.status.state === "FAILED";
    const action = change?.action === "unchanged" && hasFailed ? "retime" : (change?.action ?? "create");
    if (old !== undefined && action !== "unchanged") await guard?.mayReplace(old);
    const isNew = action === "create" || action === "recompute" || action === "replace";
    if (isNew) await guard?.mayStart(guarded, 0);
    await using topic = new TableTopic(storedTableOf(wanted), login);
    const buckets = definition.distribution?.buckets ?? null;
    if (action === "create") {
      await topic.requireUnused(buckets);
      const writer = jobs.all().find((each) => each.isRunning && hasCommonSink(each.definition, wanted));
      if (writer !== undefined)
        throw runError(`The job ${writer.id} writes the topic ${wanted.name}. Choose another name.`);
    }
    const losses =
      action === "recompute" ? await this.#losses(old!, wanted, await admit({ ...guarded, isQuery: true })) : [];
    if (action === "recompute") losses.push(...(await renamedInput(old!.definition, wanted, this.#live)));
    if (action === "create") losses.push(...(await deletedInput(wanted, this.#live)));
    const unordered = action === "create" || action === "recompute" ? await unorderedInput(wanted, this.#live) : [];
    let job = old;
    if (mode === "run" && !isNew) await completeScript(old!, wanted, guard);
    if (mode !== "plan" && action === "retime") {
      await this.#jobs.retime(old!, noteOf(wanted), wanted.settings.checkpointIntervalMs);
      if (hasFailed) job = await this.#jobs.resume(old!);
    }
    if (mode !== "plan" && isNew) {
      await topic.declare(buckets);
      job = await this.#start(planned, old, action === "replace");
    }
    if (mode === "off") return this.#filled(job!, doneExecution(), [...planned.warnings, ...losses, ...unordered]);
    this.#applied.set(wanted.name, wanted);
    const reason = change?.reason ?? null;
    const shown = action === "retime" ? "replace" : action;
    const warnings = [...(isNew ? doubtsOf(planned) : []), ...losses, ...(action === "recompute" ? unordered : [])];
    const notes = action === "create" ? unordered : [];
    return stepExecution(wanted, { title: wanted.name, action: shown, id: job?.id, reason, warnings, notes });
  }

  /** Throws if the topic cannot take the new rows. */
  #changeOf(old: Omit<NewJob, "results">, wanted: NewJob): TableChange {
    const bucketsOf = (job: Pick<NewJob, "script">) => definitionIn(job).distribution?.buckets ?? null;
    const obstacle =
      bucketsOf(old) === bucketsOf(wanted)
        ? topicObstacleOf(storedTableOf(old), storedTableOf(wanted))
        : "its number of buckets";
    if (obstacle !== null)
      throw fixedPartError(noteOf(old).path, obstacle, "Drop the table first, or choose another name.");
    const change = changeOf(old, wanted, this.#live);
    const hasOtherText = change.action === "unchanged" && noteOf(old).statement !== noteOf(wanted).statement;
    return hasOtherText ? { action: "retime", reason: null } : change;
  }

  async #start({ guarded, job }: PlannedTable, old: RunningJob | undefined, keepsState: boolean): Promise<RunningJob> {
    const noted = withNote(job.script!, { state: noteOf(old?.definition ?? job).state });
    const script = old === undefined ? noted : changedScript(noted, { recomputes: true });
    return this.#jobs.start({ ...job, script, guard: await this.#live.admit(guarded) }, old, keepsState);
  }

  /** Says what a new job could no longer read. Refuses that unless the user has agreed, or is asked by a plan. */
  async #losses(old: RunningJob, wanted: Omit<NewJob, "results">, guard: JobGuard | undefined): Promise<string[]> {
    if (noteOf(old.definition).isFull) return [];
    const losses = await lateStarts(
      { ...wanted, results: null },
      guard,
      this.#live,
      await missingTopicsOf(wanted, this.#live),
    );
    const isAccepted = this.#isOn(partialInputSetting) || applyModeOf(this.#live.session.state.settings) !== "off";
    if (losses.length === 0 || isAccepted) return losses;
    throw runError(
      `${old.name} would be computed again. ${losses.join(" ")} To accept that, SET '${partialInputSetting}' = 'true'.`,
    );
  }

  async #filled(job: RunningJob, execution: Execution, warnings: readonly string[]): Promise<Execution> {
    const warning = await this.#jobs.untilFilled(job, fillMsMax);
    return { ...execution, warnings: [warnings, warning ?? []].flat() };
  }

  async #alter({ at, change, name }: StatementOf<"alterMaterializedTable">, job: RunningJob): Promise<Execution> {
    refuseDropped(job);
    const definition = { ...definitionIn(job.definition), at, name };
    switch (change.change) {
      case "suspend":
        await this.#jobs.suspend(job);
        return doneExecution();
      case "resume":
        if (change.options.size > 0)
          throw invalid(
            `RESUME takes no options, such as '${[...change.options.keys()][0]}'. Change them with CREATE OR ALTER.`,
            at,
          );
        return this.#resume(job);
      case "refresh":
        if (change.partition.length > 0) throw invalid(`${job.name} is not partitioned. Omit PARTITION.`, at);
        return this.#refresh(job);
      case "as":
        return this.#define({ ...definition, query: change.query, queryText: change.queryText }, job);
      case "refreshMode":
        return this.#define({ ...definition, refreshMode: change.mode }, job);
      case "freshness": {
        const freshnessMs = freshnessMsOf(change.value);
        const statement = definitionText(noteOf(job.definition).path, { ...definition, freshness: change.value });
        await this.#jobs.retime(job, { freshnessMs, statement }, checkpointMsFor(freshnessMs));
        return doneExecution();
      }
      default:
        throw invalid(
          "To change the columns or options of a materialized table, write CREATE OR ALTER MATERIALIZED TABLE.",
          at,
        );
    }
  }

  async #resume(job: RunningJob): Promise<Execution> {
    await using topic = new TableTopic(storedTableOf(job.definition), await this.#login());
    await topic.requireIntact();
    return this.#filled(await this.#jobs.resume(job), doneExecution(), []);
  }

  async #refresh(old: RunningJob): Promise<Execution> {
    const { definition } = old;
    if (noteOf(definition).state === "suspended")
      throw runError(`${old.name} is suspended. Write ALTER MATERIALIZED TABLE … RESUME first.`);
    const losses = await this.#losses(old, definition, definition.guard);
    const job = await this.#jobs.start(definition, old);
    return this.#filled(job, fixedExecution([{ name: "job id", type: stringType }], [[job.id]]), losses);
  }

  async #drop(job: RunningJob): Promise<Execution> {
    const { connectors, guard, session } = this.#live;
    const usesTopic = ({ definition }: RunningJob): boolean =>
      tablesOf(definition.plan, connectors).some(({ table }) => table.table.options.get("topic") === job.name);
    const lasting = this.#live.jobs
      .all()
      .filter(({ definition, status }) => definition.script && status.endedMs === null);
    const reader = lasting.find((each) => each !== job && this.#sees(each) && usesTopic(each));
    if (reader !== undefined)
      throw runError(`The job ${reader.name} reads ${job.name}. Stop it, or drop its materialized table, first.`);
    const login = await this.#login();
    await using topic = new TableTopic(storedTableOf(job.definition), login);
    const warnings = await topic.readerWarnings(job.definition.writerName ?? job.name);
    const dropped = this.#jobs.drop(job, login);
    await (guard?.stopped(job, dropped) ?? dropped);
    const { found, tables } = session.state.catalogs.topics;
    found.delete(job.name);
    tables.delete(job.name);
    return { ...doneExecution(), warnings };
  }
}

const definitionIn = (job: Pick<NewJob, "script">): Definition => parseScript(noteOf(job).statement)[0] as Definition;

function refuseDropped({ definition, name }: RunningJob): void {
  if (noteOf(definition).state === "dropped")
    throw runError(`${name} is being dropped. DROP MATERIALIZED TABLE completes that.`);
}
