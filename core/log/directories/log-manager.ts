// All partition logs of a broker: opens them at start-up, creates and deletes them, and runs their background work. Timers start the background work, which is
// done in steps of bounded size, so that other work can run in between.

import { assert, DiskError, expiryNowMs, sleep, type Uuid } from "../../base/index.ts";
import { type TopicPartition, type TopicPartitionKey, topicPartitionKey } from "../../model/index.ts";
import { type LogEnvironment, producerIdExpirationMsDefault } from "../base/environment.ts";
import { IndexCache, indexCacheBytesMaxDefault } from "../base/index-cache.ts";
import { type LogSpace, unlimitedSpace } from "../base/log-space.ts";
import { cleanerSettingsDefault, LogCleaner } from "../cleaner/log-cleaner.ts";
import { suffixedFolderName } from "../files/file-names.ts";
import { createLog } from "../log-loader.ts";
import type { PartitionLog } from "../partition-log.ts";
import { DelayedRemoval } from "../retention/delayed-removal.ts";
import { SpaceRelief } from "../space/space-relief.ts";
import { earlierLogOf } from "../tiered-log.ts";
import { BackgroundTimers } from "./background-timers.ts";
import { DirectoryChoice } from "./directory-choice.ts";
import { FirstSegmentFiles } from "./first-segment-files.ts";
import { LogDirectory } from "./log-directory.ts";
import { LogFolders } from "./log-folders.ts";
import {
  epochsSliceMs,
  type LogDirectoryStatus,
  type LogIntervals,
  type LogManagerOptions,
  logIntervalsDefault,
  logsPerStepMax,
  removalsPerStepMax,
} from "./log-manager-options.ts";
import { closeLogs, reconfigureLogs, turnsBetween } from "./many-logs.ts";
import { withLostRecords } from "./missing-log.ts";
import { DirectoryOpening, type OpeningParts } from "./open-directory.ts";
import { ReplicaMove, takeOver } from "./replica-move.ts";
import { RollFlushes } from "./roll-flushes.ts";
import { awaitsRepair, StorageHealth } from "./storage-health.ts";

export class LogManager {
  /** Compacts this manager's logs. Works periodically once `startTimers` has been called. */
  readonly cleaner: LogCleaner;
  readonly health = new StorageHealth();
  private readonly options: LogManagerOptions;
  private readonly environment: LogEnvironment;
  private readonly removal: DelayedRemoval;
  private readonly dirs: LogDirectory[];
  private readonly byKey = new Map<TopicPartitionKey, PartitionLog>();
  private readonly intervals: LogIntervals;
  private readonly moves = new Map<TopicPartitionKey, ReplicaMove>();
  /** Chooses the directory of each new log. */
  private readonly choice: DirectoryChoice;
  private readonly folders: LogFolders;
  /** Replicas whose move to another directory was not complete when the last process ended. */
  private readonly halfMoved: { topicPartition: TopicPartition; folder: string }[] = [];
  private readonly timers: BackgroundTimers;
  private readonly underWay = new Set<Promise<void>>();
  private isClosed = false;
  private readonly firstFiles: FirstSegmentFiles;
  private readonly rollFlushes = new RollFlushes((flush) => this.track(flush));

  /** Opens all directories and their logs. Rejects with LogDirectoryProblem or DiskError if a directory cannot be used. */
  static async open(options: LogManagerOptions): Promise<LogManager> {
    const manager = new LogManager(options);
    try {
      for (const directory of manager.dirs) await manager.attemptDirectory(directory, () => directory.open());
      await manager.openPartitions();
      for (const directory of manager.dirs)
        await manager.attemptDirectory(directory, () => directory.removeCleanShutdownMark());
      await manager.resumeMoves();
    } catch (error) {
      for (const directory of manager.dirs) directory.release();
      throw error;
    }
    return manager;
  }

