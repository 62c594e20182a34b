// Decides with which state a job begins: with none, with that of a savepoint, or with what an earlier process has left.
import type { Disk } from "@blumfeld/core/base";
import type { StateStore } from "@blumfeld/state";
import { SqlError } from "../errors.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { JobSettings } from "./job-settings.ts";
import { inspectingHost, type StatementPlan } from "./runnable-plan.ts";
import { openSavepoint, readSavepoint, type Turn } from "./savepoint.ts";
import { type Claimed, claimParts, type JobShapes, jobShapes, newParts, type StoredPart } from "./state-parts.ts";

export interface BeginningJob {
  readonly plan: StatementPlan;
  readonly settings: Pick<JobSettings, "savepoint" | "ignoresUnclaimedState">;
  readonly script?: string | null;
  readonly timeZone: string;
}

/**
 * Prepares the state of a job. If the job begins from a savepoint, returns the function that copies the savepoint. Call it before the job runs. Otherwise
 * returns null. @throws SqlError if stored state does not fit the job.
 */
export function beginState(job: BeginningJob, store: StateStore, disk: Disk): ((turn: Turn) => Promise<void>) | null {
  const checkpoints = new Checkpoints(store);
  const { savepoint } = job.settings;
  const shapes = jobShapes(job.plan.createJob(inspectingHost));
  if (savepoint !== null && !checkpoints.hasAny) return fromSavepoint(job, shapes, store, savepoint, disk);
  if (shapes !== null) {
    // Another version of this program may have planned the job's steps in another order. So the stored state is matched with the steps that the job has now.
    const claimed = partsIn(checkpoints, shapes);
    const left = unclaimedOf(claimed, store);
    if (left.length > 0) refuseUnless(job.settings.ignoresUnclaimedState, "The stored state of the job", left);
    for (const { number } of claimed.unclaimed.operators) store.deleteRange(keysOf(number));
    checkpoints.parts = claimed.parts;
  }
  checkpoints.describe(job.script ?? null, job.timeZone);
  return null;
}

function fromSavepoint(
  { script = null, settings, timeZone }: BeginningJob,
  shapes: JobShapes | null,
  store: StateStore,
  folder: string,
  disk: Disk,
): (turn: Turn) => Promise<void> {
  const savepoint = openSavepoint(folder, disk);
  try {
    const found = new Checkpoints(savepoint);
    if (shapes === null && found.script !== script)
      throw new SqlError(
        "run",
        `The savepoint in ${folder} is of another program, or the steps of the program that have state were changed.`,
      );
    const claimed = shapes === null ? null : partsIn(found, shapes);
    const left = claimed === null ? [] : unclaimedOf(claimed, savepoint);
    if (left.length > 0) refuseUnless(settings.ignoresUnclaimedState, "The savepoint", left);
    new Checkpoints(store).useNewDefaults(found);
    // If the process ends before the savepoint is copied, the next process finds the script here, and begins from the savepoint again.
    new Checkpoints(store).describe(script, timeZone);
    return async (turn) => {
      try {
        await readSavepoint(savepoint, store, claimed, turn);
      } finally {
        await savepoint.close();
      }
    };
  } catch (error) {
    void savepoint.close();
    throw error;
  }
}

/**
 * Finds the stored state of each operator, source and sink of the job. State from old versions of Blumfeld does not say what it belongs to. It is then assigned
 * by the order of the operators, sources and sinks in the plan.
 */
function partsIn(stored: Checkpoints, shapes: JobShapes): Claimed {
  const { parts } = stored;
  if (parts !== null) return claimParts(parts, shapes);
  return { parts: newParts(shapes), unclaimed: { operators: [], sources: [], sinks: [] } };
}

const keysOf = (operator: number): { readonly from: Buffer; readonly to: Buffer } => ({
  from: Buffer.from([operator >> 8, operator & 0xff]),
  to: Buffer.from([(operator + 1) >> 8, (operator + 1) & 0xff]),
});

/** The operators, sources and sinks that have stored state, but that the job no longer has. */
function unclaimedOf({ parts, unclaimed }: Claimed, state: StateStore): readonly StoredPart[] {
  const checkpoints = new Checkpoints(state);
  const positions = [...state.offsets().keys()];
  const hasState = (operator: number): boolean => {
    // If the only checkpoint is still held, the tables lack entries. If there is none, their entries do not count.
    if (checkpoints.last === 0) return checkpoints.heldNumber() !== null;
    // The state of an operator consists of numbered tables. Table 0 has only the watermark. An operator that has stored nothing else counts as having no state,
    // so look only at table 1 and higher.
    const { from, to } = keysOf(operator);
    const [first] = state.range({ from: Buffer.concat([from, Buffer.from([1])]), to });
    return first !== undefined;
  };
  // A sink's step has the rows of each key only to choose among them. If no sink of the job does that any more, as with
  // `table.exec.sink.upsert-materialize` = NONE, nothing is lost with them.
  const choosesRows = ({ title }: StoredPart): boolean => title.startsWith("Sink(");
  const isNeeded = (part: StoredPart): boolean =>
    !choosesRows(part) ||
    unclaimed.sinks.length > 0 ||
    parts.operators.filter(choosesRows).some(({ number }) => !hasState(number));
  return [
    ...unclaimed.operators.filter((part) => part.state !== null && isNeeded(part) && hasState(part.number)),
    ...unclaimed.sources.filter(
      ({ number }) =>
        checkpoints.hasStateOf("sources", number) || positions.some((each) => each.includes(`#${number}/`)),
    ),
    ...unclaimed.sinks.filter(({ number }) => checkpoints.hasStateOf("sinks", number)),
  ];
}

function refuseUnless(isAllowed: boolean | undefined, what: string, left: readonly StoredPart[]): void {
  if (isAllowed === true) return;
  const titles = left.map(({ title }) => title).join("; ");
  throw new SqlError(
    "run",
    `${what} has state that fits no part of the query: ${titles}. To continue without it, SET 'execution.state-recovery.ignore-unclaimed-state' = 'true'.`,
  );
}
