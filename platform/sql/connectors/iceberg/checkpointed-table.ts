// An Iceberg table whose commits follow a job's checkpoints. A checkpoint stores the batches that are written and not
// yet committed. The table counts the batches in place of offsets, so a restarted job commits each of them once.
import { deserialize, serialize } from "node:v8";
import { type Lake, openLake, propertiesOfNewTable, rowConverter } from "@blumfeld/connectors/iceberg";
import {
  type Batch,
  columnNamed,
  currentSchema,
  KeyIndex,
  LakeUnavailable,
  Maintenance,
  mayExpire,
  type NewTable,
  partitionSpec,
  recoveryProperty,
  returnToOffset,
  selected,
  Table,
  TableProblem,
  TableWriter,
} from "@blumfeld/iceberg";
import { isRemoval, type RowKind } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import { rowForm } from "../connect/connect-data.ts";
import type { ConnectedTable, SinkHost } from "../connector.ts";
import { icebergTable } from "./iceberg-options.ts";

interface Prepared {
  /** A job that starts from a savepoint keeps this name, and so fences the job before it. */
  readonly writer: string;
  readonly tableUuid: string;
  /** The number of all batches, with these. */
  readonly count: number;
  readonly batches: readonly Batch[];
}

const input = "batches/0";

export function newIcebergTable(table: ConnectedTable): NewTable {
  const { properties, schema } = icebergTable(table);
  return {
    schema,
    "partition-spec": partitionSpec(table.table.partitionKeys.join(), schema),
    properties: propertiesOfNewTable(properties),
  };
}

export class CheckpointedTable {
  readonly #table: ConnectedTable;
  readonly #host: SinkHost;
  readonly #connect: typeof openLake;
  readonly #batches: Batch[] = [];
  #lake: Lake | undefined;
  #index: ReturnType<Lake["openIndex"]> | undefined;
  #maintenance: Maintenance | undefined;
  #writer: TableWriter | undefined;
  #keyIds: readonly number[] = [];
  #count = 0;

  constructor(table: ConnectedTable, host: SinkHost, connect = openLake) {
    this.#table = table;
    this.#host = host;
    this.#connect = connect;
  }

  async open(bytes: Uint8Array | null): Promise<void> {
    const { gateway, jobId, logger, number } = this.#host;
    const { columns, primaryKey } = this.#table;
    const { branch, config, isMaintained, name, properties } = icebergTable(this.#table);
    const prepared = bytes && (deserialize(bytes) as Prepared);
    const use = { name, branch, properties, writer: prepared?.writer ?? `sql-${jobId}-${number}` };
    const lake = await this.#connect(config, gateway, logger);
    this.#lake = lake;
    const created = newIcebergTable(this.#table);
    const table =
      (await Table.open(use, lake)) ?? (await lake.catalog.create(name, created).then(() => Table.open(use, lake)));
    if (table === null) throw new LakeUnavailable(`the new table ${name} cannot be loaded yet`);
    if (prepared?.tableUuid === table.view.metadata["table-uuid"]) await returnToOffset(table, input, prepared.count);
    const { filePrefix, metadata } = table.view;
    this.#writer = new TableWriter(table);
    if (isMaintained) this.#maintenance = new Maintenance(table, mayExpire);
    if (primaryKey.length > 0) {
      this.#keyIds = primaryKey.map((at) => columnNamed(table.view.schema, columns[at]!.name, "key").id);
      this.#index = lake.openIndex(filePrefix);
      this.#writer.useKeys(new KeyIndex(this.#index.store, this.#keyIds));
    }
    const stored = table.view.progress.offsets.get(input) ?? 0;
    const isOtherTable = prepared !== null && prepared.tableUuid !== metadata["table-uuid"];
    if (isOtherTable)
      logger.warn({ table: name }, "the checkpoint is of another table; this one gets only the later rows");
    const { batches = [], count = 0 } = isOtherTable ? {} : (prepared ?? {});
    if (stored > count || stored < count - batches.length)
      throw new TableProblem(
        `the table ${name} has ${stored} commits of this job, and the job's checkpoint has ${count}, so rows would be repeated or lost; roll the table to the checkpoint's snapshot, or write into a new table`,
      );
    this.#count = count;
    const pending = batches.slice(batches.length - (count - stored));
    const folder = `${table.view.folder("data")}/`;
    const stray = pending.flatMap(({ files }) => files).find(({ file_path: path }) => !path.startsWith(folder));
    if (stray !== undefined && recoveryProperty in metadata.properties)
      throw new TableProblem(
        `the table ${name} was copied from another cluster without ${stray.file_path}, which the job's checkpoint has yet to commit; restore another moment, or write into a new table`,
      );
    // The run before may have committed them, and another engine may have removed their files since.
    this.#batches.push(...pending.map((batch) => ({ ...batch, isInDoubt: true })));
    await this.commit();
    if (this.#host.replacesRows === true && prepared === null) await this.#writer.truncate();
  }

  /** The keys of one commit have to fit into memory, so the rows of a larger table become visible in several steps. */
  get isStaging(): boolean {
    return this.#writer?.isTruncating === true && !this.#writer.isOverdue;
  }

  /** Resolves with whether the table needs a commit soon. */
  async write(changes: readonly (readonly [RowKind, Row])[]): Promise<boolean> {
    const writer = this.#writer!;
    const type = currentSchema(writer.metadata);
    const form = rowForm(this.#table.columns);
    const rules = { nameKey: (name: string) => name, isEvolving: false, onUnknown() {} };
    const onUnknown = (column: string): never => {
      throw new TableProblem(
        `the table ${writer.table.view.use.name} has no column ${column}; add it there, or remove it here`,
      );
    };
    const rowOf = rowConverter(type, form.schema, { ...rules, onUnknown });
    const keyOf = rowConverter(selected(type, this.#keyIds), form.schema, rules);
    for (const [kind, row] of changes) {
      if (isRemoval(kind)) writer.delete(keyOf(form.toConnect(row)));
      else writer.add(rowOf(form.toConnect(row)));
      if (writer.isFull) await writer.write();
    }
    return writer.isOverdue;
  }

  async prepare(): Promise<Uint8Array> {
    const { view } = this.#writer!.table;
    const { metadata, use } = view;
    if (this.#writer!.hasChanges) {
      const start = this.#count++;
      const expected = start === 0 && !view.progress.offsets.has(input) ? null : start;
      this.#batches.push(await this.#writer!.seal([{ input, expected, start, end: start + 1 }], this.#host.now()));
    }
    return serialize({
      writer: use.writer,
      tableUuid: metadata["table-uuid"],
      count: this.#count,
      batches: this.#batches,
    } satisfies Prepared);
  }

  async commit(): Promise<void> {
    for (const batch of this.#batches.splice(0)) {
      if (!(await this.#writer!.commit(batch)))
        throw new TableProblem(
          `another run of this job writes the table ${this.#writer!.table.view.use.name}, or it was rolled back, or the files of this commit were removed; stop the other run, or write into a new table`,
        );
      void this.#maintenance?.run();
    }
  }

  async close(isHealthy: boolean): Promise<void> {
    await this.#maintenance?.stop();
    await this.#writer?.abort();
    this.#lake?.close();
    await this.#index?.close(isHealthy);
  }
}
