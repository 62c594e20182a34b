// Says which columns of its topics a query names, so that a project's plan can refuse a schema that would take one away.
import type { PersistentQuery } from "../../catalog/catalog.ts";
import type { Source } from "../../catalog/source.ts";
import { parseStatement } from "../../syntax/parse.ts";
import type { Expression, Query } from "../../syntax/tree.ts";

/** The columns that an expression names, each with the fields that it takes from them. */
function referencesIn(
  node: Expression,
  fields: readonly string[] = [],
): { qualifier: string | null; path: string[] }[] {
  if (node.kind === "column") return [{ qualifier: node.source, path: [node.name, ...fields] }];
  return node.args.flatMap((arg) => referencesIn(arg, node.kind === "field" ? [node.name, ...fields] : []));
}

/** By topic. A column without its source's name counts for each source that has one of this name. */
export function fieldsOf(query: Query, sources: Pick<ReadonlyMap<string, Source>, "get">): Record<string, string[]> {
  const { from, groupBy, having, joins, partitionBy, select, where } = query;
  const selected = select.flatMap((item) =>
    "expression" in item ? item.expression : "struct" in item ? item.struct : [],
  );
  const expressions = [
    ...selected,
    ...joins.map(({ on }) => on),
    where ?? [],
    ...groupBy,
    ...partitionBy,
    having ?? [],
  ];
  const named = expressions.flat().flatMap((expression) => referencesIn(expression));
  const fields = new Map<string, string[]>();
  for (const { alias, name } of [from, ...joins.map(({ source }) => source)]) {
    const source = sources.get(name);
    if (source === undefined) continue;
    const isOwn = (qualifier: string | null): boolean =>
      qualifier === null || qualifier === alias || qualifier === name;
    const takesAll = select.some((item) => item.kind === "all" && isOwn(item.source));
    const pathsOf = (column: string): string[] =>
      takesAll || column === source.timestamp?.column
        ? [column]
        : named.flatMap(({ path, qualifier }) => (path[0] === column && isOwn(qualifier) ? path.join(".") : []));
    const read = source.columns.flatMap((column) => (column.part === "value" ? pathsOf(column.name) : []));
    fields.set(source.topic, [...new Set([...(fields.get(source.topic) ?? []), ...read])]);
  }
  return Object.fromEntries(fields);
}

const known = new WeakMap<PersistentQuery, Record<string, string[]> | undefined>();

/** Undefined for the query of a SOURCE TABLE. */
export function readFieldsOf(query: PersistentQuery): Record<string, string[]> | undefined {
  if (!known.has(query)) {
    const statement = parseStatement(query.statement);
    known.set(query, "query" in statement ? fieldsOf(statement.query, query.inputs.sources) : undefined);
  }
  return known.get(query);
}
