// Reads the tables of an Iceberg catalog. Of a table's metadata only a summary is kept, and none of the keys that come with it.

import { loadBounds, RestCatalog } from "@blumfeld/catalog/client";
import { sideBySide } from "@blumfeld/core/base";
import {
  childrenOf,
  currentSchema,
  LakeUnavailable,
  TableProblem,
  type Type,
  totalsOf,
  writersOf,
} from "@blumfeld/iceberg/format";
import type { TableRow } from "../../contract/index.ts";
import { ConsoleError, refusedBy } from "../base/console-error.ts";
import type { Target } from "../requests/neighbours.ts";

export interface KnownTable extends Omit<TableRow, "writers"> {
  /** The names under which connectors and jobs have committed to it. */
  readonly committers: readonly string[];
}

export interface KnownTables {
  readonly tables: readonly KnownTable[];
  readonly leftOut: number;
}

const tablesMax = 1000;

const isCatalogError = (error: unknown): error is Error =>
  error instanceof TableProblem || error instanceof LakeUnavailable;

export async function readTables(target: Target): Promise<KnownTables> {
  let status = 0;
  const catalog = new RestCatalog({ uri: target.url }, async (url, init) => {
    const response = await target.fetch(url, init);
    status = response.status;
    return response;
  });
  const names = await catalog.tables().catch((error: unknown) => {
    if (!isCatalogError(error)) throw error;
    if (status === 401 || status === 403) throw refusedBy(error.message, status);
    throw new ConsoleError("SERVICE_AWAY", error.message, "check the catalog, and the setting blumfeld.catalog.url");
  });
  const leftOut = names.splice(tablesMax).length;
  const tables = (await sideBySide(names, (name) => load(catalog, name), loadBounds)).flat();
  return { tables, leftOut };
}

/** Empty if the table was dropped since it was listed. */
async function load(catalog: RestCatalog, name: string): Promise<KnownTable[]> {
  try {
    const metadata = (await catalog.load(name))?.metadata;
    if (metadata === undefined) return [];
    const { fields, "identifier-field-ids": keys = [] } = currentSchema(metadata);
    const columns = fields.map((field) => ({
      name: field.name,
      type: typeText(field.type),
      isRequired: field.required,
      isKey: keys.includes(field.id),
    }));
    return [{ name, totals: totalsOf(metadata), error: null, columns, committers: writersOf(metadata) }];
  } catch (error) {
    if (!isCatalogError(error)) throw error;
    return [{ name, totals: null, error: error.message, columns: [], committers: [] }];
  }
}

function typeText(type: Type): string {
  if (typeof type === "string") return type;
  const parts = childrenOf(type).map(
    (child) => (type.type === "struct" ? `${child.name}: ` : "") + typeText(child.type),
  );
  return `${type.type}<${parts.join(", ")}>`;
}
