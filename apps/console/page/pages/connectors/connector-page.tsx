// The page of one connector: whether it runs, and if not, the error in one line, the whole trace, and what can be done.
import type { ConnectorPage as Connector } from "../../../contract/index.ts";
import { useAnswer } from "../../lib/answer.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { go } from "../../lib/navigation.ts";
import { bytes, many, rate } from "../../lib/numbers.ts";
import { groupHref, topicHref } from "../../lib/things.ts";
import { duration } from "../../lib/time.ts";
import { Button } from "../../parts/button.tsx";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { DataNotices } from "../../parts/data-notices.tsx";
import { Icon } from "../../parts/icons.tsx";
import { Menu } from "../../parts/menu.tsx";
import { FailureNotice, Notice, PartState, Waiting } from "../../parts/notice.tsx";
import { pipelineHref } from "../../parts/topic-users.tsx";
import { ActOnConnector, type ConnectorAction } from "./act-on-connector.tsx";
import { ConnectorTables } from "./connector-tables.tsx";
import { StateMark } from "./connectors-page.tsx";
import { NewConnector } from "./new-connector.tsx";

const isStill = ({ row }: Connector): boolean => row.state === "PAUSED" || row.state === "STOPPED";

export function ConnectorPage({ name }: { name: string }) {
  const { value: page, failure, reload } = useAnswer("api/connector", { name }, 4000);
  const act = (action: ConnectorAction): void =>
    openDialog((close) => (
      <ActOnConnector
        name={name}
        action={action}
        onClose={close}
        onDone={() => (action === "delete" ? go(["connectors"]) : reload())}
      />
    ));
  return (
    <>
      <header class="page-head">
        <h1 class="cut" title={name}>
          {name}
        </h1>
        <span class="facts">
          {page !== undefined && (
            <>
              <StateMark state={page.row.state} failedTasks={page.row.failedTasks} notice={page.row.notice} /> ·{" "}
              {page.row.type} · {page.row.class.split(".").at(-1)}
              {page.owner !== null && ` · runs as ${page.owner}`}
            </>
          )}
        </span>
        {page !== undefined && (
          <span class="actions">
            <Button permission={page.canChange} onClick={() => act("restart")}>
              Restart
            </Button>
            {page.row.state !== "FAILED" && (
              <Button permission={page.canChange} onClick={() => act(isStill(page) ? "resume" : "pause")}>
                {isStill(page) ? "Resume" : "Pause"}
              </Button>
            )}
            <Menu
              look="icon"
              label="More to do with this connector"
              side="belowEnd"
              items={[
                {
                  label: "Change its settings…",
                  permission: page.canChange,
                  act: () =>
                    openDialog((close) => (
                      <NewConnector name={name} config={page.config} onClose={close} onDone={reload} />
                    )),
                },
                { label: "Stop", permission: page.canChange, act: () => act("stop") },
                { label: "Reset its offsets…", permission: page.canChange, act: () => act("resetOffsets") },
                {
                  label: "Delete…",
                  isDanger: true,
                  startsPart: true,
                  permission: page.canChange,
                  act: () => act("delete"),
                },
              ]}
            >
              <Icon name="more" />
            </Menu>
          </span>
        )}
      </header>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {page === undefined && failure === null && <Waiting lines={8} />}
      {page !== undefined && <Details page={page} restart={() => act("restartFailed")} />}
    </>
  );
}

