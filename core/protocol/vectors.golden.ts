// Compares this project's codecs with Kafka's own. The test data has values of every message at every version, and the bytes that Kafka's codecs encoded them
// to. Decoding the bytes must give the same value, and encoding the value the same bytes.

import { goldenObjects, isOwnGolden, missingGolden } from "@blumfeld/testing/golden";
import { ownFieldName } from "@blumfeld/testing/support/field-names.ts";
import { describe, expect, test } from "vitest";
import { ByteReader, ByteWriter } from "../base/index.ts";
import * as protocol from "./index.ts";

const recording = "protocol/messages.jsonl";

interface Vector {
  readonly name: string;
  readonly version: number;
  readonly hex: string;
  readonly value: Json;
}
type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

type Decode = (reader: ByteReader, version: number) => Record<string, unknown>;
type Encode = (writer: ByteWriter, message: unknown, version: number) => void;

const exported = protocol as unknown as Record<string, unknown>;
const vectorCount = 2232;

/** Converts a value of the JSON test data, which has int64 and bytes as text, to the type that the decoded value has, so that the two can be compared. */
function typed(json: Json, decoded: unknown): unknown {
  if (typeof decoded === "bigint") return BigInt(json as string);
  if (Buffer.isBuffer(decoded)) return Buffer.from(json as string, "base64");
  if (Array.isArray(decoded)) return (json as Json[]).map((element, index) => typed(element, decoded[index]));
  if (typeof decoded === "object" && decoded !== null) {
    const fields = decoded as Record<string, unknown>;
    return Object.fromEntries(
      Object.entries(json as object).map(([name, value]) => [name, typed(value, fields[name])]),
    );
  }
  return json;
}

/** Keeps only the fields that the recorded test data names. The other fields are checked when the encoded bytes are compared. */
function onlyNamed(decoded: unknown, json: Json): unknown {
  if (Array.isArray(decoded) && Array.isArray(json))
    return decoded.map((element, index) => onlyNamed(element, json[index]!));
  if (typeof decoded === "object" && decoded !== null && !Buffer.isBuffer(decoded) && json !== null) {
    const fields = decoded as Record<string, unknown>;
    return Object.fromEntries(
      Object.entries(json as object).map(([name, value]) => [name, onlyNamed(fields[name], value)]),
    );
  }
  return decoded;
}

describe.skipIf(missingGolden(recording))("vectors of Kafka's codecs", () => {
  const vectors: Vector[] = goldenObjects(recording);
  const byName = new Map<string, Vector[]>();
  for (const vector of vectors) byName.set(vector.name, [...(byName.get(vector.name) ?? []), vector]);

  test.skipIf(!isOwnGolden(recording))("all are here", () => expect(vectors.length).toBe(vectorCount));

  test.each([...byName.keys()])("%s", (name) => {
    const decode = exported[`decode${name}`] as Decode;
    const encode = exported[`encode${name}`] as Encode;
    const bytesOf = (message: unknown, version: number): string => {
      const writer = new ByteWriter(16);
      encode(writer, message, version);
      return writer.finishContiguous().toString("hex");
    };
    for (const { version, hex, value: recorded } of byName.get(name)!) {
      const value = Object.fromEntries(
        Object.entries(recorded as object).map(([field, json]) => [ownFieldName(name, version, field), json]),
      );
      const reader = new ByteReader(Buffer.from(hex, "hex"));
      const decoded = decode(reader, version);
      expect(reader.rest).toBe(0);
      const given = typed(value, decoded);
      expect(onlyNamed(decoded, value)).toEqual(given);
      expect(bytesOf(decoded, version)).toBe(hex);
      expect(bytesOf(given, version)).toBe(hex);
    }
  });
});
