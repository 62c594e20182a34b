// The page of one of ksqlDB's queries: its state, its errors, what it has skipped, and its plan.
import type { KsqlQueryPage } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { useAnswer } from "../../lib/answer.ts";
import { go } from "../../lib/navigation.ts";
import { timeZone } from "../../lib/preferences.ts";
import { useStore } from "../../lib/store.ts";
import { groupHref } from "../../lib/things.ts";
import { fullTime } from "../../lib/time.ts";
import { DataNotices } from "../../parts/data-notices.tsx";
import { FailureNotice, Notice, Waiting } from "../../parts/notice.tsx";
import { JobMark } from "./job-mark.tsx";
import { Reasons, TextCard } from "./job-parts.tsx";
import { QueryActions } from "./ksql-queries.tsx";

export function QueryPage({ id }: { id: string }) {
  const { failure, reload, value } = useAnswer("api/ksql-query", { id }, 2000);
  const query = failure?.code === "NOT_FOUND" ? undefined : value;
  const onDone = (verb: string): void => (verb === "Terminate" ? go(["sql"], { dialect: "ksql" }) : reload());
  return (
    <>
      <header class="page-head">
        <h1 class="cut" title={id}>
          {id}
        </h1>
        <span class="facts">{query !== undefined && <JobMark state={query.row.state} />}</span>
        <span class="actions">
          <a class="button" href={formatAddress(["sql"], { dialect: "ksql" })}>
            All queries
          </a>
          {query !== undefined && <QueryActions row={query.row} onDone={onDone} />}
        </span>
      </header>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {query === undefined && failure === null && <Waiting lines={8} />}
      {query !== undefined && <Details query={query} />}
    </>
  );
}

function Details({ query: { groupId, plan, row, servers, statement, topology } }: { query: KsqlQueryPage }) {
  const zone = useStore(timeZone);
  return (
    <div class="stack">
      {row.errors.map(({ atMs, message }, place) => (
        <Notice key={place} level={row.state === "ERROR" ? "bad" : "warn"}>
          <p class="muted">{fullTime(atMs, zone)}</p>
          <pre class="data trace whole">{message}</pre>
        </Notice>
      ))}
      <DataNotices holder={{ of: "query", name: row.id }} notices={row.notices} />
      <Reasons counts={row.skipped ?? []} noun="time" fate="skipped" />
      <section class="card">
        <dl class="pairs">
          <dt>Reads</dt>
          <dd>{row.sources.join(", ")}</dd>
          <dt>Writes</dt>
          <dd>{row.isPersistent ? (row.sink ?? "only its own state") : "to a client"}</dd>
          {groupId !== null && (
            <>
              <dt>Group</dt>
              <dd>
                <a href={groupHref(groupId)}>{groupId}</a>
              </dd>
            </>
          )}
          <dt>Servers</dt>
          <dd>
            {Object.entries(servers).map(([host, state]) => (
              <p key={host}>
                {host} <JobMark state={state} />
              </p>
            ))}
          </dd>
        </dl>
      </section>
      <TextCard title="Statement" text={statement} />
      <TextCard title="Plan" text={plan} />
      <TextCard title="Topology" text={topology} />
    </div>
  );
}
