// The tab with the brokers and their disks, and when each disk will be full.
import type { BrokerRow, DiskRow } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { useAnswer } from "../../lib/answer.ts";
import { serviceNow } from "../../lib/api.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { bytes, count, many } from "../../lib/numbers.ts";
import { duration } from "../../lib/time.ts";
import { Button } from "../../parts/button.tsx";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { Meter } from "../../parts/charts.tsx";
import { FailureNotice, Mark, PartState, Waiting } from "../../parts/notice.tsx";
import { type Column, Table } from "../../parts/table.tsx";

const number = (value: number | null): string => (value === null ? "" : count(value));

const columns: readonly Column<BrokerRow>[] = [
  {
    id: "id",
    title: "Broker",
    width: "76px",
    cell: (row) => (
      <a class="opener" href={formatAddress(["cluster", "settings"], { broker: String(row.id) })}>
        {row.id}
      </a>
    ),
  },
  {
    id: "state",
    title: "State",
    cell: (row) =>
      row.error !== null ? (
        <span title={row.error.message}>
          <Mark level="bad" /> {row.error.message}
        </span>
      ) : row.isFenced ? (
        <>
          <Mark level="warn" /> fenced
        </>
      ) : (
        <>
          <Mark level="ok" /> up{row.isController && ", controller"}
        </>
      ),
  },
  { id: "host", title: "Address", width: "24%", priority: 2, cell: (row) => `${row.host}:${row.port}` },
  { id: "rack", title: "Rack", width: "88px", priority: 3, cell: (row) => row.rack },
  { id: "leads", title: "Leads", width: "80px", isRight: true, priority: 2, cell: (row) => number(row.leads) },
  { id: "replicas", title: "Replicas", width: "80px", isRight: true, priority: 3, cell: (row) => number(row.replicas) },
  { id: "behind", title: "Not in sync", width: "92px", isRight: true, priority: 3, cell: (row) => number(row.behind) },
  {
    id: "bytes",
    title: "Data",
    width: "88px",
    isRight: true,
    cell: (row) => (row.bytes === null ? "" : bytes(row.bytes)),
  },
];

export function BrokersTab() {
  const { value: page, failure, reload } = useAnswer("api/brokers", {}, 5000);
  const elect = (): void =>
    openDialog((close) => (
      <ChangeSheet
        title="Let the preferred replicas lead"
        change={{ kind: "leaders.elect", partitions: null, election: "preferred" }}
        verb="Elect"
        onClose={close}
        onDone={reload}
      />
    ));
  return (
    <>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {page === undefined && failure === null && <Waiting lines={4} />}
      {page !== undefined && (
        <>
          <PartState part={page.brokers} />
          <Brokers rows={page.brokers.value ?? []} />
          <div>
            <Button permission={page.canChange} onClick={elect}>
              Elect preferred leaders…
            </Button>
          </div>
          <h2>Disks</h2>
          <PartState part={page.disks} />
          <ul class="disks">
            {(page.disks.value ?? []).map((disk) => (
              <Disk key={`${disk.broker} ${disk.path}`} disk={disk} />
            ))}
          </ul>
        </>
      )}
    </>
  );
}

/** If a host has several brokers, each host gets a line above its brokers, since they fail together. */
function Brokers({ rows }: { rows: readonly BrokerRow[] }) {
  const hosts = [...new Set(rows.map(({ host }) => host))];
  const lines: readonly (BrokerRow & { readonly heading?: string })[] =
    hosts.length === rows.length
      ? rows
      : hosts.flatMap((host) => {
          const own = rows.filter((row) => row.host === host);
          return [{ ...own[0]!, heading: `Host ${host} · ${many(own.length, "broker")}` }, ...own];
        });
  return (
    <Table<(typeof lines)[number]>
      caption="Brokers"
      columns={columns}
      rows={lines}
      keyOf={(row) => row.heading ?? String(row.id)}
      remark={(row) => row.heading}
    />
  );
}

function Disk({ disk }: { disk: DiskRow }) {
  const { totalBytes, freeBytes, usedBytes, fullAtMs, error } = disk;
  const share = totalBytes === null || freeBytes === null ? null : 1 - freeBytes / totalBytes;
  const level = share === null || share < 0.8 ? "" : share < 0.9 ? "warn" : "bad";
  return (
    <li class="card">
      <div class="row">
        <strong>Broker {disk.broker}</strong>
        <span class="muted data cut grow" title={disk.path}>
          {disk.path}
        </span>
      </div>
      {error !== null && <p class="bad">{error.message}</p>}
      {share !== null && <Meter share={share} level={level} label={`Disk of broker ${disk.broker}, used`} />}
      <p class="muted small">
        {bytes(usedBytes)} of Kafka's data
        {freeBytes !== null && `, ${bytes(freeBytes)} free`}
        {fullAtMs !== null && (
          <span class={level === "" ? "" : level}>{`, full in about ${duration(fullAtMs - serviceNow())}`}</span>
        )}
      </p>
    </li>
  );
}
