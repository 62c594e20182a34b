// Decides which runs and which rows `--write` accepts for the manual.
import { blumPath } from "../../../support/started-process.ts";
import type { Row } from "../measure.ts";
import type { Options } from "../options.ts";
import type { Origin, Result } from "./result.ts";
import { sectionOf, sections } from "./sections.ts";

const roundCountMin = 3;
/** On one core, what the compilers take is missing from the throughput. */
const compilerPercentMax = 10;

export type Run = Pick<Options, "against" | "blum" | "command" | "isQuick" | "names" | "parallelism" | "rounds">;

/** Throws before anything is measured if the run's figures could not be published. */
export function mustBePublishable(run: Run, nodeVersion: string, imageNodeMajor: number): void {
  const refusal = (reason: string): Error => new Error(`--write: ${reason}`);
  if (run.isQuick) throw refusal("a quick run shows only that a measure works; remove --quick");
  const needsRounds = run.names.some((name) => sectionOf(name)?.isGrid !== true);
  if (needsRounds && run.rounds < roundCountMin)
    throw refusal(`--rounds is ${run.rounds}, and must be at least ${roundCountMin}`);
  if (run.command !== undefined) throw refusal("the manual describes this build; remove --broker");
  if (run.blum !== blumPath) throw refusal("the manual describes this build; remove --blum");
  if (run.parallelism !== 1) throw refusal("the manual compares engines with one thread; remove --parallelism");
  if (Number.parseInt(nodeVersion, 10) !== imageNodeMajor)
    throw refusal(
      `this is Node ${nodeVersion}, but the image has Node ${imageNodeMajor}; add --node ${imageNodeMajor}`,
    );
  for (const name of run.names) {
    const section = sections.find(({ names }) => names.test(name));
    if (section === undefined)
      throw refusal(`docs/reference/performance.md has no table for ${name}; run it without --write`);
    const against = section.peer?.against;
    if (against !== undefined && against !== run.against) throw refusal(`${name} needs --against ${against}`);
  }
}

function problemOf({ figure, measure, missing, rounds, values }: Row): string | undefined {
  if (missing !== undefined) return `${measure} failed: ${missing}`;
  const compilerPercent = figure.name.startsWith("JVM compilers") ? Math.round(values.kafka ?? 0) : 0;
  if (measure.startsWith("core-") && compilerPercent > compilerPercentMax)
    return `${measure}: Kafka's compilers took ${compilerPercent} % of its core, above ${compilerPercentMax} %; repeat it`;
  const section = sectionOf(measure);
  if (section === undefined) return `docs/reference/performance.md has no table for ${measure}`;
  if (section.labelOf({ measure, figure: figure.name }) === undefined) return undefined;
  const sides = section.peer === undefined ? [rounds.blumfeld] : [rounds.blumfeld, rounds.kafka];
  const countMin = section.isGrid === true ? 1 : roundCountMin;
  const isComplete = sides.every((side = []) => side.length >= countMin && side.every(Number.isFinite));
  return isComplete ? undefined : `${measure} lacks ${countMin} valid rounds of "${figure.name}"`;
}

/** Replaces the stored figures of the rows' measure. If there are problems, all stored figures stay. */
export function admit(
  stored: readonly Result[],
  rows: readonly Row[],
  origin: Origin,
): { results: readonly Result[]; problems: string[] } {
  const problems = [...new Set(rows.flatMap((row) => problemOf(row) ?? []))];
  if (problems.length > 0) return { results: stored, problems };
  const kept = stored.filter(({ measure }) => !rows.some((row) => row.measure === measure));
  const added = rows.map(({ figure, measure, rounds }) => ({
    measure,
    figure: figure.name,
    unit: figure.unit,
    ours: rounds.blumfeld ?? [],
    theirs: rounds.kafka ?? [],
    ...origin,
  }));
  return { results: [...kept, ...added], problems };
}
