// The client's side of MQTT for tests: makes the packets that clients send, and reads those that servers send.

import { ByteWriter } from "@blumfeld/mqtt/packets/byte-writer.ts";
import { packetType, type Version } from "@blumfeld/mqtt/packets/packet.ts";
import { PacketReader } from "@blumfeld/mqtt/packets/packet-reader.ts";
import { noProperties, type Properties, readProperties, writeProperties } from "@blumfeld/mqtt/packets/properties.ts";

const writer = new ByteWriter();

export interface ConnectFields {
  readonly clientId?: string;
  readonly isClean?: boolean;
  readonly keepAliveSeconds?: number;
  readonly properties?: Properties;
  readonly username?: string;
  readonly password?: string;
  readonly will?: { topic: string; payload: string; qos?: number; retain?: boolean; properties?: Properties };
}

export function connect(version: Version, fields: ConnectFields = {}): Buffer {
  const {
    clientId = "",
    isClean = true,
    keepAliveSeconds = 0,
    password,
    properties = noProperties,
    username,
    will,
  } = fields;
  writer.string("MQTT");
  writer.uint8(version);
  const willFlags = will === undefined ? 0 : 4 | ((will.qos ?? 0) << 3) | (will.retain === true ? 0x20 : 0);
  writer.uint8(
    (isClean ? 2 : 0) | willFlags | (username === undefined ? 0 : 0x80) | (password === undefined ? 0 : 0x40),
  );
  writer.uint16(keepAliveSeconds);
  if (version === 5) writeProperties(writer, properties);
  writer.string(clientId);
  if (will !== undefined) {
    if (version === 5) writeProperties(writer, will.properties ?? noProperties);
    writer.string(will.topic);
    writer.bytes(Buffer.from(will.payload));
  }
  if (username !== undefined) writer.string(username);
  if (password !== undefined) writer.string(password);
  return writer.finish(packetType.connect << 4);
}

export interface PublishFields {
  readonly topic: string;
  readonly payload: string;
  readonly qos?: number;
  readonly packetId?: number;
  readonly retain?: boolean;
  readonly isDuplicate?: boolean;
  readonly properties?: Properties;
}

export function publish(version: Version, fields: PublishFields): Buffer {
  const {
    isDuplicate = false,
    packetId = 0,
    payload,
    properties = noProperties,
    qos = 0,
    retain = false,
    topic,
  } = fields;
  writer.string(topic);
  if (qos > 0) writer.uint16(packetId);
  if (version === 5) writeProperties(writer, properties);
  writer.raw(Buffer.from(payload));
  return writer.finish((packetType.publish << 4) | (isDuplicate ? 8 : 0) | (qos << 1) | (retain ? 1 : 0));
}

export function ack(type: number, packetId: number, code = 0): Buffer {
  const first = (type << 4) | (type === packetType.pubrel ? 2 : 0);
  return Buffer.from(
    code === 0 ? [first, 2, packetId >> 8, packetId & 255] : [first, 3, packetId >> 8, packetId & 255, code],
  );
}

/**
 * Makes a SUBSCRIBE packet. `filters` has the options of each topic filter as a sum: the QoS, no local (4), retain as published (8), and retain handling (16 or
 * 32).
 */
export function subscribe(
  version: Version,
  packetId: number,
  filters: Readonly<Record<string, number>>,
  properties: Properties = noProperties,
): Buffer {
  writer.uint16(packetId);
  if (version === 5) writeProperties(writer, properties);
  for (const [filter, options] of Object.entries(filters)) {
    writer.string(filter);
    writer.uint8(options);
  }
  return writer.finish((packetType.subscribe << 4) | 2);
}

export function unsubscribe(version: Version, packetId: number, filters: readonly string[]): Buffer {
  writer.uint16(packetId);
  if (version === 5) writer.uint8(0);
  for (const filter of filters) writer.string(filter);
  return writer.finish((packetType.unsubscribe << 4) | 2);
}

export const pingreq = Buffer.from([packetType.pingreq << 4, 0]);

export function disconnect(version: Version, code = 0, properties: Properties = noProperties): Buffer {
  if (version === 5) {
    writer.uint8(code);
    writeProperties(writer, properties);
  }
  return writer.finish(packetType.disconnect << 4);
}

export function auth(code: number, properties: Properties): Buffer {
  writer.uint8(code);
  writeProperties(writer, properties);
  return writer.finish(packetType.auth << 4);
}

/** A packet that the server has sent. Fields that its type does not have are 0, empty or false. */
export interface ServerPacket {
  readonly type: number;
  readonly packetId: number;
  /** The packet's first reason code, which MQTT calls return code before version 5. */
  readonly code: number;
  readonly codes: readonly number[];
  readonly isSessionPresent: boolean;
  readonly topic: string;
  readonly payload: string;
  readonly qos: number;
  readonly retain: boolean;
  readonly isDuplicate: boolean;
  readonly properties: Properties;
}

/** Reads the packets of a server from the bytes of a connection. */
export class ServerPackets {
  private readonly version: Version;
  private rest: Buffer = Buffer.alloc(0);

  constructor(version: Version) {
    this.version = version;
  }

  push(chunk: Buffer): ServerPacket[] {
    this.rest = Buffer.concat([this.rest, chunk]);
    const packets: ServerPacket[] = [];
    for (;;) {
      let length = 0;
      let at = 1;
      for (let shift = 0; at < this.rest.length; shift += 7) {
        const byte = this.rest[at++]!;
        length |= (byte & 0x7f) << shift;
        if (byte < 0x80) break;
      }
      if (this.rest.length < 2 || this.rest[at - 1]! >= 0x80 || this.rest.length < at + length) return packets;
      packets.push(this.read(this.rest[0]!, new PacketReader(this.rest, at, at + length)));
      this.rest = this.rest.subarray(at + length);
    }
  }

  private read(first: number, reader: PacketReader): ServerPacket {
    const type = first >> 4;
    const isFive = this.version === 5;
    const empty = {
      packetId: 0,
      code: 0,
      codes: [],
      isSessionPresent: false,
      topic: "",
      payload: "",
      properties: noProperties,
    };
    const flags = { type, qos: (first >> 1) & 3, retain: (first & 1) === 1, isDuplicate: (first & 8) === 8 };
    const packet = { ...empty, ...flags };
    if (type === packetType.connack) {
      const isSessionPresent = reader.uint8() === 1;
      const code = reader.uint8();
      return { ...packet, isSessionPresent, code, properties: isFive ? readProperties(reader, type) : noProperties };
    }
    if (type === packetType.publish) {
      const topic = reader.string();
      const packetId = flags.qos > 0 ? reader.uint16() : 0;
      const properties = isFive ? readProperties(reader, type) : noProperties;
      return { ...packet, topic, packetId, properties, payload: reader.view(reader.rest).toString("utf8") };
    }
    if (type === packetType.pingresp) return packet;
    if (type === packetType.disconnect || type === packetType.auth)
      return {
        ...packet,
        code: reader.uint8(),
        properties: reader.isAtEnd ? noProperties : readProperties(reader, type),
      };
    const packetId = reader.uint16();
    const isList = type === packetType.suback || type === packetType.unsuback;
    if (isList && isFive) readProperties(reader, type);
    const codes = [...reader.view(reader.rest)];
    return { ...packet, packetId, codes, code: codes[0] ?? 0 };
  }
}
