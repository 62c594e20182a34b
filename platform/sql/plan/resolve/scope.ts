// Finds columns by the names that a query uses for them.
import { type Place, SqlError } from "../../errors.ts";
import { fieldOf, type TypedExpression, unknownColumn } from "../../expressions/index.ts";
import type { ExpressionNode } from "../../syntax/tree.ts";
import { asOuter } from "./outer-columns.ts";

export interface VisibleColumn {
  /**
   * The alias of the table, or its whole path. Null: no table name can stand before the column, for example because USING has merged the columns of two tables
   * into it.
   */
  readonly table: readonly string[] | null;
  readonly name: string;
  /** The name that the column had before the alias of its table named it, as in `UNNEST(tags) AS tag`. */
  readonly otherName?: string | undefined;
  readonly value: TypedExpression;
  /**
   * Whether USING or NATURAL has merged this column with the column of the same name in the other table. If so, `*` leaves this column out, and a query can use
   * it only with the name of its table, as in `t.a`.
   */
  readonly isShared: boolean;
  /** Whether `*` leaves this column out, although a query can name it. Default: false. */
  readonly isHidden?: boolean;
}

/** The columns of a FROM clause, and those of the queries around it. */
export class Columns {
  readonly visible: readonly VisibleColumn[];
  readonly #outer: Columns | null;

  constructor(visible: readonly VisibleColumn[], outer: Columns | null) {
    this.visible = visible;
    this.#outer = outer;
  }

  /** The column or field that a name means, such as `a`, `t.a` or `a.field`. Throws if there is none. */
  get(path: readonly string[], at: Place): TypedExpression {
    const found = this.#find(path, at) ?? this.#findNested(path, at);
    if (found !== null) return found;
    throw unknownColumn(
      path,
      this.visible.filter(({ isShared }) => !isShared).map(({ name }) => name),
      at,
    );
  }

  /**
   * In standard SQL, a word such as USER is a function without parentheses, and the parser reads it so. Flink has no such functions, so the word means a column
   * if there is one with this name. Returns all other expressions as they are.
   */
  asColumn(node: ExpressionNode): ExpressionNode {
    if (node.kind !== "call" || node.args.length > 0 || !barewords.has(node.path[0]!)) return node;
    const column = this.visible.find(({ name }) => name.toUpperCase() === node.path[0]);
    return column === undefined ? node : { kind: "name", path: [column.name], at: node.at };
  }

  /** The columns that `t.*` or `*` stands for, or the fields that `row.*` stands for. */
  all(path: readonly string[], at: Place): readonly VisibleColumn[] {
    if (path.length === 0) return this.visible.filter(({ isHidden, isShared }) => !isShared && !isHidden);
    const found = this.visible.filter(({ table }) => table !== null && endsWith(table, path));
    if (found.length > 0) return found.filter(({ isHidden }) => !isHidden);
    const row = this.#find(path, at);
    if (row === null || !("fields" in row.type))
      throw new SqlError("validate", `no table and no column of type ROW is named ${path.join(".")} here`, at);
    return row.type.fields.map(({ name }) => ({ table: null, name, value: fieldOf(row, name, at), isShared: false }));
  }

  #find(path: readonly string[], at: Place): TypedExpression | null {
    // `a.b` is the column b of the table a, or else the field b of the column a.
    for (let tableParts = path.length - 1; tableParts >= 0; tableParts--) {
      const name = path[tableParts]!;
      const table = path.slice(0, tableParts);
      const found = this.visible.filter(
        (column) =>
          (column.name === name || column.otherName === name) &&
          (tableParts === 0 ? !column.isShared : column.table !== null && endsWith(column.table, table)),
      );
      if (found.length > 1) throw ambiguous(path, found, at);
      const [column] = found;
      if (column !== undefined)
        return path.slice(tableParts + 1).reduce((value, field) => fieldOf(value, field, at), column.value);
    }
    const outer = this.#outer === null ? null : this.#outer.#find(path, at);
    return outer === null ? null : asOuter(outer);
  }

  /** A name may leave out the rows around a field: `id` and `t.id` for `t.payload.id`. The least nested field wins. */
  #findNested(path: readonly string[], at: Place): TypedExpression | null {
    for (let tableParts = path.length - 1; tableParts >= 0; tableParts--) {
      const table = path.slice(0, tableParts);
      let level = this.visible
        .filter((column) => (tableParts === 0 ? !column.isShared : endsWith(column.table ?? [], table)))
        .map(({ name, value }) => ({ path: [name], value }));
      while (level.length > 0) {
        level = level.flatMap(({ path: outer, value }) =>
          value.type.kind === "ROW"
            ? value.type.fields.map(({ name }) => ({ path: [...outer, name], value: fieldOf(value, name, at) }))
            : [],
        );
        const found = level.filter((field) => field.path.at(-1) === path[tableParts]);
        if (found.length > 1) {
          const choices = found.map((field) => field.path.join(".")).join(" or ");
          throw new SqlError("validate", `${path.join(".")} is ambiguous: write ${choices}`, at);
        }
        if (found.length === 1)
          return path.slice(tableParts + 1).reduce((value, field) => fieldOf(value, field, at), found[0]!.value);
      }
    }
    return null;
  }
}

const barewords: ReadonlySet<string> = new Set([
  "CURRENT_CATALOG",
  "CURRENT_PATH",
  "CURRENT_ROLE",
  "CURRENT_SCHEMA",
  "CURRENT_USER",
  "SESSION_USER",
  "SYSTEM_USER",
  "USER",
]);

function endsWith(table: readonly string[], path: readonly string[]): boolean {
  return path.length <= table.length && path.every((part, at) => part === table[table.length - path.length + at]);
}

function ambiguous(path: readonly string[], found: readonly VisibleColumn[], at: Place): SqlError {
  const choices = found.map(({ name, table }) => `${table?.at(-1) ?? ""}.${name}`).join(" or ");
  return new SqlError("validate", `${path.join(".")} is ambiguous: write ${choices}`, at);
}
