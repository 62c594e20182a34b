// AND, OR, NOT and CASE. Logic has two values: a null condition is an error of the row.
import type { Compute, TypedExpression } from "@blumfeld/sql/expressions";
import { type Place, refusal } from "../base/errors.ts";
import { booleanType, isSameType, typeText } from "../base/types.ts";
import type { Expression } from "../syntax/tree.ts";
import { expectType, operation, rowError, type Typing } from "./typed.ts";

const condition = (node: Expression, word: string, typing: Typing): TypedExpression =>
  expectType(typing.type(node), booleanType, `the condition of ${word}`, node.at);

const nullCondition = (word: string, at: Place) =>
  rowError(`the condition of ${word} is null; IFNULL can replace it with TRUE or FALSE`, at);

/** Types AND or OR. The conditions are computed from the left, until one decides the result. */
export function andOr({ args, at, kind }: Expression, typing: Typing): TypedExpression {
  const word = kind.toUpperCase();
  // One true condition decides an OR, and one false condition an AND.
  const deciding = kind === "or";
  const conditions = args.map((arg) => condition(arg, word, typing));
  return operation(word, conditions, booleanType, at, (computes) => {
    const nullError = nullCondition(word, at);
    return (row) => {
      for (let index = 0; index < computes.length; index++) {
        const value = computes[index]!(row);
        if (value === deciding) return deciding;
        if (value === null) throw nullError;
      }
      return !deciding;
    };
  });
}

export function negation({ args, at }: Expression, typing: Typing): TypedExpression {
  return operation("NOT", [condition(args[0]!, "NOT", typing)], booleanType, at, ([compute]) => {
    const nullError = nullCondition("NOT", at);
    return (row) => {
      const value = compute!(row);
      if (value === null) throw nullError;
      return !value;
    };
  });
}

/**
 * Types CASE. Its arguments are conditions and results in turns, and then the ELSE if there is one. All results must
 * have the same type, or be NULL.
 */
export function searchedCase({ args, at }: Expression, typing: Typing): TypedExpression {
  const isResult = (index: number) => index % 2 === 1 || index === args.length - 1;
  const typed = args.map((arg, index) => (isResult(index) ? typing.type(arg) : condition(arg, "WHEN", typing)));
  const results = typed.filter(({ type }, index) => isResult(index) && type.kind !== "NULL");
  const type = results[0]?.type;
  if (type === undefined) throw refusal("all results of CASE are NULL; CAST one of them to a type", at);
  const other = results.find((result) => !isSameType(result.type, type));
  if (other !== undefined) {
    const types = `${typeText(type)} and ${typeText(other.type)}`;
    throw refusal(`the results of CASE are ${types}; CAST them to one type`, args[typed.indexOf(other)]!.at);
  }
  return operation("CASE", typed, type, at, (computes): Compute => {
    const nullError = nullCondition("WHEN", at);
    return (row) => {
      let index = 0;
      for (; index + 1 < computes.length; index += 2) {
        const isChosen = computes[index]!(row);
        if (isChosen === null) throw nullError;
        if (isChosen) return computes[index + 1]!(row);
      }
      return index < computes.length ? computes[index]!(row) : null;
    };
  });
}
