// Reads an Iceberg table: the rows of one snapshot, and the changes of later ones. A checkpoint stores the two
// snapshots between which the source is, and its position in their changes.
import { openLake } from "@blumfeld/connectors/iceberg";
import { sleep } from "@blumfeld/core/base";
import {
  type ChangePosition,
  currentSchema,
  headOf,
  type LoadedTable,
  readChanges,
  type Schema,
  type Snapshot,
  SnapshotRows,
  type StructType,
  sequenceOf,
  TableProblem,
} from "@blumfeld/iceberg";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import type { ConnectedColumn, ConnectedTable, ConnectorHost, SourceOutput } from "../connector.ts";
import { icebergTable } from "./iceberg-options.ts";
import { rowConverter } from "./iceberg-values.ts";
import { idOf, parentIdOf, rangeOf, snapshotWithId } from "./scan-options.ts";

export interface ScanProgress {
  readonly tableUuid: string;
  /** The snapshot up to which everything has been read. Null: the empty table. */
  readonly after: string | null;
  /** The snapshot that is being read. */
  readonly next: string | null;
  readonly position: ChangePosition;
  /** Whether `next` is the snapshot whose rows the job reads first. */
  readonly isFirstScan: boolean;
  readonly end?: string | null | undefined;
}

const beginning: ChangePosition = { step: 0, row: 0 };
const rowsSplit = "table";
/** This split has no rows. It holds the watermark back during the first scan, whose files are in no order of time. */
const firstScanSplit = "first scan";

export class IcebergReader {
  readonly #table: ConnectedTable;
  readonly #columns: readonly ConnectedColumn[];
  readonly #options: ReturnType<typeof icebergTable>;
  readonly #host: ConnectorHost;
  /** The source has it before this reader exists, and a checkpoint reads it from there. */
  readonly #state: { progress: ScanProgress | null };
  /** The snapshot that was read last. It may expire as soon as it has a successor. */
  #last: { readonly id: string | null; readonly rows: SnapshotRows } | undefined;

  constructor(
    table: ConnectedTable,
    columns: readonly number[],
    host: ConnectorHost,
    state: { progress: ScanProgress | null },
  ) {
    this.#table = table;
    this.#columns = columns.map((column) => table.columns[column]!);
    this.#options = icebergTable(table);
    this.#host = host;
    this.#state = state;
  }

