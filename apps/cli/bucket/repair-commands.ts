// `blum tier take-over` and `blum tier skip`. Without --yes they only show what they would do.
// Their names are also valid names of topics, which `blum tier TOPIC` must keep showing.
import type { Admin } from "@blumfeld/client";
import { counted } from "@blumfeld/core/base";
import type { RemoteGap } from "@blumfeld/core/tiering";
import {
  describeTiering,
  skipGaps,
  type TieringState,
  takeBucketOver,
} from "@blumfeld/operations/tiering/tiering-state";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags, withYes } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { type Command, Option } from "commander";

type RepairFlags = ConnectionFlags & PlanFlags & { readonly dryRun?: boolean; readonly segments?: boolean };
type Action = (topics: readonly string[], flags: RepairFlags) => Promise<void>;

/** `show` is the action of `blum tier` itself. */
export function addRepairCommands(tier: Command, io: CliIo, show: Action): void {
  const add = (name: string, description: string, repair: Action): Command => {
    const command = withYes(withConnection(tier.command(name).description(description)));
    const dryRun = new Option("--dry-run", `only show the change, even if a topic is named ${name}`);
    return command.addOption(dryRun.conflicts(["yes", "execute"])).action(async () => {
      // `blum tier` has the connection's options too, and takes them wherever they stand.
      const flags = command.optsWithGlobals<RepairFlags>();
      if (await meansTopic(io, name, flags)) await show([name, ...command.args], flags);
      else await repair(command.args, flags);
    });
  };
  add("take-over", "Make this cluster the owner of its bucket, such as after a restore.", (topics, flags) =>
    takeOver(io, topics, flags),
  ).argument("[topic...]", "only if a topic is named take-over: further topics to show");
  add("skip", "Give up the records whose objects are missing, so that consumers read past them.", (topics, flags) =>
    skip(io, topics, flags),
  ).argument("[topic...]", "only these");
}

/** An option that only one of the two meanings has decides. Without one, a topic that exists comes first. */
async function meansTopic(io: CliIo, name: string, flags: RepairFlags): Promise<boolean> {
  if (isConfirmed(flags) || flags.dryRun === true) return false;
  if (flags.segments === true) return true;
  const topics = await withAdmin(io, flags, (admin) => admin.listTopics());
  if (!topics.some((topic) => topic.name === name)) return false;
  io.error(`this shows the topic ${name}; for the command of that name, add --dry-run or --yes\n`);
  return true;
}

async function statesOf(admin: Admin): Promise<readonly [TieringState, ...TieringState[]]> {
  const { errors, states } = await describeTiering(admin, true);
  const [first, ...others] = states;
  if (errors.length > 0)
    throw new CliFailure(errors.join("\n"), "check that the brokers run, and that you may describe the cluster");
  if (first !== undefined) return [first, ...others];
  throw new CliFailure(
    "no broker reports a bucket",
    "the command needs current brokers of Blumfeld with remote.log.storage.system.enable=true",
  );
}

async function takeOver(io: CliIo, topics: readonly string[], flags: RepairFlags): Promise<void> {
  if (topics.length > 0)
    throw new CliFailure("take-over is for the whole bucket", `remove ${topics.join(" ")}`, exitCode.usage);
  const outcome = await withAdmin(io, flags, async (admin) => {
    const states = await statesOf(admin);
    const { brokerId, place } = states.find(({ refusal }) => refusal !== null) ?? states[0];
    const executed = isConfirmed(flags) && (await takeBucketOver(admin, brokerId));
    // The question also makes the other brokers look at the bucket at once.
    const brokers = (executed ? await statesOf(admin) : states).map(({ brokerId, failures, refusal }) => ({
      brokerId,
      refusal,
      error: failures.find(({ task }) => task === "ownership")?.error ?? null,
    }));
    return { place, executed, brokers };
  });
  const { brokers, executed, place } = outcome;
  report(io, flags, outcome, () => {
    const lines = brokers.flatMap(({ brokerId, error, refusal }) => {
      if (refusal !== null) return `Broker ${brokerId} only reads, because ${refusal}.\n`;
      return error === null ? [] : `Broker ${brokerId} cannot tell who the owner is: ${error}\n`;
    });
    if (executed) return `${lines.join("")}This cluster owns ${place} now. The former owner only reads.\n`;
    if (lines.length === 0 || isConfirmed(flags)) return `No handover of ${place} is needed. Nothing was changed.\n`;
    return `${lines.join("")}As the owner of ${place}, this cluster would delete the segments that have expired here, and those of the topics that were deleted here. The former owner would only read.\nNothing was changed. Add --yes to take the bucket over.\n`;
  });
}

async function skip(io: CliIo, topics: readonly string[], flags: RepairFlags): Promise<void> {
  const executed = isConfirmed(flags);
  const outcome = await withAdmin(io, flags, async (admin) => {
    const known = new Set((await admin.listTopics()).map(({ name }) => name));
    const unknown = topics.find((topic) => !known.has(topic));
    if (unknown !== undefined)
      throw new CliFailure(`there is no topic ${unknown}`, "`blum topic list` shows those that you may see");
    const states = await statesOf(admin);
    const gaps: RemoteGap[] = [];
    let skippedSegments = 0;
    for (const state of states) {
      const own = state.gaps.filter(({ topic }) => topics.length === 0 || topics.includes(topic));
      gaps.push(...own);
      if (executed && own.length > 0) skippedSegments += await skipGaps(admin, state.brokerId, own);
    }
    const isComplete = states.every(
      ({ failures, unauditedCount }) =>
        unauditedCount === 0 && !failures.some(({ task }) => task === "audit" || task === "metadata"),
    );
    return { executed, isComplete, skippedSegments, gaps };
  });
  const { gaps, isComplete, skippedSegments } = outcome;
  report(io, flags, outcome, () => {
    const doubt = isComplete ? "" : "Not all partitions were compared with the bucket; `blum doctor` says more.\n";
    if (gaps.length === 0) return `${doubt}No segment is known to be missing.\n`;
    const ending = executed
      ? `${counted(skippedSegments, "segment is", "segments are")} skipped from now on.`
      : "These records would be skipped permanently, even if their objects come back. Nothing was changed. Add --yes to skip them.";
    return `${gapTable(gaps)}${doubt}${ending}\n`;
  });
}

function gapTable(gaps: readonly RemoteGap[]): string {
  return textTable(
    [
      { title: "TOPIC", cell: ({ topic }) => topic },
      { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
      { title: "FROM", align: "right", cell: ({ startOffset }) => startOffset },
      { title: "TO", align: "right", cell: ({ endOffset }) => endOffset },
      { title: "SEGMENTS", align: "right", cell: ({ segmentCount }) => segmentCount },
      { title: "FIRST MISSING OBJECT", cell: ({ object }) => object },
    ],
    gaps,
  );
}
