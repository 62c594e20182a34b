// The rules for the key of a result.
import { type Place, refusal } from "../../base/errors.ts";
import { type SqlType, typesIn, typeText } from "../../base/types.ts";
import { repeatedIn } from "../../catalog/types.ts";
import { expressionText } from "../../syntax/text.ts";
import type { Expression } from "../../syntax/tree.ts";

export function checkNoMap(type: SqlType, name: string, at: Place | null): void {
  if (typesIn(type).some(({ kind }) => kind === "MAP")) {
    const reason = "equal maps can have different bytes. Use a STRUCT, or an ARRAY such as ENTRIES(m, TRUE)";
    throw refusal(`The key ${name} has the type ${typeText(type)}. A key cannot contain a MAP, because ${reason}.`, at);
  }
}

export function checkDistinct(clause: string, keys: readonly Expression[]): void {
  const twice = repeatedIn(keys.map(expressionText));
  if (twice !== undefined) throw refusal(`${clause} has ${twice} twice. Remove one of them.`, keys.at(-1)!.at);
}
