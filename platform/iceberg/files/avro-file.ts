// Avro files whose fields have Iceberg's ids, as manifests and manifest lists are.
import { RecentMap } from "@blumfeld/core/base";
import { ByteQueue, ContainerWriter, readHeader, readValues } from "@blumfeld/file-formats/avro-container";
import { type AvroCodec, parseAvro } from "@blumfeld/schemas";
import { type FileSource, type Properties, TableProblem } from "../format/index.ts";

export const field = (id: number, name: string, type: unknown) => ({ name, type, "field-id": id });
export const optional = (id: number, name: string, type: unknown) => ({
  ...field(id, name, ["null", type]),
  default: null,
});
export const record = (name: string, fields: readonly object[]) => ({ type: "record", name, fields });
export const list = (id: number, items: unknown) => ({ type: "array", items, "element-id": id });

const codecs = new RecentMap<string, AvroCodec>(16);

/**
 * Compiles an Avro schema, or takes its codec from the cache. Logical types are ignored, so that dates and decimals
 * stay the numbers and bytes that are stored.
 */
function codecOf(schema: string): AvroCodec {
  const codec = codecs.get(schema) ?? parseAvro(schema, [], { isNew: false }).codec({ logicalTypes: false });
  codecs.set(schema, codec);
  return codec;
}

/** Returns the bytes of an Avro container file with these values. `properties` go into its header. */
export async function encodeAvro(
  schema: object,
  values: readonly object[],
  location: string,
  properties: Properties,
): Promise<Buffer> {
  const text = JSON.stringify(schema);
  const codec = codecOf(text);
  // Compressing is not worth it for a few entries, which are smaller than the schema in the uncompressed header.
  const file = new ContainerWriter(text, values.length > 100 ? "deflate" : "null", location, properties);
  const pieces: Uint8Array[] = [];
  for (const value of values) {
    file.add(codec.encode(value));
    if (file.isFull) pieces.push(...(await file.encode()));
  }
  return Buffer.concat([...pieces, ...(await file.encode())]);
}

/** Reads all values of an Avro container file. Throws a TableProblem if it is damaged. */
export async function readAvro<Value>(store: FileSource, location: string): Promise<Value[]> {
  return (await readContainer<Value>(store, location)).values;
}

/** Returns the bytes of a file like this one, with its writer's schema and header, but with changed values. */
export async function changedAvro<Value extends object>(
  store: FileSource,
  location: string,
  change: (value: Value) => Promise<Value>,
): Promise<Buffer> {
  const { header, values } = await readContainer<Value>(store, location);
  const properties = [...header.properties].flatMap(([name, value]) =>
    name.startsWith("avro.") ? [] : [[name, String(value)]],
  );
  const changed: Value[] = [];
  for (const value of values) changed.push(await change(value));
  return encodeAvro(JSON.parse(header.schema), changed, location, Object.fromEntries(properties));
}

async function readContainer<Value>(store: FileSource, location: string) {
  const whole = await store.read(location);
  const bytes = new ByteQueue(
    (async function* () {
      yield whole;
    })(),
  );
  try {
    const header = await readHeader(bytes, "restore it, or roll the table back");
    // The values of a block are decoded together, as one Avro array.
    const codec = codecOf(`{"type":"array","items":${header.schema}}`);
    const blocks: (readonly unknown[])[] = [];
    while (await bytes.hasMore()) blocks.push(await readValues(bytes, header, codec));
    return { header, values: blocks.flat() as Value[] };
  } catch (cause) {
    throw new TableProblem(`${location} ${(cause as Error).message}`, { cause });
  }
}
