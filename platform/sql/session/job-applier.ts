// What `blum sql apply` asks of a session: its statements describe what should exist. A job that runs already is left
// alone, changed in place, or rebuilt beside the old one, which is cancelled when the new one has caught up. The table of
// a CREATE TABLE … AS follows the rule in table-change.ts instead.

import { type Clock, type Disk, type Logger, type Random, sleep, type Timers } from "@blumfeld/core/base";
import type { CatalogTable } from "../catalog/table.ts";
import type { ConnectedTable } from "../connectors/connector.ts";
import type { Connectors } from "../connectors/index.ts";
import { SqlError } from "../errors.ts";
import type { AbsentJobs } from "../jobs/absent-jobs.ts";
import type { JobGuard } from "../jobs/job-guard.ts";
import { replaceJob } from "../jobs/job-replacement.ts";
import { withOutdatedId } from "../jobs/job-swaps.ts";
import type { Jobs, NewJob, RunningJob } from "../jobs/jobs.ts";
import { inspectingHost } from "../jobs/runnable-plan.ts";
import { changedScript, readJobScript } from "../jobs/stored-script.ts";
import { completeScript, stepExecution } from "./applied-step.ts";
import { assumedIn, generationSetting, writerNameOf } from "./apply-mode.ts";
import type { Execution } from "./execution.ts";
import {
  hasCommonSink,
  inPlaceWarnings,
  isSameJob,
  mixedStateNote,
  recoverySetting,
  sharedSinks,
  sinksOf,
  whyNotInPlace,
} from "./job-change.ts";
import { deletedInput, lateStarts } from "./late-starts.ts";
import { storedTableOf } from "./live/table-note.ts";
import type { Session } from "./session.ts";
import type { GuardedJob, SessionGuard } from "./session-guard.ts";
import { changeOf, fixedPartError, isOfDefinedTable, topicObstacleOf } from "./table-change.ts";
import { missingTopicsOf, renamedInput, staleRows, unorderedInput } from "./topic-doubts.ts";

export interface JobApplierOptions {
  readonly session: Session;
  readonly jobs: Jobs;
  readonly absentJobs?: AbsentJobs | undefined;
  readonly connectors: Connectors;
  readonly disk?: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly guard: SessionGuard | undefined;
  /** Rejects unless the session's user may run this job. */
  admit(job: GuardedJob): Promise<JobGuard | undefined>;
}

interface Step {
  readonly action: "unchanged" | "create" | "replace" | "rebuild" | "recompute";
  /** The job that is unchanged, or whose place the wanted one takes. */
  readonly current: RunningJob | null;
  /** The job to cancel when the wanted one has caught up. */
  readonly outdated: RunningJob | null;
  readonly reason: string | null;
  readonly warnings: readonly string[];
  readonly notes?: readonly string[];
}

export interface AppliedStatement {
  /** Whether the statement is a CREATE TABLE … AS. */
  readonly definesTable: boolean;
  /** Further warnings, unless the job is unchanged. */
  readonly doubts?: readonly string[];
  /** Likewise, but these need no consent. */
  readonly notes?: readonly string[];
}

const isLive = ({ status }: RunningJob): boolean => status.endedMs === null;
const sinkOf = ({ plan }: NewJob): ConnectedTable => plan.createJob(inspectingHost).sinks[0]!.table!;
const settingsOf = ({ script }: Pick<NewJob, "script">) => readJobScript(script).settings;

export class JobApplier {
  readonly #options: JobApplierOptions;
  /** The names of the jobs that the script has had so far, or their tables if they have none. */
  readonly #seen = new Set<string>();
  /** How many more jobs will run after the steps that were planned so far. */
  #plannedCount = 0;

  constructor(options: JobApplierOptions) {
    this.#options = options;
  }

