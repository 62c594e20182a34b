// `blum cluster`: the cluster's nodes and leaders, its features and its log directories.

import { groupBy, sum } from "@blumfeld/core/base";
import { bytesText } from "@blumfeld/terminal/bytes-text";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textPairs, textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { addBalanceCommands } from "../balance/balance-commands.ts";
import { addCostCommand } from "../bucket/cost-command.ts";
import { nodeFacts, nodesText } from "../cluster/node-list.ts";
import { addRecoverCommand } from "../cluster/recover.ts";
import { addReplicaCommands } from "../cluster/replica-commands.ts";
import { addScrubCommand } from "../cluster/scrub.ts";

interface ClusterFlags extends ConnectionFlags {
  readonly features?: boolean;
  readonly disks?: boolean;
}

const examples = `
Examples:
  blum cluster
  blum cluster --features                      levels that the cluster has agreed on
  blum cluster --disks                         log directories and how full they are
  blum cluster nodes                           what each node leads and holds, and what of it is behind
  blum cluster quorum
  blum cluster elect                           leadership back to each partition's preferred replica
  blum cluster reassign orders 2,3,1           where orders' replicas are to be; shows the moves, --yes makes them
  blum cluster balance                         the moves that even out load and size, with reasons; --yes makes them
  blum cluster drain 3                         empty broker 3
  blum cluster remove 3                        empty it, wait for its stop, and unregister it
  blum cluster moves --cancel                  cancel the moves in progress
  blum cluster recover -c server.properties    what a cluster rebuilt from this stopped node would keep and lose
  blum cluster scrub                           check all replicas for damage now
  blum cluster --bootstrap broker.example:9092 --json`;

export function createClusterCommand(io: CliIo): Command {
  const command = new Command("cluster")
    .description("Show brokers, controller and quorum; elect leaders, move replicas.")
    .addHelpText("after", examples);
  withConnection(command.command("status", { isDefault: true }).description("brokers, controller and quorum"))
    .option("--features", "features and their levels")
    .option("--disks", "the brokers' log directories")
    .action((flags: ClusterFlags) => cluster(io, flags));
  // Commander would pass an unknown word to `status`, as one argument too many.
  command.hook("preSubcommand", ({ args: [word], commands }) => {
    const names = commands.map((one) => one.name());
    if (word !== undefined && !word.startsWith("-") && word !== "help" && !names.includes(word))
      throw new CliFailure(`unknown command 'cluster ${word}'`, `choose from ${names.join(", ")}`, exitCode.usage);
  });
  withConnection(
    command
      .command("nodes")
      .description("each node: its role in the quorum, its leaders, replicas and missing replicas"),
  ).action(async (flags: ConnectionFlags) => {
    const nodes = await withAdmin(io, flags, nodeFacts);
    report(io, flags, nodes, () => nodesText(nodes));
  });
  withConnection(
    command
      .command("quorum")
      .description("the voters and observers of the metadata quorum, and how far each is behind"),
  ).action((flags: ConnectionFlags) => quorum(io, flags));
  addReplicaCommands(io, command);
  addBalanceCommands(io, command);
  addScrubCommand(io, command);
  addCostCommand(io, command);
  addRecoverCommand(io, command);
  return command;
}

async function quorum(io: CliIo, flags: ConnectionFlags): Promise<void> {
  const facts = await withAdmin(io, flags, (admin) => admin.describeQuorum());
  const { highWatermark, leaderEpoch, leaderId, observers, voters } = facts;
  const rows = [
    ...voters.map((one) => ({ ...one, part: one.replicaId === leaderId ? "leader" : "voter" })),
    ...observers.map((one) => ({ ...one, part: "observer" })),
  ];
  report(io, flags, facts, () => {
    const head = textPairs([
      ["leader", `node ${leaderId}, epoch ${leaderEpoch}`],
      ["committed", `offset ${highWatermark}`],
    ]);
    const table = textTable(
      [
        { title: "NODE", align: "right", cell: ({ replicaId }) => replicaId },
        { title: "PART", cell: ({ part }) => part },
        { title: "LOG END", align: "right", cell: ({ logEndOffset }) => logEndOffset },
        { title: "BEHIND", align: "right", cell: (one) => Math.max(0, highWatermark - one.logEndOffset) },
        { title: "DIRECTORY ID", cell: ({ directoryId }) => directoryId },
      ],
      rows,
    );
    return `${head}\n${table}`;
  });
}

