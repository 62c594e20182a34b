// The sinks of one run of a job, and the transaction that some of them share.

import { assert, unlessAborted } from "@blumfeld/core/base";
import type { ConnectorHost, Sink, SinkTransaction } from "../connectors/connector.ts";
import { SqlError } from "../errors.ts";
import type { RowInput } from "../operators/index.ts";
import type { Checkpoint, Checkpoints } from "./checkpoints.ts";
import type { PlannedSink } from "./runnable-plan.ts";
import { WaitingResults } from "./waiting-results.ts";

export class JobSinks {
  readonly #planned: readonly PlannedSink[];
  readonly #checkpoints: Checkpoints;
  readonly #sinks: Sink[] = [];
  /** For each full sink, the promise that resolves when it has room again; null for the others. */
  readonly #rooms: (Promise<void> | null)[] = [];
  #transaction: SinkTransaction | null = null;
  /** How many checkpoints the sinks wait for. */
  #awaitingCount = 0;
  #onAwaiting: (() => void) | null = null;
  readonly #onNotice: ConnectorHost["onNotice"];

  /** `onNotice`: for a state that comes from a copy, which may have been made at another moment than its results. */
  constructor(planned: readonly PlannedSink[], checkpoints: Checkpoints, onNotice?: ConnectorHost["onNotice"]) {
    this.#onNotice = onNotice;
    this.#planned = planned;
    this.#checkpoints = checkpoints;
  }

