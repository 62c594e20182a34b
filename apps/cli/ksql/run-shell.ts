// `blum ksql` without a subcommand: runs statements or a script on a server, or opens a prompt.

import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { parseAmount, parsePairs, parsePlainPairs, parseWhole } from "@blumfeld/terminal/connection/flags";
import { requireSameCluster } from "@blumfeld/terminal/connection/same-cluster";
import { serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { surveyPipelines } from "../freshness/survey-pipelines.ts";
import { openPrompt } from "../sql/prompt.ts";
import { screenSize } from "../sql/result-views.ts";
import { readScript } from "../sql/script.ts";
import type { Script } from "../sql/statement-failure.ts";
import { readProperties, serverOptionsOf } from "./connection.ts";
import { promptDialect } from "./dialect.ts";
import { KsqlSession, type SessionOptions } from "./session.ts";

export interface ShellFlags extends ConnectionFlags {
  readonly server?: string;
  readonly execute?: string;
  readonly file?: string;
  readonly set?: readonly string[];
  readonly define?: readonly string[];
  readonly output?: string;
  readonly user?: string;
  readonly password?: string;
  readonly configFile?: string;
  readonly queryRowLimit?: string;
  readonly queryTimeout?: string;
}

const usage = (message: string, nextStep: string | null = null) => new CliFailure(message, nextStep, exitCode.usage);
const isUrl = (argument: string): boolean => /^\w+:\/\/\S*$/.test(argument);
/** Node's timers fire at once if they are longer. */
const timerMsMax = 2 ** 31 - 1;

/** `args`: a URL, statements, or both. */
export async function runShell(io: CliIo, args: readonly string[], flags: ShellFlags) {
  const urls = [...args.filter(isUrl), ...(flags.server === undefined ? [] : [flags.server])];
  const texts = [...args.filter((each) => !isUrl(each)), ...(flags.execute === undefined ? [] : [flags.execute])];
  if (urls.length > 1) throw usage("two servers are named", "give one URL");
  if (texts.length + (flags.file === undefined ? 0 : 1) > 1)
    throw usage("statements, --execute and --file exclude each other", "put all statements into one pair of quotes");
  const session = new KsqlSession(io, await sessionOptionsOf(io, urls[0], flags));
  if (flags.file !== undefined) return runScript(io, session, await readScript(io, flags.file));
  if (texts[0] !== undefined) return runScript(io, session, { file: null, text: texts[0] });
  // Scripts for ksqlDB's shell often feed it through a pipe or a here-document.
  if (io.input !== undefined || process.stdin.isTTY !== true) return runScript(io, session, await readScript(io, "-"));
  if (!io.isTerminal) throw usage("there is no terminal for a prompt", "give a statement, or a script with --file");
  const dialect = promptDialect(session, await session.serverText());
  await openPrompt(io, dialect, { keyboard: process.stdin, screen: process.stdout });
}

/** `given`: the URL on the command line. Rejects if the server belongs to another cluster. */
export async function sessionOptionsOf(
  io: CliIo,
  given: string | undefined,
  flags: ShellFlags,
): Promise<SessionOptions> {
  const output = flags.output?.toUpperCase() ?? "TABULAR";
  if (output !== "JSON" && output !== "TABULAR") throw usage(`--output is ${flags.output}`, "write JSON or TABULAR");
  const settings = flags.configFile === undefined ? new Map<string, string>() : readProperties(flags.configFile);
  const forServer = Object.fromEntries([...settings].filter(([name]) => !name.startsWith("ssl.")));
  const { user } = flags;
  const password = flags.password ?? (user === undefined ? undefined : io.environment.BLUM_KSQL_PASSWORD);
  const limit = (flag: string, text: string | undefined) =>
    text === undefined ? undefined : parseWhole(flag, text, 1);
  const { queryTimeout } = flags;
  const queryMs = queryTimeout === undefined ? undefined : parseAmount("--query-timeout", queryTimeout, "ms", 1);
  const address = serviceAddress(io, flags, "ksql", given);
  const first = serverOptionsOf(io, flags, { url: address.url, user, password, settings });
  await requireSameCluster(io, flags, { ...address, ...first });
  return {
    url: address.url,
    connect: (url) => (url === address.url ? first : serverOptionsOf(io, flags, { url, user, password, settings })),
    pipelines: (server) => surveyPipelines(io, flags, "ksql", server),
    properties: { ...forServer, ...parsePairs("--set", flags.set ?? []) },
    variables: parsePlainPairs("--define", flags.define ?? []),
    queryRowsMax: limit("--query-row-limit", flags.queryRowLimit),
    queryMsMax: queryMs && Math.min(queryMs, timerMsMax),
    json: flags.json === true || output === "JSON",
    now: Date.now,
    screenSize,
  };
}

async function runScript(io: CliIo, session: KsqlSession, script: Script): Promise<void> {
  const stop = new AbortController();
  const forget = io.onStopSignal(() => stop.abort());
  try {
    if (await session.runScript(script, stop.signal))
      throw new CliFailure("stopped before the last statement", null, exitCode.interrupted);
  } finally {
    forget();
  }
}
