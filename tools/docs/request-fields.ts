// Generates docs/reference/request-fields.md from the lists in testing/support/request-fields/lists.

import { readdirSync } from "node:fs";
import { sum } from "@blumfeld/core/base";
import type { FieldList, RouteFields } from "@blumfeld/testing/support/request-fields/field-list.ts";
import { escaped } from "./configuration.ts";

const folder = new URL("../../testing/support/request-fields/lists/", import.meta.url);

const opening = `# Routes and fields of the REST APIs

This page says what the services do with each route and request field of the APIs that they implement. A field works, is
refused with an error that names it, or has no effect. \`?name\` is a query parameter, \`Name:\` is a header, and any other
name is a field of the body. A field is counted once for each route that has it.

\`npm run codegen\` generates this page. Tests send each refused field, and check that each route exists. That a field works
or has no effect was model-labelled from the route's code.`;

const code = (name: string): string => `\`${name}\``;

function table(heads: readonly string[], rows: readonly (readonly string[])[]): string[] {
  if (rows.length === 0) return [];
  return [[heads, heads.map(() => "---"), ...rows].map((cells) => `| ${cells.map(escaped).join(" | ")} |`).join("\n")];
}

function countsOf({ refusedRoutes = {}, routes, title }: FieldList): string[] {
  const served = Object.values(routes);
  const count = (verdict: keyof RouteFields) => sum(served, (fields) => Object.keys(fields[verdict] ?? {}).length);
  const routeCounts = [served.length, Object.keys(refusedRoutes).length];
  return [title, ...routeCounts, count("works"), count("refused"), count("noEffect")].map(String);
}

/** Makes one row of the names that have the same reason. */
function byReason(entries: readonly (readonly [name: string, reason: string])[]): string[][] {
  const names = new Map<string, string[]>();
  for (const [name, reason] of entries) names.set(reason, [...(names.get(reason) ?? []), code(name)]);
  return [...names].map(([reason, each]) => [each.join(", "), reason]);
}

const refusalRows = (refusals: RouteFields["refused"] = {}): string[][] =>
  byReason(Object.entries(refusals).map(([name, { reason }]) => [name, reason]));

function sectionOf({ refusedRoutes, routes, source, title }: FieldList): string[] {
  const rows = (rowsOf: (fields: RouteFields) => string[][]): string[][] =>
    Object.entries(routes).flatMap(([route, fields]) => rowsOf(fields).map((cells) => [code(route), ...cells]));
  const refusedRows = rows(({ refused }) => refusalRows(refused));
  const noEffectRows = rows(({ noEffect = {} }) => byReason(Object.entries(noEffect)));
  const workingRows = rows(({ works = [] }) => [[works.map(code).join(", ")]]);
  return [
    `## ${title}`,
    source,
    ...table(["route", "refused fields", "why"], refusedRows),
    ...table(["route", "fields without effect", "why"], noEffectRows),
    ...table(["refused routes", "why"], refusalRows(refusedRoutes)),
    ...table(["route", "fields that work"], workingRows),
  ];
}

export async function requestFieldsDocument(): Promise<string> {
  const lists: FieldList[] = [];
  for (const file of readdirSync(folder).sort())
    lists.push(...Object.values<FieldList>(await import(new URL(file, folder).href)));
  const heads = ["API", "routes", "refused routes", "fields that work", "refused fields", "fields without effect"];
  return `${[opening, ...table(heads, lists.map(countsOf)), ...lists.flatMap(sectionOf)].join("\n\n")}\n`;
}
