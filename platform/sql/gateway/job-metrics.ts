// The metrics of the gateway's jobs, and which of them a user may see.
import { type Meter, sum } from "@blumfeld/core/base";
import { countsByKind } from "@blumfeld/service/notices";
import type { JobStatus } from "../jobs/jobs.ts";

const shownStates = ["RUNNING", "RESTARTING", "FAILED"] as const;
const sumOf = (numbers: readonly number[]): number => sum(numbers);

/** Declares the metrics. Jobs that have finished or were stopped have none, except for their notices. */
export function declareJobMetrics(meter: Meter, statuses: () => readonly JobStatus[]): void {
  meter.collect(async (reading) => {
    const state = reading.gauge("blumfeld_sql_job_state", "1 for the state that a job has.");
    const restarts = reading.counter("blumfeld_sql_job_restarts_total", "Restarts of a job after a failure.");
    const rows = reading.counter("blumfeld_sql_job_rows_total", "Rows that a job has read since its last restart.");
    const dropped = reading.counter("blumfeld_sql_job_dropped_rows_total", "Rows that a job has dropped.");
    const pending = reading.gauge("blumfeld_sql_job_pending_records", "Records in Kafka that a job has yet to read.");
    const bytes = reading.gauge("blumfeld_sql_job_state_bytes", "Size of a job's state.");
    const checkpoints = reading.counter("blumfeld_sql_job_checkpoints_total", "Checkpoints that a job has completed.");
    const notices = reading.gauge(
      "blumfeld_sql_job_notices",
      "Notices of a job, by kind: missing, repeated or doubtful.",
    );
    for (const job of statuses()) {
      const isShown = shownStates.some((each) => each === job.state);
      // Prometheus has its own label `job`.
      const labels = { job_id: job.id, job_name: job.name };
      if (isShown || job.notices.length > 0)
        for (const [kind, count] of countsByKind(job.notices)) notices(count, { ...labels, kind });
      if (!isShown) continue;
      for (const each of shownStates) state(Number(job.state === each), { ...labels, state: each });
      restarts(job.restarts, labels);
      rows(sumOf(job.sources.map((source) => source.rows)), labels);
      dropped(sumOf(job.dropped.map(({ count }) => count)), labels);
      pending(sumOf(job.sources.map(({ pendingRecords }) => pendingRecords ?? 0)), labels);
      bytes(job.stateBytes, labels);
      checkpoints(job.checkpoint.checkpoint, labels);
    }
  });
}

/** Removes the lines about other jobs than `visible` from the text of /metrics. */
export function visibleJobMetrics(text: string, visible: readonly Pick<JobStatus, "id">[]): string {
  const ids = new Set(visible.map(({ id }) => id));
  const isVisible = (line: string): boolean =>
    !/^blumfeld_sql_job_|[{,]job_id="/.test(line) || ids.has(/[{,]job_id="(\w+)"/.exec(line)?.[1] ?? "");
  return text.split("\n").filter(isVisible).join("\n");
}
