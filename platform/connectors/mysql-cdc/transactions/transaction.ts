// One transaction of the binlog while it is held, and which of its rows were rolled back. Those stay as events without
// content, because an offset counts the events of a transaction.
import { type BinlogEvent, withoutContent } from "../binlog/events.ts";
import type { Boundary } from "./boundaries.ts";
import { HeldEvents, type HeldMemory, type PlacedEvent } from "./held-events.ts";

/** Takes an event. Returns a promise if the next one has to wait. */
export type EventSink = (event: BinlogEvent, start: number, end: number) => Promise<void> | null;

export class Transaction {
  readonly #events: HeldEvents;
  /** How many events there were before each savepoint. */
  #savepoints: Map<string, number> | null = null;
  /** The events that were rolled back, by their numbers, in order. `to` is not included. */
  readonly #undone: { readonly from: number; readonly to: number }[] = [];

  constructor(memory: HeldMemory) {
    this.#events = new HeldEvents(memory);
  }

  add(placed: PlacedEvent, boundary: Boundary | null): Promise<void> | null {
    if (boundary?.kind === "savepoint") {
      this.#savepoints ??= new Map();
      this.#savepoints.set(boundary.name, this.#events.count);
    }
    // The binlog does not have a savepoint that was set before the transaction's first change.
    if (boundary?.kind === "rollbackTo") this.undo(this.#savepoints?.get(boundary.name) ?? 0);
    return this.#events.add(placed);
  }

  /**
   * Rolls back the rows from the event with this number on. The rows of tables without transactions, such as MyISAM's,
   * are never among them: the server logs those as a transaction of their own.
   */
  undo(from: number): void {
    while ((this.#undone.at(-1)?.from ?? -1) >= from) this.#undone.pop();
    this.#undone.push({ from, to: this.#events.count });
  }

  /** Gives all events to `sink`, and closes the transaction. */
  release(sink: EventSink): Promise<void> | null {
    const events = this.#undone.length === 0 ? this.#events.inMemory : null;
    if (events === null) return this.#releaseFrom(0, null, sink);
    for (let index = 0; index < events.length; index++) {
      const { end, event, start } = events[index]!;
      const wait = sink(event, start, end);
      if (wait !== null) return this.#releaseFrom(index + 1, wait, sink);
    }
    return this.close();
  }

  async #releaseFrom(first: number, before: Promise<void> | null, sink: EventSink): Promise<void> {
    try {
      await before;
      let index = -1;
      let range = 0;
      for await (const block of this.#events.blocks())
        for (const { end, event, start } of block) {
          if (++index < first) continue;
          while (index >= (this.#undone[range]?.to ?? Number.POSITIVE_INFINITY)) range++;
          const isUndone = event.body.kind === "rows" && index >= (this.#undone[range]?.from ?? index + 1);
          const wait = sink(isUndone ? withoutContent(event) : event, start, end);
          if (wait !== null) await wait;
        }
    } finally {
      await this.close();
    }
  }

  close(): Promise<void> | null {
    return this.#events.close();
  }
}
