import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { blumPath } from "../../../support/started-process.ts";
import { type Figure, judge, type Row } from "../measure.ts";
import { productionFigures } from "../production-measure.ts";
import { compilerFigure } from "../steps.ts";
import type { SubjectName } from "../subject.ts";
import { admit, mustBePublishable, type Run } from "./admission.ts";
import { imageNodeMajor, publish, resultsPath } from "./files.ts";
import { pageBlocks, readmeBlocks, withBlocks } from "./render.ts";

const machine = { node: "24.1.0", processor: "a Xeon", coreCount: 2, memoryGigabytes: 8, system: "Linux" };
const origin = { command: "bench it", machine };
const throughput: Figure = { name: "throughput", unit: "MB/s", better: "higher" };
const rowOf = (measure: string, ours: number[], theirs: number[], figure = throughput): Row =>
  judge(measure, figure, new Map<SubjectName, number[]>().set("blumfeld", ours).set("kafka", theirs));
const plain = rowOf("core-plain", [1234, 900, 600.4], [300, 300, 300]);
const tls = rowOf("core-tls", [97, 97, 97], [100, 100, 100]);
const resultsOf = (...rows: Row[]) => admit([], rows, origin).results;
const run: Run = {
  against: "kafka",
  command: undefined,
  isQuick: false,
  names: ["headline", "start"],
  blum: blumPath,
  parallelism: 1,
  rounds: 3,
};

test.each<[Partial<Run>, string]>([
  [{ isQuick: true }, "remove --quick"],
  [{ rounds: 2 }, "--rounds is 2, and must be at least 3"],
  [{ command: "other" }, "remove --broker"],
  [{ blum: "other/bin/blum" }, "remove --blum"],
  [{ parallelism: 2 }, "remove --parallelism"],
  [{ against: undefined }, "headline needs --against kafka"],
  [{ names: ["start", "mqtt"] }, "no table for mqtt"],
])("a run with %o is refused", (change, message) => {
  expect(() => mustBePublishable({ ...run, ...change }, "24.1.0", 24)).toThrow(message);
});

test("only the image's version of Node is accepted", () => {
  const major = imageNodeMajor();
  expect(() => mustBePublishable(run, `${major}.1.0`, major)).not.toThrow();
  expect(() => mustBePublishable(run, "20.19.0", major)).toThrow(`add --node ${major}`);
});

test.each<[string, Row]>([
  ["failed: kafka: too slow", { ...plain, missing: "kafka: too slow" }],
  ["lacks 3 valid rounds", rowOf("core-plain", [1, 2], [1, 2, 3])],
  ["lacks 3 valid rounds", rowOf("core-plain", [1, 2, 3], [])],
  ["lacks 3 valid rounds", rowOf("core-plain", [1, 2, Number.NaN], [1, 2, 3])],
  ["compilers took 11 %", rowOf("core-plain", [0, 0, 0], [1, 11, 12], compilerFigure)],
  ["no table for mqtt", { ...plain, measure: "mqtt" }],
])("the stored figures stay if a measure is refused: %s", (problem, row) => {
  const stored = resultsOf(plain);
  expect(admit(stored, [row], origin)).toEqual({ results: stored, problems: [expect.stringContaining(problem)] });
});

test("the page has only the measured sections, with ranges, ratios, the command and the machine", () => {
  const hidden = rowOf("core-plain", [], [], { ...throughput, name: "load generator CPU" });
  const limit = rowOf("core-limit", [1.26, 2, 3], [], { ...throughput, name: "throughput of a bare program" });
  const { tables = "" } = pageBlocks(resultsOf(limit, plain, hidden, rowOf("core-tls", [1, 1, 1], [0, 0, 0])));
  expect(tables.match(/^(##|\| [^-]).*/gm)).toEqual([
    "## One broker on one core",
    "| measure | Blumfeld | Apache Kafka 4.4 | ratio |",
    "| produce, batches of 16 KiB (MB/s) | 900 (600 to 1,230) | 300 | 3.0 |",
    "| produce over TLS (MB/s) | 1 | 0 |  |",
    "## The limit of one core",
    "| measure | figure |",
    "| receive and write (MB/s) | 2 (1.3 to 3) |",
  ]);
  expect(tables.split("From `bench it`,\nwith Node 24.1.0 on 2 cores of a Xeon, 8 GB, Linux.")).toHaveLength(3);
});

test("the README quotes the headline's figures, and nothing that was not measured", () => {
  const rows = productionFigures(3).map((figure, at) => rowOf("headline", [50 + at, 0, 99], [20, 20, 20], figure));
  const { headline, speed, start } = readmeBlocks(resultsOf(...rows));
  expect(headline).toMatch(/\*\*2\.5 times .* use 53 MB, .* use 20 MB/s);
  expect(speed!.trim()).toMatch(/^- .* is 52 ms, and Kafka's is 20 ms\.$/);
  expect(start).toBe("");
});

test("a page without its marks is refused", () => {
  expect(() => withBlocks("<!-- /bench -->", { speed: "" })).toThrow("<!-- bench:speed -->");
  expect(() => withBlocks("<!-- bench:speed -->", { speed: "" })).toThrow("lacks the marks");
});

test("each measure is stored at once, and replaces only its own earlier figures", () => {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-report-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const marked = (...names: string[]) => names.map((name) => `(<!-- bench:${name} -->stale<!-- /bench -->)`).join("");
  const files = {
    [resultsPath]: "",
    "docs/reference/performance.md": marked("tables"),
    "README.md": marked("headline", "start", "speed"),
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  for (const row of [{ ...plain, measure: "core-tls" }, plain, tls]) expect(publish([row], origin, root)).toEqual([]);
  const [results, page, readme] = Object.keys(files).map((path) => readFileSync(join(root, path), "utf8"));
  expect(results!.match(/"ours":\[.*?\]/g)).toEqual(['"ours":[1234,900,600.4]', '"ours":[97,97,97]']);
  expect(page).toContain("| produce over TLS (MB/s) | 97 | 100 | 0.97 |");
  expect(readme).toContain("accepts 0.97 to 3.0 times");
  expect(readme).toContain("a single broker accepts **0.97 to 3.0 times");
  expect(readme).toContain("(<!-- bench:start --><!-- /bench -->)(");
});
