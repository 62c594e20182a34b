// Ends the rebuilds of jobs: cancels the outdated job when its successor has caught up and committed its results. The
// successor's stored script names the outdated job, so the swap also happens after a restart or a failover.
import { sleep, sum } from "@blumfeld/core/base";
import type { JobStatus } from "./job-status.ts";
import type { JobsOptions } from "./new-job.ts";
import { inspectingHost } from "./runnable-plan.ts";
import type { RunningJob } from "./running-job.ts";
import { changedScript, readJobScript } from "./stored-script.ts";

const lookEveryMs = 500;

/** The id is not among the settings, because users could then name a job that they may not cancel. */
export const withOutdatedId = (script: string, outdatedId: string | undefined): string =>
  changedScript(script, { outdatedId });

export class JobSwaps {
  readonly #options: Pick<JobsOptions, "logger" | "timers">;
  readonly #find: (id: string) => RunningJob | null;
  readonly #watched = new WeakSet<RunningJob>();

  constructor(options: Pick<JobsOptions, "logger" | "timers">, find: (id: string) => RunningJob | null) {
    this.#options = options;
    this.#find = find;
  }

  onStarted(job: RunningJob): void {
    const { script } = job.definition;
    if (!script?.includes('"outdatedId"')) return;
    const { outdatedId } = readJobScript(script);
    if (outdatedId !== undefined) this.watch(job, outdatedId);
  }

  watch(job: RunningJob, outdatedId: string): void {
    if (this.#watched.has(job)) return;
    this.#watched.add(job);
    const { logger } = this.#options;
    void this.#swap(job, outdatedId)
      .catch((err: unknown) => logger.error({ id: outdatedId, err }, "a job that was rebuilt could not be cancelled"))
      .finally(() => this.#watched.delete(job));
  }

  /** Whether the job still has to take the place of an outdated one. */
  isPending(id: string): boolean {
    const job = this.#find(id);
    return job !== null && this.#watched.has(job);
  }

  async #swap(job: RunningJob, outdatedId: string): Promise<void> {
    const { logger, timers } = this.#options;
    const ended = new AbortController();
    const onEnded = (): void => ended.abort();
    job.done.then(onEnded, onEnded);
    const kafkaTables = kafkaTablesOf(job);
    let caughtUp: { readonly restarts: number; readonly checkpointedMs: number } | null = null;
    for (;;) {
      // The wait comes first, because stored jobs resume in any order.
      await sleep(timers, lookEveryMs, ended.signal);
      const outdated = this.#find(outdatedId);
      if (outdated?.isRunning !== true) return;
      const { status } = job;
      const { checkpointedMs } = status.checkpoint;
      const hasFinished = status.state === "FINISHED" && !job.isStopped;
      if (!hasFinished && !job.isRunning) return;
      // A restart goes back to the last checkpoint.
      if (caughtUp !== null && caughtUp.restarts !== status.restarts) caughtUp = null;
      if (hasFinished || (caughtUp !== null && checkpointedMs > caughtUp.checkpointedMs)) {
        logger.info({ id: outdatedId, successor: job.id }, "a job is cancelled, because its rebuild has caught up");
        return outdated.cancel();
      }
      if (hasCaughtUp(status, outdated.status, kafkaTables)) caughtUp ??= { restarts: status.restarts, checkpointedMs };
    }
  }
}

function kafkaTablesOf({ definition }: RunningJob): string[] {
  const tables = definition.plan.createJob(inspectingHost).sources.map(({ table }) => table);
  return tables
    .filter(({ table }) => table.options.get("connector")?.endsWith("kafka"))
    .map(({ path }) => path.join("."));
}

/** A job that gets records all the time may be behind by those of one second. */
function hasCaughtUp({ sources, state }: JobStatus, outdated: JobStatus, kafkaTables: readonly string[]): boolean {
  if (state !== "RUNNING" || sources.length === 0) return false;
  // Only Kafka's sources know their lag. The others have read what was there when their rows stop coming.
  if (kafkaTables.length === 0) return sources.every(({ rowsPerSecond }) => rowsPerSecond === 0);
  const topics = sources.filter(({ table }) => kafkaTables.includes(table));
  const lag = sum(topics, ({ pendingRecords }) => pendingRecords ?? Number.POSITIVE_INFINITY);
  const rate = outdated.state === "RUNNING" ? sum(outdated.sources, ({ rowsPerSecond }) => rowsPerSecond) : 0;
  return lag <= Math.ceil(rate);
}
