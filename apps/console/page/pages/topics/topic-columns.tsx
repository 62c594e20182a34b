// The columns of the list of topics.
import type { TopicNote, TopicRow } from "../../../contract/index.ts";
import { serviceNow } from "../../lib/api.ts";
import { bytes, count, many, rate } from "../../lib/numbers.ts";
import { toggleStar } from "../../lib/preferences.ts";
import { topicHref } from "../../lib/things.ts";
import { ago, duration } from "../../lib/time.ts";
import { Spark } from "../../parts/charts.tsx";
import { Mark } from "../../parts/notice.tsx";
import type { Column } from "../../parts/table.tsx";
import { UserLink } from "../../parts/topic-users.tsx";
import { estimateReason } from "./record-count.ts";

/** A grey bar that stands in a table's cell until the cell's figure was read. */
export const Wait = () => <span class="wait" />;

function noteText(note: TopicNote): { text: string; level: "warn" | "bad" | "info" } {
  switch (note.kind) {
    case "groupsBehind":
      return { text: `${many(note.count, "group")} behind`, level: "warn" };
    case "unused":
      return { text: "unused", level: "info" };
    case "deadLetters":
      return { text: many(note.count, "dead letter"), level: "warn" };
    case "replicasAway":
      return { text: `${many(note.count, "replica")} unavailable`, level: "warn" };
    case "offline":
      return { text: `${many(note.count, "partition")} offline`, level: "bad" };
  }
}

export const keptText = (row: TopicRow): string =>
  row.keptMs === null ? "" : row.keptMs < 0 ? "∞" : duration(row.keptMs);

export function topicColumns(
  stars: string,
  selected: ReadonlySet<string>,
  select: (name: string) => void,
): Column<TopicRow>[] {
  const starredNames = new Set(stars.split(","));
  return [
    {
      id: "select",
      title: "Select",
      isTitleHidden: true,
      width: "36px",
      priority: 2,
      cell: (row) => (
        <label class="check">
          <input
            type="checkbox"
            aria-label={`Select ${row.name}`}
            checked={selected.has(row.name)}
            onChange={() => select(row.name)}
          />
        </label>
      ),
    },
    {
      id: "star",
      title: "Keep on top",
      isTitleHidden: true,
      width: "30px",
      priority: 2,
      cell: (row) => (
        <button
          type="button"
          class="star"
          aria-pressed={starredNames.has(row.name)}
          aria-label={`Keep ${row.name} on top`}
          onClick={() => toggleStar(row.name)}
        >
          {starredNames.has(row.name) ? "★" : "☆"}
        </button>
      ),
    },
    {
      id: "name",
      title: "Name",
      isSorted: true,
      cell: (row) => (
        <>
          <a class="opener" href={topicHref(row.name)} title={row.name.length > 30 ? row.name : undefined}>
            {row.name}
          </a>
          {row.isCompacted && <span class="muted"> compacted</span>}
        </>
      ),
    },
    {
      id: "partitions",
      title: "Partitions",
      width: "80px",
      isRight: true,
      isSorted: true,
      priority: 3,
      cell: (row) => count(row.partitions),
    },
    {
      id: "records",
      title: "Records",
      width: "112px",
      isRight: true,
      isSorted: true,
      priority: 2,
      cell: (row) => <RecordCount row={row} />,
    },
    {
      id: "rate",
      title: "Records/s",
      width: "124px",
      isRight: true,
      isSorted: true,
      priority: 2,
      cell: (row) =>
        row.rate === null ? (
          <Wait />
        ) : (
          <span class="with-spark">
            {rate(row.rate)} <Spark values={row.rates?.length === 0 ? [0, 0] : row.rates} width={44} />
          </span>
        ),
    },
    {
      id: "size",
      title: "Size",
      width: "76px",
      isRight: true,
      isSorted: true,
      cell: (row) => (row.bytes === null ? <Wait /> : bytes(row.bytes)),
    },
    { id: "kept", title: "Kept", width: "52px", isRight: true, priority: 3, cell: keptText },
    {
      id: "last",
      title: "Last written",
      width: "100px",
      isSorted: true,
      priority: 3,
      cell: (row) =>
        row.lastWrittenMs === null ? (
          row.offsets === 0 ? (
            <span class="muted">never</span>
          ) : (
            ""
          )
        ) : (
          ago(row.lastWrittenMs, serviceNow())
        ),
    },
    {
      id: "readers",
      title: "Used by",
      width: "16%",
      isSorted: true,
      priority: 3,
      cell: (row) => <Users row={row} />,
    },
    {
      id: "note",
      title: "Note",
      width: "148px",
      priority: 2,
      cell: (row) => {
        const first = row.notes[0];
        if (first === undefined) return null;
        const { text, level } = noteText(first);
        return (
          <span title={row.notes.map((note) => noteText(note).text).join(", ")} class={level === "info" ? "muted" : ""}>
            {level !== "info" && <Mark level={level} />} {text}
          </span>
        );
      },
    },
  ];
}

function RecordCount({ row }: { row: TopicRow }) {
  if (row.offsets === null) return <Wait />;
  const reason = estimateReason(row);
  if (reason === null) return <span title="Counted by offsets">{count(row.offsets)}</span>;
  return <span title={`An upper bound: ${reason}`}>≤ {count(row.offsets)}</span>;
}

function Users({ row }: { row: TopicRow }) {
  if (row.users === null) return <Wait />;
  const [first] = row.users;
  if (first === undefined) return <span class="muted">{row.userCount === null ? "not known" : "read by nobody"}</span>;
  const more = (row.userCount ?? 1) - 1;
  return (
    <>
      {first.use === "writes" && <span class="muted">from </span>}
      <UserLink user={first} />
      {more > 0 && <span class="muted"> +{more}</span>}
    </>
  );
}
