// Turns SELECT into a list of expressions with names: it expands the stars, and names what has no alias.
import { isSystemColumn, isWindowBound, recordColumns } from "../../base/columns.ts";
import { type Place, refusal } from "../../base/errors.ts";
import { typeText } from "../../base/types.ts";
import { repeatedIn } from "../../catalog/types.ts";
import { typeExpression } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import type { Expression, SelectItem } from "../../syntax/tree.ts";
import type { PlanEnvironment } from "../base/environment.ts";
import { columnNode, isSameSlot, type Slot, scopeOf } from "../base/layout.ts";
import { keySlots, NameGenerator, type NameResolver, type QuerySource } from "./names.ts";

export interface Selected {
  readonly name: string;
  readonly expression: Expression;
}

export interface SelectContext {
  readonly names: NameResolver;
  /** Null if the query has no PARTITION BY. Empty for PARTITION BY NULL. */
  readonly partitionBy: readonly Expression[] | null;
  readonly isPersistent: boolean;
  readonly environment: PlanEnvironment;
}

/** Returns the columns of a query's result, in their order, with `*` and `struct->*` expanded. Refuses a name twice. */
export function selectedOf(items: readonly SelectItem[], context: SelectContext): Selected[] {
  const generator = new NameGenerator(context.names.sources);
  // Names such as KSQL_COL_0 are numbered in the order in which they are asked for. The written expressions get theirs
  // first, before the expressions of PARTITION BY that a star adds.
  const written = items.map((item) =>
    item.kind === "expression" ? [selectExpression(item, context, generator)] : null,
  );
  const selected = items.flatMap((item, index) => {
    if (item.kind === "all") return expandStar(item.source, item.at, context, generator);
    return item.kind === "fields" ? expandStructFields(item.struct, context) : written[index]!;
  });
  const twice = repeatedIn(selected.map(({ name }) => name));
  if (twice !== undefined)
    throw refusal(`The result has two columns named ${twice}. Rename one of them with AS.`, items.at(-1)!.at);
  return selected;
}

/** Resolves and names one expression of SELECT. A column that several sources have is named like `ORDERS_ID`. */
function selectExpression(
  item: SelectItem & { kind: "expression" },
  context: SelectContext,
  generator: NameGenerator,
): Selected {
  const { isPersistent, names } = context;
  const expression = names.qualified(item.expression, "SELECT");
  const column = expression.kind === "column" ? expression : null;
  const defaultName = (): string => {
    if (column === null) return generator.for(expression);
    return column.source !== null && names.isShared(column.name) ? prefixed(column) : column.name;
  };
  const name = item.alias ?? defaultName();
  // A push or pull query may select ROWTIME and the like under their own names. No other column may have such a name,
  // and no column of a persistent query may, because its sink gets system columns of its own.
  if (isSystemColumn(name) && (isPersistent || column?.name !== name))
    throw refusal(`${name} is the name of a system column. Give the column another name with AS.`, item.at);
  return { name, expression };
}

const prefixed = ({ name, source }: Pick<Slot, "source" | "name">): string => `${source}_${name}`;

const isRecordColumn = ({ name }: Slot): boolean => recordColumns.some((column) => column.name === name);

/** A source's columns in the order of a star: the key, the window, and the others. */
function starSlots(source: QuerySource): Slot[] {
  const first = [...keySlots(source), ...source.slots.filter(({ name }) => isWindowBound(name))];
  return [
    ...first,
    ...source.slots.filter((slot) => !isRecordColumn(slot) && !first.some((each) => isSameSlot(each, slot))),
  ];
}

/**
 * Expands `*`, or `alias.*`. In a join, the names begin with the alias of their source. With PARTITION BY, the new key
 * comes first. A "slot" is a column of a source. `synthetic` has the key columns that a join makes up, such as ROWKEY
 * after a FULL JOIN, and the record columns are ROWTIME, ROWPARTITION and ROWOFFSET.
 */
function expandStar(alias: string | null, at: Place, context: SelectContext, generator: NameGenerator): Selected[] {
  const { isPersistent, names, partitionBy } = context;
  const isJoin = names.sources.length > 1;
  const sources = alias === null ? names.sources : [names.aliased(alias, at)];
  const synthetic = alias === null ? names.synthetic : [];
  const nameOf = (slot: Pick<Slot, "source" | "name">) => (isJoin && slot.source !== null ? prefixed(slot) : slot.name);
  const toResultColumns = (slots: readonly Slot[]) =>
    slots
      .map((slot) => ({ name: nameOf(slot), expression: columnNode(slot, at) }))
      // A persistent query writes the window as a part of the record's key, and not as columns.
      .filter(({ name }) => !(isPersistent && isWindowBound(name)));
  if (partitionBy === null || (isJoin && alias !== null))
    return toResultColumns([...synthetic, ...sources.flatMap(starSlots)]);
  const keys = partitionBy.map((key) => ({
    name: key.kind === "column" ? nameOf(key) : generator.for(key),
    expression: key,
  }));
  const otherSlots = [...sources.flatMap(({ slots }) => slots), ...synthetic].filter(
    (slot) => isJoin || !isRecordColumn(slot),
  );
  return [...keys, ...toResultColumns(otherSlots).filter(({ name }) => !keys.some((key) => key.name === name))];
}

/** Expands `struct->*` into a column for each field of the struct. */
function expandStructFields(written: Expression, { environment, names }: SelectContext): Selected[] {
  const struct = names.qualified(written, "SELECT");
  const { type } = typeExpression(struct, scopeOf(names.slots, environment));
  if (type.kind !== "ROW")
    throw refusal(`->* needs a STRUCT, but ${expressionText(written)} has the type ${typeText(type)}.`, written.at);
  return type.fields.map(({ name }) => ({ name, expression: { kind: "field", name, args: [struct], at: struct.at } }));
}