  private constructor(options: LogManagerOptions) {
    this.options = options;
    this.health.onDamage((topicPartition) => this.resumeMove(topicPartition));
    const { disk, clock, random, logger } = options;
    this.timers = new BackgroundTimers(options.timers);
    this.removal = new DelayedRemoval(disk, logger);
    this.folders = new LogFolders({
      ...options,
      removal: this.removal,
      logs: () => this.byKey.values(),
      writeCheckpoints: (path) => {
        this.environment.saveRecoveryPoints(path);
        this.saveCleanedOffsets(path);
      },
    });
    this.firstFiles = new FirstSegmentFiles(
      { ...options, timers: this.timers },
      (log) => this.log(log.topicPartition) === log,
    );
    this.dirs = options.directories.map((path) => new LogDirectory(disk, logger, path, options.areLocksHeld));
    const isFull = (path: string): boolean => this.isRefusingProducers(path);
    this.choice = new DirectoryChoice(this.dirs, () => this.byKey.values(), isFull, options.cordonedDirectories);
    this.intervals = { ...logIntervalsDefault, ...options.intervals };
    this.environment = {
      disk,
      clock,
      random,
      logger,
      indexCache: new IndexCache(options.indexCacheBytesMax ?? indexCacheBytesMaxDefault),
      get producerIdExpirationMs(): number {
        const { producerIdExpirationMs: asked = producerIdExpirationMsDefault } = options;
        return typeof asked === "number" ? asked : asked();
      },
      isGroupCommit: options.isGroupCommit ?? false,
      syncsOnlyReplica: options.syncsOnlyReplica ?? true,
      spaceOf: (path) => this.spaceOf(path),
      removeAfterDelay: (paths, delayMs, release) => {
        for (const [index, path] of paths.entries())
          this.removal.add(path, clock.monotonicMs() + delayMs, index === 0 ? release : undefined);
      },
      flushSoon: (log, upTo) => this.timers.after(0, () => this.rollFlushes.add(log, upTo)),
      saveRecoveryPoints: (path) => {
        for (const [directory, logs] of this.logsByDirectory()) {
          if (directory.path !== path) continue;
          directory.writeCheckpoints(logs);
          for (const log of logs) log.forCleaner.isRecoveryPointLowered = false;
        }
      },
      saveCleanedOffsets: (path) => this.saveCleanedOffsets(path),
      onStorageFailure: (directory, error) => this.onStorageFailure(directory, error),
      onDamage: (topicPartition) => this.health.noteDamage(topicPartition),
      onRebuilt: () => void this.health.rebuiltFileCount++,
    };
    this.cleaner = new LogCleaner({
      clock,
      timers: options.timers,
      logger: logger.child({ logger: "kafka.log.LogCleaner" }),
      settings: options.cleaner ?? (() => cleanerSettingsDefault),
      logs: () => this.byKey.values(),
      isMoving: ({ topicPartition: { partition, topic } }) => this.moves.has(topicPartitionKey(topic, partition)),
      saveOffsets: (path) => this.saveCleanedOffsets(path),
    });
  }

  /** Compacts one log after another, as long as one has enough new records (min.cleanable.dirty.ratio) or is overdue. Resolves when none is left. */
  cleanerTick(): Promise<void> {
    return this.cleaner.tick();
  }

  get directories(): readonly LogDirectoryStatus[] {
    return this.dirs;
  }

  get logCount(): number {
    return this.byKey.size;
  }

  log(topicPartition: TopicPartition): PartitionLog | null {
    return this.byKey.get(topicPartitionKey(topicPartition.topic, topicPartition.partition)) ?? null;
  }

  logs(): IterableIterator<PartitionLog> {
    return this.byKey.values();
  }

  /**
   * Returns the partition's log. If there is none, creates it in `directory`. Without `directory`, creates it in the one that `preferDirectory` has set or, if
   * none is set, in the one with the fewest logs that is not cordoned. Throws DiskError if the disk fails or the directory is offline.
   */
  getOrCreate(
    topicPartition: TopicPartition,
    /** `isNew: false` means that the partition may have a log already. While a directory is offline, that log may be in it, so no new log is created. */
    options: { topicId: Uuid | null; directory?: string; isNew?: boolean; isOnlyReplica?: boolean },
  ): PartitionLog {
    const { topic, partition } = topicPartition;
    const key = topicPartitionKey(topic, partition);
    const known = this.byKey.get(key);
    if (known !== undefined) {
      if (options.topicId !== null && known.topicId === null) known.setTopicId(options.topicId);
      if (options.topicId === null || known.topicId === options.topicId) return known;
      this.folders.putAside(this.take(topicPartition)!);
    }
    const offline = this.dirs.find(({ isOffline }) => isOffline);
    if (options.isNew === false && offline !== undefined)
      throw new DiskError(
        "EIO",
        offline.path,
        `${key} cannot be created, because its log may be in an offline directory:`,
      );
    const directory = this.choice.forNew(key, options.directory);
    const folder = this.folders.claim(topicPartition, directory);
    const place = { topicPartition: { topic, partition }, directory, folder };
    try {
      const created = createLog(this.environment, place, this.options.configOf(topic), options.topicId);
      const log = options.isOnlyReplica === true ? withLostRecords(created, this.health) : created;
      this.byKey.set(key, log);
      this.firstFiles.add(log);
      return log;
    } catch (error) {
      // The folder may exist by now, and a partition must not have one in two directories.
      this.choice.prefer(key, directory);
      throw error;
    }
  }

