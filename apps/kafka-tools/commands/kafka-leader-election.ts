// `kafka-leader-election`: starts preferred or unclean leader elections.
import type { ElectionKind } from "@blumfeld/client";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { type KafkaToolFlags, kafkaTool, usageFailure, withOlderName } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";
import { readPartitions } from "./partition-json.ts";

interface ElectionFlags extends KafkaToolFlags {
  readonly electionType: string;
  readonly topic?: string;
  readonly partition?: string;
  readonly allTopicPartitions?: boolean;
  readonly pathToJsonFile?: string;
}

export function createKafkaLeaderElectionCommand(io: CliIo): Command {
  const tool = kafkaTool("kafka-leader-election", "Attempt to elect a new leader for a set of topic partitions.")
    .requiredOption("--election-type <type>", "the type of election: preferred or unclean")
    .option("--topic <topic>", "with --partition: the topic")
    .option("--partition <id>", "with --topic")
    .option("--all-topic-partitions", "elect leaders for all eligible partitions")
    .option("--path-to-json-file <file>", 'a file such as {"partitions": [{"topic": "foo", "partition": 1}]}');
  return withOlderName(tool, "--command-config", "--admin.config").action((flags: ElectionFlags) => run(io, flags));
}

async function run(io: CliIo, flags: ElectionFlags): Promise<void> {
  const kind = flags.electionType.toLowerCase() as ElectionKind;
  if (kind !== "preferred" && kind !== "unclean")
    throw usageFailure(`--election-type ${flags.electionType} is neither preferred nor unclean`);
  const results = await withAdmin(io, flags, (admin) => admin.electLeaders(kind, placesOf(flags)));
  const names = (list: typeof results): string =>
    list.map(({ partition, topic }) => `${topic}-${partition}`).join(", ");
  const elected = results.filter(({ error }) => error === null);
  const needless = results.filter(({ error }) => error?.code === "ELECTION_NOT_NEEDED");
  const failed = results.filter((result) => result.error !== null && !needless.includes(result));
  if (elected.length > 0)
    io.out(`Successfully completed leader election (${kind.toUpperCase()}) for partitions ${names(elected)}\n`);
  if (needless.length > 0) io.out(`Valid replica already elected for partitions ${names(needless)}\n`);
  if (failed.length === 0) return;
  for (const { error, partition, topic } of failed)
    io.out(
      `Error completing leader election (${kind.toUpperCase()}) for partition: ${topic}-${partition}: ${error!.message}\n`,
    );
  throw new CliFailure(`${failed.length} replica(s) could not be elected`);
}

function placesOf(flags: ElectionFlags): { readonly topic: string; readonly partition: number }[] | null {
  const given = [flags.topic, flags.allTopicPartitions, flags.pathToJsonFile].filter((one) => one !== undefined);
  if (given.length !== 1)
    throw usageFailure(
      "One and only one of the following options is required: --topic, --all-topic-partitions, --path-to-json-file",
    );
  if (flags.allTopicPartitions === true) return null;
  if (flags.pathToJsonFile !== undefined) return readPartitions(flags.pathToJsonFile);
  if (flags.partition === undefined) throw usageFailure("Missing required option(s): partition");
  return [{ topic: flags.topic!, partition: parseWhole("--partition", flags.partition, 0) }];
}
