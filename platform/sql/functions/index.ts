// Finds the built-in scalar functions and operators by their names.
import { type Place, SqlError } from "../errors.ts";
import { aggregateFunction } from "./aggregates/index.ts";
import type { FunctionDefinition } from "./base/definition.ts";
import { arrayFunctions } from "./collections/arrays.ts";
import { collectionMakers } from "./collections/make.ts";
import { mapFunctions } from "./collections/maps.ts";
import { jsonMakersAndQuotes } from "./json/make.ts";
import { jsonQueries } from "./json/queries.ts";
import { mathFunctions } from "./math/functions.ts";
import { randomFunctions } from "./math/random.ts";
import { operators } from "./operators/index.ts";
import { bitmapFunctions } from "./other/bitmaps.ts";
import { otherFunctions } from "./other/functions.ts";
import { encodingFunctions } from "./text/encodings.ts";
import { textFunctions } from "./text/functions.ts";
import { patternFunctions } from "./text/pattern-functions.ts";
import { trimFunction } from "./text/trim.ts";
import { nowFunctions } from "./time/now.ts";
import { partFunctions } from "./time/parts.ts";
import { timeTextFunctions } from "./time/texts.ts";

export const functions: readonly FunctionDefinition[] = [
  ...operators,
  ...mathFunctions,
  ...randomFunctions,
  ...textFunctions,
  trimFunction,
  ...patternFunctions,
  ...encodingFunctions,
  ...partFunctions,
  ...timeTextFunctions,
  ...nowFunctions,
  ...collectionMakers,
  ...arrayFunctions,
  ...mapFunctions,
  ...jsonQueries,
  ...jsonMakersAndQuotes,
  ...bitmapFunctions,
  ...otherFunctions,
];

const byName = new Map(functions.flatMap((definition) => definition.names.map((name) => [name, definition] as const)));

/** The built-in function with this name, which must be in upper case. Null: there is none. */
export const builtInFunction = (name: string): FunctionDefinition | null => byName.get(name) ?? null;

/** The error for a call of a function that does not exist. Its message suggests functions with a similar name. */
export function unknownFunction(name: string, at: Place): SqlError {
  const upper = name.toUpperCase();
  if (aggregateFunction(upper) !== null)
    return new SqlError("validate", `${upper} is an aggregate function, which cannot stand here`, at);
  const near = [...byName.keys()].filter((each) => /^[A-Z]/.test(each) && isNear(each, upper)).slice(0, 3);
  const hint =
    near.length === 0 ? "docs/reference/sql-functions.md lists the functions" : `did you mean ${near.join(" or ")}?`;
  return new SqlError("validate", `there is no function ${name}; ${hint}`, at);
}

/** Whether two names differ by one letter at most: one that is added, missing or different. */
function isNear(left: string, right: string): boolean {
  if (Math.abs(left.length - right.length) > 1 || left.length < 4) return false;
  let start = 0;
  while (start < left.length && left[start] === right[start]) start++;
  let end = 0;
  while (end < Math.min(left.length, right.length) - start && left.at(-1 - end) === right.at(-1 - end)) end++;
  return Math.max(left.length, right.length) - start - end <= 1;
}
