// Reads what has changed from one snapshot to another: first the rows that are gone, then the new ones. The order is
// always the same, so a reader can resume at a position.

import { readAhead } from "@blumfeld/core/base";
import { readRows } from "../files/file-reader.ts";
import { preloadedBytesOf, sourceFor } from "../files/files-ahead.ts";
import type { Row, Schema, Store, StructType } from "../format/index.ts";
import type { LiveFile } from "../table/live-files.ts";
import type { SnapshotRows } from "./snapshot-rows.ts";

/** Everything before the row with this number in this step has been read. A step is one pass over one data file. */
export interface ChangePosition {
  readonly step: number;
  readonly row: number;
}

export interface ChangedRows {
  readonly isRemoval: boolean;
  readonly type: StructType;
  readonly rows: readonly Row[];
  /** The position after these rows. */
  readonly end: ChangePosition;
}

export interface ChangeRequest {
  readonly store: Store;
  readonly before: SnapshotRows;
  readonly after: SnapshotRows;
  readonly start: ChangePosition;
  /** Chooses the columns that are read. */
  typeOf(schema: Schema): StructType;
}

const partRowsMax = 1000;

const inCommitOrder = (one: LiveFile, other: LiveFile): number =>
  one.sequence - other.sequence || (one.file_path < other.file_path ? -1 : 1);

/**
 * The data files in which the snapshot `having` may have rows that the snapshot `lacking` has not: those that `lacking`
 * does not list, and those for which it has further delete files.
 */
function candidates(having: SnapshotRows, lacking: SnapshotRows): LiveFile[] {
  const mayDiffer = (file: LiveFile): boolean => {
    const fileInLacking = lacking.files.get(file.file_path);
    if (fileInLacking === undefined) return true;
    const deletesInHaving = new Set(having.deletesOf(file).map(({ file_path }) => file_path));
    return lacking.deletesOf(fileInLacking).some(({ file_path }) => !deletesInHaving.has(file_path));
  };
  return [...having.files.values()].filter(mayDiffer).sort(inCommitOrder);
}

/**
 * Yields the rows that only `before` has, and then those that only `after` has, from the position `start` on. A step is
 * one pass over one data file, and a position is a step with a row in it. `missingRows` returns a 1 for each row of a
 * file that a snapshot does not have.
 */
export async function* readChanges(request: ChangeRequest): AsyncGenerator<ChangedRows> {
  const { after, before, start, store } = request;
  const steps = [
    ...candidates(before, after).map((file) => ({ file, having: before, lacking: after })),
    ...candidates(after, before).map((file) => ({ file, having: after, lacking: before })),
  ].map((one, step) => ({ ...one, step }));
  const prepare = async ({ file, having, lacking, step }: (typeof steps)[number]) => {
    // A row has changed if `lacking` is without it and `having` is not.
    const isChanged = await lacking.missingRows(file);
    const isMissing = await having.missingRows(file);
    for (let row = 0; row < isChanged.length; row++) if (isMissing[row] === 1) isChanged[row] = 0;
    if (step === start.step) isChanged.fill(0, 0, start.row);
    return isChanged.includes(1) ? { file, having, isChanged, step, source: await sourceFor(store, file) } : null;
  };
  // For equality deletes, the keys of a row group are decoded.
  const bytesOf = ({ file }: (typeof steps)[number]): number =>
    2 * file.record_count + 200 * Math.min(file.record_count, 100_000) + preloadedBytesOf(file);
  for await (const prepared of readAhead(steps.slice(Math.max(0, start.step)), prepare, { bytesOf })) {
    if (prepared === null) continue;
    const { file, having, isChanged, source, step } = prepared;
    const type = request.typeOf(having.schema);
    const isWanted = (from: number, to: number): boolean => isChanged.subarray(from, to).includes(1);
    for await (const part of readRows(source, file, type, isWanted))
      for (let at = 0; at < part.rows.length; at += partRowsMax) {
        const first = part.start + at;
        const all = part.rows.slice(at, at + partRowsMax);
        const rows = all.filter((_, index) => isChanged[first + index] === 1);
        if (rows.length > 0) yield { isRemoval: having === before, type, rows, end: { step, row: first + all.length } };
      }
  }
}