  /** How many rows each sink has got in this run. */
  readonly written: number[] = [];
  readonly waiting = new WaitingResults(() => {
    for (const sink of this.#sinks) sink.discard?.();
  });

  /**
   * Opens the sinks and connects them with the query. If a failure has interrupted the last checkpoint, first finishes this checkpoint, or forgets it if its
   * transaction was not committed. Rejects when `signal` aborts, but not in the middle of a change of the store.
   */
  async open(openSink: (sink: PlannedSink, number: number) => Sink, signal: AbortSignal): Promise<void> {
    for (const [number, planned] of this.#planned.entries()) this.#sinks.push(openSink(planned, number));
    const transactions = new Set(this.#sinks.map(({ transaction }) => transaction).filter((each) => each !== null));
    if (transactions.size > 1)
      throw new SqlError(
        "plan",
        "exactly-once results go to more than one Kafka cluster: use a job for each, or 'sink.delivery-guarantee' = 'at-least-once'",
      );
    [this.#transaction = null] = transactions;
    for (const sink of this.#sinks) if (sink.declare !== undefined) await unlessAborted(sink.declare(), signal);
    await (this.#transaction === null ? this.#checkpoints.recover(null) : this.#settle(this.#transaction, signal));
    const opening = this.#sinks.map((sink, number) => sink.open(this.#checkpoints.prepared(number)));
    const opened = await unlessAborted(Promise.allSettled(opening), signal);
    for (const result of opened) if (result.status === "rejected") throw result.reason;
    for (const [number, planned] of this.#planned.entries())
      planned.connect(this.#counted(this.#sinks[number]!, number));
  }

  async #settle(transaction: SinkTransaction, signal: AbortSignal): Promise<void> {
    const committed = await unlessAborted(transaction.open(), signal);
    await this.#checkpoints.recover(committed ?? (await unlessAborted(this.#forgottenNumber(transaction), signal)));
    const { last } = this.#checkpoints;
    const isOther = committed !== null && committed !== last && committed !== this.#checkpoints.committedNumber;
    if (isOther && last > 0)
      this.#onNotice?.({
        subject: "other-moment",
        kind: "doubtful",
        text: `The job resumes from its checkpoint ${last}, but this cluster has the results of checkpoint ${committed}. The rows between them may be ${committed < last ? "missing" : "written twice"}.`,
      });
    // The Kafka cluster still has the checkpoint number of an earlier job with the same name. It is overwritten, because it could be taken for the number of a
    // checkpoint of this job.
    if (isOther) await unlessAborted(transaction.commit(last), signal);
    if (isOther || committed === last) this.#checkpoints.committedNumber = last;
  }

  /** The number of the held checkpoint if it was committed, although the other system has no number any more. */
  async #forgottenNumber(transaction: SinkTransaction): Promise<number | null> {
    const held = this.#checkpoints.heldNumber();
    return held !== null && (await transaction.wasCommitted?.(this.#checkpoints.receipt)) ? held : null;
  }

  /** Returns null if all sinks take more rows now, otherwise a promise that resolves when they do. */
  room(): Promise<void> | null {
    const full: Promise<void>[] = [];
    for (const [number, sink] of this.#sinks.entries()) {
      // All sources that wait for a sink wait for the same promise.
      const room = this.#rooms[number] ?? sink.room();
      if (room === null) continue;
      this.#rooms[number] ??= room.finally(() => {
        this.#rooms[number] = null;
      });
      full.push(this.#rooms[number]!);
    }
    if (full.length > 0) return Promise.all(full).then(() => this.waiting.onRoom());
    this.waiting.onRoom();
    return null;
  }

  /** Like `room`, but ends the wait when a sink asks for a checkpoint, because that sink has no room before it. */
  roomBeforeCheckpoint(): Promise<void> | null {
    const room = this.#awaitingCount > 0 ? null : this.room();
    if (room === null) return null;
    if (this.#awaitingCount > 0) {
      // A sink has asked for the checkpoint within `room`. If the promise rejects, the sources meet that error later.
      room.catch(() => {});
      return null;
    }
    return new Promise((resolve, reject) => {
      this.#onAwaiting = resolve;
      room.then(resolve, reject);
    });
  }

  /** Call this with the checkpoint that a sink has asked for. */
  async awaiting(checkpoint: Promise<void>): Promise<void> {
    this.#awaitingCount++;
    this.#onAwaiting?.();
    await checkpoint.finally(() => this.#awaitingCount--);
  }

  get isStaging(): boolean {
    return this.#sinks.some((sink) => sink.isStaging === true);
  }

  get hiddenFiles(): readonly string[] {
    return this.#sinks.flatMap((sink) => sink.hiddenFiles ?? []);
  }

  get hiddenMsMax(): number {
    return Math.max(0, ...this.#sinks.map((sink) => sink.hiddenMsMax ?? 0));
  }

  prepare(): Promise<(Uint8Array | null)[]> {
    return Promise.all(this.#sinks.map((sink) => sink.prepare()));
  }

  /** Stores the checkpoint, and makes the rows visible that the sinks have prepared for it. */
  async commit(checkpoint: Checkpoint): Promise<void> {
    const checkpoints = this.#checkpoints;
    if (this.#transaction === null || this.#transaction.isEmpty === true) {
      await checkpoints.save(checkpoint, { skipsIdle: true });
      await checkpoints.flush();
    } else {
      if (this.#transaction.receipt) checkpoints.receipt = this.#transaction.receipt();
      await checkpoints.hold(checkpoint);
      await checkpoints.flush();
      assert(checkpoints.heldNumber() === checkpoint.number, "a transaction names the checkpoint that is held");
      try {
        await this.#transaction.commit(checkpoint.number);
      } catch (error) {
        // The next run might not find out any more that this transaction was aborted, and would report possible repeats.
        if (this.#transaction.isAbandoned === true) await checkpoints.settle(false);
        throw error;
      }
      await checkpoints.settle(true);
      checkpoints.committedNumber = checkpoint.number;
    }
    await Promise.all(this.#sinks.map((sink) => sink.commit()));
    // Nothing asks for room after the rows that timers cause.
    if (this.#rooms.every((room) => room === null)) this.waiting.onRoom();
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#sinks.map((sink) => sink.close()));
  }

  #counted(sink: Sink, number: number): RowInput {
    const { waiting, written } = this;
    written[number] = 0;
    return {
      onRow(kind, row) {
        written[number]!++;
        sink.onRow(kind, row);
        waiting.onRow(row);
      },
      onWatermark: (time) => sink.onWatermark(time),
      onIdle: (isIdle) => sink.onIdle(isIdle),
    };
  }
}
