// Plans INSERT OVERWRITE, which replaces a table's rows, or those of some of its partitions, when the query ends.
import type { Abilities } from "../../connectors/connector.ts";
import { SqlError } from "../../errors.ts";
import { foldConstants, type TypedExpression } from "../../expressions/index.ts";
import type { InsertNode } from "../../syntax/statements.ts";
import type { Value } from "../../values/value.ts";
import type { PlanContext } from "../base/context.ts";
import type { LogicalNode } from "../logical/node.ts";
import { inputsOf } from "../logical/walk.ts";

/** The constants of the PARTITION clause, by column. `values` has what each of the `columns` gets. */
export function fixedPartition(
  { at, partition }: InsertNode,
  columns: readonly { readonly name: string }[],
  values: readonly TypedExpression[],
  context: PlanContext,
): ReadonlyMap<string, Value> {
  const fixed = new Map<string, Value>();
  for (const { column } of partition.filter(({ value }) => value !== null)) {
    const constant = foldConstants(values[columns.findIndex(({ name }) => name === column)]!, context.constants);
    if (constant.kind !== "literal")
      throw new SqlError("plan", `PARTITION (${column}) needs a constant of the column's type`, at);
    fixed.set(column, constant.value);
  }
  return fixed;
}

export function checkOverwrite(
  { node, query }: { readonly node: InsertNode; readonly query: LogicalNode },
  { canOverwrite }: Abilities,
  context: PlanContext,
): void {
  const name = node.target.path.join(".");
  if (canOverwrite !== true)
    throw new SqlError("plan", `INSERT OVERWRITE: rows can only be added to ${name}. Write INSERT INTO`, node.at);
  const visit = (step: LogicalNode): void => {
    if (step.kind === "scan" && !context.abilities(step.table).isBounded)
      throw new SqlError(
        "plan",
        `INSERT OVERWRITE replaces ${name} when the query ends, but ${step.table.path.join(".")} has no end. Give that table an end, or write INSERT INTO`,
        node.at,
      );
    for (const input of inputsOf(step)) visit(input);
  };
  visit(query);
}
