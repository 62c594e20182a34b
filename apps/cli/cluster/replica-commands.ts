// `blum cluster elect|reassign|balance|moves`: elects leaders and moves replicas. Plans are shown first and carried out only with --yes. A command waits until
// the moves are done. Moves can be throttled and cancelled.
import type { Admin, Reassignment, TopicPartitionInput } from "@blumfeld/client";
import {
  type PlacedPartition,
  type PlannedMove,
  planBalance,
  planReassignment,
} from "@blumfeld/operations/cluster/balance-plan";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags, parseWhole, withYes } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { MoveWatch } from "@blumfeld/terminal/move-watch";
import { textTable } from "@blumfeld/terminal/text-table";
import type { Command } from "commander";

interface MoveFlags extends ConnectionFlags, PlanFlags {
  readonly throttle?: string;
}

export function addReplicaCommands(io: CliIo, cluster: Command): void {
  withConnection(
    cluster.command("elect [topic]").description("make each partition's preferred replica the leader again"),
  )
    .option("--unclean", "if no in-sync replica is left, elect any live one; records that it lacks are lost")
    .action((topic: string | undefined, flags: ConnectionFlags & { unclean?: boolean }) => elect(io, topic, flags));
  const moving = (command: Command): Command =>
    withYes(withConnection(command)).option(
      "--throttle <bytes>",
      "limit the movement to this many bytes per second, from and to each broker",
    );
  moving(
    cluster
      .command("reassign <topic> <brokers>")
      .description("move a topic's replicas to these brokers, which take its partitions in turn"),
  )
    .option("--replication-factor <count>", "the number of replicas of each partition (default: unchanged)")
    .action((topic: string, brokers: string, flags: MoveFlags & { replicationFactor?: string }) =>
      reassign(io, topic, brokers, flags),
    );
  moving(
    cluster
      .command("balance")
      .description("distribute replicas and leaders evenly over the brokers, with as few moves as possible"),
  ).action((flags: MoveFlags) => balance(io, flags));
  withConnection(cluster.command("moves").description("list moves in progress"))
    .option("--cancel", "cancel the moves; replicas stay where they were")
    .action((flags: ConnectionFlags & { cancel?: boolean }) => moves(io, flags));
}

async function elect(
  io: CliIo,
  topic: string | undefined,
  flags: ConnectionFlags & { readonly unclean?: boolean },
): Promise<void> {
  if (flags.unclean === true && topic === undefined)
    throw new CliFailure("--unclean needs a topic", "name the topic whose records may be lost", exitCode.usage);
  const elected = await withAdmin(io, flags, async (admin) => {
    const partitions = topic === undefined ? null : await partitionsOf(admin, [topic]);
    return admin.electLeaders(flags.unclean === true ? "unclean" : "preferred", partitions);
  });
  const changed = elected.filter(({ error }) => error === null);
  const failed = elected.filter(({ error }) => error !== null && error.code !== "ELECTION_NOT_NEEDED");
  report(io, flags, { elected: changed.map(({ partition, topic: name }) => ({ topic: name, partition })) }, () =>
    changed.length === 0
      ? "every partition is already led by its preferred replica\n"
      : `${changed.length} partitions have another leader\n`,
  );
  if (failed.length > 0) throw failed[0]!.error!;
}

async function placedOf(admin: Admin, topics: readonly string[]): Promise<PlacedPartition[]> {
  const described = await admin.describeTopics(topics);
  return described.flatMap(({ error, name, partitions }) => {
    if (error !== null) throw error;
    return partitions.map(({ partition, replicas }) => ({ topic: name, partition, replicas }));
  });
}

async function partitionsOf(admin: Admin, topics: readonly string[]): Promise<TopicPartitionInput[]> {
  return (await placedOf(admin, topics)).map(({ partition, topic }) => ({ topic, partition }));
}

async function reassign(
  io: CliIo,
  topic: string,
  brokers: string,
  flags: MoveFlags & { readonly replicationFactor?: string },
): Promise<void> {
  const ids = brokers.split(",").map((text) => parseWhole("<brokers>", text.trim(), 0));
  const count =
    flags.replicationFactor === undefined ? null : parseWhole("--replication-factor", flags.replicationFactor, 1);
  await plan(io, flags, async (admin) => {
    const [placed, nodes] = await Promise.all([placedOf(admin, [topic]), brokersOf(admin)]);
    const needed = count ?? placed.reduce((most, { replicas }) => Math.max(most, replicas.length), 0);
    if (needed > ids.length || new Set(ids).size < ids.length)
      throw new CliFailure(
        `${needed} replicas do not fit on the brokers ${brokers}`,
        "name at least as many different brokers as there should be replicas, or lower --replication-factor",
        exitCode.usage,
      );
    // The controller refuses a broker that it does not know.
    const named = ids.map((id) => nodes.find(({ nodeId }) => nodeId === id) ?? { nodeId: id, rack: null });
    return planReassignment(placed, named, count);
  });
}

