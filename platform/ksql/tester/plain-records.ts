// The topics and records of test files, which are JSON, and their bytes in the formats of the sources.
import { isJsonArray, type Json, type JsonNumber, type JsonObject } from "@blumfeld/core/json";
import { keyColumns, valueColumns } from "../base/columns.ts";
import type { Source } from "../catalog/source.ts";
import type { MemoryCluster, MemoryRecord } from "./memory-cluster.ts";
import { plainCodec } from "./plain-data.ts";

export const listIn = (object: JsonObject, name: string): readonly Json[] => {
  const list = object.get(name);
  return isJsonArray(list) ? list : [];
};

const numberIn = (object: JsonObject, name: string): number | undefined => {
  const found = object.get(name) as JsonNumber | null | undefined;
  return found === undefined || found === null ? undefined : Number(found.text);
};

function schemaIn(given: JsonObject): Parameters<MemoryCluster["schemas"]["add"]>[1] {
  const references = (listIn(given, "references") as JsonObject[]).map((each) => ({
    name: each.get("name") as string,
    ...schemaIn(each),
  }));
  return {
    schemaType: given.get("schemaType") as never,
    schema: given.get("schema") as string,
    id: numberIn(given, "id"),
    references,
  };
}

/** Creates the topics that a test begins with, and registers their schemas. */
export async function addTopics(cluster: MemoryCluster, topics: readonly JsonObject[]): Promise<void> {
  const schemas = topics.flatMap((topic) =>
    (["key", "value"] as const).flatMap((part) => {
      const given = topic.get(`${part}Schema`) as JsonObject | null | undefined;
      return given ? [{ subject: `${topic.get("name")}-${part}`, schema: schemaIn(given) }] : [];
    }),
  );
  cluster.schemas.reserveIds(schemas.flatMap(({ schema }) => schema.id ?? []));
  for (const { schema, subject } of schemas) await cluster.schemas.add(subject, schema);
  for (const topic of topics)
    cluster.topics.set(topic.get("name") as string, {
      partitions: numberIn(topic, "partitions") ?? 1,
      replicas: null,
      retentionMs: null,
    });
}

/** Converts the records of one topic. A window follows the key's bytes: its start, or for a session its end and start. */
export class PlainRecords {
  readonly #source: Source;
  readonly #key;
  readonly #value;

  constructor(source: Source, { registry }: MemoryCluster) {
    const { columns, formats, topic } = source;
    this.#source = source;
    this.#key = plainCodec(formats.key, "key", keyColumns(columns), topic, registry);
    this.#value = plainCodec(formats.value, "value", valueColumns(columns), topic, registry);
  }

  /** Turns a record of a test file into a topic's record. The bounds of its window are appended to the key's bytes. */
  async encode(record: JsonObject): Promise<MemoryRecord> {
    const inner = await this.#key.encode(record.get("key") ?? null);
    const window = record.get("window") as JsonObject | null | undefined;
    const isSession = String(window?.get("type")).toLowerCase() === "session";
    const windowBounds = isSession ? ["end", "start"] : ["start"];
    const bounds = window ? windowBounds : [];
    const times = Buffer.alloc(8 * bounds.length);
    for (const [index, bound] of bounds.entries()) times.writeBigInt64BE(BigInt(numberIn(window!, bound)!), 8 * index);
    const headers = (listIn(record, "headers") as JsonObject[]).map((header) => {
      const value = (header.get("value") ?? header.get("VALUE") ?? null) as string | null;
      return {
        key: (header.get("key") ?? header.get("KEY")) as string,
        value: value === null ? null : Buffer.from(value, "base64"),
      };
    });
    return {
      topic: this.#source.topic,
      key: inner && Buffer.concat([inner, times]),
      value: await this.#value.encode(record.get("value") ?? null),
      timestamp: numberIn(record, "timestamp") ?? 0,
      headers,
      isInput: true,
    };
  }

  /**
   * Writes a topic's record as a test file's JSON. A windowed key ends with 8 bytes for the window's start, or, for a
   * session (which has no size), with 16 for its end and start. They become the member `window`.
   */
  async decode({ headers, key, timestamp, value }: MemoryRecord): Promise<string> {
    const shape = key === null ? null : this.#source.window;
    const innerLength = (key?.length ?? 0) - (shape === null ? 0 : shape.sizeMs === null ? 16 : 8);
    const rest: Record<string, unknown> = { timestamp };
    if (shape !== null) {
      const start = Number(key!.readBigInt64BE(key!.length - 8));
      const end = shape.sizeMs === null ? Number(key!.readBigInt64BE(innerLength)) : start + shape.sizeMs;
      rest.window = { start, end, type: shape.sizeMs === null ? "session" : "time" };
    }
    if (headers.length > 0)
      rest.headers = headers.map((header) => ({ key: header.key, value: header.value?.toString("base64") ?? null }));
    const keyText = await this.#key.decode(key?.subarray(0, innerLength) ?? null);
    return `{"key":${keyText},"value":${await this.#value.decode(value)},${JSON.stringify(rest).slice(1)}`;
  }
}

/**
 * Returns the function that finds the converter for a topic's records, or null if no source has that topic. If several
 * have it, the first counts: the list is reversed because the last entry for a key wins in a Map.
 */
export function plainRecordsOf(
  sources: readonly Source[],
  cluster: MemoryCluster,
): (topic: string) => PlainRecords | null {
  const converters = new Map(sources.toReversed().map((source) => [source.topic, new PlainRecords(source, cluster)]));
  return (topic) => converters.get(topic) ?? null;
}

/** The records as a JSON object, with a list for each topic. */
export async function recordsText(
  records: readonly MemoryRecord[],
  converterOf: ReturnType<typeof plainRecordsOf>,
): Promise<string> {
  const lists = new Map<string, string[]>();
  for (const record of records) {
    const converter = converterOf(record.topic);
    if (converter === null) continue;
    if (!lists.has(record.topic)) lists.set(record.topic, []);
    lists.get(record.topic)!.push(await converter.decode(record));
  }
  return `{${[...lists].map(([topic, list]) => `${JSON.stringify(topic)}:[${list.join(",")}]`).join(",")}}`;
}
