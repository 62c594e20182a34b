// Says what a mutation run has found, and what it had no time for.
import type { Mutant } from "./instrument.ts";
import type { Outcomes } from "./schedule.ts";

export interface Run {
  readonly mutants: readonly Mutant[];
  readonly outcomes: Outcomes;
  /** The keys of the mutants that are listed as equivalent. */
  readonly listed: ReadonlySet<string>;
  /** The files of which every line was mutated. */
  readonly wholeFiles: readonly string[];
  /** The files whose mutants there was no time to find. */
  readonly unreadFiles: readonly string[];
  readonly testCount: number;
  readonly seconds: number;
}

function linesAboutTime({ mutants, outcomes, unreadFiles }: Run): string[] {
  const untried = mutants.filter((mutant) => !outcomes.has(mutant));
  const countIn = (file: string, some: readonly Mutant[]): number => some.filter((each) => each.file === file).length;
  return [
    ...[...new Set(untried.map(({ file }) => file))].map(
      (file) => `no time for ${countIn(file, untried)} of the ${countIn(file, mutants)} mutants of ${file}`,
    ),
    ...unreadFiles.map((file) => `no time to read ${file}`),
  ];
}

function linesAboutLists({ listed, mutants, outcomes, wholeFiles }: Run): string[] {
  const keys = new Set(mutants.map(({ key }) => key));
  const noticed = mutants.filter((mutant) => listed.has(mutant.key) && outcomes.get(mutant)?.verdict === "noticed");
  const gone = [...listed].filter((key) => wholeFiles.includes(key.split(" ")[0]!) && !keys.has(key));
  return [
    ...noticed.map(({ key }) => `listed, but a test notices it: ${key}`),
    ...gone.map((key) => `listed, but its code is gone: ${key}`),
  ];
}

/**
 * The score is null if the time ended before any mutant counted. A mutant that has met only some of its tests counts
 * as not noticed, because to leave it out would raise the score.
 */
export function reportOf(run: Run, form: "lines" | "keys" | "json"): { text: string; percent: number | null } {
  const all = run.mutants.map((mutant) => ({
    ...mutant,
    ...(run.outcomes.get(mutant) ?? { verdict: "not tried", isFinal: false }),
    isListed: run.listed.has(mutant.key),
  }));
  const tried = all.filter(({ verdict }) => verdict !== "not tried");
  const noticedCount = tried.filter(({ verdict }) => verdict === "noticed").length;
  const survivors = tried.filter(({ isListed, verdict }) => verdict !== "noticed" && !isListed);
  const scoredCount = noticedCount + survivors.length;
  const aboutTime = linesAboutTime(run);
  const percentOfNone = aboutTime.length === 0 ? 100 : null;
  const percent = scoredCount === 0 ? percentOfNone : (100 * noticedCount) / scoredCount;
  if (form === "json")
    return { text: JSON.stringify({ percent, mutants: all, unreadFiles: run.unreadFiles }), percent };
  const aboutSurvivors = survivors.map(({ change, file, isFinal, key, line, verdict }) => {
    const notes = [...(verdict === "survived" ? [] : [verdict]), ...(isFinal ? [] : ["no time for further tests"])];
    return form === "keys" ? key : `${file}:${line}  ${change}${notes.length === 0 ? "" : `  (${notes.join("; ")})`}`;
  });
  const untried = tried.length === all.length ? "" : `, ${all.length - tried.length} not tried`;
  const score = percent === null ? "none" : `${percent.toFixed(1)} %${untried === "" ? "" : " of those tried"}`;
  const summary =
    `${all.length} mutants, ${run.testCount} tests, ${run.seconds} s: ${noticedCount} noticed, ` +
    `${survivors.length} not noticed, ${tried.length - scoredCount} equivalent${untried}. Score: ${score}`;
  return { text: [...aboutSurvivors, ...linesAboutLists(run), ...aboutTime, summary].join("\n"), percent };
}
