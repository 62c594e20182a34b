// `blum topic truncate`: deletes a topic's records before an offset or time. Without --yes it only shows how many. The topic, its settings and its later
// records stay.
import type { Admin } from "@blumfeld/client";
import type { LogPlace } from "@blumfeld/core/model";
import { partitionsOf } from "@blumfeld/operations/groups/offsets";
import { planOffsets } from "@blumfeld/operations/groups/plan-offsets";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags, withYes } from "@blumfeld/terminal/connection/flags";
import { placeOption } from "@blumfeld/terminal/connection/place-options";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import type { Command } from "commander";

interface TruncateFlags extends ConnectionFlags, PlanFlags {
  readonly before: string;
}

interface Cut {
  readonly partition: number;
  /** The log start offset before the command. `to` is the log start offset after the command. */
  readonly from: number;
  readonly to: number;
}

export function addTruncateCommand(topic: Command, io: CliIo): void {
  const command = topic.command("truncate").description("Delete the records before a position.");
  withYes(withConnection(command.argument("<topic>", "its name")))
    .requiredOption("--before <position>", "end (all records), an offset, -N (all but the last N), or a time in UTC")
    .action((name: string, flags: TruncateFlags) => truncate(io, name, flags));
}

async function truncate(io: CliIo, name: string, flags: TruncateFlags): Promise<void> {
  const place = placeOption("--before", flags.before);
  const executed = isConfirmed(flags);
  const partitions = await withAdmin(io, flags, async (admin) => {
    const cuts = await cutsOf(admin, name, place);
    if (executed) await execute(admin, name, cuts);
    else if (flags.json !== true) io.error(await (await import("./delete-topic.ts")).usersText(io, flags, admin, name));
    return cuts;
  });
  // This counts offsets and not records, because a compacted topic has fewer records than offsets.
  const offsets = partitions.reduce((sum, { from, to }) => sum + to - from, 0);
  report(io, flags, { topic: name, executed, offsets, partitions }, () => {
    const table = textTable(
      [
        { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
        { title: "BEGINS AT", align: "right", cell: ({ from }) => from },
        { title: "NEW START", align: "right", cell: ({ to }) => to },
      ],
      partitions,
    );
    if (executed) return `${table}${offsets} offsets were deleted.\n`;
    return `${table}${offsets} offsets would be deleted permanently. Nothing was changed. Add --yes to delete them.\n`;
  });
}

async function cutsOf(admin: Admin, name: string, place: LogPlace): Promise<Cut[]> {
  const planned = await planOffsets(admin, await partitionsOf(admin, [name]), place);
  return planned.map(({ first, offset, partition }) => ({ partition, from: first, to: offset }));
}

async function execute(admin: Admin, topic: string, cuts: readonly Cut[]): Promise<void> {
  const deletions = cuts
    .filter(({ from, to }) => to > from)
    .map(({ partition, to }) => ({ topic, partition, beforeOffset: to }));
  if (deletions.length === 0) return;
  const failed = (await admin.deleteRecords(deletions)).filter(({ error }) => error !== null);
  if (failed.length === 0) return;
  const messages = failed.map(({ error, partition }) => `${topic}-${partition}: ${error!.message}`);
  throw new CliFailure(messages.join("\n"), failed[0]!.error!.nextStep);
}
