// Words that people guess, and the commands and options that they stand for. The help does not list them.
import type { Command } from "commander";

const commands: ReadonlyMap<string, readonly string[]> = new Map([
  ["status", ["doctor"]],
  ["health", ["doctor"]],
  ["version", ["--version"]],
  ["ls", ["topic", "list"]],
  ["topics", ["topic"]],
  ["groups", ["group"]],
  ["connectors", ["connector"]],
  ["broker", ["cluster"]],
  ["brokers", ["cluster"]],
]);

/** Each list has words for the same subcommand. They only read, so a wrong guess changes nothing. */
const subcommands: readonly (readonly string[])[] = [
  ["list", "ls"],
  ["describe", "show", "status"],
];

const options: ReadonlyMap<string, readonly [option: string, ...values: string[]]> = new Map([
  ["--bootstrap-server", ["--bootstrap"]],
  ["--from-beginning", ["--from", "beginning"]],
]);

/** Replaces a synonym of the first word. This has to happen before the command is loaded. */
export function withCommandName(args: readonly string[]): readonly string[] {
  const [first = "", ...rest] = args;
  return commands.has(first) ? [...commands.get(first)!, ...rest] : args;
}

/** Replaces the synonyms of subcommands and options, unless the command has a meaning of its own for them. */
export function withOwnNames(program: Command, args: readonly string[]): readonly string[] {
  const names: string[] = [];
  let command = program;
  for (const word of args) {
    const child = subcommandOf(command, word);
    if (child === undefined) break;
    names.push(child.aliases().includes(word) ? word : child.name());
    command = child;
  }
  const rest = args.slice(names.length);
  const end = rest.includes("--") ? rest.indexOf("--") : rest.length;
  return [...names, ...rest.slice(0, end).flatMap((arg) => optionOf(command, arg)), ...rest.slice(end)];
}

function subcommandOf(command: Command, word: string): Command | undefined {
  const named = (name: string) => command.commands.find((each) => [each.name(), ...each.aliases()].includes(name));
  // The word may be an argument, as in `blum sql show`.
  const others = command.registeredArguments.length > 0 ? [] : subcommands.find((words) => words.includes(word));
  return [word, ...(others ?? [])].map(named).find((found) => found !== undefined);
}

function optionOf(command: Command, arg: string): readonly string[] {
  const [name = ""] = arg.split("=", 1);
  const meant = options.get(name);
  const has = (long: string): boolean => command.options.some((option) => option.long === long);
  if (meant === undefined || has(name) || !has(meant[0])) return [arg];
  return [meant[0] + arg.slice(name.length), ...meant.slice(1)];
}
