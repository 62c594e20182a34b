// Compares two shapes of a table, and says what the table's topic lacks because of the difference. Does no I/O.
import {
  columnDropped,
  columnFilled,
  columnIncluded,
  columnLoss,
  columnRenamed,
  columnRetyped,
  keyChanged,
  type Loss,
  staleRows,
  type TableId,
  tableReplaced,
  tableText,
  withKey,
} from "../../cdc/index.ts";
import type { ColumnShape, TableShape } from "./shapes.ts";

/** The OIDs of built-in types. */
const integers = new Set([20, 21, 23]);
const strings = new Set([25, 1043]);
const numeric = 1700;

export interface Surroundings {
  /** Whether the table has a column with this number, although the records may leave it out. */
  hasColumn(number: number): boolean;
  /** Whether a partition existed before it was attached. */
  wasAttached(oid: number): boolean;
  /** Whether it is sure that TRUNCATE has made the present file of a table or partition. */
  wasTruncated(oid: number): boolean;
  /** Whether the user has asked to skip TRUNCATE without a notice. */
  readonly ignoresTruncates: boolean;
}

/** What the loss is about when a partition has got a new file. */
export const aboutPartitionFiles = "partitions";

/**
 * Whether the log has the present values of a new table's rows. It does not if a column was dropped, or added with a
 * default, before the connector first saw the table.
 */
export function hasLoggedValues({
  columnCount,
  columns,
  file,
}: Pick<TableShape, "columnCount" | "columns" | "file">): boolean {
  // A partitioned table has no file, and its partitions keep a constant default by themselves.
  const isFilledLater = ({ generated, hasMissing, isFilled, xid }: ColumnShape): boolean =>
    hasMissing === true || ((file === 0 || generated === "v") && isFilled === true && xid !== columns[0]!.xid);
  return columns.length === columnCount && !columns.some(isFilledLater);
}

export function lossesBetween(id: TableId, before: TableShape, after: TableShape, now: Surroundings): Loss[] {
  if (before.oid !== after.oid) return [tableReplaced(id)];
  const files = new Map(before.parts.map(([oid, file]) => [oid, file]));
  const isPartRewritten = after.parts.some(([oid, file]) => (files.get(oid) ?? file) !== file);
  const isRewritten = before.file !== after.file || isPartRewritten;
  const losses = partitionLosses(id, before, after, now);
  // The first file of a table has the table's own number.
  const hasNewFile = ([oid, file]: TableShape["parts"][number]): boolean =>
    files.has(oid) ? files.get(oid) !== file : file !== oid && !now.wasAttached(oid);
  // TRUNCATE of a partition is not published under its table's name. It looks like VACUUM FULL, which does no harm.
  if (after.parts.some(hasNewFile) && !now.ignoresTruncates) {
    const text = `A partition of ${tableText(id)} was truncated or rewritten. The log has no TRUNCATE of a partition, so the topic may still have its rows. If it was VACUUM FULL or CLUSTER, dismiss this notice.`;
    losses.push(staleRows(id, aboutPartitionFiles, text, "doubtful"));
  }
  losses.push(...publicationLosses(id, before, after));
  if (before.key.join("\0") !== after.key.join("\0")) losses.push(keyChanged(id, before.key, after.key));
  const known = new Map(before.columns.map((column) => [column.number, column]));
  for (const { name, number } of before.columns) if (!now.hasColumn(number)) losses.push(columnDropped(id, name));
  for (const column of after.columns) {
    const old = known.get(column.number);
    if (old !== undefined) losses.push(...alteredLosses(id, old, column, isRewritten));
    else if (column.number <= before.columnCount) losses.push(columnIncluded(id, column.name));
    else if (column.hasMissing === true || column.generated === "v") losses.push(columnFilled(id, column.name));
    // A default such as random() is written to each row at once. A partition keeps a constant one by itself.
    else if (isRewritten) losses.push(columnFilled(id, column.name, column.isFilled ? "missing" : "doubtful"));
    else if (column.isFilled && after.parts.length > 0) losses.push(columnFilled(id, column.name, "doubtful"));
  }
  const isPartDoubtful = after.parts.some((part) => hasNewFile(part) && !now.wasTruncated(part[0]));
  if ((isPartDoubtful || mayHaveBeenUnlogged(before, after, now)) && losses.length === 0) {
    const text = `${tableText(id)} was rewritten although its columns are the same. If it was UNLOGGED for a while, the log lacks the changes of that time; if it was not, dismiss this notice.`;
    losses.push(staleRows(id, "unlogged", text, "doubtful"));
  }
  return withKey(losses, after.key);
}

