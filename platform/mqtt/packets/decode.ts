// Decodes one packet of a client. Throws an MqttProblem for everything that the MQTT standards call malformed or a protocol error.
import { nameProblem } from "../topics/topic-name.ts";
import {
  type AckPacket,
  type AckType,
  type AuthPacket,
  type ClientPacket,
  type ConnectPacket,
  type DisconnectPacket,
  type PublishPacket,
  packetType,
  type Qos,
  type SubscribePacket,
  type UnsubscribePacket,
  type Version,
  type Will,
} from "./packet.ts";
import { PacketReader } from "./packet-reader.ts";
import { noProperties, readProperties, willProperties } from "./properties.ts";
import { MqttProblem, malformed, protocolError, reason, UnsupportedVersion } from "./reason-codes.ts";

const noBytes = Buffer.alloc(0);
const ping = { type: packetType.pingreq } as const;
/** The flags that each type of packet must have in its first byte. PUBLISH has flags of its own. */
const flagsOf: Readonly<Record<number, number>> = {
  [packetType.pubrel]: 2,
  [packetType.subscribe]: 2,
  [packetType.unsubscribe]: 2,
};

/**
 * Decodes the packet whose content is between `start` and `end`. `version`: the MQTT version of the connection; null for the first packet, which must be a
 * CONNECT. Payloads and binary properties are views of `buffer`.
 */
export function decodePacket(
  firstByte: number,
  buffer: Buffer,
  start: number,
  end: number,
  version: Version | null,
): ClientPacket {
  const type = firstByte >> 4;
  const flags = firstByte & 0x0f;
  const reader = new PacketReader(buffer, start, end);
  if (version === null) {
    if (type !== packetType.connect) throw protocolError("the first packet is not a CONNECT packet");
    if (flags !== 0) throw malformed("CONNECT has flags in its first byte");
    return readConnect(reader);
  }
  if (type === packetType.publish) return readPublish(reader, flags, version);
  if (flags !== (flagsOf[type] ?? 0)) throw malformed(`a packet of type ${type} has the flags ${flags}`);
  const packet = readOther(reader, type, version);
  if (!reader.isAtEnd) throw malformed(`a packet of type ${type} has ${end - reader.position} bytes too many`);
  return packet;
}

function readOther(reader: PacketReader, type: number, version: Version): ClientPacket {
  switch (type) {
    case packetType.puback:
    case packetType.pubrec:
    case packetType.pubrel:
    case packetType.pubcomp:
      return readAck(reader, type, version);
    case packetType.subscribe:
      return readSubscribe(reader, version);
    case packetType.unsubscribe:
      return readUnsubscribe(reader, version);
    case packetType.pingreq:
      return ping;
    case packetType.disconnect:
      return readDisconnect(reader, version);
    case packetType.auth:
      if (version === 5) return readAuth(reader);
      break;
    case packetType.connect:
      throw protocolError("a second CONNECT on one connection");
  }
  throw protocolError(`clients send no packets of type ${type}`);
}

const bridgeBit = 0x80;

function readConnect(reader: PacketReader): ConnectPacket {
  const protocol = reader.string();
  const levelByte = reader.uint8();
  const level = levelByte & ~bridgeBit;
  // Clients of MQTT 3.1 send this protocol name. The server does not support that version, and these clients understand the response that says so.
  if (protocol === "MQIsdp") throw new UnsupportedVersion(level);
  if (protocol !== "MQTT") throw malformed("the protocol name is not MQTT");
  if (level !== 4 && level !== 5) throw new UnsupportedVersion(level);
  const flags = reader.uint8();
  if ((flags & 0x01) !== 0) throw malformed("the reserved flag of CONNECT is set");
  const hasWill = (flags & 0x04) !== 0;
  const willQos = (flags >> 3) & 0x03;
  const willRetain = (flags & 0x20) !== 0;
  if (willQos === 3) throw malformed("the will has QoS 3");
  if (!hasWill && (willQos !== 0 || willRetain)) throw malformed("CONNECT has flags of a will, but no will");
  const hasUsername = (flags & 0x80) !== 0;
  const hasPassword = (flags & 0x40) !== 0;
  if (level === 4 && hasPassword && !hasUsername) throw malformed("CONNECT has a password without a user name");
  const keepAliveSeconds = reader.uint16();
  const properties = level === 5 ? readProperties(reader, packetType.connect) : noProperties;
  if (properties.authenticationData !== undefined && properties.authenticationMethod === undefined)
    throw protocolError("CONNECT has authentication data without a method");
  const packet: ConnectPacket = {
    type: packetType.connect,
    version: level,
    ...(levelByte === level ? {} : { isBridge: true }),
    isClean: (flags & 0x02) !== 0,
    keepAliveSeconds,
    properties,
    clientId: reader.string(),
    will: hasWill ? readWill(reader, level, willQos as Qos, willRetain) : null,
    username: hasUsername ? reader.string() : null,
    password: hasPassword ? reader.bytes() : null,
  };
  if (!reader.isAtEnd) throw malformed("CONNECT has bytes behind its last field");
  return packet;
}

function readWill(reader: PacketReader, version: Version, qos: Qos, retain: boolean): Will {
  const properties = version === 5 ? readProperties(reader, willProperties) : noProperties;
  const topic = reader.string();
  checkTopicName(topic);
  checkResponseTopic(properties.responseTopic);
  // The payload is copied. The will is kept for as long as the connection lasts, and a view would keep the whole buffer in which it arrived.
  return { topic, payload: Buffer.from(reader.bytes()), qos, retain, properties };
}