  /** Remembers the directory in which the partition's log will be created if this broker gets a replica later. */
  preferDirectory({ partition, topic }: TopicPartition, directory: string): void {
    this.choice.prefer(topicPartitionKey(topic, partition), directory);
  }

  /** Whether the directory is in cordoned.log.dirs (KIP-1066). It then gets no new logs as long as there are other directories. */
  isCordoned(directory: string): boolean {
    return this.choice.isCordoned(directory);
  }

  spaceOf(directory: string): LogSpace {
    return this.options.spaceOf?.(directory) ?? unlimitedSpace;
  }

  /** Whether the directory's disk is down to its reserve. That lasts until clearly more than the reserve is free. */
  isRefusingProducers(directory: string): boolean {
    return this.spaceOf(directory).isRefusingProducers;
  }

  /** Replicas that are moving to another directory. */
  replicaMoves(): IterableIterator<ReplicaMove> {
    return this.moves.values();
  }

  /** Begins to move the replica to `directory`, and cancels a move to any other. Throws DiskError if the disk fails or the directory is offline. */
  moveReplica(topicPartition: TopicPartition, directory: string): void {
    const { topic, partition } = topicPartition;
    const key = topicPartitionKey(topic, partition);
    const current = this.byKey.get(key);
    assert(current !== undefined, `this broker has no log of ${key}`);
    const before = this.moves.get(key);
    if (before?.future.directory === directory) return;
    this.moves.delete(key);
    void before?.cancel();
    this.health.failedMoves.delete(key);
    if (current.directory === directory) return;
    const path = this.choice.named(directory).path;
    this.folders.claim(topicPartition, path);
    const folder = `${path}/${suffixedFolderName(topicPartition, "future", this.options.random)}`;
    const place = { topicPartition: { topic, partition }, directory: path, folder };
    const future = createLog(this.environment, place, current.config, current.topicId);
    const start = current.localLogStartOffset;
    if (start > 0) future.truncateFullyAndStartAt(start, earlierLogOf(current));
    const { clock, timers, disk, logger, moveBytesPerSecond } = this.options;
    const move = new ReplicaMove(
      {
        clock,
        timers,
        disk,
        logger,
        bytesPerSecond: moveBytesPerSecond ?? (() => Number.POSITIVE_INFINITY),
        swap: (done) => this.finishMove(key, done),
        drop: (done) => this.dropMove(key, done),
      },
      current,
      future,
    );
    this.moves.set(key, move);
    void move.start();
  }

  /** Renames the log's folder to `-delete` and removes it after the topic's file.delete.delay.ms. Throws DiskError if the disk fails. */
  delete(topicPartition: TopicPartition): void {
    const log = this.take(topicPartition);
    if (log !== null) this.folders.delete(log);
  }

  /** Call this when the settings of a topic have changed, or those of all topics that pass a test. */
  updateConfig(topic: string | ((name: string) => boolean)): void {
    const hasChanged = typeof topic === "string" ? (name: string) => name === topic : topic;
    reconfigureLogs(this.byKey.values(), hasChanged, this.options);
  }

