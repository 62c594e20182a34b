// Reads the rows of the stores that joins create for themselves. Tests compare them with rows that were recorded with Kafka Streams, so they have the same
// form: the text that Kafka Streams' own classes print.
import { decodeOuterJoinKey, decodeOuterJoinValue, decodeSubscription, decodeValueList } from "../codecs/index.ts";
import type {
  KeyValue,
  KeyValueStore,
  StateStore,
  StoredHeaders,
  ValueAndTimestamp,
  Windowed,
  WindowStore,
} from "../stores/api.ts";
import { toJson } from "./language/types.ts";

type BytesStore = KeyValueStore<Buffer, Buffer>;
type SubscriptionStore = KeyValueStore<Buffer, ValueAndTimestamp<Buffer>>;

/** The rows of a store that a join keeps for itself. Null for any other store. */
export function joinRows(store: StateStore): unknown {
  const { name } = store;
  if (/-Buffer$/.test(name)) return { buffered: [...(store as BytesStore).all()].length };
  if (/OUTERSHARED|-shared-join-store$/.test(name)) return [...(store as BytesStore).all()].flatMap(unmatchedRows);
  if (/SUBSCRIPTION-STATE-STORE|-subscription-store$/.test(name))
    return Array.from((store as SubscriptionStore).all(), subscriptionRow);
  if (isJoinWindow(name)) return Array.from((store as WindowStore<unknown, unknown>).all(), windowRow);
  return null;
}

/** Whether the store of this name belongs to a join of two streams, and keeps the records of one of them. */
export function isJoinWindow(name: string): boolean {
  return /-(JOIN|OUTER)(THIS|OTHER)-\d+-store$|-(this|other)-join-store$/.test(name);
}

function unmatchedRows({ key: storeKey, value }: KeyValue<Buffer, Buffer>): unknown[] {
  const { key, side, timestamp } = decodeOuterJoinKey(storeKey);
  return decodeValueList(value).map((each) => [
    `<${side},${key}:${timestamp}>`,
    `<${side},${decodeOuterJoinValue(each).value}>`,
  ]);
}

function subscriptionRow({ key, value: stored }: KeyValue<Buffer, ValueAndTimestamp<Buffer>>): unknown[] {
  const { headers = [], timestamp, value } = stored;
  const { hash, instruction, partition, primaryKey } = decodeSubscription(value);
  const hashText = hash === null ? "null" : `[${hash.readBigInt64BE(0)}, ${hash.readBigInt64BE(8)}]`;
  const fields = `primaryKey=${primaryKey}, instruction=${instruction}, hash=${hashText}, primaryPartition=${partition}`;
  return [toJson(key), `SubscriptionWrapper{version=1, ${fields}}`, timestamp, headersRow(headers)];
}

/** Groups headers by name, with a list of values for each. Null if there are none. */
function headersRow(headers: StoredHeaders): unknown {
  if (headers.length === 0) return null;
  const row: Record<string, (string | null)[]> = {};
  for (const { key, value } of headers) row[key] = [...(row[key] ?? []), value?.toString() ?? null];
  return row;
}

const windowRow = ({ key, value }: KeyValue<Windowed<unknown>, unknown>): unknown[] => [toJson(key), toJson(value)];
