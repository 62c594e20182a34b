// Makes the nodes of the syntax tree for calls of functions and operators.

import type { Place } from "../errors.ts";
import type { Reader } from "./reader.ts";
import type { CallNode, ExpressionNode, PlacedCall } from "./tree.ts";

const plain = { isDistinct: false, filter: null, withinGroup: [], over: null, ignoresNulls: false } as const;

export const call = (name: string, args: readonly ExpressionNode[], at: Place): PlacedCall => ({
  kind: "call",
  path: [name],
  isOperator: false,
  args,
  ...plain,
  at,
});

export const operator = (name: string, args: readonly ExpressionNode[], at: Place): PlacedCall => ({
  ...call(name, args, at),
  isOperator: true,
});

export const symbol = (name: string, at: Place): ExpressionNode => ({ kind: "symbol", name, at });

export const withPart = (node: PlacedCall, part: Partial<CallNode>, at: Place): PlacedCall => ({
  ...node,
  ...part,
  at,
});

export type SpecialCall = (reader: Reader) => ExpressionNode;

/** Makes a rule that reads the name and the brackets of a function, and lets `rule` read the arguments between the brackets. */
export const between =
  (rule: (reader: Reader) => ExpressionNode[], name?: string): SpecialCall =>
  (reader) => {
    const start = reader.next();
    reader.expect("(");
    const args = rule(reader);
    reader.expect(")");
    return call(name ?? start.key, args, reader.placeFrom(start));
  };
