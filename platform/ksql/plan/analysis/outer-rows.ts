// Finds the outer joins whose rows without a partner would mislead a later step. After `A LEFT JOIN B ON A.ID = B.ID`,
// a row of A without a partner has null in `B.ID`, but its record still has the value of `A.ID` as its key. A later
// step that uses the record's key in the place of `B.ID` would therefore match a row that should match nothing.
import type { Expression } from "../../syntax/tree.ts";
import type { CheckedJoin } from "./joins.ts";

/**
 * Returns the indexes of the outer joins that can leave one of these expressions null, because they send rows in which
 * the expression's source is missing. `A LEFT JOIN B` does that to the columns of B, and `A RIGHT JOIN B` to those of
 * A. Only expressions that are plain columns count.
 */
export function joinsThatOmit(expressions: readonly Expression[], joins: readonly CheckedJoin[]): number[] {
  const sources = expressions.flatMap((node) => (node.kind === "column" && node.source ? [node.source] : []));
  // For each source, this is the index of the join that has it as its right side, or -1 for the first source.
  const sourceJoinIndexes = sources.map((alias) => joins.findIndex(({ right }) => right.alias === alias));
  const omits = ({ kind }: CheckedJoin, index: number): boolean =>
    sourceJoinIndexes.some(
      (sourceJoin) => (kind === "LEFT" && sourceJoin === index) || (kind === "RIGHT" && sourceJoin < index),
    );
  return joins.flatMap((join, index) => (omits(join, index) ? [index] : []));
}

/**
 * Returns a list of join indexes for each join: the earlier outer joins that can leave null in the left columns which
 * this join compares. For `A LEFT JOIN B ON A.ID = B.ID JOIN C ON B.ID = C.ID`, the result is `[[], [0]]`. The list is
 * empty unless the join uses the key that the left rows have already (`isKeyed.left`), because a key that is computed
 * from a null column is null, and matches nothing anyway.
 */
export function earlierJoinsThatOmit(joins: readonly CheckedJoin[]): number[][] {
  return joins.map(({ isKeyed, pairs }, index) => {
    const compared = isKeyed.left ? pairs.map(({ left }) => left) : [];
    return joinsThatOmit(compared, joins.slice(0, index));
  });
}
