// The routes of Iceberg's REST API for tables. A commit checks its requirements, writes the new metadata file, and then
// the record in the catalog's topic that names it. `call.require` rejects unless the user has a permission.
// `call.announce` tells the audit log what is about to change; it comes early so that a refusal is audited too, and may
// be repeated with details.
import { writeExact } from "@blumfeld/core/json";
import { checkMetadata, isGcEnabled, type NewTable, newMetadata, type Update } from "@blumfeld/iceberg/format";
import { answer } from "@blumfeld/service";
import { readOnlyProperty } from "../stores/index.ts";
import { type Call, type CatalogParts, flagOf, type Route } from "./call.ts";
import { refusal } from "./errors.ts";
import { type CommitRequest, checkedCommit, newUuid, rename, requireUnusedName } from "./names.ts";
import { visibleNamespace } from "./namespace-routes.ts";
import { checkedName, dottedName, type Name, stateRecord } from "./state.ts";
import {
  commitTransaction,
  planCommit,
  requireLocations,
  storeTables,
  type TableChange,
  tableCountAt,
} from "./table-commits.ts";
import type { MetadataFile } from "./warehouse.ts";

/** The response with a table's metadata, and with what the client needs to reach its files. */
async function tableResponse(
  call: Call,
  { fileAccess, warehouse }: CatalogParts,
  name: Name,
  { location, metadata, text }: Omit<MetadataFile, "location"> & { readonly location?: string },
  readOnlyReason?: string,
) {
  const config = {
    ...warehouse.addressesOf(metadata.location),
    ...(await fileAccess.keysFor(call.request, name, metadata.location)),
    [readOnlyProperty]: readOnlyReason,
  };
  // The metadata is JSON already, and may be large. So it is appended in place of the closing brace.
  const start = JSON.stringify({ "metadata-location": location, config }).slice(0, -1);
  return answer({ headers: { "content-type": "application/json" }, body: `${start},"metadata":${text}}` });
}

/** Stores a change, unless it changes nothing, and responds with the table. */
async function storeTable(call: Call, parts: CatalogParts, change: TableChange) {
  const { former, metadata, name } = change;
  const [file] = metadata === former?.metadata ? [former] : await storeTables(call, parts, [change]);
  return tableResponse(call, parts, name, file!);
}

/** Lists the tables of a namespace that the user may read. With `writer`, only those that it has committed to. */
async function list(call: Call, parts: CatalogParts) {
  const { namespace } = await visibleNamespace(call, parts, call.namespace);
  const writer = call.request.query.get("writer");
  const isWritten = (name: Name) => writer === null || parts.state.get("table", name).writers?.includes(writer);
  const { seesTable } = await call.visibility();
  const names = parts.state.children("table", namespace).filter(seesTable).filter(isWritten);
  return { identifiers: names.map((name) => ({ namespace, name: name.at(-1) })) };
}

/** Creates a table. With `stage-create`, it only returns the metadata, and a later commit creates the table. */
async function create(call: Call, parts: CatalogParts) {
  const { clock, state, warehouse } = parts;
  const body = call.body<NewTable & { name: string; location: string; "stage-create": boolean }>();
  const name = checkedName([...call.namespace, body.name]);
  const isStaged = flagOf("stage-create", body["stage-create"]);
  if (!isStaged) call.announce("create", "table", name);
  await call.require("write", name);
  requireUnusedName(state, "table", name);
  const uuid = newUuid(parts);
  const metadata = newMetadata(
    body as NewTable,
    uuid,
    body.location || warehouse.locationFor(name, uuid),
    clock.wallMs(),
  );
  const change = { name, metadata, former: null };
  if (!isStaged) return storeTable(call, parts, change);
  // The response may have a key to the location.
  await requireLocations(call, parts, [change]);
  await warehouse.prepareFolder(metadata.location);
  return tableResponse(call, parts, name, { metadata, text: writeExact(metadata) });
}

