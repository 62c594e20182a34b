// What the reader of a topic is told if it may expect the current rows of a table, and gets something else.
import { type Admin, describeTable, type TableDescription } from "@blumfeld/client";
import { readAsSetting } from "@blumfeld/core/model";
import type { ConnectorHost } from "../connector.ts";
import type { KafkaTableOptions } from "./kafka-options.ts";

/** For a reader that gets a row for each record. Null if the topic does not look like a table. */
export function recordsHint(topic: string, { definition, isCompacted, readsRecords }: TableDescription): string | null {
  if (definition === null)
    return isCompacted
      ? `The topic ${topic} is compacted, but is not known as a table, so old versions of its keys are read too. For the current rows, create a table with 'connector' = 'upsert-kafka'. \`${topic}$records\` reads the records without this warning.`
      : null;
  const hint = `The topic ${topic} is a keyed table, but is read as records, with the old versions of its rows. \`${topic}$rows\` has the current rows, and \`${topic}$records\` the history.`;
  return readsRecords
    ? `${hint} To let the name mean the rows: blum topic alter ${topic} --unset ${readAsSetting}`
    : hint;
}

/** For a reader that gets a row for each record, and none for a tombstone. */
export const tombstonesHint = (topic: string): string =>
  `The topic ${topic} has tombstones, but is not known as a table, so the rows of deleted keys are read too. For the current rows, create a table with 'connector' = 'upsert-kafka'. \`${topic}$records\` reads the records without this warning.`;

/** For a reader of the current rows. A topic that is compacted and has a retention too is meant to lose its old rows. */
export function rowsHint(topic: string, { definition, expires, isCompacted }: TableDescription): string | null {
  if (definition === null || isCompacted || !expires) return null;
  return `The topic ${topic} is not compacted, so retention deletes the rows that do not change. To keep them: blum topic alter ${topic} --set cleanup.policy=compact`;
}

/** Warns a job that reads only the values of a keyed table. It may be older than the definition. Does not reject. */
export async function warnOfHistory(
  admin: Admin,
  { key, topics }: KafkaTableOptions,
  host: ConnectorHost,
): Promise<void> {
  if (key !== null || host.isQuery === true) return;
  try {
    for (const topic of topics) {
      const description = await describeTable(admin, topic);
      if (description.definition !== null) host.warn?.(recordsHint(topic, description)!);
    }
  } catch (error) {
    host.logger.debug({ err: error }, "could not find out whether the job's topics are tables");
  }
}
