// The notices of connectors in the REST API and the metrics. Apache Kafka's worker has neither.
import { type Meter, shellWord } from "@blumfeld/core/base";
import { countsByKind, passingNotices, type ShownNotice, topicOfGap } from "@blumfeld/service/notices";
import type { ConnectorEntry } from "../herder/cluster-config.ts";
import { taskItem } from "../herder/work.ts";
import type { Worker } from "../service/worker.ts";

/** The stored notices of a connector, and what these of its tasks report at the moment. Default: all its tasks. */
export function noticesOf(worker: Worker, connector: string, tasks?: readonly number[]): ShownNotice[] {
  const all = worker.config.connectors.get(connector)?.taskConfigs.map((_, task) => task) ?? [];
  const passing = (tasks ?? all).flatMap((task) => {
    const notice = worker.statuses.of(taskItem({ connector, task }))?.notice;
    if (notice === undefined) return [];
    const { sinceMs, tablesByLine = [], text } = notice;
    const lines = text.split("\n");
    const ofShown = tablesByLine.filter((_, at) => lines[at]?.trim() !== "");
    return passingNotices(`task-${task}`, text, sinceMs).map((shown, at): ShownNotice => {
      const tables = ofShown[at] ?? [];
      return tables.length === 0 ? shown : { ...shown, tables };
    });
  });
  const stored = worker.notices.of(connector);
  // A task may repeat a stored notice in its report, for tools that show only the status's trace.
  const texts = new Set(stored.map(({ text }) => text));
  return [...stored, ...passing.filter(({ text }) => !texts.has(text))];
}

type Source = Pick<ConnectorEntry, "name" | "config">;
type TopicsOf = (connector: string) => readonly string[];

const isCapture = ({ config }: Source): boolean =>
  /^io\.debezium\.connector\.(?!jdbc)|Cdc$/.test(config["connector.class"] ?? "");

/** The table that a topic is named after. Undefined if the topic lacks the connector's prefix. */
function tableIn(topic: string, { config }: Source): string | undefined {
  const prefix = `${config["topic.prefix"]}.`;
  return topic.startsWith(prefix) ? topic.slice(prefix.length) : undefined;
}

function sourceOf(topic: string, connectors: readonly Source[], topicsOf: TopicsOf): Source | undefined {
  const captures = connectors.filter(isCapture);
  const writer = captures.find(({ name }) => topicsOf(name).includes(topic));
  if (writer !== undefined) return writer;
  // A worker may not track the topics of its connectors.
  const named = captures.filter((one) => topicsOf(one.name).length === 0 && tableIn(topic, one) !== undefined);
  return named.length === 1 ? named[0] : undefined;
}

/** Adds the command that reads a table again, if the notice is about the topic of one of these connectors. */
export function withRepair(
  { resync, ...notice }: ShownNotice,
  connectors: readonly Source[],
  topicsOf: TopicsOf,
): ShownNotice {
  const topic = resync?.topic ?? topicOfGap(notice.subject);
  const source = topic === null ? undefined : sourceOf(topic, connectors, topicsOf);
  if (topic === null || source === undefined) return notice;
  const table = resync?.table ?? tableIn(topic, source);
  if (table === undefined) return notice;
  const repair = `blum resync ${shellWord(source.name)} ${shellWord(table)}`;
  return { ...notice, table: notice.table ?? table, repair };
}

/** Every worker reports all connectors, because a stopped one runs on no worker and still has its notices. */
export function declareNoticeMetrics(meter: Meter, worker: Worker): void {
  meter.collect(async (reading) => {
    const notices = reading.gauge(
      "blumfeld_connect_notices",
      "Notices of a connector, by kind: missing, repeated or doubtful.",
    );
    for (const connector of worker.config.connectors.keys())
      for (const [kind, count] of countsByKind(noticesOf(worker, connector))) notices(count, { connector, kind });
  });
}
