// `kafka-metadata-quorum`: describes the controllers' quorum, and adds and removes controllers.
import type { NewVoter, QuorumDescription, QuorumReplica } from "@blumfeld/client";
import { parseUuid, uuidZero } from "@blumfeld/core/base";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import {
  type KafkaToolFlags,
  required,
  tabbedTable,
  usageFailure,
  withBootstrap,
  withController,
} from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";

const metaBytesMax = 65_536;

interface DescribeFlags {
  readonly status?: boolean;
  readonly replication?: boolean;
  readonly humanReadable?: boolean;
}

export function createKafkaMetadataQuorumCommand(io: CliIo): Command {
  const tool = withController(
    withBootstrap(new Command("kafka-metadata-quorum").description("Describe the status of the metadata quorum.")),
  );
  tool
    .command("describe")
    .description("Describe the metadata quorum info.")
    .option("--status", "a summary")
    .option("--replication", "show how far each replica is behind")
    .option("--human-readable", "print times in a readable form")
    .action(async (flags: DescribeFlags) => {
      if ((flags.status === true) === (flags.replication === true))
        throw usageFailure("One of --status or --replication must be specified with describe sub-command");
      const { clusterId, quorum } = await withAdmin(io, tool.opts<KafkaToolFlags>(), async (admin) => {
        const [cluster, described] = await Promise.all([admin.describeCluster(), admin.describeQuorum()]);
        return { clusterId: cluster.clusterId, quorum: described };
      });
      io.out(
        flags.status === true ? statusText(clusterId, quorum) : replicationText(quorum, flags.humanReadable === true),
      );
    });
  tool
    .command("add-controller")
    .description("Add a running controller to the quorum's voters. --command-config names its server.properties.")
    .option("--dry-run", "only show the new offsets")
    .action((flags: { readonly dryRun?: boolean }) => addController(io, tool.opts<KafkaToolFlags>(), flags));
  tool
    .command("remove-controller")
    .description("Remove a controller from the quorum's voters.")
    .requiredOption("-i, --controller-id <id>", "its node.id")
    .requiredOption(
      "-d, --controller-directory-id <id>",
      "the id of the controller's metadata log directory; `describe --replication` shows it",
    )
    .option("--dry-run", "only show the new offsets")
    .option("--unregister", "also remove its registration from the cluster's metadata")
    .action((flags: RemoveFlags) => removeController(io, tool.opts<KafkaToolFlags>(), flags));
  return tool;
}

interface RemoveFlags {
  readonly controllerId: string;
  readonly controllerDirectoryId: string;
  readonly unregister?: boolean;
  readonly dryRun?: boolean;
}

async function addController(
  io: CliIo,
  flags: KafkaToolFlags,
  { dryRun }: { readonly dryRun?: boolean },
): Promise<void> {
  const file = required(flags.commandConfig, "command-config");
  const voter = await voterOf(file);
  const endpoints = voter.listeners.map(({ host, name, port }) => `${name}://${host}:${port}`).join(", ");
  if (dryRun !== true) await withAdmin(io, flags, (admin) => admin.addVoter(voter));
  io.out(
    `${dryRun === true ? "DRY RUN of adding" : "Added"} controller ${voter.nodeId} with directory id ${voter.directoryId} and endpoints: ${endpoints}\n`,
  );
}

/** Reads the new voter from a controller's server.properties and its formatted directory. */
async function voterOf(file: string): Promise<NewVoter> {
  const [{ configureNode }, { FileDisk }, { metaPropertiesName, parseMetaProperties }] = await Promise.all([
    import("blumfeld"),
    import("@blumfeld/host/disk"),
    import("@blumfeld/core/quorum"),
  ]);
  const { shape } = configureNode({ propertiesFile: file }).settings;
  if (!shape.isController)
    throw new CliFailure(
      `${file}: process.roles does not name a controller`,
      "name the properties file of the controller to add",
    );
  const path = `${shape.metadataLogDirectory}/${metaPropertiesName}`;
  const disk = new FileDisk();
  const outcome = disk.status(path) === null ? null : parseMetaProperties(disk.readFile(path, metaBytesMax));
  if (outcome === null || outcome.kind === "damaged" || outcome.properties.directoryId === null)
    throw new CliFailure(
      `${path} has no directory.id`,
      "format the directory by `blum kafka-storage format --no-initial-controllers` and start the controller first",
    );
  const listeners = shape.advertisedListeners
    .filter(({ listenerName }) => shape.controllerListenerNames.includes(listenerName))
    .map(({ host, listenerName, port }) => ({ name: listenerName, host: host || "localhost", port }));
  return { nodeId: shape.nodeId, directoryId: outcome.properties.directoryId, listeners };
}

