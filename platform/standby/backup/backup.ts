// The running backup: takes rounds, begins and deletes generations, and reports its status to a Blumfeld source.
//
// A *generation* is a full copy of the cluster with the changes that follow it. It goes through these states:
//
//   (none) → catching up: the cluster has no other, or the current one is damaged or as old as the retention
//   catching up → current: it has its first checkpoint; the generation before it is no longer written
//   current → retired: its successor has caught up, or its files were removed
//   retired → (none): a later generation alone covers the retention
//
// A *round* copies up to the ends that the source's partitions have when it begins. If it reaches them all, it is
// complete, and its last file is a *checkpoint*. The *place* is the backup's folder or bucket. A *problem* is a warning
// that lasts as long as its cause, and a *notice* reports a loss and stays until it is dismissed.
import type { ClientOptions } from "@blumfeld/client";
import { assert, housekeepingMs, type Logger, type Random, rareBranch, sleep } from "@blumfeld/core/base";
import { systemRandom } from "@blumfeld/host/process";
import type { FileSource } from "@blumfeld/iceberg/format";
import {
  asKafkaError,
  Cluster,
  CopyFailure,
  isRefusal,
  type Problem,
  type Selection,
  stateTopic,
} from "../base/index.ts";
import { behindCountOf, CutReader, failureProblems, producerIdMinOf, transientMsMax } from "../copy/index.ts";
import { requireKeyFile } from "../inventory/index.ts";
import { type BackupStatus, StateWriter } from "../state/index.ts";
import { type BackupStore, DamagedFile, StoreFailure } from "../stores/store.ts";
import { type FileHeader, writtenBytes } from "./backup-file.ts";
import {
  Contents,
  contentsAt,
  failAtDamage,
  type Generation,
  generationFolders,
  hasFile,
  listGenerations,
  newestHeader,
  orDamage,
} from "./contents.ts";
import { Expiry } from "./expiry.ts";
import { GenerationWriter, type WriterParts } from "./generation-writer.ts";
import { lostEnd, MarkWriter, readMark } from "./newest-mark.ts";
import { requireNoSuccessor, requireSuccessor } from "./succession.ts";
import { surveyOf } from "./survey.ts";

export interface BackupOptions {
  readonly source: ClientOptions;
  readonly store: BackupStore;
  readonly selection?: Selection;
  /** Default: true. */
  readonly copiesAcls?: boolean;
  /** The file with the keys of the secrets, if the brokers do not serve it. It needs an encrypted store. */
  readonly secretsKeyFile?: string | undefined;
  /** Where the files of a local warehouse are read. Default: this machine's disk. */
  readonly warehouseFiles?: FileSource;
  /** The time between two checkpoints. */
  readonly intervalMs: number;
  /** How far back a restore must be able to reach. Infinity keeps everything. */
  readonly retentionMs: number;
  /** Whether to begin with a full copy, for example because files are damaged. */
  readonly beginsGeneration?: boolean;
  readonly logger: Logger;
}

const retryMs = 500;
const filesCheckMs = 5_000;

export class Backup {
  readonly #options: BackupOptions;
  readonly #source: Cluster;
  readonly #parts: WriterParts;
  readonly #mark: MarkWriter;
  readonly #expiry: Expiry;
  readonly #stopping = new AbortController();
  /** The current generation, and its successor while that is catching up. */
  #writers: GenerationWriter[] = [];
  /** The time of each generation's first checkpoint, oldest generation first. */
  readonly #firstCheckpoints = new Map<number, number | null>();
  /** Null if the source is no Blumfeld cluster, or this user may not write its state. */
  #state: StateWriter | null = null;
  #surveyProblems: readonly Problem[] = [];
  #failure: { readonly text: string; readonly sinceMs: number } | null = null;
  /** The texts of the problems and notices that need not be logged or raised again. */
  readonly #reported = new Set<string>();
  /** The texts of the notices that earlier processes have recorded. */
  #inherited = new Set<string>();
  /** The generations up to this one are from before the source replaced another cluster, and are not continued. */
  #lastForeignGeneration = 0;
  #isOnce = false;
  #checkpointDurationMs = 0;
  /** What this process has copied into generations that it no longer writes. */
  #retiredBytes = 0;
  #filesCheckedMs = Number.NEGATIVE_INFINITY;

