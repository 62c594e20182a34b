// The page for SQL: statements to type, the result of a query, which may change live, and the jobs.
import { useEffect, useRef, useState } from "preact/hooks";
import type { JobRow } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { useAnswer } from "../../lib/answer.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { address, changeQuery } from "../../lib/navigation.ts";
import { many } from "../../lib/numbers.ts";
import { timeZone } from "../../lib/preferences.ts";
import { useStore } from "../../lib/store.ts";
import { shortTime } from "../../lib/time.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { Empty, FailureNotice, Waiting } from "../../parts/notice.tsx";
import { type Column, Table } from "../../parts/table.tsx";
import { JobMark } from "./job-mark.tsx";
import { ResultTable } from "./result-table.tsx";
import { useQuery } from "./use-query.ts";

const example = "SELECT * FROM ";

export function SqlPage() {
  const { query: shown } = useStore(address);
  const [text, setText] = useState(shown.q ?? "");
  const isLive = shown.live !== undefined;
  const query = useQuery();
  const editor = useRef<HTMLTextAreaElement>(null);
  const jobs = useAnswer("api/jobs", {}, 4000);

  // When the user goes back in the browser, the editor shows the earlier statements again.
  useEffect(() => setText(shown.q ?? ""), [shown.q]);
  useEffect(() => editor.current?.focus({ preventScroll: true }), []);

  const run = (): void => {
    changeQuery({ q: text || undefined });
    query.run({ statements: text, mode: isLive ? "live" : "now" });
  };
  const startJob = (): void =>
    openDialog((close) => (
      <ChangeSheet
        title="Start a job"
        change={{ kind: "sql.run", statements: text }}
        verb="Start"
        onClose={close}
        onDone={jobs.reload}
      >
        <pre class="data trace">{text}</pre>
      </ChangeSheet>
    ));
  return (
    <>
      <header class="page-head">
        <h1>SQL</h1>
        <span class="facts">Topics are tables</span>
      </header>
      <div class="stack">
        <label class="label">
          <span class="hidden-text">Statements</span>
          <textarea
            ref={editor}
            class="field data sql"
            rows={Math.min(16, Math.max(4, text.split("\n").length + 1))}
            spellcheck={false}
            autocomplete="off"
            placeholder={`${example}orders LIMIT 100`}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
            onKeyDown={(event) => {
              if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
              event.preventDefault();
              run();
            }}
          />
        </label>
        <div class="toolbar">
          {query.isRunning ? (
            <button type="button" class="button main" onClick={query.stop}>
              Stop
            </button>
          ) : (
            <button type="button" class="button main" disabled={text.trim() === ""} onClick={run}>
              Run <kbd>Ctrl ↵</kbd>
            </button>
          )}
          <label class="check">
            <input
              type="checkbox"
              checked={isLive}
              onChange={(event) => changeQuery({ live: event.currentTarget.checked || undefined })}
            />
            Continue with new records
          </label>
          <span class="grow" />
          <button type="button" class="button" disabled={text.trim() === ""} onClick={startJob}>
            Start a job…
          </button>
        </div>
        {query.failure !== null && <FailureNotice failure={query.failure} />}
        <ResultTable query={query} />
        <Jobs answer={jobs} />
      </div>
    </>
  );
}

const columns = (zone: string): readonly Column<JobRow>[] => [
  {
    id: "name",
    title: "Job",
    cell: (row) => (
      <a class="opener" href={formatAddress(["job"], { id: row.id })} title={row.name}>
        {row.name}
      </a>
    ),
  },
  { id: "state", title: "State", width: "140px", cell: (row) => <JobMark state={row.state} /> },
  {
    id: "started",
    title: "Started",
    width: "200px",
    priority: 2,
    cell: (row) => shortTime(row.startedMs, zone),
  },
];

function Jobs({ answer }: { answer: ReturnType<typeof useAnswer<"api/jobs">> }) {
  const zone = useStore(timeZone);
  const { failure, reload, value } = answer;
  const rows = value?.rows ?? [];
  return (
    <section class="card">
      <header>
        <h2>Jobs</h2>
        {rows.length > 0 && <span class="muted">{many(rows.length, "job")}</span>}
      </header>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {value === undefined && failure === null && <Waiting lines={2} />}
      {rows.length > 0 && (
        <Table caption="Jobs" columns={columns(zone)} rows={rows} keyOf={(row) => row.id} isMain={false} />
      )}
      {value !== undefined && rows.length === 0 && (
        <Empty title="No jobs">
          An INSERT INTO a table or topic starts a job, which continues when this page is closed.
        </Empty>
      )}
    </section>
  );
}
