// Resolves a name such as `t.a.b` to a column of a table or to a field inside the column's value.
import { type Place, SqlError } from "../errors.ts";
import { isComposite, orNull, type SqlType } from "../types/index.ts";
import type { Row, Value } from "../values/value.ts";
import type { Compute, ScalarFunction, TypedExpression } from "./typed.ts";

export interface NamedColumn {
  readonly name: string;
  readonly type: SqlType;
}

/** The error for a name that is no column or field. Its message lists up to 20 names that there are. */
export function unknownColumn(path: readonly string[], known: readonly string[], at: Place): SqlError {
  const shown = known.slice(0, 20).join(", ") + (known.length > 20 ? ", …" : "");
  const hint = known.length === 0 ? "there are no columns here" : `there are ${shown}`;
  return new SqlError("validate", `no column is named ${path.join(".")}; ${hint}`, at);
}

/** The expression for a name such as `address.city`: the column that the first part of `path` names, or the field in it that the other parts name. */
export function columnOf(columns: readonly NamedColumn[], path: readonly string[], at: Place): TypedExpression {
  const index = columns.findIndex((column) => column.name === path[0]);
  if (index < 0)
    throw unknownColumn(
      path,
      columns.map((column) => column.name),
      at,
    );
  let found: TypedExpression = { kind: "column", index, type: columns[index]!.type };
  for (const name of path.slice(1)) found = fieldOf(found, name, at);
  return found;
}

const fieldFunction = (name: string, index: number): ScalarFunction => ({
  name: `.${name}`,
  isDeterministic: true,
  fieldIndex: index,
  compile([value]): Compute {
    return (row: Row): Value => {
      const fields = value!(row) as readonly Value[] | null;
      return fields === null ? null : fields[index]!;
    };
  },
});

/** The expression that reads the field `name` of `value`, which must be a ROW or a structured type. */
export function fieldOf(value: TypedExpression, name: string, at: Place): TypedExpression {
  const { type } = value;
  if (!isComposite(type) || !("fields" in type))
    throw new SqlError("validate", `a value of type ${type.kind} has no field ${name}`, at);
  const index = type.fields.findIndex((field) => field.name === name);
  const field = type.fields[index];
  if (field === undefined)
    throw unknownColumn(
      [name],
      type.fields.map((each) => each.name),
      at,
    );
  return {
    kind: "call",
    fn: fieldFunction(name, index),
    args: [value],
    type: type.nullable ? orNull(field.type) : { ...field.type, ...(type.hidesNulls && { hidesNulls: true }) },
    at,
  };
}
