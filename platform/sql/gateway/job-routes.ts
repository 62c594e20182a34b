// The routes of Flink's JobManager that list jobs, show one with its steps, and cancel it.

import { sum } from "@blumfeld/core/base";
import { answer, type HttpRequest } from "@blumfeld/service";
import { positionText } from "../connectors/kafka/failed-record.ts";
import { SqlError } from "../errors.ts";
import type { KnownJob } from "../jobs/absent-jobs.ts";
import type { JobState, JobStatus, Jobs } from "../jobs/jobs.ts";
import type { PlanStep } from "../jobs/runnable-plan.ts";
import type { ExpectedJobs } from "./expected-jobs.ts";
import { checkpointConfigOf, clusterOverviewOf, dashboardConfig, stepDescriptionOf } from "./flink-descriptions.ts";
import type { JobFigures } from "./gateway-client.ts";
import { GatewayError } from "./gateway-error.ts";
import { originOf, outlineOf, settingsOf } from "./job-tables.ts";
import type { JobAccess } from "./rights/job-access.ts";

export interface JobRoute {
  readonly method: "GET" | "PATCH" | "POST" | "DELETE";
  readonly path: string;
  readonly handle: (request: HttpRequest, jobs: Jobs, access: JobAccess, expected: ExpectedJobs) => unknown;
}

const taskStates = [
  "created",
  "scheduled",
  "deploying",
  "running",
  "finished",
  "canceling",
  "canceled",
  "failed",
  "reconciling",
  "initializing",
] as const;

/** Flink's name for the state of a job's tasks. A job of this gateway has all its steps in one thread, so they share one state. */
const taskStateOf: Readonly<Record<JobState, (typeof taskStates)[number]>> = {
  RUNNING: "running",
  RESTARTING: "scheduled",
  FINISHED: "finished",
  CANCELED: "canceled",
  FAILED: "failed",
  SUSPENDED: "canceled",
};

const countsOf = (state: JobState, total: number): Readonly<Record<string, number>> =>
  Object.fromEntries(taskStates.map((name) => [name, name === taskStateOf[state] ? total : 0]));

const timesOf = ({ endedMs, startedMs }: JobStatus, nowMs: number) => ({
  "start-time": startedMs,
  "end-time": endedMs ?? -1,
  duration: (endedMs ?? nowMs) - startedMs,
});

const sumOf = (numbers: readonly number[]): number => sum(numbers);

/** Rounds a rate to two decimals. */
const rounded = (rate: number): number => Math.round(rate * 100) / 100;

function figuresOf({ endedMs, sources, stateBytes, steps, watermark }: JobStatus): JobFigures {
  const lags = sources.flatMap(({ pendingRecords }) => pendingRecords ?? []);
  return {
    "rows-per-second": rounded(sumOf(sources.map(({ rowsPerSecond }) => rowsPerSecond))),
    "pending-records": lags.length === 0 ? null : sumOf(lags),
    watermark: finite(watermark),
    "state-records": endedMs === null ? sumOf(steps.map(({ kept }) => kept)) : 0,
    "state-bytes": stateBytes,
  };
}

const typeOf = ({ id }: JobStatus, jobs: Jobs) => (settingsOf(jobs.find(id))?.isBatch ? "BATCH" : "STREAMING");

function overviewOf(status: JobStatus, jobs: Jobs, nowMs: number) {
  const total = Math.max(1, sumOf(status.steps.map(({ parallelism }) => parallelism)));
  return {
    jid: status.id,
    name: status.name,
    ...timesOf(status, nowMs),
    state: status.state,
    "last-modification": status.endedMs ?? status.startedMs,
    tasks: { total, ...countsOf(status.state, total) },
    "job-type": typeOf(status, jobs),
    // Flink's answer does not have these fields.
    ...figuresOf(status),
    ...outlineOf(jobs.find(status.id)),
    ...originOf(jobs.find(status.id)),
    error: status.error,
    restarts: status.restarts,
    notices: status.notices,
    "is-rebuilding": jobs.swaps.isPending(status.id) || jobs.find(status.id)?.isRecomputing === true,
    "is-behind": jobs.find(status.id)?.isBehind === true,
    "checkpoint-time": status.checkpoint.checkpointedMs || null,
  };
}

/** The id of a step in Flink's REST API, where the steps of a job are called vertices. It has 32 hexadecimal digits. */
const stepId = (place: number): string => (place + 1).toString(16).padStart(32, "0");

