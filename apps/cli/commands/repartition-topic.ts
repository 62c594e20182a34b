// `blum topic repartition`: copies a topic to another number of partitions, and says when its clients must switch.
import { counted } from "@blumfeld/core/base";
import type { PartitionerName } from "@blumfeld/core/protocol";
import type { Repartitioned } from "@blumfeld/operations/partitions/repartition";
import { type ConnectionFlags, clientOptionsOf, withConnection } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { type Command, Option } from "commander";

interface RepartitionFlags extends ConnectionFlags {
  readonly partitions: string;
  readonly partitioner?: PartitionerName;
  readonly finish?: boolean;
  readonly quietSeconds: string;
  readonly copyLate?: boolean;
}

const progressIntervalMs = 1000;

export function addRepartitionCommand(topic: Command, io: CliIo): void {
  const partitioner = new Option("--partitioner <name>", "the producers' hash of keys (default: detected)");
  withConnection(
    topic
      .command("repartition")
      .description("Copy a topic to more or fewer partitions in each key's order, and move its groups.")
      .argument("<topic>", "the topic, which may be in use")
      .argument("<target>", "the name of the copy; the same command again continues it"),
  )
    .requiredOption("-p, --partitions <count>", "the number of partitions of the copy")
    .addOption(partitioner.choices(["murmur2", "crc32", "fnv1a"]))
    .option("--finish", "the producers are stopped: copy the rest, and move the groups")
    .option("--quiet-seconds <seconds>", "how long --finish checks that nobody writes to the topic", "5")
    .option("--copy-late", "with --finish: append the records of a producer that has missed the switch")
    .action((source: string, target: string, flags: RepartitionFlags) => run(io, source, target, flags));
}

async function run(io: CliIo, source: string, target: string, flags: RepartitionFlags): Promise<void> {
  const count = parseWhole("--partitions", flags.partitions, 1);
  const quietMs = 1000 * parseWhole("--quiet-seconds", flags.quietSeconds, 0);
  if (flags.copyLate && !flags.finish)
    throw new CliFailure("--copy-late needs --finish", "add --finish", exitCode.usage);
  const { repartition } = await import("@blumfeld/operations/partitions/repartition");
  const { systemTimers } = await import("@blumfeld/host/process");
  let shownMs = Number.NEGATIVE_INFINITY;
  const result = await repartition({
    client: await clientOptionsOf(io, flags),
    timers: systemTimers,
    wallMs: Date.now,
    source,
    target: { name: target, count },
    partitioner: flags.partitioner,
    finish: flags.finish ? { quietMs, copiesLate: flags.copyLate === true } : undefined,
    onProgress({ recordCount, recordsLeft }) {
      if (performance.now() - shownMs < progressIntervalMs) return;
      shownMs = performance.now();
      io.error(`${counted(recordCount, "record")} copied, about ${recordsLeft} left\n`);
    },
  });
  report(io, flags, { source, target, ...result }, () => resultText(source, target, result));
  const left = result.groups.filter(({ state }) => state !== "moved").map(({ groupId }) => groupId);
  if (left.length > 0)
    throw new CliFailure(
      `the copy is finished, but these groups are not moved: ${left.join(", ")}`,
      "take the step that is shown for each, and run this command again",
      exitCode.drift,
    );
}

function resultText(source: string, target: string, result: Repartitioned): string {
  const { groups, isFinished, misplacedCount, partitioner, queries, recordCount, switchOffsets } = result;
  const lines = [
    `Copied ${counted(recordCount, "record")} from ${source} to ${target}, partitioned by ${partitioner}.`,
  ];
  if (misplacedCount > 0)
    lines.push(
      `Warning: ${partitioner} does not explain the old partition of ${counted(misplacedCount, "record")}. ` +
        "A key that was in several partitions has kept its order only within each of them.",
    );
  lines.push(
    `ACLs and schemas are not copied. Give ${target} those of ${source}.`,
    `Read ${target} with isolation.level=read_committed, or the records of an interrupted copy appear twice.`,
    sqlJobsText(source, target, switchOffsets),
  );
  const urgent = queries.filter(({ precedesProducers }) => precedesProducers).map(({ queryId }) => queryId);
  if (isFinished && urgent.length > 0)
    lines.push(
      `Switch these ksqlDB queries first, as shown below: ${urgent.join(", ")}.`,
      `Only then start the producers on ${target}. Nothing may write to ${source} any more.`,
    );
  else if (isFinished) lines.push(`Start the producers on ${target} now. Nothing may write to ${source} any more.`);
  else
    lines.push(
      ...queries.map(
        ({ nextStep, queryId }) => `The ksqlDB query ${queryId} will not be moved. After --finish: ${nextStep}.`,
      ),
      `Do not write to ${target} yet.`,
      `To switch, stop the producers of ${source}, and run this command again with --finish.`,
    );
  for (const { groupId, nextStep, state } of groups)
    lines.push(`The group ${groupId} is ${state === "moved" ? "moved" : "not moved"}; ${nextStep}.`);
  return `${lines.join("\n")}\n`;
}

/** The brokers do not know these jobs, because their offsets are in their checkpoints. */
function sqlJobsText(source: string, target: string, offsets: readonly number[] | null): string {
  const places = offsets?.map((offset, partition) => `partition:${partition},offset:${offset}`).join(";");
  const start =
    places === undefined
      ? "at the offsets that --finish prints"
      : `with 'scan.startup.mode' = 'specific-offsets', 'scan.startup.specific-offsets' = '${places}'`;
  return (
    `SQL jobs that read ${source} are not moved, even if their group is; check \`blum sql jobs\`. ` +
    `Rebuild a job with state from ${target}. Let any other read to the end, stop it, and start it on ${target} ${start}.`
  );
}
