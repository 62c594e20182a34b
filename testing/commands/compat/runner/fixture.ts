// The records that every client writes and every other client reads back. They are written out in one JSON file (bytes in base64), so that no client needs a
// generator of its own or can be wrong about what is expected.
import { seededRandom } from "@blumfeld/core/base";

/** Features of a record that some clients cannot write. A client lists those in `omits`. */
export type RecordTrait =
  | "nullKey"
  | "emptyKey"
  | "binaryKey"
  | "nullValue"
  | "emptyValue"
  | "binaryValue"
  | "nullHeader"
  | "emptyHeader"
  | "binaryHeader"
  | "repeatedHeader";

export type FixtureRecord = {
  partition: number;
  timestamp: number;
  /** The record's key in base64, or null. */
  key: string | null;
  /** The record's value in base64, or null. Absent if `valueIsTopic`. */
  value?: string | null;
  /** If true, the record's value is the topic's name in UTF-8, so that records of one topic cannot be mistaken for another's. */
  valueIsTopic?: true;
  headers: [name: string, value: string | null][];
};

/**
 * A topic that clients write and read back. `records` has the indexes of the test records that belong into the topic. Within each partition they must be in
 * this order.
 */
export type FixtureTopic = {
  name: string;
  client: string;
  codec: string;
  /** The topic's number of partitions. A fixture record with `partition` p is written to partition p modulo this number. */
  partitions: number;
  /** Whether the writer can set timestamps. If not, readers accept every timestamp. */
  timestamps: boolean;
  records: number[];
};

const fixtureSeed = 8231;
const fixturePartitions = 2;
/**
 * The size of the largest test record. It is below the default message.max.bytes of brokers and clients, with room for the rest of the batch. The clients' own
 * checks test records of whole MiBs.
 */
export const fixtureBigBytes = 1_000_000;
const fixtureStartMs = 1_700_000_000_000;
const ordinaryRecords = 24;

const text = (value: string): string => Buffer.from(value, "utf8").toString("base64");

type Content = Pick<FixtureRecord, "key" | "value" | "valueIsTopic" | "headers">;

function specialContents(random: ReturnType<typeof seededRandom>): Content[] {
  const binary = Buffer.from([0, 1, 0x7f, 0x80, 0xff, 0xfe, 0x0a, 0x0d, 0]).toString("base64");
  const big = Buffer.concat([
    random.bytes(fixtureBigBytes / 2),
    Buffer.alloc(fixtureBigBytes / 2, "compressible text "),
  ]);
  return [
    { key: text("first"), valueIsTopic: true, headers: [] },
    { key: text("second"), valueIsTopic: true, headers: [] },
    { key: null, value: text("no key"), headers: [] },
    { key: text("tombstone"), value: null, headers: [] },
    { key: null, value: null, headers: [] },
    { key: text(""), value: text("empty key"), headers: [] },
    { key: text("empty value"), value: text(""), headers: [] },
    { key: binary, value: text("binary key"), headers: [] },
    { key: text("binary value"), value: binary, headers: [] },
    { key: text("clé-ключ-鍵"), value: text("söme välue"), headers: [["tracé", text("wért")]] },
    { key: text("headers"), value: text("three"), headers: [["a", text("1")], ["b", text("2")], ["c", text("x".repeat(300))]] }, // biome-ignore format: one record a line
    { key: text("repeated header"), value: text("v"), headers: [["h", text("1")], ["h", text("2")], ["h", text("1")]] }, // biome-ignore format: one record a line
    { key: text("null header"), value: text("v"), headers: [["none", null]] },
    { key: text("empty header"), value: text("v"), headers: [["empty", text("")]] },
    { key: text("binary header"), value: text("v"), headers: [["bytes", binary]] },
    { key: text("big"), value: big.toString("base64"), headers: [] },
  ];
}

/** Returns the test records, which are the same on every machine. */
export function fixtureRecords(): FixtureRecord[] {
  const random = seededRandom(fixtureSeed);
  const contents = specialContents(random);
  for (let i = 0; i < ordinaryRecords; i++) {
    const noise = random.bytes(random.below(1500)).toString("base64");
    const value = `record ${i} ${"again and again ".repeat(random.below(100))}${noise}`;
    contents.push({
      key: text(`key-${i % 7}`),
      value: text(value),
      headers: i % 5 === 0 ? [["index", text(`${i}`)]] : [],
    });
  }
  return contents.map((content, i) => {
    // The timestamps are out of order, so that the highest is not that of the last record.
    const timestamp = fixtureStartMs + (i % 6 === 5 ? i - 4 : i) * 1000;
    return { partition: i % fixturePartitions, timestamp, ...content };
  });
}

const isText = (base64: string): boolean => {
  const bytes = Buffer.from(base64, "base64");
  return Buffer.from(bytes.toString("utf8"), "utf8").equals(bytes) && !bytes.includes(0);
};

export function traitsOf(record: FixtureRecord): Set<RecordTrait> {
  const traits = new Set<RecordTrait>();
  const { key, value } = record;
  if (key === null) traits.add("nullKey");
  else if (key === "") traits.add("emptyKey");
  else if (!isText(key)) traits.add("binaryKey");
  if (value === null) traits.add("nullValue");
  else if (value === "") traits.add("emptyValue");
  else if (value !== undefined && !isText(value)) traits.add("binaryValue");
  for (const [, header] of record.headers) {
    if (header === null) traits.add("nullHeader");
    else if (header === "") traits.add("emptyHeader");
    else if (!isText(header)) traits.add("binaryHeader");
  }
  if (new Set(record.headers.map(([name]) => name)).size < record.headers.length) traits.add("repeatedHeader");
  return traits;
}

/** The topics that a client writes: one per codec, with the records that the client can write. */
export function fixtureTopics(
  client: {
    name: string;
    codecs: readonly string[];
    omits: readonly RecordTrait[];
    timestamps: boolean;
    partitions?: number;
  },
  records: readonly FixtureRecord[],
  tag: string,
): FixtureTopic[] {
  const indexes = records.flatMap((record, index) => {
    const traits = traitsOf(record);
    return client.omits.some((trait) => traits.has(trait)) ? [] : [index];
  });
  return client.codecs.map((codec) => ({
    name: `compat-${client.name}-${codec}${tag}`,
    client: client.name,
    codec,
    partitions: client.partitions ?? fixturePartitions,
    timestamps: client.timestamps,
    records: indexes,
  }));
}
