// The page with all connectors. Those that have failed come first.
import type { ConnectorRow, ConnectorState } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { useHeldOrder } from "../../lib/held-order.ts";
import { connectorList, useList } from "../../lib/lists.ts";
import { address, changeQuery } from "../../lib/navigation.ts";
import { count, listed, rate } from "../../lib/numbers.ts";
import { useStore } from "../../lib/store.ts";
import { Empty, FailureNotice, type Level, Mark, Waiting } from "../../parts/notice.tsx";
import { OrderNote } from "../../parts/order-note.tsx";
import { type Column, Table } from "../../parts/table.tsx";
import { NewConnector } from "./new-connector.tsx";

const states: Record<ConnectorState, [Level, string]> = {
  FAILED: ["bad", "failed"],
  UNASSIGNED: ["warn", "waits for a worker"],
  RESTARTING: ["warn", "restarting"],
  PAUSED: ["info", "paused"],
  STOPPED: ["info", "stopped"],
  RUNNING: ["ok", "running"],
};

interface StateMarkProps {
  state: ConnectorState;
  failedTasks?: number;
  notice?: ConnectorRow["notice"];
}

function shownState({ state, failedTasks = 0, notice = null }: StateMarkProps): [Level, string] {
  if (state !== "RUNNING") return states[state];
  if (failedTasks > 0) return ["bad", "a task has failed"];
  return notice === null ? states[state] : [notice.level === "problem" ? "bad" : "warn", notice.label];
}

export function StateMark(props: StateMarkProps) {
  const [level, words] = shownState(props);
  return (
    <>
      <Mark level={level} /> {words}
    </>
  );
}

const columns: readonly Column<ConnectorRow>[] = [
  {
    id: "name",
    title: "Connector",
    width: "20%",
    cell: (row) => (
      <a class="opener" href={formatAddress(["connector"], { name: row.name })} title={row.name}>
        {row.name}
      </a>
    ),
  },
  {
    id: "state",
    title: "State",
    width: "160px",
    cell: (row) => <StateMark state={row.state} failedTasks={row.failedTasks} notice={row.notice} />,
  },
  { id: "type", title: "Kind", width: "72px", priority: 3, cell: (row) => row.type },
  { id: "tasks", title: "Tasks", width: "64px", isRight: true, priority: 2, cell: (row) => row.tasks },
  {
    id: "rate",
    title: "Records/s",
    width: "92px",
    isRight: true,
    priority: 3,
    cell: (row) => (row.rate === null ? "" : rate(row.rate)),
  },
  {
    id: "behind",
    title: "Behind",
    width: "92px",
    isRight: true,
    priority: 2,
    cell: (row) => (row.behind === null ? "" : count(row.behind)),
  },
  { id: "topics", title: "Topics", width: "14%", priority: 3, cell: (row) => listed(row.topics, 2) },
  {
    id: "error",
    title: "Last error",
    priority: 2,
    cell: (row) => {
      const text = row.error ?? row.notice?.text;
      return text !== undefined && <span title={text}>{text}</span>;
    },
  },
];

const noRows: readonly ConnectorRow[] = [];

export function ConnectorsPage() {
  const list = useList(connectorList);
  const { query } = useStore(address);
  const isBad = (row: ConnectorRow): number =>
    Number(row.state === "FAILED" || row.failedTasks > 0 || row.notice !== null);
  const order = useHeldOrder(
    list.rows ?? noRows,
    { nameOf: (row) => row.name, figureOf: isBad, isDown: true },
    { by: "", isLive: true, isFilling: list.isFilling },
  );
  const rows = order.rows.filter((row) => row.name.toLowerCase().includes((query.q ?? "").toLowerCase()));
  const create = (): void => openDialog((close) => <NewConnector onClose={close} />);
  return (
    <>
      <header class="page-head">
        <h1>Connectors</h1>
        <span class="facts">{list.rows !== undefined && `${count(rows.length)} shown`}</span>
        <span class="actions">
          <button type="button" class="button main" onClick={create}>
            New connector…
          </button>
        </span>
      </header>
      <div class="toolbar">
        <input
          type="search"
          class="field filter"
          data-filter
          aria-label="Filter connectors"
          placeholder="Name"
          value={query.q ?? ""}
          onInput={(event) => changeQuery({ q: event.currentTarget.value }, true)}
        />
        <OrderNote order={order} />
      </div>
      {list.failure !== null && <FailureNotice failure={list.failure} retry={() => void connectorList.refresh()} />}
      {list.rows === undefined && list.failure === null && <Waiting lines={6} />}
      {rows.length > 0 && <Table caption="Connectors" columns={columns} rows={rows} keyOf={(row) => row.name} />}
      {list.rows !== undefined && rows.length === 0 && (
        <Empty title={query.q ? "No connector fits the filter" : "No connectors yet"}>
          {!query.q &&
            "A connector copies data between Kafka and another system, such as a database or a search index."}
        </Empty>
      )}
    </>
  );
}
