// Makes the request for a topic's records from the address of the page that shows them.
import type { Decoding, From } from "../../contract/index.ts";
import { readFilter } from "./filter-text.ts";
import type { Query } from "./reader.ts";

export interface ViewQuery {
  readonly query: Query;
  readonly position: string | undefined;
  /** What is wrong with the partitions in the address; null if nothing is. */
  readonly error: string | null;
}

/** Reads a list of partitions such as `7` or `0-3,7`. Null if the text is no such list. */
export function readPartitions(text: string): number[] | null {
  const all = new Set<number>();
  for (const part of text.split(",").map((one) => one.trim())) {
    const span = /^(\d{1,6})(?:-(\d{1,6}))?$/.exec(part);
    if (span === null) return null;
    const first = Number(span[1]);
    const last = Number(span[2] ?? span[1]);
    if (last < first || last - first > 10_000) return null;
    for (let partition = first; partition <= last; partition++) all.add(partition);
  }
  return [...all].sort((a, b) => a - b);
}

export function readFrom(text: string | undefined): From | undefined {
  if (text === undefined || text === "" || text === "newest") return undefined;
  if (text === "oldest") return "oldest";
  const timeMs = /^\d+$/.test(text) ? Number(text) : Date.parse(text);
  return Number.isNaN(timeMs) ? undefined : { timeMs };
}

export function viewQuery(topic: string, address: Readonly<Record<string, string>>): ViewQuery {
  const partitions = address.p ? readPartitions(address.p) : undefined;
  const offset = /^\d+$/.test(address.offset ?? "") ? Number(address.offset) : null;
  const from = offset !== null ? { offset } : readFrom(address.from);
  // If the address names no place to begin, the list begins with the newest record and goes back. Otherwise, the address also says in which direction to read.
  const back = from === undefined && address.at === undefined ? true : address.back !== undefined;
  const key = address.kd as Decoding | undefined;
  const value = address.vd as Decoding | undefined;
  return {
    query: {
      topics: [topic],
      topicId: address.id || undefined,
      partitions: partitions ?? undefined,
      from,
      back,
      filter: readFilter(address.q ?? "", address.as),
      decode: key || value ? { [topic]: { key, value } } : undefined,
      withMarks: address.marks !== undefined || undefined,
    },
    position: address.at || undefined,
    error: partitions === null ? `"${address.p}" names no partitions: write 7, or 0-3,7` : null,
  };
}
