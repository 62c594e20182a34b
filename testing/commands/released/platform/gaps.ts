// Loses records before anybody reads them, and describes the notices that this raises.
import type { Notice } from "@blumfeld/service/notices";
import type { Site } from "./site.ts";

/** Call this while no reader of the topic runs. */
export async function loseRecord(site: Site, topic: string): Promise<void> {
  const { offset } = await site.producer.send({ topic, value: '{"note":"lost"}' });
  await site.admin.deleteRecords([{ topic, partition: 0, beforeOffset: offset + 1 }]);
  await site.producer.send({ topic, value: '{"note":"kept"}' });
}

export const noticeLine = ({ kind, sinceMs, subject, text }: Notice): string =>
  `notice ${subject} ${kind} ${sinceMs} ${text}`;

/** The stored notices in the status of the standbys or backups. Those without a time describe only the present. */
export async function copyNotices(site: Site, kind: "standby" | "backup", bootstrap: string): Promise<string[]> {
  const copies = await site.blumJson<{ notices: Notice[] }[]>(kind, "status", "-b", bootstrap);
  return copies.flatMap(({ notices }) => notices.filter(({ sinceMs }) => sinceMs !== null).map(noticeLine));
}
