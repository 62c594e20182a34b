// The page of one SQL job: whether it runs, its steps as a graph with their rates, its lag, and up to which event time its rows are complete.
import { useRef } from "preact/hooks";
import type { JobPage as Job, JobStep } from "../../../contract/index.ts";
import { useAnswer } from "../../lib/answer.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { go } from "../../lib/navigation.ts";
import { bytes, count, many, rate } from "../../lib/numbers.ts";
import { timeZone } from "../../lib/preferences.ts";
import { useStore } from "../../lib/store.ts";
import { ago, fullTime } from "../../lib/time.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { DataNotices } from "../../parts/data-notices.tsx";
import { Graph } from "../../parts/graph.tsx";
import { Empty, FailureNotice, Notice, Waiting } from "../../parts/notice.tsx";
import { pipelineHref } from "../../parts/topic-users.tsx";
import { JobMark } from "./job-mark.tsx";
import { Reasons, TextCard } from "./job-parts.tsx";
import { JobSources } from "./job-sources.tsx";

export function JobPage({ id }: { id: string }) {
  const { failure, reload, value: job } = useAnswer("api/job", { id }, 2000);
  const name = job?.row.name ?? id;
  const title = job?.row.title ?? id;
  const stop = (): void =>
    openDialog((close) => (
      <ChangeSheet
        title={`Stop ${title}`}
        change={{ kind: "job.stop", id, name }}
        verb="Stop"
        onClose={close}
        onDone={reload}
      />
    ));
  return (
    <>
      <header class="page-head">
        <h1 class="cut" title={name}>
          {title}
        </h1>
        <span class="facts">{job !== undefined && <JobMark state={job.row.state} />}</span>
        <span class="actions">
          {job?.row.endedMs === null && (
            <a class="button" href={pipelineHref(title)}>
              Pipeline
            </a>
          )}
          <button type="button" class="button" onClick={() => go(["sql"])}>
            All jobs
          </button>
          {job?.row.endedMs === null && (
            <button type="button" class="button" onClick={stop}>
              Stop…
            </button>
          )}
        </span>
      </header>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {job === undefined && failure === null && <Waiting lines={8} />}
      {job !== undefined && <Details job={job} />}
    </>
  );
}

function Details({ job }: { job: Job }) {
  const rates = useRates(job);
  return (
    <div class="stack">
      {job.error !== null && (
        <Notice level={job.row.state === "FAILED" || job.row.state === "RESTARTING" ? "bad" : "warn"}>
          <p class="answer">{job.error}</p>
          {job.restarts !== null && job.restarts > 0 && (
            <p class="muted">It was started again {many(job.restarts, "time")}.</p>
          )}
        </Notice>
      )}
      <DataNotices holder={{ of: "job", name: job.row.id }} notices={job.notices} />
      <section class="card">
        <header>
          <h2>Steps</h2>
        </header>
        {job.steps.length === 0 ? (
          <Empty title="A job that has ended has no steps" />
        ) : (
          <Graph
            label="Graph of the job"
            nodes={job.steps.map((step) => ({
              id: step.id,
              kind: tableOf(step) === null ? "" : "topic",
              label: tableOf(step) ?? step.name,
              hint: `${step.name}: ${step.details}`,
              figures: figuresOf(step, rates.get(step.id)),
            }))}
            edges={job.steps.flatMap(({ id, inputs }) => inputs.map((from) => ({ from, to: id })))}
          />
        )}
      </section>
      <Progress job={job} />
      {job.sources.length > 0 && <JobSources sources={job.sources} />}
      <TextCard title="Statement" text={job.statement} />
    </div>
  );
}

function Progress({ job }: { job: Job }) {
  const zone = useStore(timeZone);
  return (
    <section class="card">
      <header>
        <h2>How far it is</h2>
      </header>
      <dl class="pairs">
        <dt>Started</dt>
        <dd>{fullTime(job.row.startedMs, zone)}</dd>
        {job.row.endedMs !== null && (
          <>
            <dt>Ended</dt>
            <dd>{fullTime(job.row.endedMs, zone)}</dd>
          </>
        )}
        {job.lag !== null && (
          <>
            <dt>Lag</dt>
            <dd>{many(job.lag, "record")}</dd>
          </>
        )}
        {job.watermarkMs !== null && (
          <>
            <dt>Complete up to</dt>
            <dd>{fullTime(job.watermarkMs, zone)}</dd>
          </>
        )}
        {job.checkpointedMs !== null && (
          <>
            <dt>Last checkpoint</dt>
            <dd>{ago(job.checkpointedMs, job.atMs)}</dd>
          </>
        )}
        {job.stateBytes !== null && (
          <>
            <dt>State</dt>
            <dd>{bytes(job.stateBytes)}</dd>
          </>
        )}
      </dl>
      <Reasons counts={job.dropped} noun="row" fate="skipped" />
      <Reasons counts={job.changedValues} noun="value" fate="changed" />
    </section>
  );
}

/** The name of the table that a step reads or writes, from details such as `table=[[catalog, database, orders]]`. Null: the step does something else. */
function tableOf({ details, inputs, name }: JobStep): string | null {
  if (inputs.length > 0 && name !== "Sink") return null;
  return (
    /^table=\[\[?([^\]]+)\]/
      .exec(details)?.[1]
      ?.split(/[,.] ?/)
      .at(-1) ?? null
  );
}

function figuresOf({ kept, sent }: JobStep, perSecond: number | undefined): string {
  return [
    many(sent, "row"),
    perSecond !== undefined && perSecond > 0 && `${rate(perSecond)}/s`,
    kept !== null && kept > 0 && `${count(kept)} kept`,
  ]
    .filter(Boolean)
    .join(" · ");
}

/** How many rows a second each step has sent between the service's last two answers. Empty until there are two. */
function useRates(job: Job): ReadonlyMap<string, number> {
  const seen = useRef<{ job: Job; rates: ReadonlyMap<string, number> }>({ job, rates: new Map() });
  const { job: before, rates } = seen.current;
  if (before === job) return rates;
  const seconds = (job.atMs - before.atMs) / 1000;
  // After a restart, the job's steps count from 0 again.
  const found = job.steps.flatMap(({ id, sent }): [string, number][] => {
    const old = before.steps.find((step) => step.id === id);
    return old === undefined || sent < old.sent || seconds <= 0 ? [] : [[id, (sent - old.sent) / seconds]];
  });
  seen.current = { job, rates: new Map(found) };
  return seen.current.rates;
}