/** Returns a table's current metadata and the means to reach its files, and notes the access in the audit log. */
async function load(call: Call, parts: CatalogParts) {
  const { audit, inheritance, logger, state, tableOwners, warehouse } = parts;
  await call.require("read", call.table);
  const { name: user } = call.request.user;
  if (user !== null) audit.access(user, { operation: "read", type: "table", name: dottedName(call.table) }, true);
  const standing = await inheritance.settled(call.table);
  if (standing !== "own") {
    const reason = tableOwners.refusalText(call.table, standing);
    return tableResponse(call, parts, call.table, await inheritance.view(call.table), reason);
  }
  const file = await warehouse.read(state.get("table", call.table)["metadata-location"]);
  const { location } = file;
  const isCurrent = () =>
    state.names("table").some((name) => state.get("table", name)["metadata-location"] === location);
  try {
    // A registered table's file outside the warehouse is not the catalog's to write.
    if (warehouse.contains(location) && (await warehouse.restore(file, isCurrent)))
      logger.warn({ location }, "a table's metadata file was missing, and is written again");
  } catch (err) {
    logger.warn({ location, err }, "a table's metadata file cannot be checked or written again");
  }
  return tableResponse(call, parts, call.table, file);
}

/** Checks the requirements and applies the updates. With `assert-create`, the commit creates the table. */
async function commit(call: Call, parts: CatalogParts) {
  const { state } = parts;
  const name = call.table;
  call.announce("write", "table", name);
  await call.require("write", name);
  const { requirements, updates } = checkedCommit(name, call.body<CommitRequest<Update>>());
  const actions = new Set(updates.map(({ action }) => String(action)));
  call.announce(state.has("table", name) ? "write" : "create", "table", name, [...actions].join(", "));
  const store = async () => storeTable(call, parts, await planCommit(parts, name, { requirements, updates }));
  return parts.splitCommits.watch(call.request, name, store);
}

/**
 * Drops a table. Its files are purged only on request, and only if they are in a folder of its own that the catalog has
 * chosen. Those of another cluster's table always stay.
 */
async function drop(call: Call, { logger, state, tableOwners, warehouse, write }: CatalogParts) {
  const name = call.table;
  const asksForPurge = flagOf("purgeRequested", call.request.query.get("purgeRequested") || null);
  call.announce("delete", "table", name, asksForPurge ? "with its files" : "without its files");
  await call.require("delete", name);
  const { location, "metadata-location": file } = state.get("table", name);
  const isPurged = asksForPurge && (await tableOwners.standingOf(state.get("table", name))) === "own";
  if (isPurged) {
    const { metadata } = await warehouse.read(file);
    const hasOwnFolder =
      warehouse.contains(location) && location.endsWith(metadata["table-uuid"]) && tableCountAt(state, location) === 1;
    if (!hasOwnFolder || !isGcEnabled(metadata.properties))
      throw refusal(
        "BadRequest",
        `others may use the files in ${location}; drop the table without purging, and remove them yourself`,
      );
  }
  await write([stateRecord("table", name, null), ...tableOwners.outlineRecords(location, null)]);
  if (isPurged)
    await warehouse
      .purge(location)
      .catch((err: unknown) => logger.warn({ location, err }, "the files of a dropped table were not removed"));
}

/**
 * Adds a table whose metadata file exists already. Only an administrator may do this, because the request chooses the
 * table's location.
 */
async function register(call: Call, parts: CatalogParts) {
  const { state, warehouse, write } = parts;
  await call.requireAdministrator("register a table's files");
  const body = call.body<{ name: string; "metadata-location": string; overwrite: boolean }>();
  const name = checkedName([...call.namespace, body.name]);
  call.announce("register", "table", name, String(body["metadata-location"]));
  if (!flagOf("overwrite", body.overwrite) || !state.has("table", name)) requireUnusedName(state, "table", name);
  const file = await warehouse.read(String(body["metadata-location"]));
  checkMetadata(file.metadata);
  const isRegistered = true;
  await write(parts.tableOwners.recordsOf(name, file, isRegistered));
  return tableResponse(call, parts, name, file);
}

export const tablePath = "/namespaces/:namespace/tables/:table";

export const tableRoutes: readonly Route[] = [
  ["GET", "/namespaces/:namespace/tables", list],
  ["POST", "/namespaces/:namespace/tables", create],
  ["GET", tablePath, load],
  ["POST", tablePath, commit],
  ["DELETE", tablePath, drop],
  ["POST", "/namespaces/:namespace/register", register],
  ["POST", "/tables/rename", (call, parts) => rename("table", call, parts)],
  ["POST", "/transactions/commit", commitTransaction],
];
