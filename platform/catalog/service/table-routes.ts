// The routes of Iceberg's REST API for tables. A commit checks its requirements, writes the new metadata file, and then
// the record in the catalog's topic that names it. `call.require` rejects unless the user has a permission.
// `call.announce` tells the audit log what is about to change; it comes early so that a refusal is audited too, and may
// be repeated with details.
import { hyphenated, randomUuid } from "@blumfeld/core/base";
import { writeExact } from "@blumfeld/core/json";
import {
  applyUpdates,
  blankMetadata,
  type Commit,
  checkMetadata,
  checkRequirements,
  isGcEnabled,
  type NewTable,
  newMetadata,
  type TableMetadata,
} from "@blumfeld/iceberg/format";
import { answer } from "@blumfeld/service";
import { isBelow, readOnlyProperty } from "../stores/index.ts";
import type { Call, CatalogParts, Route } from "./call.ts";
import { refusal } from "./errors.ts";
import { visibleNamespace } from "./namespace-routes.ts";
import { type CatalogState, checkedName, dottedName, type Name, stateRecord } from "./state.ts";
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

/** Throws a 404 if the table's namespace does not exist, and a 409 if it has a table with this name. */
function requireUnusedName(state: CatalogState, name: Name): void {
  state.get("namespace", name.slice(0, -1));
  if (state.has("table", name)) throw refusal("AlreadyExists", `Table already exists: ${dottedName(name)}`);
}

/** How many tables are at this location or below it. Case does not count, because some disks ignore it. */
const tableCountAt = (state: CatalogState, location: string): number =>
  state
    .names("table")
    .filter((name) => isBelow(`${state.get("table", name).location}/`.toLowerCase(), location.toLowerCase())).length;

/**
 * Writes a table's next metadata file, and then the record that names it. `former` is null for a new table. Only an
 * administrator may choose a location, because the catalog and the services write there with their own permissions.
 */
async function storeTable(
  call: Call,
  parts: CatalogParts,
  name: Name,
  metadata: TableMetadata,
  former: MetadataFile | null,
) {
  const { logger, state, tableOwners, warehouse } = parts;
  const { location, "table-uuid": uuid } = metadata;
  // The location needs no administrator if it is the unused one that the catalog assigns, or if it stays the same.
  const needsNoAdministrator =
    former === null
      ? location === warehouse.locationFor(name, uuid) && tableCountAt(state, location) === 0
      : location === former.metadata.location;
  if (!needsNoAdministrator) await call.requireAdministrator("choose the location of a table");
  if (!needsNoAdministrator && tableOwners.identity.isRehearsal)
    throw refusal("Forbidden", `this cluster is a rehearsal, and does not write to ${location}; omit the location`);
  const file = await warehouse.write(metadata, former);
  await tableOwners.confirm(name, location);
  await parts.write(tableOwners.recordsOf(name, file));
  if (former !== null)
    await warehouse
      .removeOutdated(former.metadata, file.metadata)
      .catch((err: unknown) => logger.warn({ table: dottedName(name), err }, "old metadata files were not removed"));
  return tableResponse(call, parts, name, file);
}

/** Returns a random UUID with hyphens, as Iceberg writes it. `randomUuid` gives Kafka's form, which is base64. */
const newUuid = ({ random }: CatalogParts): string =>
  hyphenated(Buffer.from(randomUuid(random), "base64url").toString("hex"));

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
  if (body["stage-create"] !== true) call.announce("create", "table", name);
  await call.require("write", name);
  requireUnusedName(state, name);
  const uuid = newUuid(parts);
  const metadata = newMetadata(
    body as NewTable,
    uuid,
    body.location || warehouse.locationFor(name, uuid),
    clock.wallMs(),
  );
  return body["stage-create"] === true
    ? tableResponse(call, parts, name, { metadata, text: writeExact(metadata) })
    : storeTable(call, parts, name, metadata, null);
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
  const { clock, state, warehouse } = parts;
  const name = call.table;
  call.announce("write", "table", name);
  await call.require("write", name);
  const { requirements = [], updates = [] } = call.body<Commit>();
  if (![requirements, updates].every((given) => Array.isArray(given) && !given.includes(null)))
    throw refusal("BadRequest", "requirements and updates must be lists of objects");
  const actions = new Set(updates.map(({ action }) => String(action)));
  call.announce(state.has("table", name) ? "write" : "create", "table", name, [...actions].join(", "));
  if (!state.has("table", name) && requirements.some(({ type }) => type === "assert-create")) {
    requireUnusedName(state, name);
    const uuid = newUuid(parts);
    const blank = { ...blankMetadata, "table-uuid": uuid, location: warehouse.locationFor(name, uuid) };
    return storeTable(call, parts, name, applyUpdates(blank, updates, clock.wallMs()), null);
  }
  await parts.tableOwners.requireOwn(name);
  const former = await warehouse.read(state.get("table", name)["metadata-location"]);
  checkRequirements(former.metadata, requirements);
  const metadata = applyUpdates(former.metadata, updates, clock.wallMs());
  return metadata === former.metadata
    ? tableResponse(call, parts, name, former)
    : storeTable(call, parts, name, metadata, former);
}

/**
 * Drops a table. Its files are purged only on request, and only if they are in a folder of its own that the catalog has
 * chosen. Those of another cluster's table always stay.
 */
async function drop(call: Call, { logger, state, tableOwners, warehouse, write }: CatalogParts) {
  const name = call.table;
  const asksForPurge = call.request.query.get("purgeRequested")?.toLowerCase() === "true";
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
  if (body.overwrite !== true || !state.has("table", name)) requireUnusedName(state, name);
  const file = await warehouse.read(String(body["metadata-location"]));
  checkMetadata(file.metadata);
  const isRegistered = true;
  await write(parts.tableOwners.recordsOf(name, file, isRegistered));
  return tableResponse(call, parts, name, file);
}

/**
 * Moves a table's entry to another name in one write. Its files stay where they are. The user must be permitted to read
 * and delete the old name, and to write the new one.
 */
async function rename(call: Call, { state, write }: CatalogParts) {
  const body = call.body<Record<"source" | "destination", { namespace: Name; name: string }>>();
  const nameOf = (given: typeof body.source): Name => checkedName([...checkedName(given?.namespace), given?.name]);
  const from = nameOf(body.source);
  const to = nameOf(body.destination);
  call.announce("rename", "table", from, `to ${dottedName(to)}`);
  await call.require("delete", from);
  await call.require("read", from);
  await call.require("write", to);
  const entry = state.get("table", from);
  requireUnusedName(state, to);
  await write([stateRecord("table", to, entry), stateRecord("table", from, null)]);
}

export const tableRoutes: readonly Route[] = [
  ["GET", "/namespaces/:namespace/tables", list],
  ["POST", "/namespaces/:namespace/tables", create],
  ["GET", "/namespaces/:namespace/tables/:table", load],
  ["POST", "/namespaces/:namespace/tables/:table", commit],
  ["DELETE", "/namespaces/:namespace/tables/:table", drop],
  ["POST", "/namespaces/:namespace/register", register],
  ["POST", "/tables/rename", rename],
];
