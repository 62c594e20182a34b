// The registry's conversions between JSON text and a message's bytes, with the proxy's limits and checks.
import * as framed from "@blumfeld/registry/framed-json";
import { recordName } from "@blumfeld/registry/record-names";
import { ProtobufSchema, type Schema, ValueError } from "@blumfeld/schemas";
import { refusal } from "../base/errors.ts";
import { restLimits } from "../base/limits.ts";
import { jsonIn } from "../json/json-reader.ts";

/** Returns the function that writes values with this schema. */
export function framedWriter(schema: Schema, id: number, areFormatsChecked: boolean): (text: string) => Buffer {
  const write = framed.framedWriter(schema, id, { areFormatsChecked });
  return (text) => {
    if (text.length > restLimits.schemaDataWeightMax / 8) checkWeight(text);
    return write(text);
  };
}

/** Refuses valid JSON that would take too much memory as objects, before they are made. */
function checkWeight(text: string): void {
  let weight = 0;
  let isString = false;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') isString = !isString;
    else if (character === "\\") at++;
    else if (!isString) weight += character === "," ? 1 : character === "{" || character === "[" ? 7 : 0;
  }
  const bound = restLimits.schemaDataWeightMax;
  if (weight > bound)
    throw refusal(413, `The data has more than ${bound} JSON values, where an object or array counts 8; split it up`);
}

/** Returns the function that reads values which were written with this schema. `payload`: what follows the schema's id. */
export function framedReader(schema: Schema, part: "key" | "value"): framed.FramedReader {
  // Avro ignores bytes after a value. But a key of eight bytes that has some is a number, and has no schema.
  if (schema.type !== "JSON") return framed.framedReader(schema, ({ length }) => part === "key" && length === 3);
  // The text becomes part of a response or of an event's line, which it must not break.
  return (payload) => {
    const json = jsonIn(payload);
    if (json === null) throw new ValueError("the data is not JSON");
    return json.toString("utf8");
  };
}

/**
 * The name of the schema's record or message type. With some strategies, the name of the schema's subject contains it. Throws a ValueError if the schema has no
 * such name.
 */
export function nameOf(schema: Schema): string {
  try {
    return recordName(schema, schema instanceof ProtobufSchema ? schema.messageIndexes() : []);
  } catch (error) {
    throw new ValueError((error as Error).message);
  }
}
