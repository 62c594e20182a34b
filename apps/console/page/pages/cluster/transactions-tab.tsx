// The tab with transactions that are open or have ended lately. A transaction that stays open holds back every consumer that reads only committed records.
import type { TransactionRow } from "../../../contract/index.ts";
import { useAnswer } from "../../lib/answer.ts";
import { serviceNow } from "../../lib/api.ts";
import { address, changeQuery } from "../../lib/navigation.ts";
import { many } from "../../lib/numbers.ts";
import { useStore } from "../../lib/store.ts";
import { duration } from "../../lib/time.ts";
import { Empty, FailureNotice, Mark, Waiting } from "../../parts/notice.tsx";
import { type Column, Table } from "../../parts/table.tsx";
import { AbortTransaction } from "./abort-transaction.tsx";

const columnsOf = (reload: () => void): Column<TransactionRow>[] => [
  { id: "id", title: "Transactional id", cell: (row) => <span title={row.id}>{row.id}</span> },
  {
    id: "state",
    title: "State",
    width: "176px",
    cell: (row) => (
      <>
        <Mark level={isLong(row) ? "warn" : "info"} /> {row.error?.message ?? row.state}
        {row.startedMs !== null && ` ${duration(serviceNow() - row.startedMs)}`}
      </>
    ),
  },
  {
    id: "partitions",
    title: "Partitions",
    width: "112px",
    priority: 2,
    cell: (row) => many(row.partitions.length, "partition"),
  },
  { id: "producer", title: "Producer", width: "92px", isRight: true, priority: 3, cell: (row) => row.producerId },
  {
    id: "timeout",
    title: "Ends after",
    width: "92px",
    isRight: true,
    priority: 3,
    cell: (row) => (row.timeoutMs === null ? "" : duration(row.timeoutMs)),
  },
  {
    id: "coordinator",
    title: "Coordinator",
    width: "96px",
    isRight: true,
    priority: 3,
    cell: (row) => row.coordinator,
  },
  {
    id: "abort",
    title: "Action",
    width: "88px",
    isRight: true,
    cell: ({ id, state }) => state === "Ongoing" && <AbortTransaction which={{ id }} label="Abort…" onDone={reload} />,
  },
];

const isLong = (row: TransactionRow): boolean => row.startedMs !== null && serviceNow() - row.startedMs > 60_000;

export function TransactionsTab() {
  const { value, failure, reload } = useAnswer("api/transactions", {}, 5000);
  const { query } = useStore(address);
  const rows = (value?.transactions ?? [])
    .filter((row) => row.id.toLowerCase().includes((query.q ?? "").toLowerCase()))
    .sort((a, b) => (a.startedMs ?? Number.MAX_VALUE) - (b.startedMs ?? Number.MAX_VALUE));
  return (
    <>
      <input
        type="search"
        class="field filter"
        data-filter
        aria-label="Filter transactions"
        placeholder="Transactional id"
        value={query.q ?? ""}
        onInput={(event) => changeQuery({ q: event.currentTarget.value }, true)}
      />
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {value === undefined && failure === null && <Waiting lines={4} />}
      {rows.length > 0 && (
        <Table caption="Transactions" columns={columnsOf(reload)} rows={rows} keyOf={(row) => row.id} />
      )}
      {value?.errors.map((error) => (
        <FailureNotice key={error.message} failure={error} />
      ))}
      {value !== undefined && rows.length === 0 && value.transactions.length > 0 && (
        <Empty title="No transaction has this text in its id" />
      )}
      {value?.transactions.length === 0 && value.errors.length === 0 && (
        <Empty title="No transactions">Programs that write all or nothing appear here.</Empty>
      )}
    </>
  );
}
