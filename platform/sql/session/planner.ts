// Tells the planner what it must know of a session: its tables, functions and settings.

import type { ConnectedTable, Connector } from "../connectors/connector.ts";
import type { RunContext } from "../expressions/index.ts";
import { describeQuery, type PlanContext, planInserts, planQuery, readPlanSettings } from "../plan/index.ts";
import { sessionZoneName } from "../values/session-zone.ts";
import type { SessionPlanner } from "./session.ts";
import type { SessionState } from "./state.ts";
import { functionsOf } from "./user-functions.ts";

export function plannerFor(
  connectors: { of(table: ConnectedTable): Pick<Connector, "abilities"> },
  { now, random }: Pick<RunContext, "now" | "random">,
): SessionPlanner {
  const contextOf = ({ catalogs, settings }: SessionState): PlanContext => ({
    tables: catalogs,
    abilities: (table) => connectors.of(table).abilities(table),
    functions: functionsOf(catalogs),
    settings: readPlanSettings(settings),
    constants: { now, random, timeZone: sessionZoneName(settings), watermark: () => null },
  });
  return {
    columns: (query, state) => describeQuery(query, contextOf(state)),
    query: (query, state) => planQuery(query, contextOf(state)),
    inserts: (inserts, state) => planInserts(inserts, contextOf(state)),
  };
}
