// The settings of an SQL session that change how its jobs run, with Flink's names.

import { temporaryDirectory } from "@blumfeld/host/process";
import { sizeBytes } from "../connectors/table-options.ts";
import { SettingReader } from "../setting-reader.ts";
import { aheadMsDefault, aheadSetting } from "./event-time-watch.ts";
import { bucketIn, folderOf } from "./savepoint.ts";
import { skipSetting } from "./skipped-records.ts";
import { bytesLimitSetting, recordsLimitSetting } from "./state-limit.ts";

/**
 * Whether the last checkpoint of a job is kept when the job has ended: `never`, only if the job has failed (`afterFailure`), or also if it was cancelled
 * (`always`).
 */
export type CheckpointRetention = "never" | "afterFailure" | "always";

export interface JobSettings {
  /** Whether the job runs in batch mode. It then has no checkpoints before its end, because its operators keep their rows until then. */
  readonly isBatch?: boolean;
  /** How far a watermark may be ahead of the clock. 0 or missing: there is no limit. */
  readonly aheadMsMax?: number;
  /** Whether the user has set `aheadMsMax`. Only then does it hold for a job that was stored without such a limit. */
  readonly isAheadSet?: boolean;
  /** How many subtasks the job should have, each in a thread of its own. Default: 1. */
  readonly parallelism?: number;
  /** The time between two checkpoints, in milliseconds. 0: the only checkpoint is taken at the end of the job. */
  readonly checkpointIntervalMs: number;
  /** Whether the user has set none, so that results in a transaction may cause earlier checkpoints. */
  readonly hasDefaultInterval?: boolean;
  /**
   * After this time without rows, a part of a source, such as a partition, no longer holds back the watermark. 0: even a part without rows always holds it
   * back.
   */
  readonly idleTimeoutMs: number;
  /** How many times in a row a failed job is started again before it is given up. */
  readonly restartsMax: number;
  /** Whether a row that cannot be read or computed ends the job, instead of restarting it. Default: false. */
  readonly endsAtBadRow?: boolean;
  /** Whether a Kafka record at which the job fails is skipped, with a notice. Default: false. */
  readonly skipsFailingRecords?: boolean;
  /** The wait before the first restart. It doubles with each further restart. */
  readonly restartDelayMs: number;
  readonly restartDelayMsMax: number;
  /** The job is given up when it has failed more than `failuresMax` times within `intervalMs`. Missing: `restartsMax` decides alone. */
  readonly failureRate?: { readonly failuresMax: number; readonly intervalMs: number } | null;
  /** How many records of its state the job may have in memory. It fails if it has more. */
  readonly stateRecordsMax: number;
  /** How many bytes these records may take. Default: as many as the heap has. */
  readonly stateBytesMax?: number | undefined;
  /** Whether the job's state may be larger than the memory. Records that are not used are then only on disk. Default: false. */
  readonly isStateOnDisk?: boolean;
  /** The folder for state on disk, and for large checkpoints, that need not outlive the process. It is used if the jobs have no folder for their state. */
  readonly temporaryDirectory?: string;
  /** The folder of a savepoint from which the job begins; null for an empty state. */
  readonly savepoint: string | null;
  /** Whether the job starts even if it cannot use some of the savepoint's state, which is then left out. If false, such a job is refused. */
  readonly ignoresUnclaimedState?: boolean;
  /** Whether the last checkpoint is kept when the job has ended. Default: `afterFailure`, which keeps it only if the job has failed. */
  readonly retention?: CheckpointRetention;
  /** The folder for a gateway's copies of the checkpoints, and for those of jobs that have ended. */
  readonly checkpointDirectory?: string | null;
  /** In place of that folder: `s3://…`. */
  readonly checkpointBucket?: string | undefined;
}

/** The default time between two checkpoints. Flink's default is to take none, so a failed job begins from the start there. */
const checkpointMsDefault = 10_000;

/** The first is the default. */
const retentions: Readonly<Record<string, CheckpointRetention>> = {
  delete_on_cancellation: "afterFailure",
  no_externalized_checkpoints: "never",
  retain_on_cancellation: "always",
};