function detailsOf(status: JobStatus, jobs: Jobs, nowMs: number) {
  const { steps } = status;
  const tables = outlineOf(jobs.find(status.id))?.tables ?? [];
  const received = (step: PlanStep): number => sum(step.inputs, (place) => steps[place]!.sent);
  return {
    jid: status.id,
    name: status.name,
    isStoppable: false,
    "job-type": typeOf(status, jobs),
    state: status.state,
    ...timesOf(status, nowMs),
    maxParallelism: -1,
    now: nowMs,
    vertices: steps.map((step, place) => ({
      id: stepId(place),
      name: step.name,
      maxParallelism: status.parallelism,
      parallelism: step.parallelism,
      status: taskStateOf[status.state].toUpperCase(),
      ...timesOf(status, nowMs),
      tasks: countsOf(status.state, step.parallelism),
      metrics: {
        "read-records": received(step),
        "read-records-complete": true,
        "write-records": step.sent,
        "write-records-complete": true,
      },
      watermark: finite(step.watermark),
      "state-records": step.kept,
    })),
    "status-counts": countsOf(status.state, steps.length),
    plan: {
      jid: status.id,
      name: status.name,
      type: typeOf(status, jobs),
      nodes: steps.map((step, place) => ({
        id: stepId(place),
        parallelism: step.parallelism,
        operator: "",
        operator_strategy: "",
        description: stepDescriptionOf(step, tables),
        inputs: step.inputs.map((input, num) => ({ num, id: stepId(input), ship_strategy: "FORWARD" })),
        optimizer_properties: {},
      })),
    },
    // Flink's answer does not have the fields from here on.
    statement: status.statement,
    ...outlineOf(jobs.find(status.id)),
    error: status.error,
    restarts: status.restarts,
    ...figuresOf(status),
    sources: status.sources.map(({ pendingRecords, rows, rowsPerSecond, table }) => ({
      table,
      rows,
      "rows-per-second": rounded(rowsPerSecond),
      "pending-records": pendingRecords,
    })),
    checkpoint: status.checkpoint,
    "failed-record": status.failedRecord && { ...status.failedRecord, position: positionText(status.failedRecord) },
    "kept-checkpoint": status.keptCheckpoint,
    dropped: status.dropped,
    "changed-values": status.changedValues,
    notices: status.notices,
  };
}

/** JSON has no infinite numbers, so they become null. A watermark of −Infinity means that there is none yet, and Infinity means that the input has ended. */
const finite = (value: number | null): number | null => (value !== null && Number.isFinite(value) ? value : null);

/** The failures of a job as Flink lists them. Only the last one is known. */
function exceptionsOf({ endedMs, error, startedMs }: JobStatus, query: URLSearchParams) {
  const countMax = query.get("maxExceptions") ?? "1";
  if (!/^\d+$/.test(countMax))
    throw new GatewayError(400, [`maxExceptions is ${countMax}: it must be an integer of at least 0.`]);
  // A failure has no labels here, so no filter matches it.
  const entries =
    error === null || query.get("failureLabelFilter")
      ? []
      : [
          {
            exceptionName: "org.apache.flink.util.FlinkException",
            stacktrace: error,
            timestamp: endedMs ?? startedMs,
            taskName: null,
            endpoint: null,
            taskManagerId: null,
            failureLabels: {},
            concurrentExceptions: [],
          },
        ];
  const shown = entries.slice(0, Number(countMax));
  return { exceptionHistory: { entries: shown, truncated: shown.length < entries.length } };
}

function checkpointsOf({ checkpoint, keptCheckpoint, stateBytes }: JobStatus) {
  const { checkpoint: count, checkpointedMs, checkpointTookMs } = checkpoint;
  const latest = {
    "@class": "completed",
    id: count,
    status: "COMPLETED",
    is_savepoint: false,
    trigger_timestamp: checkpointedMs - Math.round(checkpointTookMs),
    latest_ack_timestamp: checkpointedMs,
    state_size: stateBytes,
    end_to_end_duration: Math.round(checkpointTookMs),
    external_path: keptCheckpoint,
    discarded: false,
  };
  return {
    counts: { restored: 0, total: count, in_progress: 0, completed: count, failed: 0 },
    latest: { completed: count === 0 ? null : latest, savepoint: null, failed: null, restored: null },
    history: count === 0 ? [] : [latest],
  };
}

export function jobIn({ params }: HttpRequest, jobs: Jobs) {
  const { job: id } = params as { readonly job: string };
  const found = jobs.find(id);
  if (found !== null) return found;
  throw new GatewayError(404, [`org.apache.flink.runtime.rest.NotFoundException: Job ${id} not found`]);
}