  private constructor(options: BackupOptions) {
    this.#options = options;
    this.#source = new Cluster(options.source);
    const random: Random = options.source.ports?.random ?? systemRandom;
    const onStoreFailure = (failure: StoreFailure | null): boolean => {
      this.#noteFailure(failure);
      return !this.#stopping.signal.aborted && !this.#isOnce;
    };
    this.#parts = {
      source: this.#source,
      store: options.store,
      warehouseFiles: options.warehouseFiles,
      cuts: new CutReader(this.#source),
      writer: random.bytes(8).toString("hex"),
      intervalMs: () => (this.#isOnce ? null : options.intervalMs),
      onStoreFailure,
      makeRoom: async () => void this.#makeRoom(),
    };
    this.#mark = new MarkWriter(options.store, options.logger);
    this.#expiry = new Expiry({
      store: options.store,
      signal: this.#stopping.signal,
      onRemoved: (generation) => this.#firstCheckpoints.delete(generation),
      onFailure: (failure) => this.#noteFailure(failure),
    });
  }

  /** Rejects if the source or the store cannot be reached, or if the place is of a cluster that the source has not replaced. */
  static async open(options: BackupOptions): Promise<Backup> {
    const backup = new Backup(options);
    try {
      await backup.#open();
      return backup;
    } catch (error) {
      await backup.#release();
      throw error;
    }
  }

  get copiedBytes(): number {
    return this.#writers.reduce((sum, { copier }) => sum + copier.copiedBytes, this.#retiredBytes);
  }

  /**
   * The notices that nobody has dismissed, as the source cluster stores them. If it cannot store them, these are the
   * ones in the backup's files that this process has added.
   */
  get notices(): Problem[] {
    return (
      this.#state?.noticesOf(this.#options.store.place) ??
      this.#recordedNotices.filter(({ text }) => !this.#inherited.has(text))
    );
  }

  /** Sentences that name what will not come back from this backup. */
  get omissions(): string[] {
    return this.#writers[0]?.contents.omissions ?? [];
  }

  /** The latest time that can be restored exactly. */
  get checkpointMs(): number | null {
    return this.#writers[0]?.contents.header?.lastCheckpointMs ?? null;
  }

  /** The progress and the problems of the current generation. A failure counts only when it has lasted for a while. */
  get status(): BackupStatus {
    const { clock } = this.#source;
    const [writer] = this.#writers;
    const cursors = writer?.cursors ?? [];
    const failure = this.#failure;
    const isLasting = failure !== null && clock.monotonicMs() - failure.sinceMs >= transientMsMax;
    const failures: Problem[] = isLasting
      ? [{ subject: "failing", kind: "missing", text: `The backup fails: ${failure.text}` }]
      : [];
    return {
      updatedMs: clock.wallMs(),
      intervalMs: this.#options.intervalMs,
      checkpointDurationMs: this.#checkpointDurationMs,
      isStopped: false,
      completeMs: writer?.completeMs ?? null,
      oldestMs: [...this.#firstCheckpoints.values()].find((ms) => ms !== null) ?? null,
      behindCount: behindCountOf(cursors),
      topicCount: writer?.topicCount ?? 0,
      problems: [...this.#surveyProblems, ...failures, ...failureProblems(cursors, clock.monotonicMs())],
    };
  }

  /** Copies until `stop` is called, and then once more. Rejects if another backup takes over the place. */
  async run(): Promise<void> {
    const { clock, timers } = this.#source;
    const { intervalMs } = this.#options;
    const { signal } = this.#stopping;
    const reporting = this.#reportOften();
    try {
      let checkpointBeganMs: number | null = null;
      while (!signal.aborted) {
        const beganMs = clock.monotonicMs();
        checkpointBeganMs ??= beganMs;
        const bytesBefore = this.copiedBytes;
        const isComplete = await this.#round();
        if (isComplete) {
          this.#checkpointDurationMs = Math.round(clock.monotonicMs() - checkpointBeganMs);
          checkpointBeganMs = null;
        }
        // An incomplete round is continued at once, unless it has made no progress.
        const continueMs = this.copiedBytes > bytesBefore ? 0 : retryMs;
        await sleep(timers, isComplete ? beganMs + intervalMs - clock.monotonicMs() : continueMs, signal);
      }
      // The backup was told to stop. A last round saves the newest records, unless the backup is failing anyway.
      if (this.#failure !== null) return;
      const isComplete = await this.#round();
      // A restore takes the last transactions only if one more checkpoint follows them.
      if (isComplete && !this.#isSettled) await this.#round();
    } finally {
      this.#stopping.abort();
      await reporting;
      await this.#close();
    }
  }

  /** Copies what the source has now. Rejects if that makes no progress for the client's timeout. */
  async runOnce(onProgress: (status: BackupStatus) => void = () => {}): Promise<void> {
    const { clock, timeoutMs, timers } = this.#source;
    this.#isOnce = true;
    // A single run writes no status to the cluster, which would soon report it as not running. The caller shows its
    // notices.
    this.#state = null;
    try {
      // A single run does not repeat a failed write, so it needs the room first.
      await this.#expiry.ended();
      let completeCount = 0;
      let progressMs = clock.monotonicMs();
      // A restore takes transactions only if a further checkpoint follows them. While one is owed, the backup is not
      // settled, and a second complete round is needed.
      while (completeCount < (this.#isSettled ? 1 : 2)) {
        const bytesBefore = this.copiedBytes;
        const isComplete = await this.#round();
        await this.#expiry.ended();
        onProgress(this.status);
        if (isComplete) completeCount++;
        if (isComplete || this.copiedBytes > bytesBefore) progressMs = clock.monotonicMs();
        else if (clock.monotonicMs() - progressMs < timeoutMs + transientMsMax) await sleep(timers, retryMs);
        else
          throw new CopyFailure(
            `the backup is not complete. ${this.status.problems.at(-1)?.text ?? ""}`,
            "check the source with `blum doctor`, and run the command again",
          );
      }
    } finally {
      await this.#close();
    }
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** Whether a restore could take all that is copied. After transactions, that needs one more checkpoint. */
  get #isSettled(): boolean {
    return this.#writers.every(({ isSettled }) => isSettled);
  }

  get #recordedNotices(): Problem[] {
    return this.#writers.flatMap(({ contents }) => [...contents.notices.values()]);
  }

  /**
   * Reads the generations that the store has, and continues the current one and its successor. Begins a new one if
   * there is none, or one is damaged.
   */
  async #open(): Promise<void> {
    const { beginsGeneration = false, logger, secretsKeyFile, store } = this.#options;
    if (secretsKeyFile !== undefined && !store.isEncrypted)
      throw new CopyFailure(
        "keys go only into an encrypted backup",
        "add --passphrase-file, or omit --secrets-key-file",
      );
    requireKeyFile(secretsKeyFile);
    const source = this.#source;
    await source.refresh();
    await store.prepareWriting().catch(async (error: unknown) => {
      if (!(error instanceof StoreFailure)) throw error;
      // The place may be too full even for the lock.
      await this.#readGenerations();
      await this.#expiry.ended();
      await store.prepareWriting();
    });
    const generations = await this.#readGenerations();
    // The current generation is the newest that can be restored. A later one is its successor, and is still catching
    // up.
    const current = generations.findLast(({ generation }) => this.#firstCheckpoints.get(generation) !== null);
    const successor = generations.at(-1) === current ? undefined : generations.at(-1);
    const mark = await readMark(store);
    const loss = lostEnd(store, mark, current ?? { generation: 0, lastSequence: 0 });
    if (loss !== null) logger.warn({}, `${loss.message}. The backup copies again what the source still has`);
    let isDamaged = false;
    for (const { generation, lastSequence } of [current, successor].filter((one) => one !== undefined)) {
      if (generation <= this.#lastForeignGeneration) continue;
      const contents = await orDamage(contentsAt(store, generation, lastSequence, failAtDamage));
      if (contents instanceof DamagedFile)
        logger.warn({ generation }, `${contents.message}, so the backup begins with a new full copy`);
      else {
        const lastFileBytes = contents.header === null ? 0 : await writtenBytes(store, contents.header);
        this.#writers.push(new GenerationWriter(this.#parts, generation, contents, lastFileBytes));
      }
      isDamaged ||= contents instanceof DamagedFile;
    }
    // A generation that is still catching up is a fresh full copy already.
    const isCatchingUp = this.#writers.at(-1)?.firstCheckpointMs === null;
    const wantsFullCopy = isDamaged || beginsGeneration;
    if (this.#writers.length === 0 || (wantsFullCopy && !isCatchingUp)) this.#beginGeneration();
    // The notices in the stored files are from earlier processes, and are not reported again.
    this.#inherited = new Set(this.#recordedNotices.map(({ text }) => text));
    for (const text of this.#inherited) this.#reported.add(text);
    if (await isBlumfeld(source)) this.#state = new StateWriter(source);
  }

  /** Makes sure that this cluster may use the place, begins to delete what has expired, and returns the rest. */
  async #readGenerations(): Promise<Generation[]> {
    const { store } = this.#options;
    const source = this.#source;
    const generations = await listGenerations(store);
    // A folder without numbered files may have others, perhaps with another passphrase. So its number is not used again.
    for (const folder of await generationFolders(store)) this.#firstCheckpoints.set(Number(folder), null);
    const headers: FileHeader[] = [];
    for (const one of generations) {
      const header = await newestHeader(store, one);
      if (header !== null) headers.push(header);
      this.#firstCheckpoints.set(one.generation, header?.firstCheckpointMs ?? null);
    }
    const isOwn = ({ clusterId }: FileHeader): boolean => clusterId === source.id;
    const newest = headers.at(-1);
    if (newest !== undefined && !isOwn(newest)) await requireSuccessor(store, source, newest, headers.some(isOwn));
    this.#lastForeignGeneration = headers.findLast((header) => !isOwn(header))?.generation ?? 0;
    this.#expiry.hasLeftovers = generations.length < this.#firstCheckpoints.size;
    const expired = this.#makeRoom();
    return generations.filter(({ generation }) => !expired.includes(generation));
  }

  get #nextGeneration(): number {
    return Math.max(0, ...this.#firstCheckpoints.keys()) + 1;
  }

  /** Starts a new full copy under the next number. It has no first checkpoint yet, and so cannot be restored. */
  #beginGeneration(): void {
    const generation = this.#nextGeneration;
    this.#firstCheckpoints.set(generation, null);
    this.#writers.push(new GenerationWriter(this.#parts, generation, new Contents()));
  }

  /**
   * Copies once into each generation that is written, and then applies the retention. Returns whether all have reached
   * the source's ends.
   */
  async #round(): Promise<boolean> {
    const { copiesAcls, intervalMs, secretsKeyFile, selection, store } = this.#options;
    let isComplete = true;
    try {
      const survey = await surveyOf(this.#source, {
        copiesAcls,
        secretsKeyFile,
        selection,
        withKeys: store.isEncrypted === true,
      });
      this.#surveyProblems = survey.problems;
      for (const writer of this.#writers) {
        const hasReachedEnds = await writer.round(survey, Math.min(intervalMs, transientMsMax));
        if (!hasReachedEnds) isComplete = false;
      }
      this.#noteFailure(null);
    } catch (error) {
      const failure = asKafkaError(error);
      if (this.#isOnce && !failure.retriable) throw failure;
      this.#noteFailure(failure);
      return false;
    }
    try {
      // If somebody has removed files of the current generation, another one takes over, and has yet to catch up.
      const isReplaced = await this.#replaceIfFilesLost();
      if (isReplaced) return false;
      this.#changeGenerations();
      this.#makeRoom();
      await this.#moveMark();
    } catch (error) {
      if (!(error instanceof StoreFailure)) throw error;
      this.#noteFailure(error);
    }
    return isComplete;
  }

  /**
   * Checks now and then whether somebody has removed files of the current generation. If so, that generation is given
   * up with a notice, and its successor or a new one takes over. Returns whether that has happened.
   */
  async #replaceIfFilesLost(): Promise<boolean> {
    const nowMs = this.#source.clock.monotonicMs();
    const [current] = this.#writers;
    if (current === undefined || nowMs - this.#filesCheckedMs < housekeepingMs(this.#source.timers, filesCheckMs))
      return false;
    this.#filesCheckedMs = nowMs;
    await requireNoSuccessor(this.#options.store, this.#source.id, this.#nextGeneration);
    // `blum backup remove` may have deleted an older generation, to which the status must no longer reach back.
    for (const [generation, ms] of this.#firstCheckpoints)
      if (
        ms !== null &&
        generation < current.generation &&
        !(await hasFile(this.#options.store, { generation, sequence: 0 }))
      )
        this.#firstCheckpoints.set(generation, null);
    if (!(await current.hasLostFiles())) return false;
    this.#retiredBytes += current.copier.copiedBytes;
    // Without a first checkpoint, the generation no longer counts as restorable.
    this.#firstCheckpoints.set(current.generation, null);
    this.#writers.shift();
    if (this.#writers.length === 0) this.#beginGeneration();
    this.#writers[0]?.note({
      subject: `files:${current.generation}`,
      kind: "missing",
      text: `Files of generation ${current.generation} were removed from ${this.#options.store.place}, so its moments cannot be restored. The backup copies the cluster again.`,
      repair: "find out what removes them, such as a rule of the bucket",
    });
    return true;
  }

  /** An idle round writes no file, so only the mark's time tells a restore that the source still runs. */
  async #moveMark(): Promise<void> {
    const [writer] = this.#writers;
    const header = writer?.contents.header;
    if (!header?.isCheckpoint || header.firstCheckpointMs === null) return;
    await this.#mark.moveTo({ ...header, atMs: Math.max(header.atMs, writer?.completeMs ?? 0) });
  }

  /** The earliest time that a restore must be able to reach. */
  get #horizonMs(): number {
    return this.#source.clock.wallMs() - this.#options.retentionMs;
  }

  /** Retires the current generation if its successor has caught up, and begins a successor if it is too old. */
  #changeGenerations(): void {
    const horizonMs = this.#horizonMs;
    for (const { firstCheckpointMs, generation } of this.#writers)
      this.#firstCheckpoints.set(generation, firstCheckpointMs);
    const [current, successor] = this.#writers;
    const isCurrentTooOld = (current?.firstCheckpointMs ?? horizonMs) < horizonMs;
    if (successor !== undefined && successor.firstCheckpointMs !== null) {
      rareBranch("sim-standby", "a generation of a backup replaces another");
      this.#retiredBytes += current?.copier.copiedBytes ?? 0;
      this.#writers = [successor];
    } else if (successor === undefined && isCurrentTooOld) this.#beginGeneration();
  }

  /**
   * Begins to delete the generations that no restore within the retention needs, and returns them. The backup goes on
   * meanwhile, and also if that fails.
   */
  #makeRoom(): number[] {
    const horizonMs = this.#horizonMs;
    // The newest generation that began before the horizon covers the whole retention.
    const oldestNeeded = [...this.#firstCheckpoints].findLast(([, ms]) => ms !== null && ms < horizonMs)?.[0] ?? 0;
    const expired = [...this.#firstCheckpoints.keys()].filter((one) => one < oldestNeeded);
    for (const generation of expired) {
      assert(this.#firstCheckpoints.get(oldestNeeded) != null, "a complete generation stays when an older one goes");
      this.#firstCheckpoints.set(generation, null);
    }
    this.#expiry.begin(expired);
    return expired;
  }

  /** Notes why the backup fails, or with null that it works. The time of the first failure in a row is kept. */
  #noteFailure(error: Error | null): void {
    if (error !== null && this.#failure?.text !== error.message)
      this.#options.logger.warn({}, `the backup tries again: ${error.message}`);
    this.#failure = error && {
      text: error.message,
      sinceMs: this.#failure?.sinceMs ?? this.#source.clock.monotonicMs(),
    };
  }

  /** Reports the status in a loop of its own, so that reports continue while a round waits for the store. */
  async #reportOften(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      await sleep(this.#source.timers, Math.min(this.#options.intervalMs / 2, transientMsMax), signal);
      if (!signal.aborted) await this.#report(false);
    }
  }

  /** Logs new problems, and writes the status and new notices to the source's `_standby` topic if this user may. */
  async #report(isStopped: boolean): Promise<void> {
    const { logger, store } = this.#options;
    const { status } = this;
    // `#reported` has the messages that were dealt with before, so that none is logged or raised twice.
    const fresh = this.#recordedNotices.filter(({ text }) => !this.#reported.has(text));
    const unlogged = [...fresh, ...status.problems].filter(({ text }) => !this.#reported.has(text));
    for (const { repair, subject, text } of unlogged) logger.warn({ subject, repair }, text);
    for (const text of this.omissions.filter((one) => !this.#reported.has(one))) {
      logger.warn({}, text);
      this.#reported.add(text);
    }
    for (const { text } of status.problems) this.#reported.add(text);
    try {
      await this.#state?.read();
      for (const notice of fresh) await this.#state?.raise(store.place, notice);
      await this.#state?.write("backup", [[store.place, { ...status, isStopped }]]);
    } catch (thrown) {
      const error = asKafkaError(thrown);
      if (!isRefusal(error))
        return logger.warn({}, `the backup cannot report its status to the cluster: ${error.message}`);
      logger.info(
        {},
        "this user may not write the topic _standby, so the console and the doctor do not show this backup",
      );
      await this.#state?.close();
      this.#state = null;
    }
    for (const { text } of fresh) this.#reported.add(text);
  }

  async #close(): Promise<void> {
    await this.#report(true);
    await this.#release();
  }

  async #release(): Promise<void> {
    this.#stopping.abort();
    await Promise.all([this.#source.close(), this.#state?.close()]);
    await this.#expiry.ended().finally(() => this.#options.store.close());
  }
}

/**
 * Whether the source is a Blumfeld cluster. In any other, a backup creates no topic for its status, because no console
 * and no doctor would show it.
 */
async function isBlumfeld(source: Cluster): Promise<boolean> {
  try {
    // Only Blumfeld's brokers have the setting for the lowest producer id.
    return (await producerIdMinOf(source)) !== null;
  } catch (error) {
    if (!isRefusal(asKafkaError(error))) throw error;
    // This user may not read the brokers' settings, so an existing status topic has to serve as the sign.
    return source.topics.has(stateTopic);
  }
}
