// The card on a connector's page that compares a sink's copies with their tables, or lets a source read one again.
import { useEffect, useRef, useState } from "preact/hooks";
import type { ConnectorPage, Failure, VerifyLine } from "../../../contract/index.ts";
import { failureOf, isAborted, lines } from "../../lib/api.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { many } from "../../lib/numbers.ts";
import { Button } from "../../parts/button.tsx";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { FailureNotice, Notice } from "../../parts/notice.tsx";
import { Scrolls } from "../../parts/scrolls.tsx";

type Line<Kind> = Extract<VerifyLine, { readonly kind: Kind }>;

const resync = (name: string, table: string): void =>
  openDialog((close) => (
    <ChangeSheet
      title={`Read ${table} again`}
      change={{ kind: "connector.resync", name, table }}
      verb="Read again"
      onClose={close}
    />
  ));

export function ConnectorTables({ page }: { page: ConnectorPage }) {
  const { class: kind, name, type } = page.row;
  if (type === "sink")
    return /Iceberg|Jdbc|Elasticsearch|OpenSearch/i.test(kind) ? <Comparing key={name} page={page} /> : null;
  return /Cdc$|^io\.debezium\./.test(kind) ? <Reading key={name} page={page} /> : null;
}

function TableInput({ hint, onChange }: { hint: string; onChange: (table: string) => void }) {
  return (
    <input
      class="field span data"
      aria-label="Table"
      autocomplete="off"
      spellcheck={false}
      placeholder={hint}
      onInput={(event) => onChange(event.currentTarget.value.trim())}
    />
  );
}

function Reading({ page }: { page: ConnectorPage }) {
  const [table, setTable] = useState("");
  return (
    <section class="card">
      <header>
        <h2>Repair the copies of a table</h2>
      </header>
      <div class="row wrap">
        <TableInput hint="public.orders" onChange={setTable} />
        <Button
          permission={page.canChange}
          reason={table === "" ? "Name a table first." : null}
          onClick={() => resync(page.row.name, table)}
        >
          Read again…
        </Button>
        <span class="muted">The page of a sink compares its copies with their tables.</span>
      </div>
    </section>
  );
}

function Comparing({ page }: { page: ConnectorPage }) {
  const [table, setTable] = useState("");
  const [ended, setEnded] = useState<readonly Line<"result" | "refused">[]>([]);
  const [running, setRunning] = useState<Line<"progress"> | "starting" | null>(null);
  const [failure, setFailure] = useState<Failure | null>(null);
  const stopping = useRef<AbortController | null>(null);
  useEffect(() => () => stopping.current?.abort(), []);
  const run = async (): Promise<void> => {
    stopping.current = new AbortController();
    const request = { sink: page.row.name, ...(table !== "" && { table }) };
    setEnded([]);
    setFailure(null);
    setRunning("starting");
    try {
      for await (const some of lines("api/verify", request, stopping.current.signal))
        for (const line of some)
          if (line.kind === "progress") setRunning(line);
          else setEnded((before) => [...before, line]);
    } catch (error) {
      if (!isAborted(error)) setFailure(failureOf(error));
    }
    setRunning(null);
  };
  return (
    <section class="card">
      <header>
        <h2>Compare with the database</h2>
      </header>
      <div class="stack tight">
        <div class="row wrap">
          <TableInput hint="All tables" onChange={setTable} />
          <Button permission={page.canChange} onClick={() => (running === null ? run() : stopping.current?.abort())}>
            {running === null ? "Verify" : "Cancel"}
          </Button>
          {running !== null && running !== "starting" && <Progress line={running} />}
        </div>
        <div class="stack tight" role="status">
          {failure !== null && <FailureNotice failure={failure} />}
          {ended.map((line, at) =>
            line.kind === "result" ? (
              <Result key={at} line={line} page={page} />
            ) : (
              <Notice key={at} level="warn">
                {line.name} was not compared: {line.reason}
              </Notice>
            ),
          )}
        </div>
      </div>
    </section>
  );
}

