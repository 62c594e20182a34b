// Makes the table of a CREATE TABLE, with what its LIKE clause takes from another table.
import type { StatementOf } from "../syntax/statements.ts";
import type { Catalogs } from "./catalogs.ts";
import { pathText } from "./catalogs.ts";
import {
  addColumns,
  checkWatermark,
  distributionOf,
  type Functions,
  invalid,
  partitionKeysOf,
  primaryKeyOf,
  retyped,
  watermarkOf,
  withKey,
} from "./check-table.ts";
import { strategiesOf, takenFrom } from "./like.ts";
import type { CatalogTable, Column } from "./table.ts";

/**
 * Makes the table of a CREATE TABLE. `known`: for CREATE TABLE … AS, the columns that the table takes unchanged from the query. The columns that the statement
 * declares are added to them.
 */
export function createTable(
  node: StatementOf<"createTable">,
  catalogs: Catalogs,
  functions: Functions,
  known: readonly Column[] = [],
): CatalogTable {
  const base =
    node.like === null ? null : takenFrom(sourceOf(node.like.source, catalogs), strategiesOf(node.like), node);
  const { schema } = node;
  const columns = retyped(addColumns(base?.columns ?? known, schema.columns, functions), functions);
  const [watermarkNode] = schema.watermarks;
  const watermark = watermarkNode === undefined ? (base?.watermark ?? null) : watermarkOf(watermarkNode);
  const primaryKey =
    schema.constraints.length === 0
      ? (base?.primaryKey ?? null)
      : primaryKeyOf(schema.constraints, columns, new Map(node.options).get("connector"));
  if (watermark !== null) checkWatermark(watermark, watermarkNode?.column.at ?? null, columns, functions);
  return {
    kind: "table",
    columns: withKey(columns, primaryKey),
    watermark,
    primaryKey,
    partitionKeys:
      node.partitionedBy.length === 0 ? (base?.partitionKeys ?? []) : partitionKeysOf(node.partitionedBy, columns),
    distribution:
      node.distribution === null ? (base?.distribution ?? null) : distributionOf(node.distribution, columns),
    options: new Map([...(base?.options ?? []), ...node.options]),
    comment: node.comment ?? base?.comment ?? null,
  };
}

function sourceOf(source: StatementOf<"createTable">["name"], catalogs: Catalogs): CatalogTable {
  const found = catalogs.declared(catalogs.complete(source));
  if (found === null)
    throw invalid(`LIKE needs a table, and there is no ${pathText(catalogs.complete(source))}.`, source.at);
  if (found.table.kind === "view")
    throw invalid(`LIKE needs a table, and ${pathText(found.path)} is a view.`, source.at);
  return found.table;
}
