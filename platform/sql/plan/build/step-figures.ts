// The figures of a running query's steps: how many rows each has sent, and how much state it has.

import type { PlanStep } from "../../jobs/runnable-plan.ts";
import type { RowInput, RowKind, RowOperator } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import type { PhysicalNode } from "../physical/node.ts";

/** Counts the rows that an operator sends, and passes them on. */
export class SentRows implements RowInput {
  output: RowInput;
  count = 0;

  constructor(output: RowInput) {
    this.output = output;
  }

  onRow(kind: RowKind, row: Row): void {
    this.count++;
    this.output.onRow(kind, row);
  }

  onWatermark(time: number): void {
    this.output.onWatermark(time);
  }

  onIdle(isIdle: boolean): void {
    this.output.onIdle(isIdle);
  }
}

interface Figures {
  readonly sent: SentRows;
  readonly operator: RowOperator | null;
}

export class StepFigures {
  /** For each step, what is needed to tell how many rows it has sent and how much state it has. If a step has two operators, this covers only the first. */
  readonly #figures = new Map<PhysicalNode, Figures>();

  /**
   * Adds a step, so that `list` can return its figures: how many rows it has sent, how large its state is, and its watermark. `operator`: null if the step has
   * no operator, or has several, such as one for each partition of a topic that it reads.
   */
  add(node: PhysicalNode, sent: SentRows, operator: RowOperator | null): void {
    if (!this.#figures.has(node)) this.#figures.set(node, { sent, operator });
  }

  /** Returns the figures of a query's steps, without the steps that EXPLAIN leaves out. `last`: the last steps of the query. */
  list(last: readonly PhysicalNode[], parallelismOf: (step: PhysicalNode) => number): readonly PlanStep[] {
    const steps: PlanStep[] = [];
    const places = new Map<PhysicalNode, number>();
    const placeOf = (node: PhysicalNode): number => {
      const known = places.get(node);
      if (known !== undefined) return known;
      if (node.name === "" && node.inputs.length === 1) return placeOf(node.inputs[0]!);
      // A source can have several splits, such as the partitions of a topic. All steps that work on each split separately are shown as one step: the one that
      // reads the table.
      const shown = node.isForSplit ? tableScan(node) : node;
      const inputs = node.isForSplit ? [] : node.inputs.map(placeOf);
      const { operator, sent } = this.#figures.get(node) ?? { operator: null, sent: null };
      const place =
        steps.push({
          name: shown.name,
          details: shown.details.map(([name, value]) => `${name}=[${value}]`).join(", "),
          inputs: [...new Set(inputs)],
          parallelism: parallelismOf(node),
          sent: sent?.count ?? 0,
          // The first state table of each operator contains only its watermark, so it does not count.
          kept: operator?.tables.slice(1).reduce((sum, { count }) => sum + count, 0) ?? 0,
          watermark: operator?.watermark ?? null,
        }) - 1;
      places.set(node, place);
      return place;
    };
    for (const node of last) placeOf(node);
    return steps;
  }
}

const tableScan = (node: PhysicalNode): PhysicalNode => (node.source === null ? tableScan(node.inputs[0]!) : node);
