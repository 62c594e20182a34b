// Resolves SELECT … FROM … WHERE … GROUP BY … HAVING … QUALIFY.
import { SqlError } from "../../errors.ts";
import type { TypedExpression } from "../../expressions/index.ts";
import { bareNull } from "../../functions/base/definition.ts";
import type { ExpressionNode, SelectNode, SortNode } from "../../syntax/tree.ts";
import { makeDistinct, makeProject } from "../logical/make.ts";
import type { LogicalNode, SortColumn } from "../logical/node.ts";
import { applyCondition } from "./conditions.ts";
import type { Environment } from "./environment.ts";
import { resolveFrom } from "./from.ts";
import { groupRows } from "./grouping.ts";
import { lookUpHints, refuseOptionsHint, tableTtls } from "./hints.ts";
import { keyOfNode } from "./node-key.ts";
import { computeOver, sortColumn } from "./over.ts";
import { QueryScope } from "./query-scope.ts";
import type { Columns } from "./scope.ts";

export interface Selected {
  /** The plan of the SELECT. Its result begins with the columns of the query. Columns that only ORDER BY needs may follow. */
  readonly node: LogicalNode;
  readonly columnCount: number;
  readonly orderBy: readonly SortColumn[];
}

interface Item {
  readonly name: string;
  readonly value: TypedExpression;
  /** The column's expression as it is written in the query. Null for a column that comes from `*`. */
  readonly node: ExpressionNode | null;
}

export function resolveSelect(select: SelectNode, orderBy: readonly SortNode[], outer: Environment): Selected {
  refuseOptionsHint(select.hints, "SELECT");
  const environment = {
    ...outer,
    ttls: new Map([...outer.ttls, ...tableTtls(select.hints)]),
    lookUps: new Map([...outer.lookUps, ...lookUpHints(select.hints)]),
  };
  const { columns, node: from } = resolveFrom(select.from, environment);
  const rows = new QueryScope(environment, columns, from);
  applyCondition(select.where, rows);
  const grouped = groupRows(select, orderBy, rows, columns, environment);
  const answerGroup = grouped?.answer ?? (() => null);
  const isGrouped = grouped !== null;
  const groups = new QueryScope(environment, columns, grouped?.node ?? rows.node, { answer: answerGroup, isGrouped });
  applyCondition(select.having, groups);
  const later = [...select.items.map(({ value }) => value), ...orderBy.map(({ value }) => value)];
  if (select.qualify !== null) later.push(select.qualify);
  const answerOver = computeOver(later, select, groups, columns, environment.context);
  const scope = new QueryScope(environment, columns, groups.node, {
    answer: (part) => answerOver(part) ?? answerGroup(part),
    isGrouped,
  });
  applyCondition(select.qualify, scope);
  const items = itemsOf(select, scope, columns, isGrouped);
  const bare = select.items.find(({ value }) => value.kind === "null");
  if (bare !== undefined && !environment.takesBareNull) throw bareNull(bare.value.at);
  const sort = new SortKeys(items, scope, columns, select.isDistinct);
  const sorted = orderBy.map((each) => sortColumn(each, sort.placeOf(each.value)));
  const project = makeProject(
    scope.node,
    [...items.map(({ value }) => value), ...sort.added],
    [...items.map(({ name }) => name), ...sort.added.map((_, at) => `$sort${at}`)],
  );
  return {
    node: select.isDistinct ? makeDistinct(project) : project,
    columnCount: items.length,
    orderBy: sorted,
  };
}

function itemsOf(select: SelectNode, scope: QueryScope, columns: Columns, isGrouped: boolean): readonly Item[] {
  const items: Item[] = [];
  for (const { alias, value: written } of select.items) {
    const node = columns.asColumn(written);
    if (node.kind !== "star") {
      const value = scope.type(node);
      items.push({ name: alias ?? nameOf(node) ?? `EXPR$${items.length}`, value, node });
      continue;
    }
    if (isGrouped)
      throw new SqlError(
        "validate",
        "* cannot stand beside GROUP BY or aggregate functions: name the columns",
        node.at,
      );
    for (const { name, value } of columns.all(node.path, node.at)) items.push({ name, value, node: null });
  }
  return items;
}

function nameOf(node: ExpressionNode): string | null {
  if (node.kind === "name") return node.path.at(-1)!;
  return node.kind === "field" ? node.name : null;
}

/** Finds the column for each part of ORDER BY: a column of the query with this name, number or expression. If there is none, adds a column. */
class SortKeys {
  readonly added: TypedExpression[] = [];
  readonly #items: readonly Item[];
  readonly #scope: QueryScope;
  readonly #columns: Columns;
  readonly #isDistinct: boolean;

  constructor(items: readonly Item[], scope: QueryScope, columns: Columns, isDistinct: boolean) {
    this.#items = items;
    this.#scope = scope;
    this.#columns = columns;
    this.#isDistinct = isDistinct;
  }

  placeOf(node: ExpressionNode): number {
    const named = node.kind === "name" && node.path.length === 1 ? node.path[0] : null;
    const byName = this.#items.findIndex(({ name }) => name === named);
    if (byName >= 0) return byName;
    if (node.kind === "number" && /^\d+$/.test(node.text)) {
      const number = Number(node.text);
      if (number >= 1 && number <= this.#items.length) return number - 1;
      throw new SqlError("validate", `ORDER BY ${number}: the query has ${this.#items.length} columns`, node.at);
    }
    const key = keyOfNode(node, this.#columns);
    const same = this.#items.findIndex((item) => item.node !== null && keyOfNode(item.node, this.#columns) === key);
    if (same >= 0) return same;
    const value = this.#scope.type(node);
    const column = this.#items.findIndex(
      (item) => value.kind === "column" && item.value.kind === "column" && item.value.index === value.index,
    );
    if (column >= 0) return column;
    if (this.#isDistinct)
      throw new SqlError("validate", "with SELECT DISTINCT, ORDER BY takes only what is selected", node.at);
    return this.#items.length + this.added.push(value) - 1;
  }
}
