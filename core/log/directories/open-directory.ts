// Opens the partitions of one log directory at a start. First it looks at all folders, one after another, and opens each log that needs no check of its
// batches. Then it checks the others, several at a time; this way the amount of work is known before the checks begin. How a single log is recovered is up to
// LogLoader.

import { type DirectoryEntry, parseUuid, sleep, sum } from "../../base/index.ts";
import {
  clusterMetadataTopic,
  type Offset,
  parseTopicPartition,
  type TopicPartition,
  type TopicPartitionKey,
  topicPartitionKey,
} from "../../model/index.ts";
import type { LogEnvironment } from "../base/environment.ts";
import type { LogConfig } from "../base/log-config.ts";
import {
  contentOfFolder,
  directoryFile,
  type FolderContent,
  type PartitionFolder,
  parsePartitionFolder,
  partitionFile,
} from "../files/file-names.ts";
import type { LogInventory } from "../health/log-inventory.ts";
import { type LoadOptions, LogLoader, type LogOpened } from "../log-loader.ts";
import type { PartitionLog } from "../partition-log.ts";
import { readAsync, readNow } from "../segment/segment-reader.ts";
import { type LogDirectory, LogDirectoryProblem } from "./log-directory.ts";
import type { LoadProgress, LogManagerOptions } from "./log-manager-options.ts";
import { FoldersAhead, inLanes, turnsBetween } from "./many-logs.ts";
import type { LogTrouble } from "./storage-health.ts";

/** How long opening logs may block the event loop at a time. Only a single log that takes longer may exceed this. */
const loadMsMax = 50;
/** The time between two lines of log output about the progress of recovery. */
const recoveryLineMs = 5_000;
/** Kafka's default of num.recovery.threads.per.data.dir. */
const recoveringLogsMaxDefault = 2;
/**
 * If opening a log has taken longer than this on average, the files of the logs are assumed to come from the device and not from the page cache. The small
 * files of the next logs are then read ahead.
 */
const warmFolderMsMax = 0.2;
/** How many folders are opened before `onProgress` is called again. */
const foldersPerProgress = 64;

export interface OpeningParts {
  readonly options: LogManagerOptions;
  readonly environment: LogEnvironment;
  /** The log directory in which each partition was found. All log directories share this map, so that a partition in two of them is noticed. */
  readonly found: Map<TopicPartitionKey, string>;
  /** Called for each log that is ready for use. */
  readonly onLog: (log: PartitionLog) => void;
  /** Called for each log that has less than its clean stop had left. */
  readonly onShortLog: (trouble: LogTrouble) => void;
  /** Called for the folder of a partition that was deleted or is moving to another directory. */
  readonly onOtherFolder: (folder: PartitionFolder, path: string) => void;
  /** Called for a folder that has a partition's name but holds other files, or nothing. */
  readonly onForeignFolder: (path: string, content: FolderContent) => void;
}

interface Unchecked {
  readonly key: TopicPartitionKey;
  readonly loader: LogLoader;
}

type Checkpoints = Omit<LoadOptions, "hadCleanShutdown">;

export class DirectoryOpening {
  private readonly parts: OpeningParts;
  private readonly directory: LogDirectory;
  private readonly pace: (isDue: boolean) => Promise<boolean>;
  private readonly configs = new Map<string, LogConfig>();
  private readonly unchecked: Unchecked[] = [];
  /** For how many milliseconds the opening of logs has blocked the event loop so far. */
  private openedMs = 0;
  private inventory = new Map<TopicPartitionKey, LogInventory>();
  private readonly progress: { -readonly [Name in keyof LoadProgress]: LoadProgress[Name] };

  constructor(parts: OpeningParts, directory: LogDirectory) {
    const { clock, timers } = parts.options;
    this.parts = parts;
    this.directory = directory;
    // Opening logs pauses regularly, so that other work can run, such as answering the requests of controllers that wait for this node.
    this.pace = turnsBetween(clock, loadMsMax, () => sleep(timers, 0));
    const { path } = directory;
    this.progress = { directory: path, loaded: 0, total: 0, logsToCheck: 0, checkedBytes: 0, bytesToCheck: 0 };
  }

