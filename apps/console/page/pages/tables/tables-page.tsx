// The page with the Iceberg tables of the catalog, and that of one table with its columns.
import { Fragment } from "preact";
import type { TableColumn, TableRow } from "../../../contract/index.ts";
import { useAnswer } from "../../lib/answer.ts";
import { address, changeQuery } from "../../lib/navigation.ts";
import { bytes, count, many } from "../../lib/numbers.ts";
import { useStore } from "../../lib/store.ts";
import { ago } from "../../lib/time.ts";
import { Empty, FailureNotice, Mark, Notice, PartState, Waiting } from "../../parts/notice.tsx";
import { type Column, Table } from "../../parts/table.tsx";
import { subjectHref, UserLink } from "../../parts/topic-users.tsx";

const figure = { width: "96px", isRight: true } as const;

const tableColumns = (nowMs: number): readonly Column<TableRow>[] => [
  {
    id: "name",
    title: "Table",
    cell: ({ name }) => (
      <a class="opener" href={subjectHref({ kind: "table", name })} title={name}>
        {name}
      </a>
    ),
  },
  {
    ...figure,
    id: "newest",
    title: "Newest row",
    width: "116px",
    cell: ({ totals }) => totals?.newestRowMs != null && ago(totals.newestRowMs, nowMs),
    rest: ({ error }) =>
      error === null ? undefined : (
        <span title={error}>
          <Mark level="bad" /> {error}
        </span>
      ),
  },
  { ...figure, id: "rows", title: "Rows", width: "116px", cell: ({ totals }) => totals && count(totals.rows) },
  { ...figure, id: "files", title: "Files", priority: 3, cell: ({ totals }) => totals && count(totals.files) },
  { ...figure, id: "bytes", title: "Size", priority: 2, cell: ({ totals }) => totals && bytes(totals.bytes) },
  { ...figure, id: "columns", title: "Columns", priority: 3, cell: ({ columns }) => count(columns.length) },
  {
    id: "writers",
    title: "Written by",
    priority: 2,
    cell: ({ writers }) =>
      writers.map((user, at) => (
        <Fragment key={subjectHref(user.about!)}>
          {at > 0 && ", "}
          <UserLink user={user} />
          {user.fault !== null && (
            <span title={user.fault.text}>
              {" "}
              <Mark level={user.fault.level === "problem" ? "bad" : "warn"} /> {user.fault.label}
            </span>
          )}
        </Fragment>
      )),
  },
];

const fieldColumns: readonly Column<TableColumn>[] = [
  { id: "name", title: "Column", width: "30%", cell: ({ name }) => <span title={name}>{name}</span> },
  {
    id: "type",
    title: "Type",
    cell: ({ type }) => (
      <span class="data" title={type}>
        {type}
      </span>
    ),
  },
  { id: "rule", title: "Constraint", width: "96px", cell: (row) => (row.isKey ? "key" : row.isRequired && "required") },
];

export function TablesPage() {
  const {
    value: page,
    failure,
    reload,
  } = useAnswer("api/tables", {}, 5000, ({ tables }) => tables.error?.code === "READING");
  const { name, q = "" } = useStore(address).query;
  const rows = page?.tables.value?.filter((row) =>
    name ? row.name === name : row.name.toLowerCase().includes(q.toLowerCase()),
  );
  return (
    <>
      <header class="page-head">
        <h1>{name || "Tables"}</h1>
        <span class="facts">{name ? "Iceberg table" : rows !== undefined && `${count(rows.length)} shown`}</span>
      </header>
      {!name && (
        <div class="toolbar">
          <input
            type="search"
            class="field filter"
            data-filter
            aria-label="Filter tables"
            placeholder="Name"
            value={q}
            onInput={(event) => changeQuery({ q: event.currentTarget.value }, true)}
          />
        </div>
      )}
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {page === undefined ? failure === null && <Waiting lines={6} /> : <PartState part={page.tables} />}
      {page !== undefined && page.leftOut > 0 && (
        <Notice level="warn">
          The console leaves out the last {many(page.leftOut, "table")} by name. <code>blum lake status</code> lists
          all.
        </Notice>
      )}
      {rows?.[0] !== undefined && (
        <div class="stack">
          <Table caption="Tables" columns={tableColumns(page!.tables.atMs)} rows={rows} keyOf={(row) => row.name} />
          {name && (
            <Table
              caption="Columns"
              columns={fieldColumns}
              rows={rows[0].columns}
              keyOf={(row) => row.name}
              isMain={false}
            />
          )}
        </div>
      )}
      {rows?.length === 0 && (
        <Empty title={name ? "There is no such table" : q ? "No table fits the filter" : "No tables yet"}>
          You see the tables that you may read or write. <code>blum lake add TOPIC</code> makes one from a topic.
        </Empty>
      )}
    </>
  );
}
