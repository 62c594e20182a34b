// npm run compat: runs clients of other projects against a broker. See README.md.
import { parseArgs } from "node:util";
import { dataDirsRun } from "./data-dirs/runs.ts";
import { ourCommand } from "./runner/broker.ts";
import { onThreeNodes } from "./runner/clients.ts";
import { kafkaVersion, previousKafkaVersion } from "./runner/kafka.ts";
import { nodeCounts } from "./runner/nodes.ts";
import { placesOfMachine, runParts } from "./runner/parts.ts";
import { counts, reportJson, reportText } from "./runner/report.ts";
import type { SessionOptions } from "./runner/session.ts";
import { defaultNames, namesOnlyByName, partsOf, sets } from "./runs.ts";

const setLines = Object.entries(sets)
  .filter(([, names]) => names !== defaultNames)
  .map(([name, names]) => `${name} = ${names.join(" ")}`);

const usage = `npm run check -- compat [OPTIONS] [NAME ...]

Runs other people's clients against a broker; without names all of: ${defaultNames.join(", ")}.
A set's name stands for several, default for those above:
  ${setLines.join("\n  ")}

  --against kafka        against Apache Kafka, which proves the programs themselves (default: our broker)
  --kafka 4.3|4.4        the release of Apache Kafka in mixed and kafka-opens-ours (default: 4.4)
  --broker 'COMMAND'     start the broker by this command line, {props} being its properties file
                         (default: ${ourCommand})
  --bootstrap HOST:PORT  against a broker that already runs
  --nodes 1|3            that many brokers (default: 3 for ${[...onThreeNodes].join(", ")}; else 1)
  --jobs N               that many runs side by side; 1 is one after another (default: what the machine has
                         processors and memory for, here ${placesOfMachine()})
  --sniffed              clients connect through \`blum sniff\`, which they must not notice
  --json                 one JSON document on standard output instead of the table
  --verbose              print every line of every program
  --keep                 keep the broker's data directory
  --list                 print the names and the sets
`;

const jobsMax = 64;

function options() {
  const parsed = parseArgs({
    allowPositionals: true,
    options: {
      against: { type: "string" },
      kafka: { type: "string" },
      broker: { type: "string" },
      bootstrap: { type: "string" },
      nodes: { type: "string" },
      jobs: { type: "string" },
      json: { type: "boolean", default: false },
      verbose: { type: "boolean", default: false },
      keep: { type: "boolean", default: false },
      sniffed: { type: "boolean", default: false },
      list: { type: "boolean", default: false },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  const { values } = parsed;
  if (values.against !== undefined && values.against !== "kafka")
    throw new Error(`--against ${values.against}: only kafka is known`);
  const ways = [values.against, values.broker, values.bootstrap].filter((value) => value !== undefined);
  if (ways.length > 1) throw new Error("give one of --against, --broker and --bootstrap");
  if (values.broker !== undefined && !values.broker.includes("{props}"))
    throw new Error("--broker has no {props} in it");
  const nodes = nodeCounts.find((count) => String(count) === values.nodes);
  if (values.nodes !== undefined && nodes === undefined)
    throw new Error(`--nodes ${values.nodes}: ${nodeCounts.join(" or ")} is wanted`);
  // With `--bootstrap`, all runs share one broker and would disturb each other. So they then run one after another, unless `--jobs` says otherwise.
  const jobs = Number(values.jobs ?? (values.bootstrap === undefined ? placesOfMachine() : 1));
  if (!Number.isInteger(jobs) || jobs < 1 || jobs > jobsMax)
    throw new Error(`--jobs ${values.jobs}: a number from 1 to ${jobsMax} is wanted`);
  const positionals = parsed.positionals.length === 0 ? ["default"] : parsed.positionals;
  const names = new Set(positionals.flatMap((name) => sets[name] ?? [name]));
  for (const name of names) {
    if (!defaultNames.includes(name) && !namesOnlyByName.includes(name))
      throw new Error(`no client is called ${name}; --list prints the names`);
  }
  const release = [kafkaVersion, previousKafkaVersion].find((one) => one === `${values.kafka}.0`);
  if (values.kafka !== undefined) {
    if (release === undefined) throw new Error(`--kafka ${values.kafka}: 4.3 or 4.4 is wanted`);
    const other = [...names].find((name) => name !== dataDirsRun && !sets.mixed!.includes(name));
    if (other !== undefined) throw new Error(`--kafka is only for mixed and ${dataDirsRun}, not for ${other}`);
  }
  return { ...values, release, jobs, names, nodes };
}

async function main(): Promise<number> {
  const chosen = options();
  if (chosen.help) {
    process.stdout.write(usage);
    return 0;
  }
  if (chosen.list) {
    process.stdout.write(`${[...defaultNames, ...namesOnlyByName, "", "sets:", ...setLines].join("\n")}\n`);
    return 0;
  }
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const command = chosen.broker ?? ourCommand;
  let target: SessionOptions["target"] = { kind: "command", command };
  if (chosen.against === "kafka") target = { kind: "kafka" };
  if (chosen.bootstrap !== undefined) target = { kind: "bootstrap", bootstrap: chosen.bootstrap };
  const against =
    target.kind === "kafka" ? "Apache Kafka" : target.kind === "command" ? target.command : target.bootstrap;

  const { jobs, keep, names, nodes, sniffed, verbose } = chosen;
  const reports = await runParts(
    partsOf(names, { target, command, nodes, sniffed, verbose, keep, kafkaVersion: chosen.release }),
    jobs,
    say,
  );
  process.stdout.write(chosen.json ? reportJson(reports, against) : reportText(reports, `against ${against}`));
  return reports.some((report) => counts(report).failed > 0) ? 1 : 0;
}

main().then(
  (code) => process.exit(code),
  (error: unknown) => {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(2);
  },
);
