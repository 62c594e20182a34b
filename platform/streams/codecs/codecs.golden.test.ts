// Each codec writes the bytes that Kafka Streams writes, and reads them back. Damaged bytes are refused.
import { MalformedMessage } from "@blumfeld/core/base";
import { partitionOfKey } from "@blumfeld/core/protocol";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import * as codecs from "./index.ts";

type Line = Readonly<Record<string, unknown>> & { readonly codec: string; readonly hex: string };

/** The text as UTF-8 bytes; null if there is no text. */
const bytes = (text: unknown): Buffer => (text === null ? null : Buffer.from(String(text))) as Buffer;
const text = (value: Buffer | null): string | null => value?.toString() ?? null;

type Headers = Readonly<Record<string, readonly (string | null)[]>>;
const headerList = (headers: unknown) =>
  Object.entries(headers as Headers).flatMap(([key, values]) => values.map((value) => ({ key, value: bytes(value) })));

const hashOf = (words: unknown): Buffer | null => {
  if (words === null) return null;
  const hash = Buffer.alloc(16);
  for (const [index, word] of (words as readonly string[]).entries()) hash.writeBigInt64BE(BigInt(word), index * 8);
  return hash;
};

/**
 * For each codec, what is checked on a line of the golden data. `written` is what the codec encodes from the line's fields, and must be the line's bytes.
 * `read` is what the codec decodes from these bytes, and must be equal to `expected`.
 */
const checks: Readonly<
  Record<string, (line: Line, hex: Buffer) => { written: Buffer; read: unknown; expected: unknown }>
> = {
  "topic-key-time-window": (line, hex) => {
    const expected = { key: bytes(line.key), start: line.start as number };
    return { written: codecs.encodeTimeWindowKey(expected), read: codecs.decodeTimeWindowKey(hex), expected };
  },
  "topic-key-session": (line, hex) => session(line, hex),
  "store-key-session": (line, hex) => session(line, hex),
  "store-key-window": (line, hex) => ({
    written: codecs.encodeStoreWindowKey(bytes(line.key), line.start as number, line.sequence as number),
    read: codecs.decodeStoreWindowKey(hex),
    expected: { key: bytes(line.key), start: line.start, sequence: line.sequence },
  }),
  "store-value-timestamped": (line, hex) => ({
    written: codecs.encodeTimestamped(bytes(line.value), line.timestamp as number),
    read: codecs.decodeTimestamped(hex),
    expected: { value: bytes(line.value), timestamp: line.timestamp },
  }),
  "store-value-with-headers": (line, hex) => ({
    written: codecs.encodeWithHeaders(bytes(line.value), line.timestamp as number, headerList(line.headers)),
    read: codecs.decodeWithHeaders(hex),
    expected: { value: bytes(line.value), timestamp: line.timestamp, headers: headerList(line.headers) },
  }),
  "store-session-with-headers": (line, hex) => ({
    written: codecs.encodeWithHeaders(bytes(line.value), null, headerList(line.headers)),
    read: codecs.decodeSessionWithHeaders(hex),
    expected: { value: bytes(line.value), headers: headerList(line.headers) },
  }),
  "repartition-value-change": (line, hex) => {
    const expected = { newValue: bytes(line.new), oldValue: bytes(line.old) };
    return { written: codecs.encodeChange(expected), read: codecs.decodeChange(hex), expected };
  },
  "murmur3-128": (line, hex) => ({ written: hex, read: codecs.murmur3(hex), expected: hashOf(line.hash) }),
  "foreign-subscription-value": (line, hex) => {
    const expected = {
      hash: hashOf(line.hash),
      instruction: line.instruction as codecs.SubscriptionInstruction,
      primaryKey: bytes(line.primaryKey),
      partition: line.partition as number,
    };
    return { written: codecs.encodeSubscription(expected), read: codecs.decodeSubscription(hex), expected };
  },
  "foreign-response-value": (line, hex) => ({
    written: codecs.encodeAnswer({ hash: hashOf(line.hash), value: bytes(line.value) }),
    read: codecs.decodeAnswer(hex),
    expected: { hash: hashOf(line.hash), value: line.value === "" ? null : bytes(line.value) },
  }),
  "foreign-store-key": (line, hex) => ({
    written: codecs.encodeSubscriptionKey(bytes(line.foreign), bytes(line.primary)),
    read: codecs.decodeSubscriptionKey(hex),
    expected: { foreignKey: bytes(line.foreign), primaryKey: bytes(line.primary) },
  }),
  "outer-join-key": (line, hex) => {
    const expected = { key: bytes(line.key), timestamp: line.timestamp as number, side: line.side as codecs.JoinSide };
    return { written: codecs.encodeOuterJoinKey(expected), read: codecs.decodeOuterJoinKey(hex), expected };
  },
  "outer-join-value": (line, hex) => ({
    written: codecs.encodeOuterJoinValue(bytes(line.value), line.side as codecs.JoinSide),
    read: codecs.decodeOuterJoinValue(hex),
    expected: { value: bytes(line.value), side: line.side },
  }),
  "suppress-changelog-value": (line, hex) => {
    const { bufferTime, offset, partition, timestamp, topic } = line as unknown as Record<string, number> & {
      topic: string;
    };
    const expected = {
      priorValue: bytes(line.prior),
      oldValue: bytes(line.old),
      newValue: bytes(line.new),
      bufferTime: bufferTime!,
      record: {
        timestamp: timestamp!,
        offset: offset!,
        partition: partition!,
        topic,
        headers: headerList(line.headers),
      },
    };
    return { written: codecs.encodeBufferedValue(expected), read: codecs.decodeBufferedValue(hex), expected };
  },
  "offset-commit-metadata": (line, hex) => {
    const emittedTimes = new Map(line.store === undefined ? [] : [["store", line.store as number] as const]);
    const expected = { partitionTime: line.partitionTime as number, emittedTimes };
    const read = codecs.decodeCommitMetadata(hex.toString());
    return { written: Buffer.from(codecs.encodeCommitMetadata(expected)), read, expected };
  },
  partition: (line, hex) => {
    const key = String(line.type).startsWith("windowed") ? codecs.decodeTimeWindowKey(hex).key : hex;
    return { written: hex, read: partitionOfKey(key, line.partitions as number), expected: line.partition };
  },
};

