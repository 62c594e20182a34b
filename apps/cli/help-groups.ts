// The text of `blum --help`: the commands in groups, with a summary for those of the first groups.
import type { CommandRow } from "@blumfeld/terminal/command-row";

export interface HelpGroup {
  readonly heading: string;
  readonly names: readonly string[];
  /** Whether each command gets a line with its summary. Default: one line has all names. */
  readonly hasSummaries?: boolean;
}

export const helpGroups: readonly HelpGroup[] = [
  {
    heading: "Every day",
    names: ["start", "topic", "produce", "consume", "group", "sql", "doctor", "top"],
    hasSummaries: true,
  },
  {
    heading: "Build an application",
    names: ["schema", "connector", "ksql", "streams", "lake", "secret", "plan", "apply", "test"],
    hasSummaries: true,
  },
  { heading: "Check copies of data", names: ["cdc", "verify", "resync", "notice"] },
  { heading: "Run a cluster", names: ["cluster", "config", "profile", "share-group", "transaction", "tier"] },
  { heading: "Access", names: ["user", "team", "role", "acl", "quota"] },
  { heading: "Copy a cluster", names: ["backup", "restore", "standby", "mirror"] },
  { heading: "Start one service", names: ["registry", "connect", "rest", "mqtt", "catalog", "balancer", "console"] },
  { heading: "Tools", names: ["kcat", "sniff", "dump", "fsck", "storage", "completion"] },
];

/** Programs call these commands, so the help omits them. */
export const unlistedCommands: readonly string[] = ["fixture", "container"];

const nameWidth = 11;
const headingWidth = 23;

export function commandsHelp(commands: readonly CommandRow[]): string {
  const summaryOf = (name: string): string => commands.find((row) => row.name === name)!.summary;
  const textOf = ({ hasSummaries, heading, names }: HelpGroup): string =>
    hasSummaries === true
      ? `${heading}:\n${names.map((name) => `  ${name.padEnd(nameWidth)}${summaryOf(name)}\n`).join("")}\n`
      : `${`${heading}:`.padEnd(headingWidth)}${names.join(", ")}\n`;
  return helpGroups.map(textOf).join("");
}
