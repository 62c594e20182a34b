// Tests what the decoder makes of good and of malformed packets of every type. The bytes are those of the standards' own examples and tables.
import { seededRandom } from "@blumfeld/core/base";
import { connect, publish, subscribe } from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { expect, test } from "vitest";
import type { Version } from "./packet.ts";
import { PacketStream } from "./packet-stream.ts";
import { MqttProblem, reason } from "./reason-codes.ts";

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex");

function decode(bytes: Buffer, version: Version | null = 5): unknown {
  const stream = new PacketStream(1_000_000);
  stream.version = version;
  stream.push(bytes);
  return stream.next();
}

function codeOf(bytes: Buffer, version: Version | null = 5): number | null {
  try {
    decode(bytes, version);
    return null;
  } catch (error) {
    if (error instanceof MqttProblem) return error.code;
    throw error;
  }
}

test("the example of a variable header in MQTT 3.1.1, section 3.1.2.10, and of a payload", () => {
  const connectBytes = hex("10 1a 0004 4d515454 04 ce 000a 0001 61 0001 74 0002 6869 0001 75 0001 70");
  expect(decode(connectBytes, null)).toMatchObject({
    version: 4,
    clientId: "a",
    isClean: true,
    keepAliveSeconds: 10,
    will: { topic: "t", payload: Buffer.from("hi"), qos: 1, retain: false },
    username: "u",
    password: Buffer.from("p"),
  });
  // Section 3.8.3: SUBSCRIBE for a/b with QoS 1 and c/d with QoS 2.
  expect(decode(hex("82 0e 000a 0003 612f62 01 0003 632f64 02"), 4)).toMatchObject({
    packetId: 10,
    filters: [
      { filter: "a/b", qos: 1 },
      { filter: "c/d", qos: 2 },
    ],
  });
});

const malformedConnects: readonly (readonly [string, string, number])[] = [
  ["another protocol name", "10 0d 0004 4d515455 04 02 0000 0001 61", reason.malformedPacket],
  ["version 3", "10 0d 0004 4d515454 03 02 0000 0001 61", reason.unsupportedVersion],
  ["version 6", "10 0e 0004 4d515454 06 02 0000 00 0001 61", reason.unsupportedVersion],
  ["the reserved flag", "10 0d 0004 4d515454 04 03 0000 0001 61", reason.malformedPacket],
  ["will QoS 3", "10 0d 0004 4d515454 04 1e 0000 0001 61", reason.malformedPacket],
  ["will QoS without a will", "10 0d 0004 4d515454 04 0a 0000 0001 61", reason.malformedPacket],
  ["will retain without a will", "10 0d 0004 4d515454 04 22 0000 0001 61", reason.malformedPacket],
  ["a password without a user name in 3.1.1", "10 10 0004 4d515454 04 42 0000 0001 61 0001 70", reason.malformedPacket],
  ["bytes behind the last field", "10 0e 0004 4d515454 04 02 0000 0001 61 00", reason.malformedPacket],
  ["a missing user name", "10 0d 0004 4d515454 04 82 0000 0001 61", reason.malformedPacket],
  [
    "a property that stands twice",
    "10 18 0004 4d515454 05 02 0000 0a 11 00000001 11 00000001 0001 61",
    reason.protocolError,
  ],
  ["a property of another packet", "10 10 0004 4d515454 05 02 0000 02 23 00 0001 61", reason.protocolError],
  ["receive maximum 0", "10 11 0004 4d515454 05 02 0000 03 21 0000 0001 61", reason.protocolError],
  ["PUBLISH as the first packet", "30 03 0001 61", reason.protocolError],
];
test.each(malformedConnects)("CONNECT with %s", (_, bytes, code) => expect(codeOf(hex(bytes), null)).toBe(code));

