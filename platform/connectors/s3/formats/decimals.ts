// Chooses the precision and the scale of a decimal in a file. Parquet and Avro demand a precision of at least 1, and a
// scale between 0 and the precision; their readers refuse the whole file otherwise. Databases know no such rule.
import { Decimal, type Schema } from "@blumfeld/connect";
import { UnfitValue } from "./format.ts";

export interface StoredDecimal {
  readonly precision: number;
  readonly scale: number;
  /** Returns a value's digits at the stored scale. Throws an UnfitValue if the column cannot hold it exactly. */
  unscaled(value: unknown): bigint;
}

/** The scale of a column whose own scale is more than the format holds. It leaves 20 digits before the point. */
const fallbackScale = 18;

/** `digitsDefault`: the precision if the schema has none. `digitsMax`: the highest that the format's readers accept. */
export function storedDecimal({ parameters }: Schema, digitsDefault: number, digitsMax: number): StoredDecimal {
  const ownScale = Number(parameters?.scale ?? 0);
  const ownPrecision = Number(parameters?.["connect.decimal.precision"]);
  const scale = ownScale > digitsMax ? fallbackScale : Math.max(0, ownScale);
  const unbounded = scale >= digitsDefault ? scale + digitsDefault : digitsDefault;
  const wanted = ownPrecision >= 1 ? ownPrecision + Math.max(0, -ownScale) : unbounded;
  const precision = Math.min(digitsMax, Math.max(wanted, scale));
  const bound = 10n ** BigInt(precision);
  const unfit = (what: string): UnfitValue =>
    new UnfitValue(
      `has a Decimal of more than ${what}, the most that its column holds; give the source's column a precision and a scale, or cast the field to a string`,
    );
  return {
    precision,
    scale,
    unscaled(value) {
      if (!(value instanceof Decimal)) throw new UnfitValue(`has a ${typeof value} where its schema has a Decimal`);
      let digits = value.unscaled;
      if (value.scale !== scale) {
        const factor = 10n ** BigInt(Math.abs(scale - value.scale));
        if (value.scale > scale && digits % factor !== 0n) throw unfit(`${scale} digits after the point`);
        digits = value.scale > scale ? digits / factor : digits * factor;
      }
      if (digits >= bound || digits <= -bound)
        throw unfit(`${precision} digits, of which ${scale} are after the point`);
      return digits;
    },
  };
}
