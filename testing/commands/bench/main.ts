// npm run check -- bench [-- MEASURE…] [--against kafka] [--node 26] [--rounds N] [--quick] [--write] [--json]
// Measures how fast Blumfeld is and what it costs, and with `--against kafka` the same for Apache Kafka. Tests never
// assert speed: on shared machines only the ratios within one run mean something.
import { runOnNode } from "../compat/runner/other-node.ts";
import { brokerSuites } from "./broker-suites.ts";
import { clientNames, measureClients } from "./clients/client-measures.ts";
import { machineText, thisMachine } from "./machine.ts";
import type { Row } from "./measure.ts";
import { type Options, readOptions, usage } from "./options.ts";
import { platformSuites } from "./platform-suites.ts";
import { mustBePublishable } from "./report/admission.ts";
import { imageNodeMajor, publish } from "./report/files.ts";
import { choose } from "./suite.ts";
import { table } from "./table.ts";
import { keepCompilerThreads } from "./warm-up.ts";

const machine = thisMachine();
const withMachine = (text: string): string => `${machineText(machine)}\n${text}`;

/** Clients are measured alone and have a table of their own. */
async function runClients({ against, command, isJson, isQuick, names, rounds }: Options): Promise<string> {
  if (against !== undefined && against !== "kafka") throw new Error(`--against ${against}: it runs no clients`);
  const clients = clientNames.filter((name) => names.includes("clients") || names.includes(`clients-${name}`));
  const measured = await measureClients({ broker: against ?? "blumfeld", clients, rounds, isQuick, command });
  return isJson ? JSON.stringify({ machine, results: measured.results }) : withMachine(measured.table);
}

/** A measure that is refused does not end the run, because the remaining ones may be complete. */
function write(rows: readonly Row[]): void {
  const words = process.argv.slice(2).filter((word) => word !== "--write" && word !== "--json");
  const problems = publish(rows, { command: `npm run check -- bench ${words.join(" ")}`, machine });
  for (const problem of problems) process.stderr.write(`not written: ${problem}\n`);
  if (problems.length > 0) process.exitCode = 1;
}

async function runSuites(options: Options): Promise<string> {
  const choices = choose([...brokerSuites(options), ...platformSuites(options)], options);
  const otherName = options.against ?? choices[0]!.suite.peers?.[0] ?? "kafka";
  const names = choices.flatMap(({ chosen }) => chosen);
  if (options.isWriting) mustBePublishable({ ...options, names }, machine.node, imageNodeMajor());
  const rows: Row[] = [];
  for (const { chosen, suite } of choices)
    for await (const some of suite.run(chosen)) {
      // A run that is cut off still leaves these figures.
      process.stderr.write(`${table(some, otherName)}\n\n`);
      rows.push(...some);
      if (options.isWriting) write(some);
    }
  if (rows.some((row) => row.missing !== undefined)) process.exitCode = 1;
  return options.isJson ? JSON.stringify({ machine, rows }, null, 2) : withMachine(table(rows, otherName));
}

async function run(options: Options): Promise<string> {
  process.stderr.write(`${machineText(machine)}\n`);
  keepCompilerThreads();
  if (!options.names.some((name) => name.startsWith("clients"))) return runSuites(options);
  if (options.isWriting) throw new Error("--write: the manual's table of clients comes from the measure client-cpu");
  return runClients(options);
}

try {
  const options = readOptions();
  const { nodeMajor } = options;
  if (nodeMajor !== undefined && nodeMajor !== Number.parseInt(machine.node, 10))
    process.exitCode = await runOnNode(nodeMajor, ["--import", "tsx", ...process.argv.slice(1)]);
  else process.stdout.write(`${options.isHelp ? usage : await run(options)}\n`);
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
