// The card below the editor that lists what runs: Flink SQL's jobs, or ksqlDB's queries.
import type { ComponentChildren } from "preact";
import type { Answer } from "../../lib/answer.ts";
import { count } from "../../lib/numbers.ts";
import { Empty, FailureNotice, Waiting } from "../../parts/notice.tsx";
import { type Column, Table } from "../../parts/table.tsx";

interface ListCardProps<Row> {
  title: string;
  answer: Answer<{ readonly rows: readonly Row[] }>;
  columns: readonly Column<Row>[];
  /** What the card says if the list is empty. */
  children: ComponentChildren;
}

export function ListCard<Row extends { readonly id: string }>({
  answer,
  children,
  columns,
  title,
}: ListCardProps<Row>) {
  const { failure, reload, value } = answer;
  const rows = value?.rows ?? [];
  return (
    <section class="card">
      <header>
        <h2>{title}</h2>
        {rows.length > 0 && <span class="muted">{count(rows.length)}</span>}
      </header>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {value === undefined && failure === null && <Waiting lines={2} />}
      {rows.length > 0 && (
        <Table caption={title} columns={columns} rows={rows} keyOf={(row) => row.id} isMain={false} />
      )}
      {value !== undefined && rows.length === 0 && <Empty title={`No ${title.toLowerCase()}`}>{children}</Empty>}
    </section>
  );
}