function checkResponseTopic(topic: string | undefined): void {
  if (topic !== undefined) checkTopicName(topic);
}

const checkedNamesMax = 4_096;
const checkedNameCharsMax = 256;
const checkedNames = new Set<string>();

function checkTopicName(name: string): void {
  if (checkedNames.has(name)) return;
  const problem = nameProblem(name);
  if (problem !== null) throw new MqttProblem(name === "" ? reason.protocolError : reason.topicNameInvalid, problem);
  if (checkedNames.size >= checkedNamesMax) checkedNames.clear();
  if (name.length <= checkedNameCharsMax) checkedNames.add(name);
}

function readPublish(reader: PacketReader, flags: number, version: Version): PublishPacket {
  const qos = (flags >> 1) & 0x03;
  if (qos === 3) throw malformed("PUBLISH has QoS 3");
  const isDuplicate = (flags & 0x08) !== 0;
  if (isDuplicate && qos === 0) throw malformed("PUBLISH has QoS 0 and the flag DUP");
  const topic = reader.name();
  const packetId = qos === 0 ? 0 : readPacketId(reader);
  const properties = version === 5 ? readProperties(reader, packetType.publish) : noProperties;
  // Only a server adds subscription identifiers.
  if (properties.subscriptionIds !== undefined) throw protocolError("a client's PUBLISH has a subscription identifier");
  if (topic !== "" || properties.topicAlias === undefined) checkTopicName(topic);
  checkResponseTopic(properties.responseTopic);
  const payload = reader.isAtEnd ? noBytes : reader.view(reader.rest);
  const retain = (flags & 0x01) !== 0;
  return { type: packetType.publish, topic, payload, qos: qos as Qos, retain, isDuplicate, packetId, properties };
}

function readPacketId(reader: PacketReader): number {
  const packetId = reader.uint16();
  if (packetId === 0) throw protocolError("the packet identifier is 0");
  return packetId;
}

function readAck(reader: PacketReader, type: AckType, version: Version): AckPacket {
  const packetId = readPacketId(reader);
  if (version === 4 || reader.isAtEnd) return { type, packetId, code: reason.success };
  const code = reader.uint8();
  if (!ackCodes[type].has(code)) throw protocolError(`reason code ${code} does not belong to a packet of type ${type}`);
  if (!reader.isAtEnd) readProperties(reader, type);
  return { type, packetId, code };
}

const received = new Set<number>([
  ...[reason.success, reason.noMatchingSubscribers, reason.unspecifiedError, reason.implementationError],
  ...[reason.notAuthorized, reason.topicNameInvalid, reason.packetIdInUse, reason.quotaExceeded],
  reason.payloadFormatInvalid,
]);
const released = new Set<number>([reason.success, reason.packetIdNotFound]);
const ackCodes: Readonly<Record<AckType, ReadonlySet<number>>> = {
  [packetType.puback]: received,
  [packetType.pubrec]: received,
  [packetType.pubrel]: released,
  [packetType.pubcomp]: released,
};

function readSubscribe(reader: PacketReader, version: Version): SubscribePacket {
  const packetId = readPacketId(reader);
  const properties = version === 5 ? readProperties(reader, packetType.subscribe) : noProperties;
  const filters: SubscribePacket["filters"][number][] = [];
  while (!reader.isAtEnd) {
    const filter = reader.string();
    const options = reader.uint8();
    const qos = options & 0x03;
    const retainHandling = (options >> 4) & 0x03;
    const reserved = version === 5 ? options & 0xc0 : options & 0xfc;
    if (qos === 3 || retainHandling === 3 || reserved !== 0)
      throw malformed(`the options of a subscription are ${options}`);
    filters.push({
      filter,
      qos: qos as Qos,
      noLocal: (options & 0x04) !== 0,
      retainAsPublished: (options & 0x08) !== 0,
      retainHandling: retainHandling as 0 | 1 | 2,
    });
  }
  if (filters.length === 0) throw protocolError("SUBSCRIBE has no filter");
  return { type: packetType.subscribe, packetId, filters, properties };
}

function readUnsubscribe(reader: PacketReader, version: Version): UnsubscribePacket {
  const packetId = readPacketId(reader);
  if (version === 5) readProperties(reader, packetType.unsubscribe);
  const filters: string[] = [];
  while (!reader.isAtEnd) filters.push(reader.string());
  if (filters.length === 0) throw protocolError("UNSUBSCRIBE has no filter");
  return { type: packetType.unsubscribe, packetId, filters };
}

const disconnectCodes = new Set<number>([
  ...[0x00, 0x04, 0x80, 0x81, 0x82, 0x83, 0x90, 0x93, 0x94, 0x95, 0x96, 0x97, 0x98, 0x99],
]);

function readDisconnect(reader: PacketReader, version: Version): DisconnectPacket {
  const type = packetType.disconnect;
  if (version === 4 || reader.isAtEnd) return { type, code: reason.success, properties: noProperties };
  const code = reader.uint8();
  if (!disconnectCodes.has(code)) throw protocolError(`reason code ${code} does not belong to a client's DISCONNECT`);
  return { type, code, properties: reader.isAtEnd ? noProperties : readProperties(reader, type) };
}

function readAuth(reader: PacketReader): AuthPacket {
  const type = packetType.auth;
  if (reader.isAtEnd) return { type, code: reason.success, properties: noProperties };
  const code = reader.uint8();
  if (code !== reason.success && code !== reason.continueAuthentication && code !== reason.reAuthenticate)
    throw protocolError(`reason code ${code} does not belong to AUTH`);
  return { type, code, properties: reader.isAtEnd ? noProperties : readProperties(reader, type) };
}