const malformedPackets: readonly (readonly [string, string, number, Version])[] = [
  ["a second CONNECT", "10 0d 0004 4d515454 04 02 0000 0001 61", reason.protocolError, 4],
  ["CONNACK from a client", "20 02 0000", reason.protocolError, 4],
  ["PUBLISH with QoS 3", "36 05 0001 61 0001", reason.malformedPacket, 4],
  ["PUBLISH with DUP and QoS 0", "38 03 0001 61", reason.malformedPacket, 4],
  ["PUBLISH with a wildcard", "30 05 0003 612f23", reason.topicNameInvalid, 4],
  ["PUBLISH without a topic", "30 02 0000", reason.protocolError, 4],
  ["PUBLISH with packet identifier 0", "32 05 0001 61 0000", reason.protocolError, 4],
  ["PUBLISH with U+0000 in the topic", "30 04 0002 6100", reason.malformedPacket, 4],
  ["PUBLISH with a surrogate in the topic", "30 05 0003 eda080", reason.malformedPacket, 4],
  ["PUBLISH with a topic that is longer than the packet", "30 03 00ff 61", reason.malformedPacket, 4],
  ["PUBLISH with a subscription identifier", "30 06 0001 61 02 0b01", reason.protocolError, 5],
  ["PUBLISH with a wildcard in the response topic", "30 08 0001 61 04 08 0001 23", reason.topicNameInvalid, 5],
  ["PUBLISH with properties that are longer than it", "30 04 0001 61 7f", reason.protocolError, 5],
  ["PUBLISH with payload format 2", "30 06 0001 61 02 0102", reason.protocolError, 5],
  ["PUBACK with flags", "41 02 0001", reason.malformedPacket, 4],
  ["PUBACK with packet identifier 0", "40 02 0000", reason.protocolError, 4],
  ["PUBACK that is too short", "40 01 00", reason.malformedPacket, 4],
  ["PUBACK with a code of a PUBCOMP", "40 03 0001 92", reason.protocolError, 5],
  ["PUBREC that is too long", "50 03 0001 00", reason.malformedPacket, 4],
  ["PUBREL without its flag", "60 02 0001", reason.malformedPacket, 4],
  ["PUBCOMP with flags", "72 02 0001", reason.malformedPacket, 4],
  ["SUBSCRIBE without its flag", "80 06 0001 0001 61 00", reason.malformedPacket, 4],
  ["SUBSCRIBE without a filter", "82 02 0001", reason.protocolError, 4],
  ["SUBSCRIBE with QoS 3", "82 06 0001 0001 61 03", reason.malformedPacket, 4],
  ["SUBSCRIBE with options of MQTT 5", "82 06 0001 0001 61 04", reason.malformedPacket, 4],
  ["SUBSCRIBE with retain handling 3", "82 07 0001 00 0001 61 30", reason.malformedPacket, 5],
  ["SUBSCRIBE with subscription identifier 0", "82 09 0001 02 0b00 0001 61 00", reason.protocolError, 5],
  ["UNSUBSCRIBE without its flag", "a0 05 0001 0001 61", reason.malformedPacket, 4],
  ["UNSUBSCRIBE without a filter", "a2 02 0001", reason.protocolError, 4],
  ["PINGREQ with content", "c0 01 00", reason.malformedPacket, 4],
  ["DISCONNECT with flags", "e1 00", reason.malformedPacket, 4],
  ["DISCONNECT with a code of a server", "e0 01 8e", reason.protocolError, 5],
  ["AUTH in 3.1.1", "f0 00", reason.protocolError, 4],
  ["AUTH with another code", "f0 02 01 00", reason.protocolError, 5],
  ["type 0", "00 00", reason.protocolError, 5],
  ["a length of five bytes", "30 ff ff ff ff 01", reason.malformedPacket, 5],
  ["a length above the limit, before its content", "30 ff ff ff 7f", reason.packetTooLarge, 5],
  ["an integer that has more bytes than it needs", "30 05 0001 61 8000", reason.malformedPacket, 5],
];
test.each(malformedPackets)("%s", (_, bytes, code, version) => expect(codeOf(hex(bytes), version)).toBe(code));

test("EF BB BF is a character of a string, and not a mark to strip", () => {
  expect(decode(hex("30 06 0004 efbbbf 61"), 4)).toMatchObject({ topic: "\ufeffa" });
});

test("packets come whole, however their bytes are divided", () => {
  const random = seededRandom(7);
  const packets = [
    publish(5, { topic: "a", payload: "x".repeat(300), properties: { contentType: "t" } }),
    subscribe(5, 3, { "a/#": 1 }),
    publish(5, { topic: "b", payload: "", qos: 1, packetId: 9 }),
  ];
  const bytes = Buffer.concat(packets);
  for (let round = 0; round < 200; round++) {
    const stream = new PacketStream(1_000);
    stream.version = 5;
    const found: unknown[] = [];
    for (let at = 0; at < bytes.length;) {
      const length = 1 + random.below(round % 2 === 0 ? 5 : 400);
      stream.push(Buffer.from(bytes.subarray(at, at + length)));
      at += length;
      for (let packet = stream.next(); packet !== null; packet = stream.next()) found.push(packet);
    }
    expect(found).toMatchObject([
      { topic: "a", payload: Buffer.from("x".repeat(300)) },
      { packetId: 3 },
      { topic: "b", packetId: 9 },
    ]);
  }
});

test("changed bytes give a packet or an MqttProblem, and never another error", () => {
  const random = seededRandom(11);
  const samples = [
    connect(5, { clientId: "c", username: "u", will: { topic: "t", payload: "p" } }),
    publish(5, { topic: "a", payload: "x", qos: 2, packetId: 1, properties: { topicAlias: 1 } }),
  ];
  for (let round = 0; round < 20_000; round++) {
    const bytes = Buffer.from(samples[round % 2]!);
    for (let change = 0; change <= random.below(3); change++) bytes[random.below(bytes.length)] = random.below(256);
    codeOf(bytes, round % 2 === 0 ? null : 5);
  }
});
