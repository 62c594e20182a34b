// Decides which steps of a query run in all subtasks, and which only in the first one. Puts an exchange wherever rows must move to other subtasks.

import type { PlannedSubtask } from "../../jobs/runnable-plan.ts";
import { Exchanges, joinKeyOf, type RowInput } from "../../operators/index.ts";
import type { DividingKey } from "../physical/division.ts";
import { isInsertOnly, type PhysicalNode } from "../physical/node.ts";
import { valueForms } from "./object-forms.ts";

interface Place {
  readonly isInAll: boolean;
  /** The highest number of exchanges through which a row has come when it reaches the step. */
  readonly depth: number;
  /** Whether the step gets the same watermarks in all subtasks, because all its rows have come through exchanges. */
  readonly areAligned: boolean;
}

export class Placement {
  readonly exchanges: Exchanges;
  readonly #subtask: PlannedSubtask;
  readonly #places = new Map<PhysicalNode, Place>();

  constructor(subtask: PlannedSubtask) {
    this.#subtask = subtask;
    this.exchanges = new Exchanges(subtask, valueForms);
  }

  /** Whether each subtask runs the step, on a part of the rows. */
  isInAll(step: PhysicalNode): boolean {
    return this.#placeOf(step).isInAll;
  }

  /** Why the query cannot use several subtasks, as a part of a sentence; null if it can. Valid when all steps are connected. */
  get obstacle(): string | null {
    const places = [...this.#places];
    for (const [{ division }, { depth }] of places)
      if (division.kind !== "byKey" && division.refusesExchange !== undefined && depth > 0)
        return division.refusesExchange;
    return places.some(([, { isInAll }]) => isInAll) ? null : "none of its steps can be divided";
  }

  /** Returns where the step `from` must send its rows, so that they reach `input`, which is the input `at` of the step `to`. `to` is null for a sink. */
  connect(from: PhysicalNode, to: PhysicalNode | null, at: number, input: RowInput): RowInput {
    const { areAligned, depth, isInAll } = this.#placeOf(from);
    const exchange = { isFromAll: isInAll, areAligned, depth, output: input };
    if (to?.division.kind === "byKey" && this.isInAll(to))
      return this.exchanges.add({ ...exchange, keyOf: keyFunctionOf(to.division.keys[at]!) });
    return isInAll && (to === null || !this.isInAll(to)) ? this.exchanges.add({ ...exchange, keyOf: null }) : input;
  }

  #placeOf(step: PhysicalNode): Place {
    const known = this.#places.get(step);
    if (known !== undefined) return known;
    const inputs = step.inputs.map((input) => this.#placeOf(input));
    const isInAll = this.#canDivide(step, inputs);
    const hasExchange = (input: Place): boolean => (isInAll ? step.division.kind === "byKey" : input.isInAll);
    const place = {
      isInAll,
      depth: Math.max(0, ...inputs.map((input) => input.depth + Number(hasExchange(input)))),
      areAligned: inputs.length > 0 && inputs.every((input) => input.areAligned || hasExchange(input)),
    };
    this.#places.set(step, place);
    return place;
  }

  #canDivide({ division, inputs, source }: PhysicalNode, places: readonly Place[]): boolean {
    if (source !== null) return source.kind === "table" && this.#subtask.isReadByAll(source.table);
    if (division.kind !== "byKey") return division.kind === "byRow" && places.every(({ isInAll }) => isInAll);
    if (this.#subtask.isStateOnDisk || division.keys.some(({ columns }) => columns.length === 0)) return false;
    return division.isAggregate === true || inputs.every((input, at) => keepsOrder(input, division.keys[at]!));
  }
}

/**
 * Whether all changes of one row go to the same subtask. If an update could move a row to another one, the deletion of its old version could reach the sink
 * after its new version, and delete that.
 */
const keepsOrder = ({ changes, keys }: PhysicalNode, { columns }: DividingKey): boolean =>
  isInsertOnly(changes) || keys.every((key) => columns.every((column) => key.includes(column)));

const keyFunctionOf = ({ columns, nullsMatch = columns.map(() => true) }: DividingKey) =>
  joinKeyOf({ key: columns, nullsMatch });
