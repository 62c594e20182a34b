// Tells when a query has all rows that it needs, so that `SELECT * FROM orders LIMIT 10` does not read the whole topic.
import { Limit, type RowOperator } from "../../operators/index.ts";
import type { PhysicalNode } from "../physical/node.ts";

/**
 * Returns a function that tells whether each way from a table to one of the steps `last` has a LIMIT that is reached. `made`: the query's operators, each with
 * the step that it carries out.
 */
export function limitsReached(
  last: readonly PhysicalNode[],
  made: readonly { readonly step: PhysicalNode; readonly operator: RowOperator }[],
): () => boolean {
  const limits = made.flatMap(({ operator, step }) => (operator instanceof Limit ? [{ operator, step }] : []));
  if (limits.length === 0) return () => false;
  return () => {
    const reached = new Set(limits.map(({ step }) => step));
    for (const { operator, step } of limits) if (!operator.isReached) reached.delete(step);
    // A set's loop also visits what is added to the set during the loop.
    const needingRows = new Set(last);
    for (const step of needingRows) {
      if (reached.has(step)) continue;
      if (step.source?.kind === "table") return false;
      for (const input of step.inputs) needingRows.add(input);
    }
    return true;
  };
}
