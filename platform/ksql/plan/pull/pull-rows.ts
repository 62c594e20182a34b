// Runs a pull query on a table's store or on a stream's records.
import type { Row, Value } from "@blumfeld/sql/values";
import type { KeyValue, ValueAndTimestamp, Windowed } from "@blumfeld/streams";
import type { KeyWindow } from "../../catalog/source.ts";
import type { QueryRun } from "../base/environment.ts";
import type { Key, StoredTable } from "../steps/relation.ts";
import type { SourceRecord } from "../steps/source-rows.ts";
import type { KeyRange, LookUp } from "./look-ups.ts";
import type { PullPlan } from "./pull-plan.ts";

/** A row as a store has it. A store of sessions has no timestamps: a session's time is its end. */
export type StoredEntry = KeyValue<Key, ValueAndTimestamp<Row> | Row>;

/** The store that `StoredTable` names, wherever its partitions are. */
export interface TableStore {
  /** The key's row, or its windows or sessions that start within the bounds. It may return other windows of the key too. */
  find(lookUp: LookUp, window: KeyWindow | null): Promise<readonly StoredEntry[]>;
  /** All rows. It may skip those whose keys are not in the range. */
  all(range: KeyRange): AsyncIterable<readonly StoredEntry[]>;
}

/** The rows of a response: all at once if there is at most one, and otherwise in batches. */
export type PulledRows = readonly Row[] | AsyncIterable<readonly Row[]>;

/**
 * Looks up or scans a table's rows, and computes the query's results from them. Rejects with an SqlError if a key in
 * WHERE does not fit its column. `onlyKey` is set in a cached plan for the look-up of a single key, whose row is
 * returned at once. A `scanReason` means that WHERE does not fix the keys, so the table is scanned.
 */
export async function pullTable(
  plan: PullPlan,
  table: StoredTable,
  store: TableStore,
  run: QueryRun,
): Promise<PulledRows> {
  const { keys, onlyKey, records, source } = plan;
  const valuesOf = table.valuesOf(run);
  const resultsOf = records.onRows(run);
  const append = records.rows.appender();
  const rowsOf = ({ key, value: entry }: StoredEntry): Row[] => {
    // A store of sessions has no timestamps: a session's time is its end.
    const { timestamp, value } =
      "timestamp" in entry ? entry : { value: entry, timestamp: (key as Windowed<Row>).window.end };
    const values = valuesOf(value, key);
    if (values === null) return [];
    const row: Value[] = [...values];
    // This adds the key and system columns that the query uses. A stored row has no partition and no offset.
    append({ key, value: values, timestamp, partition: -1, offset: -1, headers: [] }, row);
    return resultsOf(row);
  };
  if (onlyKey !== null && source.window === null) {
    const [entry] = await store.find(onlyKey, null);
    return entry === undefined ? [] : rowsOf(entry);
  }
  const isScan = onlyKey === null && keys.scanReason !== null;
  const entries = isScan
    ? store.all(keys.range)
    : lookUpAll(onlyKey === null ? keys.lookUps(run) : [onlyKey], store, source.window);
  return plan.finish(mapWithPauses(entries, rowsOf, run), run);
}

/** `records` are the stream's records up to its present end, as `sourceSerdes` decodes them. */
export function pullStream(plan: PullPlan, records: AsyncIterable<readonly SourceRecord[]>, run: QueryRun): PulledRows {
  return plan.finish(mapWithPauses(records, plan.records.onRecords(run), run), run);
}

async function* lookUpAll(lookUps: readonly LookUp[], store: TableStore, window: KeyWindow | null) {
  for (const lookUp of lookUps) yield await store.find(lookUp, window);
}

/**
 * Yields the rows of each batch's items. Whenever `run.pace` asks for a pause, it waits, and yields the rows so far.
 */
async function* mapWithPauses<Item>(
  batches: AsyncIterable<readonly Item[]>,
  rowsOf: (item: Item) => Row[],
  run: QueryRun,
) {
  for await (const batch of batches) {
    let rows: Row[] = [];
    let pauseIfDue = run.pace?.();
    for (const item of batch) {
      for (const row of rowsOf(item)) rows.push(row);
      const pause = pauseIfDue?.() ?? null;
      if (pause === null) continue;
      await pause;
      yield rows;
      rows = [];
      pauseIfDue = run.pace?.();
    }
    yield rows;
  }
}
