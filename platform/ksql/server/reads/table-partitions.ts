// Reads the partitions of a table that this server has, and turns their rows into JSON for another server. The rows are
// those of the table's topic: a store may hold more, such as the groups that HAVING excludes.
import { RecentMap } from "@blumfeld/core/base";
import type { Row } from "@blumfeld/sql/values";
import { StoreElsewhere, type StoreQuery, type ValueAndTimestamp, type Windowed } from "@blumfeld/streams";
import { type Field, keyColumns, valueColumns } from "../../base/columns.ts";
import type { Source } from "../../catalog/source.ts";
import { rowSerde } from "../../formats/index.ts";
import { type Key, type KeyRange, keyRow, type LookUp, type QueryRun, type StoredEntry } from "../../plan/index.ts";
import type { Running } from "../queries/query-runner.ts";

export interface PartitionRead {
  readonly partition: number;
  /** Null: all keys in `range`. */
  readonly lookUp: LookUp | null;
  readonly range: KeyRange;
  /** `next` of the page before. */
  readonly after: string | null;
  /** How many records a standby copy may be behind. Null: only the active one may answer. */
  readonly lagMax: number | null;
}

export interface Page {
  readonly entries: readonly { readonly key: Key; readonly value: ValueAndTimestamp<Row> }[];
  readonly next: string | null;
}

/** Null if this server does not have the partition, or only a copy that is too far behind. */
export async function readPartition(
  running: Running,
  source: Source,
  run: QueryRun,
  read: PartitionRead,
): Promise<Page | null> {
  const { application, table } = running;
  const { after, lagMax, lookUp, partition } = read;
  const { store: name } = table!;
  if (lagMax !== null && lagMax < Number.MAX_SAFE_INTEGER) {
    const lags = await application.allLocalStorePartitionLags();
    if (lags.some((each) => each.store === name && each.partition === partition && each.offsetLag > lagMax))
      return null;
  }
  const store = storeOf(running, partition, lagMax !== null);
  try {
    if (lookUp !== null && source.window === null) {
      const value = await store.get(lookUp.key);
      return { entries: value === null ? [] : finished([{ key: lookUp.key, value }], running, run), next: null };
    }
    const { entries, next } = await store.page<Key>({ after, ...(lookUp === null ? read.range : boundsOf(lookUp)) });
    return { entries: finished(entries, running, run), next };
  } catch (error) {
    if (error instanceof StoreElsewhere) return null;
    throw error;
  }
}

type Store = StoreQuery<Row, StoredEntry["value"]>;

/** Made once for each application and partition. */
const activeStores = new WeakMap<Running, RecentMap<number, Store>>();
const partitionsMax = 1000;

function storeOf(running: Running, partition: number, includesStandby: boolean): Store {
  const open = (): Store =>
    running.application.query(running.table!.store, { partition, isLocal: true, includesStandby });
  if (includesStandby) return open();
  const stores = activeStores.get(running) ?? new RecentMap<number, Store>(partitionsMax);
  const store = stores.get(partition) ?? open();
  stores.set(partition, store);
  activeStores.set(running, stores);
  return store;
}

const asTime = (ms: number): number => Math.min(Math.max(ms, 0), Number.MAX_SAFE_INTEGER);
const boundsOf = ({ key, startMax, startMin }: LookUp) => ({
  from: key,
  to: key,
  timeFrom: asTime(startMin),
  timeTo: asTime(startMax),
});

/** Compiled once for each application. */
const finishers = new WeakMap<Running, (stored: Row, key: Key) => Row | null>();

function finished(entries: readonly StoredEntry[], running: Running, run: QueryRun): Page["entries"] {
  // The query has logged the failures of these expressions when it wrote the rows.
  if (!finishers.has(running)) finishers.set(running, running.table!.valuesOf({ ...run, log: () => {} }));
  const valuesOf = finishers.get(running)!;
  return entries.flatMap(({ key, value: entry }) => {
    const { timestamp, value: stored } =
      "timestamp" in entry ? entry : { value: entry, timestamp: (key as Windowed<Row>).window.end };
    const value = valuesOf(stored, key);
    return value === null ? [] : [{ key, value: { value, timestamp } }];
  });
}

type SentEntry = readonly [key: string, value: string, timestamp: number, window?: Windowed<Row>["window"]];

export interface SentPage {
  readonly entries: readonly SentEntry[];
  readonly next: string | null;
}

export type SentRead = Omit<PartitionRead, "lookUp" | "range"> & {
  readonly range: readonly [from: string | null, to: string | null];
  readonly lookUp: readonly [key: string, startMin: number, startMax: number] | null;
};

function textCodec(fields: readonly Field[]) {
  const serde = rowSerde({ name: "JSON" }, "value", fields, null);
  const context = { topic: "", part: "value" } as const;
  return {
    write: (row: Row) => Buffer.from(serde.serialize(row, context) as Uint8Array).toString(),
    read: (text: string) => serde.deserialize(Buffer.from(text), context, { header: () => undefined }),
  };
}

function wireOf({ columns }: Source) {
  const keys = textCodec(keyColumns(columns));
  const values = textCodec([...valueColumns(columns), ...columns.filter(({ part }) => part === "headers")]);
  return {
    writeRead: ({ lookUp, range: { from, to }, ...rest }: PartitionRead): SentRead => ({
      ...rest,
      range: [from && keys.write(from), to && keys.write(to)],
      lookUp: lookUp && [keys.write(lookUp.key), asTime(lookUp.startMin), asTime(lookUp.startMax)],
    }),
    readRead: ({ after, lagMax, lookUp, partition, range: [from, to] }: SentRead): PartitionRead => ({
      range: { from: from === null ? null : keys.read(from), to: to === null ? null : keys.read(to) },
      partition,
      after,
      lagMax,
      lookUp: lookUp && { key: keys.read(lookUp[0]), startMin: lookUp[1], startMax: lookUp[2] },
    }),
    writePage: ({ entries, next }: Page): SentPage => ({
      next,
      entries: entries.map(({ key, value }) => [
        keys.write(keyRow(key)),
        values.write(value.value),
        value.timestamp,
        (key as Windowed<Row>).window,
      ]),
    }),
    readPage: ({ entries, next }: SentPage): Page => ({
      next,
      entries: entries.map(([key, value, timestamp, window]) => ({
        key: window == null ? keys.read(key) : { key: keys.read(key), window },
        value: { value: values.read(value), timestamp },
      })),
    }),
  };
}

const wires = new WeakMap<Source, ReturnType<typeof wireOf>>();

/** How reads and pages of a table travel between servers. */
export function wireFor(source: Source): ReturnType<typeof wireOf> {
  if (!wires.has(source)) wires.set(source, wireOf(source));
  return wires.get(source)!;
}
