// The rows of a list of records, and how the lines of the service's answers become rows.
import type { GapLine, RecordRow, RecordsLine } from "../../contract/index.ts";

export type Row =
  | { readonly kind: "record"; readonly id: string; readonly record: RecordRow }
  | { readonly kind: "gap"; readonly id: string; readonly gap: GapLine }
  /** Offsets that the page has skipped while it followed the topic, because records arrived faster than it could draw them. */
  | { readonly kind: "passed"; readonly id: string; readonly offsets: number; readonly fromMs: number };

export const placeOf = ({ partition, offset }: { partition: number; offset: number }): string =>
  `${partition}@${offset}`;

export function readPlace(text: string | undefined): { partition: number; offset: number } | null {
  const parts = /^(\d+)@(\d+)$/.exec(text ?? "");
  return parts === null ? null : { partition: Number(parts[1]), offset: Number(parts[2]) };
}

export function rowsOfLines(lines: readonly RecordsLine[]): Row[] {
  return lines.flatMap((line): Row[] => {
    if (line.kind === "record") {
      const { record } = line;
      return [{ kind: "record", id: `${record.topic} ${placeOf(record)}`, record }];
    }
    if (line.kind === "gap")
      return [{ kind: "gap", id: `gap ${line.topic} ${line.partition} ${line.from}`, gap: line }];
    return [];
  });
}

/** Sorts the rows of a search by time, the newest first if `back` is set. A search finds records batch by batch, and so not in this order. */
export function inOrderOfTime(rows: readonly Row[], back: boolean): Row[] {
  const sign = back ? -1 : 1;
  return rows
    .filter((row) => row.kind === "record")
    .sort((a, b) => sign * (a.record.timeMs - b.record.timeMs || a.record.offset - b.record.offset));
}
