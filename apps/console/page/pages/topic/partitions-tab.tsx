// The tab with the partitions of a topic: on which brokers they are, what they hold, and which are short of a replica.

import type { PartitionRow, TopicPage } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { bytes, count, many } from "../../lib/numbers.ts";
import { Diagnosis } from "../../parts/diagnosis.tsx";
import { Mark, Notice, PartState } from "../../parts/notice.tsx";
import { type Column, Table } from "../../parts/table.tsx";

export function PartitionsTab({ topic }: { topic: TopicPage }) {
  const rows = topic.partitions.value ?? [];
  const name = topic.row.name;
  const away = rows.filter((row) => row.inSync.length < row.replicas.length);
  const most = Math.max(1, ...rows.map((row) => (row.end ?? 0) - (row.first ?? 0)));
  const columns: Column<PartitionRow>[] = [
    {
      id: "partition",
      title: "Partition",
      width: "92px",
      cell: (row) => (
        <a class="opener" href={formatAddress(["topics", name], { p: String(row.partition) })}>
          {row.partition}
        </a>
      ),
    },
    {
      id: "state",
      title: "State",
      cell: (row) => {
        if (row.error !== null)
          return (
            <span title={row.error.message}>
              <Mark level="bad" /> {row.error.message}
            </span>
          );
        if (row.leader < 0)
          return (
            <>
              <Mark level="bad" /> no leader
            </>
          );
        const missing = row.replicas.filter((replica) => !row.inSync.includes(replica));
        if (row.adding.length > 0)
          return (
            <>
              <Mark level="info" /> moves to broker {row.adding.join(", ")}
            </>
          );
        if (missing.length > 0)
          return (
            <>
              <Mark level="warn" /> broker {missing.join(", ")} is not in sync
            </>
          );
        return (
          <>
            <Mark level="ok" /> in sync
          </>
        );
      },
    },
    {
      id: "leader",
      title: "Leader",
      width: "72px",
      isRight: true,
      priority: 2,
      cell: (row) => (row.leader < 0 ? "none" : row.leader),
    },
    { id: "replicas", title: "Replicas", width: "12%", priority: 3, cell: (row) => row.replicas.join(", ") },
    {
      id: "first",
      title: "First offset",
      width: "116px",
      isRight: true,
      priority: 3,
      cell: (row) => (row.first === null ? "" : count(row.first)),
    },
    {
      id: "end",
      title: "End offset",
      width: "116px",
      isRight: true,
      priority: 2,
      cell: (row) => (row.end === null ? "" : count(row.end)),
    },
    {
      id: "share",
      title: "Offsets kept",
      width: "22%",
      cell: (row) => {
        const kept = (row.end ?? 0) - (row.first ?? 0);
        return (
          <span class="bar-cell">
            <i style={{ width: `${(kept / most) * 100}%` }} />
            <span>{count(kept)}</span>
          </span>
        );
      },
    },
    {
      id: "size",
      title: "Size",
      width: "84px",
      isRight: true,
      cell: (row) => (row.bytes === null ? "" : bytes(row.bytes)),
    },
  ];
  return (
    <div class="stack">
      <PartState part={topic.partitions} />
      {away.length > 0 && (
        <Notice level="warn">
          {many(away.length, "partition has", "partitions have")} fewer replicas in sync than they should. Records are
          safe as long as one is left.
        </Notice>
      )}
      {rows.length > 1 && <Diagnosis path="api/topic-hot" name={name} label="Find hot partitions" />}
      {rows.length > 0 && (
        <Table caption="Partitions" columns={columns} rows={rows} keyOf={(row) => String(row.partition)} />
      )}
    </div>
  );
}
