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
  if (frame.unit !== "RANGE" || scale === null) return frame;
  // A fraction of the last digit must not widen the frame, so its start is rounded up, and its end down.
  return { unit: "RANGE", from: negateWhole(flooredAt(scale, -frame.from)), to: flooredAt(scale, frame.to) };
}

/** The digits that the stored integer has below the unit of a distance. Null for types that are not stored as exact numbers. */
function scaleOf(type: SqlType): number | null {
  if (isExact(type)) return decimalShapeOf(type).scale;
  return isTimestamp(type) && "precision" in type ? Math.log10(unitsPerMs(type.precision)) : null;
}

/** `distance` × 10^`scale`, rounded down. It is computed from the distance's decimal digits. */
function flooredAt(scale: number, distance: number): Whole {
  const parts = decimalParts(String(distance));
  if (parts === null) return distance;
  const digits = whole(BigInt(parts.digits));
  const ownScale = parts.fractionLength - parts.exponent;
  const size = cutScale(digits, ownScale, scale);
  if (!parts.isNegative) return size;
  const isCut = rescale(size, scale, ownScale) !== digits;
  return negateWhole(isCut ? addWhole(size, 1) : size);
}
