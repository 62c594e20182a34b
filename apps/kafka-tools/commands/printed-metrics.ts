// `--print-metrics`: prints a client's metrics with the names and columns of Java's clients. A `PrintedMetrics` object counts what the client with the given
// client id does after the object was created.
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { ProduceEvent, RequestEvent } from "@blumfeld/client";

/** Collects the count, sum and maximum of a metric's values. */
class Measure {
  count = 0;
  sum = 0;
  max = 0;

  add(value: number): void {
    this.count++;
    this.sum += value;
    this.max = Math.max(this.max, value);
  }

  get average(): number {
    return this.count === 0 ? Number.NaN : this.sum / this.count;
  }
}

const channels = { request: "blumfeld.client.request", produce: "blumfeld.client.produce" } as const;

export class PrintedMetrics {
  readonly #kind: "producer" | "consumer";
  readonly #clientId: string;
  readonly #latency = new Measure();
  readonly #fetchLatency = new Measure();
  readonly #batchBytes = new Measure();
  readonly #batchRecords = new Measure();
  readonly #queueMs = new Measure();
  #responseBytes = 0;
  #errorCount = 0;

  constructor(kind: "producer" | "consumer", clientId: string) {
    this.#kind = kind;
    this.#clientId = clientId;
    subscribe(channels.request, this.#onRequest);
    subscribe(channels.produce, this.#onProduce);
  }

  readonly #onRequest = (message: unknown): void => {
    const { api, clientId, durationMs, responseBytes } = message as RequestEvent;
    if (clientId !== this.#clientId) return;
    this.#latency.add(durationMs);
    this.#responseBytes += responseBytes;
    if (api === "Fetch" || api === "ShareFetch") this.#fetchLatency.add(durationMs);
  };

  readonly #onProduce = (message: unknown): void => {
    const { bytes, clientId, durationMs, error, recordCount } = message as ProduceEvent;
    if (clientId !== this.#clientId) return;
    if (error !== null) this.#errorCount += recordCount;
    this.#batchBytes.add(bytes);
    this.#batchRecords.add(recordCount);
    this.#queueMs.add(durationMs);
  };

  /** Stops counting and returns the metrics as text. `consumed`: the records and bytes that a consumer has returned to the program. */
  end(consumed: { readonly count: number; readonly bytes: number } = { count: 0, bytes: 0 }): string {
    unsubscribe(channels.request, this.#onRequest);
    unsubscribe(channels.produce, this.#onProduce);
    const common = {
      "metrics:incoming-byte-total": this.#responseBytes,
      "metrics:request-latency-avg": this.#latency.average,
      "metrics:request-latency-max": this.#latency.max,
      "metrics:request-total": this.#latency.count,
    };
    const own =
      this.#kind === "producer"
        ? {
            "metrics:batch-size-avg": this.#batchBytes.average,
            "metrics:batch-size-max": this.#batchBytes.max,
            "metrics:record-error-total": this.#errorCount,
            "metrics:record-queue-time-avg": this.#queueMs.average,
            "metrics:record-queue-time-max": this.#queueMs.max,
            "metrics:record-send-total": this.#batchRecords.sum,
            "metrics:records-per-request-avg": this.#batchRecords.average,
          }
        : {
            "fetch-manager-metrics:bytes-consumed-total": consumed.bytes,
            "fetch-manager-metrics:fetch-latency-avg": this.#fetchLatency.average,
            "fetch-manager-metrics:fetch-latency-max": this.#fetchLatency.max,
            "fetch-manager-metrics:fetch-total": this.#fetchLatency.count,
            "fetch-manager-metrics:records-consumed-total": consumed.count,
          };
    const rows = Object.entries({ ...common, ...own })
      .map(([name, value]) => [`${this.#kind}-${name}:{client-id=${this.#clientId}}`, value.toFixed(3)] as const)
      .sort();
    const width = Math.max(...rows.map(([name]) => name.length));
    const lines = rows.map(([name, value]) => `${name.padEnd(width)} : ${value}\n`);
    return `\n${"Metric Name".padEnd(width)}   Value\n${lines.join("")}`;
  }
}
