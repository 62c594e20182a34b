// Finds the tables whose rows get mixed because of their names. Does no I/O.
import { groupBy } from "@blumfeld/core/base";
import { type TableId, tableText } from "../table.ts";
import { capturedIn, type KnownTables } from "./capture-state.ts";
import { type Loss, staleRows } from "./losses.ts";

export interface Naming {
  topicOf(table: TableId): string;
  /** The value of `topic.naming.strategy` that gives each table its own topic, if the connector has that setting. */
  readonly unicodeStrategy?: string;
}

/**
 * Finds the groups of tables that map to the same topic, and returns a loss (a warning that copies of the table are
 * wrong) for each table in them. Only groups with a table of `concerned`, such as a new one, are reported.
 *
 * With `isAutomatic` (automatic resyncs), sinks name their tables after the topics, so topics that differ only by case
 * clash too. The warning then advises only to rename or exclude a table, and not to change `topic.naming.strategy`.
 */
export function nameClashes(
  tables: readonly TableId[],
  concerned: readonly TableId[],
  { topicOf, unicodeStrategy }: Naming,
  isAutomatic: boolean,
): Loss[] {
  if (concerned.length === 0) return [];
  const foldedTopicOf = (id: TableId): string => (isAutomatic ? topicOf(id).toLowerCase() : topicOf(id));
  const groups = groupBy(tables, foldedTopicOf);
  const clashes = [...new Set(concerned.map(foldedTopicOf))].map((topic) => groups.get(topic) ?? []);
  const strategyAdvice =
    isAutomatic || unicodeStrategy === undefined ? "" : `, or set topic.naming.strategy=${unicodeStrategy}`;
  const nextStep = `Rename one of them or leave it out${strategyAdvice}.`;
  // `staleRows` makes a loss, here about the table's "name". A shared topic certainly mixes rows. Names that differ
  // only by case do so only in some sinks, so that loss is "doubtful".
  const lossOf = (id: TableId, others: readonly TableId[]): Loss => {
    const sharing = others.find((other) => topicOf(other) === topicOf(id));
    const both = `${tableText(id)} and ${tableText(sharing ?? others[0]!)}`;
    if (sharing !== undefined)
      return staleRows(
        id,
        "name",
        `The tables ${both} share the topic ${topicOf(id)}, so their rows can have the same keys. ${nextStep}`,
      );
    const text = `The topics of ${both} differ only by case, so a sink that ignores case, such as that of the lake, mixes their rows. ${nextStep}`;
    return staleRows(id, "name", text, "doubtful");
  };
  return clashes
    .filter((group) => group.length > 1)
    .flatMap((group) => group.map((id, index) => lossOf(id, group.toSpliced(index, 1))));
}

/**
 * The table whose reading repairs the topic of `id`. That is `id` itself, unless it is no longer captured and has left
 * its topic to exactly one other table: a truncate record removes the rows of both, so the other's have to follow it.
 */
export function heirOf(id: TableId, known: KnownTables | null, { topicOf }: Naming): TableId {
  if (known?.tables.get(tableText(id))?.shape) return id;
  const topic = topicOf(id);
  const heirs = capturedIn(known).filter((other) => topicOf(other) === topic);
  return heirs.length === 1 ? heirs[0]! : id;
}

/** The names of the tables that are no longer captured, and whose rows a truncate record of `id` removes. */
export function formerTablesOf(id: TableId, known: KnownTables | null, { topicOf }: Naming): string[] {
  return [...(known?.tables ?? [])]
    .filter(([, other]) => other.shape === null && topicOf(other.id) === topicOf(id))
    .map(([name]) => name);
}
