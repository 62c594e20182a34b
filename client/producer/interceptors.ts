// Kafka's ProducerInterceptor: a program's own code that may change a record before it is put into a batch, and that is told whether the record was written. If
// an interceptor throws, the error is logged and has no other effect.

import type { Logger } from "@blumfeld/core/base";
import { callObserver } from "../base/callbacks.ts";
import type { ClientFacts } from "../base/client-facts.ts";
import { KafkaError } from "../base/errors.ts";
import type { ProducerRecord, RecordMetadata } from "../base/records.ts";
import { type SendCall, SendListError } from "./calls.ts";

/** Your own code between `send` and the brokers. */
export interface ProducerInterceptor {
  /** Returns the record to send: `record` itself or another one. Its key and value are already text or bytes, even if the topic is a typed one. */
  onSend?(record: ProducerRecord, client: ClientFacts): ProducerRecord;
  /** Called for each record that `onSend` was given, once the record is acknowledged or refused. `record` is the record as it was sent. */
  onResult?(result: RecordMetadata | KafkaError, record: ProducerRecord, client: ClientFacts): void;
}

export class Interceptors {
  readonly #all: readonly ProducerInterceptor[];
  readonly #logger: Logger;
  readonly #client: ClientFacts;
  readonly #sentBy = new WeakMap<SendCall, readonly ProducerRecord[]>();

  constructor(all: readonly ProducerInterceptor[], logger: Logger, client: ClientFacts) {
    this.#all = all;
    this.#logger = logger;
    this.#client = client;
  }

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  /** Calls `onSend` for each record and returns the records to send. They are remembered for this call, so that `watch` can report the result of each. */
  onSend(records: readonly ProducerRecord[], call: SendCall): readonly ProducerRecord[] {
    const sent = records.map((record) => this.#onSend(record));
    this.#sentBy.set(call, sent);
    return sent;
  }

  /** Waits until every record of the call has its result, and reports the results to the interceptors. */
  watch(call: SendCall, settled: Promise<RecordMetadata | readonly RecordMetadata[]>): void {
    const notify = (results: readonly (RecordMetadata | KafkaError)[]): void => {
      this.#sentBy.get(call)?.forEach((record, at) => {
        if (record instanceof KafkaError) return;
        for (const interceptor of this.#all)
          this.#guarded(() => interceptor.onResult?.(results[at]!, record, this.#client));
      });
    };
    settled.then(
      (results) => notify(Array.isArray(results) ? results : [results as RecordMetadata]),
      (error: unknown) => {
        if (error instanceof SendListError) notify(error.results);
        else if (error instanceof KafkaError) notify([error]);
      },
    );
  }

  /**
   * Calls the interceptors in the order of the option `interceptors`. If the record could not be encoded, a KafkaError is in its place, which is returned
   * unchanged.
   */
  #onSend(record: ProducerRecord): ProducerRecord {
    if (record instanceof KafkaError) return record;
    let sent = record;
    for (const interceptor of this.#all) sent = this.#guarded(() => interceptor.onSend?.(sent, this.#client)) ?? sent;
    return sent;
  }

  #guarded<Result>(call: () => Result): Result | undefined {
    return callObserver("a producer interceptor", this.#logger, call);
  }
}
