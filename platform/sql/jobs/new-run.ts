// Puts one run of a job together: its operators, its sources and sinks, and its other subtasks.
import type { LookUp, Sink, TableStop } from "../connectors/connector.ts";
import type { ClusterLogin } from "../connectors/kafka/cluster-login.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { JobCounts, JobHost } from "./job-host.ts";
import type { JobNotices } from "./job-notices.ts";
import type { JobProofs } from "./job-proofs.ts";
import { JobRun, type JobRunOptions } from "./job-run.ts";
import type { JobBeginning, JobsOptions, NewJob } from "./new-job.ts";
import type { OtherSubtasksOptions } from "./other-subtasks.ts";
import { oldDefaultsOf, runSettingsOf } from "./run-settings.ts";
import type { SkippedRecords } from "./skipped-records.ts";
import type { InputNews } from "./subtask-messages.ts";

/** What a job keeps from one run to the next. */
interface JobParts {
  readonly id: string;
  readonly job: Omit<NewJob, "results">;
  readonly owner: string | null;
  readonly store: JobBeginning["store"];
  readonly host: JobHost;
  readonly login: ClusterLogin | undefined;
  readonly notices: JobNotices;
  readonly proofs: JobProofs | undefined;
  readonly results: Sink | null;
  readonly skips: SkippedRecords;
  readonly aheadMsMax: number;
  readonly replacesRows: boolean;
  readonly isRecomputed: boolean;
  onStop(stop: TableStop): Promise<void>;
}

export type RunWatches = Pick<JobRunOptions, "crashWatch" | "stepMarker">;

/** The run adds the look-ups that it opens to `lookUps`. */
export function newRun(parts: JobParts, lookUps: LookUp[], watches: RunWatches, options: JobsOptions): JobRun {
  const { host, job, login, notices, proofs, replacesRows, store } = parts;
  const { clock, connectorsWith, forms, timers } = options;
  const connectors = login === undefined ? options.connectors : connectorsWith!(login.registry);
  const { name, plan, settings, subtasks } = job;
  const ofSink = host.ofSinks();
  const ofPlan =
    subtasks === undefined
      ? host.ofPlan(lookUps)
      : host.ofSubtask({ index: 0, count: subtasks.count }, settings, lookUps);
  return new JobRun({
    name,
    plan: plan.createJob(ofPlan),
    others: otherSubtasksOf(parts, options),
    store: store.state,
    scratch: store.scratch,
    mirrored: store.mirrored,
    isStoreTemporary: store.isTemporary,
    forms,
    openSource: (source, ofSource) =>
      source.open?.(ofSource) ??
      connectors.of(source.table).source!(
        host.secrets.note(source.table),
        source.columns,
        notices.hostOf(ofSource, source.table),
      ),
    openSink: (sink, number, ofRun) => {
      const sinkHost = { ...ofSink(number), ...ofRun, replacesRows, isRecomputed: parts.isRecomputed };
      if (sink.open !== undefined) return sink.open(sinkHost);
      const { table } = sink;
      if (table === null) return parts.results!;
      return connectors.of(table).sink!(host.secrets.note(table), notices.hostOf(sinkHost, table));
    },
    host: host.connector,
    clock,
    timers,
    logger: host.connector.logger,
    ...runSettingsOf(settings),
    budget: job.guard?.budget,
    owner: parts.owner,
    proofs,
    dropNotice: notices.drops,
    ...watches,
    noticeChanges: job.standing && (() => notices.onChanges(host.changedValues)),
    provesFreshness: proofs !== undefined,
  });
}

function otherSubtasksOf(parts: JobParts, { threads, timers }: JobsOptions): OtherSubtasksOptions | undefined {
  const { aheadMsMax, host, id, login, notices, proofs, skips, store } = parts;
  const { name, settings, subtasks, timeZone } = parts.job;
  if (subtasks === undefined) return undefined;
  const { logger, offsetMark } = host.connector;
  const job = {
    ...settings,
    id,
    name,
    timeZone,
    program: subtasks.program,
    login: login?.data,
    storedSecrets: host.secrets.stored,
    skips: { records: skips.records },
    offsetMark,
    ...oldDefaultsOf(new Checkpoints(store.state)),
    provesFreshness: proofs !== undefined,
    aheadMsMax,
  };
  const onCounts = (counts: JobCounts): void => host.addCounts(counts);
  const onInputNews = (news: InputNews) => {
    if ("notice" in news) return notices.raise(news.notice);
    return "gap" in news ? notices.onGap(news.gap) : parts.onStop(news.stop);
  };
  return { count: subtasks.count, job, threads: threads!, timers, logger, onCounts, onInputNews };
}
