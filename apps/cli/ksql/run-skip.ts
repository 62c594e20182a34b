// `blum ksql skip`: shows the record at which a query fails, and has the query skip it.
import { isConfirmed, type PlanFlags } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { clientOf, execute, queriesNamed } from "./named-query.ts";
import type { ShellFlags } from "./run-shell.ts";
import { pairs } from "./text-parts.ts";

export async function runSkip(io: CliIo, name: string, flags: ShellFlags & Pick<PlanFlags, "yes">): Promise<void> {
  const client = await clientOf(io, flags);
  const queries = await queriesNamed(client, name);
  const { failedRecord, id } = queries.find((query) => query.failedRecord !== undefined) ?? queries[0]!;
  if (failedRecord === undefined)
    throw new CliFailure(
      `${id} does not fail at a record, or you may not read its sources`,
      `look at it with blum ksql "EXPLAIN ${id}"`,
    );
  const { error, key, place, value } = failedRecord;
  const isSkipped = isConfirmed({ yes: flags.yes });
  if (flags.json !== true) io.out(`${pairs({ query: id, record: place, key, value, error })}\n\n`);
  if (isSkipped) await execute(client, `RESUME \`${id}\` SKIP '${failedRecord.id.replaceAll("'", "''")}';`);
  report(io, flags, { query: id, failedRecord, isSkipped }, () =>
    isSkipped ? `${id} skips this record, and continues.\n` : "Nothing was changed. Add --yes to skip this record.\n",
  );
}
