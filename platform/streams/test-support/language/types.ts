// The types of keys and values in the golden cases (tests whose results were recorded from Kafka Streams): their serdes, and their form in JSON.
import { bytes, float64, int32, int64Number, nullable, type Serde, string } from "@blumfeld/client";
import { sessionWindowed, timeWindowed } from "../../codecs/windowed-serdes.ts";
import type { Windowed } from "../../stores/api.ts";

export type TypeName = string | readonly [kind: "time" | "session", inner: TypeName, size?: number];

export interface TopicTypes {
  readonly key: TypeName;
  readonly value: TypeName;
}

/** Java's serdes accept null everywhere, so all these are `nullable`. */
const serdes: Readonly<Record<string, () => unknown>> = {
  string: () => nullable(string()),
  long: () => nullable(int64Number()),
  int: () => nullable(int32()),
  double: () => nullable(float64()),
  bytes: () => nullable(bytes()),
};

export function serdeOf(type: TypeName): Serde<unknown> {
  if (typeof type === "object") {
    const [kind, inner, size] = type;
    const serde = kind === "time" ? timeWindowed(serdeOf(inner), size!) : sessionWindowed(serdeOf(inner));
    return serde as Serde<unknown>;
  }
  const make = serdes[type];
  if (make === undefined) throw new Error(`there is no serde for the type ${JSON.stringify(type)}`);
  return make() as Serde<unknown>;
}

/** The serde of an optional field. Undefined if the field is missing, so that the operation chooses the serde itself. */
export function optionalSerde(type: unknown): Serde<unknown> | undefined {
  return type === undefined ? undefined : serdeOf(type as TypeName);
}

export function fromJson(value: unknown, type: TypeName): unknown {
  if (value === undefined || value === null) return null;
  return type === "bytes" ? Buffer.from(value as string, "hex") : value;
}

export function toJson(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("hex");
  if (typeof value !== "object" || value === null) return value;
  const { key, window } = value as Windowed<unknown>;
  return { key: toJson(key), ...window };
}