  async apply(
    job: NewJob,
    guarded: GuardedJob,
    isPlanOnly: boolean,
    { definesTable, doubts = [], notes = [] }: AppliedStatement,
  ): Promise<Execution> {
    const title = settingsOf(job)["pipeline.name"] ?? [...sinksOf(job).values()].join(", ");
    if (this.#seen.has(title))
      throw new SqlError(
        "validate",
        `The script has two jobs for ${title}. Give each its own 'pipeline.name' with SET.`,
      );
    this.#seen.add(title);
    const step = await this.#stepFor(job, guarded, title, definesTable);
    const isRecomputed = step.action === "recompute";
    const isNew = step.current === null && !isRecomputed;
    const stale = isNew ? await staleRows(job, this.#options) : [];
    const unordered = isNew || isRecomputed ? await unorderedInput(job, this.#options) : [];
    if (isPlanOnly) await this.#check(job, guarded, step);
    const running = isPlanOnly ? step.current : await this.#carryOut(job, guarded, step);
    const { action, outdated, reason } = step;
    // Only a table that has right rows already has something to lose by an unknown order.
    const more = action === "unchanged" ? [] : [...stale, ...doubts, ...(isRecomputed ? unordered : [])];
    const remarks = action === "unchanged" ? [] : [...notes, ...(step.notes ?? []), ...(isNew ? unordered : [])];
    const warnings = [...step.warnings, ...more];
    return stepExecution(job, {
      title,
      action,
      id: running?.id,
      outdatedId: outdated?.id,
      reason,
      warnings,
      notes: remarks,
    });
  }

  /** Rejects if the user may not carry the step out. */
  async #check(job: NewJob, guarded: GuardedJob, { action, current, outdated }: Step): Promise<void> {
    const { guard } = this.#options;
    if (outdated !== null) await guard?.mayReplace(outdated);
    if (action === "unchanged") return;
    const earlierCount = assumedIn(new Map(Object.entries(settingsOf(job))))?.jobCount ?? 0;
    await guard?.mayStart(guarded, earlierCount + this.#plannedCount);
    if (current === null || !isLive(current)) this.#plannedCount++;
  }

  /** The jobs that the wanted one stands for, the newest first. */
  #predecessorsOf(job: NewJob, definesTable: boolean): RunningJob[] {
    const name = settingsOf(job)["pipeline.name"];
    const isMeant = ({ definition }: RunningJob): boolean => {
      if (!definition.script || definition.standing !== undefined) return false;
      if (settingsOf(definition)["pipeline.name"] === name) return name !== undefined || hasCommonSink(definition, job);
      return definesTable && hasCommonSink(definition, job) && isOfDefinedTable(definition);
    };
    const all = this.#visibleJobs().filter(isMeant);
    // Stored jobs resume in any order.
    const live = all.filter(isLive).sort((one, other) => generationOf(other) - generationOf(one));
    const found = live.length > 0 ? live : all.slice(-1).filter(({ status }) => status.state !== "CANCELED");
    const left = all.find((each) => this.#isLeft(each) && !found.includes(each));
    if (left !== undefined)
      throw new SqlError(
        "run",
        `A failed job of ${left.name} would resume at the next restart. End it with STOP JOB '${left.id}'.`,
      );
    return found;
  }

  /** A resumed job that fails before its next checkpoint stays stored, with its state. */
  #isLeft({ id, status }: RunningJob): boolean {
    return status.state === "FAILED" && this.#options.jobs.isStored(id);
  }

  /** The plan of a job that has failed in an earlier process is unknown, so only the user can tell whether its state fits. */
  #refuseLosingCheckpoint(job: NewJob, title: string): void {
    const { absentJobs, guard, jobs } = this.#options;
    if (job.settings.savepoint !== null) return;
    const visible = absentJobs?.replacedBy(job).filter((each) => guard?.sees(each) ?? true);
    const failed = visible?.find(({ status }) => status.state === "FAILED" && status.keptCheckpoint !== null);
    if (failed === undefined) return;
    // The list only knows where such a job once began. Continuing there would repeat all its output since then.
    if (jobs.isStored(failed.id))
      throw new SqlError(
        "run",
        `${title} would start without the state of the job ${failed.id}, which has not resumed; the gateway's log says why. Remove the cause, and restart the gateway. To start over, write STOP JOB '${failed.id}'.`,
      );
    throw new SqlError(
      "run",
      `${title} would start without the state of the job ${failed.id}, which has failed before the gateway's restart. To continue at its checkpoint, SET '${recoverySetting}' = '${failed.status.keptCheckpoint}' for this statement. To start over, write STOP JOB '${failed.id}'.`,
    );
  }

  #visibleJobs(): RunningJob[] {
    const { guard, jobs } = this.#options;
    return jobs.all().filter((job) => guard?.sees(job) ?? true);
  }

