// The jobs of a gateway's materialized tables. Each change is decided by one write to a job's store, and the next
// process completes what a crash has interrupted.
import { dirname } from "node:path";
import { type Clock, type Disk, type Logger, OneAtATime, sleep, type Timers, within } from "@blumfeld/core/base";
import { ClusterLogin } from "../../connectors/kafka/cluster-login.ts";
import { replaceJob } from "../../jobs/job-replacement.ts";
import type { Jobs, NewJob, RunningJob } from "../../jobs/jobs.ts";
import type { Standing } from "../../jobs/new-job.ts";
import { checkpointSetting, fullFreshnessMs } from "./freshness.ts";
import { noteIn, noteOf, storedTableOf, type TableNote, withNote } from "./table-note.ts";
import { TableTopic } from "./table-topic.ts";

/** How often an idle job is looked at. */
const idleCheckMs = 500;
const retryMs = 10_000;
const fillCheckMs = 50;

interface Ports {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly timers: Timers;
}

export class TableJobs {
  readonly #jobs: Jobs;
  readonly #ports: Ports;
  readonly #turns = new Map<string, { readonly queue: OneAtATime; count: number }>();
  readonly #watched = new WeakSet<RunningJob>();
  /** The jobs that `untilFilled` has seen catch up. */
  readonly #filled = new WeakSet<RunningJob>();

  constructor(jobs: Jobs, ports: Ports) {
    this.#jobs = jobs;
    this.#ports = ports;
  }

  all(): RunningJob[] {
    return this.#jobs.all().filter((job) => job.definition.standing !== undefined && job.status.endedMs === null);
  }

  /** A table's job has the name of its topic. */
  find(topic: string): RunningJob | undefined {
    return this.all().find(({ name }) => name === topic);
  }

  /** All changes of a table must run through this. */
  async inTurn<Result>(topic: string, work: () => Promise<Result>): Promise<Result> {
    const turn = this.#turns.get(topic) ?? { queue: new OneAtATime(), count: 0 };
    this.#turns.set(topic, turn);
    turn.count++;
    try {
      return await turn.queue.run(work);
    } finally {
      if (--turn.count === 0) this.#turns.delete(topic);
    }
  }

  /** Undefined if the script is not that of a materialized table. */
  standingOfStored(script: string): Standing | undefined {
    const note = noteIn(script);
    return note && this.#standing(note, true);
  }

