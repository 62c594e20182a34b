// Carries a record's time through a repartition topic that would refuse it as a timestamp. Otherwise the record would
// be counted in the wrong window.
import type { MessageHeaders } from "@blumfeld/client";
import type { Headers } from "../operators/index.ts";

/** Headers are passed on to later topics, so the name says for which topic this one counts. */
const headerName = (topic: string): string => `blumfeld.timestamp.${topic}`;

export const carriedTimeHeader = (topic: string, time: number) => ({
  key: headerName(topic),
  value: Buffer.from(String(time)),
});

/** Returns the function that gives the time of this topic's records. */
export function carriedTimeReader(topic: string) {
  const name = headerName(topic);
  return (record: MessageHeaders & { readonly headers: Headers; readonly timestamp: number }): number => {
    // Few records have the header, and looking for it costs less than decoding all.
    const last = record.header(name) === undefined ? undefined : record.headers.at(-1);
    return last?.key === name ? Number(String(last.value)) : record.timestamp;
  };
}