function Details({ page, restart }: { page: Connector; restart: () => void }) {
  const traces = page.tasks.filter((task) => task.trace !== null);
  const letters = page.deadLetters.value;
  return (
    <div class="stack">
      {page.row.error !== null && (
        <Notice
          level="bad"
          action={
            <Button look="small" permission={page.canChange} onClick={restart}>
              Restart what failed
            </Button>
          }
        >
          <p class="answer">{page.row.error}</p>
          {traces.map((task) => (
            <details key={task.id}>
              <summary>Whole error of task {task.id}</summary>
              <pre class="data trace">{task.trace}</pre>
            </details>
          ))}
          {page.trace !== null && (
            <details>
              <summary>Whole error of the connector</summary>
              <pre class="data trace">{page.trace}</pre>
            </details>
          )}
        </Notice>
      )}
      <DataNotices holder={{ of: "connector", name: page.row.name }} notices={page.notices} />
      {letters !== null && letters.count > 0 && (
        <Notice
          level="warn"
          action={
            <Button
              look="small"
              onClick={() =>
                openDialog((close) => (
                  <ChangeSheet
                    title={`Send the dead letters of ${letters.topic} again`}
                    change={{ kind: "deadLetters.send", topic: letters.topic }}
                    verb="Send again"
                    onClose={close}
                  />
                ))
              }
            >
              Send again…
            </Button>
          }
        >
          {many(letters.count, "record")} could not be written and {letters.count === 1 ? "lies" : "lie"} in{" "}
          <a href={topicHref(letters.topic)}>{letters.topic}</a>.
        </Notice>
      )}
      <div class="cards">
        <Data page={page} />
        <section class="card">
          <header>
            <h2>Tasks and offsets</h2>
          </header>
          <ul class="lines">
            {page.tasks.map((task) => (
              <li key={task.id}>
                <span>{task.id}</span>
                <span class="grow">
                  <StateMark state={task.state} />
                </span>
                <span class="muted cut">{task.worker}</span>
              </li>
            ))}
          </ul>
          {page.tasks.length === 0 && <p class="muted">It has no tasks while it is stopped.</p>}
          <PartState part={page.offsets} />
          <ul class="lines small">
            {(page.offsets.value ?? []).slice(0, 10).map((offset) => (
              <li key={offset.partition}>
                <span class="data cut grow" title={offset.partition}>
                  {offset.partition}
                </span>
                <span class="data cut" title={offset.offset}>
                  {offset.offset}
                </span>
              </li>
            ))}
          </ul>
        </section>
      </div>
      <ConnectorTables page={page} />
      <section class="card">
        <header>
          <h2>Settings</h2>
        </header>
        <dl class="pairs data">
          {Object.entries(page.config).map(([key, value]) => (
            <>
              <dt key={`${key}-name`}>{key}</dt>
              <dd key={`${key}-value`}>{value}</dd>
            </>
          ))}
        </dl>
      </section>
    </div>
  );
}

const topicsShown = 50;

/** The connector's rate, its lag and its topics. */
function Data({ page: { group, lag, row, topics } }: { page: Connector }) {
  const rates = new Map(topics.map((topic) => [topic.name, topic.rate]));
  return (
    <section class="card">
      <header>
        <h2>Data</h2>
        <a href={pipelineHref(row.name)}>Show in the pipeline</a>
      </header>
      <dl class="pairs">
        <dt>Rate</dt>
        <dd>{row.rate === null ? "not known yet" : `${rate(row.rate)} records/s`}</dd>
        <dt>Lag</dt>
        <dd>{lagOf(lag, row.type)}</dd>
        {group !== null && (
          <>
            <dt>Group</dt>
            <dd>
              <a href={groupHref(group)}>{group}</a>
            </dd>
          </>
        )}
      </dl>
      <h3 class="part">{row.type === "sink" ? "Topics that it reads" : "Topics that it writes"}</h3>
      <ul class="lines">
        {row.topics.slice(0, topicsShown).map((topic) => (
          <li key={topic}>
            <a class="cut grow" href={topicHref(topic)}>
              {topic}
            </a>
            {rates.get(topic) != null && <span class="muted">{rate(rates.get(topic)!)}/s</span>}
          </li>
        ))}
      </ul>
      {row.topics.length > topicsShown && (
        <p class="muted">and {many(row.topics.length - topicsShown, "more topic")}</p>
      )}
      {row.topics.length === 0 && <p class="muted">None so far.</p>}
    </section>
  );
}

function lagOf(lag: Connector["lag"], type: Connector["row"]["type"]): string {
  if (lag === null) return type === "sink" ? "not known before its first commit" : "not reported by this connector";
  if (lag.bytes !== null) return `${bytes(lag.bytes)} of the database's log`;
  if (lag.records === null) return `${duration(lag.ms ?? 0)} behind the database`;
  return lag.records === 0 ? "none" : `${many(lag.records, "record")} after its last commit`;
}
