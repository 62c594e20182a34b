// Lets a writer make many commits that readers see as one. Its *staged* commits go to a branch of their own. Iceberg has
// one current schema and one set of properties for all branches, so the staged ones wait in properties with a prefix.
//
// The writer and its maintenance need not know of this. They get metadata in which the staged state is the table's, and
// their commits are translated back. Does no I/O.
import { createHash } from "node:crypto";
import {
  allFields,
  type Commit,
  type Properties,
  type Requirement,
  refOf,
  type Schema,
  type SnapshotRef,
  type TableMetadata,
  TableProblem,
  type Update,
  unchangedRefs,
} from "../format/index.ts";
import type { TableUse } from "./table-view.ts";

/** Among the staged properties, this has the fingerprint of the staged schema. */
const schemaProperty = "schema";

/** The names of all writers' staging branches and staged properties begin with this. */
export const stagingPrefix = "blumfeld-staged-";

const stagingBranchOf = ({ writer }: TableUse): string => stagingPrefix + writer;
const prefixOf = (use: TableUse): string => `${stagingBranchOf(use)}/`;

export const hasStaged = (stored: TableMetadata, use: TableUse): boolean =>
  refOf(stored, stagingBranchOf(use)) !== undefined;

/** Whether the staging branch was dropped, which leaves its properties and takes the writer's offsets back. */
export const hasLostStaged = (metadata: TableMetadata, use: TableUse): boolean =>
  !hasStaged(metadata, use) && stagedNamesOf(metadata, use).length > 0;

/** The catalog chooses a new schema's id, so the commit that adds the schema can name it only by its content. */
function fingerprintOf(schema: Schema): string {
  const fields = allFields(schema).map(({ id, name, required, type }) => [
    id,
    name,
    required,
    typeof type === "string" ? type.replaceAll(" ", "") : type.type,
  ]);
  const key = (schema["identifier-field-ids"] ?? []).toSorted();
  return createHash("sha256")
    .update(JSON.stringify([fields, key]))
    .digest("base64url");
}

const stagedNamesOf = ({ properties }: TableMetadata, use: TableUse): string[] =>
  Object.keys(properties).filter((name) => name.startsWith(prefixOf(use)));

/** The schema and the properties that the staged commits have set. */
function stagedStateOf(stored: TableMetadata, use: TableUse): { schemaId: number; properties: Properties } {
  const { [schemaProperty]: fingerprint, ...properties } = Object.fromEntries(
    stagedNamesOf(stored, use).map((name) => [name.slice(prefixOf(use).length), stored.properties[name]!]),
  );
  if (fingerprint === undefined) return { schemaId: stored["current-schema-id"], properties };
  const schemaId = stored.schemas.findLast((schema) => fingerprintOf(schema) === fingerprint)?.["schema-id"];
  if (schemaId === undefined)
    throw new TableProblem(
      `the table ${use.name} has lost the schema of its branch ${stagingBranchOf(use)}; drop that branch`,
    );
  return { schemaId, properties };
}

/**
 * Returns the table as its writer sees it. The writer's branch and the staging branch exchange their snapshots. That of
 * the readers becomes a tag, so it does not expire.
 */
export function withStaged(stored: TableMetadata, use: TableUse): TableMetadata {
  if (!hasStaged(stored, use)) return stored;
  const staging = stagingBranchOf(use);
  const { [staging]: staged, ...others } = stored.refs;
  const visible = refOf(stored, use.branch);
  const { properties, schemaId } = stagedStateOf(stored, use);
  const refs: Record<string, SnapshotRef> = { ...others, [use.branch]: { ...visible, ...staged! } };
  if (visible !== undefined) refs[staging] = { type: "tag", "snapshot-id": visible["snapshot-id"] };
  return { ...stored, refs, "current-schema-id": schemaId, properties: { ...stored.properties, ...properties } };
}

/**
 * Translates a commit that was planned for `withStaged(stored)`. If `isStaged`, readers see nothing of it. Otherwise
 * they see it together with all that was staged before.
 */
export function storedCommit(stored: TableMetadata, use: TableUse, commit: Commit, isStaged: boolean): Commit {
  const wasStaged = hasStaged(stored, use);
  if (!wasStaged && !isStaged) return commit;
  const staging = stagingBranchOf(use);
  const requirements = requirementsFor(stored, [use.branch, staging], commit.requirements);
  const removals = stagedNamesOf(stored, use);
  const cleaning: Update[] = removals.length === 0 ? [] : [{ action: "remove-properties", removals }];
  if (isStaged) {
    // If somebody has dropped an earlier staging branch, its properties are still there.
    return { requirements, updates: [...(wasStaged ? [] : cleaning), ...stagedUpdates(stored, use, commit.updates)] };
  }
  const { properties, schemaId } = stagedStateOf(stored, use);
  return {
    requirements,
    updates: [
      ...cleaning,
      { action: "set-properties", updates: properties },
      { action: "set-current-schema", "schema-id": schemaId },
      ...commit.updates,
      { action: "remove-snapshot-ref", "ref-name": staging },
    ],
  };
}

/** Requires that both branches and the readers' schema are as they are stored, and not as the writer sees them. */
function requirementsFor(stored: TableMetadata, branches: string[], planned: readonly Requirement[]): Requirement[] {
  const isReplaced = ({ ref, type }: Requirement): boolean =>
    type === "assert-table-uuid" || type === "assert-current-schema-id" || branches.some((name) => name === ref);
  return [
    ...unchangedRefs(stored, branches),
    { type: "assert-current-schema-id", "current-schema-id": stored["current-schema-id"] },
    ...planned.filter((requirement) => !isReplaced(requirement)),
  ];
}

function stagedUpdates(stored: TableMetadata, use: TableUse, updates: readonly Update[]): Update[] {
  const staged = (properties: Properties): Update => ({
    action: "set-properties",
    updates: Object.fromEntries(Object.entries(properties).map(([name, value]) => [prefixOf(use) + name, value])),
  });
  return updates.map((update) => {
    if (update.action === "set-properties") return staged(update.updates);
    if (update.action === "set-snapshot-ref" && update["ref-name"] === use.branch)
      return { ...update, "ref-name": stagingBranchOf(use) };
    if (update.action !== "set-current-schema") return update;
    // An id that the table lacks is -1, which means the schema that this commit adds.
    const schema =
      stored.schemas.find((one) => one["schema-id"] === update["schema-id"]) ??
      updates.findLast((one) => one.action === "add-schema")!.schema;
    return staged({ [schemaProperty]: fingerprintOf(schema) });
  });
}
