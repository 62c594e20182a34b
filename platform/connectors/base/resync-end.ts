// How a resync says where it ends, so that a sink can keep the former rows until it has all new ones. The end is a
// header and no record of its own, because other consumers of the topic know only Debezium's records.
import type { Config, Header } from "@blumfeld/connect";

/**
 * On a truncate, this header has `pendingRows`. On the last row, it has the number of the resync's rows, and all others
 * are in Kafka before that row is. The resync of an empty table lacks it, and so do those of release 0.4.
 */
export const resyncRowsHeader = "__blumfeld.resync.rows";
export const pendingRows = "pending";

interface WithHeaders {
  readonly headers: readonly Header[];
}

function rowsTextOf({ headers }: WithHeaders): string {
  const value = headers.findLast(({ name }) => name === resyncRowsHeader)?.value ?? "";
  return value instanceof Uint8Array ? Buffer.from(value).toString("utf8") : String(value);
}

/** Whether this truncate begins a resync whose last row will be marked. */
export const announcesEnd = (truncate: WithHeaders): boolean => rowsTextOf(truncate) === pendingRows;

/** For the last row of a resync, returns how many rows the resync has. Null for any other record. */
export const resyncRowCountOf = (record: WithHeaders): number | null => Number(rowsTextOf(record)) || null;

/**
 * Whether a connector's transforms drop or route rows by their content. The last row may then never reach a copy, so
 * nobody must wait for it.
 */
export function selectsRows(config: Config): boolean {
  const types = (config.transforms ?? "").split(",").map((alias) => config[`transforms.${alias.trim()}.type`] ?? "");
  return types.some((type) => /Filter\$|ExtractTopic/.test(type));
}
