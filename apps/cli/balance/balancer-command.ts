// `blum balancer`: starts the service, and shows and changes its settings while it runs.
import {
  balancerSettings,
  balancerTopic,
  readBalancer,
  type StateRecord,
  type StoredBalancer,
  settingProblems,
  stateRecord,
} from "@blumfeld/balancer/state";
import {
  type ConnectionFlags,
  clientOptionsOf,
  withAdmin,
  withConnection,
} from "@blumfeld/terminal/connection/connection";
import { parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import type { Command } from "commander";
import { createServiceCommand } from "../services/service-command.ts";
import type { ServiceRow } from "../services/service-row.ts";
import { writeState } from "./write-state.ts";

const examples = `
Examples:
  blum balancer start -b kafka1:9092 --set mode=advise    only plans; \`blum cluster moves\` shows them
  blum balancer set mode=full                             for every instance, at once and from now on
  blum balancer set topics.excluded='scratch-*' moves.max=2
  blum balancer status`;

const bare = (text: string): string => text.replace(/^balancer\./, "");

export function createBalancerCommand(io: CliIo, row: ServiceRow): Command {
  const command = createServiceCommand(io, row, { examples });
  const add = (usage: string, description: string) => withConnection(command.command(usage).description(description));
  add("status", "whether a balancer is running, and its settings").action((flags: ConnectionFlags) =>
    status(io, flags),
  );
  add("set <name=value...>", "change settings of all instances; they override the instances' files").action(
    (pairs: string[], flags: ConnectionFlags) => {
      const texts = parsePairs("set", pairs.map(bare));
      const problems = settingProblems(texts).map(({ message }) => message);
      if (problems.length > 0) throw new CliFailure(problems.join("\n"), null, exitCode.usage);
      return change(io, flags, texts);
    },
  );
  add("unset <name...>", "return to the value in each instance's file, or to the default").action(
    (names: string[], flags: ConnectionFlags) => {
      const unknown = names.find((name) => !Object.hasOwn(balancerSettings, bare(name)));
      if (unknown !== undefined)
        throw new CliFailure(
          `the balancer has no setting ${unknown}`,
          "`blum balancer status` lists them",
          exitCode.usage,
        );
      return change(io, flags, Object.fromEntries(names.map((name) => [bare(name), null])));
    },
  );
  return command;
}

async function stored(io: CliIo, flags: ConnectionFlags): Promise<StoredBalancer> {
  const found = await withAdmin(io, flags, readBalancer);
  if (found.presence === "absent")
    throw new CliFailure("no balancer has run on this cluster", "start one: blum balancer start --set mode=advise");
  if (found.presence === "hidden")
    throw new CliFailure(
      "this user may not see the balancer",
      `it needs the permission to read the topic and to describe the group ${balancerTopic}`,
    );
  if (found.damagedCount > 0)
    io.error(`${found.damagedCount} invalid records of the topic ${balancerTopic} were skipped\n`);
  return found;
}

async function change(
  io: CliIo,
  flags: ConnectionFlags,
  texts: Readonly<Record<string, string | null>>,
): Promise<void> {
  const isRunning = (await stored(io, flags)).presence === "running";
  const pairs = Object.entries(texts);
  await writeState(
    await clientOptionsOf(io, flags),
    pairs.map(([name, value]): StateRecord => stateRecord("setting", name, value)),
  );
  const lines = pairs.map(([name, value]) => (value === null ? `${name} is unset\n` : `${name}=${value}\n`));
  report(
    io,
    flags,
    { settings: texts, isRunning },
    () => lines.join("") + (isRunning ? "" : "no balancer is running now\n"),
  );
}

async function status(io: CliIo, flags: ConnectionFlags): Promise<void> {
  const { presence, state, tuning } = await stored(io, flags);
  const settings = Object.entries(tuning.texts).map(([name, value]) => ({
    name,
    value,
    isStored: state.setting.has(name),
  }));
  report(io, flags, { isRunning: presence === "running", movesRunning: state.move.size, settings }, () => {
    const table = textTable(
      [
        { title: "SETTING", cell: ({ name }) => name },
        { title: "VALUE", cell: ({ value }) => value || "-" },
        { title: "FROM", cell: ({ isStored }) => (isStored ? "blum balancer set" : "file or default") },
      ],
      settings,
    );
    return `the balancer is ${presence}, with ${state.move.size} moves in progress\n\n${table}`;
  });
}
