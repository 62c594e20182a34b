// Reads large values (TOAST) from their table. The write-ahead log leaves them out of an update that does not touch
// them, and some fields cannot hold a placeholder: keys, numbers, and arrays of floats or booleans. Generated columns
// that the server does not publish are read in the same way.

import { RetriableError } from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { tableText, unavailable } from "../../cdc/index.ts";
import { quoted } from "../base/sql.ts";
import { VisibleTransactions } from "../base/visible-transactions.ts";
import type { CompletedRelation } from "../catalog/generated-columns.ts";
import type { TextRow } from "../replication/pgoutput.ts";
import type { Running } from "./running.ts";

export interface WantedValues {
  readonly relation: CompletedRelation;
  /** The row after the update. It gets the values. */
  readonly row: TextRow;
  /** The indexes of the columns to read, and of those by which the row is found. */
  readonly places: readonly number[];
  readonly identity: readonly number[];
  /** The transaction of the update. */
  readonly xid: number;
}

const unseenCheckMs = 20;

/**
 * Puts the values that the table has now into the row. If they have changed since the update, a later change in the log
 * has them too. They stay `unavailable` if the row is gone, or if they cannot be read; the latter gives a notice.
 */
export async function fetchUnchanged(running: Running, wanted: WantedValues): Promise<void> {
  try {
    await fetchNow(running, wanted);
  } catch (error) {
    if (error instanceof RetriableError) throw error;
    const { places, relation } = wanted;
    const names = places.map((place) => relation.columns[place]!.name).join(", ");
    const table = tableText(relation);
    const reason = `because they are not in the log and cannot be read: ${(error as Error).message}`;
    const text = relation.generated?.places.includes(places[0]!)
      ? `A change of ${table} was sent without its generated values in ${names}, ${reason}.`
      : `An update of ${table} was sent without its large values in ${names}, ${reason}. Set REPLICA IDENTITY FULL on the table.`;
    running.notices.lose({ table, about: "large values", needs: "rows", kind: "missing", text });
  }
}

async function fetchNow(running: Running, { identity, places, relation, row, xid }: WantedValues): Promise<void> {
  if (identity.length === 0 || identity.some((place) => row[place] === unavailable))
    throw new Error("the log does not have the row's key");
  const table = await tableAfter(running, relation.oid, xid);
  if (table === undefined) return;
  const nameOf = (place: number): string => quoted(relation.columns[place]!.name);
  const columns = places.map((place) => `${nameOf(place)} AS v${place}, pg_typeof(${nameOf(place)})::oid AS t${place}`);
  const condition = identity.map((place, index) => `${nameOf(place)} = $${index + 1}`).join(" AND ");
  const [found] = await running.session.query(
    `SELECT ${columns.join(", ")} FROM ${table.kind === "p" ? "" : "ONLY "}${table.name} WHERE ${condition}`,
    identity.map((place) => row[place] as string),
  );
  if (found === undefined) {
    if (table.guarded === "t") throw new Error("row-level security may hide the row");
    return;
  }
  if (places.some((place) => Number(found[`t${place}`]) !== relation.columns[place]!.type))
    throw new Error("a column has another type now");
  for (const place of places) row[place] = found[`v${place}`] ?? unavailable;
}

/** Finds the table under its present name, once queries see the transaction. A commit is in the log before they do. */
async function tableAfter({ session, signal }: Running, oid: number, xid: number) {
  for (; !signal.aborted; await sleep(systemTimers, unseenCheckMs, signal)) {
    const [table] = await session.query<Record<"name" | "kind" | "guarded" | "seen", string>>(
      `SELECT oid::regclass::text AS name, relkind AS kind, row_security_active(oid) AS guarded,
         txid_current_snapshot()::text AS seen FROM pg_catalog.pg_class WHERE oid = $1`,
      [String(oid)],
    );
    if (table === undefined || VisibleTransactions.parse(`${table.seen}/0`)!.sees(xid)) return table;
  }
  throw new RetriableError("the task has to end");
}
