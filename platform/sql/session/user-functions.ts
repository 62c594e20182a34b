// Finds for the planner the functions that CREATE FUNCTION has put into a session's catalogs.
import type { Catalogs } from "../catalog/catalogs.ts";
import { type Place, SqlError } from "../errors.ts";
import { foldConstants, type TypedExpression, typeAggregate, type UserFunction } from "../expressions/index.ts";
import { builtInFunction } from "../functions/index.ts";
import type { AnyType } from "../functions/user/data-types.ts";
import { type AnyUserFunction, fitted } from "../functions/user/functions.ts";
import { plainColumn, type UserFunctions } from "../plan/index.ts";
import type { PlacedCall } from "../syntax/tree.ts";
import { notNull, stringType } from "../types/index.ts";
import type { Row } from "../values/value.ts";
import { loadFunction } from "./module-function.ts";

const uses: Readonly<Record<AnyUserFunction["kind"], string>> = {
  scalar: "returns one value: it stands in expressions",
  table: "returns rows: it stands in FROM, as in FROM t, LATERAL TABLE(f(t.a))",
  aggregate: "is an aggregate function: it stands in SELECT and HAVING, or has OVER",
  tableAggregate: "aggregates a table: it stands in FROM, as in FROM f(TABLE t PARTITION BY a)",
  process: "processes a table: it stands in FROM, as in FROM f(TABLE t PARTITION BY a)",
};

export function functionsOf(catalogs: Catalogs): UserFunctions {
  /** `isBuiltIn`: there is a built-in function with the same name. Only a temporary system function hides it. */
  const find = (call: PlacedCall, isBuiltIn: boolean): AnyUserFunction | null => {
    const { at, path } = call;
    const known = isBuiltIn ? catalogs.systemFunctions.get(path.join(".").toLowerCase()) : catalogs.functionOf(call);
    if (known === undefined || known === null) return null;
    if (known.made !== undefined) return known.made;
    if (known.language === "TYPESCRIPT") return loadFunction(known.className, catalogs.modules);
    throw new SqlError(
      "plan",
      `${path.join(".")} is the class ${known.className}, which runs on a Flink cluster only. Here functions are in TypeScript: CREATE FUNCTION … AS './functions.mjs#name'.`,
      at,
    );
  };
  const misplaced = ({ at, path }: PlacedCall, { kind }: AnyUserFunction): SqlError =>
    new SqlError("validate", `${path.join(".")} ${uses[kind]}`, at);
  return {
    scalar(call, isBuiltIn) {
      const found = find(call, isBuiltIn);
      if (found?.kind === "scalar") return found;
      if (found !== null) throw misplaced(call, found);
      const isDatabase = call.path.length === 1 && call.path[0]!.toUpperCase() === "CURRENT_DATABASE";
      return isDatabase ? databaseFunction(catalogs.currentDatabase) : null;
    },
    aggregate(call, scope) {
      const isBuiltIn = call.path.length === 1 && builtInFunction(call.path[0]!.toUpperCase()) !== null;
      const found = find(call, isBuiltIn);
      return found?.kind === "aggregate" ? typeAggregate(call, scope, found.definition) : null;
    },
    table(call, given) {
      const found = find(call, false);
      if (found === null) return null;
      if (found.kind !== "table") throw misplaced(call, found);
      const { args, fields, later, rows } = found.call(given, call.at);
      const columns = fields.map(({ name, type }) => plainColumn(name, type));
      return { args, columns, rowsOf: rows, ...(later === undefined ? {} : { later }) };
    },
    tables(call, tables, args) {
      const found = find(call, false);
      if (found === null) return null;
      if (found.kind !== "process" && found.kind !== "tableAggregate") throw misplaced(call, found);
      const [table, ...more] = tables;
      if (more.length > 0) throw new SqlError("validate", `${call.path.join(".")} takes one table`, call.at);
      const values = constantArguments(found.takes, found.kind === "process" ? args : [], call.at);
      const make = () => found.create(table!, values);
      // Called here already, so that wrong columns are refused while the query is planned, and not when its job starts.
      make();
      return {
        columns: found.fields.map(({ name, type }) => plainColumn(name, type)),
        create: make,
        hasChanges: found.hasChanges,
      };
    },
  };
}

/** Returns the values of arguments that must be constants. */
function constantArguments(takes: readonly AnyType[], args: readonly TypedExpression[], at: Place): Row {
  if (args.length === 0) return [];
  return fitted(takes, args, at).map((arg) => {
    const folded = foldConstants(arg, { now: () => 0, random: () => 0, timeZone: "UTC", watermark: () => null });
    if (folded.kind === "literal") return folded.value;
    throw new SqlError("validate", "the arguments beside the table must be constants", at);
  });
}

const databaseFunction = (name: string): UserFunction => ({
  call(args, at) {
    if (args.length > 0) throw new SqlError("validate", "CURRENT_DATABASE() takes no arguments", at);
    return { kind: "literal", value: name, type: notNull(stringType) };
  },
});
