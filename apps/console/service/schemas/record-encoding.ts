// Encodes the key or value of a new record with a schema of the registry, from JSON in which integers keep their digits.
import { parseExact } from "@blumfeld/core/json";
import { rulesFor } from "@blumfeld/registry/client";
import { isForPlainJson, payloadPrefix, prefixBytes, writeIndexes } from "@blumfeld/registry/framing";
import { AvroSchema, ProtobufSchema, type Schema, schemaFormats } from "@blumfeld/schemas";
import { badRequest } from "../base/console-error.ts";
import { withBytes } from "../decoding/value-text.ts";
import type { Neighbours } from "../requests/neighbours.ts";
import { neededService } from "../requests/router.ts";

export interface SchemaText {
  readonly text: string;
  /** The name of the subject whose schema encodes the text. */
  readonly schema: string;
  readonly version?: number;
}

export async function encodeWithSchema(
  { registry }: Neighbours,
  { schema: subject, text, version }: SchemaText,
): Promise<Buffer> {
  const client = neededService(registry, "Schema Registry", "schema.registry.url");
  const stored = await client.version(subject, version ?? "latest");
  const rules = await rulesFor(client, stored, { subject, direction: "write" });
  const schema = schemaFormats[stored.type].parse(stored.text, await client.resolve(stored.references), {
    isNew: false,
  });
  const bytes = encoded(schema, stored.id, text);
  const framed = rules === null ? bytes : rules.apply(bytes, prefixBytes);
  return isForPlainJson(stored) ? framed.subarray(prefixBytes) : framed;
}

function encoded(schema: Schema, id: number, text: string): Buffer {
  if (schema instanceof ProtobufSchema) {
    const payload = schema.jsonForm().encode(text);
    return Buffer.concat([payloadPrefix(id, writeIndexes(schema.messageIndexes())), payload]);
  }
  let value: unknown;
  try {
    value = parseExact(text);
  } catch (error) {
    throw badRequest(`invalid JSON: ${(error as Error).message}`);
  }
  const payload =
    schema instanceof AvroSchema ? schema.codec().encodeStrictly(withBytes(value)) : schema.codec().encode(value);
  return Buffer.concat([payloadPrefix(id, Buffer.alloc(0)), payload]);
}
