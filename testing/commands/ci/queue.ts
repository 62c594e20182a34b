// The queue of a CI run: first the checks that the change can affect, then the others in turn. Its order follows from
// the commit alone. The clock only decides how far a run gets.
import { seedOf } from "../seeded/seeds.ts";
import { filesAtOnce, importDistanceMax, isBelow, testFile } from "./affected.ts";
import { type Check, queuedStages } from "./checks.ts";

export interface Change {
  readonly files: readonly string[];
  /** For each test file that loads or covers a changed file, how many imports lie between them. */
  readonly testDistances: ReadonlyMap<string, number>;
}

/** One check, or several files of system tests that run side by side. */
export type Batch = readonly Check[];

export interface Queue {
  readonly affected: readonly Batch[];
  readonly inTurn: readonly Batch[];
}

/**
 * The queue consists of rounds, in each of which a stage gets so many seconds of the whole machine. So no stage starves
 * the others if a change affects more than fits into a run.
 */
const roundSeconds: Readonly<Record<Check["stage"], number>> = {
  seeded: 30,
  kills: 70,
  released: 50,
  system: 300,
  long: 190,
};

/** The seconds of the whole machine that a check takes. Two checks run at once, unless one needs to be alone. */
function machineSecondsOf({ isAlone, seconds, stage }: Check): number {
  if (stage === "system") return seconds / filesAtOnce;
  return isAlone === true ? seconds : seconds / 2;
}

/** How closely the change concerns a check, compared with the others of its stage. 0 means not at all. */
function relevanceOf(check: Check, { files, testDistances }: Change): number {
  if (check.stage === "system")
    return Math.max(0, importDistanceMax + 1 - (testDistances.get(check.name) ?? Number.POSITIVE_INFINITY));
  // Some pages of the manual are tests, but a README beside the code is none.
  const used = files.filter((file) => !testFile.test(file) && (isBelow(file, "docs") || !file.endsWith(".md")));
  return used.filter((file) => check.folders.some((folder) => isBelow(file, folder))).length / check.seconds;
}

/** Returns the items in an order that the seed decides, and in which each is as likely to come first as any other. */
export function shuffled<Item extends { readonly name: string }>(items: readonly Item[], seed: number): Item[] {
  const lots = new Map(items.map((item) => [item, seedOf(`${seed} ${item.name}`)]));
  return items.toSorted((one, other) => lots.get(one)! - lots.get(other)!);
}

function inRounds(checks: readonly Check[]): Batch[] {
  const rounds: Check[][] = [];
  for (const stage of queuedStages) {
    let usedSeconds = 0;
    for (const check of checks.filter((each) => each.stage === stage)) {
      const index = Math.floor(usedSeconds / roundSeconds[stage]);
      rounds[index] = [...(rounds[index] ?? []), check];
      usedSeconds += machineSecondsOf(check);
    }
  }
  return rounds.flatMap((round) => {
    const files = round.filter(({ stage }) => stage === "system");
    // A core is idle before each check that runs alone, so these follow each other. For the same reason, the shortest of
    // the others come last.
    const others = round
      .filter(({ stage }) => stage !== "system")
      .sort(
        (one, other) => Number(one.isAlone ?? false) - Number(other.isAlone ?? false) || other.seconds - one.seconds,
      );
    return [...(files.length > 0 ? [files] : []), ...others.map((check) => [check])];
  });
}

export function queueOf(checks: readonly Check[], change: Change, seed: number): Queue {
  const relevances = new Map(checks.map((check) => [check, relevanceOf(check, change)]));
  const all = shuffled(checks, seed);
  const affected = all
    .filter((check) => relevances.get(check)! > 0)
    .sort(
      (one, other) =>
        Number(one.isFurther ?? false) - Number(other.isFurther ?? false) ||
        relevances.get(other)! - relevances.get(one)!,
    );
  return { affected: inRounds(affected), inTurn: inRounds(all.filter((check) => relevances.get(check) === 0)) };
}

/** Takes the checks of a batch in their order, and passes over those that would not end within `seconds`. */
export function partWithin(batch: Batch, seconds: number): Check[] {
  const chosen: Check[] = [];
  let leftSeconds = seconds;
  for (const check of batch) {
    if (check.seconds > seconds || machineSecondsOf(check) > leftSeconds) continue;
    leftSeconds -= machineSecondsOf(check);
    chosen.push(check);
  }
  return chosen;
}

/** A batch that runs for longer than this has hung. The margin is for downloads on a new machine. */
export function hungSecondsOf(batch: Batch): number {
  const together = batch.reduce((sum, check) => sum + machineSecondsOf(check), 0);
  return 300 + 2 * Math.max(together, ...batch.map(({ seconds }) => seconds));
}
