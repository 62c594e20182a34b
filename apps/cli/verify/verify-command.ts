// `blum verify`: lets a Connect worker compare tables with their copies, and shows its progress and its results.

import type { CopyFacts, CopyList, Verification } from "@blumfeld/connect/client";
import { ConnectCallError, type ConnectClient, pathOf } from "@blumfeld/connect/client";
import { backoffMs, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { commandConfigVariable, profileOption } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { Command } from "commander";
import { onlyAtTerminal, type ShowProgress, withProgress } from "../base/progress-bar.ts";
import { clientOf, type WorkerFlags, withWorker } from "../connect/worker-flags.ts";
import { findCopies } from "./find-copies.ts";
import { type Outcome, outcomeText, showComparison } from "./verify-text.ts";

const examples = `
Examples:
  blum verify lake.orders                      a table of the lake, and the table that it follows
  blum verify lake-shop-tables                 all tables of a sink
  blum verify warehouse public.orders          one table of a sink
  blum verify lake.orders --ignore password    without a column that the source masks or excludes

The source is a PostgresCdc, MysqlCdc, MariadbCdc or MongodbCdc. The copy is in the lake, a database or a search index.
The exit code is 0 only if all rows and columns are equal.`;

interface VerifyFlags extends WorkerFlags {
  readonly ignore?: readonly string[];
  readonly wait: string;
  readonly json?: boolean;
}

const emptiedResult = {
  verdict: "equal",
  isGone: true,
  sourceRows: 0,
  copyRows: 0,
  differenceCount: 0,
  differences: [],
  unsettled: null,
  rangesLeft: 0,
  columns: [],
  skipped: [],
  ignored: [],
  repair: null,
} as const;

const pollMsMin = 10;
const pollMsMax = 100;

export function createVerifyCommand(io: CliIo): Command {
  return withWorker(new Command("verify"))
    .description("Compare a database's table with its copy while both change, and show the rows that differ.")
    .argument("<copy>", "a table of the lake, or a sink connector")
    .argument("[table]", "one of the sink's tables, by its name in the source or in the copy")
    .option("--ignore <column...>", "columns that are not compared")
    .option("--wait <seconds>", "how long to wait for rows that may be in flight", "300")
    .option(
      "--command-config <file>",
      `a Java client's properties file, for a worker with the cluster's users and certificate authority ($${commandConfigVariable})`,
    )
    .addOption(profileOption())
    .option("--json", "the result as JSON, for programs")
    .addHelpText("after", examples)
    .action((name: string, table: string | undefined, flags: VerifyFlags) => verify(io, name, table, flags));
}

/** Compares the named copies one after another, and prints each outcome. The exit code is 0 only if all are equal. */
async function verify(io: CliIo, name: string, table: string | undefined, flags: VerifyFlags): Promise<void> {
  if (!/^\d+(\.\d+)?$/.test(flags.wait))
    throw new CliFailure(`--wait is ${flags.wait}`, "give a number of seconds", exitCode.usage);
  const worker = await clientOf(io, flags);
  const { copies, emptied = [], refused }: CopyList = await findCopies(worker, name, table);
  if (flags.ignore !== undefined && copies.length > 1)
    throw new CliFailure(`${name} has ${copies.length} tables`, "name one of them for --ignore", exitCode.usage);
  const outcomes: Outcome[] = [];
  const add = (outcome: Outcome): void => {
    outcomes.push(outcome);
    if (flags.json !== true) io.out(outcomeText(outcome));
  };
  const stopping = new AbortController();
  // The first signal cancels the comparison on the worker. A second one ends the command at once.
  const removeHandler = io.onStopSignal(() =>
    stopping.signal.aborted ? io.exit(exitCode.interrupted) : stopping.abort(),
  );
  try {
    for (const facts of copies) add(await compare(io, worker, facts, flags, stopping.signal));
  } finally {
    removeHandler();
  }
  for (const facts of emptied) add({ ...facts, ...emptiedResult });
  for (const { reason, topic } of refused) add({ verdict: "failed", topic, error: reason });
  report(io, flags, outcomes, () => "");
  if (outcomes.some(({ verdict }) => verdict !== "equal")) process.exitCode = exitCode.failed;
}

/**
 * Starts one comparison on the worker, and polls it until it has ended. On a terminal it shows the progress meanwhile.
 */
async function compare(
  io: CliIo,
  worker: ConnectClient,
  facts: CopyFacts,
  flags: VerifyFlags,
  signal: AbortSignal,
): Promise<Outcome> {
  const path = `${pathOf(facts.sink)}/verifications`;
  const request = { table: facts.table, copy: facts.copy, ignore: flags.ignore, waitMs: Number(flags.wait) * 1000 };
  const follow = async (show: ShowProgress): Promise<Outcome> => {
    let verification = (await worker.call("POST", path, request)) as Verification;
    for (let attempt = 0; verification.state === "running"; attempt++) {
      showComparison(show, verification);
      await sleep(systemTimers, backoffMs(pollMsMin, pollMsMax, attempt), signal);
      if (signal.aborted) {
        await worker.call("DELETE", `${path}/${verification.id}`);
        throw new CliFailure(`the comparison of ${plainText(facts.copy)} was cancelled`);
      }
      verification = (await worker.call("GET", `${path}/${verification.id}`)) as Verification;
    }
    return verification.result === null
      ? { verdict: "failed", ...facts, error: verification.error! }
      : { ...facts, ...verification.result };
  };
  try {
    return await withProgress(io, "verify", follow, onlyAtTerminal(io, flags));
  } catch (error) {
    // The other tables may well be comparable.
    if (!(error instanceof ConnectCallError) || ![400, 403, 404, 409].includes(error.status)) throw error;
    return { verdict: "failed", ...facts, error: error.message };
  }
}
