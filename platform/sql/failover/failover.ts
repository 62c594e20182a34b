// A gateway's part in keeping jobs alive. Jobs belong to a group, which one gateway leads at a time.

import type { Admin, ClientOptions } from "@blumfeld/client";
import {
  errorMessage,
  housekeepingMs,
  isUnavailable,
  OneAtATime,
  sleep,
  timedOut,
  unlessAborted,
  within,
} from "@blumfeld/core/base";
import { sqlGatewaysGroup } from "@blumfeld/core/security";
import { removePredecessors, ServiceRefused } from "@blumfeld/service";
import { SqlError } from "../errors.ts";
import { type JobHome, movedStatement } from "../jobs/job-home.ts";
import type { JobMirror, Lease, MirroredJob } from "../jobs/job-mirror.ts";
import { repeat } from "../repeat.ts";
import { Election, sessionMs } from "./election.ts";
import { FileCopies } from "./file-copies.ts";
import { gatewayMark, jobFoldersIn } from "./folder-marks.ts";
import { JobChains } from "./job-chains.ts";
import { type CopyParts, JobCopy } from "./job-copy.ts";
import { JobTopics } from "./job-topics.ts";
import { KeyCheck } from "./key-check.ts";
import { JobLoader, setAside } from "./load-jobs.ts";
import type { GatewayRecord } from "./records.ts";
import { Term } from "./term.ts";

const firstGroup = "default";
const stepMs = 2_000;
/** How often the slow things are done: reading the catalog, loading a job again, and asking after a refusal. */
const choresMs = 60_000;
/** After an outage of the cluster, a spare may be back a little before the group's own gateway. */
const graceMs = 2_000;
/** How long a statement waits for the cluster. */
const statementMsMax = 2 * sessionMs;
/** How long the last checkpoints may wait for the cluster. */
const closeMsMax = 20_000;
/** They do not wait for a cluster that has been silent for this long. */
const closeSilenceMsMax = 4_000;
/** The checkpoint of a replaced job stays at least until its successor has stored its own. */
const keptMsMin = 10 * 60_000;

/** The gateway's jobs, as the failover controls them. */
export interface GatewayJobs {
  /** Resumes the jobs of the folder, except those with an obstacle. */
  resume(obstacles: ReadonlyMap<string, string>): Promise<void>;
  /** Ends all jobs without a checkpoint, and forgets them. */
  abandon(): Promise<void>;
  isExpected(id: string): boolean;
  /** Called before `resume`, for a job that has ended while the gateway had no failover. */
  onEndedEarlier(id: string): void;
}

export interface FailoverOptions extends CopyParts {
  readonly cluster: ClientOptions;
  readonly admin: Admin;
  readonly catalogDirectory: string;
  /** The settings `sql-gateway.group.id` and `execution.checkpointing.dir`. */
  readonly group: string | null;
  readonly place: string | null;
  /** Where other gateways reach this one. */
  readonly url: string;
  /** When this has resolved, `isRehearsal` is right. */
  readonly findHome: () => Promise<JobHome>;
  readonly jobs: GatewayJobs;
}

/** A gateway without a group. It founds one with its first job, or takes over one that has no gateway. */
interface Spare {
  readonly kind: "spare";
  hasReachedCluster: boolean;
  /** When it asks the cluster again after a refusal. */
  retryAtMs: number;
}

/** A gateway that waits for its group, or is resuming the group's jobs. */
interface Follower {
  readonly kind: "follower";
  readonly group: string;
  /** Whether the folder has the group's mark. */
  readonly isMarked: boolean;
  /** The last term stays here when it has ended, so that its jobs have no lease. Null: the gateway has never led. */
  readonly term: Term | null;
}

/** The gateway that runs its group's jobs and writes their copies. */
interface Leader {
  readonly kind: "leader";
  readonly group: string;
  readonly term: Term;
  choresDueMs: number;
}

