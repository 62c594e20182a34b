// Kafka's deserializers by class name, for the console consumers. They convert bytes to the text that Java prints for the value.

import { float32, float64, int16, int32, int64, type Serde, uuid } from "@blumfeld/client";
import { javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { CliFailure } from "@blumfeld/terminal/failure";

/** Converts the bytes of a key, value or header to text. Throws if the deserializer refuses the bytes. */
export type Formatter = (bytes: Buffer) => string | Uint8Array;

function createFormatter<Value>({ deserialize }: Serde<Value>, print: (value: Value) => string = String): Formatter {
  const context = { topic: "", part: "value" } as const;
  return (bytes) => print(deserialize(bytes, context, { header: () => undefined }));
}

const asItIs: Formatter = (bytes) => bytes;

const deserializers: Readonly<Record<string, Formatter>> = {
  StringDeserializer: asItIs,
  ByteArrayDeserializer: asItIs,
  ByteBufferDeserializer: asItIs,
  BytesDeserializer: bytesText,
  ShortDeserializer: createFormatter(int16()),
  IntegerDeserializer: createFormatter(int32()),
  LongDeserializer: createFormatter(int64()),
  FloatDeserializer: createFormatter(float32(), javaFloatText),
  DoubleDeserializer: createFormatter(float64(), javaDoubleText),
  UUIDDeserializer: createFormatter(uuid()),
  BooleanDeserializer(bytes) {
    if (bytes.length === 1 && bytes[0]! <= 1) return String(bytes[0] === 1);
    throw new Error(`${bytes.length} bytes found; a boolean is one byte, 0 or 1`);
  },
  VoidDeserializer() {
    throw new Error("a value was found where none is expected");
  },
};

/** Formats bytes: printable characters as they are, other bytes as `\xFF`. */
function bytesText(bytes: Buffer): string {
  let text = "";
  for (const byte of bytes) {
    const isShown = byte >= 0x20 && byte <= 0x7e && byte !== 0x5c;
    text += isShown ? String.fromCharCode(byte) : `\\x${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return text;
}

export function deserializerOf(className: string): Formatter {
  const found = ownClass(className, deserializers);
  if (found !== undefined) return found;
  throw new CliFailure(
    `${className} is a Java class that cannot run here`,
    `use one of Kafka's own: ${Object.keys(deserializers).join(", ")}`,
  );
}

/**
 * Looks up a class name in a table of Kafka's own classes. Returns undefined for other classes. The table has the names without their packages, because
 * packages differ between versions.
 */
export function ownClass<Meaning>(className: string, table: Readonly<Record<string, Meaning>>): Meaning | undefined {
  const name = /^(?:(?:org\.apache\.kafka|kafka)\.(?:\w+[.$])*)?(\w+)$/.exec(className.trim())?.[1];
  return name !== undefined && Object.hasOwn(table, name) ? table[name] : undefined;
}
