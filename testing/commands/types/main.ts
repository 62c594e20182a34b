// npm run check -- types: every column type through every source, converter and sink. See docs/data/connect/types.md.
import { readCommandLine } from "../../support/command-line.ts";
import { checkTypes } from "./check.ts";
import { faultsOf, limitOf } from "./limits.ts";

const usage = `npm run check -- types [OPTIONS]
  --seed N        chooses the tables' definitions and statements (default: a new one)
  --share X       tries this share of all combinations, from 0 to 1 (default 1)
  --column REGEX  only these column types, such as 'PostgreSQL time'
  --sink REGEX    only these sinks, such as 'Parquet|SQL table'
Needs PostgreSQL, MariaDB, Python, Java for OpenSearch, and micromamba for the other servers.
`;
const text = { type: "string" } as const;
const { values } = readCommandLine(usage, { options: { seed: text, share: text, column: text, sink: text } });
const seed = Number(values.seed ?? Date.now() % 1_000_000);
const column = RegExp(values.column ?? "");
const sink = RegExp(values.sink ?? "");
const say = (line: string): void => void process.stdout.write(`${line}\n`);

const { deliveries, results } = await checkTypes({
  seed,
  share: Number(values.share ?? 1),
  takesColumn: ({ database, name }) => column.test(`${database} ${name}`),
  takesSink: (name) => sink.test(name),
  onProgress(done, total) {
    const bar = "█".repeat(Math.round((30 * done) / total)).padEnd(30, "░");
    if (process.stderr.isTTY) process.stderr.write(`\r${bar} ${done} of ${total} tables${done === total ? "\n" : ""}`);
  },
});

const faults = faultsOf(results);
for (const fault of faults) say(`FAIL  ${fault}`);
const explained = results.filter((result) => result.verdict !== "same" && limitOf(result) !== undefined);
const count = (list: typeof results, verdict: string): number => list.filter((each) => each.verdict === verdict).length;
say(`seed ${seed}: ${results.length} combinations, in which the sinks got ${deliveries} different inputs`);
say(`${count(results, "same")} arrived as they were`);
say(`${count(explained, "refused")} were refused and ${count(explained, "changed")} changed, as the manual says`);
say(`${results.length - faults.length} passed, ${faults.length} failed`);
process.exitCode = faults.length === 0 && results.length > 0 ? 0 : 1;
