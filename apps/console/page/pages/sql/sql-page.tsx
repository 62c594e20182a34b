// The page for SQL in both dialects: statements to type, their result, which may change live, and what runs.
import { useEffect, useRef, useState } from "preact/hooks";
import type { Failure, SqlDialect } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { useAnswer } from "../../lib/answer.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { address, changeQuery } from "../../lib/navigation.ts";
import { session } from "../../lib/session.ts";
import { useStore } from "../../lib/store.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { Command } from "../../parts/copy.tsx";
import { Empty, FailureNotice, Waiting } from "../../parts/notice.tsx";
import { dialects } from "./dialects.ts";
import { Editor, insertText } from "./editor.tsx";
import { Jobs } from "./jobs.tsx";
import { KsqlQueries } from "./ksql-queries.tsx";
import { FromOldest, ksqlSession, SessionValues } from "./ksql-session.tsx";
import { ResultTable } from "./result-table.tsx";
import { SourceList } from "./source-list.tsx";
import { useNames } from "./use-names.ts";
import { type RunningQuery, useQuery } from "./use-query.ts";

export function SqlPage() {
  const { query } = useStore(address);
  const services = useStore(session).value?.services;
  if (services === undefined) return <Waiting />;
  const offered = (["flink", "ksql"] as const).filter((each) => services[each === "flink" ? "sql" : each] !== null);
  const dialect = offered.find((each) => each === query.dialect) ?? offered[0];
  if (dialect === undefined)
    return (
      <Empty isPage title="No SQL service is configured" action={<Command text="blum start --with sql,ksql" />}>
        This page runs Flink SQL and ksqlDB. Start them beside the broker, or name running ones in the console's
        settings <code>blumfeld.sql.url</code> and <code>blumfeld.ksql.url</code>.
      </Empty>
    );
  const { motto, title } = dialects[dialect];
  return (
    <>
      <header class="page-head">
        <h1>SQL</h1>
        <span class="facts">{offered.length > 1 ? motto : `${title} · ${motto}`}</span>
      </header>
      {offered.length > 1 && (
        <nav class="tabs" aria-label="Dialect">
          {offered.map((each) => (
            <a
              key={each}
              href={formatAddress(["sql"], { dialect: each })}
              aria-current={each === dialect ? "page" : undefined}
            >
              {dialects[each].title}
            </a>
          ))}
        </nav>
      )}
      <Workbench key={dialect} dialect={dialect} />
    </>
  );
}

/** What was typed last in each dialect. It is there again after a look at the other dialect, or at another page. */
const drafts: Record<SqlDialect, string> = { flink: "", ksql: "" };

function Workbench({ dialect }: { dialect: SqlDialect }) {
  const isKsql = dialect === "ksql";
  const { query: shown } = useStore(address);
  const [text, setText] = useState(shown.q ?? drafts[dialect]);
  const [sent, setSent] = useState<{ text: string; failure?: Failure } | null>(null);
  const field = useRef<HTMLTextAreaElement>(null);
  const query = useQuery();
  const names = useNames(dialect, text);
  const jobs = useAnswer(isKsql ? null : "api/jobs", {}, 4000);
  const queries = useAnswer(isKsql ? "api/ksql-queries" : null, {}, 4000);
  drafts[dialect] = text;

  // When the user goes back in the browser, the editor shows the earlier statements again.
  useEffect(() => setText((old) => shown.q ?? old), [shown.q]);
  useEffect(() => field.current?.focus({ preventScroll: true }), []);

  const runKsql = (isApplied: boolean): void =>
    query.run({ dialect: "ksql", statements: text, session: ksqlSession.get(), isApplied }, plan);
  const run = (): void => {
    changeQuery({ q: text || undefined, dialect: isKsql ? dialect : shown.dialect });
    setSent({ text });
    if (isKsql) runKsql(false);
    else query.run({ statements: text, mode: shown.live === undefined ? "now" : "live" });
  };
  const onDone = (): void => {
    for (const answer of [names, jobs, queries]) answer.reload();
    // The user may have left the page while the sheet was open.
    if (isKsql && field.current !== null) runKsql(true);
  };
  const plan = (): void => openSheet(dialect, text, onDone, (failure) => setSent({ text, failure }));
  const failure = sent?.failure ?? query.failure;
  return (
    <div class="stack">
      <div class="workbench">
        <div class="stack tight">
          <Editor
            field={field}
            dialect={dialect}
            text={text}
            names={names.value ?? { sources: [], functions: [] }}
            mistake={sent?.text === text ? failure?.at : undefined}
            onChange={setText}
            onRun={run}
          />
          <Toolbar isKsql={isKsql} isEmpty={text.trim() === ""} query={query} onRun={run} onPlan={plan} />
          {isKsql && <SessionValues />}
        </div>
        <SourceList
          title={isKsql ? "Streams and tables" : "Tables"}
          names={names}
          onChoose={(name) => insertText(field.current!, name)}
        />
      </div>
      {failure !== null && <FailureNotice failure={failure} />}
      <ResultTable query={query} />
      {isKsql ? <KsqlQueries answer={queries} /> : <Jobs answer={jobs} />}
    </div>
  );
}

function openSheet(dialect: SqlDialect, statements: string, onDone: () => void, onMistake: (failure: Failure) => void) {
  const sheet =
    dialect === "ksql"
      ? ({
          title: "Run in ksqlDB",
          verb: "Run",
          change: { kind: "ksql.run", statements, session: ksqlSession.get() },
        } as const)
      : ({ title: "Start a job", verb: "Start", change: { kind: "sql.run", statements } } as const);
  openDialog((close) => {
    // The sheet makes way for the editor if the failure has a place there.
    const onFailure = (failure: Failure): void => {
      if (failure.at === undefined) return;
      onMistake(failure);
      close();
    };
    return (
      <ChangeSheet {...sheet} onClose={close} onDone={onDone} onFailure={onFailure}>
        <pre class="data trace whole">{statements}</pre>
      </ChangeSheet>
    );
  });
}

interface ToolbarProps {
  isKsql: boolean;
  isEmpty: boolean;
  query: RunningQuery;
  onRun: () => void;
  onPlan: () => void;
}

function Toolbar({ isEmpty, isKsql, onPlan, onRun, query }: ToolbarProps) {
  const isLive = useStore(address).query.live !== undefined;
  return (
    <div class="row wrap">
      {query.isRunning ? (
        <button type="button" class="button main" onClick={query.stop}>
          Stop
        </button>
      ) : (
        <button type="button" class="button main" disabled={isEmpty} onClick={onRun}>
          Run <kbd>Ctrl ↵</kbd>
        </button>
      )}
      {isKsql ? (
        <FromOldest />
      ) : (
        <>
          <label class="check">
            <input
              type="checkbox"
              checked={isLive}
              onChange={(event) => changeQuery({ live: event.currentTarget.checked || undefined })}
            />
            Continue with new records
          </label>
          <button type="button" class="button push" disabled={isEmpty} onClick={onPlan}>
            Start a job…
          </button>
        </>
      )}
    </div>
  );
}
