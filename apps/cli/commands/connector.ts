// `blum connector`: shows, creates and controls the connectors of a Connect worker, this project's or one written in Java.

import { pathOf, type ShownStatus } from "@blumfeld/connect/client";
import { sideBySide } from "@blumfeld/core/base";
import { commandConfigVariable, profileOption } from "@blumfeld/terminal/connection/connection";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command, Option } from "commander";
import { exitIfNoticed, named, noticesText } from "../base/notice-text.ts";
import { configErrors, storeConnector } from "../connect/connector-calls.ts";
import { readConnectorFile } from "../connect/connector-file.ts";
import { deleteConnector } from "../connect/delete-connector.ts";
import { dryRun } from "../connect/dry-run.ts";
import type { newPlugIn } from "../connect/plug-in/new-plug-in.ts";
import { clientAt, clientOf, type WorkerFlags, withWorker, workerAddress } from "../connect/worker-flags.ts";
import { freshnessColumn, guaranteeColumn, heldBackLines } from "../freshness/freshness-text.ts";
import { surveyPipelines } from "../freshness/survey-pipelines.ts";

const examples = `
Examples:
  blum connector create orders.json             properties or JSON; changes the connector if it exists
  blum connector create orders.json --dry-run   what its transforms make of ten records; creates nothing
  blum connector validate orders.json           all errors at once; creates nothing
  blum connector list
  blum connector status orders                  with the errors of failed tasks
  blum connector restart orders --failed        only what has failed
  blum connector offsets orders                 its committed offsets
  blum connector offsets orders --reset         from the beginning again; stop it first
  blum connector delete orders --purge          with its offsets, and its slot in the database
  blum connector new order-sink --kind sink     a plug-in of your own, in TypeScript

list and status have the exit code ${exitCode.failed} if they show a notice about missing, repeated or doubtful data.`;

interface ConnectorFlags extends WorkerFlags {
  readonly json?: boolean;
  readonly failed?: boolean;
  readonly all?: boolean;
  readonly dryRun?: boolean;
  readonly reset?: boolean;
  readonly purge?: boolean;
}

export function createConnectorCommand(io: CliIo): Command {
  const connector = new Command("connector")
    .description("Connectors: in a Connect worker and in files.")
    .addHelpText("after", examples);
  const add = (text: string, description: string): Command =>
    withWorker(connector.command(text).description(description))
      .option(
        "--command-config <file>",
        `a Java client's properties file, for a worker with the cluster's users and certificate authority ($${commandConfigVariable})`,
      )
      .addOption(profileOption())
      .option("--json", "the result as JSON, for programs");
  add("list", "all connectors with their states").action((flags: ConnectorFlags) => list(io, flags));
  add("create <files...>", "create connectors, or change those that exist")
    .option("--dry-run", "show what the transforms make of ten records, and create nothing")
    .action(async (files: string[], flags: ConnectorFlags) =>
      flags.dryRun === true ? dryRun(io, await clientOf(io, flags), files, flags) : create(io, files, flags),
    );
  add("validate <files...>", "check files, and show all errors at once").action(
    (files: string[], flags: ConnectorFlags) => validate(io, files, flags),
  );
  add("status <name>", "a connector and its tasks, with their errors").action((name: string, flags: ConnectorFlags) =>
    status(io, name, flags),
  );
  add("logs <name>", "the newest lines that the workers have logged about a connector").action(
    (name: string, flags: ConnectorFlags) => logs(io, name, flags),
  );
  const verbs = { pause: "paused", resume: "resumed", stop: "stopped" } as const;
  const texts = {
    pause: "pause a connector; its tasks stay",
    resume: "let a paused or stopped connector run",
    stop: "stop a connector; its tasks end, and its offsets can be changed",
  };
  for (const verb of Object.keys(verbs) as (keyof typeof verbs)[])
    add(`${verb} <name>`, texts[verb]).action((name: string, flags: ConnectorFlags) =>
      act(io, flags, "PUT", `${pathOf(name)}/${verb}`, `${verbs[verb]} ${name}`),
    );
  add("restart <name>", "restart a connector and its tasks")
    .option("--failed", "only what has failed")
    .action((name: string, flags: ConnectorFlags) => {
      const query = `includeTasks=true&onlyFailed=${flags.failed === true}`;
      return act(io, flags, "POST", `${pathOf(name)}/restart?${query}`, `restarted ${name}`);
    });
  add("delete <name>", "delete a connector, and name what stays in its database")
    .option("--purge", "also remove its offsets and its replication slot; its topics stay")
    .option("--dry-run", "show what would be removed and what would stay")
    .action(async (name: string, flags: ConnectorFlags) => deleteConnector(io, await clientOf(io, flags), name, flags));
  add("offsets <name>", "show a connector's committed offsets")
    .option("--reset", "delete the offsets of a stopped connector, so that it starts from the beginning")
    .action((name: string, flags: ConnectorFlags) => offsets(io, name, flags));
  add("plugins", "the connectors that the worker can run")
    .option("--all", "converters, transforms and predicates too")
    .action((flags: ConnectorFlags) => plugins(io, flags));
  connector
    .command("new <name>")
    .description("write the package of a new plug-in, with a test")
    .addOption(
      new Option("--kind <kind>", "what it is").choices(["source", "sink", "transform", "converter"]).default("source"),
    )
    .option("--json", "the result as JSON, for programs")
    .action(async (name: string, flags: Parameters<typeof newPlugIn>[2]) => {
      const { newPlugIn } = await import("../connect/plug-in/new-plug-in.ts");
      newPlugIn(io, name, flags);
    });
  return connector;
}

