// Writes the state of sessions to Kafka. All changes of one turn of the event loop are written together, and so are
// those that come while a write is in progress.
// For each client identifier only the latest state is written.
import type { ProducerRecord } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import type { Session } from "../session/session.ts";
import { receiptKey, sessionKey } from "../session/session-row.ts";
import type { Ledger, WriteFailure, Written } from "./ports.ts";

export interface StateWriterParts {
  readonly ledger: Ledger;
  readonly logger: Logger;
  /** The topic of the sessions. */
  readonly topic: string;
  /** Calls back at the end of the present turn of the event loop. */
  readonly atTurnEnd: (callback: () => void) => void;
  /** Returns the session's present state in its stored form. */
  readonly rowOf: (session: Session) => string;
  /** Called when Kafka refuses to store the session, for example because its record is too large. */
  readonly onRefused: (session: Session, failure: WriteFailure) => void;
}

interface Pending {
  readonly records: () => readonly ProducerRecord[];
  readonly done: (() => void)[];
  readonly written: Written | undefined;
}

/** What is being written for one name. */
interface Flushed {
  readonly pending: Pending;
  readonly records: readonly ProducerRecord[];
}

export class StateWriter {
  readonly #parts: StateWriterParts;
  #pending = new Map<string, Pending>();
  #isWriting = false;
  #isScheduled = false;
  /** The name of the records after which nothing more is written. Null while the gateway runs. */
  #lastName: string | null = null;
  #isEnded = false;

  constructor(parts: StateWriterParts) {
    this.#parts = parts;
  }

  /** Stores the session. Calls `done` when Kafka has the state that the session has at the end of this turn of the event loop, or a newer state of it. */
  save(session: Session, done?: () => void): void {
    const { onRefused, rowOf, topic } = this.#parts;
    const records = (): ProducerRecord[] => {
      session.isChanged = false;
      return [{ topic, key: sessionKey(session.clientId), value: rowOf(session) }];
    };
    this.write(`session ${session.clientId}`, done, records, (failure) => {
      if (failure !== null) onRefused(session, failure);
    });
  }

  /**
   * Deletes the session's records from the topic of sessions, including those for messages of QoS 2 that the client has not released. `stored`: the packet
   * identifiers of such messages in the topic.
   */
  remove({ clientId, inbox }: Session, stored: ReadonlySet<number>): void {
    const { topic } = this.#parts;
    const receipts = new Set([...inbox.receipts, ...inbox.storing.keys(), ...stored]);
    if (receipts.size > 0)
      this.write(`received ${clientId}`, undefined, () =>
        [...receipts].map((packetId) => ({ topic, key: receiptKey(clientId, packetId), value: null })),
      );
    this.write(`session ${clientId}`, undefined, () => [{ topic, key: sessionKey(clientId), value: null }]);
  }

  /** Called when another gateway has taken over the session. This gateway then no longer writes the session's state. */
  cancel({ clientId }: Session): void {
    this.#pending.delete(`session ${clientId}`);
  }

  /**
   * Writes records together with the sessions that have changed. If records with the same `name` still wait to be written, the new ones replace them. `done` is
   * called only if Kafka has taken the records, and `written` in any case.
   */
  write(name: string, done: (() => void) | undefined, records: Pending["records"], written?: Written): void {
    const earlier = this.#pending.get(name);
    const callbacks = earlier?.done ?? [];
    if (done !== undefined) callbacks.push(done);
    // Delete the earlier entry first, so that the new one comes last in the map. Otherwise the new records would take the earlier entry's place, and be written
    // before the records of other calls that were made before this one.
    this.#pending.delete(name);
    this.#pending.set(name, { records, done: callbacks, written });
    this.#schedule();
  }

  /** Makes the waiting records with this name the last ones that are written. Later changes are dropped, as if the gateway had been killed. */
  endWith(name: string): void {
    this.#lastName = name;
  }

  #schedule(): void {
    if (this.#isEnded || this.#isWriting || this.#isScheduled || this.#pending.size === 0) return;
    this.#isScheduled = true;
    this.#parts.atTurnEnd(() => {
      this.#isScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    const waiting = [...this.#pending.values()];
    const last = this.#lastName === null ? undefined : this.#pending.get(this.#lastName);
    const ordered = last === undefined ? waiting : [...waiting.filter((one) => one !== last), last];
    const all = ordered.map((pending) => ({ pending, records: pending.records() }));
    this.#isEnded = last !== undefined;
    this.#pending = new Map();
    this.#isWriting = true;
    this.#commit(all, () => {
      this.#isWriting = false;
      this.#schedule();
    });
  }

  /** Writes all records in one transaction. If Kafka refuses that, writes those of each name by themselves, so that one client cannot harm the others. */
  #commit(all: readonly Flushed[], onEnd: () => void): void {
    const { ledger, logger } = this.#parts;
    const together = all.flatMap(({ records }) => records);
    ledger.commit(together, (failure, placed) => {
      if (failure !== null && all.length > 1) {
        for (const one of all) this.#commit([one], one === all.at(-1) ? onEnd : () => {});
        return;
      }
      onEnd();
      if (failure !== null) logger.error({ key: together[0]?.key, error: failure.message }, "a state was not stored");
      let at = 0;
      for (const { pending, records } of all) {
        pending.written?.(failure, placed.slice(at, at + records.length));
        at += records.length;
        if (failure === null) for (const callback of pending.done) callback();
      }
    });
  }
}
