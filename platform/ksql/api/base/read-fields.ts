// Says which columns of its topics a query names, so that a project's plan can refuse a schema that would take one away.
import type { PersistentQuery } from "../../catalog/catalog.ts";
import type { Source } from "../../catalog/source.ts";
import { parseStatement } from "../../syntax/parse.ts";
import { nodesOf, type Query } from "../../syntax/tree.ts";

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
  const named = expressions.flat().flatMap((expression) => nodesOf(expression));
  const fields = new Map<string, string[]>();
  for (const { alias, name } of [from, ...joins.map(({ source }) => source)]) {
    const source = sources.get(name);
    if (source === undefined) continue;
    const isOwn = (qualifier: string | null): boolean =>
      qualifier === null || qualifier === alias || qualifier === name;
    const takesAll = select.some((item) => item.kind === "all" && isOwn(item.source));
    const isNamed = (column: string): boolean =>
      column === source.timestamp?.column ||
      named.some((node) => node.kind === "column" && node.name === column && isOwn(node.source));
    const read = source.columns.filter((column) => column.part === "value" && (takesAll || isNamed(column.name)));
    fields.set(source.topic, [...(fields.get(source.topic) ?? []), ...read.map((column) => column.name)]);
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