function session(line: Line, hex: Buffer) {
  const { end, start } = line as unknown as { start: number; end: number };
  const expected = { key: bytes(line.key), start, end };
  return {
    written: codecs.encodeSessionKey(bytes(line.key), start, end),
    read: codecs.decodeSessionKey(hex),
    expected,
  };
}

const recording = "streams/codecs.jsonl";
const lines = goldenObjects<Line>(recording);

describe.skipIf(missingGolden(recording))("Kafka Streams", () => {
  test.each([...new Set(lines.map(({ codec }) => codec))])("%s", (codec) => {
    for (const line of lines.filter((one) => one.codec === codec)) {
      const { expected, read, written } = checks[codec]!(line, Buffer.from(line.hex, "hex"));
      expect([line, written.toString("hex")]).toEqual([line, line.hex]);
      expect([line, read]).toEqual([line, expected]);
    }
  });

  test("the list of a record that waits for an outer join", () => {
    const hex = "0100000002000000020131000000020132";
    const values = codecs.decodeValueList(Buffer.from(hex, "hex"));
    expect(values.map((value) => text(codecs.decodeOuterJoinValue(value).value))).toEqual(["1", "2"]);
    expect(codecs.encodeValueList(values).toString("hex")).toBe(hex);
  });

  test("the key of a record that waits for a versioned table", () => {
    const hex = "0000000000000000147a00000002";
    const read = codecs.decodeBufferKey(Buffer.from(hex, "hex"));
    expect(read).toEqual({ time: 20, key: bytes("z"), sequence: 2 });
    expect(codecs.encodeBufferKey(read).toString("hex")).toBe(hex);
  });
});

/**
 * Formats that contain the lengths of their parts, so that missing or additional bytes are noticed. Other formats end with a user's bytes of any length. There,
 * a few bytes more or less are another valid value.
 */
const withLengths: readonly (readonly [string, (bytes: Buffer) => unknown, string])[] = [
  ["buffer of suppress", codecs.decodeBufferedValue, "suppress-changelog-value"],
  ["list of values", codecs.decodeValueList, ""],
];

describe("damaged bytes", () => {
  test.each(withLengths)("%s: refused when cut or continued anywhere", (_, decode, codec) => {
    const hex = lines.find((line) => line.codec === codec)?.hex ?? "0100000002000000020131000000020132";
    const whole = Buffer.from(hex, "hex");
    for (let end = 0; end < whole.length; end++) expect(() => decode(whole.subarray(0, end))).toThrow(MalformedMessage);
    expect(() => decode(Buffer.concat([whole, Buffer.alloc(1)]))).toThrow("1 bytes after its end");
  });

  test.each<readonly [string, () => unknown, string]>([
    [
      "window key",
      () => codecs.decodeTimeWindowKey(Buffer.alloc(7)),
      "the key of a time window: 7 bytes, but it has at least 8",
    ],
    ["store key", () => codecs.decodeStoreWindowKey(Buffer.alloc(11)), "the key of a window in a store: 11 bytes"],
    ["session key", () => codecs.decodeSessionKey(Buffer.alloc(15)), "the key of a session: 15 bytes"],
    ["far time", () => codecs.decodeTimeWindowKey(Buffer.alloc(8, 0x7f)), "beyond 2^53"],
    ["timestamp", () => codecs.decodeTimestamped(Buffer.alloc(3)), "a value with its timestamp: 3 bytes"],
    [
      "headers",
      () => codecs.decodeWithHeaders(Buffer.from("1806", "hex")),
      "a value with headers: 12 bytes needed, 1 left",
    ],
    ["change", () => codecs.decodeChange(Buffer.from("6e657705", "hex")), "its last byte is 5"],
    ["change's length", () => codecs.decodeChange(Buffer.from("126e02", "hex")), "a new value of 9 bytes, 1 left"],
    ["subscription", () => codecs.decodeSubscription(Buffer.from("0203", "hex")), "version 2 is not known"],
    ["instruction", () => codecs.decodeSubscription(Buffer.from("0109", "hex")), "instruction 9 is not known"],
    ["no hash", () => codecs.decodeSubscription(Buffer.from("010300", "hex")), "3 bytes, but it has at least 22"],
    ["answer", () => codecs.decodeAnswer(Buffer.from("00aabb", "hex")), "3 bytes, but it has at least 17"],
    [
      "foreign key",
      () => codecs.decodeSubscriptionKey(Buffer.from("0000000561", "hex")),
      "5 bytes, but it has at least 9",
    ],
    ["side", () => codecs.decodeOuterJoinKey(Buffer.from("000000000000000007", "hex")), "its side is 7"],
    ["metadata", () => codecs.decodeCommitMetadata("no base64!"), "it is not Base64"],
    ["metadata's version", () => codecs.decodeCommitMetadata("CQ=="), "version 9 is not known"],
  ])("%s", (_, decode, message) => {
    expect(decode).toThrow(MalformedMessage);
    expect(decode).toThrow(message);
  });
});
