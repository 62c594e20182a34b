// TO_CHANGELOG turns the changes of a table into rows, in which a text names the kind of change. FROM_CHANGELOG turns such rows back into changes.
import { SqlError } from "../../errors.ts";
import type { ExpressionNode, PlacedCall } from "../../syntax/tree.ts";
import { stringType } from "../../types/index.ts";
import type { MapValue } from "../../values/value.ts";
import { plainColumn } from "../base/column.ts";
import type { LogicalNode } from "../logical/node.ts";
import { describedColumn, namedArguments, tableArgument } from "./arguments.ts";
import { constantOf } from "./constants.ts";
import type { Environment } from "./environment.ts";

const operations = ["DELETE", "INSERT", "UPDATE_AFTER", "UPDATE_BEFORE"];

export function resolveChangelogFunction(name: string, call: PlacedCall, environment: Environment): LogicalNode {
  const args = namedArguments(call, ["INPUT", "OP", "OP_MAPPING", "ON_TIME", "UID"]);
  const input = args.get("INPUT");
  if (input === undefined) throw new SqlError("validate", `${name} takes a table: input => TABLE t`, call.at);
  const { node } = tableArgument(input, environment);
  const mapping = args.get("OP_MAPPING");
  const operation = args.get("OP");
  if (name === "TO_CHANGELOG") {
    const named = operation?.kind === "descriptor" ? operation.columns[0]!.join(".") : "op";
    return {
      kind: "toChangelog",
      input: node,
      names: namesOf(mapping, environment, false),
      operation: 0,
      taken: [...node.columns.keys()],
      columns: [plainColumn(named, stringType), ...node.columns],
    };
  }
  const place =
    operation === undefined
      ? node.columns.findIndex((column) => column.name === "op")
      : describedColumn(operation, node);
  if (place < 0)
    throw new SqlError("validate", "the table has no column op: name the column with op => DESCRIPTOR(…)", call.at);
  const taken = [...node.columns.keys()].filter((index) => index !== place);
  return {
    kind: "fromChangelog",
    input: node,
    names: namesOf(mapping, environment, true),
    operation: place,
    taken,
    columns: taken.map((index) => node.columns[index]!),
  };
}

/**
 * Reads the argument `op_mapping`. It maps operations to texts or, with `isReverse`, texts to operations. One key can list several, separated by commas:
 * `'INSERT, UPDATE_AFTER'` stands for two operations, and with `isReverse` `'c, r'` stands for two texts.
 */
function namesOf(
  mapping: ExpressionNode | undefined,
  { context }: Environment,
  isReverse: boolean,
): ReadonlyMap<string, string> {
  if (mapping === undefined) return new Map(operations.map((operation) => [operation, operation]));
  const { keys, values } = constantOf(mapping, context).value as MapValue;
  const names = new Map<string, string>();
  for (const [index, key] of keys.entries()) {
    const value = String(values[index]);
    for (const part of String(key).split(",")) {
      const name = part.trim();
      const operation = isReverse ? value : name;
      if (!operations.includes(operation))
        throw new SqlError("validate", `op_mapping: '${operation}' is not one of ${operations.join(", ")}`, mapping.at);
      names.set(name, value);
    }
  }
  return names;
}
