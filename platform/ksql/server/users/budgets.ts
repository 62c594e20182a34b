// What one user may take of the servers, so that the queries of the others still find room.

import { shareOf } from "@blumfeld/core/base";
import { Budget } from "@blumfeld/service";
import type { Catalog } from "../../catalog/catalog.ts";
import type { Context } from "../base/server-settings.ts";
import type { History } from "../commands/history.ts";

const budgets = {
  persistent: ["blumfeld.budget.persistent.queries", "persistent queries", "Terminate one"],
  push: ["blumfeld.budget.push.queries", "push queries on this server", "Close one"],
  pull: ["blumfeld.budget.pull.queries", "pull queries in progress on this server", "Try again later"],
} as const;

const serverLimits = {
  persistent: "ksql.query.persistent.active.limit",
  push: "ksql.max.push.queries",
  pull: "ksql.query.pull.max.concurrent.requests",
} as const;

/** A budget that the operator has not set follows a lowered limit of the server, of which it stays a share. */
export function queryBudget({ settings }: Pick<Context, "settings">, kind: keyof typeof budgets): Budget {
  const [setting, what, nextStep] = budgets[kind];
  const share = shareOf(settings.get(serverLimits[kind]));
  const countMax = settings.isGiven(setting) ? settings.get(setting) : Math.min(settings.get(setting), share);
  return new Budget({ setting, what, nextStep, countMax });
}

const definitions = {
  sources: ["blumfeld.budget.sources", "streams and tables"],
  types: ["blumfeld.budget.types", "types"],
} as const;

export function definitionBudget({ settings }: Pick<Context, "settings">, kind: keyof typeof definitions): Budget {
  const [setting, what] = definitions[kind];
  return new Budget({ setting, what, nextStep: "Drop one", countMax: settings.get(setting) });
}

/** What the catalog has beyond the history comes from the earlier statements of the user's present request. */
export function ownCount(user: string, kind: keyof typeof definitions, catalog: Catalog, history: History): number {
  const owners = kind === "sources" ? history.sourceOwners : history.typeOwners;
  const isOwn = (name: string): boolean => !history.catalog[kind].has(name) || owners.get(name) === user;
  return [...catalog[kind].keys()].filter(isOwn).length;
}
