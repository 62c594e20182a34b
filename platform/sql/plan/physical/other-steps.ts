// Plans functions that return tables, functions that take whole tables (Flink's process table functions), TO_CHANGELOG, FROM_CHANGELOG and MATCH_RECOGNIZE.
import {
  Correlate,
  FromChangelog,
  firstOf,
  lastOf,
  Match,
  ProcessRows,
  rowsOf,
  type TakenRow,
  ToChangelog,
} from "../../operators/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { MatchExpression, MatchedValue } from "../logical/match.ts";
import type { ChangelogNode, CorrelateNode, MatchPlanNode, ProcessNode } from "../logical/node.ts";
import { correlateLater } from "./async-calls.ts";
import { byKey, byRow } from "./division.ts";
import { conditionText, expressionText } from "./expression-text.ts";
import { allChanges, insertsOnly, namesOf, type PhysicalNode, physicalNode } from "./node.ts";
import { type OperatorContext, rowOrder } from "./operator-context.ts";
import type { Planner } from "./planner.ts";
import { timeMsOf } from "./times.ts";

export function planCorrelate(node: CorrelateNode, planner: Planner): PhysicalNode {
  const { args, columns, conditions, keepsAll, later, name, rowsOf: makeRows } = node;
  const input = planner.plan(node.input);
  const step = physicalNode({
    name: "Correlate",
    details: [
      ["invocation", `${name}(${args.map((arg) => expressionText(arg, input.columns)).join(", ")})`],
      ...(conditions.length === 0 ? [] : [["condition", conditionText(conditions, columns)] as const]),
      ["select", namesOf(columns)],
      ["joinType", keepsAll ? "LEFT" : "INNER"],
    ],
    inputs: [input],
    columns,
    canSkipBefore: !input.changes.updates,
    division: byRow,
    create(operator) {
      const argsOf = operator.row(args);
      return operator.own(
        new Correlate({
          rowsOf: (row) => makeRows(argsOf(row) as Row),
          condition: operator.condition(conditions),
          padding: keepsAll ? new Array(columns.length - input.columns.length).fill(null) : null,
        }),
      );
    },
  });
  return later === undefined ? step : correlateLater(node, later, step, planner.context.settings);
}

export function planProcess(node: ProcessNode, planner: Planner): PhysicalNode {
  const { columns, name, partitionBy, timeColumns } = node;
  const inputs = node.inputs.map((input) => planner.plan(input));
  return physicalNode({
    name: "ProcessTableFunction",
    details: [
      ["invocation", name],
      ["select", namesOf(columns)],
    ],
    inputs,
    columns,
    changes: node.hasChanges ? allChanges : insertsOnly,
    canSkipBefore: false,
    needsBefore: () => true,
    create: (operator) =>
      operator.own(
        new ProcessRows({
          function: node.create(),
          inputs: inputs.map((input, at) => ({
            partitionBy: partitionBy[at]!,
            timeOf: timeColumns === null ? null : timeMsOf(input.columns, timeColumns[at]!),
          })),
          // A result row begins with the values of the columns in PARTITION BY. If several tables have a PARTITION BY, these values are repeated for each of
          // them.
          resultOf: (partition, row, time) => {
            const result = partitionBy.flatMap((each) => (each.length === 0 ? [] : partition));
            result.push(...row);
            if (timeColumns !== null) result.push(time);
            return result;
          },
          ttlMs: planner.context.settings.stateTtlMs,
        }),
      ),
  });
}

export function planChangelog(node: ChangelogNode, planner: Planner): PhysicalNode {
  const input = planner.plan(node.input);
  const isToRows = node.kind === "toChangelog";
  return physicalNode({
    name: "ProcessTableFunction",
    details: [
      ["invocation", isToRows ? "TO_CHANGELOG" : "FROM_CHANGELOG"],
      ["select", namesOf(node.columns)],
    ],
    inputs: [input],
    columns: node.columns,
    changes: isToRows ? insertsOnly : allChanges,
    canSkipBefore: isToRows,
    division: isToRows
      ? byRow
      : { kind: "byRow", refusesExchange: "FROM_CHANGELOG must get its rows in the order of their source" },
    needsBefore: () => isToRows && node.names.has("UPDATE_BEFORE"),
    create: () => (isToRows ? new ToChangelog(node.names) : new FromChangelog(node.names, node.operation, node.taken)),
  });
}

export function planMatch(node: MatchPlanNode, planner: Planner): PhysicalNode {
  const { columns, match, orderBy, partitionBy } = node;
  const input = planner.plan(node.input);
  const [first] = orderBy;
  const { time } = input.columns[first!.index]!;
  return physicalNode({
    name: "Match",
    details: [
      ...(partitionBy.length === 0 ? [] : [["partitionBy", namesOf(input.columns, partitionBy)] as const]),
      [
        "orderBy",
        namesOf(
          input.columns,
          orderBy.map(({ index }) => index),
        ),
      ],
      ["variables", match.variables.join(", ")],
      ["select", namesOf(columns)],
    ],
    inputs: [input],
    columns,
    changes: insertsOnly,
    match,
    division: byKey(partitionBy),
    create(operator) {
      const defines = match.defines.map((define) => (define === null ? null : matchValue(define, operator)));
      const measures = match.measures.map((measure) => matchValue(measure, operator));
      return operator.own(
        new Match({
          partitionBy,
          order: rowOrder(orderBy.slice(1), input.columns),
          timeOf: time === "processing" ? null : timeMsOf(input.columns, first!.index),
          pattern: match.pattern,
          conditions: defines.map((define) => (define === null ? null : (taken) => define(taken) === true)),
          withinMs: match.withinMs,
          after: match.after,
          startsAnchored: match.startsAnchored,
          measure: (taken) => measures.map((measure) => measure(taken)),
        }),
      );
    },
  });
}

/** Makes the function that computes an expression of DEFINE or MEASURES from the rows of a match. */
function matchValue({ result, values }: MatchExpression, operator: OperatorContext): (taken: TakenRow) => Value {
  const compute = operator.value(result);
  const parts = values.map((value) => matchedValue(value, operator));
  return (taken) => compute(parts.map((part) => part(taken)));
}

function matchedValue(value: MatchedValue, operator: OperatorContext): (taken: TakenRow) => Value {
  if (value.kind === "aggregate") {
    const aggregates = operator.aggregates([value.call], false);
    return (taken) => {
      const accumulators = aggregates.create();
      for (const { row } of rowsOf(taken, value.variables)) aggregates.add(accumulators, row);
      return aggregates.result(accumulators, 0) as Value;
    };
  }
  const compute = operator.value(value.value);
  const find = value.kind === "first" ? firstOf : lastOf;
  return (taken) => {
    const found = find(taken, value.variables, value.offset);
    return found === null ? null : compute(found.row as Row);
  };
}
