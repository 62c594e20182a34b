// Says what a mutation run has found.
import type { Mutant } from "./instrument.ts";
import type { Verdict } from "./trial.ts";

export interface Run {
  readonly mutants: readonly Mutant[];
  /** Has the mutants that were drawn. */
  readonly verdicts: ReadonlyMap<Mutant, Verdict>;
  readonly seed: number;
  /** The keys of the mutants that are listed as equivalent. */
  readonly listed: ReadonlySet<string>;
  /** The files of which every line was mutated. */
  readonly wholeFiles: readonly string[];
  readonly testCount: number;
  readonly seconds: number;
}

function linesAboutLists({ listed, mutants, verdicts, wholeFiles }: Run): string[] {
  const keys = new Set(mutants.map(({ key }) => key));
  const noticed = mutants.filter((mutant) => listed.has(mutant.key) && verdicts.get(mutant) === "noticed");
  const gone = [...listed].filter((key) => wholeFiles.includes(key.split(" ")[0]!) && !keys.has(key));
  return [
    ...noticed.map(({ key }) => `listed, but a test notices it: ${key}`),
    ...gone.map((key) => `listed, but its code is gone: ${key}`),
  ];
}

export function reportOf(run: Run, form: "lines" | "keys" | "json"): string {
  const { listed, mutants, seconds, seed, testCount, verdicts } = run;
  const drawn = mutants
    .filter((mutant) => verdicts.has(mutant))
    .map((mutant) => ({ ...mutant, verdict: verdicts.get(mutant), isListed: listed.has(mutant.key) }));
  if (form === "json") return JSON.stringify({ seed, mutantCount: mutants.length, mutants: drawn });
  const unnoticed = drawn.filter(({ verdict }) => verdict !== "noticed");
  const survivors = unnoticed.filter(({ isListed }) => !isListed);
  const aboutSurvivors = survivors.map(({ change, file, key, line, verdict }) =>
    form === "keys" ? key : `${file}:${line}  ${change}${verdict === "survived" ? "" : `  (${verdict})`}`,
  );
  const summary =
    `${drawn.length} of ${mutants.length} mutants (seed ${seed}), ${testCount} tests, ${seconds} s: ` +
    `${drawn.length - unnoticed.length} noticed, ${survivors.length} not noticed, ` +
    `${unnoticed.length - survivors.length} equivalent`;
  return [...aboutSurvivors, ...linesAboutLists(run), summary].join("\n");
}
