// What a job provides to its operators and to the connectors of its tables, such as a clock. It also counts dropped rows and changed values.
import { createHash } from "node:crypto";
import type { Clock, Logger, Random, Timers } from "@blumfeld/core/base";
import type { NoticeInit } from "@blumfeld/service/notices";
import type { ConnectorHost, LookUp, SinkHost } from "../connectors/connector.ts";
import type { Connectors } from "../connectors/index.ts";
import type { ClusterLogin } from "../connectors/kafka/cluster-login.ts";
import type { Subtask } from "../operators/index.ts";
import { EventTimeWatch } from "./event-time-watch.ts";
import { type GuaranteeOptions, JobGuarantee } from "./job-guarantee.ts";
import { JobSecrets } from "./job-secrets.ts";
import { type ReasonCount, ReasonCounts } from "./reason-counts.ts";
import type { PlanHost, PlannedSubtask } from "./runnable-plan.ts";
import { steadyClock } from "./steady-clock.ts";
import type { SubtaskSettings } from "./subtask-run.ts";

export interface JobHostOptions extends GuaranteeOptions {
  readonly name: string;
  /** The name from which the job's transactional ids are made. Default: `name`. */
  readonly writerName?: string | undefined;
  readonly timeZone: string;
  readonly isQuery?: boolean;
  readonly login?: () => ClusterLogin | undefined;
  readonly checkFile?: ConnectorHost["checkFile"];
  readonly gateway?: ConnectorHost["gateway"];
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly print: (line: string) => void;
  readonly onWarning?: (message: string) => void;
  readonly onGap?: ConnectorHost["onGap"];
  readonly onStop?: ConnectorHost["onStop"];
  /** How far a watermark may be ahead of the clock. 0 or missing: there is no limit. */
  readonly aheadMsMax?: number | undefined;
  readonly onNotice?: (notice: NoticeInit) => void;
  readonly offsetMark?: ConnectorHost["offsetMark"];
  readonly hasOldDefaults?: boolean | undefined;
  readonly advancesIdleWindows?: boolean | undefined;
  readonly skips?: ConnectorHost["skips"];
  readonly storedSecrets?: ReadonlyMap<string, string> | undefined;
}

export interface JobCounts {
  readonly dropped: readonly ReasonCount[];
  readonly changedValues: readonly ReasonCount[];
}

type StateSettings = Pick<SubtaskSettings, "isBatch" | "isStateOnDisk">;

/** What a plan must know to make the operators of a subtask. */
export const plannedSubtask = (
  { count, index }: Subtask,
  { isBatch, isStateOnDisk }: StateSettings,
  connectors: Connectors,
): PlannedSubtask => ({
  index,
  count,
  // The rows to which changes are applied are kept in one place, because a key can move to another partition.
  isReadByAll: (table) => table.applied === undefined && connectors.readsInParallel(table),
  isStateOnDisk: isStateOnDisk === true && isBatch !== true,
});

export class JobHost {
  readonly #options: JobHostOptions;
  readonly #dropped = new ReasonCounts();
  readonly #changed = new ReasonCounts();
  readonly secrets = new JobSecrets();
  readonly connector: ConnectorHost;
  readonly delivery: JobGuarantee;

  constructor(options: JobHostOptions) {
    this.#options = options;
    if (options.storedSecrets !== undefined) this.secrets.stored = options.storedSecrets;
    const { checkFile, clock, print, random, timers, timeZone } = options;
    const logger = this.secrets.before(options.logger);
    this.connector = {
      get login() {
        return options.login?.();
      },
      checkFile,
      isQuery: options.isQuery,
      gateway: options.gateway,
      onGap: options.onGap,
      onNotice: options.onNotice,
      onStop: options.onStop,
      hasOldDefaults: options.hasOldDefaults,
      advancesIdleWindows: options.advancesIdleWindows,
      skips: options.skips,
      offsetMark: options.offsetMark,
      logger,
      timers,
      now: () => clock.wallMs(),
      random: () => random.uint32() / 2 ** 32,
      timeZone,
      print,
      warn: (message) => {
        logger.warn({ job: options.name, id: options.id }, message);
        options.onWarning?.(message);
      },
      dropped: (reason, sample) => this.#dropped.add(reason, sample),
      changed: (reason, sample) => this.#changed.add(reason, sample),
    };
    this.delivery = new JobGuarantee(options, this.connector, this.secrets);
  }

  get dropped(): readonly ReasonCount[] {
    return this.#dropped.all;
  }

  get changedValues(): readonly ReasonCount[] {
    return this.#changed.all;
  }

  /** In another subtask than the first: returns what was counted since the last call. */
  takeCounts(): JobCounts {
    return { dropped: this.#dropped.take(), changedValues: this.#changed.take() };
  }

  /** Adds what another subtask has counted. */
  addCounts({ changedValues, dropped }: JobCounts): void {
    for (const { count, reason, sample, step } of dropped) this.#dropped.add(reason, sample, count, step);
    for (const { count, reason, sample } of changedValues) this.#changed.add(reason, sample, count);
  }

  /** What one run of the job provides to its sinks. `number` is the place of the sink among the sinks of the job. */
  ofSinks(): (number: number) => SinkHost {
    const { id, name, writerName = name } = this.#options;
    const shared = new Map<string, unknown>();
    return (number) => ({
      ...this.connector,
      jobName: shortName(writerName),
      jobId: id,
      defaultTransaction: this.delivery.defaultTransaction,
      number,
      shared<Shared>(key: string, create: () => Shared): Shared {
        if (!shared.has(key)) shared.set(key, create());
        return shared.get(key) as Shared;
      },
    });
  }

  /** Like `ofPlan`, for one of several subtasks. Only the first one looks into tables. */
  ofSubtask(subtask: Subtask, settings: StateSettings, lookUps: LookUp[]): PlanHost {
    const host = { ...this.ofPlan(lookUps), subtask: plannedSubtask(subtask, settings, this.#options.connectors) };
    return subtask.index === 0 ? host : { ...host, openLookUp: () => () => {} };
  }

  /** What one run of the job provides to its plan. Adds the tables that the plan opens for lookups to `lookUps`. */
  ofPlan(lookUps: LookUp[]): PlanHost {
    const { connector } = this;
    const { aheadMsMax = 0, onNotice: raise } = this.#options;
    return {
      eventTimes: raise && new EventTimeWatch({ aheadMsMax, now: connector.now, raise }),
      now: steadyClock(connector.now),
      random: connector.random,
      onChanged: this.connector.changed,
      onDropped: (operator, reason, step) => this.#dropped.add(`${reason} in ${operator}`, "", 1, step),
      openLookUp: (table, key, columns) => {
        const lookUp = this.#options.connectors.of(table).lookUp!(this.secrets.note(table), key, columns, connector);
        lookUps.push(lookUp);
        return (wanted, answer, fail) => {
          const cached = lookUp.findAtOnce?.(wanted);
          if (cached !== undefined) answer(cached);
          else lookUp.find(wanted).then(answer, fail);
        };
      },
    };
  }
}

/** Rewrites a job's name with letters, digits and `-` only, for files and transactions. The result is the same in each run, and differs between names. */
export function shortName(name: string): string {
  const words = name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-")
    .slice(0, 24)
    .replaceAll(/^-|-$/g, "");
  return `${words}-${createHash("sha256").update(name).digest("hex").slice(0, 8)}`;
}