function Progress({ line: { facts, progress } }: { line: Line<"progress"> }) {
  const { rows, rowsEstimate, step, waitingFor } = progress;
  const texts = {
    source: `Reading ${facts.table}: ${many(rows, "row")}`,
    copy: `Reading ${facts.copy}: ${many(rows, "row")}`,
    locating: "Finding the rows that differ",
    waiting: `${many(rows, "row")} may be in flight${waitingFor === null ? "" : `: ${waitingFor}`}`,
  };
  return (
    <>
      {rowsEstimate !== null && rows <= rowsEstimate && (
        <progress aria-label="Rows read" value={rows} max={rowsEstimate} />
      )}
      <span class="muted">{texts[step]}</span>
    </>
  );
}

const kindTexts = {
  missing: "missing in the copy",
  extra: "only in the copy",
  changed: "changed",
  duplicate: "key occurs twice",
};
const levels = { equal: "ok", different: "bad", incomplete: "warn" } as const;

/** Quotes tell NULL from "NULL", and show an empty string and white space. */
function valueText(value: string | null): string {
  if (value === null) return "NULL";
  return value === "NULL" || !/^\S+( \S+)*$/.test(value) ? JSON.stringify(value) : value;
}

function Result({ line: { facts, result }, page }: { line: Line<"result">; page: ConnectorPage }) {
  const { differenceCount, differences, rangesLeft, skipped, unsettled, verdict } = result;
  const { copy, source, table } = facts;
  const heads = {
    equal: `${copy} is equal to ${table}: ${many(result.sourceRows, "row")}.`,
    different: `${copy} differs from ${table} in ${rangesLeft > 0 ? "at least " : ""}${many(differenceCount, "row")}.`,
    incomplete: `${copy} could not be compared completely with ${table}.`,
  };
  const repair = (
    <Button look="small" permission={page.canChange} onClick={() => resync(source, table)}>
      Read again…
    </Button>
  );
  return (
    <>
      <Notice level={levels[verdict]} action={verdict === "different" ? repair : undefined}>
        <p>{heads[verdict]}</p>
        {unsettled !== null && (
          <p>
            {many(unsettled.count, "row")} may differ or be in flight: {unsettled.reason}.
          </p>
        )}
        {skipped.map(({ column, reason }) => (
          <p key={column}>
            The column {column} was not compared: {reason}.
          </p>
        ))}
        {differences.length < differenceCount && <p>These are the first {differences.length}.</p>}
      </Notice>
      {differences.length > 0 && <Differences copy={copy} differences={differences} />}
    </>
  );
}

/** A long value of the source must not push that of the copy out of sight. */
const wrapped = { whiteSpace: "pre-wrap", overflowWrap: "anywhere", minWidth: "16ch" };

function Differences({ copy, differences }: Pick<Line<"result">["result"], "differences"> & { copy: string }) {
  const rows = differences.flatMap(({ columns, key, kind }) => {
    const pairs = Object.entries(key).map(([name, value]) => `${name}=${valueText(value)}`);
    const values = columns.map((one) => [one.name, valueText(one.source), valueText(one.copy)]);
    return (values.length === 0 ? [["", "", ""]] : values).map((cells) => ({ key: pairs.join(" "), kind, cells }));
  });
  return (
    <Scrolls label={`Rows that differ in ${copy}`}>
      <table class="plain">
        <thead>
          <tr>
            {["Key", "Row", "Column", "Source", "Copy"].map((title) => (
              <th key={title}>{title}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ cells, key, kind }, at) => (
            <tr key={at}>
              <td class="data">{key}</td>
              <td>{kindTexts[kind]}</td>
              {cells.map((text, place) => (
                <td key={place} class="data" style={place > 0 ? wrapped : {}}>
                  {text}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </Scrolls>
  );
}
