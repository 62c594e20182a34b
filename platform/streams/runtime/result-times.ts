// Keeps the timestamps of a task's results within what their topics accept. An aggregate has the latest time of its
// inputs. So after a fast clock is corrected, the brokers would refuse each update until that time has come.
import { originalTimestampHeader } from "@blumfeld/client";
import type { TimestampLimits } from "@blumfeld/core/model";
import { carriedTimeHeader } from "../task/carried-time.ts";
import type { TaskRecord } from "./task-record.ts";

export interface ResultTimes {
  readonly limits: TimestampLimits;
  readonly repartitionTopics: ReadonlySet<string>;
  /** Whether the program's handler decides about the records that its output topics refuse. */
  readonly hasHandler: boolean;
}

/** Gives the present time to each record whose topic would refuse its own. */
export async function withAcceptedTimes(records: readonly TaskRecord[], times: ResultTimes): Promise<TaskRecord[]> {
  const accepted: TaskRecord[] = [];
  for (const record of records) accepted.push(await withAcceptedTime(record, times));
  return accepted;
}

async function withAcceptedTime(record: TaskRecord, times: ResultTimes): Promise<TaskRecord> {
  const { changelog, timestamp, topic } = record;
  const isOutput = changelog === null && !times.repartitionTopics.has(topic);
  if (timestamp === undefined || (isOutput && times.hasHandler)) return record;
  const time = await times.limits.accepted(topic, timestamp);
  if (time === timestamp) return record;
  if (isOutput) return record.withTime(time, [{ key: originalTimestampHeader, value: Buffer.from(String(timestamp)) }]);
  // A store may restore the headers of its changelog, so none is added there.
  return record.withTime(time, changelog === null ? [carriedTimeHeader(topic, timestamp)] : []);
}
