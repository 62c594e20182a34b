// The settings of an SQL session that change how its jobs run, with Flink's names.
import { temporaryDirectory } from "@blumfeld/host/process";
import { sizeBytes } from "../connectors/table-options.ts";
import { durationMs } from "../duration.ts";
import { SqlError } from "../errors.ts";
import { folderOf } from "./savepoint.ts";
import { bytesLimitSetting, recordsLimitSetting } from "./state-limit.ts";

/**
 * Whether the last checkpoint of a job is kept when the job has ended: `never`, only if the job has failed (`afterFailure`), or also if it was cancelled
 * (`always`).
 */
export type CheckpointRetention = "never" | "afterFailure" | "always";

export interface JobSettings {
  /** Whether the job runs in batch mode. It then has no checkpoints before its end, because its operators keep their rows until then. */
  readonly isBatch?: boolean;
  /** How many subtasks the job should have, each in a thread of its own. Default: 1. */
  readonly parallelism?: number;
  /** The time between two checkpoints, in milliseconds. 0: the only checkpoint is taken at the end of the job. */
  readonly checkpointIntervalMs: number;
  /**
   * After this time without rows, a part of a source, such as a partition, no longer holds back the watermark. 0: even a part without rows always holds it
   * back.
   */
  readonly idleTimeoutMs: number;
  /** How many times in a row a failed job is started again before it is given up. */
  readonly restartsMax: number;
  /** Whether a row that cannot be read or computed ends the job, instead of restarting it. Default: false. */
  readonly endsAtBadRow?: boolean;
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
  /** The folder for the checkpoints of jobs that have ended. Null: they stay in the folder with the states of the jobs. */
  readonly checkpointDirectory?: string | null;
}

/** The default time between two checkpoints. Flink's default is to take none, so a failed job begins from the start there. */
const checkpointMsDefault = 10_000;

/** The names of Flink's state backends, and whether they keep the state on disk. ROCKSDB and FORST mean the same here. */
const backends = { HASHMAP: false, ROCKSDB: true, FORST: true } as const;

const retentions: Readonly<Record<string, CheckpointRetention>> = {
  NO_EXTERNALIZED_CHECKPOINTS: "never",
  DELETE_ON_CANCELLATION: "afterFailure",
  RETAIN_ON_CANCELLATION: "always",
};

export function readJobSettings(settings: ReadonlyMap<string, string>): JobSettings {
  const read = new SettingReader(settings);
  const retention = "execution.checkpointing.externalized-checkpoint-retention";
  return {
    isBatch: settings.get("execution.runtime-mode")?.toUpperCase() === "BATCH",
    parallelism: read.parallelism("table.exec.resource.default-parallelism", "parallelism.default"),
    checkpointIntervalMs: read.duration("execution.checkpointing.interval", checkpointMsDefault),
    idleTimeoutMs: read.duration("table.exec.source.idle-timeout", 0),
    ...restartSettings(read),
    stateRecordsMax: read.count(recordsLimitSetting, Number.POSITIVE_INFINITY),
    stateBytesMax: read.size(bytesLimitSetting),
    isStateOnDisk: read.choice(
      read.has("state.backend.type") ? "state.backend.type" : "state.backend",
      backends,
      false,
    ),
    temporaryDirectory: read.folder("io.tmp.dirs") ?? temporaryDirectory(),
    savepoint: read.folder("execution.state-recovery.path", "execution.savepoint.path"),
    ignoresUnclaimedState: read.flag(
      "execution.state-recovery.ignore-unclaimed-state",
      "execution.savepoint.ignore-unclaimed-state",
    ),
    retention: read.choice(retention, retentions, "afterFailure"),
    checkpointDirectory: read.folder("execution.checkpointing.dir", "state.checkpoints.dir"),
  };
}

type RestartSettings = Pick<JobSettings, "restartsMax" | "restartDelayMs" | "restartDelayMsMax" | "failureRate">;

