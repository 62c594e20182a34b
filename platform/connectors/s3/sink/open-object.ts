// The open objects of one folder: one with the records' values and, if the user wants them, one with the keys and one with the headers. They begin and end with
// the same records.
import type { SinkRecord } from "@blumfeld/connect";
import type { S3Objects } from "@blumfeld/host/remote";
import { ObjectUpload } from "@blumfeld/host/remote";
import { type ObjectEncoder, type ObjectFormat, UnfitValue } from "../formats/format.ts";
import { objectKey, type SinkPlan, type StoredPart } from "./plan.ts";
import { partOf } from "./record-parts.ts";

interface Stream {
  readonly part: StoredPart;
  readonly encoder: ObjectEncoder;
  readonly upload: ObjectUpload;
  isEnded: boolean;
}

export class OpenObject {
  readonly #plan: SinkPlan;
  readonly #streams: readonly Stream[];
  readonly #objects: S3Objects;
  readonly #firstOffset: number;
  #lastOffset: number;
  #recordCount = 0;

  /** Opens the objects that begin with the record `first`. Throws an UnfitValue if a format cannot hold records with the schema of this record. */
  constructor(plan: SinkPlan, objects: S3Objects, first: SinkRecord, folder: string) {
    // A transform can take the topic from a field.
    if (/(^|[/\\])\.\.([/\\]|$)/.test(first.topic))
      throw new UnfitValue(`has the topic ${JSON.stringify(first.topic)}, which leads out of topics.dir`);
    this.#plan = plan;
    this.#objects = objects;
    this.#firstOffset = first.original.offset;
    this.#lastOffset = this.#firstOffset;
    this.#streams = storedParts(plan, first).map(({ format, part }) => {
      const key = objectKey(first, folder, part, format.extension, plan);
      const encoder = format.encoder(partOf(first, part).schema, key);
      return { part, encoder, upload: new ObjectUpload(objects, key, plan.headers), isEnded: false };
    });
  }

  get waitingBytes(): number {
    let bytes = 0;
    for (const { upload } of this.#streams) bytes += upload.waitingBytes;
    return bytes;
  }

  /** Adds a record. If a format cannot hold it, throws an UnfitValue and adds nothing. */
  add(record: SinkRecord): void {
    // The value is added first, because it is the part that is most likely to be refused. If it is refused, nothing has been added yet. Whether keys and
    // headers fit depends only on their schema, so they are refused for all records with this schema or for none.
    for (const { encoder, part } of this.#streams) {
      const { schema, value } = partOf(record, part);
      encoder.add(value, schema);
    }
    this.#lastOffset = record.original.offset;
    this.#recordCount++;
  }

  /** Whether `move` has something to do: enough records to encode, or enough encoded bytes to upload. */
  get isMoveDue(): boolean {
    for (const { encoder, upload } of this.#streams)
      if (encoder.isFull || upload.waitingBytes >= this.#plan.partBytes) return true;
    return false;
  }

  /**
   * If an encoder has enough records, encodes them. If an upload has enough encoded bytes for one part, sends that part. Values, keys and headers each have
   * their own encoder and their own object.
   */
  async move(): Promise<void> {
    for (const { encoder, upload } of this.#streams) {
      if (encoder.isFull) upload.add(await encoder.encode());
      if (upload.waitingBytes >= this.#plan.partBytes) await upload.sendPart();
    }
  }

  async sendParts(bytesMin: number): Promise<void> {
    for (const { upload } of this.#streams) if (upload.waitingBytes >= bytesMin) await upload.sendPart();
  }

  /** Encodes the remaining records and completes the uploads. Can be called again after an error. */
  async finish(): Promise<void> {
    for (const stream of this.#streams) {
      if (!stream.isEnded) stream.upload.add(await stream.encoder.finish());
      stream.isEnded = true;
      await stream.upload.finish();
      await this.#tag(stream.upload.key);
    }
  }

  async #tag(key: string): Promise<void> {
    const { tagging } = this.#plan;
    if (tagging === null) return;
    const own = { startOffset: this.#firstOffset, endOffset: this.#lastOffset, recordCount: this.#recordCount };
    const tags = Object.fromEntries(Object.entries(own).map(([name, value]) => [name, String(value)]));
    try {
      await this.#objects.tag(key, { ...tagging.tags, ...tags });
    } catch (error) {
      tagging.onError(error);
    }
  }

  async abort(): Promise<void> {
    for (const { upload } of this.#streams) await upload.abort();
  }
}

function storedParts(
  { formats }: SinkPlan,
  record: SinkRecord,
): { readonly part: StoredPart; readonly format: ObjectFormat }[] {
  const parts: readonly StoredPart[] = record.value === null ? ["keys", "headers"] : ["value", "keys", "headers"];
  return parts.flatMap((part) => (formats[part] === undefined ? [] : [{ part, format: formats[part] }]));
}
