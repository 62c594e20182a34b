// Makes one inherited table this catalog's own, in the first of three ways that is possible:
//
//   take      A successor of the owner fences it, and continues in the same folder.
//   copy      The table moves to a new folder, and the old one is only read. This is safe even if its owner still runs.
//   rebuild   No state of the table is whole, so its sinks fill its outline again.
import { createHash } from "node:crypto";
import { parseExact } from "@blumfeld/core/json";
import {
  headOf,
  LakeUnavailable,
  type Recovery,
  readMetadata,
  recoveryProperty,
  type Store,
  type TableMetadata,
  TableProblem,
  versionOf,
} from "@blumfeld/iceberg/format";
import { nameIn, orMissing, relocate, type StoredState, statesNear } from "@blumfeld/iceberg/recovery";
import { type Delivery, deliveryTopic } from "../delivery/delivery.ts";
import { isBelow, isInFolder, servedBucket, servedFolderProperty, storedLocation } from "../stores/index.ts";
import type { Name, TableEntry } from "./state.ts";
import type { TableOwners } from "./table-owners.ts";
import type { MetadataFile, Warehouse } from "./warehouse.ts";

export interface AdoptionParts {
  readonly tableOwners: TableOwners;
  readonly warehouse: Warehouse;
  readonly delivery: Pick<Delivery, "locations" | "presence" | "source">;
  /** Whether a promotion or the user has said that this cluster replaces its original. */
  readonly isSuccessor: boolean;
  readonly signal: AbortSignal;
}

type Source = Pick<Store, "list" | "read">;

/** The folders that a catalog chooses end with the table's UUID. */
const isCatalogsChoice = (location: string): boolean => /-[\da-f-]{36}$/.test(location);

/** Resolves with the table's new metadata file, or with null if a rehearsal reads the table where it is. */
export async function adopt(parts: AdoptionParts, name: Name, entry: TableEntry): Promise<MetadataFile | null> {
  const { isSuccessor, tableOwners, warehouse } = parts;
  const { isRehearsal, topicId } = tableOwners.identity;
  const { location } = entry;
  const followed = await copiedAfterMove(parts, name, entry);
  if (followed !== null) {
    await tableOwners.claim(followed.location);
    return warehouse.write(followed, null);
  }
  if (!isInFolder(location) && isInFolder(warehouse.root) && isCatalogsChoice(location) && !warehouse.hasEndpoint)
    throw new TableProblem(`it is in ${location}; give the catalog the settings warehouse and s3.… of the original`);
  const isServed = location.startsWith(`s3://${servedBucket}/`);
  if (isServed && !entry.folder && warehouse.folder === null)
    throw new TableProblem("it was served from a folder; set the catalog's warehouse to that folder");
  const isShared = !isInFolder(location) || warehouse.contains(location) || !(isServed || isCatalogsChoice(location));
  if (isShared && isRehearsal && ((await stateInPlace(warehouse, entry)) !== null || !isInFolder(location)))
    return null;
  // A catalog of release 0.4 writes no owner, and would not heed one.
  const owner = isShared && !isRehearsal ? await tableOwners.ownerAt(location) : null;
  if (owner === topicId || (isSuccessor && owner === entry.owner)) {
    await tableOwners.claim(location);
    const state = await stateInPlace(warehouse, entry);
    if (state !== null)
      return warehouse.write(marked(state.metadata, state.recovery), null, versionOf(state.newestFile) + 1);
  }
  const metadata = (await copied(parts, name, entry)) ?? rebuilt(parts, name, entry);
  await tableOwners.claim(metadata.location);
  return warehouse.write(metadata, null);
}

/** The best state of a table whose files stay where they are. Null if there is none. */
export async function stateInPlace({ files }: Warehouse, entry: TableEntry): Promise<StoredState | null> {
  for (const state of await statesNear(files, entry, true)) {
    const list = headOf(state.metadata)?.["manifest-list"];
    if (list === undefined) return state;
    if (isBelow(list, entry.location) && (await orMissing(files.read(list, { start: 0, end: 1 }))) === null) continue;
    return state;
  }
  return null;
}

/** An exact copy of a table that has yet to catch up after an earlier recovery has to catch up too. */
const marked = (metadata: TableMetadata, recovery: Recovery): TableMetadata => ({
  ...metadata,
  properties: {
    [recoveryProperty]: "exact",
    ...metadata.properties,
    ...(recovery !== "exact" && { [recoveryProperty]: recovery }),
  },
});

/** A folder that no other cluster chooses. An interrupted copy gets the same one again, and so leaves nothing behind. */
function newLocation({ tableOwners, warehouse }: AdoptionParts, name: Name, entry: TableEntry, uuid: string): string {
  const tag = createHash("sha256")
    .update(tableOwners.identity.topicId + entry["metadata-location"])
    .digest("hex");
  return warehouse.locationFor(name, `${tag.slice(0, 12)}-${uuid}`);
}

