// Reads the failures from a check's output, and writes each to a file.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export interface Finding {
  /** The shortest command that repeats the failure. */
  readonly command: string;
  readonly output: string;
}

const outputLinesMax = 400;

/** A check prints `REPEAT  COMMAND` below each failure. If it fails without such a line, only the whole run repeats it. */
export function findingsOf(output: string, wholeCommand: string): Finding[] {
  const findings: Finding[] = [];
  let start = 0;
  for (const { 0: line, 1: command, index } of output.matchAll(/^REPEAT {2}(.+)$/gm)) {
    const own = output.slice(start, index).trim();
    // Vitest's reporter names all commands together, below all failures.
    findings.push({ command: command!, output: own === "" ? (findings.at(-1)?.output ?? "") : own });
    start = index + line.length;
  }
  return findings.length > 0 ? findings : [{ command: wholeCommand, output: output.trim() }];
}

export interface TurnEnd {
  readonly code: number | null;
  readonly output: string;
  readonly timedOut: boolean;
}

/** The findings of a turn. `isCutOff`: it was ended without having hung, as when the hunt's time is up. */
export function findingsOfTurn({ code, output, timedOut }: TurnEnd, command: string, isCutOff: boolean): Finding[] {
  if (code === 0 || (timedOut && isCutOff && !/^REPEAT {2}|^ ?(FAIL |❯ .* failed)/m.test(output))) return [];
  const findings = findingsOf(output, command);
  if (!timedOut || isCutOff) return findings;
  const ending = "The turn was ended long after its usual time: it has hung.";
  return findings.map((finding) => ({ ...finding, output: `${finding.output}\n\n${ending}` }));
}

/** Returns the file's path. */
export function writeFinding(folder: string, name: string, finding: Finding, facts: readonly string[]): string {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, `${name}.txt`);
  const output = finding.output.split("\n").slice(-outputLinesMax);
  writeFileSync(file, `${[finding.command, "", ...facts, "", ...output].join("\n")}\n`);
  return file;
}