function knownJobIn(request: HttpRequest, jobs: Jobs, expected: ExpectedJobs): KnownJob {
  const { job: jobId } = request.params as { readonly job: string };
  return expected.listed().find(({ id }) => id === jobId) ?? jobIn(request, jobs);
}

const describing =
  (answerOf: (status: JobStatus, jobs: Jobs, query: URLSearchParams) => unknown): JobRoute["handle"] =>
  async (request, jobs, access, expected) =>
    answerOf(await access.describe(request.user, knownJobIn(request, jobs, expected)), jobs, request.query);

/** The routes that data catalogs and dashboards ask besides the list of jobs. */
const summaryRoutes = (nowMs: () => number): readonly JobRoute[] => [
  { method: "GET", path: "/config", handle: () => dashboardConfig },
  {
    method: "GET",
    path: "/overview",
    handle: async ({ user }, jobs, access, expected) =>
      clusterOverviewOf(await access.list(user, [...expected.listed(), ...jobs.all()])),
  },
  { method: "GET", path: "/jobs/:job/status", handle: describing(({ state }) => ({ status: state })) },
  {
    method: "GET",
    path: "/jobs/:job/plan",
    handle: describing((status, jobs) => ({ plan: detailsOf(status, jobs, nowMs()).plan })),
  },
  {
    method: "GET",
    path: "/jobs/:job/config",
    handle: describing(({ id, name, parallelism }) => ({
      jid: id,
      name,
      "execution-config": { "job-parallelism": parallelism, "user-config": {} },
    })),
  },
  {
    method: "GET",
    path: "/jobs/:job/checkpoints/config",
    handle: describing(({ id }, jobs) => {
      const settings = settingsOf(jobs.find(id));
      const config = settings && checkpointConfigOf(settings);
      if (!config) throw new GatewayError(404, [`The job ${id} takes no periodic checkpoints.`]);
      return config;
    }),
  },
];

/** The routes for jobs. `nowMs` returns the time of the wall clock, in milliseconds since 1970. */
export const jobRoutes = (nowMs: () => number): readonly JobRoute[] => [
  ...summaryRoutes(nowMs),
  {
    method: "GET",
    path: "/jobs",
    handle: async ({ user }, jobs, access, expected) => ({
      jobs: (await access.list(user, [...expected.listed(), ...jobs.all()])).map(({ id, state }) => ({
        id,
        status: state,
      })),
    }),
  },
  {
    method: "GET",
    path: "/jobs/overview",
    handle: async ({ user }, jobs, access, expected) => ({
      jobs: (await access.list(user, [...expected.listed(), ...jobs.all()])).map((status) =>
        overviewOf(status, jobs, nowMs()),
      ),
    }),
  },
  { method: "GET", path: "/jobs/:job", handle: describing((status, jobs) => detailsOf(status, jobs, nowMs())) },
  {
    method: "GET",
    path: "/jobs/:job/exceptions",
    handle: describing((status, _, query) => exceptionsOf(status, query)),
  },
  {
    method: "GET",
    path: "/jobs/:job/checkpoints",
    handle: describing(checkpointsOf),
  },
  {
    // Flink has no such route. Without `subject`, it dismisses all stored notices.
    method: "DELETE",
    path: "/jobs/:job/notices",
    async handle(request, jobs, access) {
      const job = jobIn(request, jobs);
      const change = { operation: "delete-notices", type: "job", name: job.name };
      request.announceChange(change, { id: job.id });
      await access.alter(request.user, job, null);
      const dismissed = await job.notices.dismiss(request.query.get("subject"));
      request.announceChange(change, { id: job.id, what: `notices ${dismissed.join(", ") || "unchanged"}` });
      return { dismissed };
    },
  },
  {
    method: "PATCH",
    path: "/jobs/:job",
    async handle(request, jobs, access, expected) {
      const mode = request.query.get("mode")?.toLowerCase() ?? "cancel";
      if (mode !== "cancel" && mode !== "skip")
        throw new GatewayError(400, [`The mode ${mode} is unknown: a job can be ended with mode=cancel.`]);
      const job = knownJobIn(request, jobs, expected);
      request.announceChange({ operation: mode, type: "job", name: job.name }, { id: job.id });
      await access.alter(request.user, job, null);
      if (mode === "cancel") {
        await jobs.cancelForGood(job.id);
        expected.forget(job.id);
      }
      // Flink has no such mode.
      else
        await jobIn(request, jobs)
          .skip(request.query.get("record") ?? "")
          .catch((error: unknown) => {
            throw error instanceof SqlError ? new GatewayError(409, [error.message]) : error;
          });
      return answer({ status: 202, headers: { "content-type": "application/json; charset=UTF-8" }, body: "{}" });
    },
  },
];
