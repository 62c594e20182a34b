// The steps that work on one row at a time: WHERE, HAVING, PARTITION BY, table functions and SELECT.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { Row } from "@blumfeld/sql/values";
import { refusal } from "../../base/errors.ts";
import { typeExpression } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import { type Expression, nodesOf } from "../../syntax/tree.ts";
import { checkNoMap } from "../analysis/keys.ts";
import type { PlanEnvironment } from "../base/environment.ts";
import { isSameSlot, predicateOf, projector, type Slot, scopeOf, typeCondition } from "../base/layout.ts";
import { type Build, describeStep, type Key, keyRow, type Relation, type StreamRelation } from "./relation.ts";
import type { Explosion } from "./table-functions.ts";

/** Adds the step for WHERE or HAVING, which keeps the rows for which the condition is true. */
export function filterStep<Input extends Relation>(
  input: Input,
  clause: "WHERE" | "HAVING",
  condition: Expression,
  environment: PlanEnvironment,
): Input {
  const typed = typeCondition(clause, condition, scopeOf(input.slots, environment));
  const build = (context: Build) => {
    const passes = predicateOf(typed, context.run, clause === "WHERE" ? "WhereFilter" : "Aggregate.HavingFilter");
    const test = (_: Key | null, row: Row | null) => row !== null && passes(row);
    // The branches look alike, but TypeScript needs to know whether it calls the `filter` of a stream or of a table.
    return input.type === "STREAM" ? input.build(context).filter(test) : input.build(context).filter(test);
  };
  return { ...input, description: describeStep(`[ FILTER ] ${expressionText(condition)}`, input), build };
}

/** Types the expressions of GROUP BY or PARTITION BY. */
export function typeKeys(
  keys: readonly Expression[],
  slots: readonly Slot[],
  environment: PlanEnvironment,
): TypedExpression[] {
  return typeColumns(keys, slots, environment).map((typed, index) => {
    checkNoMap(typed.type, expressionText(keys[index]!), keys[index]!.at);
    return typed;
  });
}

/** Types expressions that become columns. */
export function typeColumns(
  expressions: readonly Expression[],
  slots: readonly Slot[],
  environment: PlanEnvironment,
): TypedExpression[] {
  const scope = scopeOf(slots, environment);
  return expressions.map((expression) => {
    const typed = typeExpression(expression, scope);
    if (typed.type.kind !== "NULL") return typed;
    throw refusal("A column needs a type, and NULL has none. Write CAST(NULL AS STRING) or the like.", expression.at);
  });
}

/**
 * Plans PARTITION BY, which gives a stream new keys, or null keys if `keys` is empty. `oldKey` lists, for each column
 * of the present key, the expressions that have its value. It is needed for a record whose value is null: its new key
 * is computed from the old key alone.
 */
export function partitionByStep(
  input: StreamRelation,
  keys: readonly Expression[],
  oldKey: readonly (readonly Expression[])[],
  environment: PlanEnvironment,
): StreamRelation {
  if (input.key.window !== null)
    throw refusal("PARTITION BY cannot change the key of a windowed source. Use GROUP BY.", keys[0]?.at);
  const typed = typeKeys(keys, input.slots, environment);
  const keyIndexOf = (slot: Pick<Slot, "source" | "name">) =>
    oldKey.findIndex((aliases) => aliases.some((alias) => alias.kind === "column" && isSameSlot(alias, slot)));
  const keyIndexes = input.slots.map(keyIndexOf);
  // For a record without a value, the expressions that need a value column are null.
  const needsValue = keys.map((key) => nodesOf(key).some((node) => node.kind === "column" && keyIndexOf(node) < 0));
  const typedWithoutValue = typed.map(
    (key, index): TypedExpression => (needsValue[index] ? { kind: "literal", type: key.type, value: null } : key),
  );
  const build = (context: Build) => {
    const keyOf = projector(typed, context.run, "PartitionBy");
    const keyWithoutValueColumns = projector(typedWithoutValue, context.run, "PartitionBy");
    // This rebuilds a row from the old key, with null in all other columns, and computes the new key from that row.
    const keyFromOldKey = (key: Key | null) =>
      keyWithoutValueColumns(keyIndexes.map((index) => (key && keyRow(key)[index]) ?? null));
    return input
      .build(context)
      .selectKey((key, row) => (keys.length === 0 ? null : row === null ? keyFromOldKey(key) : keyOf(row)));
  };
  return {
    ...input,
    key: { ...input.key, fields: typed.map(({ type }, index) => ({ name: `ROWKEY_${index}`, type })) },
    description: describeStep(`[ REKEY ] ${keys.map(expressionText).join(", ") || "NULL"}`, input),
    build,
  };
}

/** Adds the step of a query's table functions, which makes any number of rows of each row. */
export function flatMapStep(input: StreamRelation, { rowsOf, slots }: Explosion): StreamRelation {
  const build = (context: Build) => {
    const explode = rowsOf(context.run);
    return input.build(context).flatMapValues((row) => (row === null ? [] : explode(row)));
  };
  return { ...input, slots, description: describeStep("[ FLAT_MAP ]", input), build };
}
