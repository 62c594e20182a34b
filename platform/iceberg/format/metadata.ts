// A table's metadata, with the names that it has in JSON. Members that are not named here are kept as they are.
import { type Schema, TableProblem } from "./types.ts";

/** Has 63 bits. It is a number if that is exact and otherwise a bigint, so `===` compares two ids. */
export type SnapshotId = number | bigint;
export type Properties = Readonly<Record<string, string>>;

export interface PartitionField {
  readonly name: string;
  readonly transform: string;
  readonly "source-id": number;
  readonly "field-id": number;
}

export interface PartitionSpec {
  readonly "spec-id": number;
  readonly fields: readonly PartitionField[];
}

export interface SortOrder {
  readonly "order-id": number;
  readonly fields: readonly { readonly "source-id": number }[];
}

export interface Snapshot {
  readonly "snapshot-id": SnapshotId;
  readonly "parent-snapshot-id"?: SnapshotId | undefined;
  readonly "sequence-number"?: number;
  readonly "timestamp-ms": number;
  readonly "manifest-list": string;
  readonly "schema-id"?: number;
  readonly "first-row-id"?: number;
  readonly "added-rows"?: number;
  readonly summary?: Properties;
}

export interface SnapshotRef {
  readonly "snapshot-id": SnapshotId;
  readonly type: "branch" | "tag";
  readonly "min-snapshots-to-keep"?: number;
  readonly "max-snapshot-age-ms"?: number;
}

export interface StatisticsFile {
  readonly "snapshot-id": SnapshotId;
}

export interface TableMetadata {
  readonly "format-version": number;
  readonly "table-uuid": string;
  readonly location: string;
  readonly "last-sequence-number": number;
  readonly "last-updated-ms": number;
  readonly "last-column-id": number;
  readonly "current-schema-id": number;
  readonly schemas: readonly Schema[];
  readonly "default-spec-id": number;
  readonly "partition-specs": readonly PartitionSpec[];
  readonly "last-partition-id": number;
  readonly "default-sort-order-id": number;
  readonly "sort-orders": readonly SortOrder[];
  readonly properties: Properties;
  readonly "current-snapshot-id": SnapshotId | null;
  readonly "next-row-id"?: number;
  readonly refs: Readonly<Record<string, SnapshotRef>>;
  readonly snapshots: readonly Snapshot[];
  readonly statistics: readonly StatisticsFile[];
  readonly "partition-statistics": readonly StatisticsFile[];
  readonly "snapshot-log": readonly { readonly "timestamp-ms": number; readonly "snapshot-id": SnapshotId }[];
  readonly "metadata-log": readonly { readonly "timestamp-ms": number; readonly "metadata-file": string }[];
}

/** What the first updates of a table are applied to. */
export const blankMetadata: TableMetadata = {
  "format-version": 2,
  "table-uuid": "",
  location: "",
  "last-sequence-number": 0,
  "last-updated-ms": 0,
  "last-column-id": 0,
  "current-schema-id": -1,
  schemas: [],
  "default-spec-id": -1,
  "partition-specs": [],
  "last-partition-id": 999,
  "default-sort-order-id": -1,
  "sort-orders": [],
  properties: {},
  "current-snapshot-id": -1,
  refs: {},
  snapshots: [],
  statistics: [],
  "partition-statistics": [],
  "snapshot-log": [],
  "metadata-log": [],
};

/** Takes parsed JSON, and adds the members that writers may omit. */
export function readMetadata(json: unknown): TableMetadata {
  const given = Object.fromEntries(Object.entries(json ?? {}).filter(([, member]) => member !== null));
  if (typeof given["format-version"] !== "number" || typeof given.location !== "string")
    throw new TableProblem("this is not the metadata of an Iceberg table: it lacks format-version or location");
  const metadata: TableMetadata = { ...blankMetadata, ...given };
  // The nulls were removed above, and the default is -1.
  const current = metadata["current-snapshot-id"]!;
  // The parser returns a large integer as a bigint. An id that is an unsafe number was therefore written with a
  // fraction or an exponent, and may have lost digits.
  if (typeof current === "number" && !Number.isSafeInteger(current))
    throw new TableProblem(
      `the snapshot id ${current} is not written as an integer; use the file as its writer left it`,
    );
  if (current === -1 || refOf(metadata, "main") !== undefined) return metadata;
  // Older writers name the current snapshot without a branch.
  return { ...metadata, refs: { ...metadata.refs, main: { "snapshot-id": current, type: "branch" } } };
}

/** Valid metadata has this schema. `checkMetadata` refuses any other. */
export const currentSchema = (metadata: TableMetadata): Schema =>
  metadata.schemas.find((schema) => schema["schema-id"] === metadata["current-schema-id"])!;

/** The partition spec with this id, or the default one. Valid metadata has it. */
export const specOf = (metadata: TableMetadata, id = metadata["default-spec-id"]): PartitionSpec =>
  metadata["partition-specs"].find((spec) => spec["spec-id"] === id)!;

