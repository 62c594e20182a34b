// Carries a record's time through a repartition topic that would refuse it as a timestamp. Otherwise the record would
// be counted in the wrong window.
import type { Headers } from "../operators/index.ts";

/** Headers are passed on to later topics, so the name says for which topic this one counts. */
const headerName = (topic: string): string => `blumfeld.timestamp.${topic}`;

export const carriedTimeHeader = (topic: string, time: number) => ({
  key: headerName(topic),
  value: Buffer.from(String(time)),
});

export function carriedTimeOf(record: { topic: string; headers: Headers; timestamp: number }): number {
  const last = record.headers.at(-1);
  return last !== undefined && last.key === headerName(record.topic) ? Number(String(last.value)) : record.timestamp;
}
