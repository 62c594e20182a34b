// `blum sql`: runs SQL statements, or opens a prompt for them.

import { withoutUrlSecrets } from "@blumfeld/core/base";
import { placedStatements, type Statement } from "@blumfeld/sql/syntax";
import { colors } from "@blumfeld/terminal/colors";
import {
  bootstrapOf,
  type ConnectionFlags,
  securityPropertiesOf,
  withConnection,
} from "@blumfeld/terminal/connection/connection";
import { collect, parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { Command, Option } from "commander";
import { confirmedRegistry } from "../schema/registry-connection.ts";
import { createServiceCommand } from "../services/service-command.ts";
import { sqlRow } from "../services/sql-row.ts";
import { createApplyCommand, createSkipCommand } from "../sql/change-commands.ts";
import { createCheckCommand } from "../sql/check-command.ts";
import { gatewayDefault, gatewayOf, gatewayVariable, runningGateway } from "../sql/gateway-address.ts";
import { openGatewaySession } from "../sql/gateway-session.ts";
import { createJobsCommand } from "../sql/jobs-command.ts";
import { keepsNothing, needsOnlyGateway, nothingKeptWarning } from "../sql/lasting-effects.ts";
import { counted } from "../sql/result-text.ts";
import { type ShowOptions, screenSize } from "../sql/result-views.ts";
import { runStatement, warn, warnOfDropped } from "../sql/run-statements.ts";
import { readScript, statementsOf } from "../sql/script.ts";
import type { ShellSession } from "../sql/shell-session.ts";
import { openShell } from "../sql/sql-shell.ts";
import { type Script, statementFailure } from "../sql/statement-failure.ts";
import { tableWarnings } from "../sql/table-warnings.ts";

const examples = `
Examples:
  blum sql                                     a prompt
  blum sql "SELECT * FROM orders LIMIT 10"     topics are tables; the result is what they hold now
  blum sql "SELECT * FROM orders" -s execution.runtime-mode=streaming
                                               continues with new rows
  blum sql "SELECT * FROM orders" --csv > orders.csv
  blum sql "CREATE MATERIALIZED TABLE totals AS SELECT shop, COUNT(*) AS n FROM orders GROUP BY shop"
                                               the gateway of blum start keeps this result current
  blum sql --file job.sql                      all statements of a script, up to the first that fails
  blum sql --file job.sql --detach             the same in the gateway of blum start, where its jobs keep running
  blum sql --file job.sql --gateway http://localhost:8083
                                               the same on a Flink cluster
  blum sql check job.sql                       what of it will not run there, or may give other results
  blum sql apply job.sql                       start or change only the jobs of the gateway that differ from it
  blum sql start                               the SQL gateway, for Flink's clients
  blum sql jobs                                its jobs, with rates, lag, watermarks and state sizes`;

interface SqlFlags extends ConnectionFlags {
  readonly file?: string;
  readonly gateway?: string;
  readonly typedJson?: boolean;
  readonly csv?: boolean;
  readonly detach?: boolean;
  readonly registry?: string;
  readonly catalog?: string | undefined;
  readonly set: readonly string[];
}

export function createSqlCommand(io: CliIo): Command {
  const [start] = createServiceCommand(io, sqlRow).commands;
  return withConnection(new Command("sql"))
    .description("Apache Flink's SQL on topics, files and databases.")
    .argument("[statements]", "statements to run, separated by semicolons; without any, a prompt")
    .option("-f, --file <path>", "run a script; - stands for standard input")
    .option("--gateway <url>", "run on a Flink cluster, through its SQL gateway")
    .option(
      "-d, --detach",
      `run in the SQL gateway, where jobs outlive this command ($${gatewayVariable}; default ${gatewayDefault})`,
    )
    .option("--typed-json", "like --json, but booleans, arrays, maps, rows and all numbers have JSON's own types")
    .addOption(new Option("--csv", "print the result as CSV with a header").conflicts(["json", "typedJson"]))
    .option("--registry <url>", "the Schema Registry of tables and topics ($BLUM_REGISTRY)")
    .option("--catalog <folder>", "keep tables and views in this folder, for later sessions ($BLUM_SQL_CATALOG)")
    .option("-s, --set <name=value>", "a setting of the session; may be repeated", collect, [])
    .addCommand(start!)
    .addCommand(createJobsCommand(io))
    .addCommand(createCheckCommand(io))
    .addCommand(createApplyCommand(io))
    .addCommand(createSkipCommand(io))
    .addHelpText("after", examples)
    .action((statements: string | undefined, flags: SqlFlags) => run(io, statements, flags));
}

async function run(io: CliIo, statements: string | undefined, flags: SqlFlags): Promise<void> {
  if (statements !== undefined && flags.file !== undefined)
    throw new CliFailure("statements and --file exclude each other", null, exitCode.usage);
  const given = statements === undefined ? undefined : { file: null, text: statements };
  const script = flags.file === undefined ? given : await readScript(io, flags.file);
  const isRemote = flags.detach === true || flags.gateway !== undefined;
  if (isRemote && flags.catalog !== undefined)
    throw new CliFailure(
      "--catalog does not reach a gateway",
      "start the gateway with sql-gateway.catalog.dir",
      exitCode.usage,
    );
  const parsed = flags.gateway === undefined && script !== undefined ? statementsOf(script) : [];
  const isAnswer = given !== undefined && !parsed.some(isInsert);
  const catalog = flags.catalog ?? (io.environment.BLUM_SQL_CATALOG || undefined);
  const isForGateway = !isRemote && catalog === undefined && flags.registry === undefined && needsOnlyGateway(parsed);
  const gateway = isRemote ? await gatewayOf(io, flags) : isForGateway ? await runningGateway(io, flags) : undefined;
  if (isForGateway && gateway !== undefined)
    io.error(`${colors.dim(`In the SQL gateway at ${withoutUrlSecrets(gateway.url)}`)}\n`);
  const session =
    gateway === undefined
      ? await openHere(io, { ...flags, catalog }, isAnswer)
      : await openGatewaySession(gateway.url, parsePairs("--set", flags.set), gateway.fetch);
  const hasJsonCells = flags.typedJson === true;
  const options = {
    json: flags.json === true || hasJsonCells,
    hasJsonCells,
    csv: flags.csv === true,
    now: Date.now,
    screenSize,
  };
  try {
    if (script !== undefined) {
      // A signal is the usual end of a streaming job, but it leaves the result of a batch job incomplete.
      if (!(await runScript(io, session, script, options)) && session.isBatch?.() === true)
        throw new CliFailure("stopped before the end, so the result is incomplete", null, exitCode.interrupted);
      for (const warning of await tableWarnings(io, flags, session.keyedTopics?.() ?? [])) warn(io, warning);
      if (gateway === undefined && catalog === undefined && keepsNothing(parsed)) warn(io, nothingKeptWarning);
    } else if (io.isTerminal) await runPrompt(io, session, options);
    else
      throw new CliFailure(
        "there is no terminal for a prompt",
        "give a statement, or a script with --file",
        exitCode.usage,
      );
  } finally {
    warnOfDropped(io, session);
    await session.close();
  }
}

async function runPrompt(io: CliIo, session: ShellSession, options: ShowOptions): Promise<void> {
  await openShell(io, session, { ...options, keyboard: process.stdin, screen: process.stdout });
  const count = session.writingJobCount();
  if (count > 0)
    warn(
      io,
      `the shell has stopped ${counted(count, "job")}. A job keeps running if it runs in a gateway: blum sql start, then blum sql --gateway URL`,
    );
}

/**
 * Opens the session in which `blum sql` runs statements. A query on the command line ends with the rows that exist now. A query in a script or at the prompt
 * goes on with new rows, as on a Flink cluster.
 */
async function openHere(io: CliIo, flags: SqlFlags, isAnswer: boolean): Promise<ShellSession> {
  const { openLocalSession } = await import("../sql/local-session.ts");
  const settings = new Map(
    Object.entries({ ...(isAnswer && { "execution.runtime-mode": "batch" }), ...parsePairs("--set", flags.set) }),
  );
  const cluster = { "bootstrap.servers": bootstrapOf(io, flags), ...securityPropertiesOf(io, flags) };
  const registry = await confirmedRegistry(io, flags);
  try {
    return openLocalSession(io, { settings, cluster, registry, catalog: flags.catalog });
  } catch (error) {
    throw statementFailure("", error);
  }
}

/** Whether a statement is an INSERT, or is about one. */
const isInsert = (statement: Statement): boolean =>
  statement.kind === "explain" ? isInsert(statement.statement) : ["insert", "statementSet"].includes(statement.kind);

/** Returns whether the script has run to its end, and was not stopped by a signal. */
async function runScript(io: CliIo, session: ShellSession, script: Script, options: ShowOptions): Promise<boolean> {
  const stop = new AbortController();
  const forget = io.onStopSignal(() => stop.abort());
  const statements = placedStatements(script.text);
  try {
    for (const { start, text } of statements) {
      if (stop.signal.aborted || /^(quit|exit)$/i.test(text)) return !stop.signal.aborted;
      await runStatement(io, session, text, options, stop.signal).catch((error: unknown) => {
        throw statementFailure(text, error, { script, start });
      });
    }
    await session.finish(stop.signal, (text, error) => {
      const start = statements.find((each) => each.text === text)?.start;
      return statementFailure(text, error, start === undefined ? undefined : { script, start });
    });
    return !stop.signal.aborted;
  } finally {
    forget();
  }
}
