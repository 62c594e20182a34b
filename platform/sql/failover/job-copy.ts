// Keeps the copy of one job's store up to date. A flush of the store resolves only when the copy has it too. So the
// copy is always a state that the job's disk could have had after a crash, and recovery needs nothing new.
import { type Disk, isSecretName, OneAtATime } from "@blumfeld/core/base";
import type { StateChange, StateStore } from "@blumfeld/state";
import { hasSecretOption } from "../catalog/secret-options.ts";
import { Checkpoints, isDefinition } from "../jobs/checkpoints.ts";
import type { JobMirror, Lease, MirroredJob } from "../jobs/job-mirror.ts";
import type { StoredParts } from "../jobs/state-parts.ts";
import { readJobScript } from "../jobs/stored-script.ts";
import { chunksOf, chunksOfList } from "./chunks.ts";
import { type CacheMark, cacheMark, matchOf } from "./folder-marks.ts";
import { type ChainParts, isOutgrown, JobChains } from "./job-chains.ts";
import type { Change, GroupRecords } from "./records.ts";
import type { TextGuard } from "./text-guard.ts";
import { TrackedStore } from "./tracked-store.ts";

/** The entries of a job's store that have the options of its tables. They are not in the chunks. */
export interface Definition {
  readonly script: string;
  readonly parts: StoredParts | null;
}

export interface CopyParts extends ChainParts {
  readonly directory: string;
  readonly disk: Disk;
  readonly texts: TextGuard;
}

export interface JobCopyOptions extends CopyParts {
  readonly job: Parameters<JobMirror["open"]>[0];
  readonly lease: Lease;
  /** Null while the gateway keeps its jobs only on its disk. */
  readonly records: () => GroupRecords | null;
  /** The copies whose stores are open. This one enters and leaves the set. */
  readonly open: Set<JobCopy>;
}

export class JobCopy implements MirroredJob {
  readonly lease: Lease;
  readonly isLoaded: boolean;
  readonly #options: JobCopyOptions;
  readonly #folder: string;
  readonly #cacheId: string;
  readonly #updates = new OneAtATime();
  #mark: CacheMark | null;
  #store!: TrackedStore;
  /** The definition that this process has written, as JSON. */
  #definition: string | null = null;

  constructor(options: JobCopyOptions) {
    this.#options = options;
    this.lease = options.lease;
    this.#folder = `${options.directory}/${options.job.id}`;
    this.#mark = cacheMark.read(options.disk, this.#folder);
    this.#cacheId = this.#mark?.cacheId ?? options.random.bytes(8).toString("hex");
    this.isLoaded = this.#mark?.isLoaded === true;
  }

  get id(): string {
    return this.#options.job.id;
  }

  /** Whether this process has written the job to the cluster. */
  get isStored(): boolean {
    return this.#definition !== null;
  }

  wrap(store: StateStore): StateStore {
    const { job, open, records } = this.#options;
    this.#store = new TrackedStore(store, { afterFlush: () => this.update(), beforeClose: () => this.#close() });
    const chain = records()?.get("job", job.id)?.chain;
    if (!chain || this.#mark?.match !== matchOf(chain, new Checkpoints(store).last)) this.#store.loseTrack();
    if (this.#mark !== null) this.#setMark({ topicId: this.#mark.topicId, isLoaded: this.isLoaded });
    open.add(this);
    return this.#store;
  }

  update(): Promise<void> {
    return this.#updates.run(async () => {
      const records = this.#options.records();
      if (records === null || !this.#options.open.has(this)) return;
      try {
        await this.#send(records);
      } catch (error) {
        this.#store.loseTrack();
        throw error;
      }
    });
  }

  async end(kept: string | null): Promise<void> {
    const { clock, directory, job } = this.#options;
    const records = this.#options.records();
    const record = records?.get("job", job.id);
    if (!records || !record) return;
    if (!kept?.startsWith(`${directory}/`)) return new JobChains(this.#options, records, job.id).remove();
    const value = { ...record, kept: { path: kept.slice(directory.length + 1), sinceMs: clock.wallMs() } };
    await records.write([{ kind: "job", name: job.id, value }]);
  }

  async #send(records: GroupRecords): Promise<void> {
    const { id, name, place } = this.#options.job;
    if (!this.#store.hasNews && this.#definition !== null) return;
    const { parts, script } = new Checkpoints(this.#store);
    if (script === null) return;
    const definition = JSON.stringify({ script, parts } satisfies Definition);
    const others: Change[] = [];
    if (definition !== this.#definition)
      others.push({
        kind: "definition",
        name: id,
        value: this.#options.texts.guard(id, definition, hasSecret(script)),
      });
    const chains = new JobChains(this.#options, records, id);
    const facts = { name, cacheId: this.#cacheId };
    const chain = records.get("job", id)?.chain;
    const news = this.#store.takeNews();
    if (news === "everything" || !chain || chain.place !== place || isOutgrown(chain)) {
      const state = this.#store.snapshot();
      const chunks = chunksOf(withoutDefinition(state.range()), state.offsets());
      await chains.append(facts, chains.newChain(place), chunks, others).finally(() => state.close());
    } else {
      const chunks = news === "nothing" ? [] : chunksOfList(news.changes, news.positions);
      await chains.append(facts, chain, chunks, others);
    }
    this.#definition = definition;
    if (this.#mark?.topicId !== records.topicId) this.#setMark({ topicId: records.topicId });
  }

  /** Notes that the folder matches the copy, so that the next process need not send the whole state. */
  async #close(): Promise<void> {
    const { job, logger, open } = this.#options;
    if (!open.has(this)) return;
    try {
      if (this.lease.isValid() && this.#store.hasNews) await this.#store.flush();
      await this.#updates.settled();
      const records = this.#options.records();
      const chain = records?.get("job", job.id)?.chain;
      if (records && chain && !this.#store.hasNews)
        this.#setMark({
          topicId: records.topicId,
          isLoaded: this.isLoaded,
          match: matchOf(chain, new Checkpoints(this.#store).last),
        });
    } catch (err) {
      logger.warn({ id: job.id, err }, "the cluster lacks the last changes of a job's folder");
    }
    open.delete(this);
    await this.#updates.settled();
  }

  #setMark(mark: Omit<CacheMark, "cacheId">): void {
    this.#mark = { ...mark, cacheId: this.#cacheId };
    cacheMark.write(this.#options.disk, this.#folder, this.#mark);
  }
}

function hasSecret(script: string): boolean {
  const { settings, statements } = readJobScript(script);
  return [...statements, ...Object.values(settings)].some(hasSecretOption) || Object.keys(settings).some(isSecretName);
}

function* withoutDefinition(changes: Iterable<StateChange>): Iterable<StateChange> {
  for (const change of changes) if (!isDefinition(change.key)) yield change;
}
