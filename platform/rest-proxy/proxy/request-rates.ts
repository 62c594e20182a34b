// Rates and latencies of requests. These metrics have the same names as those of Confluent's REST Proxy in Prometheus, where they come from JMX. They cover the
// last 30 to 60 seconds, as in the original.
import type { Clock, Meter } from "@blumfeld/core/base";

const windowMs = 30_000;

interface Window {
  readonly beginMs: number;
  requestCount: number;
  errorCount: number;
  latencySum: number;
  latencyMax: number;
}

export class RequestRates {
  readonly #clock: Clock;
  #current: Window;
  #last: Window | null = null;

  constructor(clock: Clock, meter: Meter) {
    this.#clock = clock;
    this.#current = emptyWindow(clock.monotonicMs());
    const read = this.#read.bind(this);
    meter.gauge("kafka_rest_jersey_metrics_request_rate", "Requests a second.", () =>
      read(({ requestCount }, seconds) => requestCount / seconds),
    );
    meter.gauge("kafka_rest_jersey_metrics_request_error_rate", "Requests a second whose response was an error.", () =>
      read(({ errorCount }, seconds) => errorCount / seconds),
    );
    meter.gauge(
      "kafka_rest_jersey_metrics_request_latency_avg",
      "Time until the response of a request begins, on average, in ms.",
      () => read(({ latencySum, requestCount }) => latencySum / Math.max(1, requestCount)),
    );
    meter.gauge(
      "kafka_rest_jersey_metrics_request_latency_max",
      "The longest time until a response began, in ms.",
      () => read(({ latencyMax }) => latencyMax),
    );
  }

  /** Call this when a request has been answered. `beganMs`: when the request came, by the monotonic clock. */
  note(beganMs: number, isError: boolean): void {
    const nowMs = this.#clock.monotonicMs();
    const window = this.#at(nowMs);
    window.requestCount++;
    if (isError) window.errorCount++;
    window.latencySum += nowMs - beganMs;
    window.latencyMax = Math.max(window.latencyMax, nowMs - beganMs);
  }

  #at(nowMs: number): Window {
    const age = nowMs - this.#current.beginMs;
    if (age >= windowMs) {
      this.#last = age < 2 * windowMs ? this.#current : null;
      this.#current = emptyWindow(nowMs);
    }
    return this.#current;
  }

  #read(figure: (sum: Omit<Window, "beginMs">, seconds: number) => number): number {
    const nowMs = this.#clock.monotonicMs();
    const current = this.#at(nowMs);
    const last = this.#last ?? emptyWindow(current.beginMs);
    const sum = {
      requestCount: current.requestCount + last.requestCount,
      errorCount: current.errorCount + last.errorCount,
      latencySum: current.latencySum + last.latencySum,
      latencyMax: Math.max(current.latencyMax, last.latencyMax),
    };
    return figure(sum, Math.max(windowMs, nowMs - last.beginMs) / 1000);
  }
}

const emptyWindow = (beginMs: number): Window => ({
  beginMs,
  requestCount: 0,
  errorCount: 0,
  latencySum: 0,
  latencyMax: 0,
});
