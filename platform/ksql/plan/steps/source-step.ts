// The first step of a plan: reads a stream or a table.
import { parseInstant } from "@blumfeld/core/java";
import type { OffsetReset } from "@blumfeld/streams";
import { refusal } from "../../base/errors.ts";
import { type QuerySettings, streamsSetting } from "../../base/query-settings.ts";
import type { QuerySource } from "../analysis/names.ts";
import { type PlanEnvironment, repartitionsAll } from "../base/environment.ts";
import { rowMaker, type Slot } from "../base/layout.ts";
import {
  type Build,
  describeStep,
  mapRows,
  type Relation,
  type RowStream,
  type RowTable,
  type StreamRelation,
} from "./relation.ts";
import {
  formatAllowingInsertedColumns,
  internalSerdes,
  internalValueFormat,
  keyShapeOf,
  sourceSerdes,
  storedFields,
} from "./serdes.ts";
import { SourceRows } from "./source-rows.ts";

/** The store of a table that a query reads, unless the query has joins. */
export const sourceStore = "KsqlTopic-Reduce";

/**
 * Returns where a query begins to read a source if it has no committed offset: at `blumfeld.ksql.start.time`, or else
 * where `auto.offset.reset` says, or else at the beginning of a table and the end of a stream. `isLookedUp` is true for
 * a table that a stream is joined with. It is read from its beginning even with a start time, because the join needs
 * all its rows.
 */
export function offsetResetOf(
  { source }: Pick<QuerySource, "source">,
  settings: QuerySettings,
  { isLookedUp = false } = {},
): OffsetReset {
  const time = settings.get("blumfeld.ksql.start.time");
  if (time !== null) {
    // Five or more digits are milliseconds since 1970. Anything else is parsed as a date and time.
    const timestamp = /^\d{5,}$/.test(time) ? Number(time) : parseInstant(time);
    if (!(Number.isSafeInteger(timestamp) && timestamp >= 0))
      throw refusal(
        `blumfeld.ksql.start.time is '${time}'. Write a time such as 2026-01-31T08:00:00Z, or milliseconds since 1970.`,
      );
    return isLookedUp ? "earliest" : { timestamp };
  }
  const chosen = (
    streamsSetting(settings, "auto.offset.reset") ?? streamsSetting(settings, "consumer.auto.offset.reset")
  )?.toLowerCase();
  if (chosen === undefined) return source.type === "TABLE" ? "earliest" : "latest";
  if (chosen === "earliest" || chosen === "latest" || chosen === "none") return chosen;
  throw refusal(`auto.offset.reset is '${chosen}'. Set it to earliest or latest, or set blumfeld.ksql.start.time.`);
}

/**
 * Plans the reading of a source's topic as a stream of rows, even if the source is a table. The rows have only the key
 * and system columns that `isUsed` accepts.
 */
export function recordsOf(
  from: QuerySource,
  isUsed: (slot: Slot) => boolean,
  offsetReset: OffsetReset,
  environment: PlanEnvironment,
): StreamRelation {
  const { source } = from;
  const rows = new SourceRows(from, isUsed, environment);
  return {
    type: "STREAM",
    slots: rows.slots,
    key: keyShapeOf(source),
    valueFormat: internalValueFormat(source.formats.value),
    description: describeStep(`[ SOURCE ] ${source.name}, from the topic ${source.topic}`),
    build: ({ builder, run }) =>
      builder.stream(source.topic, {
        ...sourceSerdes(source, run.registry, (place) => run.logsRows === true || rows.needsValue(place)),
        offsetReset,
        // Streams shows the whole record to the timestamp extractor, so that also appends the key and system columns to
        // the value. No extractor is needed if the query uses none of them, and the record's own timestamp counts.
        timestampExtractor: rows.isPlain ? undefined : rows.completer(run),
      }) as RowStream,
  };
}

interface TableOptions {
  readonly store: string;
  readonly isJoined: boolean;
  /** The name of the repartition topic, if the records have got new keys. */
  readonly repartitionName?: string;
}

/**
 * Turns a stream of records into a table, which keeps the latest row of each key in the store named `store`. In a join
 * (`isJoined`), the stored fields are named like `ORDERS_ID`. Otherwise the store gets a format in which CREATE OR
 * REPLACE can add columns.
 */
export function tableOf(records: StreamRelation, { isJoined, repartitionName, store }: TableOptions): Relation {
  const format = isJoined ? records.valueFormat : formatAllowingInsertedColumns(records.valueFormat);
  const build = (context: Build) => {
    const serdes = internalSerdes(records.key, format, storedFields(records.slots, isJoined), context.run);
    return records.build(context).toTable({ ...serdes, store, name: repartitionName }) as RowTable;
  };
  return { ...records, type: "TABLE", build };
}

/** The source of a query without joins. */
export function sourceStep(from: QuerySource, isUsed: (slot: Slot) => boolean, environment: PlanEnvironment): Relation {
  const reset = offsetResetOf(from, environment.settings);
  if (from.source.type === "STREAM") return recordsOf(from, isUsed, reset, environment);
  // A table keeps all its columns, because a query that replaces this one may need others in the rows that are stored.
  const records = recordsOf(from, () => true, reset, environment);
  if (!repartitionsAll(environment)) return tableOf(records, { store: sourceStore, isJoined: false });
  // With `blumfeld.ksql.repartition`, selecting the same key again sends the records through a repartition topic.
  const build = (context: Build) => records.build(context).selectKey((key) => key);
  return tableOf(
    { ...records, build },
    { store: sourceStore, isJoined: false, repartitionName: "KsqlTopic-SelectKey" },
  );
}

/** Drops the columns that are not used. One always stays, because not every format has a row without columns. */
export function dropUnusedColumns(input: StreamRelation, isUsed: (slot: Slot) => boolean): StreamRelation {
  const indexes = input.slots.flatMap((slot, index) => (isUsed(slot) ? [index] : []));
  if (indexes.length === input.slots.length) return input;
  if (indexes.length === 0) indexes.push(0);
  const slots = indexes.map((index) => input.slots[index]!);
  return mapRows(input, { slots }, () => rowMaker(indexes.map((index) => (row) => row[index]!)));
}