async function removeController(io: CliIo, flags: KafkaToolFlags, given: RemoveFlags): Promise<void> {
  const nodeId = parseWhole("--controller-id", given.controllerId, 0);
  const directoryId = parseUuid(given.controllerDirectoryId);
  if (directoryId === null)
    throw usageFailure(`--controller-directory-id ${given.controllerDirectoryId} is not a Kafka uuid`);
  if (given.dryRun !== true) await withAdmin(io, flags, (admin) => admin.removeVoter({ nodeId, directoryId }));
  const verb = given.dryRun === true ? "DRY RUN of removing " : "Removed";
  io.out(`${verb} KRaft controller ${nodeId} with directory id ${directoryId}\n`);
  if (given.unregister !== true) return;
  if (given.dryRun !== true) await withAdmin(io, flags, (admin) => admin.unregisterController(nodeId));
  io.out(`${given.dryRun === true ? "DRY RUN of unregistering" : "Unregistered"} KRaft controller ${nodeId}\n`);
}

function statusText(clusterId: string, quorum: QuorumDescription): string {
  const { highWatermark, leaderEpoch, leaderId, observers, voters } = quorum;
  const leader = voters.find(({ replicaId }) => replicaId === leaderId);
  const followers = voters.filter((voter) => voter !== leader);
  const end = leader?.logEndOffset ?? highWatermark;
  const lag = Math.max(0, ...followers.map(({ logEndOffset }) => end - logEndOffset));
  const caughtUp = Math.min(...followers.map(({ lastCaughtUpMs }) => lastCaughtUpMs));
  const lagMs = lag === 0 ? 0 : caughtUp < 0 || leader === undefined ? -1 : leader.lastCaughtUpMs - caughtUp;
  const pairs = [
    ["ClusterId", clusterId],
    ["LeaderId", leaderId],
    ["LeaderEpoch", leaderEpoch],
    ["HighWatermark", highWatermark],
    ["MaxFollowerLag", lag],
    ["MaxFollowerLagTimeMs", lagMs],
    ["CurrentVoters", replicasText(quorum, voters)],
    ["CurrentObservers", replicasText(quorum, observers)],
  ];
  return pairs.map(([name, value]) => `${`${name}:`.padEnd(24)}${value}\n`).join("");
}

function replicasText({ nodes }: QuorumDescription, replicas: readonly QuorumReplica[]): string {
  const texts = replicas.map(({ directoryId, replicaId }) => {
    const listeners = nodes.find(({ nodeId }) => nodeId === replicaId)?.listeners ?? [];
    const endpoints = listeners.map(({ host, name, port }) => `"${name}://${host}:${port}"`).join(", ");
    const place = listeners.length === 0 ? "" : `, "endpoints": [${endpoints}]`;
    const directory = directoryId === uuidZero ? "" : `, "directoryId": "${directoryId}"`;
    return `{"id": ${replicaId}${directory}${place}}`;
  });
  return `[${texts.join(", ")}]`;
}

function replicationText({ leaderId, observers, voters }: QuorumDescription, isForPeople: boolean): string {
  const end = voters.find(({ replicaId }) => replicaId === leaderId)?.logEndOffset ?? 0;
  const nowMs = Date.now();
  const timeOf = (ms: number): string | number => (isForPeople && ms > 0 ? `${nowMs - ms} ms ago` : ms);
  const rowOf = (replica: QuorumReplica, status: string): (string | number)[] => [
    ...[replica.replicaId, replica.directoryId, replica.logEndOffset, end - replica.logEndOffset],
    ...[timeOf(replica.lastFetchMs), timeOf(replica.lastCaughtUpMs), status],
  ];
  const sorted = [...voters].sort(
    (one, other) => Number(other.replicaId === leaderId) - Number(one.replicaId === leaderId),
  );
  return tabbedTable(
    ["NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"],
    [
      ...sorted.map((voter) => rowOf(voter, voter.replicaId === leaderId ? "Leader" : "Follower")),
      ...observers.map((observer) => rowOf(observer, "Observer")),
    ],
  );
}
