// Prints the changes of `blum plan` and `blum apply`.

import { counted } from "@blumfeld/core/base";
import type { Leftover } from "@blumfeld/operations/desired/leftovers";
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import { colors } from "@blumfeld/terminal/colors";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { warningLine } from "../base/warning-line.ts";

const signs = { create: colors.green("+"), change: colors.yellow("~"), delete: colors.red("-") } as const;

export const shownChanges = (changes: readonly PlannedChange[]): PlannedChange[] =>
  changes.filter(({ isUnchanged }) => isUnchanged !== true);

function changeText({ action, details, kind, name, obstacle, warnings = [] }: PlannedChange): string {
  const rest = details.length === 0 ? "" : `  ${details.join(", ")}`;
  const lines = [`${signs[action]} ${kind} ${plainText(name + rest)}\n`, ...warnings.map(warningLine)];
  if (obstacle !== undefined)
    lines.push(`${colors.red("cannot be made:")} ${plainText(obstacle, { lines: true }).replaceAll("\n", "\n    ")}\n`);
  return lines.join("    ");
}

const leftoverText = ({ kind, name, removal, text }: Leftover): string =>
  `${colors.yellow("?")} ${kind} ${plainText(`${name}: ${text}`)}\n    to remove it, ${plainText(removal)}\n`;

export function printChanges(io: CliIo, flags: ConnectionFlags, all: readonly PlannedChange[], ending: string): void {
  const changes = shownChanges(all);
  const facts = changes.map(({ action, details, kind, name, obstacle = null, warnings = [] }) => ({
    action,
    kind,
    name,
    details,
    obstacle,
    warnings,
  }));
  const failures = all.flatMap(({ failures = [], kind, name }) => failures.map((text) => ({ kind, name, text })));
  const failed = failures
    .map(({ kind, name, text }) => `${colors.red("!")} ${kind} ${plainText(`${name}: ${text}`)}\n`)
    .join("");
  const leftovers = all.flatMap(({ leftover }) => leftover ?? []);
  const matches = `the cluster matches the file${leftovers.length > 0 ? ", and also has what is marked with ?" : ""}`;
  const unchanged = failed === "" ? matches : "nothing differs from the file, but not everything runs";
  const summary = changes.length === 0 ? unchanged : `${counted(changes.length, "change")} ${ending}`;
  const more = { ...(failures.length > 0 && { failures }), ...(leftovers.length > 0 && { leftovers }) };
  report(io, flags, { changes: facts, ...more }, () =>
    [failed, ...changes.map(changeText), ...leftovers.map(leftoverText), `${summary}\n`].join(""),
  );
}
