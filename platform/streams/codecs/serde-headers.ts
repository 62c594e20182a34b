// The headers that a serde adds to a record, such as the id of a schema.
import { joinHeaders, type Serde, type SerdeContext } from "@blumfeld/client";
import type { Headers } from "../operators/index.ts";

const idHeader = ({ part }: SerdeContext): string => `__${part}_schema_id`;

/**
 * Adds the serde's headers for a key or value that it has encoded. A record inherits the headers of its input, so those
 * of the same names are removed, and so is the id of the input's schema, which readers would take for the new one.
 */
export function withSerdeHeaders<T>(
  headers: Headers,
  serde: Serde<T>,
  value: T | null,
  context: SerdeContext,
): Headers {
  if (serde.headers === undefined || value === null) return headers;
  const given = serde.headers(value, context);
  if (given === undefined && headers.length === 0) return headers;
  const own = joinHeaders([given]).map(([key, bytes]) => ({ key, value: bytes === null ? null : Buffer.from(bytes) }));
  const isReplaced = (name: string): boolean => name === idHeader(context) || own.some(({ key }) => key === name);
  return [...own, ...headers.filter(({ key }) => !isReplaced(key))];
}

/** Throws if the bytes of this value cannot be read without a header. Stores and changes of tables keep only the bytes. */
export function refuseIdInHeader<T>(serde: Serde<T>, value: T | null, context: SerdeContext): void {
  if (withSerdeHeaders([], serde, value, context).some(({ key }) => key === idHeader(context)))
    throw new Error('it puts the id of the schema into a header, which is not kept here; use idIn: "payload"');
}