const brokersOf = async (admin: Admin) => (await admin.describeCluster({ includeFencedBrokers: true })).nodes;

async function balance(io: CliIo, flags: MoveFlags): Promise<void> {
  await plan(io, flags, async (admin) => {
    const [topics, nodes] = await Promise.all([admin.listTopics(), brokersOf(admin)]);
    const placed = await placedOf(
      admin,
      topics.map(({ name }) => name),
    );
    // Before Kafka 4.0 a cluster does not list its fenced brokers, so one that is missing may only be restarting.
    const unlisted = new Set(nodes[0]?.isFenced === null ? placed.flatMap(({ replicas }) => replicas) : []);
    for (const { nodeId } of nodes) unlisted.delete(nodeId);
    return planBalance(placed, [...nodes, ...[...unlisted].map((nodeId) => ({ nodeId, rack: null, isFenced: true }))]);
  });
}

async function plan(io: CliIo, flags: MoveFlags, planned: (admin: Admin) => Promise<PlannedMove[]>): Promise<void> {
  const throttle = flags.throttle === undefined ? null : parseWhole("--throttle", flags.throttle, 1);
  await withAdmin(io, flags, async (admin) => {
    const wanted = (await planned(admin)).filter(({ from, replicas }) => replicas.join() !== from.join());
    const isDone = isConfirmed(flags) && wanted.length > 0;
    if (isDone) await move(io, admin, wanted, throttle);
    report(io, flags, { moves: wanted, isDone }, () => planText(wanted, isDone));
  });
}

async function move(io: CliIo, admin: Admin, wanted: readonly PlannedMove[], throttle: number | null): Promise<void> {
  const watch = new MoveWatch(io, admin, wanted);
  const stop = new AbortController();
  const stopListening = io.onStopSignal(() => stop.abort());
  try {
    if (throttle !== null) await watch.throttle(throttle);
    const altered = await admin.alterReassignments(
      wanted.map(({ partition, replicas, topic }): Reassignment => ({ topic, partition, replicas })),
    );
    const refused = altered.find(({ error }) => error !== null);
    if (refused !== undefined) throw refused.error!;
    if (!(await watch.untilDone(stop.signal))) {
      await giveUp(admin, wanted);
      throw new CliFailure(
        "the moves were cancelled",
        "replicas that were already moved stay there; the others are where they were",
        exitCode.interrupted,
      );
    }
    // If a move has changed a partition's preferred leader, elect that leader now instead of waiting for the controller's next check.
    await admin.electLeaders("preferred", wanted);
  } finally {
    if (throttle !== null) await watch.liftThrottle();
    stopListening();
  }
}

async function giveUp(admin: Admin, some: readonly { topic: string; partition: number }[]): Promise<void> {
  const cancelled = some.map(({ partition, topic }): Reassignment => ({ topic, partition, replicas: null }));
  const answers = await admin.alterReassignments(cancelled);
  const refused = answers.find(({ error }) => error !== null && error.code !== "NO_REASSIGNMENT_IN_PROGRESS");
  if (refused !== undefined) throw refused.error!;
}

function planText(wanted: readonly PlannedMove[], isDone: boolean): string {
  if (wanted.length === 0) return "nothing to move\n";
  const table = textTable(
    [
      { title: "TOPIC", cell: ({ topic }) => topic },
      { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
      { title: "FROM", cell: ({ from }) => from.join(",") },
      { title: "TO", cell: ({ replicas }) => replicas.join(",") },
    ],
    wanted,
  );
  return isDone
    ? `${table}\n${wanted.length} partitions were moved\n`
    : `${table}\nNothing was moved. Add --yes to carry out this plan.\n`;
}

async function moves(io: CliIo, flags: ConnectionFlags & { readonly cancel?: boolean }): Promise<void> {
  const ongoing = await withAdmin(io, flags, async (admin) => {
    const list = await admin.listReassignments();
    if (flags.cancel === true && list.length > 0) await giveUp(admin, list);
    return list;
  });
  report(io, flags, { moves: ongoing, isCancelled: flags.cancel === true }, () => {
    if (ongoing.length === 0) return "no moves in progress\n";
    const table = textTable(
      [
        { title: "TOPIC", cell: ({ topic }) => topic },
        { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
        { title: "REPLICAS", cell: ({ replicas }) => replicas.join(",") },
        { title: "ADDING", cell: ({ addingReplicas }) => addingReplicas.join(",") },
        { title: "REMOVING", cell: ({ removingReplicas }) => removingReplicas.join(",") },
      ],
      ongoing,
    );
    return flags.cancel === true ? `${table}\ncancelled: the replicas stay where they were\n` : table;
  });
}
