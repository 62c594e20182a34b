// The result of statements as tables. If one column has numbers and another names the rows, the numbers are drawn as bars too.
import type { QueryColumn, Report } from "../../../contract/index.ts";
import { count, many } from "../../lib/numbers.ts";
import { duration } from "../../lib/time.ts";
import { Notice, Waiting } from "../../parts/notice.tsx";
import { type Column, Table } from "../../parts/table.tsx";
import { TextCard } from "./job-parts.tsx";
import { barColumn, isNumber, type ResultRow } from "./query-result.ts";
import type { QueryState } from "./use-query.ts";

export function ResultTable({ query }: { query: QueryState }) {
  return (
    <>
      {query.reports.map((report, place) => (
        <ReportView key={place} report={report} />
      ))}
      <QueryRows query={query} />
    </>
  );
}

const longest = (rows: readonly ResultRow[], place: number): number =>
  rows.reduce((most, { cells }) => Math.max(most, cells[place]?.length ?? 0), 0);

function ReportView({ report }: { report: Report }) {
  if (report.kind === "remark") return <Notice level="info">{report.title}</Notice>;
  if (report.kind === "text") return <TextCard title={report.title} text={report.text} />;
  const rows = report.rows.map((cells, place) => ({ key: `${place}`, cells }));
  // These rows never change, so each column can get a share of the width that fits its longest value.
  const lengths = report.columns.map(
    ({ name }, place) => 4 + Math.min(50, Math.max(name.length, longest(rows, place))),
  );
  const sum = lengths.reduce((total, length) => total + length, 0);
  const widths = lengths.map((length) => `${(100 * length) / sum}%`);
  return (
    <section class="stack tight">
      <h2>{report.title}</h2>
      <Rows caption={report.title} columns={report.columns} rows={rows} widths={widths} />
    </section>
  );
}

function QueryRows({ query }: { query: QueryState }) {
  const { columns, firstMs, isRunning, rowCount, rows } = query;
  if (columns.length === 0 || (firstMs === null && !isRunning)) return isRunning ? <Waiting lines={4} /> : null;
  const hidden = rowCount - rows.length;
  return (
    <section class="stack tight">
      <p class="muted" role="status">
        {firstMs === null ? "Waiting for rows" : many(rowCount, "row")}
        {query.changeCount > rowCount && `, ${many(query.changeCount, "change")}`}
        {firstMs !== null && ` · ${duration(firstMs)}`}
        {isRunning && " · live"}
        {hidden > 0 && ` · ${count(hidden)} more are not shown`}
      </p>
      {rows.length > 0 && <Rows caption="Result" columns={columns} rows={rows} />}
    </section>
  );
}

/** A column whose numbers have more characters than this gets the width that they need, so that no digit is cut off. */
const shortNumberMax = 10;

interface RowsProps {
  caption: string;
  columns: readonly QueryColumn[];
  rows: readonly ResultRow[];
  widths?: readonly string[];
}

function Rows({ caption, columns, rows, widths }: RowsProps) {
  const bars = barColumn(columns, rows.length);
  const most = bars < 0 ? 0 : Math.max(...rows.map(({ cells }) => Math.abs(Number(cells[bars]))));
  const shown = columns.map(({ name, type }, place): Column<ResultRow> => {
    const isRight = isNumber(type);
    const length = isRight ? longest(rows, place) : 0;
    return {
      id: `${place}`,
      title: name,
      isRight,
      width: length > shortNumberMax ? `${length + 4}ch` : widths?.[place],
      priority: place < 2 ? 1 : place < 5 ? 2 : 3,
      cell: ({ cells }) => {
        const cell = cells[place];
        if (cell === null || cell === undefined) return <i class="muted">null</i>;
        if (place !== bars || !(most > 0)) return <span title={cell}>{cell}</span>;
        return (
          <span class="bar-cell" title={cell}>
            <i style={{ width: `${(Math.abs(Number(cell)) / most) * 100}%` }} />
            <span>{cell}</span>
          </span>
        );
      },
    };
  });
  return <Table caption={caption} columns={shown} rows={rows} keyOf={({ key }) => key} isMain={false} />;
}