async function list(io: CliIo, flags: ConnectorFlags): Promise<void> {
  const connectors = await (await clientOf(io, flags)).connectors();
  const pipelines = await surveyPipelines(io, flags, "connect");
  const rows = connectors.map(({ connector, name, notices = [], tasks, type }) => ({
    name,
    type,
    state: connector.state,
    tasks: tasks.length,
    failed: tasks.filter(({ state }) => state === "FAILED").length,
    worker: connector.worker_id,
    notices,
    freshness: pipelines.find("connector", name),
  }));
  const notices = rows.flatMap((row) => named(row.name, row.notices));
  exitIfNoticed(notices);
  report(
    io,
    flags,
    rows,
    () =>
      textTable<(typeof rows)[number]>(
        [
          { title: "NAME", cell: ({ name }) => name },
          { title: "TYPE", cell: ({ type }) => type },
          { title: "STATE", cell: ({ state }) => state },
          { title: "TASKS", align: "right", cell: ({ tasks }) => tasks },
          { title: "FAILED", align: "right", cell: ({ failed }) => failed },
          { title: "WORKER", cell: ({ worker }) => worker },
          { title: "NOTICES", align: "right", cell: (row) => row.notices.length },
          freshnessColumn,
          guaranteeColumn,
        ],
        rows,
      ) +
      heldBackLines(rows.map((row) => ({ ...row, kind: "connector" }))) +
      noticesText(notices),
  );
}

async function create(io: CliIo, files: readonly string[], flags: ConnectorFlags): Promise<void> {
  const client = await clientOf(io, flags);
  const done: { readonly name: string; readonly isNew: boolean }[] = [];
  for (const connector of files.map(readConnectorFile))
    done.push({ name: connector.name, isNew: await storeConnector(client, connector) });
  report(io, flags, done, () => done.map(({ isNew, name }) => `${isNew ? "created" : "changed"} ${name}\n`).join(""));
}

async function validate(io: CliIo, files: readonly string[], flags: ConnectorFlags): Promise<void> {
  const client = await clientOf(io, flags);
  const checked = await sideBySide(files, async (file) => ({
    file,
    errors: await configErrors(client, readConnectorFile(file), file),
  }));
  report(io, flags, checked, () =>
    checked
      .map(({ errors, file }) =>
        errors.length === 0 ? `${file}: valid\n` : `${file}:\n${errors.map((error) => `  ${error}\n`).join("")}`,
      )
      .join(""),
  );
  if (checked.some(({ errors }) => errors.length > 0)) process.exitCode = exitCode.failed;
}

