// Implements the Meter port as a registry that renders Prometheus text (format 0.0.4). The registry is this project's own, because on the hot path a counter
// must cost no more than one addition to a field. It renders only on request and serves no HTTP itself.
import {
  assert,
  type Counter,
  type Histogram,
  type Labels,
  type Meter,
  type MetricReading,
  sleep,
} from "@blumfeld/core/base";
import { systemTimers } from "../process/index.ts";

type Kind = "counter" | "gauge" | "histogram";

interface Family {
  readonly kind: Kind;
  readonly help: string;
  /** The metric's time series. The key of each is the text of its labels. So if two callers create the same series, both get the same counter or histogram. */
  readonly series: Map<string, { readonly instrument: Counter | Histogram | null; render(name: string): string }>;
}

/** The content type that Prometheus expects. */
export const metricsContentType = "text/plain; version=0.0.4; charset=utf-8";
/** The most series in one metric. Without a bound, a label whose values clients choose would grow without end. */
export const metricSeriesCountMax = 10_000;
/** How long the output of metrics may block the event loop before other work can run. */
const readingTurnMsMax = 2;
const linesPerPart = 1_000;

export class MetricRegistry implements Meter {
  readonly #families = new Map<string, Family>();
  readonly #collectors: ((reading: MetricReading) => Promise<void>)[] = [];
  #reading: Promise<readonly string[]> | null = null;

  counter(name: string, help: string, labels?: Labels): Counter {
    return this.#series(name, "counter", help, labels, (labelText) => {
      let total = 0;
      return {
        instrument: {
          add(amount: number) {
            total += amount;
          },
        },
        render: (family) => `${family}${labelText} ${numberText(total)}\n`,
      };
    }) as Counter;
  }

  gauge(name: string, help: string, read: () => number, labels?: Labels): void {
    this.#series(name, "gauge", help, labels, (labelText) => ({
      instrument: null,
      render: (family) => `${family}${labelText} ${numberText(read())}\n`,
    }));
  }

  /** A counter whose value is kept elsewhere: `read` returns it each time the metrics are rendered. */
  observedCounter(name: string, help: string, read: () => number, labels?: Labels): void {
    this.#series(name, "counter", help, labels, (labelText) => ({
      instrument: null,
      render: (family) => `${family}${labelText} ${numberText(read())}\n`,
    }));
  }

  histogram(name: string, help: string, boundaries: readonly number[], labels?: Labels): Histogram {
    return this.#series(name, "histogram", help, labels, (labelText) => {
      const counts = new Float64Array(boundaries.length + 1);
      let sum = 0;
      const instrument = {
        observe(value: number) {
          sum += value;
          let bucket = 0;
          while (bucket < boundaries.length && value > boundaries[bucket]!) bucket++;
          counts[bucket]! += 1;
        },
      };
      return { instrument, render: (family) => renderHistogram(family, labelText, boundaries, counts, sum) };
    }) as Histogram;
  }

  collect(read: (reading: MetricReading) => Promise<void>): void {
    this.#collectors.push(read);
  }

  #series(
    name: string,
    kind: Kind,
    help: string,
    labels: Labels | undefined,
    create: (labelText: string) => { instrument: Counter | Histogram | null; render(name: string): string },
  ): Counter | Histogram | null {
    let family = this.#families.get(name);
    if (family === undefined) {
      family = { kind, help, series: new Map() };
      this.#families.set(name, family);
    }
    assert(family.kind === kind, `metric ${name} is a ${family.kind}, but was requested as a ${kind}`);
    const labelText = textOfLabels(labels);
    const known = family.series.get(labelText);
    if (known !== undefined && kind !== "gauge") return known.instrument;
    const made = create(labelText);
    if (family.series.size < metricSeriesCountMax) family.series.set(labelText, made);
    return made.instrument;
  }

  /** Name, type and help of every metric, for the documentation. */
  families(): { name: string; kind: Kind; help: string }[] {
    return [...this.#families].map(([name, { kind, help }]) => ({ name, kind, help }));
  }

  /** The text of all metrics. */
  async render(): Promise<string> {
    return (await this.parts()).join("");
  }

  /** The text of all metrics in parts, each small enough to send quickly. Simultaneous readers share one result. */
  parts(): Promise<readonly string[]> {
    this.#reading ??= this.#readAll().finally(() => {
      this.#reading = null;
    });
    return this.#reading;
  }

  async #readAll(): Promise<readonly string[]> {
    const collected = new CollectedFamilies();
    for (const collector of this.#collectors) await collector(collected);
    const parts: string[] = [];
    let startMs = performance.now();
    for (const part of this.#keptParts()) {
      parts.push(part);
      // Some metrics need a look at every partition. So after some time, pause here to let other work run, such as clients' requests.
      if (performance.now() - startMs < readingTurnMsMax) continue;
      await sleep(systemTimers, 0);
      startMs = performance.now();
    }
    return [...parts, ...collected.parts()];
  }

  /** The text of all metrics except those that were added with `collect`, which need asynchronous work. */
  renderKept(): string {
    return [...this.#keptParts()].join("");
  }

  *#keptParts(): Generator<string> {
    for (const [name, family] of this.#families) {
      let text = headOf(name, family.help, family.kind);
      for (const { render } of family.series.values()) text += render(name);
      yield text;
    }
  }
}

