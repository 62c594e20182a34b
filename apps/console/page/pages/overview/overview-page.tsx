// The overview, which is the first page: problems that need attention, what has changed, which groups are behind, and how much is written and read.
import type { Overview } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { useAnswer } from "../../lib/answer.ts";
import { serviceNow } from "../../lib/api.ts";
import { bytes, count, many, rate } from "../../lib/numbers.ts";
import { groupHref } from "../../lib/things.ts";
import { ago, duration } from "../../lib/time.ts";
import { LineChart, Spark } from "../../parts/charts.tsx";
import { FailureNotice, Mark, PartState, Waiting } from "../../parts/notice.tsx";
import { ChangesCard } from "../changes/changes-card.tsx";
import { FindingLine } from "./finding-line.tsx";
import { FirstSteps } from "./first-steps.tsx";

const isPartial = ({ brokers, furthest, needs, partitions }: Overview): boolean =>
  brokers === null ||
  partitions === null ||
  [furthest, needs].some(({ atMs, error }) => atMs === 0 && error?.code === "READING");

export function OverviewPage() {
  const { value, failure, reload } = useAnswer("api/overview", {}, 5000, isPartial);
  return (
    <>
      <h1 class="hidden-text">Overview</h1>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {value === undefined && failure === null && <Waiting lines={8} />}
      {value !== undefined && (
        <div class="overview">
          <div class="stack">
            {value.firstSteps !== null && <FirstSteps steps={value.firstSteps} />}
            <Needs overview={value} />
            <Rates overview={value} />
            <p class="muted">{factsOf(value)}</p>
          </div>
          <div class="stack">
            <Furthest overview={value} />
            <ChangesCard />
          </div>
        </div>
      )}
    </>
  );
}

function Needs({ overview }: { overview: Overview }) {
  const { needs, fine } = overview;
  const found = needs.value ?? [];
  // Groups that are behind are known before the checks have run, so there may already be findings while the checks still run.
  const isLooking = found.length === 0 && needs.atMs === 0;
  return (
    <section class="card needs">
      <header>
        <h2 class="title">
          {isLooking
            ? "Looking …"
            : found.length === 0
              ? "Nothing needs attention"
              : `${many(found.length, "problem needs", "problems need")} attention`}
        </h2>
        {needs.atMs > 0 && <span class="muted small push">{ago(needs.atMs, serviceNow())}</span>}
      </header>
      {(found.length === 0 || needs.atMs > 0) && <PartState part={needs} />}
      <ul class="findings">
        {found.map((finding) => (
          <FindingLine key={`${finding.check} ${finding.text}`} finding={finding} />
        ))}
        {fine > 0 && (
          <li>
            <Mark level="ok" />
            <span class="grow muted">
              {many(
                fine,
                found.length === 0 ? "check is" : "other check is",
                found.length === 0 ? "checks are" : "other checks are",
              )}{" "}
              fine
            </span>
            <a href={formatAddress(["checks"])}>Show</a>
          </li>
        )}
      </ul>
    </section>
  );
}

function Rates({ overview }: { overview: Overview }) {
  const { atMs, written, read } = overview.rates;
  const last = (values: readonly (number | null)[]): string => rate(values.findLast((value) => value !== null) ?? 0);
  return (
    <section class="card">
      <header>
        <h2>Records a second, last hour</h2>
      </header>
      <LineChart
        summary={`${last(written)} records a second are written now, ${last(read)} are read.`}
        atMs={atMs}
        series={[
          { name: "in", values: written },
          { name: "out", values: read },
        ]}
        unit="records/s"
        height={140}
        format={rate}
      />
    </section>
  );
}

function Furthest({ overview }: { overview: Overview }) {
  const { furthest, keepingUp } = overview;
  const rows = (furthest.value ?? []).filter((row) => (row.behind ?? 0) > 0);
  const keeping = keepingUp ?? 0;
  const words =
    rows.length > 0
      ? keeping > 0
        ? `${count(keeping)} more keep up.`
        : ""
      : keeping === 0
        ? "No group reads here yet."
        : keeping === 1
          ? "The only group keeps up."
          : `All ${count(keeping)} groups keep up.`;
  return (
    <section class="card">
      <header>
        <h2>Furthest behind</h2>
        <a href={formatAddress(["groups"])}>All groups</a>
      </header>
      <PartState part={furthest} />
      <ul class="lines">
        {rows.length > 0 && (
          <li class="small muted" aria-hidden="true">
            <span class="right figure push">records</span>
            <span class="right figure short">time</span>
          </li>
        )}
        {rows.map((row) => (
          <li key={row.id}>
            <a class="cut grow" href={groupHref(row.id)} title={row.id}>
              {row.id}
            </a>
            <Spark values={row.trend} />
            <span class="right figure">{count(row.behind ?? 0)}</span>
            <span class="right figure short">{row.behindMs === null ? "" : duration(row.behindMs)}</span>
          </li>
        ))}
      </ul>
      {furthest.value !== null && words !== "" && <p class="muted">{words}</p>}
    </section>
  );
}

function factsOf({ brokers, bytes: size, partitions, partitionsInSync }: Overview): string {
  const inSync =
    partitions !== null &&
    (partitions === partitionsInSync
      ? `${many(partitions, "partition")} in sync`
      : `${count(partitionsInSync ?? 0)} of ${many(partitions, "partition")} in sync`);
  return [brokers !== null && many(brokers, "broker"), size !== null && bytes(size), inSync]
    .filter(Boolean)
    .join(" · ");
}
