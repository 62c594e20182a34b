// The tab with damaged replicas, their repairs, and each broker's last check.
import type { DamagePage, DamageRow } from "../../../contract/index.ts";
import { useAnswer } from "../../lib/answer.ts";
import { serviceNow } from "../../lib/api.ts";
import { count, many } from "../../lib/numbers.ts";
import { ago } from "../../lib/time.ts";
import { Command } from "../../parts/copy.tsx";
import { FailureNotice, Mark, Notice, Waiting } from "../../parts/notice.tsx";
import { type Column, Table } from "../../parts/table.tsx";
import { Words } from "../../parts/words.tsx";
import { FindingLine } from "../overview/finding-line.tsx";

const levels = { lost: "bad", waiting: "bad", repairing: "warn", "given-up": "warn", repaired: "ok" } as const;

const rangeColumns: readonly Column<DamageRow>[] = [
  { id: "partition", title: "Partition", cell: ({ partition }) => <span class="data">{partition}</span> },
  { id: "broker", title: "Broker", width: "80px", priority: 2, cell: ({ broker }) => broker },
  { id: "offsets", title: "Offsets", cell: ({ offsets }) => offsets },
  {
    id: "state",
    title: "State",
    width: "120px",
    cell: ({ state }) => (
      <>
        <Mark level={levels[state]} /> {state}
      </>
    ),
  },
  { id: "since", title: "Since", width: "120px", priority: 2, cell: ({ sinceMs }) => ago(sinceMs, serviceNow()) },
  {
    id: "detail",
    title: "Detail",
    width: "40%",
    priority: 3,
    cell: ({ detail }) => <span title={detail}>{detail}</span>,
  },
];

const brokerColumns: readonly Column<DamagePage["brokers"][number]>[] = [
  { id: "id", title: "Broker", width: "80px", cell: ({ id }) => id },
  {
    id: "pass",
    title: "Last full pass",
    cell: ({ checkedShare, lastPassMs }) => (
      <>
        {lastPassMs === null ? "none yet" : ago(lastPassMs, serviceNow())}
        {checkedShare !== null && ` · checking now, ${Math.floor(100 * checkedShare)} %`}
      </>
    ),
  },
  {
    id: "damage",
    title: "Known damage",
    cell: ({ damagedCount }) => (
      <>
        <Mark level={damagedCount === 0 ? "ok" : "bad"} /> {damagedCount === 0 ? "none" : many(damagedCount, "range")}
      </>
    ),
  },
];

function Damage({ brokers, findings, rangeCount, ranges, unchecked }: DamagePage) {
  return (
    <>
      {findings.length > 0 && (
        <ul class="findings card">
          {findings.map((finding) => (
            <FindingLine key={finding.text} finding={finding} />
          ))}
        </ul>
      )}
      {unchecked.map(({ id, reason }) => (
        <Notice key={id} level="info">
          <Words text={`Broker ${id} cannot tell: ${reason}`} />
        </Notice>
      ))}
      {brokers.length > 0 && (
        <Table caption="Checks by broker" columns={brokerColumns} rows={brokers} keyOf={({ id }) => String(id)} />
      )}
      {ranges.length > 0 && (
        <section class="stack tight">
          <h2>Damage and recent repairs</h2>
          <Table
            caption="Damaged and repaired offsets"
            columns={rangeColumns}
            rows={ranges}
            keyOf={(row) => JSON.stringify(row)}
          />
          {rangeCount > ranges.length && <p class="muted">and {count(rangeCount - ranges.length)} more</p>}
        </section>
      )}
      {brokers.length > 0 && <Command text="blum cluster scrub" />}
    </>
  );
}

export function DamageTab() {
  const { value, failure, reload } = useAnswer("api/damage", {}, 5000);
  return (
    <>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {value === undefined && failure === null && <Waiting lines={3} />}
      {value !== undefined && <Damage {...value} />}
    </>
  );
}
