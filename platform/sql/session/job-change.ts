// Compares the job that a script asks for with one that runs, and decides how the one can become the other.

import { isDeepStrictEqual } from "node:util";
import { isAmong } from "../connectors/addresses.ts";
import type { ConnectedTable } from "../connectors/connector.ts";
import type { Connectors } from "../connectors/index.ts";
import type { NewJob } from "../jobs/jobs.ts";
import { inspectingHost } from "../jobs/runnable-plan.ts";
import { claimParts, jobShapes, newParts } from "../jobs/state-parts.ts";
import { readJobScript } from "../jobs/stored-script.ts";
import { applySetting, assumedSetting, generationSetting, projectSetting } from "./apply-mode.ts";

export type Definition = Pick<NewJob, "plan" | "script" | "settings" | "timeZone">;

export const recoverySetting = "execution.state-recovery.path";

/** These say how a job began, and not what it does. */
const startSettings = new Set([
  applySetting,
  assumedSetting,
  generationSetting,
  projectSetting,
  recoverySetting,
  "execution.savepoint.path",
]);

export function isSameJob(one: Definition, other: Definition): boolean {
  const essence = ({ script }: Definition) => {
    const { settings, statements } = readJobScript(script);
    const lasting = Object.entries(settings).filter(([name]) => !startSettings.has(name));
    return [Object.fromEntries(lasting), statements.map((text) => text.replace(/^CREATE TEMPORARY /, "CREATE "))];
  };
  return isDeepStrictEqual(essence(one), essence(other));
}

/** The options that name a table in its system. Addresses are left out, because one system may have several. */
const nameOptions = ["topic", "topic-pattern", "path", "table-name", "index", "catalog-database", "catalog-table"];

/** A text that is equal for two tables that may have their rows in the same place. */
function placeOf({ path, table: { options } }: ConnectedTable): string {
  const connector = options.get("connector")?.replace(/^upsert-/, "");
  const defaults = connector === "iceberg" ? { "catalog-database": path[1], "catalog-table": path[2] } : {};
  const all = new Map([...Object.entries(defaults), ...options]);
  const names = nameOptions.flatMap((name) => all.get(name) ?? []);
  return JSON.stringify([connector, names.length > 0 ? names : path]);
}

/** The options that say in which system, or in which of its databases, a table is. */
const addressOption =
  /(^|[.-])(bootstrap\.servers|ur[il]|hosts?|hostname|port|endpoint|warehouse|database|(database|schema)-name)$/;

/** Logins and parameters can change while the system stays the same. */
const bareAddress = (value = ""): string =>
  value
    .replace(/\/\/[^/]*@/g, "//")
    .replace(/\?.*/s, "")
    .replaceAll(";", ",");

export function isSameTable(one: ConnectedTable, other: ConnectedTable): boolean {
  const names = [...one.table.options.keys(), ...other.table.options.keys()];
  const agrees = (name: string): boolean => {
    const first = bareAddress(one.table.options.get(name));
    const second = bareAddress(other.table.options.get(name));
    return first === second || isAmong(first, second);
  };
  // The address of a format's registry does not say where the rows are.
  const addresses = names.filter((name) => addressOption.test(name) && !name.includes("-confluent."));
  return placeOf(one) === placeOf(other) && addresses.every(agrees);
}

const tablesIn = ({ plan }: Definition, side: "sources" | "sinks"): ConnectedTable[] =>
  plan.createJob(inspectingHost)[side].flatMap(({ table }) => table ?? []);

/** Whether both jobs write a table with the same name at the same address. */
export function hasCommonSink(one: Definition, other: Definition): boolean {
  const others = tablesIn(other, "sinks");
  return tablesIn(one, "sinks").some((table) => others.some((each) => isSameTable(table, each)));
}

function addressWarnings(old: Definition, wanted: Definition, side: "sources" | "sinks"): string[] {
  const before = tablesIn(old, side);
  const moved = tablesIn(wanted, side).filter((table) => !before.some((each) => isSameTable(table, each)));
  return moved.map(
    ({ path }) =>
      `The table ${path[2]} has another address than in the running job, which ends and hands over its positions. If that is another system, rows will be missing: give the new job its own 'pipeline.name' instead.`,
  );
}

/** The names of the tables that a job writes, by their places. */
export function sinksOf({ plan }: Definition): ReadonlyMap<string, string> {
  const { sinks } = plan.createJob(inspectingHost);
  return new Map(sinks.flatMap(({ table }) => (table === null ? [] : [[placeOf(table), table.path[2]]])));
}

