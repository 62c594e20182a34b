// Shows what a check of a database has found.
import type { DatabaseFinding } from "@blumfeld/connectors/cdc";
import { colors } from "@blumfeld/terminal/colors";

const signs = { ok: colors.green("✓"), warning: colors.yellow("!"), problem: colors.red("✗") } as const;

function lineOf({ check: name, level, nextStep, text }: DatabaseFinding): string {
  return `${signs[level]} ${name.padEnd(12)}  ${text}\n${nextStep === null ? "" : `${" ".repeat(16)}${colors.dim(nextStep)}\n`}`;
}

export const findingLines = (findings: readonly DatabaseFinding[]): string => findings.map(lineOf).join("");
