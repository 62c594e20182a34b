// Fits a computed number into its type. As in Flink, an integer that is too large wraps around, and a DECIMAL becomes
// null. Unlike Flink, the job counts these values, so that its user gets a warning.
import type { CountChanged } from "../../expressions/typed.ts";
import { decimalShapeOf, orNull, type SqlType, typeText } from "../../types/index.ts";
import { fitsDecimal } from "../../values/decimal.ts";
import type { Whole } from "../../values/value.ts";
import { wrapInteger } from "./numbers.ts";

/** @param subject Names the number in the warning, such as `a sum`. */
export function integerFitter(subject: string, { kind }: SqlType, changed?: CountChanged): (value: Whole) => Whole {
  const wider = kind === "BIGINT" ? "DECIMAL(38, 0)" : "BIGINT";
  const reason = `${subject} has overflowed ${kind} and wrapped around; CAST its values to ${wider}`;
  return (value) => {
    const result = wrapInteger(value, kind);
    if (result !== value) changed?.(reason, `${value}`);
    return result;
  };
}

export function intervalFitter({ kind }: SqlType, changed?: CountChanged): (length: Whole) => Whole {
  return (length) => {
    const result = wrapInteger(length, kind === "INTERVAL_MONTH" ? "INT" : "BIGINT");
    if (result !== length) changed?.("an interval has overflowed and wrapped around", `${length}`);
    return result;
  };
}

export function decimalFitter(subject: string, type: SqlType, changed?: CountChanged): (value: Whole) => Whole | null {
  const { precision } = decimalShapeOf(type);
  const problem = `${subject} does not fit ${typeText(orNull(type))}, and became NULL`;
  const reason = `${problem}; CAST its values to a DECIMAL with a smaller scale, or to DOUBLE`;
  return (value) => {
    if (fitsDecimal(value, precision)) return value;
    changed?.(reason, "");
    return null;
  };
}