  /** Starts the timers for retention, flushes, checkpoints, producer expiry, compaction and delayed removal. */
  startTimers(): void {
    const { intervals } = this;
    this.timers.every(intervals.retentionMs, () => this.eachLog((log) => this.retain(log)));
    this.timers.every(intervals.flushMs, () => this.flushTick());
    this.timers.every(intervals.checkpointMs, () => void this.checkpointTick());
    this.timers.every(intervals.highWatermarkMs, () => void this.highWatermarkTick());
    this.timers.every(intervals.highWatermarkMs, () => void this.saveLogStartOffsets());
    this.timers.every(intervals.producerExpirationMs, () =>
      this.eachLog((log) => log.expireProducers(expiryNowMs(this.options.clock))),
    );
    this.timers.every(intervals.removalMs, () => this.folders.retry());
    const backoffMs = (): number => (this.options.cleaner?.() ?? cleanerSettingsDefault).backoffMs;
    this.timers.everyChanging(this.options.clock, backoffMs, () => void this.cleaner.tick());
    for (const { path } of this.dirs) this.startRelief(path);
    this.timers.every(
      intervals.removalMs,
      () => void this.held(() => this.removal.run(this.options.clock.monotonicMs(), removalsPerStepMax)),
    );
  }

  /** Applies retention to every log now. */
  retentionTick(): void {
    for (const log of [...this.byKey.values()]) this.guard(log, () => this.retain(log));
  }

  /** Flushes, on the thread pool, every log whose flush.ms has passed. */
  flushTick(): void {
    const { nowMs } = this;
    for (const log of this.byKey.values()) if (log.isFlushDue(nowMs)) void this.track(log.flushAsync());
  }

  /** Writes the leader epochs and checkpoints on the thread pool. If a disk fails, the next tick tries again. */
  checkpointTick(): Promise<void> {
    return this.held(async () => {
      await this.eachDirectory((directory, logs) => directory.writeCheckpointsAsync(logs));
      await this.saveLogStartOffsets();
      await this.writeEpochsAsync();
    });
  }

  saveLogStartOffsets(): Promise<void> {
    return this.held(() => this.eachDirectory((directory, logs) => directory.writeLogStartOffsetsAsync(logs)));
  }

  highWatermarkTick(): Promise<void> {
    return this.held(() => this.eachDirectory((directory, logs) => directory.writeHighWatermarksAsync(logs)));
  }

  /** Writes one leader-epoch file at a time: after a change of leaders there may be thousands to write, and the thread pool has other work too. */
  private async writeEpochsAsync(): Promise<void> {
    const { clock, timers } = this.options;
    const turn = (): Promise<void> => sleep(timers, 0);
    const giveTurn = turnsBetween(clock, epochsSliceMs, turn);
    for (const log of [...this.byKey.values()]) {
      if (this.isClosed) return;
      if (this.log(log.topicPartition) === log)
        await this.attemptCheckpoint(log.path, () => log.forCleaner.writeEpochsAsync());
      await giveTurn(false);
    }
  }

  /** Removes the deleted files and folders whose file.delete.delay.ms has passed. */
  removalTick(): Promise<void> {
    return this.held(() => this.removal.run(this.options.clock.monotonicMs()));
  }

  /** Writes all checkpoints. Throws DiskError if the disk fails. */
  writeCheckpoints(): void {
    for (const [directory, logs] of this.logsByDirectory()) directory.writeCheckpoints(logs);
  }

  /** Flushes and closes every log, and writes the checkpoints. Then writes the clean-shutdown file of each directory in which all of this has succeeded. */
  async close(options: { brokerEpoch: number }): Promise<void> {
    if (this.isClosed) return;
    this.isClosed = true;
    this.timers.close();
    this.rollFlushes.clear();
    this.removal.stop();
    await this.cleaner.stop();
    await Promise.all([...this.moves.values()].map((move) => move.cancel()));
    await Promise.allSettled(this.underWay);
    this.folders.retry();
    this.firstFiles.makeAll();
    for (const [directory, logs] of this.logsByDirectory()) {
      if (directory.isOffline) continue;
      try {
        await closeLogs(this.options.disk, directory, logs);
        directory.writeCleanStop(logs, options.brokerEpoch);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        this.options.logger.error(
          { directory: directory.path, code: error.code },
          `the directory could not be shut down cleanly, so its logs are checked at the next start: ${error.message}`,
        );
      }
    }
    for (const log of this.byKey.values()) log.release();
    this.byKey.clear();
    for (const directory of this.dirs) directory.release();
  }

  private get nowMs(): number {
    return this.options.clock.wallMs();
  }

  /** Runs `work`, which uses the directory. If the device fails, takes the directory offline, as Kafka does. Throws if no other directory is online. */
  private async attemptDirectory(directory: LogDirectory, work: () => void | Promise<void>): Promise<void> {
    if (directory.isOffline) return;
    try {
      await work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (this.dirs.every((other) => other === directory || other.isOffline)) throw error;
      this.onStorageFailure(directory.path, error);
    }
  }

