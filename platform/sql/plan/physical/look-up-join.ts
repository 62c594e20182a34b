// Plans lookup joins: for each left row, the connector of the right table is asked which rows of the table match at that moment.

import { SqlError } from "../../errors.ts";
import type { TypedExpression } from "../../expressions/index.ts";
import { LookUpJoin, type LookUpRows } from "../../operators/index.ts";
import { hinted } from "../base/call-limits.ts";
import { allColumns, columnsOf, mapColumns } from "../base/expression.ts";
import type { JoinNode, LogicalNode } from "../logical/node.ts";
import { takeApart } from "./join-conditions.ts";
import { isInsertOnly, namesOf, type PhysicalNode, physicalNode } from "./node.ts";
import type { OperatorContext } from "./operator-context.ts";
import type { Planner } from "./planner.ts";

/** The table in which a lookup join searches for rows. */
interface SearchedTable {
  readonly scan: Extract<LogicalNode, { kind: "scan" }>;
  /** How the columns of the join's right side are computed from those that are read from the table. */
  readonly values: readonly TypedExpression[];
}

/** Finds the table that the right side of a lookup join reads. Null if that side does more than to read and compute columns. */
function searchedTable(node: LogicalNode): SearchedTable | null {
  if (node.kind === "scan") return { scan: node, values: allColumns(node.columns) };
  if (node.kind === "watermark" || node.kind === "normalize") return searchedTable(node.input);
  const input = node.kind === "project" ? searchedTable(node.input) : null;
  if (input === null || node.kind !== "project") return null;
  const { scan, values } = input;
  return { scan, values: node.expressions.map((each) => mapColumns(each, (index) => values[index]!)) };
}

interface SearchedColumn {
  /** The column's index among the columns that are read from the table. */
  readonly column: number;
  /** The value that the column must have, computed from the left row. */
  readonly value: TypedExpression;
}

/** Finds the conditions by which the table can be searched: those that compare one of its columns with =. All others are in `rest`. */
function searchedColumns({ conditions, left }: JoinNode, { values }: SearchedTable) {
  const searched: SearchedColumn[] = [];
  const rest: TypedExpression[] = [];
  for (const condition of conditions) {
    const [pair] = takeApart([condition], left.columns.length).equal;
    const compared = pair?.right.kind === "column" && !pair.nullsMatch ? values[pair.right.index]! : null;
    if (compared?.kind === "column") searched.push({ column: compared.index, value: pair!.left });
    else rest.push(condition);
  }
  return { searched, rest };
}

/** Returns the function that looks up rows in the table and computes the columns of the join's right side from these rows. */
function openTable({ scan, values }: SearchedTable, key: readonly number[], operator: OperatorContext): LookUpRows {
  const { reads, table } = scan;
  const keyColumns = key.map((column) => reads[column]!);
  const lookUp = operator.openLookUp(table, keyColumns, reads);
  if (values.length === reads.length && values.every((value, at) => value.kind === "column" && value.index === at))
    return lookUp;
  const compute = operator.row(values);
  return (wanted, answer, fail) => lookUp(wanted, (rows) => answer(rows.map((row) => compute(row))), fail);
}

/** Plans a join with FOR SYSTEM_TIME AS OF a processing time. */
export function planLookUpJoin(node: JoinNode, planner: Planner): PhysicalNode {
  const { context } = planner;
  const table = searchedTable(node.right);
  if (table === null || !context.abilities(table.scan.table).hasLookUp)
    throw new SqlError(
      "plan",
      "a join as of a processing time needs a table that can be looked into, such as one with the connector jdbc",
    );
  const { rest, searched } = searchedColumns(node, table);
  if (searched.length === 0)
    throw new SqlError("plan", "a table is looked into by the values of its columns: compare one of them with =");
  const leftCount = node.left.columns.length;
  const left = planner.plan(node.left);
  const key = searched.map(({ column }) => column);
  const isOfLeft = (condition: TypedExpression): boolean =>
    [...columnsOf(condition)].every((index) => index < leftCount);
  return physicalNode({
    name: "LookupJoin",
    details: [
      ["table", table.scan.table.path.join(".")],
      ["joinType", node.type === "left" ? "LeftOuterJoin" : "InnerJoin"],
      ["lookup", namesOf(table.scan.columns, key)],
      ["select", namesOf(node.columns)],
    ],
    inputs: [left],
    columns: node.columns,
    keys: [],
    // When a left row is deleted or updated, the table may give another answer than before. So the join remembers what it has found for each left row. It needs
    // the old row of each update, to delete exactly the joined rows that it has sent for it.
    canSkipBefore: !left.changes.updates,
    needsBefore: () => true,
    create: (operator) =>
      operator.own(
        new LookUpJoin({
          keyOf: operator.row(searched.map(({ value }) => value)),
          lookUp: openTable(table, key, operator),
          condition: operator.condition(rest.filter((each) => !isOfLeft(each))),
          leftCondition: operator.condition(rest.filter(isOfLeft)),
          rightColumnCount: node.right.columns.length,
          keepsLeft: node.type === "left",
          retracts: !isInsertOnly(left.changes),
          ttlMs: context.settings.stateTtlMs,
          limits: hinted(context.settings.asyncLimits.lookUps, node.lookUp),
          misses: node.lookUp?.misses ?? null,
        }),
      ),
  });
}
