// The commands of `blum ksql migrations` that use the server.

import { KsqlClient, type KsqlClientOptions } from "@blumfeld/ksql/client";
import {
  checkedStatements,
  checkFiles,
  type History,
  latestVersionOf,
  type Migration,
  MigrationMetadata,
  noError,
  readHistory,
  recorded,
  type Selection,
  selected,
} from "@blumfeld/ksql/migrations";
import { ksqlDialect } from "@blumfeld/ksql/syntax";
import { placedStatements } from "@blumfeld/sql/reading";
import { parsePlainPairs, parseWhole } from "@blumfeld/terminal/connection/flags";
import { requireSameCluster } from "@blumfeld/terminal/connection/same-cluster";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { counted } from "../sql/result-text.ts";
import { warn } from "../sql/run-statements.ts";
import { decodeScript } from "../sql/script.ts";
import type { Script } from "../sql/statement-failure.ts";
import { ksqlFailure } from "./failure.ts";
import { type MigrationFlags, Project } from "./migrations-project.ts";
import { table } from "./text-parts.ts";

async function open(io: CliIo, flags: MigrationFlags) {
  const project = new Project(io, flags);
  const server = project.server();
  await requireSameCluster(io, flags, { ...project.address(), ...server });
  return { project, server, metadata: new MigrationMetadata(new KsqlClient(server), project.metadata()) };
}

export async function initialize(io: CliIo, flags: MigrationFlags): Promise<void> {
  const created = await (await open(io, flags)).metadata.initialize();
  report(io, flags, { created }, () =>
    created.length === 0 ? "The metadata exists already.\n" : `Created ${created.join(" and ")}.\n`,
  );
}

export async function destroy(io: CliIo, flags: MigrationFlags): Promise<void> {
  const dropped = await (await open(io, flags)).metadata.destroy();
  report(io, flags, { dropped }, () =>
    dropped.length === 0 ? "There is no metadata.\n" : `Dropped ${dropped.join(" and ")}.\n`,
  );
}

export async function validate(io: CliIo, flags: MigrationFlags): Promise<void> {
  const { metadata, project } = await open(io, flags);
  const history = await readHistory(metadata);
  checkFiles(history, project.files());
  const checked = history.migrated.length;
  report(io, flags, { checked }, () => `Checked ${counted(checked, "applied migration")}: no file has changed.\n`);
}

export async function info(io: CliIo, flags: MigrationFlags): Promise<void> {
  const { metadata, project } = await open(io, flags);
  const history = await readHistory(metadata);
  const time = (ms: string) => (/^\d{1,15}$/.test(ms) ? new Date(Number(ms)).toISOString() : null);
  const known = [...history.migrated, ...(history.unfinished === null ? [] : [history.unfinished])].map((event) => ({
    version: Number(event.version),
    name: event.name,
    state: event.state,
    startedOn: time(event.started_on),
    completedOn: time(event.completed_on),
    error: event.error_reason === noError ? null : event.error_reason,
  }));
  const pending = project
    .files()
    .filter((file) => !known.some(({ version }) => version === file.version))
    .map(({ name, version }) => ({ version, name, state: "PENDING", startedOn: null, completedOn: null, error: null }));
  const migrations = [...known, ...pending].sort((one, other) => one.version - other.version);
  const current = latestVersionOf(history) || null;
  const head = ["version", "name", "state", "started", "completed", "error"];
  report(io, flags, { current, migrations }, () => {
    return `Current version: ${current ?? "none"}\n\n${table(head, migrations.map(Object.values))}\n`;
  });
}

export async function apply(io: CliIo, flags: MigrationFlags): Promise<void> {
  const selection = selectionOf(flags);
  const variables = parsePlainPairs("--define", flags.define ?? []);
  const { metadata, project, server } = await open(io, flags);
  const files = project.files();
  const history = await readHistory(metadata);
  checkFiles(history, files);
  const chosen = selected(history, files, selection).map((file) => {
    const script = decodeScript(file.fileName, file.bytes);
    return { file, script, statements: checkedStatements(file.fileName, script.text) };
  });
  warnOfGaps(io, history, files, chosen[0]?.file);
  const say = (text: string) => flags.json === true || io.out(`${plainText(text, { lines: true })}\n`);
  const stop = new AbortController();
  const forget = io.onStopSignal(() => stop.abort(new CliFailure("stopped by a signal", null, exitCode.interrupted)));
  try {
    let previous = latestVersionOf(history);
    let commandSequenceNumber = null as number | null;
    for (const { file, script, statements } of chosen) {
      stop.signal.throwIfAborted();
      if (flags.dryRun === true) {
        say([`-- ${file.fileName}`, ...statements.map(({ text }) => `${text.replaceAll("\r\n", "\n")};`)].join("\n"));
        continue;
      }
      await recorded(metadata, file, { now: Date.now, previous }, async () => {
        commandSequenceNumber = await runFile(script, { ...server, variables, commandSequenceNumber }, stop.signal);
      });
      say(`Applied ${file.fileName}: ${counted(statements.length, "statement")}.`);
      previous = file.version;
    }
  } finally {
    forget();
  }
  const result = { versions: chosen.map(({ file }) => file.version), isApplied: flags.dryRun !== true };
  report(io, flags, result, () => (chosen.length === 0 ? "There is nothing to apply.\n" : ""));
}

function selectionOf({ all, next, until, version }: MigrationFlags): Selection {
  const given: Selection[] = [];
  if (all === true) given.push({ kind: "all" });
  if (next === true) given.push({ kind: "next" });
  if (until !== undefined) given.push({ kind: "until", version: parseWhole("--until", until, 1) });
  if (version !== undefined) given.push({ kind: "version", version: parseWhole("--version", version, 1) });
  if (given.length === 1) return given[0]!;
  throw new CliFailure("apply needs exactly one of --all, --next, --until and --version", null, exitCode.usage);
}

function warnOfGaps(io: CliIo, history: History, files: readonly Migration[], first: Migration | undefined): void {
  const { migrated, unfinished } = history;
  const bound = first?.version ?? latestVersionOf(history);
  for (const { fileName, version } of files)
    if (version < bound && !migrated.some((event) => Number(event.version) === version))
      warn(io, `${fileName} was not applied, and cannot be applied after a higher version`);
  if (unfinished === null || Number(unfinished.version) !== first?.version) return;
  warn(io, `${first.fileName} is in the state ${unfinished.state}. It is applied again from its first statement`);
}

/**
 * A client of its own makes SET and DEFINE last for one file. The signal counts only between two statements, so that it
 * is known which have run. Returns the last sequence number.
 */
async function runFile(script: Script, options: KsqlClientOptions, signal: AbortSignal): Promise<number | null> {
  const client = new KsqlClient(options);
  for (const [index, { start, text }] of placedStatements(script.text, ksqlDialect).entries()) {
    try {
      signal.throwIfAborted();
      await client.run(text);
    } catch (error) {
      const failure = ksqlFailure(text, error, { script, start });
      if (index === 0 || !(failure instanceof CliFailure)) throw failure;
      const done = `${script.file} is half done: the statements before this one have run. The next apply runs them again`;
      throw new CliFailure(failure.message, done, failure.exitCode);
    }
  }
  return client.commandSequenceNumber;
}
