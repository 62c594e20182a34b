// A table with a key whose metadata is in files too, as a catalog leaves it in a warehouse.
import { metadataText, type Row } from "../format/index.ts";
import type { TableWriter } from "../writer/table-writer.ts";
import { memoryStore } from "./memory-lake.ts";
import { TableLab, tableName } from "./table-lab.ts";

export class StoredTable {
  readonly lab: TableLab;
  readonly #writer: TableWriter;
  #version = 0;

  private constructor(lab: TableLab, writer: TableWriter) {
    this.lab = lab;
    this.#writer = writer;
  }

  static async create(root = "file:///old"): Promise<StoredTable> {
    const lab = await TableLab.create();
    lab.lake.tables.set(tableName, { ...lab.metadata, location: `${root}/orders-${lab.metadata["table-uuid"]}` });
    return new StoredTable(lab, await lab.keyedWriter());
  }

  get files(): Map<string, Buffer> {
    return this.lab.lake.files;
  }

  get store() {
    return memoryStore(this.files);
  }

  /** Commits the rows, if any are given, and writes a metadata file. Returns the catalog's entry for it. */
  async commit(...rows: Row[]) {
    if (rows.length > 0) await this.lab.commit(this.#writer, rows);
    const { metadata } = this.lab;
    const file = `${metadata.location}/metadata/${this.#version++}-a.metadata.json`;
    this.files.set(file, Buffer.from(metadataText(metadata)));
    return {
      location: metadata.location,
      "metadata-location": file,
      snapshot: String(metadata["current-snapshot-id"]),
    };
  }

  /** Expires all but the current snapshot. */
  async expire() {
    const ids = this.lab.metadata.snapshots.slice(0, -1).map((one) => one["snapshot-id"]);
    await this.lab.update({ action: "remove-snapshots", "snapshot-ids": ids });
    for (const file of (await this.lab.audit()).unused) if (file.endsWith(".avro")) this.files.delete(file);
    return this.commit();
  }
}
