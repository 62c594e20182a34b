// `blum resync`: lets a connector for change data capture read one table again, and shows how far it has come.
import type { ResyncProgress } from "@blumfeld/connect";
import { ConnectCallError, type ConnectClient, pathOf } from "@blumfeld/connect/client";
import { counted, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { commandConfigVariable, profileOption } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { Command } from "commander";
import { onlyAtTerminal, type ShowProgress, showRows, withProgress } from "../base/progress-bar.ts";
import { clientOf, type WorkerFlags, withWorker } from "../connect/worker-flags.ts";

const examples = `
Examples:
  blum resync shop public.orders               a truncate record, then all rows; the other tables continue
  blum resync shop public.orders --no-wait     returns once the request is stored
  blum resync shop public.orders --rows-only   for a compacted topic; rows that are gone stay in the copies

CONNECTOR is the source: PostgresCdc, MysqlCdc, MariadbCdc or MongodbCdc. The table's copies are outdated until their
sinks have the rows. The reading continues if this command ends, and begins again if the worker does.`;

interface ResyncFlags extends WorkerFlags {
  readonly rowsOnly?: boolean;
  readonly wait: boolean;
  readonly json?: boolean;
}

const pollMs = 250;
/** For how many polls in a row the worker or the task may be away, as in a restart. */
const absentPollsMax = 480;

export function createResyncCommand(io: CliIo): Command {
  return withWorker(new Command("resync"))
    .description("Read one table of a database again, so that its copies are equal to it.")
    .argument("<connector>", "the source that captures the database's changes")
    .argument("<table>", "such as public.orders")
    .option("--rows-only", "send the rows without a truncate record before them")
    .option("--no-wait", "do not wait for the end of the reading")
    .option(
      "--command-config <file>",
      `a Java client's properties file, for a worker with the cluster's users and certificate authority ($${commandConfigVariable})`,
    )
    .addOption(profileOption())
    .option("--json", "the result as JSON, for programs")
    .addHelpText("after", examples)
    .action((connector: string, table: string, flags: ResyncFlags) => resync(io, connector, table, flags));
}

async function resync(io: CliIo, connector: string, table: string, flags: ResyncFlags): Promise<void> {
  const worker = await clientOf(io, flags);
  const request = { table, isRowsOnly: flags.rowsOnly === true };
  let progress = (await worker.call("POST", `${pathOf(connector)}/resyncs`, request).catch((error: unknown) => {
    // The worker's refusals have their own next steps.
    const isRefusal = error instanceof ConnectCallError && [400, 404, 409].includes(error.status);
    throw isRefusal ? new CliFailure(plainText(error.message)) : error;
  })) as ResyncProgress;
  const follow = async (show: ShowProgress): Promise<void> => {
    while (flags.wait && (progress.state === "waiting" || progress.state === "reading")) {
      if (progress.state === "reading") showRows(show, "reading", progress.rows, progress.rowsEstimate);
      else show(0, null, "waits for the log, for open transactions, or for another table");
      progress = await nextProgress(worker, connector, progress);
    }
  };
  await withProgress(io, progress.table, follow, onlyAtTerminal(io, flags));
  if (progress.state === "failed" && flags.json !== true)
    throw new CliFailure(plainText(progress.error ?? ""), "correct that, and run this command again");
  report(io, flags, { connector, ...progress }, () => `${resultLine(connector, progress)}\n`);
  if (progress.state === "failed") process.exitCode = exitCode.failed;
}

async function nextProgress(worker: ConnectClient, connector: string, { id }: ResyncProgress): Promise<ResyncProgress> {
  for (let poll = 1; ; poll++) {
    await sleep(systemTimers, pollMs);
    try {
      const { resyncs } = (await worker.call("GET", `${pathOf(connector)}/resyncs`)) as { resyncs: ResyncProgress[] };
      const found = resyncs.find((each) => each.id === id);
      if (found !== undefined) return found;
      throw new CliFailure(
        `${connector} no longer knows this reading`,
        `blum connector status ${connector} has a notice if the table still needs one`,
      );
    } catch (error) {
      const isAway =
        error instanceof ConnectCallError && (error.status === 0 || error.status === 409 || error.status >= 500);
      if (!isAway) throw error;
      if (poll === absentPollsMax)
        throw new CliFailure(plainText(error.message), "the reading begins again as soon as the task runs");
    }
  }
}

function resultLine(connector: string, { isRowsOnly, rows, state, table }: ResyncProgress): string {
  if (state !== "done")
    return `${connector} reads ${plainText(table)} again; its status has a notice until that has ended`;
  const sent = `${plainText(table)} was read again: ${counted(rows, "row")}`;
  return isRowsOnly ? `${sent}. Rows that are gone stay in its copies` : sent;
}
