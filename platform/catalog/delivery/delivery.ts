// The topic in which a local warehouse's files wait for the catalog of a standby or a restored cluster. Whoever copies
// a cluster reaches only its brokers, and cannot know on which machine and in which folder its catalog will run.
//
//   partition 0   LOCATION           the offsets of the file's chunks, as JSON
//                 take-over          present if the user has said that this cluster replaces its original
//   partition 1   NUMBER LOCATION    a chunk
import type { FileSource } from "@blumfeld/iceberg/format";
import type { ServiceContext } from "@blumfeld/service";
import { readTable, type TableReading } from "@blumfeld/service/read-table";
import type { TableWriter } from "@blumfeld/service/topic-table";
import { chunkedSource, chunksOf, type SizedFile } from "./chunks.ts";

export const deliveryTopic = "__lake_files";
const chunkBytes = 512 * 1024;
const takeOverKey = "take-over";

type Admin = ServiceContext["admin"];
type Writer = Pick<TableWriter, "write">;

export class Delivery {
  presence: TableReading["presence"] = "absent";
  allowsTakeOver = false;
  readonly source: FileSource = chunkedSource(chunkBytes, (location, number) => this.#chunk(location, number));
  readonly #admin: Admin;
  readonly #files = new Map<string, readonly number[]>();
  #offset = 0;

  constructor(admin: Admin) {
    this.#admin = admin;
  }

  get locations(): string[] {
    return [...this.#files.keys()];
  }

  has(location: string): boolean {
    return this.#files.has(location);
  }

  /** Reads which files have come and gone since the last call. */
  async update(): Promise<this> {
    const apply = (key: string | null, value: string | null): void => {
      if (key === takeOverKey) this.allowsTakeOver = true;
      else if (value === null) this.#files.delete(String(key));
      else this.#files.set(String(key), JSON.parse(value));
    };
    const { nextOffset, presence } = await readTable(this.#admin, deliveryTopic, apply, this.#offset);
    if (presence === "offline") {
      // This waits until the partition has a leader again, and rejects at the client's timeout.
      await this.#admin.listOffsets([{ topic: deliveryTopic, partition: 0, spec: "latest" }]);
      return this.update();
    }
    if (presence === "absent") this.#files.clear();
    this.presence = presence;
    this.#offset = presence === "absent" ? 0 : nextOffset;
    return this;
  }

  async put(writer: Writer, file: SizedFile): Promise<void> {
    const { location } = file;
    const offsets: number[] = [];
    for await (const { bytes, number } of chunksOf(file, chunkBytes))
      do {
        const [written] = await writer.write([{ partition: 1, key: `${number} ${location}`, value: bytes }]);
        offsets[number] = written!.offset;
        // A broker may confirm a repeated batch without its offset.
      } while (offsets[number] < 0);
    await writer.write([{ partition: 0, key: location, value: JSON.stringify(offsets) }]);
    this.#files.set(location, offsets);
  }

  async remove(writer: Writer, locations: readonly string[]): Promise<void> {
    const chunks = locations.flatMap((location) =>
      this.#files.get(location)!.map((_, number) => `${number} ${location}`),
    );
    await writer.write(locations.map((key) => ({ partition: 0, key, value: null })));
    await writer.write(chunks.map((key) => ({ partition: 1, key, value: null })));
    for (const location of locations) this.#files.delete(location);
  }

  async allowTakeOver(writer: Writer): Promise<void> {
    await writer.write([{ partition: 0, key: takeOverKey, value: "true" }]);
  }

  async #chunk(location: string, number: number): Promise<Buffer | null> {
    let offset = this.#files.get(location)?.[number];
    // If two processes have sent the chunk, compaction keeps only the later record. So the search goes on to the end.
    while (offset !== undefined) {
      const [part] = await this.#admin.readLogs([{ topic: deliveryTopic, partition: 1, offset, bytesMax: 1 }]);
      const { batches, error, nextOffset } = part!;
      if (error !== null) throw error;
      for (const batch of batches) {
        const cursor = batch.cursor();
        while (cursor.next()) if (String(cursor.key) === `${number} ${location}`) return cursor.value;
      }
      offset = nextOffset > offset ? nextOffset : undefined;
    }
    return null;
  }
}
