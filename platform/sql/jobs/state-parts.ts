// Finds out which stored state belongs to which part of a job: to its operators, sources and sinks. Each part has a number, under which its state is stored.
// When a changed query begins from a savepoint, its parts take over the numbers of those stored parts whose state they can read.
import type { ConnectedTable } from "../connectors/connector.ts";
import type { RunnablePlan, StateShape } from "./runnable-plan.ts";

export interface StoredPart extends StateShape {
  readonly number: number;
}

export interface StoredParts {
  readonly operators: readonly StoredPart[];
  readonly sources: readonly StoredPart[];
  readonly sinks: readonly StoredPart[];
  /**
   * No operator, source or sink of the job has had this number or a higher one yet. A new one gets a new number, so that it never reads state that another one
   * has left.
   */
  readonly nextNumber: number;
}

export type PartKind = "operators" | "sources" | "sinks";
const partKinds = ["operators", "sources", "sinks"] as const satisfies readonly PartKind[];

export type JobShapes = Readonly<Record<PartKind, readonly StateShape[]>>;

/**
 * The options that say where a table's rows are. If one of them has changed, a source cannot continue at its stored position. The topic of a Kafka table is not
 * among them: each position is stored with the name of its topic, so a new topic has no stored position.
 */
const placeOptions = ["connector", "path", "url", "table-name"] as const;

function shapeOfTable(table: ConnectedTable | null, role: string): StateShape {
  if (table === null) return { title: `${role} of the client`, whole: "", state: null };
  const place = placeOptions.map((name) => table.table.options.get(name) ?? null);
  const text = JSON.stringify([table.path, place]);
  return { title: `${role} ${table.path.join(".")}`, whole: text, state: text };
}

/** Describes the state of all operators, sources and sinks of a job. Null: the plan cannot describe it. */
export function jobShapes({ shapes, sinks, sources }: RunnablePlan): JobShapes | null {
  if (shapes === undefined) return null;
  return {
    operators: shapes,
    sources: sources.map(({ table }) => shapeOfTable(table, "the source")),
    sinks: sinks.map(({ table }) => shapeOfTable(table, "the sink")),
  };
}

/** Numbers the operators, sources and sinks of a job that begins without stored state: each gets its index in the plan. */
export function newParts(shapes: JobShapes): StoredParts {
  const numbered = (kind: PartKind) => shapes[kind].map((shape, number): StoredPart => ({ ...shape, number }));
  const lists = { operators: numbered("operators"), sources: numbered("sources"), sinks: numbered("sinks") };
  return { ...lists, nextNumber: Math.max(...partKinds.map((kind) => lists[kind].length)) };
}

export interface Claimed {
  readonly parts: StoredParts;
  /** The operators, sources and sinks that have stored state, but that the job no longer has. */
  readonly unclaimed: Readonly<Record<PartKind, readonly StoredPart[]>>;
}

/** Finds the stored state for each operator, source and sink of a job. The query may have changed since the state was stored. */
export function claimParts(stored: StoredParts, shapes: JobShapes): Claimed {
  let { nextNumber } = stored;
  const claim = (kind: PartKind): readonly [parts: readonly StoredPart[], unclaimed: readonly StoredPart[]] => {
    const [found, left] = claimOf(stored[kind], shapes[kind]);
    const parts = shapes[kind].map((shape, at) => ({ ...shape, number: found.get(at) ?? nextNumber++ }));
    return [parts, left];
  };
  const [operators, oldOperators] = claim("operators");
  const [sources, oldSources] = claim("sources");
  const [sinks, oldSinks] = claim("sinks");
  return {
    parts: { operators, sources, sinks, nextNumber },
    unclaimed: { operators: oldOperators, sources: oldSources, sinks: oldSinks },
  };
}

/**
 * An operator, source or sink that is the same as before gets its stored state again. A changed one gets a stored state only if that state fits nothing else,
 * and if no other stored state fits it. Otherwise it could get state that was computed from other rows.
 */
function claimOf(
  stored: readonly StoredPart[],
  wanted: readonly StateShape[],
): readonly [found: ReadonlyMap<number, number>, left: readonly StoredPart[]] {
  const left = new Set(stored);
  const found = new Map<number, number>();
  const take = (at: number, part: StoredPart): void => {
    found.set(at, part.number);
    left.delete(part);
  };
  for (const [at, { whole }] of wanted.entries()) {
    const same = [...left].find((part) => part.whole === whole);
    if (same !== undefined) take(at, same);
  }
  for (const [at, { state }] of wanted.entries()) {
    if (found.has(at) || state === null) continue;
    const fitting = [...left].filter((part) => part.state === state);
    const rivals = wanted.filter((other, place) => !found.has(place) && other.state === state);
    if (fitting.length === 1 && rivals.length === 1) take(at, fitting[0]!);
  }
  return [found, [...left]];
}