async function status(io: CliIo, name: string, flags: ConnectorFlags): Promise<void> {
  const shown = await (await clientOf(io, flags)).status(name);
  report(io, flags, shown, () => statusText(shown));
  exitIfNoticed(shown.notices ?? []);
}

function statusText({ connector, name, notices, tasks, type }: ShownStatus): string {
  const parts = [
    { part: `${name} (${type})`, ...connector },
    ...tasks.map((task) => ({ part: `task ${task.id}`, ...task })),
  ];
  const table = textTable(
    [
      { title: "PART", cell: ({ part }) => part },
      { title: "STATE", cell: ({ state }) => state },
      { title: "WORKER", cell: ({ worker_id: worker }) => worker },
    ],
    parts,
  );
  const traces = parts.flatMap(({ part, trace }) => (trace === undefined ? [] : [`\n${part}: ${trace.trimEnd()}\n`]));
  return table + traces.join("") + noticesText(named(name, notices));
}

interface LogLine {
  readonly time: string;
  readonly level: string;
  readonly message: string;
  readonly worker: string;
}

/**
 * Shows what was logged about a connector. Asks every worker that runs the connector or one of its tasks, because each worker has only the log lines that it
 * wrote itself.
 */
async function logs(io: CliIo, name: string, flags: ConnectorFlags): Promise<void> {
  const client = await clientOf(io, flags);
  const { connector, tasks } = await client.status(name);
  const workers = [...new Set([connector, ...tasks].map(({ worker_id: worker }) => worker))].filter((id) => id !== "");
  const scheme = new URL(workerAddress(io, flags).url).protocol;
  const ofWorkers = await sideBySide(workers, async (worker): Promise<LogLine[]> => {
    const found = await clientAt(io, flags, `${scheme}//${worker}`).call("GET", `${pathOf(name)}/logs`);
    return (found as Omit<LogLine, "worker">[]).map((line) => ({ ...line, worker }));
  });
  const lines = ofWorkers.flat().sort((left, right) => (left.time < right.time ? -1 : 1));
  report(io, flags, lines, () =>
    lines.map(({ level, message, time, worker }) => `${time} ${worker} ${level} ${message}\n`).join(""),
  );
}

async function act(io: CliIo, flags: ConnectorFlags, method: string, path: string, text: string): Promise<void> {
  const answered = await (await clientOf(io, flags)).call(method, path);
  report(io, flags, answered ?? { done: true }, () => `${text}\n`);
}

interface Offset {
  readonly partition: object;
  readonly offset: object | null;
}

async function offsets(io: CliIo, name: string, flags: ConnectorFlags): Promise<void> {
  const path = `${pathOf(name)}/offsets`;
  if (flags.reset === true)
    return act(
      io,
      flags,
      "DELETE",
      path,
      `deleted the offsets of ${name}; it starts from the beginning when you resume it`,
    );
  const { offsets: found } = (await (await clientOf(io, flags)).call("GET", path)) as {
    readonly offsets: readonly Offset[];
  };
  report(io, flags, found, () =>
    textTable(
      [
        { title: "PARTITION", cell: ({ partition }) => fieldsText(partition) },
        { title: "OFFSET", cell: ({ offset }) => (offset === null ? "" : fieldsText(offset)) },
      ],
      found,
    ),
  );
}

const fieldsText = (fields: object): string =>
  Object.entries(fields)
    .map(([name, value]) => `${name}=${typeof value === "object" ? JSON.stringify(value) : value}`)
    .join(" ");

interface Plugin {
  readonly class: string;
  readonly type: string;
  readonly version: string | null;
}

async function plugins(io: CliIo, flags: ConnectorFlags): Promise<void> {
  const path = `/connector-plugins?connectorsOnly=${flags.all !== true}`;
  const found = (await (await clientOf(io, flags)).call("GET", path)) as readonly Plugin[];
  report(io, flags, found, () =>
    textTable(
      [
        { title: "TYPE", cell: ({ type }) => type },
        { title: "CLASS", cell: (plugin) => plugin.class },
        { title: "VERSION", cell: ({ version }) => version ?? "" },
      ],
      found,
    ),
  );
}
