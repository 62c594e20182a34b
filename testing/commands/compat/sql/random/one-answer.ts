// Changes a random query so that it has only one correct answer, and so that Flink finds it. docs/reference/sql-and-flink.md tells users about these cases.
import type { GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import { orderedCalls } from "./values.ts";

/** In batch mode, Flink does not keep the order in which rows come, and processing time does not tell it. Queries that need this order run as streams. */
function withOrderOfArrival(each: GoldenCase): GoldenCase {
  const needsOrder = ["ORDER BY proc", ...orderedCalls.flatMap((call) => [`${call} AS`, `${call} FILTER`])].some(
    (part) => each.query!.includes(part),
  );
  return needsOrder ? { ...each, mode: "streaming" } : each;
}

/** In batch mode, Flink's GROUP BY HOP(…) can lose the last windows of a group if an aggregate keeps a string. Such queries run as streams. */
function withAllHoppingWindows(each: GoldenCase): GoldenCase {
  return /(MIN|MAX)\(b\).* GROUP BY .*HOP\(/.test(each.query!) ? { ...each, mode: "streaming" } : each;
}

/** The ORDER BY of a Top-N or a LIMIT over the rows of a table or of its windows. */
const rowOrder = /(?<=ORDER BY )[\w, ]+?(?=\) AS r FROM (?:t\b|TABLE\()| LIMIT )/;

/** In batch mode, rows that are equal by ORDER BY come in any order. So they are also sorted by all other columns. */
function withoutTies(each: GoldenCase): GoldenCase {
  if (each.mode !== "batch") return each;
  const query = each.query!.replace(rowOrder, (order) => {
    const others = ["a", "b", "c", "m", "ts"].filter((column) => !order.split(/\W+/).includes(column));
    return [order, ...others].join(", ");
  });
  return { ...each, query };
}

/** If Flink computes a variance in two phases, it is wrong after a mini-batch has both added and withdrawn rows. So it must use one phase. */
function withTrueVariance(each: GoldenCase): GoldenCase {
  const withdraws = Object.values(each.sources).some(
    (items) => typeof items !== "string" && items.some(([kind]) => kind !== "+I"),
  );
  if (each.config?.["table.exec.mini-batch.enabled"] !== "true" || !withdraws || !/(VAR|STDDEV)_/.test(each.query!))
    return each;
  return { ...each, config: { ...each.config, "table.optimizer.agg-phase-strategy": "ONE_PHASE" } };
}

/** With mini-batches, a row that is late for a group window in Flink may still count here, which depends on where a batch ends. */
function withPromptGroupWindows(each: GoldenCase): GoldenCase {
  if (
    !/ GROUP BY .*(TUMBLE|HOP|SESSION)\(/.test(each.query!) ||
    each.config?.["table.exec.mini-batch.enabled"] !== "true"
  )
    return each;
  return { ...each, config: { ...each.config, "table.exec.mini-batch.enabled": "false" } };
}

/**
 * A RIGHT or FULL JOIN withdraws a row of the right table from the group NULL when a partner comes. Flink overlooks this if no table deletes rows, and keeps
 * the withdrawn value as the group's MIN or MAX. So the columns of the right table are summed instead.
 */
function withTrueExtremes(each: GoldenCase): GoldenCase {
  const isAffected =
    each.mode === "streaming" &&
    /l\.ts FROM l (RIGHT|FULL) .*GROUP BY a$/.test(each.query!) &&
    !each.setup.some((table) => table.includes(",D'"));
  return isAffected ? { ...each, query: each.query!.replaceAll(/(?:MIN|MAX)(?=\([cm]\))/g, "SUM") } : each;
}

export const withOneAnswer = (each: GoldenCase): GoldenCase =>
  [
    withOrderOfArrival,
    withAllHoppingWindows,
    withoutTies,
    withTrueVariance,
    withPromptGroupWindows,
    withTrueExtremes,
  ].reduce((changed, change) => change(changed), each);
