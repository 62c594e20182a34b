// Runs the statements of one session, and the jobs that they start, in this process.

import { createHash } from "node:crypto";
import { type Clock, type Disk, type Logger, OneAtATime, type Random, sleep, type Timers } from "@blumfeld/core/base";
import type { RegistryConnection } from "@blumfeld/registry/client";
import { storedSecretsIn, withoutStatementSecrets } from "../catalog/secret-options.ts";
import type { Connectors } from "../connectors/index.ts";
import { SqlError } from "../errors.ts";
import type { AnyUserFunction } from "../functions/user/index.ts";
import type { AbsentJobs, KnownJob } from "../jobs/absent-jobs.ts";
import { type Confinement, type JobGuard, type JobNeeds, tablesOf } from "../jobs/job-guard.ts";
import { type JobSettings, readJobSettings } from "../jobs/job-settings.ts";
import type { Jobs, NewJob, RunningJob, StoredJob } from "../jobs/jobs.ts";
import { inspectingHost, type StatementPlan } from "../jobs/runnable-plan.ts";
import { checkDrain, savepointFolderIn } from "../jobs/stop-options.ts";
import { changedScript, readJobScript } from "../jobs/stored-script.ts";
import type { SubtaskThreads } from "../jobs/subtask-messages.ts";
import { isFixedSetting } from "../plan/base/settings.ts";
import { completionsOf, parseScript } from "../syntax/index.ts";
import type { Statement } from "../syntax/statements.ts";
import { chosenZoneName, sessionZoneName, timeZoneSetting } from "../values/session-zone.ts";
import type { Row } from "../values/value.ts";
import { applyModeOf, generationSetting, repeatable, writerNameOf } from "./apply-mode.ts";
import { createDatabaseTable, isDatabaseTable } from "./database-table.ts";
import { needsOwnCluster, topicHints } from "./discover.ts";
import type { Execution, StatementRunner } from "./execution.ts";
import { doneExecution, fixedExecution, jobExecution, queryExecution } from "./executions.ts";
import { JobApplier } from "./job-applier.ts";
import { programScript, writeJobScript } from "./job-script.ts";
import type { LiveSession, PlannedJob } from "./live/live-session.ts";
import type { TableJobs } from "./live/table-jobs.ts";
import { MaterializedTables } from "./materialized-tables.ts";
import { hashesOfPlaces } from "./module-function.ts";
import { RemoteCatalogs } from "./remote-catalogs.ts";
import { jobColumns, type SessionPlan } from "./result.ts";
import { ResultSink } from "./result-sink.ts";
import { Session, type SessionPlanner } from "./session.ts";
import type { GuardedJob, SessionGuard } from "./session-guard.ts";
import { subtaskProgramOf } from "./subtask-program.ts";
import { staleRows } from "./topic-doubts.ts";
import { functionsOf } from "./user-functions.ts";

/** Returns the id of the job with this name, which is always the same. */
export const idOfName = (name: string): string => createHash("sha256").update(name).digest("hex").slice(0, 32);

/** How a session starts its jobs. */
export interface SessionJobs {
  /**
   * Whether a job that writes into tables goes on where an earlier process has left it, if the session starts a job with the same name again. Default: false,
   * so each job is new.
   */
  readonly resumesByName?: boolean;
  /** Called with each plan before it runs as a job. Returns the plan that runs instead. */
  readonly around?: (plan: StatementPlan) => StatementPlan;
}

export interface LocalRunnerOptions extends SessionJobs {
  readonly planner: SessionPlanner;
  readonly disk?: Disk;
  /** The folder of the session's default catalog. Default: the catalog is in memory. */
  readonly catalogDirectory?: string | undefined;
  readonly jobs: Jobs;
  readonly connectors: Connectors;
  readonly registry?: RegistryConnection;
  /** The catalog for Iceberg tables that name none. */
  readonly gateway?: JobGuard["gateway"];
  readonly threads: Pick<SubtaskThreads, "countMax">;
  readonly settings?: ReadonlyMap<string, string>;
  /** The program's own functions that SQL statements can call, by their names. */
  readonly functions?: Readonly<Record<string, AnyUserFunction>>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Is called before each statement, to tell the session which tables exist without CREATE TABLE. */
  readonly discover?: (statement: Statement, session: Session) => Promise<void>;
  /** Limits the session to the rights of its user. Its statements must then be run by `execute`. */
  readonly guard?: SessionGuard | undefined;
  readonly confinement?: Confinement | undefined;
  readonly absentJobs?: AbsentJobs | undefined;
  /** Set if materialized tables store their rows. */
  readonly tableJobs?: TableJobs | undefined;
  readonly cluster?: LiveSession["cluster"];
}

