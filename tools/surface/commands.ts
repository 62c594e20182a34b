// Lists every `blum` command and every one of Kafka's tools, with a line for each argument and option: `command topic create --partitions <count>`.

import { commandTable } from "@blumfeld/cli/command-table.ts";
import { kafkaToolTable } from "@blumfeld/cli/kafka-scripts/tool-table.ts";
import { createProgram } from "@blumfeld/cli/main.ts";
import type { CliIo } from "@blumfeld/terminal/io";

type Command = Awaited<ReturnType<typeof createProgram>>;

const io: CliIo = {
  out() {},
  error() {},
  isTerminal: false,
  columnCount: 100,
  environment: {},
  onStopSignal: () => () => {},
  exit() {
    throw new Error("a command ended the process while its options were read");
  },
};

export async function commandLines(): Promise<string[]> {
  const lines: string[] = [];
  for (const row of [...commandTable, ...kafkaToolTable]) {
    const program = await createProgram(io, row);
    lines.push(...linesOf(program.commands.find((one) => one.name() === row.name)!, `command ${row.name}`));
  }
  return lines;
}

function linesOf(command: Command, path: string): string[] {
  const values = command.registeredArguments.map((one) => {
    const name = `${one.name()}${one.variadic ? "..." : ""}`;
    return ` ${one.required ? `<${name}>` : `[${name}]`}`;
  });
  return [
    `${path}${values.join("")}`,
    // Lists the short and the long name of an option on a line each, because users may rely on either.
    ...command.options.flatMap(({ flags, long, short }) => {
      const value = /\s([<[].*)$/.exec(flags)?.[1];
      const names = [short, long].filter((name) => name !== undefined && name !== null);
      return names.map((name) => `${path} ${name}${value === undefined ? "" : ` ${value}`}`);
    }),
    // The help of an option names its environment variable, as in "a bearer token ($BLUM_REGISTRY_TOKEN)".
    ...command.options.flatMap(({ description }) =>
      Array.from(description.matchAll(/\$([A-Z][A-Z_]+)/g), ([, name]) => `environment ${name}`),
    ),
    ...command.commands.flatMap((child) => linesOf(child, `${path} ${child.name()}`)),
  ];
}