  async #stepFor(job: NewJob, guarded: GuardedJob, title: string, definesTable: boolean): Promise<Step> {
    const { connectors, guard } = this.#options;
    const found = this.#predecessorsOf(job, definesTable);
    const [current, outdated = null, third] = found;
    const isRebuilding =
      current !== undefined && generationOf(current) > (outdated === null ? 0 : generationOf(outdated));
    if (third !== undefined || (outdated !== null && !isRebuilding))
      throw new SqlError(
        "run",
        `Several jobs stand for ${title}: ${found.map(({ id }) => id).join(", ")}. End all but one with STOP JOB.`,
      );
    const nothing = { current: null, outdated: null, reason: null, warnings: [] };
    if (current === undefined) {
      this.#refuseLosingCheckpoint(job, title);
      return { ...nothing, action: "create", warnings: this.#otherWriters(job, found) };
    }
    // A job that has just ended may still be writing its last checkpoint.
    if (!isLive(current)) await Promise.allSettled([current.done]);
    const { definition, status } = current;
    const change = definesTable && hasCommonSink(definition, job) ? changeOf(definition, job, this.#options) : null;
    if (change !== null && change.action !== "unchanged") refuseOtherRecords(storedTableOf(definition), sinkOf(job));
    if (status.state !== "FAILED" && (change === null ? isSameJob(definition, job) : change.action === "unchanged"))
      return { ...nothing, action: "unchanged", current, outdated };
    for (const each of found) await guard?.mayReplace(each);
    const reason = whyNotInPlace(definition, job, connectors);
    const isLeft = this.#isLeft(current);
    const hasState = isLive(current) || status.keptCheckpoint !== null || isLeft;
    const cause = change && (change.reason ?? reason ?? (hasState ? null : "its job has ended without a checkpoint"));
    const table = cause === null ? null : sinkOf(job);
    if (table !== null && outdated === null && connectors.of(table).abilities(table).canReplaceRows === true) {
      // The sink reads its topic, to find the keys that are gone.
      const asInput = { table, connector: connectors.of(table), operation: "read" } as const;
      const tables = [...guarded.needs.tables, ...(asInput.connector.name === "upsert-kafka" ? [asInput] : [])];
      const warnings = await this.#startWarnings(job, { ...guarded, needs: { ...guarded.needs, tables } }, found);
      warnings.push(...(await renamedInput(definition, job, this.#options)));
      return {
        action: "recompute",
        current: isLive(current) || isLeft ? current : null,
        outdated,
        reason: cause,
        warnings,
        notes: stepwiseNote(table, current),
      };
    }
    if (isLeft && reason !== null)
      throw new SqlError(
        "run",
        `${title} cannot use the state of its failed job, because ${reason}. To delete that state and start over, write STOP JOB '${current.id}'.`,
      );
    if (!hasState) {
      const warning = `${title} has run before, as the job ${current.id}. The new job starts over, and may write the same rows again.`;
      return { ...nothing, action: "create", warnings: [warning] };
    }
    if (reason === null) {
      const replacement = { ...nothing, action: "replace", current, outdated } as const;
      if (change !== null && table === null) return replacement;
      const warnings = inPlaceWarnings(definition, job, connectors);
      if (table === null) return { ...replacement, warnings, notes: [mixedStateNote(definition, job) ?? []].flat() };
      const kept = `${table.path[2]} would have to be computed again, because ${cause}, but its connector cannot replace rows. It keeps the results of the old query. To get only those of the new one, give the table another name.`;
      return { ...replacement, warnings: [kept, ...warnings] };
    }
    const shared = sharedSinks(definition, job);
    if (shared.length > 0 || outdated !== null)
      throw new SqlError(
        "run",
        outdated === null
          ? `${title} cannot be changed in place, because ${reason}. To rebuild it beside the running job, let it write a new table in place of ${shared.join(", ")}, and give it the same 'pipeline.name'. Or end the job with STOP JOB '${current.id}', and empty its table.`
          : `${title} is being rebuilt. Wait for that, or end the rebuild with STOP JOB '${current.id}'.`,
      );
    const warnings = await this.#startWarnings(job, guarded, found);
    return { action: "rebuild", current: null, outdated: isLive(current) ? current : null, reason, warnings };
  }

  /** The warnings for a job that reads its input anew, in place of these jobs. */
  async #startWarnings(job: NewJob, guarded: GuardedJob, former: readonly RunningJob[]): Promise<string[]> {
    const guard = await this.#options.admit({ ...guarded, isQuery: true });
    const missing = await missingTopicsOf(job, this.#options);
    const deleted = deletedInput(
      former.map(({ definition }) => definition),
      missing,
    );
    return [...deleted, ...(await lateStarts(job, guard, this.#options, missing)), ...this.#otherWriters(job, former)];
  }

  #otherWriters(job: NewJob, own: readonly RunningJob[]): string[] {
    const others = this.#visibleJobs().filter((each) => isLive(each) && !own.includes(each));
    return others.flatMap(({ definition, id, name }) =>
      sharedSinks(job, definition).map((table) =>
        hasCommonSink(job, definition)
          ? `The job ${id} (${name}) writes ${table} too, and keeps running.`
          : `The job ${id} (${name}) writes a table like ${table} at another address, and keeps running. If both addresses lead to one system, it gets the rows of both jobs.`,
      ),
    );
  }

  async #carryOut(
    wanted: NewJob,
    guarded: GuardedJob,
    { action, current, outdated }: Step,
  ): Promise<RunningJob | null> {
    const { admit, guard, jobs } = this.#options;
    if (outdated !== null) await guard?.alter(outdated, null);
    if (action === "unchanged") {
      // A rebuild that release 0.4 has begun does not name its outdated job.
      if (current !== null && outdated !== null) jobs.swaps.watch(current, outdated.id);
      if (current !== null) await completeScript(current, wanted, guard);
      return current;
    }
    // A job that is replaced in place may not have finished computing its table.
    const recomputes = action === "recompute" || (current && readJobScript(current.definition.script).recomputes);
    const keepsRule = recomputes === true && isOfDefinedTable(wanted);
    const started = action === "recompute" ? withoutSavepoint(wanted) : wanted;
    const script = changedScript(withOutdatedId(started.script ?? "{}", outdated?.id), {
      recomputes: keepsRule || undefined,
    });
    const ownGuard = await admit(guarded);
    const jobWith = (settings: Readonly<Record<string, string>>): NewJob => ({
      ...withSettings({ ...started, script }, settings),
      guard: ownGuard,
    });
    if (current === null)
      return jobs.start(jobWith(outdated === null ? {} : { [generationSetting]: `${generationOf(outdated) + 1}` }));
    await guard?.alter(current, null);
    const generation = generationOf(current) > 0 && { [generationSetting]: `${generationOf(current)}` };
    if (action === "recompute") {
      await current.giveWay();
      return replaceJob(jobs, current, jobWith({ ...generation }));
    }
    const isKept = current.status.keptCheckpoint !== null;
    const folder = isKept ? current.status.keptCheckpoint : await current.handOver(jobs.handOverDirectory(wanted));
    const settings = { ...(folder !== null && { [recoverySetting]: folder }), ...generation };
    try {
      const job = await replaceJob(jobs, current, jobWith(settings));
      if (folder !== null && !isKept) void this.#removeWhenCopied(folder, job);
      return job;
    } catch (error) {
      if (folder === null) throw error;
      const cure = jobs.isStored(current.id)
        ? `The job ${current.id} ${current.status.state === "FAILED" ? "is" : "resumes"} unchanged. Apply the script again.`
        : `The job ${current.id} has ended. Its state is kept: SET '${recoverySetting}' = '${folder}' continues there.`;
      throw new SqlError("run", `${(error as Error).message} ${cure}`, null, { cause: error });
    }
  }

  /** The folder is kept until the new job has stored a checkpoint of its own. */
  async #removeWhenCopied(folder: string, job: RunningJob): Promise<void> {
    const { disk, logger, timers } = this.#options;
    const ended = job.done.catch(() => {});
    const hasOwn = ({ status }: RunningJob): boolean => status.checkpoint.checkpointedMs > status.startedMs;
    const stop = new AbortController();
    void ended.then(() => stop.abort());
    try {
      while (isLive(job) && !hasOwn(job)) await sleep(timers, 1000, stop.signal);
      if (hasOwn(job)) await disk?.removeAsync(folder.replace(/\/[^/]+$/, ""));
    } catch (error) {
      if (!stop.signal.aborted) logger.warn({ folder, err: error }, "the state of a replaced job could not be removed");
    }
  }
}

/** Throws if a topic with the old table's records cannot take those of the wanted one. */
function refuseOtherRecords(old: CatalogTable, { path, table }: ConnectedTable): void {
  const obstacle = table.options.get("connector") === "upsert-kafka" ? topicObstacleOf(old, table) : null;
  if (obstacle !== null) throw fixedPartError(path, obstacle, "Choose another topic.");
}

const generationOf = ({ definition }: RunningJob): number => Number(settingsOf(definition)[generationSetting] ?? 0);

/** A script may still name the savepoint at which the old query has once begun. */
function withoutSavepoint(job: NewJob): NewJob {
  const { [recoverySetting]: _, "execution.savepoint.path": __, ...settings } = settingsOf(job);
  return { ...job, settings: { ...job.settings, savepoint: null }, script: changedScript(job.script, { settings }) };
}

/** Says so if readers may see some of the new rows before the others. */
function stepwiseNote({ path, table }: ConnectedTable, old: RunningJob): string[] {
  const connector = table.options.get("connector");
  if (connector === "iceberg")
    return [
      `If ${path[2]} has more keys than one commit holds, its readers see a partial result until the job has caught up.`,
    ];
  const hasNoTransaction = connector === "upsert-kafka" && old.guarantee?.level === "at-least-once";
  return hasNoTransaction ? [`${path[2]} is written without transactions, so its new rows appear one by one.`] : [];
}

/** The job as if its session had had these settings too. */
function withSettings(job: NewJob, more: Readonly<Record<string, string>>): NewJob {
  return {
    ...job,
    writerName: writerNameOf(job.writerName ?? job.name, more[generationSetting]),
    settings: { ...job.settings, savepoint: more[recoverySetting] ?? job.settings.savepoint },
    script: changedScript(job.script, { settings: { ...settingsOf(job), ...more } }),
  };
}
