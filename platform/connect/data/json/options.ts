// The options for converting data with a schema to and from JSON.
import type { Schema } from "../schema.ts";

export interface JsonOptions {
  /** How Decimals are written: as their bytes in base64, or as a number. Both forms can be read, whichever is set. */
  readonly decimalFormat: "BASE64" | "NUMERIC";
  /** Whether a null is replaced by its schema's default. */
  readonly isNullReplaced: boolean;
  /** Whether the rows of change data capture keep their nulls in spite of `isNullReplaced`. */
  readonly keepsCapturedNulls?: boolean;
  /**
   * Whether a map is a list of objects with `key` and `value` unless its keys are strings that cannot be null, as with
   * Confluent's JSON Schema converter. A reader with this option also takes objects and lists of pairs.
   */
  readonly hasEntryObjects?: boolean;
  /**
   * For readers: whether a value is refused if its type would change it, such as 300 as an int8. A default then stands
   * only for a field that is missing, unless `isNullReplaced` is set.
   */
  readonly isExact?: boolean;
  /** For readers: whether such a value is refused, while defaults work as without `isExact`. */
  readonly isStrict?: boolean;
  /** For writers: whether a field with this schema is left out if it is null. */
  readonly omitsNull?: (schema: Schema) => boolean;
}

export const defaultJsonOptions: JsonOptions = { decimalFormat: "BASE64", isNullReplaced: true };

/**
 * The most levels of nested types that a schema may have. No useful schema has so many. Without this limit, converting a schema that contains itself would
 * never end.
 */
export const schemaDepthMax = 1000;
