// `blum cluster elect`: elects leaders, and shows what the replicas of partitions without one have.

import type { Admin, TopicPartitionInput } from "@blumfeld/client";
import { counted } from "@blumfeld/core/base";
import { electedLeaders, type LeaderlessReplica, leaderlessReplicas } from "@blumfeld/operations/cluster/leaderless";
import { demotedBrokers } from "@blumfeld/operations/doctor/demoted";
import { type ConnectionFlags, withAdmin } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";

export interface ElectFlags extends ConnectionFlags {
  readonly unclean?: boolean;
}

/** Only an unclean election looks up `leader`, because a preferred one has no choice. */
type Elected = TopicPartitionInput & { readonly leader?: number | null };

export async function elect(io: CliIo, topic: string | undefined, flags: ElectFlags): Promise<void> {
  const isUnclean = flags.unclean === true;
  if (isUnclean && topic === undefined)
    throw new CliFailure("--unclean needs a topic", "name the topic whose records may be lost", exitCode.usage);
  const { demoted, elected, leaderless, results } = await withAdmin(io, flags, async (admin) => {
    const partitions = topic === undefined ? null : await partitionsOf(admin, topic);
    const running = (await admin.describeCluster()).nodes.map(({ nodeId }) => nodeId);
    const demoted = isUnclean ? [] : await demotedBrokers(admin, running);
    const leaderless = await leaderlessReplicas(admin, topic ?? null);
    const results = await admin.electLeaders(isUnclean ? "unclean" : "preferred", partitions);
    const places = results.filter(({ error }) => error === null).map(({ partition, topic }) => ({ topic, partition }));
    const elected: readonly Elected[] = isUnclean ? await electedLeaders(admin, places) : places;
    return { demoted, elected, leaderless, results };
  });
  const failed = results.filter(({ error }) => error !== null && error.code !== "ELECTION_NOT_NEEDED");
  report(io, flags, { elected, leaderless }, () => {
    const title = elected.length > 0 ? "The replicas before the election" : "Partitions without a leader";
    const table = leaderless.length === 0 ? "" : `${title}:\n${tableOf(leaderless)}\n`;
    const total = `${counted(elected.length, "partition has", "partitions have")} another leader\n`;
    if (elected.length > 0) return table + elected.map(leaderLine).join("") + total;
    if (failed.length > 0) return table;
    return isUnclean ? "every partition has a leader\n" : "every partition is already led by its preferred replica\n";
  });
  if (failed.length === 0) return;
  if (leaderless.length === 0 && demoted.length > 0)
    throw new CliFailure(
      demotionText(failed.length, demoted),
      `\`blum cluster demote ${demoted[0]} --cancel\` lets one lead again`,
    );
  if (leaderless.length === 0 || isUnclean) throw failed[0]!.error!;
  throw new CliFailure(
    "partitions wait for replicas that may have more records than the others",
    `start the brokers that do not respond. If they are gone for good, \`blum cluster elect ${leaderless[0]!.topic} --unclean\` elects the best of the others`,
  );
}

function demotionText(partitionCount: number, demoted: readonly number[]): string {
  const one = "partition is not led by its preferred replica";
  const partitions = counted(partitionCount, one, "partitions are not led by their preferred replicas");
  const brokers = demoted.length === 1 ? `broker ${demoted[0]} is` : `the brokers ${demoted.join(", ")} are`;
  return `${partitions}, and ${brokers} demoted`;
}

function leaderLine({ leader, partition, topic }: Elected): string {
  if (leader === undefined) return "";
  if (leader !== null) return `broker ${leader} leads ${topic}-${partition} now\n`;
  return `the brokers do not name the leader of ${topic}-${partition} yet; \`blum topic describe ${topic}\` will\n`;
}

async function partitionsOf(admin: Admin, topic: string): Promise<TopicPartitionInput[]> {
  const [described] = await admin.describeTopics([topic]);
  if (described!.error !== null) throw described!.error;
  return described!.partitions.map(({ partition }) => ({ topic, partition }));
}

function tableOf(replicas: readonly LeaderlessReplica[]): string {
  return textTable<LeaderlessReplica>(
    [
      { title: "PARTITION", cell: ({ partition, topic }) => `${topic}-${partition}` },
      { title: "BROKER", align: "right", cell: ({ brokerId }) => brokerId },
      { title: "END OFFSET", align: "right", cell: ({ endOffset }) => endOffset ?? "no response" },
      { title: "NEWEST RECORD", cell: ({ newest }) => (newest === null ? "-" : new Date(newest.timestampMs).toJSON()) },
      { title: "ITS EPOCH", align: "right", cell: ({ newest }) => newest?.leaderEpoch ?? "-" },
      { title: "KNOWN TO BE COMPLETE", cell: ({ isComplete }) => (isComplete ? "yes" : "no") },
    ],
    replicas,
  );
}