  /** Opens all directories at the same time, because each usually has its own device. */
  private async openPartitions(): Promise<void> {
    const parts = this.openingParts();
    const openings = this.dirs.map((directory) => new DirectoryOpening(parts, directory));
    const runs = this.dirs.map((directory, index) => this.attemptDirectory(directory, () => openings[index]!.run()));
    for (const outcome of await Promise.allSettled(runs)) if (outcome.status === "rejected") throw outcome.reason;
    for (const opening of openings) opening.reportMissingFolders();
  }

  private openingParts(): OpeningParts {
    const { environment, options } = this;
    const found = new Map([...this.byKey].map(([key, { directory }]) => [key, directory] as const));
    return {
      options,
      environment,
      found,
      onLog: (log) => this.onOpened(log),
      onShortLog: (trouble) => this.health.shortLogs.push(trouble),
      onOtherFolder: ({ state, topicPartition }, folder) => {
        if (state === "delete") this.removal.add(folder, this.deletionDueMs(topicPartition));
        else if (state === "future") this.halfMoved.push({ topicPartition, folder });
      },
      onForeignFolder: (folder, content) => this.folders.foreign.set(folder, content),
    };
  }

  private onOpened(log: PartitionLog): void {
    const { topicPartition } = log;
    this.byKey.set(topicPartitionKey(topicPartition.topic, topicPartition.partition), log);
    if (this.options.isStray?.(topicPartition, log.topicId) === true) this.folders.putAside(this.take(topicPartition)!);
  }

  private deletionDueMs(topicPartition: TopicPartition): number {
    return this.options.clock.monotonicMs() + this.options.configOf(topicPartition.topic).fileDeleteDelayMs;
  }

  private take(topicPartition: TopicPartition): PartitionLog | null {
    const key = topicPartitionKey(topicPartition.topic, topicPartition.partition);
    const log = this.byKey.get(key);
    if (log === undefined) return null;
    void this.moves.get(key)?.cancel();
    this.health.failedMoves.delete(key);
    this.byKey.delete(key);
    return log;
  }

  private finishMove(key: TopicPartitionKey, { current, future }: ReplicaMove): void {
    const { disk, onMoved } = this.options;
    this.folders.claim(future.topicPartition, future.directory);
    takeOver(current, future);
    this.folders.rename(current, "delete");
    // From here on the copy is the replica, whatever fails: a start also finds it under its `-future` name.
    current.release();
    this.moves.delete(key);
    this.byKey.set(key, future);
    onMoved?.(current, future);
    disk.syncDirectory(current.directory);
    this.folders.renameSoon(future, "live");
    disk.syncDirectory(future.directory);
  }

  private dropMove(key: TopicPartitionKey, move: ReplicaMove): void {
    if (this.byKey.get(key) === move.future) return;
    if (this.moves.get(key) === move) this.moves.delete(key);
    if (move.failure !== null) this.health.failedMoves.set(key, move.failure);
    move.future.release();
    if (this.isClosed) return;
    this.removal.add(move.future.path, this.options.clock.monotonicMs());
  }

  /**
   * Restarts moves that a shutdown or a crash interrupted. If only the `-future` folder of a replica is left, its move was complete, and that folder becomes
   * the replica.
   */
  private async resumeMoves(): Promise<void> {
    for (const { folder, topicPartition } of this.halfMoved.splice(0)) {
      const key = topicPartitionKey(topicPartition.topic, topicPartition.partition);
      const directory = folder.slice(0, folder.lastIndexOf("/"));
      const owner = this.dirs.find(({ path }) => path === directory)!;
      if (owner.isOffline) continue;
      const log = this.byKey.get(key);
      if (log !== undefined) {
        this.removal.add(folder, this.options.clock.monotonicMs());
        this.timers.after(0, () =>
          this.guard(log, () => this.byKey.has(key) && this.moveReplica(topicPartition, directory)),
        );
      } else if (this.dirs.every(({ isOffline }) => !isOffline)) {
        this.options.disk.rename(folder, `${directory}/${key}`);
        await new DirectoryOpening(this.openingParts(), owner).runOne(topicPartition);
      }
    }
  }

