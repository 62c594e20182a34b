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
    return notice === undefined ? [] : passingNotices(`task-${task}`, notice.text, notice.sinceMs);
  });
  const stored = worker.notices.of(connector);
  // A task may repeat a stored notice in its report, for tools that show only the status's trace.
  const texts = new Set(stored.map(({ text }) => text));
  return [...stored, ...passing.filter(({ text }) => !texts.has(text))];
}

/** Adds the command that reads a table again, if the notice is about a gap in the topic of one of these connectors. */
export function withRepair(
  notice: ShownNotice,
  connectors: readonly Pick<ConnectorEntry, "name" | "config">[],
  topicsOf: (connector: string) => readonly string[],
): ShownNotice {
  const topic = topicOfGap(notice.subject);
  if (topic === null || notice.repair !== undefined) return notice;
  const source = connectors.find(
    ({ config, name }) =>
      /^io\.debezium\.connector\.(?!jdbc)|Cdc$/.test(config["connector.class"] ?? "") &&
      topic.startsWith(`${config["topic.prefix"]}.`) &&
      topicsOf(name).includes(topic),
  );
  if (source === undefined) return notice;
  const table = topic.slice(source.config["topic.prefix"]!.length + 1);
  return { ...notice, repair: `blum resync ${shellWord(source.name)} ${shellWord(table)}` };
}

/** Every worker reports all connectors, because a stopped one runs on no worker and still has its notices. */
export function declareNoticeMetrics(meter: Meter, worker: Worker): void {
  meter.collect(async (reading) => {
    const notices = reading.gauge("blumfeld_connect_notices", "Notices of a connector, by kind: missing or doubtful.");
    for (const connector of worker.config.connectors.keys())
      for (const [kind, count] of countsByKind(noticesOf(worker, connector))) notices(count, { connector, kind });
  });
}
