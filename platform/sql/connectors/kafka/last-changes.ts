// Holds back the records of an `upsert-kafka` table for a moment, so that only the last one of each key is written.
import type { ProducerRecord } from "@blumfeld/client";
import type { TimerHandle, Timers } from "@blumfeld/core/base";
import type { KafkaTableOptions } from "./kafka-options.ts";

export class LastChanges {
  readonly #bounds: NonNullable<KafkaTableOptions["buffer"]>;
  readonly #timers: Timers;
  readonly #send: (records: readonly ProducerRecord[]) => void;
  readonly #records = new Map<string, ProducerRecord>();
  #timer: TimerHandle | null = null;

  /** A timer may call `send`, so it must not throw. */
  constructor(
    bounds: NonNullable<KafkaTableOptions["buffer"]>,
    timers: Timers,
    send: (records: readonly ProducerRecord[]) => void,
  ) {
    this.#bounds = bounds;
    this.#timers = timers;
    this.#send = send;
  }

  add(record: ProducerRecord): void {
    this.#records.set(`${record.topic} ${Buffer.from((record.key ?? []) as Uint8Array).toString("latin1")}`, record);
    if (this.#records.size >= this.#bounds.keysMax) this.flush();
    else this.#timer ??= this.#timers.after(this.#bounds.waitMs, () => this.flush());
  }

  flush(): void {
    const records = [...this.#records.values()];
    this.clear();
    this.#send(records);
  }

  clear(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#records.clear();
  }
}
