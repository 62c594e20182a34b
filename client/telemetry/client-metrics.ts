// The metrics that a producer or consumer collects for its cluster's operator, with the names of KIP-714. Costs a few additions per request and nothing per
// record. Averages, maxima and rates cover the time since they were last read.
import { ApiKey } from "@blumfeld/core/protocol";
import type { Metric } from "./otlp.ts";

export type ClientKind = "producer" | "consumer";

/** The names of the measured durations. Each is reported as `<name>.avg` and `<name>.max`, in milliseconds. */
export type DurationName =
  "produce.throttle.time" | "record.queue.time" | "fetch.manager.fetch.latency" | "coordinator.commit.latency";

/** Metrics are kept for each broker, but for no more brokers than this. */
const nodesMax = 1000;

class Durations {
  count = 0;
  totalMs = 0;
  maxMs = 0;

  add(ms: number): void {
    this.count++;
    this.totalMs += ms;
    if (ms > this.maxMs) this.maxMs = ms;
  }
}

export class ClientMetrics {
  readonly kind: ClientKind;
  readonly #durations = new Map<DurationName, Durations>();
  readonly #byNode = new Map<number, Durations>();
  readonly #gauges = new Map<string, () => number>();
  #connectionCount = 0;
  #connectionCountTaken = 0;

  constructor(kind: ClientKind) {
    this.kind = kind;
  }

  connected(): void {
    this.#connectionCount++;
  }

  /** Call this for each answer of a broker. `nodeId` undefined: the answer came from a bootstrap address, whose node is not known. */
  answered(nodeId: number | undefined, key: ApiKey, durationMs: number, answer: object): void {
    if (key === ApiKey.Fetch) this.took("fetch.manager.fetch.latency", durationMs);
    else if (key === ApiKey.OffsetCommit) this.took("coordinator.commit.latency", durationMs);
    else if (key === ApiKey.Produce && "throttleTimeMs" in answer)
      this.took("produce.throttle.time", Number(answer.throttleTimeMs));
    if (nodeId === undefined) return;
    let durations = this.#byNode.get(nodeId);
    if (durations === undefined) {
      if (this.#byNode.size >= nodesMax) return;
      durations = new Durations();
      this.#byNode.set(nodeId, durations);
    }
    durations.add(durationMs);
  }

  took(name: DurationName, durationMs: number): void {
    let durations = this.#durations.get(name);
    if (durations === undefined) {
      durations = new Durations();
      this.#durations.set(name, durations);
    }
    durations.add(durationMs);
  }

  /** Adds a metric whose value is the result of `value` at the time when the metrics are read. */
  gauge(name: string, value: () => number): void {
    this.#gauges.set(name, value);
  }

  /**
   * Returns the metrics for the time since the last call, which was `sinceMs` milliseconds ago. Averages, maxima and rates then start over. `isDelta`: sums
   * count what happened since the last call; otherwise, what happened since the client started.
   */
  take(sinceMs: number, isDelta: boolean): Metric[] {
    const prefix = `org.apache.kafka.${this.kind}.`;
    const created = this.#connectionCount - this.#connectionCountTaken;
    this.#connectionCountTaken = this.#connectionCount;
    const perSecond = created / Math.max(sinceMs / 1000, 0.001);
    const metrics: Metric[] = [
      { name: "connection.creation.rate", kind: "gauge", points: [{ value: perSecond }] },
      {
        name: "connection.creation.total",
        kind: "sum",
        points: [{ value: isDelta ? created : this.#connectionCount }],
      },
    ];
    const nodes = [...this.#byNode].map(([node, all]) => ({ all, attributes: { node_id: String(node) } }));
    if (nodes.length > 0) metrics.push(...averageAndMax("node.request.latency", nodes));
    for (const [name, all] of this.#durations) metrics.push(...averageAndMax(name, [{ all }]));
    for (const [name, value] of this.#gauges) metrics.push({ name, kind: "gauge", points: [{ value: value() }] });
    this.#byNode.clear();
    this.#durations.clear();
    return metrics.map((metric) => ({ ...metric, name: prefix + metric.name }));
  }
}

function averageAndMax(
  name: string,
  all: readonly { readonly all: Durations; readonly attributes?: Readonly<Record<string, string>> }[],
): Metric[] {
  const points = (value: (durations: Durations) => number): Metric["points"] =>
    all.map(({ all: durations, attributes }) => ({
      value: value(durations),
      ...(attributes === undefined ? {} : { attributes }),
    }));
  return [
    { name: `${name}.avg`, kind: "gauge", points: points(({ count, totalMs }) => totalMs / count) },
    { name: `${name}.max`, kind: "gauge", points: points(({ maxMs }) => maxMs) },
  ];
}
