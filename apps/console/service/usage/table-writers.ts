// Joins the catalog's tables with the connectors and jobs that write them, for `api/tables` and the pipeline.
import type { Part, TablesPage } from "../../contract/index.ts";
import { Cached } from "../base/cached.ts";
import { isRefusal, refusedBy } from "../base/console-error.ts";
import type { Target } from "../requests/neighbours.ts";
import type { KnownTable, KnownTables } from "../tables/catalog-tables.ts";
import type { ClusterView } from "../watch/cluster-view.ts";
import { icebergTable } from "./outer-systems.ts";
import type { UsageModel } from "./usage-model.ts";
import type { OuterSystem, User } from "./user.ts";

const ageMsMax = 4_000;
/** A view belongs to one user, so nobody gets tables that were read with another's rights. */
const known = new WeakMap<ClusterView, Cached<KnownTables>>();

export function tablesOf(view: ClusterView, catalog: Target, waitMs?: number): Promise<Part<KnownTables>> {
  const cached =
    known.get(view) ??
    new Cached(view.parts, async () => (await import("../tables/catalog-tables.ts")).readTables(catalog));
  known.set(view, cached);
  return cached.part(ageMsMax, waitMs);
}

export const isTable = ({ kind }: OuterSystem): boolean => kind === "table";

/** Only a commit shows that a name in a writer's settings means the table of this catalog. */
function writes({ about, name, sinks }: User, { committers, name: table }: KnownTable): boolean {
  if (about?.kind === "job") return committers.some((one) => one.startsWith(`sql-${about.id}-`));
  return (
    committers.includes(name) && sinks.some((sink) => isTable(sink) && (sink.isPlaceholder || sink.name === table))
  );
}

/** The user's sinks. The tables to which it has committed have their names in the catalog, and lead to their pages. */
export function sinksOf(user: User, tables: readonly KnownTable[]): readonly OuterSystem[] {
  const declared = user.sinks.filter(isTable);
  if (declared.length === 0) return user.sinks;
  const names = tables.filter((table) => writes(user, table)).map(({ name }) => name);
  const isFound = ({ name }: OuterSystem): boolean =>
    names.length >= declared.length || names.some((one) => one === name || one.endsWith(`.${name}`));
  return [
    ...user.sinks.filter((sink) => !isTable(sink) || !isFound(sink)),
    ...names.map((name) => ({ ...icebergTable("catalog", name), about: { kind: "table", name } as const })),
  ];
}

export async function tablesPage(view: ClusterView, catalog: Target, usage: Promise<UsageModel>): Promise<TablesPage> {
  const [part, model] = await Promise.all([tablesOf(view, catalog), usage]);
  if (part.error !== null && isRefusal(part.error)) throw refusedBy(part.error.message, 403);
  const users = model.users.filter(({ sinks }) => sinks.some(isTable));
  const rows = part.value?.tables.map((table) => {
    const writers = users
      .filter((user) => writes(user, table))
      .map(({ about, fault, kind, name, role }) => ({ about, fault, kind, name, role, uses: ["writes" as const] }));
    const { columns, error, name, totals } = table;
    return { name, totals, error, columns, writers };
  });
  return { tables: { ...part, value: rows ?? null }, leftOut: part.value?.leftOut ?? 0 };
}
