// The list of Flink SQL's jobs.
import type { JobList, JobRow } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import type { Answer } from "../../lib/answer.ts";
import { timeZone } from "../../lib/preferences.ts";
import { useStore } from "../../lib/store.ts";
import { shortTime } from "../../lib/time.ts";
import type { Column } from "../../parts/table.tsx";
import { JobMark } from "./job-mark.tsx";
import { ListCard } from "./list-card.tsx";

const columns = (zone: string): readonly Column<JobRow>[] => [
  {
    id: "name",
    title: "Job",
    cell: (row) => (
      <a class="opener" href={formatAddress(["job"], { id: row.id })} title={row.name}>
        {row.title}
      </a>
    ),
  },
  { id: "state", title: "State", width: "140px", cell: (row) => <JobMark state={row.state} /> },
  {
    id: "started",
    title: "Started",
    width: "200px",
    priority: 2,
    cell: (row) => shortTime(row.startedMs, zone),
  },
];

export function Jobs({ answer }: { answer: Answer<JobList> }) {
  return (
    <ListCard title="Jobs" answer={answer} columns={columns(useStore(timeZone))}>
      An INSERT INTO a table or topic starts a job, which continues when this page is closed.
    </ListCard>
  );
}
