// The tab with the standbys and backups that report to this cluster: how far each is behind, and its notices.
import type { CopyRow } from "../../../contract/index.ts";
import { useAnswer } from "../../lib/answer.ts";
import { serviceNow } from "../../lib/api.ts";
import { count, many } from "../../lib/numbers.ts";
import { ago, duration } from "../../lib/time.ts";
import { FailureNotice, Mark, Notice, Waiting } from "../../parts/notice.tsx";
import { type Column, Table } from "../../parts/table.tsx";
import { sentence, Words } from "../../parts/words.tsx";

const columns: readonly Column<CopyRow["topics"][number]>[] = [
  { id: "name", title: "Topic", cell: ({ name }) => <span class="data">{name}</span> },
  {
    id: "behind",
    title: "Records behind",
    width: "144px",
    isRight: true,
    cell: ({ behindCount }) => count(behindCount),
  },
  {
    id: "state",
    title: "State",
    width: "200px",
    cell: ({ stoppedCount }) => (
      <>
        <Mark level={stoppedCount === 0 ? "ok" : "bad"} />{" "}
        {stoppedCount === 0 ? "follows" : `${many(stoppedCount, "partition")} stopped`}
      </>
    ),
  },
];

function stateText({ kind, lagRecords, lagSeconds, oldestMs, topicCount }: CopyRow): string {
  if (topicCount === 0) return "It copies no topic.";
  if (lagSeconds === null)
    return `The first copy of ${many(topicCount, "topic")} still lacks ${many(lagRecords, "record")}.`;
  const behind = `${many(lagRecords, "record")} and ${duration(Math.max(1, lagSeconds) * 1000)} behind`;
  const reach =
    kind === "backup" && oldestMs !== null ? ` Its oldest checkpoint is from ${ago(oldestMs, serviceNow())}.` : "";
  return `It copies ${many(topicCount, "topic")}, and is ${behind}.${reach}`;
}

function Copy({ copy }: { copy: CopyRow }) {
  const isWell = copy.isRunning && !copy.isLagging && copy.notices.length === 0;
  return (
    <section class="stack tight">
      <h2>{sentence(copy.title).replace(/\.$/, "")}</h2>
      {copy.kind !== "restore" && (
        <Notice level={copy.topicCount === 0 ? "info" : isWell ? "ok" : "warn"}>{stateText(copy)}</Notice>
      )}
      {copy.notices.map(({ kind, nextStep, text }) => (
        <Notice key={text} level={kind !== "doubtful" ? "bad" : "warn"}>
          <Words text={nextStep === "" ? text : `${text} Next step: ${nextStep}.`} />
        </Notice>
      ))}
      {copy.isRunning && copy.topics.length > 0 && (
        <Table caption={`Topics of ${copy.title}`} columns={columns} rows={copy.topics} keyOf={({ name }) => name} />
      )}
    </section>
  );
}

export function CopiesTab() {
  const { value, failure, reload } = useAnswer("api/copies", {}, 3000);
  const emptyText = value?.isHidden
    ? "Standbys and backups are shown to users who may read the topic `_standby`."
    : "No standby or backup reports to this cluster. `blum backup start FOLDER` starts a backup.";
  return (
    <>
      {failure !== null && <FailureNotice failure={failure} retry={reload} />}
      {value === undefined && failure === null && <Waiting lines={3} />}
      {value?.copies.length === 0 && (
        <p class="empty">
          <Words text={emptyText} />
        </p>
      )}
      {value?.copies.map((copy) => (
        <Copy key={copy.title} copy={copy} />
      ))}
    </>
  );
}
