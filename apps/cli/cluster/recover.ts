// `blum cluster recover`: rebuilds a cluster from the disks of one stopped node, or brings its topics into a running one.
import { groupBy, sum } from "@blumfeld/core/base";
import { bytesText } from "@blumfeld/terminal/bytes-text";
import { collect, isConfirmed, type PlanFlags, withYes } from "@blumfeld/terminal/connection/flags";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { textPairs, textTable } from "@blumfeld/terminal/text-table";
import type { RecoveryReport } from "blumfeld";
import { type Command, InvalidArgumentError, Option } from "commander";

interface RecoverFlags extends PlanFlags {
  readonly config?: string;
  readonly data?: string;
  readonly join?: boolean;
  readonly adopt?: boolean;
  readonly controller?: string;
  readonly survivors?: readonly number[];
  readonly without?: readonly number[];
  readonly topic: readonly string[];
  readonly json?: boolean;
}

type Row = RecoveryReport["partitions"][number];

const examples = `
Stop the node first. Each form only shows its plan until you add --yes.

Examples:
  blum cluster recover -c server.properties                    most controllers are lost: continue from this disk
  blum cluster recover -c server.properties --without 2,3      the same, if nodes 2 and 3 will not be replaced
  blum cluster recover -c broker.properties --controller controller.properties
  blum cluster recover -c server.properties --join             follow the running cluster, and bring this node's topics
  blum cluster recover -c server.properties --adopt            turn this node's stray folders into topics again`;

const plans: Readonly<Record<RecoveryReport["mode"], string>> = {
  rebuild: "begin a new quorum from this disk (if the cluster still runs, use --join or --adopt instead)",
  join: "take the running cluster's metadata, and offer it this node's topics",
  adopt: "offer this node's stray folders to its cluster",
};

const outcomes: Readonly<Record<Row["outcome"], string>> = {
  leads: "kept; was in sync",
  "leads-behind": "kept; was NOT in sync",
  compared: "the best surviving replica leads",
  lost: "LOST; starts empty",
  offered: "adopted, unless the cluster has it",
  adopted: "adopted",
  copied: "adopted as a second topic",
  vacant: "not on this node",
  left: "not adopted; the folder is kept",
};

export function addRecoverCommand(io: CliIo, cluster: Command): void {
  const ofRebuild = ["controller", "survivors", "without"];
  const command = cluster
    .command("recover")
    .description("rebuild a cluster from the disk of one stopped node, or adopt its stray folders")
    .option("-c, --config <file>", "the server.properties of the stopped node")
    .option("-d, --data <directory>", "its single data directory (default ./blumfeld-data)")
    .option("--survivors <ids>", "other brokers that still have their disks, such as 4,5", parseIds)
    .option("--without <ids>", "lost nodes that will not be replaced; their replicas are removed", parseIds)
    .option("--controller <file>", "if the node is only a broker: the server.properties of the new controller")
    .addOption(
      new Option("--join", "give up this node's metadata for that of the running cluster").conflicts(ofRebuild),
    )
    .addOption(new Option("--adopt", "only adopt stray folders").conflicts([...ofRebuild, "join"]))
    .option("--topic <name>", "adopt only this topic, even a deleted or continued one; may be repeated", collect, [])
    .option("--json", "print the result as JSON, with each partition")
    .addHelpText("after", examples);
  withYes(command).action((flags: RecoverFlags) => recover(io, flags));
}

function parseIds(text: string, earlier: readonly number[] = []): number[] {
  if (!/^\d+(,\d+)*$/.test(text))
    throw new InvalidArgumentError("Give node ids with commas between them, such as 2,3.");
  return [...earlier, ...text.split(",").map(Number)];
}

async function recover(io: CliIo, flags: RecoverFlags): Promise<void> {
  const { configureNode, recoverNode } = await import("blumfeld");
  const { settings } = configureNode({ propertiesFile: flags.config, dataDirectory: flags.data });
  const result = recoverNode(settings, {
    mode: (["join", "adopt"] as const).find((mode) => flags[mode]) ?? "rebuild",
    isConfirmed: isConfirmed(flags),
    controller:
      flags.controller === undefined ? undefined : configureNode({ propertiesFile: flags.controller }).settings,
    survivors: flags.survivors,
    without: flags.without,
    topics: flags.topic.length === 0 ? undefined : flags.topic,
  });
  report(io, flags, result, () => recoveryText(result));
}

export function recoveryText(result: RecoveryReport): string {
  const { executed, kept, losses, metadata, nextSteps, partitions } = result;
  const list = (title: string, lines: readonly string[]): string =>
    lines.length === 0 ? "" : `${title}:\n${lines.map((line) => `  ${line}\n`).join("")}`;
  const unchanged =
    nextSteps.length === 0 ? "There is nothing to adopt.\n" : "Nothing was changed. Add --yes to do this.\n";
  const parts = [
    textPairs([
      ["cluster", `${result.clusterId}, with a ${result.quorum} quorum`],
      ["node", result.nodeId],
      ["metadata", `up to offset ${metadata.endOffset}, epoch ${metadata.epoch}`],
      ["plan", plans[result.mode]],
    ]),
    partitions.length === 0 ? "" : partitionsText(partitions),
    list(
      executed ? "Lost" : "Would be lost",
      losses.map((loss) => `- ${loss}`),
    ),
    list("The former metadata is kept in", kept),
    list(
      executed ? "Next steps" : "Steps afterwards",
      nextSteps.map((step, index) => `${index + 1}. ${step}`),
    ),
    executed ? "" : unchanged,
  ];
  return parts.filter((part) => part !== "").join("\n");
}

function partitionsText(partitions: readonly Row[]): string {
  return textTable(
    [
      { title: "TOPIC", cell: (rows) => rows[0]!.topic },
      { title: "PARTITIONS", cell: (rows) => rangesText(rows.map(({ partition }) => partition)) },
      { title: "END OFFSETS", align: "right", cell: (rows) => sum(rows, ({ folder }) => folder?.endOffset ?? 0) },
      { title: "SIZE", align: "right", cell: (rows) => bytesText(sum(rows, ({ folder }) => folder?.sizeBytes ?? 0)) },
      { title: "RESULT", cell: (rows) => outcomes[rows[0]!.outcome] },
    ],
    [...groupBy(partitions, ({ outcome, topic }) => `${topic} ${outcome}`).values()],
  );
}

/** Writes rising numbers as `0-2,5`. */
function rangesText(numbers: readonly number[]): string {
  const firsts = numbers.filter((number, index) => numbers[index - 1] !== number - 1);
  const lasts = numbers.filter((number, index) => numbers[index + 1] !== number + 1);
  return firsts.map((first, index) => (first === lasts[index] ? first : `${first}-${lasts[index]}`)).join(",");
}
