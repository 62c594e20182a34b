// Finds the parts of a filter that compare a table's columns with constants, for the table's connector.
import { joinedFilters, type ScanComparison, type ScanFilter } from "../../connectors/scan-filter.ts";
import { foldConstants, type RunContext, type TypedExpression } from "../../expressions/index.ts";
import { isCharacter, type SqlType } from "../../types/index.ts";
import { isCallOf } from "../base/expression.ts";

/** For each comparison: the one that means the same if its sides are swapped. */
const swapped = { "=": "=", "<>": "<>", "<": ">", "<=": ">=", ">": "<", ">=": "<=", IN: null } as const;
const wholeDigits: Partial<Record<SqlType["kind"], number>> = { TINYINT: 3, SMALLINT: 5, INT: 10, BIGINT: 19 };

/** Whether a conversion keeps every value. */
function isExact(from: SqlType, to: SqlType): boolean {
  if (isCharacter(from)) return to.kind === "VARCHAR" && "length" in from && from.length <= to.length;
  if (from.kind === "TIMESTAMP" || from.kind === "TIMESTAMP_LTZ")
    return to.kind === from.kind && from.precision <= to.precision;
  const [digits, scale] =
    from.kind === "DECIMAL" ? [from.precision - from.scale, from.scale] : [wholeDigits[from.kind], 0];
  if (digits === undefined) return false;
  if (to.kind === "DECIMAL") return digits <= to.precision - to.scale && scale <= to.scale;
  return from.kind !== "DECIMAL" && digits <= (wholeDigits[to.kind] ?? 0);
}

function columnOf(expression: TypedExpression, reads: readonly number[]): number | null {
  if (expression.kind === "column") return reads[expression.index]!;
  const isWidened = isCallOf(expression, "CAST") && isExact(expression.args[0]!.type, expression.type);
  return isWidened ? columnOf(expression.args[0]!, reads) : null;
}

function comparisonOf(
  kind: ScanComparison["kind"] | null,
  [first, ...constants]: readonly TypedExpression[],
  reads: readonly number[],
): ScanComparison | null {
  const column = columnOf(first!, reads);
  const values = constants.map((each) => (each.kind === "literal" ? each.value : null));
  if (kind === null || column === null || values.includes(null)) return null;
  return { kind, column, values, type: constants[0]!.type };
}

function filterOf(condition: TypedExpression, reads: readonly number[]): ScanFilter | null {
  if (condition.kind === "column")
    return { kind: "=", column: reads[condition.index]!, values: [true], type: condition.type };
  if (condition.kind !== "call") return null;
  const { args } = condition;
  const { name } = condition.fn;
  if (name === "AND" || name === "OR")
    return joinedFilters(
      name,
      args.map((arg) => filterOf(arg, reads)),
    );
  if (name === "IS NULL" || name === "IS NOT NULL") {
    const column = columnOf(args[0]!, reads);
    return column === null ? null : { kind: name, column };
  }
  if (!Object.hasOwn(swapped, name)) return null;
  const kind = name as keyof typeof swapped;
  return comparisonOf(kind, args, reads) ?? comparisonOf(swapped[kind], args.toReversed(), reads);
}

/** `reads`: the table's column for each column of the rows that the conditions are about. */
export function scanFilterOf(
  conditions: readonly TypedExpression[],
  reads: readonly number[],
  context: RunContext,
): ScanFilter | null {
  return joinedFilters(
    "AND",
    conditions.map((condition) => filterOf(foldConstants(condition, context), reads)),
  );
}
