// Passes on the binlog's events without the rows that were rolled back. The binlog has such rows if their transaction
// also touched a temporary or non-transactional table, and if it is an XA transaction. So each transaction is held until
// its end. The rows of a prepared XA transaction are passed on as a part of its XA COMMIT.
import { type BinlogEvent, withoutContent } from "../binlog/events.ts";
import type { TableMap } from "../binlog/table-map.ts";
import { type Boundary, boundaryOf } from "./boundaries.ts";
import type { HeldMemory, PlacedEvent } from "./held-events.ts";
import { type EventSink, Transaction } from "./transaction.ts";

export interface CommittedEventsOptions {
  readonly memory: HeldMemory;
  /** Whether the rows of this table are needed. Others are not held. */
  readonly isNeeded: (map: TableMap) => boolean;
  readonly sink: EventSink;
  /**
   * Called for the commit at `start` of an XA transaction that was prepared before the first event. Resolves with the
   * transactions that it has found prepared and not ended at that position.
   */
  readonly findPrepared: (xid: string, start: number) => Promise<ReadonlyMap<string, Transaction>>;
}

export class CommittedEvents {
  /** The XA transactions that are prepared, and neither committed nor rolled back. */
  readonly prepared = new Map<string, Transaction>();
  readonly #options: CommittedEventsOptions;
  readonly #unneededTables = new Set<number>();
  #open: Transaction | null = null;
  /** The first event of the open transaction. */
  #beginning: PlacedEvent | null = null;

  constructor(options: CommittedEventsOptions) {
    this.#options = options;
  }

  /** Returns a promise if the next event has to wait. */
  add(event: BinlogEvent, start: number, end: number): Promise<void> | null {
    const { body } = event;
    const { isNeeded, memory, sink } = this.#options;
    const boundary = boundaryOf(body);
    const open = this.#open;
    if (open === null) {
      if (boundary?.kind === "xaCommit" || boundary?.kind === "xaRollback")
        return this.#endPrepared(boundary, { event, start, end });
      if (boundary?.kind !== "begin") return sink(event, start, end);
      this.#open = new Transaction(memory);
      this.#beginning = { event, start, end };
      if (this.#unneededTables.size > 0) this.#unneededTables.clear();
      return this.#open.add(this.#beginning, boundary);
    }
    if (body.kind === "heartbeat") return sink(event, start, end);
    if (body.kind === "gtid" || body.kind === "rotate") return this.#abandon(open, { event, start, end });
    if (boundary?.kind === "prepare") return this.#prepare(open, boundary.xid, { event, start, end });
    if (boundary?.kind === "rollback" || boundary?.kind === "xaRollback") open.undo(0);
    else if (boundary?.kind !== "commit" && boundary?.kind !== "xaCommit") {
      if (body.kind === "tableMap") this.#unneededTables[isNeeded(body.map) ? "delete" : "add"](body.map.id);
      const isUnneeded = body.kind === "rows" && this.#unneededTables.has(body.tableId);
      return open.add({ event: isUnneeded ? withoutContent(event) : event, start, end }, boundary);
    }
    this.#open = null;
    const wait = open.release(sink);
    return wait === null ? sink(event, start, end) : wait.then(async () => void (await sink(event, start, end)));
  }

  /** A server that crashes may leave a transaction without an end in its binlog. It has rolled this one back. */
  async #abandon(open: Transaction, { end, event, start }: PlacedEvent): Promise<void> {
    this.#open = null;
    await open.close();
    await this.add(event, start, end);
  }

  /** Keeps the transaction, and passes on an empty one in its place, so that the position moves on. */
  async #prepare(open: Transaction, xid: string, last: PlacedEvent): Promise<void> {
    this.#open = null;
    await this.prepared.get(xid)?.close();
    this.prepared.set(xid, open);
    for (const { end, event, start } of [this.#beginning!, last]) await this.#options.sink(event, start, end);
  }

  async #endPrepared({ kind, xid }: Extract<Boundary, { xid: string }>, { end, event, start }: PlacedEvent) {
    const { findPrepared, sink } = this.#options;
    if (kind === "xaCommit" && !this.prepared.has(xid))
      for (const [name, found] of await findPrepared(xid, start))
        if (this.prepared.has(name)) await found.close();
        else this.prepared.set(name, found);
    const transaction = this.prepared.get(xid);
    this.prepared.delete(xid);
    if (kind === "xaRollback") await transaction?.close();
    else if (transaction !== undefined) {
      await sink({ header: event.header, body: { kind: "xaCommit" } }, start, end);
      await transaction.release((held) => {
        const { kind: heldKind } = held.body;
        return heldKind === "gtid" || boundaryOf(held.body)?.kind === "begin" ? null : sink(held, start, end);
      });
    }
    await sink(event, start, end);
  }

  async close(): Promise<void> {
    for (const transaction of [this.#open, ...this.prepared.values()]) await transaction?.close();
    this.#open = null;
    this.prepared.clear();
  }
}
