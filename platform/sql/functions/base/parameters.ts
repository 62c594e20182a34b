// The parameters that the declarations of built-in functions use.
import {
  bigintType,
  booleanType,
  bytesType,
  doubleType,
  intType,
  isBinary,
  isCharacter,
  isInteger,
  isNumeric,
  isTimestamp,
  type SqlType,
  stringType,
} from "../../types/index.ts";
import type { Parameter, Signature } from "./definition.ts";

const kind =
  (name: SqlType["kind"]) =>
  (type: SqlType): boolean =>
    type.kind === name;

/** The following parameters only take arguments that have one of the accepted types already. Like Flink, they refuse a bare NULL. */
export const text: Parameter = { text: "a string", accepts: isCharacter };
export const bytes: Parameter = { text: "bytes", accepts: isBinary };
export const textOrBytes: Parameter = {
  text: "a string or bytes",
  accepts: (type) => isCharacter(type) || isBinary(type),
};
export const number: Parameter = { text: "a number", accepts: isNumeric };
export const integer: Parameter = { text: "an integer", accepts: isInteger };
export const date: Parameter = { text: "a DATE", accepts: kind("DATE") };
export const timestamp: Parameter = { text: "a TIMESTAMP", accepts: isTimestamp };
export const any: Parameter = { text: "a value", accepts: (type) => type.kind !== "NULL" };

/** Parameters whose names end in `OrNull` also take a NULL without a type. `intOrNull` and `bigintOrNull` take smaller integer types too, and convert them. */
export const textOrNull: Parameter = { ...text, target: stringType };
export const bytesOrNull: Parameter = { ...bytes, target: bytesType };
export const booleanOrNull: Parameter = { text: "a condition", accepts: kind("BOOLEAN"), target: booleanType };
export const intOrNull: Parameter = { text: "an INT", accepts: kind("INT"), target: intType };
export const bigintOrNull: Parameter = { text: "a BIGINT", accepts: kind("BIGINT"), target: bigintType };
export const integerOrNull: Parameter = { ...integer, target: intType };
export const numberOrNull: Parameter = { ...number, target: doubleType };
export const arrayOnly: Parameter = { text: "an ARRAY", accepts: kind("ARRAY") };
export const mapOnly: Parameter = { text: "a MAP", accepts: kind("MAP") };
export const bitmap: Parameter = {
  text: "a BITMAP",
  accepts: kind("BITMAP"),
  target: { kind: "BITMAP", nullable: true },
};
export const anyOrNull: Parameter = { text: "a value", accepts: () => true };

/** A signature with these parameters. The last `optional` ones may be left out. */
export const takes = (parameters: readonly Parameter[], optional = 0): Signature => ({ parameters, optional });

/** A signature whose last parameter takes any number of arguments. */
export const varying = (...parameters: readonly Parameter[]): Signature => ({ parameters, isVarying: true });
