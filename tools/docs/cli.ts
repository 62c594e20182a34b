// Generates a page in docs/reference/cli for each command from its `--help` text, and their index docs/reference/cli.md.

import { commandTable } from "@blumfeld/cli/command-table.ts";
import { type HelpGroup, helpGroups, unlistedCommands } from "@blumfeld/cli/help-groups.ts";
import { kafkaToolTable } from "@blumfeld/cli/kafka-scripts/tool-table.ts";
import { createProgram } from "@blumfeld/cli/main.ts";
import { withConnection } from "@blumfeld/terminal/connection/connection";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";

const helpColumns = 110;

const io: CliIo = {
  out() {},
  error() {},
  isTerminal: false,
  columnCount: helpColumns,
  environment: {},
  onStopSignal: () => () => {},
  exit() {
    throw new Error("a command ended the process while its help was read");
  },
};

function helpOf(command: Command): string {
  let text = "";
  command.configureOutput({
    writeOut: (part) => {
      text += part;
    },
    getOutHelpWidth: () => helpColumns,
    getOutHasColors: () => false,
  });
  command.outputHelp();
  return text.trimEnd();
}

/** The help's section on the connection, which is the same for nearly all commands. */
const connectionHelp = /^Connection options:\n(?: .*\n?)+/m.exec(helpOf(withConnection(new Command())))![0].trimEnd();
const connectionLine = "Connection options: --bootstrap, --timeout, --command-config, --profile";

const ownHelpOf = (command: Command): string =>
  helpOf(command).replace(/^Connection options:(?:\n .*)+/m, connectionLine);

/** A heading and the help of a command, followed by those of its subcommands. */
function sectionsOf(command: Command, words: readonly string[]): string[] {
  return [
    `${"#".repeat(words.length)} blum ${words.join(" ")}\n\n\`\`\`text\n${ownHelpOf(command)}\n\`\`\`\n`,
    ...command.commands.flatMap((child) => sectionsOf(child, [...words, child.name()])),
  ];
}

/** The pages by their paths in docs/. */
export async function cliDocuments(): Promise<Record<string, string>> {
  const pages: Record<string, string> = { "reference/cli.md": indexDocument() };
  for (const row of commandTable) {
    const program = await createProgram(io, row);
    const command = program.commands.find((one) => one.name() === row.name)!;
    pages[`reference/cli/${row.name}.md`] = [
      ...sectionsOf(command, [row.name]),
      "Generated from the command's help by `npm run codegen`. [All commands, and the connection options](../cli.md).\n",
    ].join("\n");
  }
  return pages;
}

function groupSection({ heading, names }: HelpGroup): string {
  const summaryOf = (name: string): string => commandTable.find((row) => row.name === name)!.summary;
  const rows = names.map((name) => `| [\`blum ${name}\`](cli/${name}.md) | ${summaryOf(name)} |\n`);
  return `## ${heading}\n\n| command | what it does |\n| --- | --- |\n${rows.join("")}`;
}

function indexDocument(): string {
  return `# The blum command

\`blum\` starts brokers and services, and manages any Kafka cluster. [Everyday tasks](../start/everyday-tasks.md) shows
the usual commands at work. \`npm run codegen\` generates these pages from the commands' help.

For example, this creates a topic:

\`\`\`console
$ blum topic create orders --partitions 1
created orders
\`\`\`

- Results go to standard output, as tables or, with \`--json\`, as JSON. Errors go to standard error, with the next step.
- The exit code is 0 on success, and 1 if the command has failed or shows a [notice](notices.md) about missing data. It is
  2 for invalid arguments, and 130 if you interrupt the command twice. \`blum plan\` ends with 3 if the cluster differs
  from the file, also if the file cannot be applied.
- \`blum completion bash|zsh|fish\` prints a script that completes commands and options in your shell.
- A setting in milliseconds or bytes also takes a unit, with \`--set\` and \`-X\`: \`retention.ms=7d\`,
  \`segment.bytes=1GiB\`. So do \`--throttle\`, \`--running-ms\`, \`--older-ms\` and \`--query-timeout\`. Durations are
  integers with \`ms\`, \`s\`, \`m\`, \`h\`, \`d\` or \`w\`, as in \`1h30m\`. \`KB\` to \`TB\` are powers of 1000, and \`KiB\` to
  \`TiB\` are powers of 1024. Files and Kafka's own tools take plain numbers, as Kafka does.

## Connection options

The commands that talk to brokers share these options. Those that talk to a service, such as \`blum schema\` and
\`blum connector\`, take that service's URL instead, or a \`--profile\` that has it.

\`\`\`text
${connectionHelp}
\`\`\`

${[...helpGroups, { heading: "For other programs", names: unlistedCommands }].map(groupSection).join("\n")}
## Kafka's own tools

Scripts that call Apache Kafka's tools keep working with \`blum\` before the name, with or without \`.sh\`. The tools
take the same options, print the same output, work with any Kafka cluster, and start in a tenth of a second. \`--help\`
shows each tool's options.

| tool | what it does |
| --- | --- |
${kafkaToolTable.map(({ name, summary }) => `| \`blum ${name}\` | ${summary} |`).join("\n")}
`;
}