export const sharedSinks = (one: Definition, other: Definition): string[] =>
  [...sinksOf(one)].flatMap(([place, name]) => (sinksOf(other).has(place) ? name : []));

/** Says why the new job cannot continue with the state of the old one. Null: it can. */
export function whyNotInPlace(old: Definition, wanted: Definition, connectors: Connectors): string | null {
  if (old.settings.isBatch === true || wanted.settings.isBatch === true)
    return "a job in batch mode has no checkpoints";
  if (old.timeZone !== wanted.timeZone) return `the time zone was ${old.timeZone}`;
  const before = old.plan.createJob(inspectingHost);
  const after = wanted.plan.createJob(inspectingHost);
  const places = (tables: readonly { readonly table: ConnectedTable | null }[]): string[] =>
    tables.flatMap(({ table }) => (table === null ? [] : placeOf(table))).sort();
  if (!isDeepStrictEqual(places(before.sinks), places(after.sinks))) return "it writes other tables";
  if (!isDeepStrictEqual(places(before.sources), places(after.sources))) return "it reads other tables";
  const stored = jobShapes(before);
  const shapes = jobShapes(after);
  if (stored === null || shapes === null) return "its state cannot be compared";
  const { parts, unclaimed } = claimParts(newParts(stored), shapes);
  const stateful = parts.operators.filter(({ state }) => state !== null);
  const lost = [...unclaimed.operators.filter(({ state }) => state !== null), ...unclaimed.sources, ...unclaimed.sinks];
  if (lost[0] !== undefined) return `nothing can use the state of ${lost[0].title}`;
  const firstNewNumber = newParts(stored).nextNumber;
  const added = stateful.find(({ number }) => number >= firstNewNumber);
  if (added !== undefined) return `there is no state for ${added.title}`;
  // A step whose filter has changed would be asked to take back rows that it has never counted.
  const fed = stateful.find(({ number, whole }) => stored.operators[number]?.whole !== whole);
  const hasUpdates = after.sources.some(({ table }) => connectors.of(table).abilities(table).sends?.length !== 1);
  if (fed !== undefined && (hasUpdates || stateful.length > 1))
    return `the state of ${fed.title} was computed from other rows`;
  const filtersOf = (job: Definition) =>
    stepsWithUpdates(job, connectors).flatMap((step) => /\bwhere=.*/s.exec(step)?.[0] ?? []);
  return isDeepStrictEqual(filtersOf(old), filtersOf(wanted))
    ? null
    : "another filter would leave rows in its table that it no longer updates";
}

/** Says what may be wrong in the tables if the new job continues in place. */
export function inPlaceWarnings(old: Definition, wanted: Definition, connectors: Connectors): string[] {
  const warnings = [...addressWarnings(old, wanted, "sources"), ...addressWarnings(old, wanted, "sinks")];
  if (!isDeepStrictEqual(stepsWithUpdates(old, connectors), stepsWithUpdates(wanted, connectors)))
    warnings.push(
      `The rows of ${[...sinksOf(wanted).values()].join(", ")} keep the values of the old query until their keys change again.`,
    );
  return warnings;
}

/** Says so if a step of the new job would continue with state that the old job has computed from other rows. */
export function mixedStateNote(old: Definition, wanted: Definition): string | null {
  const stored = old.plan.createJob(inspectingHost).shapes ?? [];
  const mixed = wanted.plan
    .createJob(inspectingHost)
    .shapes?.find(({ state, whole }) => state !== null && !stored.some((each) => each.whole === whole));
  return mixed === undefined
    ? null
    : `${mixed.title} keeps the state of the old INSERT, so its results will mix both versions. A table that CREATE TABLE … AS defines is computed again instead.`;
}

/** The filters and computed columns through which rows may pass again when they change. */
function stepsWithUpdates({ plan }: Definition, connectors: Connectors): string[] {
  const { sinks, sources, steps: stepsOf } = plan.createJob(inspectingHost);
  if (!sinks.some(({ table }) => table?.getsUpdates === true)) return [];
  const steps = stepsOf?.() ?? [];
  const readsUpdates = sources.some(({ table }) => connectors.of(table).abilities(table).sends?.length !== 1);
  const isAfterState: boolean[] = [];
  for (const { inputs, name } of steps)
    isAfterState.push(
      readsUpdates || inputs.some((at) => isAfterState[at]) || (inputs.length > 0 && !stateless.test(name)),
    );
  return steps.flatMap(({ details, name }, at) => (name === "Calc" && isAfterState[at] ? details : []));
}

const stateless = /^(Calc|WatermarkAssigner|MiniBatchAssigner|Exchange|Union|Correlate)$/;
