// The jobs whose results should be current. A job is expected until it is cancelled, finishes or is replaced. The list
// is stored, because a pipeline would look current if a restart made the gateway forget a job that no longer runs.
import type { Disk, Logger } from "@blumfeld/core/base";
import { absentStep, type Obstacle, type Step } from "@blumfeld/core/freshness";
import { absentStatus, type KnownJob } from "../jobs/absent-jobs.ts";
import type { Jobs, NewJob, RunningJob } from "../jobs/jobs.ts";
import { outlineOf, outputsOf, plannedOutputsOf, settingsOf, topicsOf } from "./job-tables.ts";

export const obstacles = {
  started: { state: "stalled", reason: "It has not resumed after the gateway's restart. The gateway's log says why." },
  failed: { state: "stalled", reason: "It has failed. The gateway's log says why." },
  stopped: { state: "paused", reason: "It was stopped with a savepoint, and no job has taken its place." },
} as const satisfies Record<string, Obstacle>;

export interface ExpectedJob
  extends Pick<RunningJob, "id" | "name" | "owner">,
    Pick<Step, "title" | "reads" | "writes"> {
  readonly outputs: readonly string[];
  readonly lastEvent: keyof typeof obstacles;
  /** Release 0.4 did not store these times. */
  readonly startedMs?: number;
  readonly endedMs?: number | null;
  /** Where a successor finds its state. For a job that has just started, this is the folder that it begins with. */
  readonly keptCheckpoint?: string | null;
  /** Why this process has not resumed it. It is not stored. */
  readonly obstacle?: Obstacle | undefined;
}

export interface ExpectedJobsListener {
  onStored(): void;
  /** Called for a job that was given up, or that its owner has replaced. */
  onForgotten(id: string): void;
}

/** The job of a suspended materialized table does not run, and has not ended either. */
const isAlive = (job: RunningJob | null): boolean =>
  job !== null && (job.isRunning || (job.status.state === "SUSPENDED" && job.status.endedMs === null));

export class ExpectedJobs {
  readonly #jobs: Pick<Jobs, "all" | "find">;
  readonly #disk: Disk;
  readonly #path: string | null;
  readonly #logger: Logger;
  /** In the order of their first starts. */
  readonly #expected = new Map<string, ExpectedJob>();
  readonly #listener: ExpectedJobsListener | undefined;
  /** Why stored jobs have not resumed, by their ids. */
  readonly obstacles = new Map<string, Obstacle>();

  /** `directory`: that of the jobs' states. If it is empty, nothing is stored. */
  constructor(
    jobs: Pick<Jobs, "all" | "find">,
    disk: Disk,
    directory: string,
    logger: Logger,
    listener?: ExpectedJobsListener,
  ) {
    this.#listener = listener;
    this.#jobs = jobs;
    this.#disk = disk;
    this.#path = directory === "" ? null : `${directory}/.expected.json`;
    this.#logger = logger;
    this.load();
  }