export function readJobSettings(settings: ReadonlyMap<string, string>): JobSettings {
  const read = new SettingReader(settings);
  const folder = (...names: string[]) => read.read(names, null, "a folder", (text, name) => folderOf(name, text));
  const retention = read.choice("execution.checkpointing.externalized-checkpoint-retention", Object.keys(retentions));
  // As in Flink, a parallelism of -1 counts as not set.
  const parallelisms = ["table.exec.resource.default-parallelism", "parallelism.default"].filter(
    (name) => Number(settings.get(name)) !== -1,
  );
  const placeNames = ["execution.checkpointing.dir", "state.checkpoints.dir"];
  const place = read.read(placeNames, "", "a folder", (text) => text);
  return {
    isBatch: settings.get("execution.runtime-mode")?.toUpperCase() === "BATCH",
    parallelism: read.integer(parallelisms, 1, 1),
    checkpointIntervalMs: read.duration("execution.checkpointing.interval", checkpointMsDefault),
    hasDefaultInterval: !settings.has("execution.checkpointing.interval"),
    idleTimeoutMs: read.duration("table.exec.source.idle-timeout", 0),
    aheadMsMax: read.duration(aheadSetting, aheadMsDefault),
    isAheadSet: settings.has(aheadSetting),
    ...restartSettings(read),
    skipsFailingRecords: read.flag(skipSetting, false),
    stateRecordsMax: read.integer(recordsLimitSetting, Number.POSITIVE_INFINITY, 0),
    stateBytesMax: read.read(bytesLimitSetting, undefined, "a size such as '512 mb'", sizeBytes),
    isStateOnDisk: read.choice(["state.backend.type", "state.backend"], ["hashmap", "rocksdb", "forst"]) !== "hashmap",
    temporaryDirectory: folder("io.tmp.dirs") ?? temporaryDirectory(),
    savepoint: folder("execution.state-recovery.path", "execution.savepoint.path"),
    ignoresUnclaimedState: read.flag(
      ["execution.state-recovery.ignore-unclaimed-state", "execution.savepoint.ignore-unclaimed-state"],
      false,
    ),
    retention: retentions[retention]!,
    ...(bucketIn(place) === null ? { checkpointDirectory: folder(...placeNames) } : { checkpointBucket: place }),
  };
}

type RestartSettings = Pick<JobSettings, "restartsMax" | "restartDelayMs" | "restartDelayMsMax" | "failureRate">;

function restartSettings(read: SettingReader): RestartSettings {
  const words = ["exponential_delay", "fixed_delay", "failure_rate", "none", "off", "disable"] as const;
  const fixed = (delayMs: number) => ({ restartDelayMs: delayMs, restartDelayMsMax: delayMs });
  const endless = Number.MAX_SAFE_INTEGER;
  switch (read.choice(["restart-strategy.type", "restart-strategy"], words)) {
    case "exponential_delay":
      return {
        restartsMax: read.integer("restart-strategy.exponential-delay.attempts-before-reset-backoff", endless, 0),
        restartDelayMs: read.duration("restart-strategy.exponential-delay.initial-backoff", 1000),
        restartDelayMsMax: read.duration("restart-strategy.exponential-delay.max-backoff", 60_000),
      };
    case "fixed_delay":
      return {
        restartsMax: read.integer("restart-strategy.fixed-delay.attempts", 1, 0),
        ...fixed(read.duration("restart-strategy.fixed-delay.delay", 1000)),
      };
    case "failure_rate":
      return {
        restartsMax: endless,
        ...fixed(read.duration("restart-strategy.failure-rate.delay", 1000)),
        failureRate: {
          failuresMax: read.integer("restart-strategy.failure-rate.max-failures-per-interval", 1, 0),
          intervalMs: read.duration("restart-strategy.failure-rate.failure-rate-interval", 60_000),
        },
      };
    default:
      return { restartsMax: 0, ...fixed(0) };
  }
}
