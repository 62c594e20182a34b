// The README quotes docs/performance.md. Each quotation is built here from that page's tables, so the two cannot differ.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const readme = read("README.md").replace(/\s+/g, " ");
const measurements = read("docs/performance.md");

/** The medians of the rows whose label begins like this. */
function rowsOf(label: string) {
  const rows = measurements.split("\n").filter((line) => line.startsWith(`| ${label}`));
  return rows.map((row) => {
    const [, , ours, theirs, ratio] = row.split("|").map((cell) => /[\d,.]+/.exec(cell)?.[0]);
    return { ours, theirs, ratio };
  });
}

function rowOf(label: string) {
  const rows = rowsOf(label);
  expect(rows, `the rows of docs/performance.md that begin with "${label}"`).toHaveLength(1);
  return rows[0]!;
}

function quotations(): string[] {
  const rate = rowOf("the highest sustained rate");
  const memory = rowOf("memory of the three brokers after the search");
  const factor = "zero one two three four five six seven eight nine".split(" ")[Math.floor(Number(rate.ratio))];
  const worstQuery = Math.min(...rowsOf("q").flatMap(({ ratio }) => (ratio === undefined ? [] : Number(ratio))));
  return [
    `about ${factor} times Apache Kafka's rate, but only with all brokers and clients on two shared cores`,
    `${Math.round(100 * Number(memory.ratio))} % of its memory`,
    `under 500 ms | ${rate.ours} | ${rate.theirs} |`,
    `memory of the three brokers | ${memory.ours} MB | ${memory.theirs} MB |`,
    `one broker accepts ${rowOf("produce, batches of 64 KiB with").ratio} times`,
    `1,000 partitions it reaches ${rowOf("1,000 partitions;").ratio} times`,
    `far behind ${rowOf("two consumers far behind").ratio} times`,
    `an acknowledgement is ${rowOf("p99 of an acknowledgement, in ms").ratio} times`,
    `SQL processes ${rowOf("**geometric mean**").ratio} times`,
    `writes files reaches ${rowOf("q10:").ratio} times`,
    `the worst query ${worstQuery.toFixed(2)} times`,
  ];
}

test("the README has the figures of docs/performance.md", () => {
  expect(quotations().filter((text) => !readme.includes(text))).toEqual([]);
});

test("the README has no ratio, rate or size that is not compared here", () => {
  const rest = quotations().reduce((text, quotation) => text.replace(quotation, ""), readme);
  expect(rest.match(/\S+ times\b|[\d,.]+ ?(%|×|[MG]B\b|\/s\b)/g)).toBeNull();
});
