// Measures a RANGE over exact numbers or timestamps in their last digit, because 1.1 − 1 is more than 0.1 in floating
// point.
import { decimalParts } from "@blumfeld/core/java";
import type { Frame } from "../../operators/index.ts";
import { decimalShapeOf, isExact, isTimestamp, type SqlType } from "../../types/index.ts";
import { unitsPerMs } from "../../values/calendar.ts";
import { cutScale, rescale } from "../../values/decimal.ts";
import type { Whole } from "../../values/value.ts";
import { addWhole, negateWhole, whole } from "../../values/whole.ts";
import type { OverFrame } from "../logical/node.ts";

export function unscaledFrameOf(frame: OverFrame, orderType: SqlType | undefined): Frame {
  const scale = orderType === undefined ? null : scaleOf(orderType);
  const { exact, unit } = frame;
  if (unit !== "RANGE" || scale === null || exact === undefined) return frame;
  // A fraction of the last digit must not widen the frame, so its start is rounded up, and its end down.
  return { unit, from: unscaled(exact.from, scale, "up"), to: unscaled(exact.to, scale, "down") };
}

/** The digits that the stored integer has below the unit of a distance. Null for types that are not stored as exact numbers. */
function scaleOf(type: SqlType): number | null {
  if (isExact(type)) return decimalShapeOf(type).scale;
  return isTimestamp(type) && "precision" in type ? Math.log10(unitsPerMs(type.precision)) : null;
}

/** `distance` × 10^`scale`, rounded to an integer. */
function unscaled(distance: string, scale: number, rounding: "up" | "down"): Whole {
  const number = Number(distance);
  // An extreme exponent would make the exact digits too many to compute.
  if (!Number.isFinite(number) || number === 0) return number;
  const parts = decimalParts(distance)!;
  const digits = whole(BigInt(parts.digits));
  const ownScale = parts.fractionLength - parts.exponent;
  const cut = cutScale(digits, ownScale, scale);
  const isAwayFromZero = rounding === (parts.isNegative ? "down" : "up");
  const size = isAwayFromZero && rescale(cut, scale, ownScale) !== digits ? addWhole(cut, 1) : cut;
  return parts.isNegative ? negateWhole(size) : size;
}
