// Tells the operator what a recovery does with each partition, what it loses, and what to do afterwards.
import { counted } from "@blumfeld/core/base";
import { type FoundFolder, pathOf } from "./partition-folders.ts";
import type { RecoveryPlan } from "./recovery-plan.ts";
import type { PartitionOutcome, PartitionReport } from "./recovery-report.ts";

const nodesText = (ids: readonly number[]): string =>
  `${ids.length === 1 ? "node" : "nodes"} ${ids.toSorted((one, other) => one - other).join(", ")}`;
const present = (lines: readonly (string | false)[]): string[] => lines.filter((line) => line !== false);
const countOf = (rows: readonly PartitionReport[], outcome: PartitionOutcome): number =>
  rows.filter((row) => row.outcome === outcome).length;

function rowOf(
  topic: string,
  partition: number,
  outcome: PartitionOutcome,
  found: FoundFolder | undefined,
): PartitionReport {
  const folder =
    found === undefined ? null : { path: pathOf(found), endOffset: found.endOffset, sizeBytes: found.sizeBytes };
  return { topic, partition, outcome, folder };
}

export function partitionReports({ adoptions, image, rebuilt }: RecoveryPlan): PartitionReport[] {
  const rows = rebuilt.map(({ folder, index, outcome, topic }) => rowOf(topic.name, index, outcome, folder));
  for (const { folders, name, outcome, partitionCount, topicId } of adoptions) {
    for (const folder of folders) rows.push(rowOf(name, folder.partition, outcome, folder));
    if (outcome === "left") continue;
    const held = new Set(folders.map(({ partition }) => partition));
    const first = outcome === "offered" ? 0 : (image.topics.byId.get(topicId)?.partitions.length ?? 0);
    for (let index = first; index < partitionCount; index++)
      if (!held.has(index)) rows.push(rowOf(name, index, "vacant", undefined));
  }
  return rows.sort((one, other) =>
    one.topic === other.topic ? one.partition - other.partition : one.topic < other.topic ? -1 : 1,
  );
}

export function lossesOf(
  { adoptions, mode, nodeId, settings, stored, suspended }: RecoveryPlan,
  rows: readonly PartitionReport[],
): string[] {
  const unset = adoptions.filter(({ areConfigsKnown, outcome }) => outcome !== "left" && !areConfigsKnown);
  const lost = countOf(rows, "lost");
  const behind = countOf(rows, "leads-behind");
  const later =
    stored.writtenMs === null
      ? "All settings, ACLs and users that were added since the cluster was formatted, because no metadata can be read."
      : `Whatever only other nodes got after ${new Date(stored.writtenMs).toISOString()}: records, commits, topics, users and ACLs.`;
  return present([
    mode === "rebuild" && later,
    lost > 0 && `All records of ${counted(lost, "partition")}, unless another disk has them.`,
    behind > 0 && `The last records of ${counted(behind, "partition")} in which node ${nodeId} was not in sync.`,
    mode === "join" &&
      `The users, ACLs, quotas and settings that only node ${nodeId} knows, and its groups' offsets if the cluster has its own.`,
    mode === "join" &&
      "This node's part in partitions that the cluster has continued. It copies them again, and keeps its own as stray folders.",
    unset.length > 0 &&
      `The settings of ${unset.map(({ name }) => name).join(", ")}, and any partitions above those listed. Retention is off until you set it.`,
    suspended.length > 0 &&
      `Settings return to their earlier values. A retention may have been raised, so it is off in the topics from this disk until you set it again. The last known values are: ${suspended.join(", ")}. A topic that was compacted then is compacted again.`,
    rows.some(({ folder, outcome }) => folder !== null && outcome !== "left") &&
      `Any damaged records of which this disk has the only copy. This command has not checked the records: run \`blum fsck\` on ${settings.shape.logDirectories.join(" and ")} before you discard another disk.`,
    ...stored.problems.map((problem) => `Damaged metadata: ${problem}.`),
  ]);
}

export function nextStepsOf(plan: RecoveryPlan, rows: readonly PartitionReport[]): string[] {
  const { adoptions, isDynamic, mode, nodeId, settings } = plan;
  const isAdopting = adoptions.some(({ outcome }) => outcome !== "left");
  return present([
    ...(mode === "rebuild" ? rebuildSteps(plan) : [`Start node ${nodeId}. The cluster's other nodes keep running.`]),
    mode === "join" &&
      isDynamic &&
      settings.shape.isController &&
      `If \`blum cluster quorum\` lists node ${nodeId} as an observer: ${addController}`,
    isAdopting && "Check the adopted topics with `blum topic list`. One whose name was taken is called NAME-recovered.",
    countOf(rows, "vacant") > 0 &&
      "If a partition of an adopted topic has no leader, adopt its folder on the broker that has it, or start it empty: `blum cluster elect TOPIC --unclean`",
    (mode === "rebuild" || isAdopting) && "Restart the producers and consumers of these topics.",
    mode === "rebuild" &&
      "Restart the services and applications that use transactions, because their producers are fenced.",
    "Wait until `blum cluster nodes` shows nothing behind. Then run `blum cluster elect` and `blum doctor`.",
  ]);
}

const addController = "`blum kafka-metadata-quorum --bootstrap-server HOST:PORT --command-config FILE add-controller`";

function rebuildSteps({
  clusterId,
  controller,
  image,
  isDynamic,
  nodeId,
  survivors,
  voterIds,
  without,
}: RecoveryPlan): string[] {
  const { metadataLogDirectory, nodeId: controllerId } = controller.shape;
  const first = [...new Set([controllerId, nodeId])];
  const others = [...new Set([...voterIds, ...image.brokers.keys()])].filter(
    (id) => !first.includes(id) && !without.includes(id),
  );
  const empty = others.filter((id) => !survivors.includes(id));
  const voters = others.filter((id) => voterIds.includes(id));
  const format = `blum storage format --config FILE --cluster-id ${clusterId}${isDynamic ? " --no-initial-controllers" : ""}`;
  const waits = !isDynamic && voters.length > 0 ? " The cluster is ready once the other controllers run too." : "";
  return present([
    others.length > 0 && `Stop ${nodesText(others)}, if still running.`,
    controllerId !== nodeId &&
      `Move ${metadataLogDirectory} to the machine of controller ${controllerId}, if that is another one.`,
    without.length > 0 && "Lower each setting *.replication.factor that asks for more brokers than remain.",
    `Start ${nodesText(first)}.${waits}`,
    survivors.length > 0 &&
      `On ${nodesText(survivors)}, run \`blum cluster recover --config FILE --join --yes\`, and start the node.`,
    empty.length > 0 &&
      `On ${nodesText(empty)}, format empty directories with \`${format}\`, and start the node. Writes with acks=all need min.insync.replicas brokers.`,
    empty.length > 0 &&
      "If one of those nodes has data, do not empty it: run `blum cluster recover --config FILE --join` there.",
    isDynamic &&
      voters.length > 0 &&
      `Add ${nodesText(voters)} to the quorum, each with its own settings: ${addController}`,
  ]);
}
