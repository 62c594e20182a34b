// Turns literals of a SQL script into typed constants: numbers such as `1.50`, `DATE '2020-02-29'`, `INTERVAL '1' DAY`.

import { dayMs, hourMs, isDate, minuteMs } from "@blumfeld/core/java";
import { type Place, SqlError } from "../errors.ts";
import type { ExpressionNode } from "../syntax/tree.ts";
import { monthIntervalType, notNull, type SqlType, timeIntervalType } from "../types/index.ts";
import { timestampOf } from "../values/calendar.ts";
import { parseDate, parseTimestamp } from "../values/date-time-text.ts";
import type { Value } from "../values/value.ts";
import { int64Max, int64Min, whole } from "../values/whole.ts";
import type { TypedExpression } from "./typed.ts";

const literal = (value: Value, type: SqlType): TypedExpression => ({ kind: "literal", value, type: notNull(type) });

const decimalDigitsMax = 38;

/** Makes the constant for a number: `1` is an INT or BIGINT, `1.50` a DECIMAL, `1e3` a DOUBLE. */
export function numberLiteral(text: string, at: Place): TypedExpression {
  if (/e/i.test(text)) {
    if (Number.isFinite(Number(text))) return literal(Number(text), { kind: "DOUBLE", nullable: false });
    throw new SqlError("validate", `${text} is larger than a DOUBLE`, at);
  }
  const [before = "", after] = text.split(".");
  if (after === undefined) {
    const value = BigInt(before);
    if (value > int64Max || value < int64Min)
      throw new SqlError("validate", `${text} is larger than a BIGINT; write ${text}.0 for a DECIMAL`, at);
    return literal(whole(value), { kind: BigInt.asIntN(32, value) === value ? "INT" : "BIGINT", nullable: false });
  }
  const digits = BigInt(before + after);
  const precision = Math.max(String(digits).replace("-", "").length, after.length + 1);
  if (precision > decimalDigitsMax)
    throw new SqlError("validate", `${text} has more than ${decimalDigitsMax} digits`, at);
  return literal(whole(digits), { kind: "DECIMAL", precision, scale: after.length, nullable: false });
}

const timestampForm = /^(\d{4})-(\d{1,2})-(\d{1,2}) [^.]*(?:\.(\d*))?$/;

export function dateTimeLiteral(node: ExpressionNode & { readonly kind: "dateTime" }): TypedExpression {
  const { at, text, type } = node;
  const wrong = (form: string): SqlError =>
    new SqlError("validate", `'${text}' is not a valid ${type}; write it like ${type} '${form}'`, at);
  if (type === "DATE") {
    const [year = 0, month = 0, day = 0] = text.split("-").map(Number);
    if (!/^\d{4}-\d{1,2}-\d{1,2}$/.test(text) || !isDate(year, month, day)) throw wrong("2020-02-29");
    return literal(parseDate(text), { kind: "DATE", nullable: false });
  }
  if (type === "TIME") {
    const found = /^(\d{1,2}):(\d{1,2}):(\d{1,2})(?:\.(\d+))?$/.exec(text);
    const [hour = 0, minute = 0, second = 0] = (found ?? []).slice(1, 4).map(Number);
    if (found === null || hour > 23 || minute > 59 || second > 59) throw wrong("13:14:15");
    const ms = hour * hourMs + minute * minuteMs + second * 1000 + Number((found[4] ?? "").slice(0, 3).padEnd(3, "0"));
    return literal(ms, { kind: "TIME", precision: Math.min(found[4]?.length ?? 0, 3), nullable: false });
  }
  const [, year, month, day, fraction = ""] = timestampForm.exec(text) ?? [];
  const found = parseTimestamp(text.replace(/(\.\d{9})\d+$/, "$1"));
  if (found === null || !isDate(Number(year), Number(month), Number(day))) throw wrong("2020-02-29 13:14:15");
  const precision = Math.min(fraction.length, 9);
  return literal(timestampOf(found.ms, found.nanos, precision), { kind: type, precision, nullable: false });
}

interface Field {
  /** How long a unit of intervals is: in months for YEAR, QUARTER and MONTH, in milliseconds for the others. */
  readonly size: number;
  /**
   * The lowest value that is too large for this unit if the interval also has a larger unit. In `INTERVAL '1:60' HOUR TO MINUTE`, 60 minutes are refused,
   * because they would be another hour.
   */
  readonly limit: number;
}

const fields: Readonly<Record<string, Field>> = {
  YEAR: { size: 12, limit: Number.POSITIVE_INFINITY },
  QUARTER: { size: 3, limit: 4 },
  MONTH: { size: 1, limit: 12 },
  WEEK: { size: 7 * dayMs, limit: 53 },
  DAY: { size: dayMs, limit: Number.POSITIVE_INFINITY },
  HOUR: { size: hourMs, limit: 24 },
  MINUTE: { size: minuteMs, limit: 60 },
  SECOND: { size: 1000, limit: 60 },
};

const order = ["YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND"];
const separators: Readonly<Record<string, string>> = { MONTH: "-", HOUR: " ", MINUTE: ":", SECOND: ":" };
const monthUnits = /^(YEAR|QUARTER|MONTH)/;

export function intervalLiteral(node: ExpressionNode & { readonly kind: "interval" }): TypedExpression {
  const { at, fraction, precision, sign, text, unit } = node;
  const [first = "", last = first] = unit
    .replace(/(YEAR|QUARTER|MONTH|WEEK|DAY|HOUR|MINUTE|SECOND)S/g, "$1")
    .split(" TO ");
  const names = first === last ? [first] : order.slice(order.indexOf(first), order.indexOf(last) + 1);
  const digits = names.map((name, index) => (index === 0 ? "(\\d+)" : `${separators[name]}(\\d+)`)).join("");
  const found = new RegExp(`^([+-]?)${digits}${last === "SECOND" ? "(?:\\.(\\d+))?" : ""}$`).exec(text.trim());
  if (found === null || names.length === 0)
    throw new SqlError("validate", `'${text}' is not a valid interval of ${unit}`, at);
  const values = found.slice(2, 2 + names.length).map(Number);
  if (found[2]!.replace(/^0+(?=\d)/, "").length > (precision ?? 2))
    throw new SqlError(
      "validate",
      `${found[2]} has more than ${precision ?? 2} digits; write ${first}(${found[2]!.length}) for more`,
      at,
    );
  let size = 0;
  for (const [index, name] of names.entries()) {
    const { limit, size: unitSize } = fields[name]!;
    if (index > 0 && values[index]! >= limit)
      throw new SqlError("validate", `'${text}' has a ${name} of ${values[index]}; the largest is ${limit - 1}`, at);
    size += values[index]! * unitSize;
  }
  const part = found[2 + names.length] ?? "";
  if (part.length > (fraction ?? 6))
    throw new SqlError("validate", `'${text}' has more than ${fraction ?? 6} digits after the second`, at);
  size += Number(part.slice(0, 3).padEnd(3, "0"));
  const signed = (found[1] === "-" ? -size : size) * sign + 0;
  return literal(signed, monthUnits.test(first) ? monthIntervalType : timeIntervalType);
}
