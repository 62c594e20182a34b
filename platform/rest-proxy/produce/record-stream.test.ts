// Streams of random records, cut at random places. What is sent to Kafka is compared with what JavaScript's own reader of JSON finds in the same text.
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Producer, ProducerRecord } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { restLimits } from "../base/limits.ts";
import { MemoryBudget } from "../clients/memory-budget.ts";
import type { SchemaStore } from "../schemas/schema-store.ts";
import { PartEncoder } from "./part-encoder.ts";
import { produceStream, type RecordStreamParts } from "./record-stream.ts";

const random = seededRandom(21);
const pick = <Item>(from: readonly Item[]): Item => from[random.below(from.length)]!;

interface Answer {
  readonly error_code: number;
  readonly message?: string;
}

/** What a stream needs, with a producer that adds its records to `sent`. */
function partsOf(sent: ProducerRecord[]): RecordStreamParts {
  const producer = {
    send: (records: readonly ProducerRecord[]) => {
      const results = records.map(({ topic }, index) => ({
        topic,
        partition: 0,
        offset: sent.length + index,
        timestamp: 0,
      }));
      sent.push(...records);
      return Promise.resolve(results);
    },
  };
  const schemas = { writerFor: () => Promise.reject(new Error("there is no such schema")) };
  const counter = { add: () => {} };
  return {
    topic: "t",
    clusterId: "c",
    producer: producer as unknown as Producer,
    encoder: new PartEncoder({
      topic: "t",
      schemas: schemas as unknown as SchemaStore,
      mayWrite: () => Promise.resolve(),
    }),
    budget: new MemoryBudget(1e9),
    limit: null,
    counted: { stored: counter, refused: counter } as unknown as RecordStreamParts["counted"],
    stop: new AbortController().signal,
  };
}

/** Sends the REST proxy a request with records, whose body arrives in these pieces. Returns the records that the proxy has sent to Kafka, and its answers. */
async function produced(pieces: readonly Buffer[]): Promise<{ sent: ProducerRecord[]; answers: Answer[] }> {
  const sent: ProducerRecord[] = [];
  const parts = partsOf(sent);
  // Each piece is a copy, because the stream overwrites it.
  const body = (async function* () {
    for (const piece of pieces) yield [await Promise.resolve(Buffer.from(piece))];
  })();
  let text = "";
  for await (const part of produceStream(body, parts)) text += part;
  return {
    sent,
    answers: text
      .trim()
      .split("\r\n")
      .map((line) => JSON.parse(line) as Answer),
  };
}

/** Cuts the text into pieces at random places. */
function cut(text: string): Buffer[] {
  const bytes = Buffer.from(text);
  const longest = pick([3, 40, 400, 4_000]);
  const pieces: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + 1 + random.below(longest);
    pieces.push(bytes.subarray(at, end));
    at = end;
  }
  return pieces;
}

const base64Of = (bytes: Buffer): string =>
  pick([
    bytes.toString("base64"),
    bytes.toString("base64url"),
    bytes.toString("base64").replace(/=+$/, ""),
    bytes.toString("base64").replaceAll("/", "\\/"),
  ]);

const texts = ["", "plain", 'a "b" \\ c', "ä€😀\n", "}{", "\\", "x".repeat(70)];
const dataOf: Readonly<Record<string, () => string>> = {
  BINARY: () => pick(["null", `"${base64Of(random.bytes(random.below(pick([4, 60, 900]))))}"`]),
  STRING: () => pick(["null", JSON.stringify(pick(texts))]),
  JSON: () =>
    pick(["null", "0", "-1.5e3", "true", JSON.stringify(pick(texts)), JSON.stringify({ a: [pick(texts), {}] })]),
};

function partText(type: string, space: string): string {
  const members = [`"type":"${type}"`, `"data":${pick(["", "", " "])}${dataOf[type]!()}`];
  if (random.below(8) === 0) members.reverse();
  if (random.below(8) === 0) members.unshift(`"data":${dataOf[type]!()}`);
  return `{${members.join(`${space},`)}}`;
}

/** Returns a record with data of these types. Many of the records have the same form as the one before. */
function recordText(keyType: string, valueType: string): string {
  const space = pick(["", "", "", "", "", "\n "]);
  const members = [`"key":${partText(keyType, space)}`, `"value":${partText(valueType, space)}`];
  if (random.below(3) === 0) members.push(`"partition_id":${random.below(12)}`);
  if (random.below(6) === 0) members.reverse();
  if (random.below(8) === 0) members.shift();
  if (random.below(8) === 0) members.push(`"headers":[{"name":"h","value":"${base64Of(random.bytes(5))}"}]`);
  return `{${space}${members.join(",")}}`;
}

interface PartJson {
  readonly type: string;
  readonly data: unknown;
}

