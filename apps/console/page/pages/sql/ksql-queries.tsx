// The list of ksqlDB's queries, and the buttons that pause, resume and terminate one.
import type { KsqlQueryList, KsqlQueryRow } from "../../../contract/index.ts";
import type { Answer } from "../../lib/answer.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { count } from "../../lib/numbers.ts";
import { session } from "../../lib/session.ts";
import { useStore } from "../../lib/store.ts";
import { hrefOf } from "../../lib/things.ts";
import { Button } from "../../parts/button.tsx";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import type { Column } from "../../parts/table.tsx";
import { JobMark } from "./job-mark.tsx";
import { ListCard } from "./list-card.tsx";

export function QueryActions({
  look,
  onDone,
  row,
}: {
  row: KsqlQueryRow;
  look?: string;
  onDone: (verb: string) => void;
}) {
  const reason = useStore(session).value?.isReadOnly === true ? "This console is read-only." : null;
  const verbs = [...(row.isPersistent ? [row.state === "PAUSED" ? "Resume" : "Pause"] : []), "Terminate"];
  const ask = (verb: string): void => {
    const statements = `${verb.toUpperCase()} \`${row.id.replaceAll("`", "``")}\`;`;
    openDialog((close) => (
      <ChangeSheet
        title={`${verb} ${row.id}`}
        change={{ kind: "ksql.run", statements }}
        verb={verb}
        onClose={close}
        onDone={() => onDone(verb)}
      />
    ));
  };
  return (
    <>
      {verbs.map((verb, place) => (
        <Button key={place} look={look} reason={reason} aria-label={`${verb} ${row.id}`} onClick={() => ask(verb)}>
          {verb}…
        </Button>
      ))}
    </>
  );
}

const whole = (text: string) => <span title={text}>{text}</span>;

function skippedCell({ skipped }: KsqlQueryRow) {
  if (skipped === null) return "–";
  const reasons = skipped.map((each) => `${count(each.count)}: ${each.reason}`).join("\n");
  return <span title={reasons}>{count(skipped.reduce((sum, each) => sum + each.count, 0))}</span>;
}

const columns = (reload: () => void): readonly Column<KsqlQueryRow>[] => [
  {
    id: "id",
    title: "Query",
    cell: ({ id }) => (
      <a class="opener" href={hrefOf({ kind: "query", name: id })} title={id}>
        {id}
      </a>
    ),
  },
  { id: "state", title: "State", width: "125px", cell: ({ state }) => <JobMark state={state} /> },
  { id: "sources", title: "Reads", priority: 2, cell: ({ sources }) => whole(sources.join(", ")) },
  {
    id: "sink",
    title: "Writes",
    priority: 3,
    cell: ({ isPersistent, sink }) => (isPersistent ? whole(sink ?? "–") : <i class="muted">to a client</i>),
  },
  {
    id: "errors",
    title: "Errors",
    width: "65px",
    isRight: true,
    priority: 3,
    cell: ({ errors }) => <span title={errors[0]?.message}>{count(errors.length)}</span>,
  },
  { id: "skipped", title: "Skipped", width: "90px", isRight: true, cell: skippedCell },
  {
    id: "actions",
    title: "Actions",
    isTitleHidden: true,
    width: "195px",
    priority: 2,
    cell: (row) => (
      <span class="row end">
        <QueryActions row={row} look="small" onDone={reload} />
      </span>
    ),
  },
];

export function KsqlQueries({ answer }: { answer: Answer<KsqlQueryList> }) {
  return (
    <ListCard title="Queries" answer={answer} columns={columns(answer.reload)}>
      CREATE STREAM … AS SELECT and CREATE TABLE … AS SELECT start a query, which continues when this page is closed.
    </ListCard>
  );
}
