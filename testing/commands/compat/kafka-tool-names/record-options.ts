// Records the options of Apache Kafka's command line tools from their --help: names, and whether they take a value. `npm test` compares Blumfeld's tools of the
// same names with that list. Run this program again when `kafkaVersion` changes: npx tsx testing/commands/compat/kafka-tool-names/record-options.ts
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectDir } from "../runner/cache.ts";
import { fetchKafkaJars, javaCommand } from "../runner/kafka.ts";
import { run } from "../runner/process.ts";

/** How many values an option takes. */
type Value = "none" | "optional" | "one" | "several";

const tools = "org.apache.kafka.tools.";
const recorded: readonly { name: string; mainClass: string; commands?: readonly string[]; before?: string }[] = [
  { name: "kafka-acls", mainClass: `${tools}AclCommand` },
  { name: "kafka-broker-api-versions", mainClass: `${tools}BrokerApiVersionsCommand` },
  { name: "kafka-client-metrics", mainClass: `${tools}ClientMetricsCommand` },
  {
    name: "kafka-cluster",
    mainClass: `${tools}ClusterTool`,
    commands: ["cluster-id", "unregister", "unregister-controller", "api-versions", "list-endpoints"],
  },
  { name: "kafka-configs", mainClass: "org.apache.kafka.tools.ConfigCommand" },
  { name: "kafka-console-consumer", mainClass: `${tools}consumer.ConsoleConsumer` },
  { name: "kafka-console-producer", mainClass: `${tools}ConsoleProducer` },
  { name: "kafka-console-share-consumer", mainClass: `${tools}consumer.ConsoleShareConsumer` },
  { name: "kafka-consumer-groups", mainClass: `${tools}consumer.group.ConsumerGroupCommand` },
  { name: "kafka-consumer-perf-test", mainClass: `${tools}ConsumerPerformance` },
  { name: "kafka-delegation-tokens", mainClass: `${tools}DelegationTokenCommand` },
  { name: "kafka-delete-records", mainClass: `${tools}DeleteRecordsCommand` },
  { name: "kafka-dump-log", mainClass: `${tools}DumpLogSegments` },
  {
    name: "kafka-e2e-latency",
    mainClass: `${tools}EndToEndLatency`,
    // Without these arguments, kafka-e2e-latency expects the older form of its command line, and fails on --help.
    before: "--bootstrap-server b --topic t --num-records 1 --producer-acks 1 --record-size 1",
  },
  {
    name: "kafka-features",
    mainClass: `${tools}FeatureCommand`,
    commands: ["describe", "upgrade", "downgrade", "disable", "version-mapping", "feature-dependencies"],
  },
  { name: "kafka-get-offsets", mainClass: `${tools}GetOffsetShell` },
  { name: "kafka-groups", mainClass: `${tools}GroupsCommand` },
  { name: "kafka-leader-election", mainClass: `${tools}LeaderElectionCommand` },
  { name: "kafka-log-dirs", mainClass: `${tools}LogDirsCommand` },
  {
    name: "kafka-metadata-quorum",
    mainClass: `${tools}MetadataQuorumCommand`,
    commands: ["describe", "add-controller", "remove-controller"],
  },
  { name: "kafka-metadata-shell", mainClass: "org.apache.kafka.shell.MetadataShell" },
  { name: "kafka-producer-perf-test", mainClass: `${tools}ProducerPerformance` },
  { name: "kafka-reassign-partitions", mainClass: `${tools}reassign.ReassignPartitionsCommand` },
  { name: "kafka-replica-verification", mainClass: `${tools}ReplicaVerificationTool` },
  { name: "kafka-server-start", mainClass: "kafka.Kafka" },
  { name: "kafka-share-consumer-perf-test", mainClass: `${tools}ShareConsumerPerformance` },
  { name: "kafka-share-groups", mainClass: `${tools}consumer.group.ShareGroupCommand` },
  {
    name: "kafka-storage",
    mainClass: "kafka.tools.StorageTool",
    commands: ["info", "format", "version-mapping", "feature-dependencies", "random-uuid"],
  },
  { name: "kafka-streams-application-reset", mainClass: `${tools}StreamsResetter` },
  { name: "kafka-streams-groups", mainClass: `${tools}streams.StreamsGroupCommand` },
  { name: "kafka-topics", mainClass: `${tools}TopicCommand` },
  {
    name: "kafka-transactions",
    mainClass: `${tools}TransactionsCommand`,
    commands: ["list", "describe", "describe-producers", "abort", "find-hanging", "forceTerminateTransaction"],
  },
  { name: "kafka-verifiable-consumer", mainClass: `${tools}VerifiableConsumer` },
  { name: "kafka-verifiable-producer", mainClass: `${tools}VerifiableProducer` },
  { name: "kafka-verifiable-share-consumer", mainClass: `${tools}VerifiableShareConsumer` },
];

/**
 * Finds the options in the help of those tools that print it in two columns with joptsimple: `--topic <String: topic>`, `--state [String]`. Long entries
 * continue in the next line.
 */
function optionsInColumns(lines: readonly string[]): [string, Value][] {
  const titles = lines.findIndex((line) => /^Option.* Description/.test(line));
  const width = lines[titles]!.indexOf("Description");
  const found: [string, Value][] = [];
  let left = "";
  const add = (): void => {
    const match = /^(?:\* )?(--?[\w.-]+)\s*([<[])?/.exec(left);
    if (match !== null) found.push([match[1]!, match[2] === "<" ? "one" : match[2] === "[" ? "optional" : "none"]);
  };
  for (const line of lines.slice(titles + 2)) {
    const cell = line.slice(0, width);
    if (/^(\* )?-/.test(cell)) {
      add();
      left = cell;
    } else if (cell.startsWith("  ")) left = `${left.trimEnd()} ${cell.trim()}`;
  }
  add();
  return found;
}

/**
 * Finds the options in the help of those tools that print it with argparse4j: `  --config CONFIG, -c CONFIG`, followed by the description in the same line or
 * the next.
 */
function optionsInParagraphs(lines: readonly string[]): [string, Value][] {
  return lines
    .filter((line) => /^ {2}-/.test(line))
    .flatMap((line) =>
      line
        .trim()
        .split(/\s{2,}/, 1)[0]!
        .split(", ")
        .map((form): [string, Value] => {
          const [name, value] = form.split(" ");
          return [name!, value === undefined ? "none" : form.endsWith(" ...]") ? "several" : "one"];
        }),
    );
}

async function main(): Promise<void> {
  const { clientLogArguments, classPath } = await fetchKafkaJars();
  const jvm = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m", ...clientLogArguments, "-cp", classPath];
  const all: Record<string, Record<string, Value>> = {};
  // Each --help runs in a process of its own, because some tools end their process after it.
  for (const { before, commands = [], mainClass, name } of recorded)
    for (const command of ["", ...commands]) {
      const args = [before ?? "", command, "--help"].flatMap((part) => part.split(" ")).filter((arg) => arg !== "");
      const { output } = await run(javaCommand(), [...jvm, mainClass, ...args], { deadlineMs: 60_000 });
      const lines = output.split("\n");
      const options = lines.some((line) => line.startsWith("Option"))
        ? optionsInColumns(lines)
        : optionsInParagraphs(lines);
      if (options.length === 0) throw new Error(`${name} ${command} shows no options:\n${output}`);
      all[`${name} ${command}`.trim()] = Object.fromEntries(options.sort());
    }
  const file = join(projectDir, "apps", "cli", "kafka-scripts", "testdata", "kafka-options.json");
  writeFileSync(file, `${JSON.stringify(all, null, 2)}\n`);
}

await main();
