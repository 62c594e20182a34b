// Operators are functions, so they cannot be copied into another thread. Each thread of a job plans the job's script again instead. This file decides whether
// that is possible, and does it.
import type { RegistryConnection } from "@blumfeld/registry/client";
import type { Abilities, ConnectedTable } from "../connectors/connector.ts";
import type { Connectors } from "../connectors/index.ts";
import { SqlError } from "../errors.ts";
import type { RunContext } from "../expressions/index.ts";
import { plannedSubtask } from "../jobs/job-host.ts";
import type { JobSettings } from "../jobs/job-settings.ts";
import { inspectingHost, type StatementPlan } from "../jobs/runnable-plan.ts";
import { readJobScript } from "../jobs/stored-script.ts";
import { parseScript } from "../syntax/index.ts";
import { changedFileError, loadedFunctionFiles } from "./module-function.ts";
import { plannerFor } from "./planner.ts";
import { Session } from "./session.ts";
import type { SessionState } from "./state.ts";
import { functionsOf } from "./user-functions.ts";

/** What a thread needs to plan a job again. */
export interface SubtaskProgram {
  readonly script: string;
  /** What the connectors can do with the job's tables. So a thread needs only the connectors with which it reads. */
  readonly abilities: ReadonlyMap<string, Abilities>;
  readonly registry: RegistryConnection | undefined;
  /** The files of functions that the job's own thread has loaded, with their hashes. */
  readonly functionFiles: ReadonlyMap<string, string>;
}

type Constants = Pick<RunContext, "now" | "random">;

export interface ProgramSource {
  readonly plan: StatementPlan;
  readonly settings: JobSettings;
  readonly state: SessionState;
  /** Returns the job's script. Null: the job has steps that no script can describe. */
  readonly script: (() => string) | null;
  readonly connectors: Connectors;
  readonly registry: RegistryConnection | undefined;
  readonly constants: Constants;
}

const notInSql = "only statements that are written in SQL can be divided";

/** Returns the program for the threads of a job. If the job cannot use several threads, returns why not, as a part of a sentence. */
export function subtaskProgramOf(source: ProgramSource): SubtaskProgram | { readonly obstacle: string } {
  const { connectors, constants, plan, registry, settings, state } = source;
  if (source.script === null) return { obstacle: notInSql };
  const subtask = plannedSubtask({ index: 0, count: 2 }, settings, connectors);
  const { divided, shapes } = plan.createJob({ ...inspectingHost, subtask });
  if (divided!.obstacle !== null) return { obstacle: divided!.obstacle };
  if (typeof registry?.token === "function" || registry?.fetch !== undefined)
    return { obstacle: "the connection to the Schema Registry has a function, which other threads cannot call" };
  const abilities = new Map<string, Abilities>();
  const recorded = (table: ConnectedTable): Abilities => {
    const found = connectors.of(table).abilities(table);
    // A connector's own descriptions of its metadata may have functions too, which cannot be copied into a thread.
    const metadata = new Map([...found.metadata].map(([key, { isReadOnly, type }]) => [key, { type, isReadOnly }]));
    abilities.set(keyOf(table), { ...found, metadata });
    return found;
  };
  try {
    const script = source.script();
    const called = programFunctionIn(script, state);
    if (called !== undefined)
      return { obstacle: `other threads cannot call the program's function ${called}; create it from a file` };
    const again = planScript(script, recorded, constants)?.createJob(inspectingHost).shapes;
    if (JSON.stringify(again) !== JSON.stringify(shapes)) return { obstacle: notInSql };
    return { script, abilities, registry, functionFiles: loadedFunctionFiles };
  } catch (error) {
    if (error instanceof SqlError) return { obstacle: `${notInSql} (${error.message})` };
    throw error;
  }
}

/** Plans a job in one of its threads. @throws SqlError if this thread would run another version of a function than the first subtask does. */
export function planOfProgram(
  { abilities, functionFiles, script }: SubtaskProgram,
  constants: Constants,
): StatementPlan {
  const plan = planScript(script, (table) => abilities.get(keyOf(table))!, constants)!;
  for (const [path, hash] of loadedFunctionFiles)
    if (functionFiles.get(path) !== hash)
      throw changedFileError(path, "the job's threads would run different versions of it");
  return plan;
}

const keyOf = ({ columns, path, table }: ConnectedTable): string =>
  JSON.stringify([path, [...table.options], columns.map(({ name }) => name)]);

/** Runs the statements of a job's script in a new session, and returns the plan of the last one. Null: that statement starts no job. */
function planScript(
  script: string,
  abilities: (table: ConnectedTable) => Abilities,
  constants: Constants,
): StatementPlan | null {
  const { settings, statements } = readJobScript(script);
  const session: Session = new Session({
    planner: plannerFor({ of: () => ({ abilities }) }, constants),
    functions: { function: (call, isBuiltIn) => functionsOf(session.state.catalogs).scalar(call, isBuiltIn) },
    settings: new Map(Object.entries(settings)),
  });
  const result = statements
    .flatMap((text) => parseScript(text))
    .map((statement) => session.execute(statement))
    .at(-1);
  return result?.kind === "query" || result?.kind === "inserts" ? result.plan : null;
}

/** The name of a function that the program has registered and that the script mentions. In another thread, this name would be unknown or mean another one. */
function programFunctionIn(script: string, { catalogs }: SessionState): string | undefined {
  const words = new Set(
    readJobScript(script).statements.flatMap((text) => text.toLowerCase().split(/[^\p{L}\p{N}_$]+/u)),
  );
  return [...catalogs.systemFunctions].find(([name, { made }]) => made !== undefined && words.has(name))?.[0];
}
