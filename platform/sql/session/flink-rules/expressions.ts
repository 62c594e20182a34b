// The calls and clauses of a statement that Flink refuses, or computes in another way.
import { nodesOf } from "../../syntax/nodes.ts";
import type { Statement } from "../../syntax/statements.ts";
import type { ExpressionNode, PlacedCall, SelectNode, TableNode } from "../../syntax/tree.ts";
import { typeText } from "../../types/index.ts";
import { differs, type FlinkFinding, fails } from "./finding.ts";

const jsonValueTypes: ReadonlySet<string> = new Set(["BOOLEAN", "INT", "DOUBLE", "VARCHAR"]);

const differences: readonly (readonly [names: RegExp, message: string, isOnlyInBatch?: boolean])[] = [
  [/^TO_DATE$/, "of a string that does not fit its pattern is NULL here, and a day in the year 1705471 on Flink"],
  [
    /^(VAR_SAMP|STDDEV_SAMP|VARIANCE|STDDEV)$/,
    "of a single row is NULL here, and may be -1 on Flink if the column is NOT NULL",
  ],
  [/^(MAP_UNION|MAP_FROM_ARRAYS)$/, "makes a map in which Flink may fail to look up a key"],
  [
    /^(FIRST_VALUE|LAST_VALUE|LISTAGG|ARRAY_AGG)$/,
    "depends on the order of the rows, which is open in batch mode",
    true,
  ],
];

const nameOf = ({ path }: PlacedCall): string => (path.length === 1 ? path[0]!.toUpperCase() : "");

export function expressionFindings(statement: Statement, isBatch: boolean): FlinkFinding[] {
  return [
    ...nodesOf<PlacedCall>(statement, "call").flatMap((call) => callFindings(call, isBatch)),
    ...nodesOf<SelectNode>(statement, "select").flatMap((select) => (isBatch ? windowFindings(select) : [])),
    ...nodesOf<SelectNode>(statement, "select").flatMap(nullFindings),
    ...nodesOf<SelectNode>(statement, "select").flatMap(unnamedColumnFindings),
  ];
}

const nullFindings = ({ items }: SelectNode): FlinkFinding[] =>
  items.flatMap(({ value }) =>
    value.kind === "null" ? [fails(value.at, "Flink takes no NULL without a type. Write CAST(NULL AS type).")] : [],
  );

function unnamedColumnFindings(select: SelectNode): FlinkFinding[] {
  const alias = nodesOf<Extract<TableNode, { kind: "alias" }>>(select.from, "alias").find(({ columns, table }) => {
    const body = table.kind === "subquery" ? table.query.body : null;
    return columns === null && (table.kind === "unnest" || (body?.kind === "values" && body.rows[0]!.length === 1));
  });
  const name = nodesOf<Extract<ExpressionNode, { kind: "name" }>>({ ...select, from: null }, "name").find(
    ({ path }) => path.at(-1) === "EXPR$0",
  );
  return alias === undefined || name === undefined
    ? []
    : [fails(name.at, `On Flink, this column has only the name of its alias. Write ${alias.name}.`)];
}

function callFindings(call: PlacedCall, isBatch: boolean): FlinkFinding[] {
  const name = nameOf(call);
  const returning = call.args.find((arg) => arg.kind === "type");
  if (name === "JSON_VALUE" && returning !== undefined && !jsonValueTypes.has(returning.type.kind))
    return [
      fails(
        call.at,
        `Flink's JSON_VALUE cannot return ${typeText(returning.type)}. Write CAST(JSON_VALUE(…) AS ${typeText(returning.type)}).`,
      ),
    ];
  const pattern = call.args[1]?.kind === "string" ? call.args[1].value.replace(/'[^']*'/g, "") : "";
  if (name === "TO_TIMESTAMP_LTZ" && /[XxZzOV]/.test(pattern))
    return [differs(call.at, "TO_TIMESTAMP_LTZ applies the time zone in the string here, and Flink may ignore it.")];
  if (/^TO_TIMESTAMP/.test(name) && pattern.includes("h") && !pattern.includes("a"))
    return [differs(call.at, "Flink reads hh without AM or PM as hour 0. Write HH.")];
  return differences.flatMap(([names, message, isOnlyInBatch = false]) =>
    names.test(name) && (!isOnlyInBatch || (isBatch && call.over === null))
      ? [differs(call.at, `${name} ${message}.`)]
      : [],
  );
}

function windowFindings({ groupBy, having, items }: SelectNode): FlinkFinding[] {
  const window = nodesOf<PlacedCall>(groupBy, "call").find((call) => /^(TUMBLE|HOP|SESSION)$/.test(nameOf(call)));
  if (window === undefined) return [];
  if (nameOf(window) === "SESSION")
    return [fails(window.at, "Flink has no GROUP BY SESSION(…) in batch mode. Use streaming mode.")];
  const distinct = nodesOf<PlacedCall>([items, having], "call").find(({ isDistinct }) => isDistinct);
  return distinct === undefined
    ? []
    : [fails(distinct.at, "In batch mode, Flink takes no DISTINCT in a group window. Use a window function in FROM.")];
}