  /** Reads the list, which another gateway may have changed. */
  load(): void {
    const disk = this.#disk;
    this.unload();
    if (this.#path === null || disk.status(this.#path) === null) return;
    try {
      for (const job of JSON.parse(disk.readFile(this.#path).toString()) as ExpectedJob[])
        this.#expected.set(job.id, job);
    } catch (err) {
      this.#logger.error(
        { err, path: this.#path },
        "the list of jobs cannot be read, so stopped and failed ones are not shown",
      );
    }
  }

  /** The expected jobs of which this process has a status. */
  present(): RunningJob[] {
    const isUnfinished = (job: RunningJob) => isAlive(job) || job.isStopped || job.status.state === "FAILED";
    return this.#jobs.all().filter((job) => this.#expected.has(job.id) && isUnfinished(job));
  }

  unload(): void {
    this.#expected.clear();
    this.obstacles.clear();
  }

  has(id: string): boolean {
    return this.#expected.has(id);
  }

  absent(): ExpectedJob[] {
    return [...this.#expected.values()]
      .filter(({ id }) => this.#jobs.find(id) === null)
      .map((job) => ({ ...job, obstacle: this.obstacles.get(job.id) }));
  }

  /** The absent jobs, for the list of jobs. */
  listed(): KnownJob[] {
    return this.absent().map(
      ({ endedMs, id, keptCheckpoint = null, lastEvent, name, obstacle, owner, startedMs = 0 }) => {
        const cause: Obstacle = obstacle ?? obstacles[lastEvent];
        const state = obstacle === undefined ? (lastEvent === "stopped" ? "FINISHED" : "FAILED") : "SUSPENDED";
        const error = cause.state === "paused" ? null : cause.reason;
        const status = absentStatus({
          id,
          name,
          state,
          error,
          startedMs,
          endedMs: endedMs ?? startedMs,
          keptCheckpoint,
        });
        return { id, name, owner, status, withoutSecrets: (text: string) => text };
      },
    );
  }

  replacedBy(job: NewJob): KnownJob[] {
    const outputs = plannedOutputsOf(job);
    return this.listed().filter(({ id, name, owner }) => {
      const isSameJob = name === job.name && owner === (job.guard?.ownership.owner?.name ?? null);
      return isSameJob || this.#expected.get(id)!.outputs.every((one) => outputs.includes(one));
    });
  }

  onStarted(job: RunningJob): void {
    if (job.proofs === undefined) return;
    const isResumed = this.#expected.has(job.id);
    // The process may end before the job is stored, and its predecessor is forgotten by then.
    const entry = { ...entryOf(job, "started"), keptCheckpoint: isResumed ? null : settingsOf(job)?.savepoint };
    if (!isResumed)
      for (const former of this.#expected.values())
        if (!isAlive(this.#jobs.find(former.id)) && !this.obstacles.has(former.id) && replaces(entry, former)) {
          this.#expected.delete(former.id);
          if (former.owner === job.owner) this.#listener?.onForgotten(former.id);
        }
    this.#expected.set(job.id, entry);
    this.#store();
    const onEnded = (): void => this.#onEnded(job);
    job.done.then(onEnded, onEnded);
  }

  forget(id: string): void {
    if (!this.#expected.delete(id)) return;
    this.#listener?.onForgotten(id);
    this.#store();
  }

  /** Corrects the stored list before the jobs resume, for a job whose end it may have missed. */
  forgetStarted(id: string): void {
    this.load();
    if (this.#expected.get(id)?.lastEvent === "started") this.forget(id);
    this.unload();
  }

  #onEnded(job: RunningJob): void {
    const { state } = job.status;
    if (state === "SUSPENDED" || !this.#expected.has(job.id)) return;
    const entry = entryOf(job, job.isStopped ? "stopped" : "failed");
    const all = [...this.#expected.values()];
    const isReplaced = all.slice(all.findIndex(({ id }) => id === job.id) + 1).some((later) => replaces(later, entry));
    if ((job.isStopped || state === "FAILED") && !isReplaced) this.#expected.set(job.id, entry);
    else this.#expected.delete(job.id);
    this.#store();
  }

  /** A failure does not end the job that has just started. The next change writes the whole list again. */
  #store(): void {
    if (this.#path === null) return;
    try {
      this.#disk.writeFileAtomic(this.#path, Buffer.from(JSON.stringify([...this.#expected.values()])));
      this.#disk.makePrivate?.(this.#path);
      this.#listener?.onStored();
    } catch (err) {
      this.#logger.error(
        { err, path: this.#path },
        "the list of jobs cannot be stored, so a restart may forget a stopped one",
      );
    }
  }
}

export function absentJobStep({ id, lastEvent, obstacle, reads, title, writes }: ExpectedJob): Step {
  const { reason, state } = obstacle ?? obstacles[lastEvent];
  const nextStep = `${obstacle === undefined ? "Start it again" : "Remove the cause"}, or give it up with STOP JOB '${id}'.`;
  return {
    ...absentStep("job", id, { state, reason: obstacle?.state === "paused" ? reason : `${reason} ${nextStep}` }),
    title,
    reads,
    writes,
  };
}

function entryOf(job: RunningJob, lastEvent: ExpectedJob["lastEvent"]): ExpectedJob {
  return {
    id: job.id,
    name: job.name,
    owner: job.owner,
    title: outlineOf(job)?.title,
    reads: topicsOf(job, "read"),
    writes: topicsOf(job, "write"),
    outputs: outputsOf(job),
    lastEvent,
    startedMs: job.status.startedMs,
    endedMs: job.status.endedMs,
    keptCheckpoint: job.status.keptCheckpoint,
  };
}

function replaces(later: ExpectedJob, former: ExpectedJob): boolean {
  const hasSameName = later.name === former.name && later.owner === former.owner;
  return hasSameName || former.outputs.every((output) => later.outputs.includes(output));
}
