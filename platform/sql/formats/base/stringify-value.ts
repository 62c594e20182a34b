// The text for values of a schema that SQL has no type for, such as a union of several types.

/** Returns a string as it is, and anything else as JSON, in which 64-bit integers are strings and bytes are base64, as in the JSON form of Protobuf. */
export const stringifyValue = (value: unknown): string =>
  typeof value === "string" ? value : JSON.stringify(value, jsonValue);

function jsonValue(this: unknown, key: string, value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  // JSON.stringify calls a Buffer's own toJSON before this function, so the original is taken from the object that holds it.
  const original = (this as Readonly<Record<string, unknown>>)[key];
  return original instanceof Uint8Array ? Buffer.from(original).toString("base64") : value;
}