  /**
   * Opens every partition in the directory. Rejects with LogDirectoryProblem if another directory has the same partition, and with DiskError if the disk fails.
   */
  async run(): Promise<void> {
    const { directory, parts, progress } = this;
    const checkpointsOf = this.readCheckpoints();
    const folders = parts.options.disk.listDirectory(directory.path).filter((entry) => entry.isDirectory);
    const listed = new Set(folders.map(({ name }) => name));
    const names = [...listed].map((name) => this.respelled(name, listed));
    progress.total = names.length;
    const ahead = new FoldersAhead(parts.options.disk, directory.path, names);
    for (const [index, name] of names.entries()) {
      const entries = ahead.listing(index);
      const folder = parsePartitionFolder(name);
      if (folder === null)
        parts.options.logger.warn(
          { directory: directory.path, name },
          "the folder does not belong to a partition and is ignored",
        );
      else if (folder.state !== "live") parts.onOtherFolder(folder, `${directory.path}/${name}`);
      else if (folder.topicPartition.topic !== clusterMetadataTopic) {
        const listing = (await entries) ?? [];
        const content = contentOfFolder(listing);
        if (content !== "partition") parts.onForeignFolder(`${directory.path}/${name}`, content);
        if (content !== "foreign") this.open(folder.topicPartition, checkpointsOf(folder.topicPartition, listing));
      }
      progress.loaded = index + 1 - this.unchecked.length;
      const isMark = (index + 1) % foldersPerProgress === 0 || index + 1 === names.length;
      if (await this.pace(isMark)) this.report();
      if (index >= foldersPerProgress)
        ahead.source = this.openedMs > (index + 1) * warmFolderMsMax ? "device" : "memory";
    }
    await this.check();
  }

  /** Call this when all directories are open, because an operator may have moved a folder to another one. */
  reportMissingFolders(): void {
    for (const [key, inventory] of this.inventory)
      if (inventory.stop !== undefined && !this.directory.isOffline && !this.parts.found.has(key))
        this.noteShort(key, "its folder is missing", inventory);
  }

  private noteShort(partition: TopicPartitionKey, reason: string, missing?: LogTrouble["missing"]): void {
    const { directory, parts } = this;
    directory.previousBrokerEpoch = -1;
    parts.onShortLog({ topicPartition: parseTopicPartition(partition)!, directory: directory.path, reason, missing });
    const next = "the broker registers as after a crash, and copies the records from another replica if there is one";
    parts.options.logger.error(
      { partition, directory: directory.path },
      `the log of ${partition} is not as it was stopped: ${reason}; ${next}`,
    );
  }

  /** Opens a single partition that is in none of the directory's checkpoints. Its recovery point, log start offset and high watermark are therefore 0. */
  async runOne(topicPartition: TopicPartition): Promise<void> {
    const start = 0 as Offset;
    this.open(topicPartition, { recoveryPoint: start, logStartOffset: start, highWatermark: start });
    await this.check();
  }

  /** The folder's name as its topic is spelled, if the disk takes both for the same. */
  private respelled(name: string, listed: ReadonlySet<string>): string {
    const { disk, spellingOf } = this.parts.options;
    const folder = parsePartitionFolder(name);
    if (folder === null || folder.topicPartition.topic === clusterMetadataTopic) return name;
    const { topic } = folder.topicPartition;
    const spelled = (spellingOf?.(topic) ?? topic) + name.slice(topic.length);
    return listed.has(spelled) || disk.status(`${this.directory.path}/${spelled}`) === null ? name : spelled;
  }

  private readCheckpoints(): (topicPartition: TopicPartition, entries?: readonly DirectoryEntry[]) => Checkpoints {
    const { directory } = this;
    this.inventory = directory.readInventory();
    const recoveryPoints = directory.readCheckpoint(directoryFile.recoveryPoints);
    const logStartOffsets = directory.readCheckpoint(directoryFile.logStartOffsets);
    const highWatermarks = directory.readCheckpoint(directoryFile.highWatermarks);
    const cleanedOffsets = directory.readCheckpoint(directoryFile.cleanedOffsets);
    return ({ partition, topic }, entries) => {
      const key = topicPartitionKey(topic, partition);
      return {
        entries,
        inventory: this.inventory.get(key),
        recoveryPoint: recoveryPoints.get(key) ?? (0 as Offset),
        logStartOffset: logStartOffsets.get(key) ?? (0 as Offset),
        highWatermark: highWatermarks.get(key) ?? (0 as Offset),
        cleanedOffset: cleanedOffsets.get(key),
      };
    };
  }

  private open(topicPartition: TopicPartition, checkpoints: Checkpoints): void {
    const { clock } = this.parts.options;
    const startMs = clock.monotonicMs();
    this.openNow(topicPartition, checkpoints);
    this.openedMs += clock.monotonicMs() - startMs;
  }