function restartSettings(read: SettingReader): RestartSettings {
  const none = { restartsMax: 0, restartDelayMs: 0, restartDelayMsMax: 0 };
  const fixed = (delayMs: number) => ({ restartDelayMs: delayMs, restartDelayMsMax: delayMs });
  const strategies: Readonly<Record<string, () => RestartSettings>> = {
    NONE: () => none,
    OFF: () => none,
    DISABLE: () => none,
    FIXED_DELAY: () => ({
      restartsMax: read.count("restart-strategy.fixed-delay.attempts", 1),
      ...fixed(read.duration("restart-strategy.fixed-delay.delay", 1000)),
    }),
    FAILURE_RATE: () => ({
      restartsMax: Number.MAX_SAFE_INTEGER,
      ...fixed(read.duration("restart-strategy.failure-rate.delay", 1000)),
      failureRate: {
        failuresMax: read.count("restart-strategy.failure-rate.max-failures-per-interval", 1),
        intervalMs: read.duration("restart-strategy.failure-rate.failure-rate-interval", 60_000),
      },
    }),
    EXPONENTIAL_DELAY: () => ({
      restartsMax: read.count(
        "restart-strategy.exponential-delay.attempts-before-reset-backoff",
        Number.MAX_SAFE_INTEGER,
      ),
      restartDelayMs: read.duration("restart-strategy.exponential-delay.initial-backoff", 1000),
      restartDelayMsMax: read.duration("restart-strategy.exponential-delay.max-backoff", 60_000),
    }),
  };
  const name = read.has("restart-strategy.type") ? "restart-strategy.type" : "restart-strategy";
  return read.choice(name, strategies, strategies.EXPONENTIAL_DELAY!)();
}

/** Reads settings, and refuses wrong values. A setting may have an older name, which counts if the new one is not set. */
class SettingReader {
  readonly #settings: ReadonlyMap<string, string>;

  constructor(settings: ReadonlyMap<string, string>) {
    this.#settings = settings;
  }

  has(name: string): boolean {
    return this.#settings.has(name);
  }

  duration(name: string, otherwise: number): number {
    const text = this.#settings.get(name);
    if (text === undefined) return otherwise;
    return durationMs(text) ?? this.#refuse(name, "a time such as '10 s' or 'PT10S'");
  }

  count(name: string, otherwise: number): number {
    const text = this.#settings.get(name);
    if (text === undefined) return otherwise;
    const found = Number(text);
    return Number.isInteger(found) && found >= 0 ? found : this.#refuse(name, "an integer of at least 0");
  }

  size(name: string): number | undefined {
    const text = this.#settings.get(name);
    return text === undefined ? undefined : (sizeBytes(text) ?? this.#refuse(name, "a size such as '512 mb'"));
  }

  /** Reads the first of these settings that is set. As in Flink, -1 means that it is not. */
  parallelism(...names: readonly string[]): number {
    const name = names.find((each) => this.has(each) && Number(this.#settings.get(each)) !== -1);
    if (name === undefined) return 1;
    const found = Number(this.#settings.get(name));
    return Number.isInteger(found) && found >= 1 ? found : this.#refuse(name, "an integer of at least 1");
  }

  flag(...names: readonly string[]): boolean {
    const name = names.find((each) => this.has(each));
    return name !== undefined && this.choice(name, { TRUE: true, FALSE: false }, false);
  }

  folder(...names: readonly string[]): string | null {
    const name = names.find((each) => this.has(each));
    return name === undefined ? null : folderOf(name, this.#settings.get(name)!);
  }

  /** Reads one of several words. Small letters count like capital ones, and `-` like `_`. */
  choice<Choice>(name: string, choices: Readonly<Record<string, Choice>>, otherwise: Choice): Choice {
    const text = this.#settings.get(name);
    if (text === undefined) return otherwise;
    const word = text.trim().toUpperCase().replaceAll("-", "_");
    return Object.hasOwn(choices, word)
      ? choices[word]!
      : this.#refuse(name, Object.keys(choices).join(", ").toLowerCase());
  }

  #refuse(name: string, wanted: string): never {
    throw new SqlError("validate", `${name} is '${this.#settings.get(name)}': it must be ${wanted}`);
  }
}
