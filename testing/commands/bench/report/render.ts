// Turns the stored results into the marked blocks of docs/reference/performance.md and README.md. What was not measured is
// omitted.
import { machineText } from "../machine.ts";
import { medianText, type Result, ratioOf, ratioText, roundsText } from "./result.ts";
import { type Section, sectionOf, sections } from "./sections.ts";

const tableRow = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;

type Table = readonly [head: readonly string[], rows: readonly (readonly string[])[]];

function gridOf(results: readonly Result[]): Table {
  const columns = new Set<string>();
  const rows = new Map<string, string[]>();
  for (const { figure, ours, unit } of results) {
    const [row, column] = figure.split(": ") as [string, string];
    columns.add(unit === "" ? column : `${column} (${unit})`);
    rows.set(row, [...(rows.get(row) ?? [row]), medianText(ours)]);
  }
  return [["work", ...columns], [...rows.values()]];
}

function listOf({ labelOf, peer }: Section, results: readonly Result[]): Table {
  const head = peer === undefined ? ["measure", "figure"] : ["measure", "Blumfeld", peer.title, "ratio"];
  const rows = results.map((result) => [
    // The label of a plain rate says what is counted in a second.
    ["", "/s"].includes(result.unit) ? labelOf(result)! : `${labelOf(result)} (${result.unit})`,
    roundsText(result.ours),
    ...(peer === undefined ? [] : [roundsText(result.theirs), ratioText(result)]),
  ]);
  return [head, rows];
}

function sectionText(section: Section, results: readonly Result[]): string {
  const { isGrid, text, title } = section;
  const [head, rows] = isGrid === true ? gridOf(results) : listOf(section, results);
  const table = [head, head.map(() => "---"), ...rows].map(tableRow).join("\n");
  const origins = new Set(results.map(({ command, machine }) => `From \`${command}\`,\nwith ${machineText(machine)}.`));
  return [`## ${title}`, text, table, ...origins].join("\n\n");
}

export function pageBlocks(results: readonly Result[]): Record<string, string> {
  const parts = sections.flatMap((section) => {
    const shown = results.filter((each) => sectionOf(each.measure) === section && section.labelOf(each) !== undefined);
    return shown.length === 0 ? [] : [sectionText(section, shown)];
  });
  return { tables: `\n\n${parts.map((part) => `${part}\n\n`).join("")}` };
}

/** The lowest and the highest ratio, or one ratio if they are the same. */
function ratiosText(results: readonly Result[]): string {
  const ratios = [...results].sort((one, other) => ratioOf(one) - ratioOf(other)).map(ratioText);
  return [...new Set([ratios[0], ratios.at(-1)])].join(" to ");
}

export function readmeBlocks(results: readonly Result[]): Record<string, string> {
  /** Words the results whose measure and figure match, if there are any. */
  const quote = (pattern: RegExp, words: (first: Result, all: Result[]) => string): string => {
    const found = results.filter(({ figure, measure }) => pattern.test(`${measure}: ${figure}`));
    return found.length === 0 ? "" : words(found[0]!, found);
  };
  const both = ({ ours, theirs, unit }: Result): string =>
    `${medianText(ours)} ${unit}, and Kafka's is ${medianText(theirs)} ${unit}`;
  const coreWrites = /^core-(plain|tls|zstd|partitions): throughput$/;
  const speed = [
    quote(
      coreWrites,
      ({ machine }, all) =>
        `On one core (${machine.processor}), a broker accepts ${ratiosText(all)} times Apache Kafka's throughput.`,
    ),
    quote(
      /^core-fetch: throughput$/,
      (fetch) => `On one core, it serves consumers at ${ratioText(fetch)} times Kafka's rate.`,
    ),
    quote(
      /^headline: end-to-end p99$/,
      (p99) => `With three brokers on one core, the p99 from producer to consumer is ${both(p99)}.`,
    ),
    quote(
      /^pipeline-one: .*, (100|2,000) rows a second: CPU time for a row$/,
      ({ machine }, all) =>
        `From PostgreSQL to a sum, a steady stream takes ${ratiosText(all)} times the CPU time of Apache Kafka, Debezium and Kafka Streams (${machine.processor}).`,
    ),
    quote(/^busy-disk: ack p99$/, (p99) => `On a saturated disk, the p99 of an acknowledgement is ${both(p99)}.`),
    quote(
      /^sql q\d+: events in a second of CPU time$/,
      (_, all) =>
        `For the same CPU time, the measured SQL queries process ${ratiosText(all)} times as many events as Apache Flink.`,
    ),
  ];
  const headline = [
    quote(
      /^headline: records for each CPU second/,
      (rate) =>
        `\n   At 5,000 records a second on 100 partitions, with three replicas, \`acks=all\` and TLS, it handles\n   **${ratioText(rate)} times Apache Kafka's records for each CPU second** (${rate.machine.processor}).`,
    ),
    quote(
      /^headline: RSS/,
      ({ ours, theirs }) =>
        `\n   The three brokers use ${medianText(ours)} MB, and Kafka's, with heaps of 1 GB, use ${medianText(theirs)} MB.`,
    ),
  ];
  // Apache Kafka does not hold the headline's rate on every machine.
  const singleBroker = [
    quote(
      coreWrites,
      (_, all) => `\n   On one core, a single broker accepts **${ratiosText(all)} times Apache Kafka's writes**.`,
    ),
    quote(
      /^core-partitions: RSS$/,
      (memory) => `\n   With 1,000 partitions, its memory is ${both(memory)}, with a heap of 1 GB.`,
    ),
  ];
  return {
    headline: headline.join("") || singleBroker.join(""),
    start: quote(
      /^start: startBroker/,
      ({ ours }) => `\n   In Node, each broker after the first starts in ${medianText(ours)} ms.`,
    ),
    speed: `\n\n${speed.map((line) => line && `- ${line}\n`).join("")}\n`,
  };
}

/** Replaces what is between `<!-- bench:NAME -->` and `<!-- /bench -->`, for each name. */
export function withBlocks(page: string, blocks: Readonly<Record<string, string>>): string {
  return Object.entries(blocks).reduce((text, [name, block]) => {
    const opening = `<!-- bench:${name} -->`;
    const start = text.indexOf(opening);
    const end = text.indexOf("<!-- /bench -->", start);
    if (start < 0 || end < 0) throw new Error(`the page lacks the marks ${opening} and <!-- /bench -->; restore them`);
    return text.slice(0, start + opening.length) + block + text.slice(end);
  }, page);
}