  private openNow(topicPartition: TopicPartition, checkpoints: Checkpoints): void {
    const { configs, directory } = this;
    const { environment, found, options } = this.parts;
    const { partition, topic } = topicPartition;
    const key = topicPartitionKey(topic, partition);
    const other = found.get(key);
    if (other !== undefined) {
      throw new LogDirectoryProblem(
        `${key} is both in ${other} and in ${directory.path}; move one of the two folders away`,
      );
    }
    found.set(key, directory.path);
    const config = configs.get(topic) ?? options.configOf(topic);
    configs.set(topic, config);
    const place = { topicPartition, directory: directory.path, folder: `${directory.path}/${key}` };
    const { hadCleanShutdown } = directory;
    const loader = new LogLoader(environment, place, config, {
      hadCleanShutdown,
      isDurable: environment.isGroupCommit,
      ...checkpoints,
    });
    if (loader.uncheckedBytes === 0) this.finish(key, readNow(loader.load()));
    else this.unchecked.push({ key, loader });
  }

  /** After an unclean shutdown: reads the logs whose last records may not have reached the device, and checks them for damage. */
  private async check(): Promise<void> {
    const { progress, unchecked } = this;
    if (unchecked.length === 0) return;
    const { clock, logger, recoveringLogsMax = recoveringLogsMaxDefault } = this.parts.options;
    progress.logsToCheck = unchecked.length;
    progress.bytesToCheck = sum(unchecked, ({ loader }) => loader.uncheckedBytes);
    const { directory, bytesToCheck } = progress;
    const startMs = clock.monotonicMs();
    let lineMs = startMs;
    const onRead = async (bytes: number): Promise<void> => {
      progress.checkedBytes += bytes;
      const nowMs = clock.monotonicMs();
      if (nowMs - lineMs >= recoveryLineMs) {
        lineMs = nowMs;
        const percent = Math.floor((100 * progress.checkedBytes) / bytesToCheck);
        logger.info(
          { ...progress },
          `checking logs after an unclean shutdown: ${percent} % of ${megabytes(bytesToCheck)}`,
        );
      }
      this.report();
      await this.pace(false);
    };
    // Several logs are checked at a time, the largest first: a large log that began last would be checked alone at the end.
    unchecked.sort((one, other) => other.loader.uncheckedBytes - one.loader.uncheckedBytes);
    await inLanes(recoveringLogsMax, unchecked, async ({ key, loader }) => {
      this.finish(key, await readAsync(loader.load(), onRead));
      progress.loaded++;
      progress.logsToCheck--;
      this.report();
    });
    const seconds = (clock.monotonicMs() - startMs) / 1000;
    logger.info(
      { directory, logs: unchecked.length, bytes: bytesToCheck, seconds },
      `${unchecked.length} logs were checked after an unclean shutdown: ${megabytes(bytesToCheck)} in ${seconds.toFixed(1)} s`,
    );
  }

  private finish(partition: TopicPartitionKey, { log, report, shortfall }: LogOpened): void {
    if (shortfall !== null) this.noteShort(partition, shortfall);
    const { logger } = this.parts.options;
    if (report.recoveredSegments > 0) {
      const fields = { partition, ...report, logEndOffset: log.logEndOffset };
      if (report.truncatedBytes === 0) logger.debug(fields, "the log was checked after an unclean shutdown");
      else logger.warn(fields, truncationMessage(partition, report.truncatedBytes, log.logEndOffset));
    }
    // With group commit, records are acknowledged only once they are on the device. An earlier process may have left records in the page cache only, so the log
    // is flushed when it is opened.
    if (this.parts.environment.isGroupCommit) log.flush();
    this.mendTopicId(log);
    this.parts.onLog(log);
  }

  /** One flipped bit in `partition.metadata` would make the log a stray one. Random ids are never so much alike. */
  private mendTopicId(log: PartitionLog): void {
    const { isStray } = this.parts.options;
    const { topicId, topicPartition } = log;
    if (topicId === null || isStray?.(topicPartition, topicId) !== true) return;
    for (let bit = 0; bit < 8 * topicId.length; bit++) {
      const text = Buffer.from(topicId);
      text[bit >> 3]! ^= 1 << (bit & 7);
      const candidate = parseUuid(text.toString("latin1"));
      if (candidate === null || isStray(topicPartition, candidate)) continue;
      log.setTopicId(candidate);
      return log.forCleaner.damage.noteRebuilt(`${log.path}/${partitionFile.metadata}`);
    }
  }

  private report(): void {
    this.parts.options.onProgress?.({ ...this.progress });
  }
}

function megabytes(bytes: number): string {
  return `${Math.ceil(bytes / 1e6).toLocaleString("en-US")} MB`;
}

/** Tells the operator what was found after an unclean shutdown, what was done, and what is left to do. */
function truncationMessage(partition: string, truncatedBytes: number, logEndOffset: number): string {
  const found = `the log of ${partition} had ${truncatedBytes} bytes after offset ${logEndOffset} that are not complete, undamaged batches`;
  return `${found}; they were removed. After a crash this is usually an unfinished write. If many bytes were removed, the disk may be damaged: look for the records in a replica or a backup before they are overwritten`;
}
