// Commits to one table or to several. All requirements and permissions are checked first. Then the metadata files are
// written, and last the records that name them, in one transaction of the catalog's topic.
import { readAhead, sideBySide } from "@blumfeld/core/base";
import {
  applyUpdates,
  blankMetadata,
  type Commit,
  checkRequirements,
  lastTransactionOf,
  metadataBytesMax,
  type TableMetadata,
  type Update,
  withTransaction,
} from "@blumfeld/iceberg/format";
import { isBelow } from "../stores/index.ts";
import type { Call, CatalogParts } from "./call.ts";
import { refusal } from "./errors.ts";
import {
  type CommitRequest,
  checkedCommit,
  nameOf,
  newUuid,
  requireChoiceOfLocation,
  requireUnusedName,
} from "./names.ts";
import { type CatalogState, dottedName, type Name } from "./state.ts";
import type { MetadataFile } from "./warehouse.ts";

export interface TableChange {
  readonly name: Name;
  /** The same object as that of `former` if nothing changes. */
  readonly metadata: TableMetadata;
  /** Null for a new table. */
  readonly former: MetadataFile | null;
}

const transactionTablesMax = 100;
/** The size of a table's metadata is not known before it is read. */
const plannedAtOnce = 8;

/** Case does not count, because some disks ignore it. */
const isAt = (inner: string, location: string): boolean => isBelow(`${inner}/`.toLowerCase(), location.toLowerCase());

/** How many tables are at this location or below it. */
export const tableCountAt = (state: CatalogState, location: string): number =>
  state.names("table").filter((name) => isAt(state.get("table", name).location, location)).length;

/** Checks the requirements and applies the updates, but stores nothing. `assert-create` asks for a new table. */
export async function planCommit(parts: CatalogParts, name: Name, commit: Commit): Promise<TableChange> {
  const { clock, state, tableOwners, warehouse } = parts;
  const { requirements, updates } = commit;
  const others = requirements.filter(({ type }) => type !== "assert-create");
  if (!state.has("table", name) && others.length < requirements.length) {
    requireUnusedName(state, "table", name);
    const uuid = newUuid(parts);
    const blank = { ...blankMetadata, "table-uuid": uuid, location: warehouse.locationFor(name, uuid) };
    const metadata = applyUpdates(blank, updates, clock.wallMs());
    // They can only be about the staged table, which has no snapshots.
    checkRequirements({ ...metadata, refs: {} }, others);
    return { name, metadata, former: null };
  }
  await tableOwners.requireOwn(name);
  const former = await warehouse.read(state.get("table", name)["metadata-location"]);
  checkRequirements(former.metadata, requirements);
  return { name, metadata: applyUpdates(former.metadata, updates, clock.wallMs()), former };
}

/** A location needs no administrator if it is the unused one that the catalog assigns, or if it stays the same. */
export async function requireLocations(
  call: Call,
  parts: CatalogParts,
  changes: readonly TableChange[],
): Promise<void> {
  for (const { former, metadata, name } of changes) {
    const { location, "table-uuid": uuid } = metadata;
    if (location === former?.metadata.location) continue;
    const isAssigned = former === null && location === parts.warehouse.locationFor(name, uuid);
    const isShared = changes.some((other) => other.name !== name && isAt(other.metadata.location, location));
    if (!isAssigned || isShared || tableCountAt(parts.state, location) > 0)
      await requireChoiceOfLocation(call, parts, "table", location);
  }
}

/** Stores all of these changes or none, and returns their metadata files. */
export async function storeTables(call: Call, parts: CatalogParts, changes: readonly TableChange[]) {
  const { logger, tableOwners, warehouse } = parts;
  await requireLocations(call, parts, changes);
  const written = await sideBySide(changes, async (change) => ({
    ...change,
    file: await warehouse.write(change.metadata, change.former),
  }));
  await sideBySide(written, ({ metadata, name }) => tableOwners.confirm(name, metadata.location));
  await parts.write(written.flatMap(({ file, name }) => tableOwners.recordsOf(name, file)));
  await sideBySide(written, async ({ file, former, name }) => {
    if (former === null) return;
    await warehouse
      .removeOutdated(former.metadata, file.metadata)
      .catch((err: unknown) => logger.warn({ table: dottedName(name), err }, "old metadata files were not removed"));
  });
  return written.map(({ file }) => file);
}

/** The route of a transaction. The user needs the permission to write each of its tables. */
export async function commitTransaction(call: Call, parts: CatalogParts): Promise<void> {
  const commits = commitsIn(call);
  const what = `in a transaction on ${commits.map(({ name }) => dottedName(name)).join(", ")}`;
  for (const { name } of commits) {
    call.announce("write", "table", name, what);
    await call.require("write", name);
  }
  const changes: TableChange[] = [];
  let bytes = 0;
  const plan = (commit: (typeof commits)[number]) => planCommit(parts, commit.name, commit);
  for await (const change of readAhead(commits, plan, { countMax: plannedAtOnce })) {
    bytes += change.former?.text.length ?? 0;
    if (bytes > metadataBytesMax)
      throw refusal("BadRequest", `the tables have more than ${metadataBytesMax} bytes of metadata; expire snapshots`);
    if (change.metadata !== change.former?.metadata) changes.push(change);
  }
  if (changes.length > 0) await storeTables(call, parts, changes.length === 1 ? changes : noted(parts, changes));
  // The request's own entry in the audit log is that of the last table.
  for (const { name } of commits.slice(0, -1))
    parts.audit.change(call.request.user.name, { operation: "write", type: "table", name: dottedName(name) }, 204, {
      what,
    });
}

function commitsIn(call: Call): (Commit & { readonly name: Name })[] {
  const { "table-changes": requests } = call.body<{ "table-changes": CommitRequest<Update>[] }>();
  if (!Array.isArray(requests) || !requests.every((request) => request?.identifier))
    throw refusal("BadRequest", "table-changes must be a list of commits, each with an identifier");
  if (requests.length > transactionTablesMax)
    throw refusal(
      "BadRequest",
      `table-changes has ${requests.length} tables, and ${transactionTablesMax} are allowed; split the transaction`,
    );
  const seen = new Set<string>();
  return requests.map((request) => {
    const name = nameOf(request.identifier);
    const key = JSON.stringify(name);
    if (seen.has(key))
      throw refusal("BadRequest", `table-changes has ${dottedName(name)} twice; put its updates into one commit`);
    seen.add(key);
    return { name, ...checkedCommit(name, request) };
  });
}

function noted({ random }: CatalogParts, changes: readonly TableChange[]): TableChange[] {
  const transaction = {
    id: random.bytes(8).toString("hex"),
    sequence: Math.max(...changes.map(({ metadata }) => lastTransactionOf(metadata))) + 1,
    tables: changes.map(({ metadata }) => metadata["table-uuid"]),
  };
  return changes.map(({ former, metadata, name }) => ({
    name,
    former,
    metadata: withTransaction(former?.metadata ?? null, metadata, transaction),
  }));
}