/** The metrics that collectors report when somebody requests the metrics. They are discarded after the answer. */
class CollectedFamilies implements MetricReading {
  readonly #families = new Map<string, { readonly head: string; readonly lines: string[] }>();
  #lastLabels: Labels | null = null;
  #lastText = "";

  gauge(name: string, help: string): (value: number, labels: Labels) => void {
    return this.#add(name, help, "gauge");
  }

  counter(name: string, help: string): (value: number, labels: Labels) => void {
    return this.#add(name, help, "counter");
  }

  #add(name: string, help: string, kind: Kind): (value: number, labels: Labels) => void {
    let family = this.#families.get(name);
    if (family === undefined) {
      family = { head: headOf(name, help, kind), lines: [] };
      this.#families.set(name, family);
    }
    const { lines } = family;
    return (value, labels) => {
      if (lines.length < metricSeriesCountMax)
        lines.push(`${name}${this.#formatLabels(labels)} ${numberText(value)}\n`);
    };
  }

  /** The labels as text. The last result is cached, because collectors report several values with the same labels in a row. */
  #formatLabels(labels: Labels): string {
    if (labels !== this.#lastLabels) {
      this.#lastLabels = labels;
      this.#lastText = textOfLabels(labels);
    }
    return this.#lastText;
  }

  *parts(): Generator<string> {
    for (const { head, lines } of this.#families.values()) {
      yield head;
      for (let at = 0; at < lines.length; at += linesPerPart) yield lines.slice(at, at + linesPerPart).join("");
    }
  }
}

function headOf(name: string, help: string, kind: Kind): string {
  return `# HELP ${name} ${help.replaceAll("\\", "\\\\").replaceAll("\n", "\\n")}\n# TYPE ${name} ${kind}\n`;
}

function renderHistogram(
  name: string,
  labelText: string,
  boundaries: readonly number[],
  counts: Float64Array,
  sum: number,
): string {
  const inner = labelText === "" ? "" : `${labelText.slice(1, -1)},`;
  let text = "";
  let total = 0;
  for (let bucket = 0; bucket <= boundaries.length; bucket++) {
    total += counts[bucket]!;
    const bound = bucket === boundaries.length ? "+Inf" : numberText(boundaries[bucket]!);
    text += `${name}_bucket{${inner}le="${bound}"} ${total}\n`;
  }
  return `${text}${name}_sum${labelText} ${numberText(sum)}\n${name}_count${labelText} ${total}\n`;
}

function textOfLabels(labels: Labels | undefined): string {
  if (labels === undefined) return "";
  const parts = Object.entries(labels).map(([name, value]) => {
    const escaped = value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
    return `${name}="${escaped}"`;
  });
  return parts.length === 0 ? "" : `{${parts.join(",")}}`;
}

function numberText(value: number): string {
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
}