function bytesOf(part: PartJson | undefined): string | null {
  if (part === undefined || part.data === null) return null;
  if (part.type === "BINARY") return Buffer.from(part.data as string, "base64").toString("hex");
  return Buffer.from(part.type === "STRING" ? (part.data as string) : JSON.stringify(part.data)).toString("hex");
}

const hexOf = (bytes: unknown): string | null => (bytes == null ? null : Buffer.from(bytes as Buffer).toString("hex"));

test("records arrive as they were written, wherever the body is cut", async () => {
  for (let round = 0; round < 40; round++) {
    const keyType = pick(Object.keys(dataOf));
    const valueType = pick(Object.keys(dataOf));
    const written = Array.from({ length: 1 + random.below(40) }, () => recordText(keyType, valueType));
    const text = written.join(pick(["", "\n", " \r\n"]));
    const { answers, sent } = await produced(cut(text));
    expect(answers.filter(({ error_code: code }) => code !== 200)).toEqual([]);
    expect(sent).toHaveLength(written.length);
    for (const [index, one] of written.entries()) {
      const {
        headers,
        key,
        partition_id: partition,
        value,
      } = JSON.parse(one) as {
        headers?: readonly { readonly value: string }[];
        key?: PartJson;
        partition_id?: number;
        value?: PartJson;
      };
      const found = sent[index]!;
      const [foundHeader] = (found.headers ?? []) as readonly (readonly [string, Buffer])[];
      const header = headers === undefined ? null : Buffer.from(headers[0]!.value, "base64").toString("hex");
      // JavaScript writes -1.5e3 in another way.
      const valueHex = value?.type === "JSON" && value.data === -1500 ? hexOf(Buffer.from("-1.5e3")) : bytesOf(value);
      const keyHex = key?.type === "JSON" && key.data === -1500 ? hexOf(Buffer.from("-1.5e3")) : bytesOf(key);
      expect([hexOf(found.key), hexOf(found.value), found.partition, hexOf(foundHeader?.[1])], one).toEqual([
        keyHex,
        valueHex,
        partition,
        header,
      ]);
    }
  }
});

test("an error names the same place in the body, wherever the body is cut", async () => {
  const good = '{"value":{"type":"JSON","data":1}}\n';
  const data = ["01", "nul", "1 2"].map((wrong) => `{"value":{"type":"JSON","data":${wrong}}}`);
  const wrongs = [...data, '{"value":{"type":"JSON","data":"\\x"}}', '{"value" 1}'];
  for (const wrong of wrongs) {
    const text = good.repeat(20) + wrong;
    const whole = await produced([Buffer.from(text)]);
    expect(whole.sent).toHaveLength(20);
    const place = Number(/at byte (\d+)/.exec(whole.answers.at(-1)!.message!)![1]);
    expect(place).toBeGreaterThan(good.length * 20);
    expect(place).toBeLessThan(text.length);
    for (let round = 0; round < 20; round++) expect((await produced(cut(text))).answers).toEqual(whole.answers);
  }
  const { answers } = await produced(cut(`${good.repeat(3)}{"partition_id":"x"}${good}`));
  expect(answers.map(({ error_code: code }) => code)).toEqual([200, 200, 200, 400, 200]);
  expect(answers[3]!.message).toContain(`(at byte ${good.length * 3 + '{"partition_id":'.length})`);
});

test("a record whose key has an unknown schema and whose value is wrong too is only refused", async () => {
  const wrong = '{"key":{"schema_id":9,"data":1},"value":{"type":"BINARY","data":1}}';
  const { answers } = await produced([Buffer.from(`${wrong}{"value":{"type":"JSON","data":1}}`)]);
  // If the proxy left a rejected promise unhandled here, Vitest would report an error, and outside of tests Node.js would end the process.
  expect(answers.map(({ error_code: code }) => code)).toEqual([400, 200]);
});

test("a fast client that reads no answers is held up, and all memory is given back at the end", async () => {
  const sent: ProducerRecord[] = [];
  const parts = partsOf(sent);
  const { freeBytes } = parts.budget;
  const perChunk = 3_000;
  const chunks = () => Array.from({ length: 16 }, () => Buffer.from("{}      ".repeat(perChunk)));
  const body = (async function* () {
    for (let round = 0; round < 3; round++) yield await Promise.resolve(chunks());
  })();
  const answers = produceStream(body, parts);
  await nextTurn();
  expect(sent.length).toBeGreaterThanOrEqual(restLimits.streamedRecordsOpenMax);
  expect(sent.length).toBeLessThan(restLimits.streamedRecordsOpenMax + perChunk);
  let freeBytesMin = freeBytes;
  for await (const _ of answers) freeBytesMin = Math.min(freeBytesMin, parts.budget.freeBytes);
  expect(freeBytes - freeBytesMin).toBeGreaterThan(2 * restLimits.streamedBytesAhead);
  expect([sent.length, parts.budget.freeBytes]).toEqual([3 * 16 * perChunk, freeBytes]);
});