  async run(output: SourceOutput, signal: AbortSignal): Promise<void> {
    const { gateway, logger, timers } = this.#host;
    const { config, name, scan } = this.#options;
    output.report?.({ canProve: true, intervalMs: scan.isStreaming ? scan.intervalMs : 0 });
    const lake = await openLake(config, gateway, logger, "read");
    try {
      output.open(rowsSplit);
      if (this.#state.progress?.isFirstScan ?? true) output.open(firstScanSplit);
      while (!signal.aborted) {
        const timeMs = this.#host.now();
        const table = await lake.catalog.load(name);
        if (table === null)
          throw new TableProblem(`the catalog has no table ${name}; check 'catalog-database' and 'catalog-table'`);
        await this.#catchUp(table, output, signal);
        if (!scan.isStreaming) return;
        output.report?.({ mark: { timeMs } });
        await sleep(timers, scan.intervalMs, signal);
      }
    } finally {
      lake.close();
    }
  }

  async #catchUp(table: LoadedTable, output: SourceOutput, signal: AbortSignal): Promise<void> {
    const { metadata } = table;
    const { name, scan } = this.#options;
    // This refuses wrong columns even if the table has no rows.
    rowConverter(currentSchema(metadata), this.#columns, this.#host);
    const advance = (progress: ScanProgress): Promise<void> =>
      output.deliver(rowsSplit, 0, () => {
        this.#state.progress = progress;
      });
    if (this.#state.progress === null) {
      const { after, end, scanned } = rangeOf(metadata, scan);
      await advance({
        tableUuid: metadata["table-uuid"],
        after,
        next: scanned,
        end,
        position: beginning,
        isFirstScan: true,
      });
    }
    let progress = this.#state.progress!;
    if (progress.tableUuid !== metadata["table-uuid"])
      throw new SqlError(
        "plan",
        `the table ${name} is another one than the job has read; empty its results, and start a new job`,
      );
    const goal = progress.end === undefined ? idOf(headOf(metadata, scan.branch)) : progress.end;
    for (;;) {
      const { after, isFirstScan, next } = progress;
      if (next !== null) await this.#read(table, progress, output, signal);
      if (isFirstScan) await output.end(firstScanSplit);
      const reached = next ?? after;
      progress = {
        ...progress,
        after: reached,
        next: stepTowards(table, reached, goal),
        position: beginning,
        isFirstScan: false,
      };
      // An idle table must be able to become idle for the watermark too.
      if (next !== null || progress.next !== null || isFirstScan) await advance(progress);
      if (progress.next === null) return;
    }
  }

  async #read(table: LoadedTable, progress: ScanProgress, output: SourceOutput, signal: AbortSignal): Promise<void> {
    const snapshot = snapshotWithId(table.metadata, progress.next) ?? this.#refuseExpired(progress.next);
    const after = await SnapshotRows.open(table, snapshot, this.#last?.rows);
    const isSuccessor = !progress.isFirstScan && parentIdOf(snapshot) === progress.after;
    // Such a commit has only moved rows into other files.
    const isRewrite = isSuccessor && snapshot.summary?.operation === "replace";
    if (!isRewrite) {
      const before = await this.#rowsBefore(table, progress.after, isSuccessor ? snapshot : null, after);
      const request = { store: table.store, before, after, start: progress.position, typeOf: this.#typeOf };
      for await (const { end, isRemoval, rows, type } of readChanges(request)) {
        signal.throwIfAborted();
        if (isRemoval && this.#table.primaryKey.length === 0) this.#refuseDeletes(progress.next);
        const converted = rows.map(rowConverter(type, this.#columns, this.#host));
        await output.deliver(rowsSplit, 0, (input) => {
          for (const row of converted) input.onRow(isRemoval ? rowKinds.delete : rowKinds.insert, row);
          this.#state.progress = { ...progress, position: end };
        });
      }
    }
    this.#last = { id: progress.next, rows: after };
  }

  /** `successor`: the snapshot after it, if that is the one with `rows`. */
  async #rowsBefore(
    table: LoadedTable,
    id: string | null,
    successor: Snapshot | null,
    rows: SnapshotRows,
  ): Promise<SnapshotRows> {
    const snapshot = snapshotWithId(table.metadata, id);
    if (snapshot !== undefined || id === null) return SnapshotRows.open(table, snapshot, this.#last?.rows ?? rows);
    // Tables of format version 1 have no sequence numbers.
    if (successor?.summary?.operation === "append" && sequenceOf(successor) > 0)
      return rows.before(sequenceOf(successor));
    return this.#last?.id === id ? this.#last.rows : this.#refuseExpired(id);
  }

  readonly #typeOf = ({ fields }: Schema): StructType => {
    const used = fields.filter((field) => this.#columns.some(({ name }) => name === field.name));
    // A query without columns, such as COUNT(*), still needs the rows.
    return { type: "struct", fields: used.length > 0 ? used : fields.slice(0, 1) };
  };

  #refuseExpired(id: string | null): never {
    throw new SqlError(
      "plan",
      `the snapshot ${id} of ${this.#options.name} has expired before the job has read the changes around it. Empty the job's results and start a new job, and keep more history with the table property history.expire.max-snapshot-age-ms`,
    );
  }

  #refuseDeletes(id: string | null): never {
    throw new SqlError(
      "plan",
      `the snapshot ${id} of ${this.#options.name} deletes or changes rows, which a query follows only if its table declares a PRIMARY KEY. Declare one and start a new job, or pass over these changes with 'start-snapshot-id' = '${id}'`,
    );
  }
}

/** The snapshot to read after `reached` on the way to `goal`. After a rollback, or a gap in the history, that is `goal`. */
function stepTowards({ metadata }: LoadedTable, reached: string | null, goal: string | null): string | null {
  if (goal === reached || goal === null) return null;
  const byId = new Map(metadata.snapshots.map((snapshot) => [idOf(snapshot), snapshot]));
  // Each snapshot is taken out of the map, so damaged metadata cannot make a cycle.
  for (let snapshot = byId.get(goal); snapshot !== undefined; snapshot = byId.get(parentIdOf(snapshot))) {
    if (parentIdOf(snapshot) === reached) return idOf(snapshot);
    byId.delete(idOf(snapshot));
  }
  return goal;
}
