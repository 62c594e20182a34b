// Keeps the plans of pull queries that differ only in their key, so that a program's look-ups are not parsed and
// planned again and again (docs/decisions/0039).
import { RecentMap } from "@blumfeld/core/base";
import type { Properties } from "../base/query-settings.ts";
import type { Catalog } from "../catalog/catalog.ts";
import { type PlanEnvironment, type PullPlan, planPullByKey } from "../plan/index.ts";
import type { Query } from "../syntax/index.ts";

/** A statement that ends with `= literal`. It has no other string, and no comment or variable. */
const endsWithKey = /^([^';$/-]{1,2000}=\s*)(?:'([^'$]*)'|(-?\d{1,9}))\s*(?:;\s*)?$/;
const plansMax = 200;

type Plans = RecentMap<string, (key: string | number) => PullPlan>;

const plansByCatalog = new WeakMap<Catalog, Plans>();

/**
 * Splits a script into its final literal, the key, and an id for all the rest, under which its plan is cached. Returns
 * null if the script does not have the form of `endsWithKey`.
 */
function splitAtKey(script: string, properties: Properties) {
  const [, start, string, integer] = endsWithKey.exec(script) ?? [];
  if (start === undefined) return null;
  // Adding 0 turns -0 into 0. The id includes the key's type, because `= 1` and `= '1'` are planned differently.
  const key = string ?? Number(integer) + 0;
  return { key, id: `${typeof key}${JSON.stringify(properties)}${start}` };
}

/**
 * Returns the plan for a script if one that differs only in its key has been planned with this catalog and these
 * settings. `properties` are what the request has set.
 */
export function cachedPullPlan(script: string, properties: Properties, catalog: Catalog): PullPlan | undefined {
  const shape = splitAtKey(script, properties);
  return shape === null ? undefined : plansByCatalog.get(catalog)?.get(shape.id)?.(shape.key);
}

/**
 * If `query`, the only statement of `script`, looks up one key, caches its plan for all scripts that differ only in
 * that key.
 */
export function cachePullPlan(
  script: string,
  properties: Properties,
  query: Query,
  environment: PlanEnvironment & { readonly catalog: Catalog },
): void {
  const shape = splitAtKey(script, properties);
  if (shape === null) return;
  const planOf = planPullByKey(query, environment);
  if (planOf === null) return;
  const plans: Plans = plansByCatalog.get(environment.catalog) ?? new RecentMap(plansMax);
  plansByCatalog.set(environment.catalog, plans);
  plans.set(shape.id, planOf);
}