async function cluster(io: CliIo, flags: ClusterFlags): Promise<void> {
  const facts = await withAdmin(io, flags, async (admin) => {
    const [description, quorum, features, directories] = await Promise.all([
      admin.describeCluster({ includeFencedBrokers: true }),
      // A user who may not describe the quorum still sees the brokers, so ignore this error.
      admin.describeQuorum().catch(() => null),
      flags.features === true ? admin.describeFeatures() : null,
      flags.disks === true ? admin.describeLogDirs() : null,
    ]);
    return { ...description, quorum, features: features?.features ?? null, directories };
  });
  report(io, flags, facts, () => {
    const parts = [clusterText(facts)];
    if (facts.features !== null) parts.push(featuresText(facts.features));
    if (facts.directories !== null) parts.push(directoriesText(facts.directories));
    return parts.join("\n");
  });
}

interface Facts {
  readonly clusterId: string;
  readonly nodes: readonly {
    nodeId: number;
    host: string;
    port: number;
    rack: string | null;
    isFenced: boolean | null;
  }[];
  readonly quorum: {
    leaderId: number;
    leaderEpoch: number;
    highWatermark: number;
    voters: readonly { replicaId: number }[];
  } | null;
}

function clusterText({ clusterId, nodes, quorum }: Facts): string {
  const pairs: [string, string | number][] = [["cluster", clusterId]];
  const hosts = groupBy(nodes, ({ host }) => host);
  if (hosts.size > 1 && hosts.size < nodes.length)
    pairs.push(["hosts", [...hosts].map(([host, own]) => `${host} (${own.length} brokers)`).join(", ")]);
  if (quorum !== null)
    pairs.push(
      ["controller", `node ${quorum.leaderId}, epoch ${quorum.leaderEpoch}`],
      ["voters", quorum.voters.map(({ replicaId }) => replicaId).join(", ")],
      ["metadata", `offset ${quorum.highWatermark}`],
    );
  const table = textTable(
    [
      { title: "BROKER", align: "right", cell: ({ nodeId }) => nodeId },
      { title: "ADDRESS", cell: ({ host, port }) => `${host}:${port}` },
      { title: "RACK", cell: ({ rack }) => rack ?? "-" },
      { title: "STATE", cell: ({ isFenced }) => (isFenced === true ? "fenced" : "active") },
    ],
    [...hosts.values()].flat(),
  );
  return `${textPairs(pairs)}\n${table}`;
}

function featuresText(
  features: readonly { name: string; finalized: number; supported: { min: number; max: number } | null }[],
): string {
  return textTable(
    [
      { title: "FEATURE", cell: ({ name }) => name },
      { title: "LEVEL", align: "right", cell: ({ finalized }) => finalized },
      {
        title: "SUPPORTED",
        cell: ({ supported }) => (supported === null ? "-" : `${supported.min} to ${supported.max}`),
      },
    ],
    features,
  );
}

interface DirectoryFacts {
  readonly brokerId: number;
  readonly path: string;
  readonly totalBytes: number | null;
  readonly usableBytes: number | null;
  readonly replicas: readonly { readonly sizeBytes: number }[];
  readonly error: { readonly message: string } | null;
}

function directoriesText(directories: readonly DirectoryFacts[]): string {
  return textTable(
    [
      { title: "BROKER", align: "right", cell: ({ brokerId }) => brokerId },
      { title: "DIRECTORY", cell: ({ path }) => path },
      { title: "PARTITIONS", align: "right", cell: ({ replicas }) => replicas.length },
      {
        title: "SIZE",
        align: "right",
        cell: ({ replicas }) => bytesText(sum(replicas, (one) => one.sizeBytes)),
      },
      {
        title: "FREE",
        align: "right",
        cell: ({ usableBytes }) => (usableBytes === null ? "-" : bytesText(usableBytes)),
      },
      { title: "STATE", cell: ({ error }) => error?.message ?? "ok" },
    ],
    directories,
  );
}