  private startRelief(directory: string): void {
    const relief = new SpaceRelief({
      directory,
      space: this.spaceOf(directory),
      removal: this.removal,
      logger: this.options.logger,
      logs: () => this.byKey.values(),
      retain: (log) => this.retain(log),
      guard: (log, work) => this.guard(log, work),
    });
    this.timers.every(this.intervals.removalMs, () => void this.held(() => relief.run()));
  }

  private retain(log: PartitionLog): void {
    const deletions = log.deleteOldSegments(expiryNowMs(this.options.clock));
    if (deletions.length === 0) return;
    const { topic, partition } = log.topicPartition;
    this.options.logger.info(
      { topic, partition, deletions, logStartOffset: log.logStartOffset },
      `retention removed ${deletions.length} segments`,
    );
  }

  private onStorageFailure(path: string, error: DiskError): void {
    const directory = this.dirs.find((candidate) => candidate.path === path);
    if (directory === undefined || directory.isOffline) return;
    directory.isOffline = true;
    this.options.logger.error({ directory: path, code: error.code }, `the log directory is offline: ${error.message}`);
    for (const [key, log] of this.byKey) {
      if (log.directory !== path) continue;
      log.goOffline();
      this.byKey.delete(key);
    }
    for (const { future } of this.moves.values()) if (future.directory === path) future.goOffline();
    this.options.onDirectoryFailure?.(path, error);
  }

  private saveCleanedOffsets(path: string): void {
    for (const [directory, logs] of this.logsByDirectory())
      if (directory.path === path) directory.writeCleanedOffsets(logs);
  }

  private logsByDirectory(): Map<LogDirectory, PartitionLog[]> {
    const byPath = new Map<string, PartitionLog[]>(this.dirs.map((directory) => [directory.path, []]));
    for (const log of this.byKey.values()) byPath.get(log.directory)!.push(log);
    return new Map(this.dirs.map((directory) => [directory, byPath.get(directory.path)!]));
  }

  private async eachDirectory(
    work: (directory: LogDirectory, logs: readonly PartitionLog[]) => Promise<void>,
  ): Promise<void> {
    for (const [directory, logs] of this.logsByDirectory())
      await this.attemptCheckpoint(directory.path, () => work(directory, logs));
  }

  private async attemptCheckpoint(path: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.options.logger.warn({ path, code: error.code }, `a checkpoint could not be written yet: ${error.message}`);
    }
  }

  /** Calls `work` for every log, but only for a limited number of logs in each round of the event loop. */
  private eachLog(work: (log: PartitionLog) => void): void {
    const logs = [...this.byKey.values()];
    let next = 0;
    const step = (): void => {
      for (const end = Math.min(next + logsPerStepMax, logs.length); next < end; next++) {
        const log = logs[next]!;
        if (this.log(log.topicPartition) === log) this.guard(log, () => work(log));
      }
      if (next < logs.length && !this.isClosed) this.timers.after(0, step);
    };
    step();
  }

  /** Runs `work` for one log of many. A disk error is only written to the broker's log output, so that `work` is still done for the other logs. */
  private guard(log: PartitionLog, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const { topic, partition } = log.topicPartition;
      this.options.logger.warn({ topic, partition, code: error.code }, error.message);
    }
  }

  private track(flush: Promise<void>): Promise<void> {
    return this.held(() =>
      flush.catch((error: unknown) => {
        if (!(error instanceof DiskError)) throw error;
        this.options.logger.error({ path: error.path, code: error.code }, `a flush failed: ${error.message}`);
        const directory = this.dirs.find((candidate) => error.path.startsWith(`${candidate.path}/`));
        // After a failed sync the directory goes offline. The pages that did not reach the device may have left the page cache too: a second sync would report
        // success although the data is lost.
        if (directory !== undefined) this.onStorageFailure(directory.path, error);
      }),
    );
  }

  /** Runs `work`. A call of `close` waits until it is done. */
  private held(work: () => Promise<void>): Promise<void> {
    const settled = work().finally(() => this.underWay.delete(settled));
    this.underWay.add(settled);
    return settled;
  }

  private resumeMove(topicPartition: TopicPartition): void {
    const log = this.log(topicPartition);
    const failed = this.health.failedMoves.get(topicPartitionKey(topicPartition.topic, topicPartition.partition));
    if (this.isClosed || log?.damage.length !== 0 || failed?.reason !== awaitsRepair) return;
    this.guard(log, () => this.moveReplica(topicPartition, failed.directory));
  }
}
