// `blum lake remove`: shows what `blum lake add` has made under a name, and takes it away.

import { loadBounds, type RestCatalog } from "@blumfeld/catalog/client";
import type { Admin } from "@blumfeld/client";
import { type ConnectClient, pathOf } from "@blumfeld/connect/client";
import { sideBySide } from "@blumfeld/core/base";
import type { TableMetadata } from "@blumfeld/iceberg/format";
import { withAdmin } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { stopConnector, untilStopped } from "../connect/connector-calls.ts";
import { clientOf } from "../connect/worker-flags.ts";
import { catalogOf, type LakeFlags } from "./lake-flags.ts";
import { refuseUnlessPrimary } from "./primary-only.ts";
import { type DatabaseFlags, databaseRemoval } from "./removal-database.ts";
import {
  databaseSetup,
  type Inventory,
  isOurs,
  type Kept,
  type RemovalPlan,
  removalPlan,
  type Setup,
  setupNamed,
} from "./removal-plan.ts";
import { createStandIn } from "./stand-in-source.ts";

export type RemoveFlags = LakeFlags & PlanFlags & DatabaseFlags & { readonly keepTables?: boolean };

interface Services {
  readonly admin: Admin;
  readonly catalog: RestCatalog;
  readonly worker: ConnectClient;
}

type Listed = Record<string, { info?: { config: Record<string, string> }; topics?: readonly string[] }>;

const overNetwork = { catalogOf, clientOf, withAdmin };

export async function removeFromLake(
  io: CliIo,
  name: string,
  flags: RemoveFlags,
  connections = overNetwork,
): Promise<void> {
  await connections.withAdmin(io, flags, async (admin) => {
    const isRemoved = isConfirmed(flags);
    if (isRemoved) await refuseUnlessPrimary(admin);
    const catalog = await connections.catalogOf(io, flags);
    const worker = await connections.clientOf(io, flags);
    const services = { admin, catalog, worker };
    const inventory = await inventoryOf(services);
    const setup = flags.database === undefined ? setupNamed(name, inventory) : databaseSetup(name);
    if (!isOurs(setup, inventory))
      throw new CliFailure(`blum lake add has not made the connectors of ${name}`, "use blum connector delete");
    const database = await databaseRemoval(io, flags, worker, setup, inventory);
    const options = { keepsTables: flags.keepTables === true, tableTopics: database.tableTopics };
    let plan = removalPlan(setup, inventory, options);
    const traces = database.traces.map(({ what }) => `in the database: ${what}`);
    if (isRemoved) {
      const done: string[] = [];
      try {
        for (const connector of plan.connectors) {
          await stopConnector(worker, connector);
          done.push(`stopped the connector ${connector}`);
        }
        await database.remove().catch((error: unknown) => {
          done.push(...traces.map((trace) => `may have removed ${trace}`));
          throw error;
        });
        done.push(...traces.map((trace) => `removed ${trace}`));
        const groups = await deleteGroups(admin, setup, done);
        // The connectors may have made further topics and tables until they stopped.
        plan = removalPlan(setup, await inventoryOf(services), options);
        if (setup.source !== null) await deleteOffsets(worker, setup.source, plan, database.sourceConfig, done);
        await carryOut(services, setup, plan, done);
        plan = { ...plan, kept: [...plan.kept, ...groups] };
      } catch (error) {
        const lines = [...done, "The removal is incomplete. Run this again to finish it."];
        io.error(lines.map((line) => `${plainText(line)}\n`).join(""));
        throw error;
      }
    }
    const kept = [...database.kept, ...plan.kept];
    const removed = [
      ...plan.connectors.map((connector) => `the connector ${connector}, with its offsets`),
      ...traces,
      ...plan.tables.map((table) => `the table ${table}, with its files`),
      ...plan.topics.map((topic) => `the topic ${topic}`),
    ];
    const lines = [
      ...removed.map((what) => `${isRemoved ? "removed" : "would remove"} ${what}`),
      ...kept.map(({ reason, what }) => `${isRemoved ? "kept" : "would keep"} ${what}: ${reason}`),
      ...(removed.length === 0 ? [`Nothing of ${name} is left to remove.`] : []),
      ...(removed.length > 0 && !isRemoved ? ["Nothing was changed. Add --yes to remove these."] : []),
    ];
    const result = { isRemoved, ...plan, database: database.traces, kept };
    report(io, flags, result, () => lines.map((line) => `${plainText(line)}\n`).join(""));
  });
}