interface JobStart {
  /** The sink that gets the rows of a query. Null for INSERT. */
  readonly results?: ResultSink | null;
  /** Returns the script from which the job can be planned again: by its other threads, or by the next process. */
  readonly script: () => string;
  /** The id of a stored job that is resumed. Null for a new job. */
  readonly id?: string | null;
}

const writes = (statement: Statement): boolean =>
  ["insert", "statementSet", "endStatementSet"].includes(statement.kind) ||
  (statement.kind === "createTable" && statement.query !== null);

const jobRow = ({ status }: KnownJob): Row => [
  status.id,
  status.name,
  status.state,
  new Date(status.startedMs).toISOString(),
];

export class LocalRunner implements StatementRunner {
  readonly #options: LocalRunnerOptions;
  readonly session: Session;
  /** The queries that still run. */
  readonly #open = new Set<Execution>();
  /** The places of the functions that the statement planned last calls. */
  readonly #modules = new Set<string>();
  /** Nothing may change between a guard's check and the start of its statement. */
  readonly #starts = new OneAtATime();
  readonly #remote: RemoteCatalogs;
  readonly #applier: JobApplier;
  readonly #live: LiveSession;
  readonly #materialized: MaterializedTables | undefined;
  #isClosed = false;

  constructor(options: LocalRunnerOptions) {
    this.#options = options;
    const { guard } = options;
    const jobs = () =>
      this.#knownJobs()
        .filter((job) => guard?.sees(job) ?? true)
        .map(jobRow);
    this.session = new Session({
      planner: options.planner,
      functions: { function: (call, isBuiltIn) => functionsOf(this.session.state.catalogs).scalar(call, isBuiltIn) },
      jobs,
      disk: options.disk,
      catalogDirectory: guard?.catalog?.folder ?? options.catalogDirectory,
      shared: guard?.catalog?.shared,
      ...(options.settings && { settings: options.settings }),
    });
    if (!guard?.topicUser) this.session.state.catalogs.cluster = options.cluster;
    this.session.state.catalogs.modules = {
      allows: (place) => guard?.modules.allows(place) ?? true,
      require: (place) => {
        guard?.modules.require(place);
        this.#modules.add(place);
      },
    };
    this.#remote = new RemoteCatalogs({
      catalogs: this.session.state.catalogs,
      confinement: options.confinement,
      logger: options.logger,
      check: (table) => void options.connectors.of(table).abilities(table),
      reach: async (table) => {
        const tables = [{ table, connector: options.connectors.of(table), operation: "read" } as const];
        const query = {
          name: table.path[0],
          writerName: "",
          isQuery: true,
          needs: { tables, folders: [], modules: [] },
        };
        return this.#admit(query, (own) => own?.gateway ?? options.gateway);
      },
    });
    this.#applier = new JobApplier({
      ...options,
      session: this.session,
      guard,
      admit: (job) => this.#admit(job, (own) => own),
    });
    this.#live = {
      ...options,
      session: this.session,
      discover: (statement) => this.discover(statement),
      planInsert: (statement) => this.#plan(statement) as PlannedJob<Execution>,
      admit: (job) => this.#admit(job, (own) => own),
    };
    this.#materialized = options.tableJobs && new MaterializedTables(this.#live, options.tableJobs);
    for (const [name, made] of Object.entries(options.functions ?? {}))
      this.session.state.catalogs.registerFunction(name, made);
  }

  get settings(): ReadonlyMap<string, string> {
    return this.session.state.settings;
  }

  async execute(text: string): Promise<Execution> {
    const [statement, second] = parseScript(text);
    if (statement === undefined) throw new SqlError("parse", "There is no statement.");
    if (second !== undefined) throw new SqlError("validate", "One statement at a time, please.", second.at);
    if (statement.kind === "stopJob") return this.#stop(statement);
    if (statement.kind === "describeJob") return this.#describe(statement.job);
    const { guard } = this.#options;
    const execution = await (guard === undefined ? this.#runAsUser(statement) : this.#runInTurn(statement));
    // With `table.dml-sync`, an INSERT counts as done only when its job has ended, so that the next statement of a script sees the written rows.
    if (!execution.isQuery && this.settings.get("table.dml-sync")?.toLowerCase() === "true")
      await this.#options.jobs.find(execution.jobId ?? "")?.done;
    return execution;
  }

  /** Fetches the tables that the statement names from their catalogs. A table that nobody has created may be a topic. */
  async discover(statement: Statement): Promise<void> {
    await this.#remote.fetch(statement);
    const findUser = this.#options.guard?.topicUser;
    if (findUser && needsOwnCluster(statement, this.session))
      this.session.state.catalogs.cluster = { "bootstrap.servers": (await findUser()).login.data.bootstrapServers };
    await this.#options.discover?.(statement, this.session);
  }

  /** Runs a statement whose tables are all known. */
  run(statement: Statement): Execution {
    const planned = this.#planInZone(statement);
    return "start" in planned ? planned.start() : planned;
  }

  #runInTurn(statement: Statement): Promise<Execution> {
    return this.#starts.run(() => this.#runAsUser(statement));
  }

  async #runAsUser(given: Statement): Promise<Execution> {
    const { state } = this.session;
    const { guard } = this.#options;
    const startsJob = given.kind === "query" || writes(given);
    await guard?.begin(given, state, startsJob ? readJobSettings(this.settings).savepoint : null);
    const mode = applyModeOf(this.settings);
    const statement = repeatable(given, state.catalogs, mode);
    const ofMaterialized = this.#materialized && (await this.#materialized.execute(statement));
    if (ofMaterialized) return ofMaterialized;
    if (isDatabaseTable(statement, state))
      return createDatabaseTable(statement, this.#live, this.#remote, this.#applier);
    await this.discover(given);
    const undo = statement.kind === "createTable" && startsJob ? this.#undoOf(statement) : null;
    const budget = guard?.budget;
    for (let pause = budget?.ready(); pause != null; pause = budget?.ready()) await pause;
    const plan = () => this.#planInZone(statement);
    const planned = budget === undefined ? plan() : budget.plan(statement.text.length, plan);
    if (!("start" in planned)) {
      if (mode !== "plan" || statement.kind === "createCatalog") await this.#remote.store(statement);
      if (!this.#materialized || statement.kind !== "createMaterializedTable") return planned;
      return { ...planned, warnings: [...(planned.warnings ?? []), ...this.#materialized.viewWarningsOf(statement)] };
    }
    try {
      const applied = { definesTable: statement.kind === "createTable" };
      if (mode !== "off") return await this.#applier.apply(planned.job, planned.describe(), mode === "plan", applied);
      const isNewWriter = planned.job.results === null && this.#options.resumesByName !== true;
      const stale = isNewWriter ? await staleRows(planned.job, this.#live) : [];
      if (isNewWriter) this.#refuseIfClosed();
      const execution = guard === undefined ? planned.start() : await this.#admit(planned.describe(), planned.start);
      return stale.length === 0 ? execution : { ...execution, warnings: [...planned.warnings, ...stale] };
    } catch (error) {
      undo?.();
      throw error;
    }
  }

  /** Calls `start` if the session's user may run this job. */
  async #admit<Started>(job: GuardedJob, start: (guard: JobGuard | undefined) => Started): Promise<Started> {
    const { guard } = this.#options;
    const startIfOpen = (own?: JobGuard): Started => {
      this.#refuseIfClosed();
      return start(own);
    };
    return guard === undefined ? startIfOpen() : guard.admit(job, startIfOpen);
  }

  /** Returns the function that takes back the table of a CREATE TABLE … AS whose job is refused. */
  #undoOf({ isTemporary, name }: Statement & { readonly kind: "createTable" }): () => void {
    const { catalogs } = this.session.state;
    const path = catalogs.complete(name);
    const old = catalogs.declared(path);
    return () => {
      catalogs.dropTable(path, "table", isTemporary, true);
      if (old?.isTemporary === isTemporary && catalogs.find(path)?.isTemporary !== isTemporary)
        catalogs.createTable(path, old.table, isTemporary, true);
    };
  }

  #refuseIfClosed(): void {
    if (this.#isClosed) throw new SqlError("run", "The session was closed before the statement started.");
  }

  #planInZone(statement: Statement): Execution | PlannedJob<Execution> {
    const zone = this.#storedZone(statement);
    if (zone === null) return this.#plan(statement);
    const { settings } = this.session.state;
    const before = settings.get(timeZoneSetting);
    settings.set(timeZoneSetting, zone);
    try {
      return this.#plan(statement);
    } finally {
      if (before === undefined) settings.delete(timeZoneSetting);
      else settings.set(timeZoneSetting, before);
    }
  }

  /** The time zone of the job that a statement continues. Null: it continues none, or the session has chosen a zone. */
  #storedZone(statement: Statement): string | null {
    if (!writes(statement) || chosenZoneName(this.settings) !== null) return null;
    const { jobs, resumesByName } = this.#options;
    return jobs.storedZone(
      readJobSettings(this.settings),
      resumesByName ? idOfName(this.#nameOf(statement.text)) : null,
    );
  }

  #nameOf(text: string): string {
    return this.settings.get("pipeline.name") ?? text.replace(/\s+/g, " ").slice(0, 60);
  }

  #plan(statement: Statement): Execution | PlannedJob<Execution> {
    this.#refuseIfClosed();
    this.#modules.clear();
    const set = statement.kind === "endStatementSet" ? this.session.state.statementSet : null;
    const result = this.session.execute(statement);
    const functionFiles = hashesOfPlaces(this.#modules);
    const script = (): string => changedScript(writeJobScript(statement, set, this.session.state), { functionFiles });
    switch (result.kind) {
      case "rows":
        return fixedExecution(result.columns, result.rows);
      case "query": {
        const sink = new ResultSink();
        const wait = (ms: number) => sleep(this.#options.timers, ms);
        return this.#planJob(statement, result.plan, { results: sink, script }, (job, warnings) => {
          const execution = queryExecution({ ...result.plan, warnings }, job, sink, wait);
          this.#open.add(execution);
          const forget = () => void this.#open.delete(execution);
          job.done.then(forget, forget);
          return execution;
        });
      }
      case "inserts":
        return this.#planJob(statement, result.plan, { script }, (job, warnings) =>
          jobExecution(job, { ...result.plan, warnings }),
        );
      default:
        return doneExecution();
    }
  }

  complete(text: string, position: number): readonly string[] {
    const { catalogs } = this.session.state;
    const tables = [...catalogs.database([catalogs.currentCatalog, catalogs.currentDatabase]).tables.keys()];
    return completionsOf(text, position, { tables, others: [] }).candidates;
  }

  /** Ends the queries of the session that still run, and refuses all further statements. Jobs that write into tables go on. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#open].map((execution) => execution.close()));
  }

  /** Resumes a job that an earlier process has stored. The session must be new, since the job's script creates its tables again. */
  continue({ id, script }: StoredJob, guardOf?: (needs: JobNeeds) => JobGuard | undefined): void {
    const { settings, statements } = readJobScript(script);
    // An old script may have no time zone, which then was UTC, and settings that were ignored then and are refused now.
    for (const [name, value] of Object.entries({ [timeZoneSetting]: "UTC", ...settings }))
      if (!isFixedSetting(name)) this.session.state.settings.set(name, value);
    for (const text of statements) {
      const [statement] = parseScript(text);
      this.#modules.clear();
      const result = this.session.execute(statement!);
      if (result.kind !== "inserts") continue;
      const planned = this.#planJob(statement!, result.plan, { script: () => script, id }, () => {});
      planned.start(guardOf?.(planned.describe().needs));
    }
  }

  /** `onStarted` gets the job, and what the user should know about it, as sentences. */
  #planJob<Started>(
    { text }: Statement,
    plan: SessionPlan,
    { id = null, results = null, script }: JobStart,
    onStarted: (job: RunningJob, warnings: readonly string[]) => Started,
  ): PlannedJob<Started> {
    const settings = this.#jobSettings(plan, results !== null);
    const name = this.#nameOf(withoutStatementSecrets(text));
    const writerName = writerNameOf(this.#nameOf(text), this.settings.get(generationSetting));
    const timeZone = sessionZoneName(this.settings);
    const { around = (same) => same, connectors, jobs, resumesByName = false } = this.#options;
    const { subtasks, warning } = this.#subtasksOf(plan, settings, script);
    if (warning !== undefined) this.#options.logger.warn({ job: name }, warning);
    const tables = tablesOf(plan, connectors);
    const warnings = [plan.warnings ?? [], warning ?? [], topicHints(tables, this.session)].flat();
    if (results !== null)
      warnings.push(...new Set(tables.flatMap(({ table }) => this.#materialized?.warningsFor(table) ?? [])));
    const job: NewJob = {
      name,
      writerName,
      statement: text,
      plan: around(plan),
      settings,
      timeZone,
      results,
      subtasks,
      standing: id === null ? undefined : this.#options.tableJobs?.standingOfStored(script()),
      secretOptions: tables
        .map(({ table }) => table.table.options)
        .filter((options) => storedSecretsIn(options).length > 0),
    };
    // A query ends with its session, so it stores no script.
    const isQuery = results !== null;
    const stored = isQuery ? null : resumesByName ? programScript(job.plan) : script();
    const folders: [string, string][] = [];
    if (this.settings.has("io.tmp.dirs")) folders.push(["io.tmp.dirs", settings.temporaryDirectory!]);
    if (!isQuery && typeof settings.checkpointDirectory === "string")
      folders.push(["execution.checkpointing.dir", settings.checkpointDirectory]);
    const needs = {
      tables,
      folders,
      modules: [...this.#modules],
      bucket: isQuery ? undefined : settings.checkpointBucket,
    };
    this.#options.confinement?.checkJob(needs);
    return {
      job: { ...job, script: stored },
      warnings,
      describe: () => ({ name, writerName, isQuery, needs }),
      start(guard) {
        const whole = { ...job, guard, script: stored };
        const isNamed = resumesByName && !isQuery;
        return onStarted(isNamed ? jobs.startAgain(whole, idOfName(writerName)) : jobs.start(whole, id), warnings);
      },
    };
  }

  /**
   * Somebody waits for the end of a query, and of a job whose tables have an end. Unless the session sets a restart
   * strategy, a query therefore ends at its first error, and such a job at its first bad row.
   */
  #jobSettings(plan: SessionPlan, isQuery: boolean): JobSettings {
    const settings = readJobSettings(this.settings);
    if ([...this.settings.keys()].some((name) => name.startsWith("restart-strategy"))) return settings;
    if (isQuery) return { ...settings, restartsMax: 0 };
    const { sources } = plan.createJob(inspectingHost);
    const { connectors } = this.#options;
    return { ...settings, endsAtBadRow: sources.every(({ table }) => connectors.of(table).abilities(table).isBounded) };
  }

  /** Decides how many subtasks a job gets. The warning says why they are fewer than the settings ask for. */
  #subtasksOf(
    plan: SessionPlan,
    settings: JobSettings,
    script: () => string,
  ): Pick<NewJob, "subtasks"> & { readonly warning?: string } {
    const { around, clock, connectors, random, registry, threads } = this.#options;
    const { parallelism = 1 } = settings;
    // A query without tables, such as SELECT 1, has no work that is worth a thread or a warning.
    if (parallelism === 1 || plan.createJob(inspectingHost).sources.length === 0) return {};
    const count = Math.min(parallelism, threads.countMax);
    const fewer = (used: number, why: string) => ({
      warning: `The job runs with the parallelism ${used} instead of ${parallelism}: ${why}.`,
    });
    if (count === 1) return fewer(1, "this machine has one core");
    const program = subtaskProgramOf({
      plan,
      settings,
      state: this.session.state,
      script: around === undefined ? script : null,
      connectors,
      registry,
      constants: { now: () => clock.wallMs(), random: () => random.uint32() / 2 ** 32 },
    });
    if ("obstacle" in program) return fewer(1, program.obstacle);
    return {
      subtasks: { count, program },
      ...(count < parallelism && fewer(count, `this machine has ${count} cores`)),
    };
  }

  #knownJobs(): KnownJob[] {
    const { absentJobs, jobs } = this.#options;
    return [...(absentJobs?.all() ?? []), ...jobs.all()];
  }

  #jobWith(id: string): KnownJob {
    const job = this.#knownJobs().find((each) => each.id === id);
    if (job === undefined) throw new SqlError("run", `There is no job ${id}. SHOW JOBS lists them.`);
    return job;
  }

  async #describe(id: string): Promise<Execution> {
    const job = this.#jobWith(id);
    await this.#options.guard?.describe(job);
    return fixedExecution(jobColumns, [jobRow(job)]);
  }

  async #stop({ job: id, withDrain, withSavepoint }: Statement & { readonly kind: "stopJob" }): Promise<Execution> {
    const job = this.#jobWith(id);
    const { absentJobs, guard, jobs } = this.#options;
    if (jobs.find(id)?.definition.standing !== undefined && job.status.endedMs === null)
      throw new SqlError(
        "run",
        `The job ${id} keeps a materialized table. Write ALTER MATERIALIZED TABLE … SUSPEND, or DROP MATERIALIZED TABLE.`,
      );
    const stopped = <Result>(work: Promise<Result>): Promise<Result> => guard?.stopped(job, work) ?? work;
    if (!withSavepoint) {
      await guard?.alter(job, null);
      await stopped(jobs.cancelForGood(id));
      absentJobs?.forget(id);
      return doneExecution();
    }
    const folder = savepointFolderIn(this.settings);
    await guard?.alter(job, folder);
    const running = jobs.find(id);
    if (running === null) throw new SqlError("run", `The job ${id} is ${job.status.state}: it has no savepoint.`);
    if (withDrain) checkDrain(running);
    const savepoint = await stopped(running.stop(folder[1]));
    return fixedExecution(
      [{ name: "savepoint path", type: { kind: "VARCHAR", length: 2_147_483_647, nullable: true } }],
      [[savepoint]],
    );
  }
}
