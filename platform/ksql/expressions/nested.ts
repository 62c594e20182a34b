// Arrays, maps and structs: their constructors, and the access to their members.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import { strictly } from "@blumfeld/sql/kernels";
import type { MapValue, Row } from "@blumfeld/sql/values";
import { refusal } from "../base/errors.ts";
import { arrayType, intType, mapType, structType, typeText } from "../base/types.ts";
import { sameOf } from "../functions/values/order.ts";
import type { Expression, ExpressionOf } from "../syntax/tree.ts";
import { commonType, unifyMembers } from "./coercion.ts";
import { construct } from "./constructors.ts";
import { expectType, implicitCast, operation, type Typing } from "./typed.ts";

/** Types the members of a constructor, and gives them one type. `what` names them in the refusal if all are NULL. */
function typedMembers(nodes: readonly Expression[], what: string, { at }: Expression, typing: Typing) {
  const found = unifyMembers(nodes.map(typing.type), nodes, typing.scope);
  if (found.type.kind !== "NULL") return found;
  throw refusal(`${what} have no type, because there is none or all are NULL; write CAST(NULL AS type)`, at);
}

export function arrayConstructor(node: Expression, typing: Typing): TypedExpression {
  const { members, type } = typedMembers(node.args, "the elements of ARRAY", node, typing);
  return construct(arrayType(type), members, node.at, typing.scope);
}

/** Types `MAP(k := v, …)`. The node's arguments are the keys and the values in turns. */
export function mapConstructor(node: Expression, typing: Typing): TypedExpression {
  const half = (parity: number) => node.args.filter((_, index) => index % 2 === parity);
  const keys = typedMembers(half(0), "the keys of MAP", node, typing);
  const values = typedMembers(half(1), "the values of MAP", node, typing);
  const members = keys.members.flatMap((key, index) => [key, values.members[index]!]);
  return construct(mapType(keys.type, values.type), members, node.at, typing.scope);
}

export function structConstructor({ args, at, names }: ExpressionOf<"struct">, typing: Typing): TypedExpression {
  const members = args.map(typing.type);
  const fields = names.map((name, index) => {
    const { type } = members[index]!;
    if (names.indexOf(name) < index) throw refusal(`STRUCT has the field ${name} twice; rename one`, args[index]!.at);
    if (type.kind === "NULL") throw refusal(`the field ${name} has no type; write CAST(NULL AS type)`, args[index]!.at);
    return { name, type };
  });
  return construct(structType(fields), members, at, typing.scope);
}

/** Types `struct->name`, which is null if the struct is. */
export function field({ args, at, name }: ExpressionOf<"field">, typing: Typing): TypedExpression {
  const struct = typing.type(args[0]!);
  const { type } = struct;
  if (type.kind !== "ROW") throw refusal(`->${name} needs a STRUCT, not ${typeText(type)}`, at);
  const index = type.fields.findIndex((each) => each.name === name);
  if (index < 0) throw refusal(`there is no field ${name} in ${typeText(type)}`, at);
  return operation("->", [struct], type.fields[index]!.type, at, ([compute]) => (row) => {
    const value = compute!(row) as Row | null;
    return value === null ? null : value[index]!;
  });
}

/** Returns an array's element: 1 is the first, and -1 the last. Null for an index that is out of range. */
const elementAt = (elements: Row, index: number) =>
  index === 0 ? null : (elements.at(index > 0 ? index - 1 : index) ?? null);

/** Types `array[index]` or `map[key]`. */
export function subscript({ args, at }: Expression, typing: Typing): TypedExpression {
  const [base, index] = args.map(typing.type) as [TypedExpression, TypedExpression];
  const { type } = base;
  if (type.kind === "ARRAY") {
    expectType(index, intType, "the index of an ARRAY", args[1]!.at);
    // `strictly` makes the result null if the array or the index is null.
    return operation("[]", [base, index], type.element, at, (computes) => strictly(elementAt, computes));
  }
  if (type.kind !== "MAP") throw refusal(`[…] needs an ARRAY or a MAP, not ${typeText(type)}`, at);
  const keyType = commonType(type.key, index.type);
  if (keyType === null) throw refusal(`a key of ${typeText(type)} cannot be ${typeText(index.type)}; use CAST`, at);
  const isSame = sameOf(keyType);
  const typed = [implicitCast(base, mapType(keyType, type.value), at), implicitCast(index, keyType, at)];
  return operation("[]", typed, type.value, at, ([computeMap, computeKey]) => (row) => {
    const map = computeMap!(row) as MapValue | null;
    if (map === null) return null;
    const key = computeKey!(row);
    for (let place = 0; place < map.keys.length; place++) if (isSame(map.keys[place]!, key)) return map.values[place]!;
    return null;
  });
}
