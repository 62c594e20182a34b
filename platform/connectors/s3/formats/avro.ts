// Writes the values of records into Avro container files.
import { Decimal, logicalNames, type Schema } from "@blumfeld/connect";
import { type AvroMappingOptions, avroForm, avroTextOf } from "@blumfeld/connect/avro";
import { changedSchema, dayMs, isLogical, keepingNulls } from "@blumfeld/connect/data";
import { type AvroCompression, ContainerWriter } from "@blumfeld/file-formats/avro-container";
import { type AvroCodec, parseAvro } from "@blumfeld/schemas";
import { storedDecimal } from "./decimals.ts";
import { withFloatDefaults } from "./float-defaults.ts";
import { type ObjectEncoder, type ObjectFormat, UnfitValue } from "./format.ts";

/**
 * The options for writing Connect's schemas as Avro schemas in the header of a file. No detail is lost, so the S3 source restores the sink's records exactly.
 */
export const avroMapping: AvroMappingOptions = { hasMetaData: true, isEnhanced: true, changesNames: true };

export function avroFormat(compression: AvroCompression): ObjectFormat {
  const prepared = new WeakMap<Schema, Prepared>();
  return {
    extension: ".avro",
    needsSchema: true,
    encoder(schema, seed) {
      if (schema === null)
        throw new UnfitValue("has no schema, which Avro needs; use a converter with schemas, or JsonFormat");
      let own = prepared.get(schema);
      if (own === undefined) {
        own = prepare(schema);
        prepared.set(schema, own);
      }
      return new AvroEncoder(own, compression, seed);
    },
  };
}

interface Prepared {
  readonly text: string;
  readonly codec: AvroCodec;
  readonly convert: (value: unknown) => unknown;
}

const stored = (schema: Schema) => storedDecimal(schema, 64, Number.POSITIVE_INFINITY);

/** Refuses the values at which readers stop reading a file, or which they round. */
function logicalForm(schema: Schema): ((value: unknown) => unknown) | null {
  if (schema.name === logicalNames.time)
    return (value) => {
      const ms = (value as Date).getTime();
      if (ms >= 0 && ms < dayMs) return ms;
      throw new UnfitValue("has a Time of 24:00 or outside the day, which Avro cannot hold; cast the field to int32");
    };
  if (schema.name !== logicalNames.decimal) return null;
  const { scale, unscaled } = stored(schema);
  return (value) => new Decimal(unscaled(value), scale).toBytes();
}

/** Gives a decimal with a negative scale, which Avro does not have, the scale 0. */
function withoutNegativeScale(part: Schema): Schema {
  if (!isLogical(part) || part.name !== logicalNames.decimal || Number(part.parameters?.scale ?? 0) >= 0) return part;
  const { precision, unscaled } = stored(part);
  return {
    ...part,
    parameters: { ...part.parameters, scale: "0", "connect.decimal.precision": String(precision) },
    ...(part.defaultValue instanceof Decimal && { defaultValue: new Decimal(unscaled(part.defaultValue), 0) }),
  };
}

function prepare(schema: Schema): Prepared {
  try {
    const text = withFloatDefaults(avroTextOf(changedSchema(schema, withoutNegativeScale), avroMapping));
    const convert = avroForm(keepingNulls(schema), { changesNames: true, logicalForm });
    return { text, codec: parseAvro(text).codec({ logicalTypes: false }), convert };
  } catch (error) {
    throw new UnfitValue(`has a schema that Avro cannot hold: ${(error as Error).message}`);
  }
}

class AvroEncoder implements ObjectEncoder {
  readonly #prepared: Prepared;
  readonly #container: ContainerWriter;

  constructor(prepared: Prepared, compression: AvroCompression, seed: string) {
    this.#prepared = prepared;
    this.#container = new ContainerWriter(prepared.text, compression, seed);
  }

  get isFull(): boolean {
    return this.#container.isFull;
  }

  add(value: unknown): void {
    let bytes: Buffer;
    try {
      bytes = this.#prepared.codec.encode(this.#prepared.convert(value));
    } catch (error) {
      throw error instanceof UnfitValue
        ? error
        : new UnfitValue(`does not fit its schema: ${(error as Error).message}`);
    }
    this.#container.add(bytes);
  }

  encode(): Promise<readonly Uint8Array[]> {
    return this.#container.encode();
  }

  finish(): Promise<readonly Uint8Array[]> {
    return this.encode();
  }
}