function mayHaveBeenUnlogged(before: TableShape, after: TableShape, now: Surroundings): boolean {
  // PostgreSQL lets only a table that its publication does not name become unlogged.
  if (after.entry[1] !== null) return false;
  // ALTER TABLE makes a new TOAST table, and VACUUM FULL does not. Without one, the two look the same.
  if (before.toast) return before.toast !== after.toast;
  return before.file !== after.file && !now.wasTruncated(after.oid);
}

function publicationLosses(id: TableId, before: TableShape, after: TableShape): Loss[] {
  const [formerName, formerEntry, formerXid] = before.entry;
  const [name, entry, xid] = after.entry;
  const hasNewOptions = formerXid !== undefined && formerXid !== xid;
  if (formerName !== name || (formerEntry === entry && !hasNewOptions)) return [];
  const text = hasNewOptions
    ? `The publication ${name} was altered or created again. If it did not send all changes for a while, the topic of ${tableText(id)} lacks them; if it did, dismiss this notice.`
    : `The entry of ${tableText(id)} in the publication ${name} was replaced, so the connector may have missed changes, or gets other rows now.`;
  return [staleRows(id, "publication", text, "doubtful")];
}

function alteredLosses(id: TableId, old: ColumnShape, column: ColumnShape, isRewritten: boolean): Loss[] {
  if (old.name !== column.name) return [columnRenamed(id, old.name, column.name)];
  const { name } = column;
  const isSameType = old.type === column.type && old.modifier === column.modifier;
  // Any rewrite stores the default in the rows that are older than the column, and notes that in the column's entry.
  const isConverted = isRewritten && old.xid !== column.xid && !(isSameType && old.hasMissing);
  const doubtful = (text: string): Loss[] => [columnLoss(id, name, text, "doubtful")];
  if (old.expression !== undefined && old.expression !== column.expression)
    return doubtful(
      `The generated column ${name} of ${tableText(id)} has a new expression, but existing records have the old values.`,
    );
  const label = isSameType ? old.labels?.find((each, at) => column.labels?.[at] !== each) : undefined;
  if (label !== undefined)
    return doubtful(
      `The value ${label} of ${name} in ${tableText(id)} was renamed, but existing records still have it.`,
    );
  if (isSameType)
    return isConverted
      ? doubtful(`${tableText(id)} was rewritten and its column ${name} altered, which may have changed its values.`)
      : [];
  // The catalog is the same with and without USING.
  if (integers.has(old.type) && integers.has(column.type))
    return doubtful(
      `The column ${name} of ${tableText(id)} has got another integer type. If the statement had USING, the records of existing rows may be outdated; if not, dismiss this notice.`,
    );
  const isLonger = strings.has(old.type) && strings.has(column.type);
  const hasMoreDigits = [old, column].every(({ modifier, type }) => type === numeric && modifier >= 0);
  return (isLonger || hasMoreDigits) && !isConverted ? [] : [columnRetyped(id, name)];
}

export function partitionGone(id: TableId): Loss {
  const text = `A partition of ${tableText(id)} was detached or dropped, but the topic still has its rows.`;
  return staleRows(id, "detached", text);
}

function partitionLosses(id: TableId, before: TableShape, after: TableShape, now: Surroundings): Loss[] {
  const attachmentsOf = ({ parts }: TableShape) => new Map(parts.map(([oid, , attached]) => [oid, attached]));
  const old = attachmentsOf(before);
  const present = attachmentsOf(after);
  const table = tableText(id);
  const losses = [] as Loss[];
  if (before.parts.some(([oid]) => !present.has(oid))) losses.push(partitionGone(id));
  else if (after.parts.some(([oid, , attached]) => (old.get(oid) ?? attached) !== attached)) {
    const text = `A partition of ${table} was detached and attached again. The log lacks what was done to its rows meanwhile.`;
    losses.push(staleRows(id, "detached", text, "doubtful"));
  }
  if (after.parts.some(([oid]) => !old.has(oid) && now.wasAttached(oid))) {
    const text = `A partition was attached to ${table}. The topic lacks the rows that it had before.`;
    losses.push({ table, about: "attached", needs: "rows", kind: "doubtful", text });
  }
  return losses;
}
