// Lets the cases of the longest system tests take turns in CI. The commit's hash decides whose turn it is, and the last
// lines of the run name the others. Outside of CI, and in the nightly run, every case runs.
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** The files in the folder BLUMFELD_ROTATION_FOLDER: CI writes the first, and reads the second. */
export const changedFilesName = "changed-files.txt";
export const leftOutName = "left-out.txt";

export interface Rotation<Case> {
  /** After so many turns, every case has run. */
  readonly turns: number;
  readonly nameOf: (each: Case) => string;
  /** Whether a case runs although it is not its turn. */
  readonly isNeeded?: (each: Case, changedFiles: readonly string[]) => boolean;
}

export function casesOfTurn<Case>(
  cases: readonly Case[],
  { isNeeded, turns }: Rotation<Case>,
  turn: number,
  changedFiles: readonly string[],
): Case[] {
  return cases.filter((each, index) => index % turns === turn % turns || isNeeded?.(each, changedFiles) === true);
}

/** Returns the cases that this run takes. `what` names the test in the list of what was left out. */
export function rotated<Case>(what: string, cases: readonly Case[], rotation: Rotation<Case>): Case[] {
  const folder = process.env.BLUMFELD_ROTATION_FOLDER;
  if (folder === undefined) return [...cases];
  const changedFiles = readFileSync(join(folder, changedFilesName), "utf8").split("\n");
  const chosen = casesOfTurn(cases, rotation, Number(process.env.BLUMFELD_SEED ?? 0), changedFiles);
  const others = cases.filter((each) => !chosen.includes(each)).map(rotation.nameOf);
  if (others.length > 0) appendFileSync(join(folder, leftOutName), `${what}: ${others.join(", ")}\n`);
  return chosen;
}