async function inventoryOf({ admin, catalog, worker }: Services): Promise<Inventory> {
  const listed = (await worker.call("GET", "/connectors?expand=info&expand=topics")) as Listed;
  const connectors = new Map(
    Object.entries(listed).map(([name, { info, topics = [] }]) => [name, { config: info?.config ?? {}, topics }]),
  );
  // A table that is damaged or hidden must not keep the others from being removed.
  const orNull = (error: Error) => (/^(LakeUnavailable|TableProblem)$/.test(error.name) ? null : Promise.reject(error));
  const load = async (table: string): Promise<[string, TableMetadata | null]> => [
    table,
    (await catalog.load(table).catch(orNull))?.metadata ?? null,
  ];
  const tables = new Map(await sideBySide(await catalog.tables(), load, loadBounds));
  return { connectors, tables, topics: (await admin.listTopics()).map(({ name }) => name) };
}

/** A group can be deleted only when all tasks of its sink have left it. Returns those that the user may not delete. */
async function deleteGroups(admin: Admin, { sinks }: Setup, done: string[]): Promise<Kept[]> {
  const kept: Kept[] = [];
  for (const sink of sinks)
    await untilStopped(sink, async () => {
      const { error } = (await admin.deleteGroups([`connect-${sink}`]))[0]!;
      if (error === null) done.push(`removed the offsets of ${sink}`);
      if (error === null || error.code.includes("NOT_FOUND")) return true;
      if (error.code === "NON_EMPTY_GROUP") return false;
      if (!error.code.includes("AUTHORIZATION")) throw error;
      kept.push({ what: `the group connect-${sink}`, reason: "you may not delete it" });
      return true;
    });
  return kept;
}

/**
 * With its former offsets, a new source of this name would not begin with a snapshot. A worker deletes only the offsets
 * of a connector that exists, so one that was deleted is created for a moment, stopped, if its `config` is known.
 */
async function deleteOffsets(
  worker: ConnectClient,
  name: string,
  plan: RemovalPlan,
  config: object | null,
  done: string[],
) {
  const isGone = !plan.connectors.includes(name);
  if (isGone && config === null) return;
  if (isGone) await createStandIn(worker, name, config!);
  await worker.call("DELETE", `${pathOf(name)}/offsets`);
  done.push(`removed the offsets of ${name}`);
  if (isGone) await worker.call("DELETE", pathOf(name));
}

/** The catalog deletes the files of each table, with many calls to its bucket. */
const dropsAtOnceMax = 8;

/** Adds a line to `done` for each step, so that a failure can say how far the removal got. */
async function carryOut({ admin, catalog, worker }: Services, { prefix }: Setup, plan: RemovalPlan, done: string[]) {
  const dropped = new Set<string>();
  try {
    const drop = (table: string) => catalog.drop(table).then(() => dropped.add(table));
    await sideBySide(plan.tables, drop, { countMax: dropsAtOnceMax });
  } finally {
    for (const table of plan.tables) if (dropped.has(table)) done.push(`removed the table ${table}, with its files`);
  }
  for (const namespace of new Set(plan.tables.map((table) => table.slice(0, table.lastIndexOf("."))))) {
    // A namespace that the user has named with --table may be older than the table.
    if (prefix === null && namespace !== "lake") continue;
    const levels = namespace.split(".");
    const contents = [...(await catalog.tablesIn(levels)), ...(await catalog.namespaces(levels))];
    if (contents.length === 0) await catalog.dropNamespace(levels);
  }
  const deleted = plan.topics.length === 0 ? [] : await admin.deleteTopics(plan.topics);
  for (const { error, name } of deleted) if (error === null) done.push(`removed the topic ${name}`);
  for (const { error } of deleted) if (error !== null && !error.code.includes("UNKNOWN_TOPIC")) throw error;
  for (const connector of plan.connectors) {
    await worker.call("DELETE", pathOf(connector));
    done.push(`removed the connector ${connector}`);
  }
}
