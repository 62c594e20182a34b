// Reads large values (TOAST) from their table. The write-ahead log leaves them out of an update that does not touch
// them, and some fields cannot hold a placeholder: keys, numbers, and arrays of floats or booleans. Generated columns
// that the server does not publish are read in the same way.

import { RetriableError } from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { unlessFullHarms } from "../../base/full-identity.ts";
import { tableText, unavailable } from "../../cdc/index.ts";
import { quoted } from "../base/sql.ts";
import { VisibleTransactions } from "../base/visible-transactions.ts";
import { type CompletedRelation, padRows } from "../catalog/generated-columns.ts";
import type { Message, TextRow } from "../replication/pgoutput.ts";
import { lacksAny } from "./relation.ts";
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

type Parts = Pick<Running, "signal"> & {
  readonly session: Pick<Running["session"], "query">;
  readonly notices: Pick<Running["notices"], "lose">;
};

type Change = Pick<WantedValues, "row" | "xid">;

interface Reading extends Change {
  /** Missing if the table has no row with the change's key. */
  found?: Record<string, string | null>;
  readonly isGuarded: boolean;
}

const unseenCheckMs = 20;
const batchRowsMax = 100;

const hasKey = (row: TextRow, identity: readonly number[]): boolean => identity.length > 0 && !lacksAny(row, identity);

export class UnchangedValues {
  readonly #parts: Parts;
  readonly #upcoming: () => Iterable<Message>;
  /** The generated values that were read for each table's next changes, in the order of the log. */
  readonly #readAhead = new WeakMap<CompletedRelation, Reading[]>();

  /** `upcoming` returns the messages that have arrived after the present one. */
  constructor(parts: Parts, upcoming: () => Iterable<Message>) {
    this.#parts = parts;
    this.#upcoming = upcoming;
  }

  /**
   * Puts the values that the table has now into the row. If they have changed since the update, a later change in the log
   * has them too. They stay `unavailable` if the row is gone, or if they cannot be read; the latter gives a notice.
   */
  async fetch(wanted: WantedValues): Promise<void> {
    const { identity, places, relation, row } = wanted;
    const isGenerated = relation.generated?.places.includes(places[0]!) === true;
    try {
      if (!hasKey(row, identity)) throw new Error("the log does not have the row's key");
      const reading = isGenerated ? await this.#readGenerated(wanted) : (await read(this.#parts, wanted, []))[0];
      if (reading !== undefined) fill(wanted, reading);
    } catch (error) {
      if (error instanceof RetriableError) throw error;
      const names = places.map((place) => relation.columns[place]!.name).join(", ");
      const table = tableText(relation);
      const reason = `because they are not in the log and cannot be read: ${(error as Error).message}`;
      const text = isGenerated
        ? `A change of ${table} was sent without its generated values in ${names}, ${reason}.`
        : `An update of ${table} was sent without its large values in ${names}, ${reason}. Set REPLICA IDENTITY FULL on the table, ${unlessFullHarms}.`;
      this.#parts.notices.lose({ table, about: "large values", needs: "rows", kind: "missing", text });
    }
  }

  /** Every insert and update needs these values, so one query also reads those of the next changes. */
  async #readGenerated(wanted: WantedValues): Promise<Reading | undefined> {
    const { identity, relation, row, xid } = wanted;
    const next = this.#readAhead.get(relation)?.shift();
    if (next?.xid === xid && identity.every((place) => next.row[place] === row[place])) return next;
    const [own, ...later] = await read(this.#parts, wanted, this.#changesAfter(wanted));
    this.#readAhead.set(relation, later);
    return own;
  }

  /** The table's next inserts and updates, as long as it has the same columns. */
  *#changesAfter(wanted: WantedValues): Generator<Change> {
    const { identity, places, relation } = wanted;
    let { xid } = wanted;
    for (const message of this.#upcoming()) {
      if (message.kind === "begin") xid = message.xid;
      if (!("oid" in message) || message.oid !== relation.oid) continue;
      if (message.kind === "relation") return;
      if (!("row" in message)) continue;
      padRows(places, message);
      if (!hasKey(message.row, identity)) return;
      yield { row: message.row, xid };
    }
  }
}

/** Reads the wanted row, and those of the `later` changes that queries see already. Empty if the table is gone. */
async function read(parts: Parts, wanted: WantedValues, later: Iterable<Change>): Promise<Reading[]> {
  const { identity, places, relation } = wanted;
  const table = await tableAfter(parts, relation.oid, wanted.xid);
  if (table === undefined) return [];
  const isGuarded = table.guarded === "t";
  const readings: Reading[] = [{ row: wanted.row, xid: wanted.xid, isGuarded }];
  for (const change of later) {
    if (readings.length === batchRowsMax || !table.visible.sees(change.xid)) break;
    readings.push({ ...change, isGuarded });
  }
  const nameOf = (place: number): string => quoted(relation.columns[place]!.name);
  const columns = places.map((place) => `${nameOf(place)} AS v${place}, pg_typeof(${nameOf(place)})::oid AS t${place}`);
  const from = `${table.kind === "p" ? "" : "ONLY "}${table.name}`;
  // The server pairs the rows with the changes, because equal keys can have different texts.
  const selects = readings.map((_, number) => {
    const conditions = identity.map((place, index) => `${nameOf(place)} = $${number * identity.length + index + 1}`);
    return `SELECT ${number} AS number, ${columns.join(", ")} FROM ${from} WHERE ${conditions.join(" AND ")}`;
  });
  const keys = readings.flatMap(({ row }) => identity.map((place) => row[place] as string));
  for (const found of await parts.session.query(selects.join(" UNION ALL "), keys))
    readings[Number(found.number)]!.found ??= found;
  return readings;
}

function fill({ places, relation, row }: WantedValues, { found, isGuarded }: Reading): void {
  if (found === undefined) {
    if (isGuarded) throw new Error("row-level security may hide the row");
    return;
  }
  if (places.some((place) => Number(found[`t${place}`]) !== relation.columns[place]!.type))
    throw new Error("a column has another type now");
  for (const place of places) row[place] = found[`v${place}`] ?? unavailable;
}

/** Finds the table under its present name, once queries see the transaction. A commit is in the log before they do. */
async function tableAfter({ session, signal }: Parts, oid: number, xid: number) {
  for (; !signal.aborted; await sleep(systemTimers, unseenCheckMs, signal)) {
    const [table] = await session.query<Record<"name" | "kind" | "guarded" | "seen", string>>(
      `SELECT oid::regclass::text AS name, relkind AS kind, row_security_active(oid) AS guarded,
         txid_current_snapshot()::text AS seen FROM pg_catalog.pg_class WHERE oid = $1`,
      [String(oid)],
    );
    if (table === undefined) return undefined;
    const visible = VisibleTransactions.parse(`${table.seen}/0`)!;
    if (visible.sees(xid)) return { ...table, visible };
  }
  throw new RetriableError("the task has to end");
}
