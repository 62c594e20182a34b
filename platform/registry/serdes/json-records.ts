// Reads and writes keys and values as JSON text, with the schemas of a registry and their rules. It is for programs that
// run on the user's own behalf, such as the command line: they decrypt fields with the user's keys.
import { isUtf8 } from "node:buffer";
import { RecentMap } from "@blumfeld/core/base";
import { parseJson, writeJson } from "@blumfeld/core/json";
import { type Schema, schemaFormats, ValueError } from "@blumfeld/schemas";
import { prefixBytes, readFrame } from "../client/framing.ts";
import { type NewSchema, type RegisteredSchema, type RegistryClient, rulesFor } from "../client/index.ts";
import { framedReader, framedWriter } from "./framed-json.ts";
import { HeaderIds, schemaHeader } from "./header-ids.ts";

export { recordName } from "./record-names.ts";

type Part = "key" | "value";

interface StoredRecord {
  readonly topic: string;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: Parameters<typeof schemaHeader>[0];
}

export interface Decoded {
  readonly id: number;
  readonly type: Schema["type"];
  /** JSON on one line. */
  readonly text: string;
}

const readerCountMax = 1000;

export const parseSchema = async (client: RegistryClient, { references, text, type }: NewSchema): Promise<Schema> =>
  schemaFormats[type].parse(text, await client.resolve(references), { isNew: false });

export class JsonRecordReader {
  readonly #client: RegistryClient;
  readonly #headerIds: HeaderIds;
  readonly #isPlain: boolean;
  /** By id and subject. Rejections stay too, so that the registry is not asked for each record. */
  readonly #readers = new RecentMap<string, Promise<(bytes: Buffer) => Promise<Decoded>>>(readerCountMax);

  /** `avro`: whether Avro is written as plain JSON, or in Avro's JSON encoding, which names the branches of unions. */
  constructor(client: RegistryClient, avro: "plain" | "tagged") {
    this.#client = client;
    this.#headerIds = new HeaderIds(client);
    this.#isPlain = avro === "plain";
  }

  /** Rejects if the part names no schema, if the registry does not give it, or if the bytes do not fit it. */
  async read(record: StoredRecord, part: Part): Promise<Decoded> {
    const subject = `${record.topic}-${part}`;
    const header = schemaHeader(record.headers, part);
    const bytes = header === null ? record[part]! : await this.#headerIds.framed(header, record[part]!, subject);
    const id = readFrame(bytes, null).key as number;
    const key = `${id} ${subject}`;
    const reader = this.#readers.get(key) ?? this.#readerOf(id, subject);
    this.#readers.set(key, reader);
    return (await reader)(bytes);
  }

  async #readerOf(id: number, subject: string): Promise<(bytes: Buffer) => Promise<Decoded>> {
    const stored = await this.#client.schema(id, subject);
    const rules = await rulesFor(this.#client, stored, { subject, direction: "read", isOwnProgram: true });
    const read = framedReader(await parseSchema(this.#client, stored), () => true);
    return async (bytes) => {
      await rules?.prepare(bytes, prefixBytes);
      const payload = (rules?.apply(bytes, prefixBytes) ?? bytes).subarray(prefixBytes);
      if (stored.type !== "JSON") return { id, type: stored.type, text: read(payload, this.#isPlain) };
      if (!isUtf8(payload)) throw new ValueError("the data is not UTF-8");
      return { id, type: stored.type, text: writeJson(parseJson(read(payload), { hasUniqueKeys: true })) };
    };
  }
}

/** Returns the function that encodes JSON text with a registered schema. `message`: for Protobuf, the type's full name. */
export async function jsonRecordWriter(
  client: RegistryClient,
  stored: RegisteredSchema,
  subject: string,
  message?: string,
): Promise<(text: string) => Buffer> {
  const write = framedWriter(await parseSchema(client, stored), stored.id, { message });
  const rules = await rulesFor(client, stored, { subject, direction: "write", isOwnProgram: true });
  return rules === null ? write : (text) => rules.apply(write(text), prefixBytes);
}
