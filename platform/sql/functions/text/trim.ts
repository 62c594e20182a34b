// TRIM, whose side is a keyword: `TRIM(LEADING '0' FROM t)`.
import type { ScalarFunction } from "../../expressions/typed.ts";
import { isCharacter, lengthOf, varcharType, withNullable } from "../../types/index.ts";
import { type FunctionDefinition, misfit } from "../base/definition.ts";
import { strictly } from "../base/strict.ts";

/** Removes the characters in `set` from the start of a text, from its end, or from both, up to the first character that is not in `set`. */
export function trimmed(value: string, set: string, atStart: boolean, atEnd: boolean): string {
  const characters = Array.from(value);
  const removed = new Set(Array.from(set));
  let from = 0;
  let to = characters.length;
  if (atStart) while (from < to && removed.has(characters[from]!)) from++;
  if (atEnd) while (to > from && removed.has(characters[to - 1]!)) to--;
  return characters.slice(from, to).join("");
}

const trim = (side: string): ScalarFunction => ({
  name: "TRIM",
  isDeterministic: true,
  compile: (args) =>
    strictly((set: string, value: string) => trimmed(value, set, side !== "TRAILING", side !== "LEADING"), args),
});

const forms = ["TRIM([[{BOTH | LEADING | TRAILING}] characters FROM] string)"];

export const trimFunction: FunctionDefinition = {
  names: ["TRIM"],
  group: "text",
  forms,
  about: "Removes spaces, or the given characters, from one or both ends.",
  call(call) {
    const { args, at, words } = call;
    if (args.length !== 2 || !args.every((arg) => isCharacter(arg.type))) throw misfit(call, forms);
    const nullable = args.some((arg) => arg.type.nullable);
    const type = withNullable(varcharType(lengthOf(args[1]!.type)), nullable);
    return { kind: "call", fn: trim(words[0] ?? "BOTH"), args, type, at };
  },
};