export class Failover implements JobMirror {
  readonly #options: FailoverOptions;
  readonly #closed = new AbortController();
  readonly #topics: JobTopics;
  readonly #election: Election;
  readonly #files: FileCopies;
  readonly #keys: KeyCheck;
  readonly #copies = new Set<JobCopy>();
  readonly #steps = new OneAtATime();
  readonly #saves = new OneAtATime();
  readonly #clientId: string;
  /** The groups that this spare has seen with a gateway. If that one is stopped, it is meant to come back. */
  readonly #seenAlive = new Set<string>();
  readonly #firstObjectCount: number;
  readonly #lease: Lease = {
    isValid: () => this.#term?.isValid() ?? true,
    renewed: async (signal) => this.#term?.renewed(signal),
  };
  #role: Spare | Follower | Leader;
  #isClosing = false;
  /** Whether a statement has waited in vain. The next ones do not wait for the same thing. */
  #isStuck = false;
  /** Whether the folder has brought jobs that the cluster does not have yet. */
  #hasOwnJobs = false;
  #obstacles = new Map<string, string>();
  #failure: string | null = null;

  constructor(options: FailoverOptions) {
    const { cluster, directory, disk, group, random } = options;
    const mark = gatewayMark.read(disk, directory);
    if (mark !== null && group !== null && mark.group !== group)
      throw new ServiceRefused(
        `the jobs in ${directory} belong to the group ${mark.group}, and sql-gateway.group.id is ${group}`,
        `set it to ${mark.group}, or choose another folder in state.dir`,
      );
    this.#options = options;
    const ownGroup = mark?.group ?? group;
    this.#role =
      ownGroup === null
        ? { kind: "spare", hasReachedCluster: false, retryAtMs: 0 }
        : { kind: "follower", group: ownGroup, isMarked: mark !== null, term: null };
    this.#clientId = mark?.clientId ?? `sql-${random.bytes(8).toString("hex")}`;
    this.#topics = new JobTopics({ ...options, signal: this.#closed.signal });
    const client = { ...cluster, clientId: this.#clientId };
    this.#election = new Election({ ...options, client, onChange: () => void this.#step() });
    this.#files = new FileCopies(options);
    this.#keys = new KeyCheck(options, this.#topics);
    this.#firstObjectCount = this.#files.objectCount;
  }

  get #group(): string | null {
    return this.#role.kind === "spare" ? null : this.#role.group;
  }

  get #term(): Term | null {
    return this.#role.kind === "spare" ? null : this.#role.term;
  }

  get #isLeading(): boolean {
    return this.#role.kind === "leader";
  }

  /** Whether this gateway answers requests itself. */
  get isInCharge(): boolean {
    return this.#role.kind !== "follower";
  }

  /** The gateway that leads this one's group, if it is another. */
  get leaderUrl(): string | null {
    const { held, seats } = this.#election;
    return seats.find(({ group }) => group === this.#group && group !== held)?.url ?? null;
  }

  /** Why no gateway answers for the group's jobs; null if one does. */
  get trouble(): string | null {
    if (this.isInCharge || this.leaderUrl !== null) return null;
    return `The gateway waits for the jobs of its group ${this.#group}: ${this.#failure ?? "they are being taken over"}`;
  }

  /** Null if the cluster has all that another gateway needs to resume this job. */
  riskOf(id: string): string | null {
    if (![...this.#copies].some((copy) => copy.id === id)) return null;
    if (this.#term === null)
      return `The job is only on the gateway's disk, and is lost with it: ${this.#failure ?? "the cluster does not respond"}`;
    if (JSON.stringify(this.#term.get("definition", id)) !== "{}") return null;
    return "The job's definition has a password, so it is only on the gateway's disk. Set the gateway's blumfeld.secrets.key.file.";
  }

  /** Resolves when the gateway has found its part, or after `waitMs`. */
  async start(waitMs: number): Promise<void> {
    const { directory, disk, jobs, timers } = this.#options;
    if (this.#group === null) await jobs.resume(new Map());
    const isMarked = this.#role.kind === "follower" && this.#role.isMarked;
    this.#hasOwnJobs = !isMarked && jobFoldersIn(disk, directory).length > 0;
    const first = this.#step();
    void first.then(async () => {
      while (!this.#isClosing)
        await sleep(timers, housekeepingMs(timers, stepMs), this.#closed.signal).then(() => this.#step());
    });
    if (this.#group !== null || !this.#hasOwnJobs) await within(timers, waitMs, first);
  }

  open(job: Parameters<JobMirror["open"]>[0]): MirroredJob {
    if (this.#group !== null && this.#term?.isEnded !== false)
      throw new SqlError("run", "This gateway does not run its group's jobs at the moment. Open a new session.");
    const waiting = [...this.#obstacles.keys()].find((id) => this.#term?.get("job", id)?.name === job.name);
    if (waiting !== undefined && this.#term?.get("job", job.id) === undefined)
      throw new SqlError(
        "run",
        `The job ${waiting} has the same name, and waits for its state. Remove the cause that its freshness names, give it up with STOP JOB '${waiting}', or choose another 'pipeline.name'.`,
      );
    const place = this.#options.isRehearsal() ? null : (job.place ?? this.#options.place);
    const records = () => this.#term;
    return new JobCopy({ ...this.#options, job: { ...job, place }, lease: this.#lease, records, open: this.#copies });
  }

  /** Waits for an election or a takeover that is under way. */
  async settled(): Promise<void> {
    await this.#briefly(this.#steps.settled());
  }

  /** A spare first takes over from a gateway that has just died, or it would start the same job a second time. */
  async beforeJob(): Promise<void> {
    if (this.#isHopefulSpare) await this.#briefly(this.#step(true));
  }

  /** Resolves when the cluster has what statements have changed, if it can be reached. */
  async save(withCatalog: boolean): Promise<void> {
    if (this.#isHopefulSpare && this.#hasWork()) await this.#briefly(this.#step());
    await this.#briefly(this.#saveFiles(withCatalog));
  }

  /** `suspend` takes the jobs' last checkpoints. The gateway leaves the election after them. */
  async close(suspend: () => Promise<void>): Promise<void> {
    const { clock, files, logger, timers } = this.#options;
    this.#isClosing = true;
    if (!this.#isLeading || !this.#lease.isValid()) await this.#stop();
    const endMs = clock.monotonicMs() + closeMsMax;
    const deadline = repeat(timers, stepMs / 4, () => {
      if (clock.monotonicMs() > endMs || this.#election.silenceMs > closeSilenceMsMax) this.#closed.abort();
    });
    await this.#steps.settled();
    await suspend();
    if (!this.#closed.signal.aborted) {
      await this.#saveFiles(true);
      await this.#term?.announceClose().catch((err: unknown) => logger.warn({ err }, "the stop is not recorded"));
    }
    deadline.cancel();
    await this.#stop();
    await this.#election.leave();
    files.close();
  }

  async #stop(): Promise<void> {
    this.#closed.abort();
    await this.#term?.end();
    await this.#topics.close();
  }

  async #briefly(work: Promise<void>): Promise<void> {
    if (this.#isStuck || (await within(this.#options.timers, statementMsMax, work)) !== timedOut) return;
    this.#isStuck = true;
    void work.then(() => {
      this.#isStuck = false;
    });
  }

  get #isHopefulSpare(): boolean {
    return this.#role.kind === "spare" && this.#role.hasReachedCluster && this.#failure === null;
  }

  #hasWork(): boolean {
    if (this.#hasOwnJobs || this.#copies.size > 0) return true;
    return this.#files.objectCount > (this.#topics.gateways.size === 0 ? 0 : this.#firstObjectCount);
  }

  /** Does whatever is due. It does not reject: the next step tries again. */
  #step(isRollCall = false): Promise<void> {
    const { clock, logger } = this.#options;
    return this.#steps.run(async () => {
      const isRefusedSpare = this.#role.kind === "spare" && clock.monotonicMs() < this.#role.retryAtMs;
      if (this.#isClosing || isRefusedSpare) return;
      try {
        if (this.#role.kind === "leader") await this.#lead(this.#role);
        // A leader that has lost its group follows in the same step.
        if (this.#role.kind === "follower") await this.#follow(this.#role);
        else if (this.#role.kind === "spare") await this.#findGroup(this.#role, isRollCall);
        this.#failure = null;
      } catch (err) {
        if (this.#isClosing) return;
        const text =
          this.#group === null ? "jobs are only on this disk, and are lost with it" : "jobs wait for the cluster";
        if (errorMessage(err) !== this.#failure) logger.warn({ err }, text);
        this.#failure = errorMessage(err);
        if (this.#isLeading) return;
        // Another gateway may be able to lead.
        await this.#election.leave();
        if (this.#role.kind === "spare" && !isUnavailable(err))
          this.#role.retryAtMs = clock.monotonicMs() + housekeepingMs(this.#options.timers, choresMs);
      }
    });
  }

  async #findGroup(spare: Spare, isRollCall: boolean): Promise<void> {
    await this.#topics.refresh("read_committed");
    spare.hasReachedCluster = true;
    if (this.#hasWork()) return this.#found();
    if (this.#topics.gateways.size === 0) return;
    await this.#ask(null, this.#adoptable(), isRollCall);
    const { held, seats } = this.#election;
    for (const { group } of seats) if (group !== held) this.#seenAlive.add(group);
    if (held === null) return this.#keys.check(null);
    if (this.#seenAlive.has(held)) await sleep(this.#options.timers, graceMs, this.#closed.signal);
    await this.#topics.refresh("read_committed");
    if (this.#election.held !== held || !this.#adoptable().includes(held)) return;
    await this.#ask(held);
    if (this.#election.held !== held || this.#hasWork()) return;
    this.#role = { kind: "follower", group: held, isMarked: false, term: null };
    await this.#topics.create();
    await this.#takeOver(held);
  }

  /** Groups with jobs come first, and among them one whose folder had the same path. */
  #adoptable(): string[] {
    const { gateways, values } = this.#topics;
    const rankOf = (group: string): number =>
      2 * Number([...values.keys()].some((key) => key.startsWith(`job/${group}/`))) +
      Number(gateways.get(group)!.directory === this.#options.directory);
    return [...gateways]
      .flatMap(([group, { isClosed }]) => (isClosed && this.#seenAlive.has(group) ? [] : group))
      .sort((one, other) => rankOf(other) - rankOf(one));
  }

  async #found(): Promise<void> {
    await this.#topics.create();
    for (const group of [firstGroup, this.#clientId]) {
      const isTaken = () => (this.#topics.gateways.get(group)?.clientId ?? this.#clientId) !== this.#clientId;
      if (isTaken()) continue;
      await this.#ask(group);
      await this.#topics.refresh("read_committed");
      if (this.#election.held === group && !isTaken()) return this.#takeOver(group);
    }
  }

  async #follow({ group, isMarked, term }: Follower): Promise<void> {
    const { admin, logger } = this.#options;
    // The folder is locked, so a member with its client id is a process that has ended.
    if (isMarked && term === null && !this.#election.hasJoined)
      await unlessAborted(
        removePredecessors(admin, sqlGatewaysGroup, (id) => id === this.#clientId),
        this.#closed.signal,
      ).catch((err: unknown) => logger.info({ err }, "an earlier process stays a member until its session ends"));
    await this.#ask(group);
    if (this.#election.held !== group) return this.#keys.check(group);
    await this.#topics.refresh("read_committed");
    await this.#topics.create();
    await this.#takeOver(group);
  }

  #ask(own: string | null, others: readonly string[] = [], isRollCall = false): Promise<void> {
    this.#closed.signal.throwIfAborted();
    const bringsJobs = this.#hasOwnJobs && this.#options.group !== null;
    return unlessAborted(this.#election.ask({ own, others, bringsJobs }, isRollCall), this.#closed.signal);
  }

  async #takeOver(group: string): Promise<void> {
    const { clock, directory, disk, findHome, jobs, logger, random } = this.#options;
    const clientId = this.#clientId;
    const former = this.#role;
    const term = new Term({ ...this.#options, group, election: this.#election, signal: this.#closed.signal });
    try {
      const home = await findHome();
      const before = await term.begin();
      if (before !== undefined && former.kind === "follower") await this.#load(former, term, before, home);
      const { topicId } = term;
      await term.announce({
        term: random.bytes(8).toString("hex"),
        clientId,
        directory,
        topicId,
        home,
        isClosed: false,
      });
      gatewayMark.write(disk, directory, { group, clientId, lock: "signed", unloaded: [...this.#obstacles.keys()] });
    } catch (error) {
      await term.end();
      throw error;
    }
    this.#role = { kind: "follower", group, isMarked: true, term };
    const choresDueMs = clock.monotonicMs() + housekeepingMs(this.#options.timers, choresMs);
    // A spare has resumed the jobs of its folder at its start.
    if (former.kind !== "spare")
      await jobs.resume(this.#obstacles).catch(async (error: unknown) => {
        await term.end();
        throw error;
      });
    this.#role = { kind: "leader", group, term, choresDueMs };
    logger.info({ group }, "this gateway runs the jobs of its group");
    void this.#saveFiles(true);
  }

  async #load({ isMarked }: Follower, term: Term, before: GatewayRecord, home: JobHome): Promise<void> {
    const isCurrent = before.clientId === this.#clientId && before.topicId === term.topicId;
    const folder = isCurrent ? "current" : isMarked ? "outdated" : "new";
    const loader = new JobLoader(this.#options, term, home);
    const aliases = loader.aliases();
    this.#files.load(term, folder, (text) => movedStatement(text, before.home, home, aliases));
    if (isCurrent) await loader.endRemoved((id) => this.#options.jobs.onEndedEarlier(id));
    await loader.setAsideEnded();
    this.#obstacles = await loader.load([...term.all("job").keys()]);
    // The next record has the new addresses, so the catalog must have them first.
    await this.#files.save(term, true);
    for (const [id, { chain }] of term.all("job"))
      if (chain === null) await new JobChains(this.#options, term, id).remove();
  }

  async #lead(leader: Leader): Promise<void> {
    const { group, term } = leader;
    const { clock, jobs, logger, texts } = this.#options;
    await this.#ask(group);
    await (this.leaderUrl === null && !term.isEnded ? term.confirm() : term.end());
    if (term.isEnded) {
      this.#role = { kind: "follower", group, isMarked: true, term };
      logger.warn({ group }, "another gateway has taken over, so the jobs end here");
      return jobs.abandon();
    }
    if (clock.monotonicMs() < leader.choresDueMs || !term.isValid()) return;
    leader.choresDueMs = clock.monotonicMs() + housekeepingMs(this.#options.timers, choresMs);
    // Writes wait for the lease, which only a later step can confirm. So no step may wait for them.
    void this.#saveFiles(true);
    const ids = [...this.#obstacles.keys()].filter((id) => texts.open(id, term.get("definition", id)) !== null);
    if (ids.length === 0) return;
    const loader = new JobLoader(this.#options, term, await this.#options.findHome());
    const left = await loader.load(ids);
    this.#obstacles = new Map([...[...this.#obstacles].filter(([id]) => !ids.includes(id)), ...left]);
    await jobs.resume(this.#obstacles);
  }

  /** Deletes what is stored of a job that does not run, and that a user has given up or replaced. */
  forget(id: string): void {
    const { logger } = this.#options;
    const term = this.#term;
    if (term === null || term.get("job", id)?.kept || [...this.#copies].some((copy) => copy.id === id)) return;
    this.#obstacles.delete(id);
    this.#saves
      .run(() => new JobChains(this.#options, term, id).remove())
      .then(() => setAside(this.#options, id))
      .catch((err: unknown) => logger.warn({ id, err }, "a job that was given up is still stored"));
  }

  #saveFiles(withCatalog: boolean): Promise<void> {
    const { clock, jobs, logger } = this.#options;
    const save = async (): Promise<void> => {
      const term = this.#term;
      if (term === null || term.isEnded) return;
      await this.#files.save(term, withCatalog);
      await Promise.all([...this.#copies].filter((copy) => !copy.isStored).map((copy) => copy.update()));
      if (this.#isLeading) this.#hasOwnJobs = false;
      for (const [id, { kept }] of term.all("job"))
        if (kept && !jobs.isExpected(id) && clock.wallMs() - kept.sinceMs > keptMsMin)
          await new JobChains(this.#options, term, id).remove();
    };
    return this.#saves
      .run(save)
      .catch((err: unknown) =>
        logger.warn({ err }, "the cluster lacks the newest definitions, which are sent again later"),
      );
  }
}