/**
 * The files of a table name each other by absolute paths, so a table whose warehouse was moved is written anew. Null if
 * it was not moved, or if it comes from another cluster, which may have a better state of it.
 */
async function copiedAfterMove(parts: AdoptionParts, name: Name, entry: TableEntry): Promise<TableMetadata | null> {
  const { signal, tableOwners, warehouse } = parts;
  const { isCopy, topicId } = tableOwners.identity;
  const isOwn = entry.owner === undefined ? !isCopy : entry.owner === topicId;
  const moved = isOwn ? await warehouse.movedLocationOf(entry) : null;
  if (moved === null) return null;
  const here = (file: string): string => `${moved}/${nameIn(entry.location, file)}`;
  const read: Source["read"] = (file, range) =>
    signal.aborted ? Promise.reject(signal.reason) : warehouse.files.read(here(file), range);
  const { metadata } = await warehouse.read(here(entry["metadata-location"]));
  const location = newLocation(parts, name, entry, metadata["table-uuid"]);
  const copy = await relocate(metadata, { read }, warehouse.replacingFiles, location);
  if (copy !== null) return copy;
  throw new TableProblem(`it was moved from ${entry.location} to ${moved} without some of its files; move them too`);
}

async function copied(parts: AdoptionParts, name: Name, entry: TableEntry): Promise<TableMetadata | null> {
  const { delivery, signal, warehouse } = parts;
  const delivered: Source = {
    read: delivery.source.read,
    async *list(folder) {
      yield* delivery.locations.filter((file) => isBelow(file, folder));
    },
  };
  const statesIn = async (source: Source) =>
    (await statesNear(source, entry, false)).map((state) => ({ ...state, source }));
  const states = await statesIn(delivered);
  // A served table is in the original's folder, or in this catalog's if somebody has moved the files.
  const folders = new Set([entry.folder, warehouse.folder ?? entry.folder]);
  for (const folder of folders)
    try {
      states.push(...(await statesIn(storedIn(warehouse.files, folder))));
    } catch (error) {
      // The original's folder may belong to another user of this machine.
      if (!(error instanceof LakeUnavailable) || states.length === 0) throw error;
    }
  // A sink catches up with an earlier state by itself. The rows of other writers are only in a later one.
  const order: Recovery[] = entry.hasOtherWriters ? ["exact", "later", "earlier"] : ["exact", "earlier", "later"];
  const rankOf = ({ isPreferred, recovery }: StoredState): number => (isPreferred ? -1 : order.indexOf(recovery));
  states.sort((one, other) => rankOf(one) - rankOf(other));
  for (const { metadata, recovery, source } of states) {
    if (metadata.location !== entry.location) continue;
    const read: Source["read"] = (file, range) =>
      signal.aborted ? Promise.reject(signal.reason) : source.read(file, range);
    const location = newLocation(parts, name, entry, metadata["table-uuid"]);
    const moved = await relocate(metadata, { read }, warehouse.replacingFiles, location);
    if (moved !== null) return marked(moved, recovery);
  }
  return null;
}

/** Reads the locations of a served folder from `folder`, if that is given. */
function storedIn(files: Store, folder = ""): Source {
  const stored = (location: string): string => storedLocation(location, { [servedFolderProperty]: folder });
  return {
    read: (location, range) => files.read(stored(location), range),
    async *list(parent, prefix) {
      for await (const file of files.list(stored(parent), prefix)) yield parent + file.slice(stored(parent).length);
    },
  };
}

function rebuilt(parts: AdoptionParts, name: Name, entry: TableEntry): TableMetadata {
  const { tableOwners } = parts;
  const outline = tableOwners.outlineAt(entry.location);
  const lost = `its files in ${entry.location} are missing`;
  if (parts.delivery.presence === "hidden")
    throw new TableProblem(`${lost}; allow the catalog's user to read the topic ${deliveryTopic}, which may have them`);
  if (entry.hasOtherWriters)
    throw new TableProblem(`${lost}; put them back, or drop the table and fill it with a new connector or job`);
  if (outline === null)
    throw new TableProblem(
      `${lost}, and a copy of release 0.4 lacks its definition. Put the files back. Or, if its topics still have all records, fill it again: run \`blum connector stop SINK\`, drop the table, run \`blum connector offsets SINK --reset\`, and resume the sink`,
    );
  // No connector runs in a rehearsal, so the table would stay empty and look whole.
  if (tableOwners.identity.isRehearsal)
    throw new TableProblem(`${lost}; a primary would fill it again from its topics`);
  const metadata = readMetadata(parseExact(outline));
  return marked({ ...metadata, location: newLocation(parts, name, entry, metadata["table-uuid"]) }, "rebuilt");
}
