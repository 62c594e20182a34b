// The physical plan: which operators compute a query, and what each of them sends to the next one.

import type { ConnectedTable } from "../../connectors/connector.ts";
import type { ScanFilter } from "../../connectors/scan-filter.ts";
import type { RowOperator, WatermarkPace } from "../../operators/index.ts";
import type { FieldUse } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import type { PlanColumn } from "../base/column.ts";
import type { MatchPlan } from "../logical/match.ts";
import { type Division, undivided } from "./division.ts";
import type { OperatorContext } from "./operator-context.ts";

/** Which kinds of changes a step can send besides inserts. */
export interface Changes {
  readonly updates: boolean;
  readonly deletes: boolean;
}

export const insertsOnly: Changes = { updates: false, deletes: false };
export const allChanges: Changes = { updates: true, deletes: true };

export const isInsertOnly = ({ deletes, updates }: Changes): boolean => !updates && !deletes;

export interface PhysicalNode {
  /** The step's name in EXPLAIN, which is Flink's: `GroupAggregate`. Empty: EXPLAIN leaves the step out. */
  readonly name: string;
  readonly details: readonly (readonly [name: string, value: string])[];
  readonly inputs: readonly PhysicalNode[];
  readonly columns: readonly PlanColumn[];
  readonly changes: Changes;
  /** Columns that identify a row: an update replaces the row with the same values in them. There may be several such keys, or none. */
  readonly keys: readonly (readonly number[])[];
  /**
   * Groups of columns whose values identify a row among all present rows, but may change when the row is updated. So they cannot tell which row an update
   * replaces, and are not in `keys`.
   */
  readonly distinct: readonly (readonly number[])[];
  /** Columns whose values only rise, or only fall, when a row is updated. */
  readonly trends: ReadonlyMap<number, "rising" | "falling">;
  /** Whether the step can leave out the old rows of updates if the next step does not need them. */
  readonly canSkipBefore: boolean;
  /** Whether the step needs the old rows of updates from this input. `isAsked`: whether the next step needs them from this one. */
  needsBefore(input: number, isAsked: boolean): boolean;
  /** Makes the step's operator. Null: it needs none, because rows pass unchanged. */
  create(context: OperatorContext): RowOperator | null;
  /**
   * Whether the step sends rows that may be updated or deleted later, and that contain a value such as UUID(), which is different at each call. The old row in
   * the later change would then differ from the row that was sent first.
   */
  readonly hasRandomUpdates: boolean;
  /** Whether everything that the step keeps has a time to live. */
  readonly hasTimeToLive: boolean;
  /** What the step looks for, if it is that of MATCH_RECOGNIZE. */
  readonly match?: MatchPlan;
  /** For a filter right after the step that reads a table: what the table's connector is told of it. */
  readonly scanFilter?: ScanFilter | null;
  /** What the step uses of its input's rows, if this much of its own is used. Missing: it uses them whole. */
  readonly inputUse?: (result: FieldUse) => FieldUse;
  /** How the step sends watermarks, if it computes them. `areAwaited`: whether results of the query wait for them. */
  readonly watermarks?: WatermarkPace & { readonly areAwaited: boolean; readonly closeWindows: boolean };
  /** Whether the step works on each split of a source, such as a partition of a topic, separately. Such a step reads the split, or computes its watermark. */
  readonly isForSplit: boolean;
  /** How the step's work can be divided among the subtasks of a job. */
  readonly division: Division;
  /** The table or the constant rows that the step reads. Null for steps that get their rows from other steps. */
  readonly source: Source | null;
}

export type Source =
  | {
      readonly kind: "table";
      readonly table: ConnectedTable;
      /** The columns that are read, as indexes of the table's columns. */
      readonly reads: readonly number[];
    }
  | { readonly kind: "rows"; readonly rows: readonly Row[] };

type Given = Pick<PhysicalNode, "name" | "inputs" | "columns"> & Partial<PhysicalNode>;

/** Makes a step. If a property is not given, it gets a default. The defaults are for a step that sends the same kinds of changes as its inputs. */
export function physicalNode(given: Given): PhysicalNode {
  const { inputs } = given;
  return {
    details: [],
    changes: {
      updates: inputs.some(({ changes }) => changes.updates),
      deletes: inputs.some(({ changes }) => changes.deletes),
    },
    keys: [],
    distinct: [],
    trends: new Map(),
    canSkipBefore: inputs.every(({ canSkipBefore }) => canSkipBefore),
    needsBefore: (_input, isAsked) => isAsked,
    create: () => null,
    hasRandomUpdates: inputs.some(({ hasRandomUpdates }) => hasRandomUpdates),
    hasTimeToLive: false,
    isForSplit: false,
    division: undivided,
    source: null,
    ...given,
  };
}

/** Whether the step's result has a unique key that consists only of these columns. */
export function hasKeyIn(node: PhysicalNode, columns: readonly number[]): boolean {
  return node.keys.some((key) => key.every((column) => columns.includes(column)));
}

/**
 * The keys of a result whose columns have moved: `place` returns the new index of a column, or null if the result does not have it. Keys with such a column are
 * left out.
 */
export function movedKeys(
  keys: PhysicalNode["keys"],
  place: (column: number) => number | null,
): readonly (readonly number[])[] {
  return keys.map((key) => key.map(place)).filter((key): key is number[] => key.every((column) => column !== null));
}

export const namesOf = (columns: readonly PlanColumn[], places?: readonly number[]): string =>
  (places ?? [...columns.keys()]).map((index) => columns[index]!.name).join(", ");
