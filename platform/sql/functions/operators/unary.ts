// The operator `-` before a single number or interval: `-price`.

import type { ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import { isApproximate, isInterval, isNumeric } from "../../types/index.ts";
import type { Whole } from "../../values/value.ts";
import { negateWhole } from "../../values/whole.ts";
import { type Call, misfit } from "../base/definition.ts";
import { strictly } from "../base/strict.ts";
import { integerFitter, intervalFitter } from "../cast/overflow.ts";

const negation: ScalarFunction = {
  name: "NEGATE",
  isDeterministic: true,
  compile(args, [type], _, { changed }) {
    if (isApproximate(type!)) return strictly((value: number) => -value, args);
    if (type!.kind === "DECIMAL") return strictly(negateWhole, args);
    const fitted = isInterval(type!) ? intervalFitter(type!, changed) : integerFitter("a result of -", type!, changed);
    return strictly((value: Whole) => fitted(negateWhole(value)), args);
  },
};

export function negatedNumber(call: Call): TypedExpression {
  const [value] = call.args;
  const { type } = value!;
  if (!isNumeric(type) && !isInterval(type)) throw misfit({ ...call, name: "-" }, ["-number", "-interval"]);
  // If the operand is a number in the script, the result is a constant too, and no function has to be called for each row.
  if (
    value!.kind === "literal" &&
    typeof value!.value === "number" &&
    type.kind !== "TINYINT" &&
    type.kind !== "SMALLINT"
  )
    return { ...value!, value: isApproximate(type) ? -value!.value : 0 - value!.value };
  return { kind: "call", fn: negation, args: call.args, type, at: call.at };
}
