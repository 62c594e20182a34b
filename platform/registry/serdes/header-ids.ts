// Converts a key or value whose schema is named in a record header to the form that has the schema's id before the
// payload, for readers that know only that form.

import { RecentMap } from "@blumfeld/core/base";
import { headerBytesMin, headerName, payloadPrefix, readFrame } from "../client/framing.ts";
import { RegistryCallError, type RegistryClient } from "../client/index.ts";

type Part = "key" | "value";

/** The header that names the schema of a record's key or value. Null if there is none. */
export function schemaHeader(
  headers: readonly { readonly key: string; readonly value: Buffer | null }[],
  part: Part,
): Buffer | null {
  const name = headerName(part);
  return headers.findLast(({ key }) => key === name)?.value ?? null;
}

const prefixCountMax = 1000;

export class HeaderIds {
  readonly #client: RegistryClient;
  /** What stands before a payload, by the header's bytes and the subject. A promise while the registry is asked. */
  readonly #prefixes = new RecentMap<string, Buffer | Promise<Buffer>>(prefixCountMax);

  constructor(client: RegistryClient) {
    this.#client = client;
  }

  /** Returns the payload with its schema's id before it, or a promise for that if the registry must be asked first. */
  framed(header: Buffer, payload: Buffer, subject: string): Buffer | Promise<Buffer> {
    const key = `${header.toString("hex")} ${subject}`;
    let prefix = this.#prefixes.get(key);
    if (prefix === undefined) {
      prefix = this.#prefixOf(Buffer.from(header), subject);
      this.#prefixes.set(key, prefix);
      prefix.then(
        (found) => this.#prefixes.set(key, found),
        () => this.#prefixes.delete(key),
      );
    }
    if (!(prefix instanceof Promise)) return Buffer.concat([prefix, payload]);
    const kept = Buffer.from(payload);
    return prefix.then((found) => Buffer.concat([found, kept]));
  }

  async #prefixOf(header: Buffer, subject: string): Promise<Buffer> {
    if (header[0] !== 1 || header.length < headerBytesMin)
      throw new RegistryCallError(`the header for the schema's GUID has ${header.length} other bytes`, { status: 404 });
    const { headerRest, key } = readFrame(header, header);
    // Each context has its own ids. The right one is the id that gives this schema when it is asked for this subject.
    for (const { id } of await this.#client.idsOf(String(key))) {
      const { guid = key } = await this.#client.schema(id, subject);
      if (guid === key) return payloadPrefix(id, headerRest!);
    }
    throw new RegistryCallError(`the schema ${key} has no id in the context of ${subject}`, { status: 404 });
  }
}