  #standing({ isFull, state }: TableNote, isStored: boolean): Standing {
    // A job in batch mode cannot continue, so a new one computes its table at once.
    const isDue = isStored && isFull;
    return {
      idleState: state !== "active" ? "SUSPENDED" : isDue ? "FINISHED" : undefined,
      onIdle: (id) => void this.#watch(this.#jobs.find(id)!, isDue),
      async checkTable(table, login) {
        await using topic = new TableTopic(table.table, login);
        await topic.requireIntact();
      },
    };
  }

  /** Starts a job. Unless it keeps the state of the old one, it replaces all rows. Resolves when it is stored. */
  async start(definition: Omit<NewJob, "results">, old?: RunningJob, keepsState = false): Promise<RunningJob> {
    const wanted = { ...definition, results: null, standing: this.#standing(noteOf(definition), false) };
    if (old === undefined) {
      const job = this.#jobs.start(wanted);
      await job.redefine(job.definition.script!);
      return job;
    }
    const { isRunning } = old;
    if (isRunning) await old.pause();
    let savepoint: string | null = null;
    try {
      if (keepsState) savepoint = await old.handOver(this.#jobs.handOverDirectory(wanted));
      return await replaceJob(this.#jobs, old, { ...wanted, settings: { ...wanted.settings, savepoint } });
    } catch (error) {
      if (isRunning && old.status.endedMs === null) old.resume();
      throw error;
    } finally {
      if (savepoint !== null) await this.#ports.disk.removeAsync(dirname(savepoint));
    }
  }

  async suspend(job: RunningJob): Promise<void> {
    await job.redefine(withNote(job.definition.script!, { state: "suspended" }));
    await job.pause();
  }

  async resume(job: RunningJob): Promise<RunningJob> {
    const script = withNote(job.definition.script!, { state: "active" });
    if (noteOf(job.definition).isFull) return this.start({ ...job.definition, script }, job);
    await job.redefine(script);
    job.resume();
    return job;
  }

  /** Changes the freshness and the comments, which concern neither the state nor the rows. */
  async retime(
    job: RunningJob,
    change: Pick<TableNote, "freshnessMs" | "statement">,
    checkpointIntervalMs: number,
  ): Promise<void> {
    const { script, settings } = job.definition;
    const { freshnessMs, statement } = change;
    const changed = withNote(
      script!,
      { freshnessMs, statement },
      { [checkpointSetting]: `${checkpointIntervalMs} ms` },
    );
    await job.redefine(changed, { ...settings, checkpointIntervalMs, hasDefaultInterval: false });
    if (!job.isRunning || settings.isBatch) return;
    await job.pause();
    job.resume();
  }

  async drop(job: RunningJob, login: ClusterLogin | undefined): Promise<void> {
    await using topic = new TableTopic(storedTableOf(job.definition), login);
    await topic.requireDeletable();
    await job.redefine(withNote(job.definition.script!, { state: "dropped" }));
    await job.pause();
    await topic.delete();
    await job.retire();
  }

  /** Waits until the table has the results of the present input. Returns a warning if it has not, and otherwise null. */
  async untilFilled(job: RunningJob, waitMsMax: number): Promise<string | null> {
    const { clock, timers } = this.#ports;
    const endMs = clock.monotonicMs() + waitMsMax;
    const restartsBefore = job.status.restarts;
    for (; clock.monotonicMs() < endMs; await sleep(timers, fillCheckMs)) {
      const { restarts, sources, state } = job.status;
      if (state === "FAILED" || restarts > restartsBefore)
        return `The job of ${job.name} has failed. blum sql jobs says why.`;
      if (!job.isRunning) return null;
      const hasCaughtUp = sources.length > 0 && sources.every(({ pendingRecords }) => pendingRecords === 0);
      if (!hasCaughtUp || job.definition.settings.isBatch) continue;
      // A checkpoint that fails makes the job fail, which the next round reports.
      const isCommitted = job.checkpoint().then(
        () => true,
        () => false,
      );
      if ((await within(timers, retryMs, isCommitted)) !== true) continue;
      this.#filled.add(job);
      return null;
    }
    return `${job.name} may not have all its rows yet. blum sql jobs shows the lag of its job.`;
  }

  isFilling(job: RunningJob): boolean {
    return !this.#filled.has(job) && job.isBehind;
  }

  /** Does what an idle job waits for: the next full refresh, or the rest of an interrupted DROP. */
  async #watch(job: RunningJob, isDue: boolean): Promise<void> {
    if (this.#watched.has(job)) return;
    this.#watched.add(job);
    const { clock, logger, timers } = this.#ports;
    const ended = new AbortController();
    void Promise.allSettled([job.done]).then(() => ended.abort());
    const sinceMs = isDue ? Number.NEGATIVE_INFINITY : clock.monotonicMs();
    const step = async (): Promise<void> => {
      if (job.status.endedMs !== null) return;
      const { freshnessMs, isFull, state } = noteOf(job.definition);
      if (state === "dropped") {
        const login = await job.definition.guard?.admit();
        await this.drop(job, login ? new ClusterLogin(login) : undefined);
      } else if (isFull && state === "active" && clock.monotonicMs() - sinceMs >= (freshnessMs ?? fullFreshnessMs))
        await this.start(job.definition, job);
    };
    while (!ended.signal.aborted) {
      await sleep(timers, idleCheckMs, ended.signal);
      await this.inTurn(job.name, step).catch((err: unknown) => {
        logger.warn(
          { job: job.name, err },
          "a materialized table could not be refreshed or dropped, which is tried again",
        );
        return sleep(timers, retryMs, ended.signal);
      });
    }
  }
}