export const refOf = ({ refs }: TableMetadata, name: string): SnapshotRef | undefined =>
  Object.hasOwn(refs, name) ? refs[name] : undefined;

export const snapshotOf = ({ snapshots }: TableMetadata, id: SnapshotId | undefined): Snapshot | undefined =>
  snapshots.findLast((snapshot) => snapshot["snapshot-id"] === id);

/** The newest snapshot of a branch. A branch that does not exist yet begins at `main`. */
export const headOf = (metadata: TableMetadata, branch = "main"): Snapshot | undefined =>
  snapshotOf(metadata, (refOf(metadata, branch) ?? refOf(metadata, "main"))?.["snapshot-id"]);

export const sequenceOf = (snapshot: Snapshot | undefined): number => snapshot?.["sequence-number"] ?? 0;

/**
 * The head of a branch and its ancestors that have not expired, the newest first. If `isLast` accepts a snapshot, the
 * history ends with that one. The table's list of snapshots is read from its end, so a short history is cheap.
 */
export function historyOf(
  metadata: TableMetadata,
  branch: string,
  isLast: (snapshot: Snapshot) => boolean = () => false,
): Snapshot[] {
  const { snapshots } = metadata;
  const unvisited = new Map<SnapshotId, Snapshot>();
  let unreadCount = snapshots.length;
  // `take` reads the list backwards into `unvisited` until it meets the id. It hands out each snapshot only once, so
  // damaged metadata cannot make a cycle.
  const take = (id: SnapshotId): Snapshot | undefined => {
    while (!unvisited.has(id) && unreadCount > 0) {
      unreadCount--;
      const snapshot = snapshots[unreadCount]!;
      unvisited.set(snapshot["snapshot-id"], snapshot);
    }
    const found = unvisited.get(id);
    unvisited.delete(id);
    return found;
  };
  const history: Snapshot[] = [];
  let next = take(headOf(metadata, branch)?.["snapshot-id"] ?? -1);
  while (next !== undefined) {
    history.push(next);
    next = isLast(next) ? undefined : take(next["parent-snapshot-id"] ?? -1);
  }
  return history;
}

/**
 * A table property as a non-negative integer, or `fallback` if it is not set. Throws a TableProblem if it is invalid.
 */
export function numberProperty(properties: Properties, name: string, fallback: number): number {
  const text = properties[name] ?? String(fallback);
  if (/^\d+$/.test(text)) return Number(text);
  throw new TableProblem(
    `the table property ${name} is ${JSON.stringify(text)}; set it to an integer such as ${fallback}`,
  );
}

/** Whether files may be removed when the table no longer has them. As in Java, any value but `true` means false. */
export const isGcEnabled = (properties: Properties): boolean =>
  (properties["gc.enabled"] ?? "true").toLowerCase() === "true";

/** The table property with the timestamp of the newest record that a sink has committed. */
export const newestRecordProperty = "blumfeld.newest-record-ms";

/**
 * What a table holds, by the summary of its newest snapshot. A row that two writers have deleted is subtracted twice.
 * `newestRowMs` is the timestamp of the newest record that a sink has committed, or null if none has.
 */
export function totalsOf(metadata: TableMetadata, branch = "main") {
  const total = (name: string): number => Number(headOf(metadata, branch)?.summary?.[`total-${name}`] ?? 0);
  return {
    rows: Math.max(0, total("records") - total("position-deletes")),
    files: total("data-files") + total("delete-files"),
    bytes: total("files-size"),
    newestRowMs: Number(metadata.properties[newestRecordProperty]) || null,
  };
}

/**
 * This prefix and a writer's name form the key of its offsets, both in the table's properties and in a snapshot's
 * summary.
 */
export const offsetsPrefix = "blumfeld.offsets.";

/** Like `offsetsPrefix`, for what else a writer has to remember of the records up to its offsets. */
export const marksPrefix = "blumfeld.marks.";

/** The connectors, and the SQL jobs as `sql-JOB_ID-NUMBER`, that have ever committed to the table. */
export const writersOf = ({ properties }: TableMetadata): string[] =>
  Object.keys(properties).flatMap((name) => (name.startsWith(offsetsPrefix) ? name.slice(offsetsPrefix.length) : []));

/** The table property that says how a table has come through the last switch or restore of its cluster. */
export const recoveryProperty = "blumfeld.recovery";

/** How a table's state relates to the one that the copied catalog had. `rebuilt`: it began again without rows. */
export type Recovery = "exact" | "earlier" | "later" | "rebuilt";

export const isSqlJob = (writer: string): boolean => /^sql-[\da-f]{32}-\d/.test(writer);

/** Whether another engine has changed the table's rows with this snapshot. */
export const isByOtherEngine = ({ summary }: Snapshot): boolean =>
  summary?.["engine-name"] !== "blumfeld" && summary?.operation !== "replace";
