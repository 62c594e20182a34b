// The text filter of the list of topics. It understands parts of names, and conditions such as `size>10GB`, `unused`, `behind` or `group:billing`. A topic has
// to meet all of them.
import type { TopicRow } from "../../../contract/index.ts";

type Test = (row: TopicRow) => boolean;

/** Whether the topic is one of the platform's own, which the list shows only on request. */
export const isFolded = (row: TopicRow): boolean => row.isInternal || row.owner !== null;

const units: Record<string, number> = {
  "": 1,
  b: 1,
  k: 1e3,
  kb: 1e3,
  m: 1e6,
  mb: 1e6,
  g: 1e9,
  gb: 1e9,
  t: 1e12,
  tb: 1e12,
};
const fields: Record<string, (row: TopicRow) => number | null> = {
  size: (row) => row.bytes,
  rate: (row) => row.rate,
  partitions: (row) => row.partitions,
  replicas: (row) => row.replicas,
  records: (row) => row.offsets,
  readers: (row) => row.readerCount,
};
const hasNote = (row: TopicRow, kind: TopicRow["notes"][number]["kind"]): boolean =>
  row.notes.some((note) => note.kind === kind);
const words: Record<string, Test> = {
  unused: (row) => hasNote(row, "unused"),
  behind: (row) => hasNote(row, "groupsBehind"),
  away: (row) => hasNote(row, "replicasAway") || hasNote(row, "offline"),
  compacted: (row) => row.isCompacted === true,
  internal: isFolded,
  empty: (row) => row.offsets === 0,
};

function testOf(part: string): Test {
  const word = words[part];
  if (word !== undefined) return word;
  const compared = /^([a-z]+)([<>])(\d+(?:\.\d+)?)([a-z]*)$/.exec(part);
  const field = fields[compared?.[1] ?? ""];
  const unit = units[compared?.[4] ?? ""];
  if (compared !== null && field !== undefined && unit !== undefined) {
    const bound = Number(compared[3]) * unit;
    return (row) => {
      const value = field(row);
      return value !== null && (compared[2] === ">" ? value > bound : value < bound);
    };
  }
  if (part.startsWith("group:")) {
    const group = part.slice(6);
    return (row) => row.readers?.some((reader) => reader.toLowerCase().includes(group)) ?? false;
  }
  return (row) => row.name.toLowerCase().includes(part);
}

export interface Filtered {
  readonly rows: readonly TopicRow[];
  /** How many internal topics match the filter, but are hidden because it does not ask for internal topics. */
  readonly internalHidden: number;
}

export function filterTopics(rows: readonly TopicRow[], text: string): Filtered {
  const parts = text.trim().toLowerCase().split(/\s+/).filter(Boolean);
  const tests = parts.map(testOf);
  const showsInternal = parts.some((part) => part === "internal" || part.startsWith("_"));
  let internalHidden = 0;
  const found = rows.filter((row) => {
    for (const test of tests) if (!test(row)) return false;
    if (!isFolded(row) || showsInternal || parts.includes(row.name.toLowerCase())) return true;
    internalHidden += 1;
    return false;
  });
  return { rows: found, internalHidden };
}
