// The properties of MQTT 5: one table with their ids, types and the packets that may have them, for reading and writing.

import type { ByteWriter } from "./byte-writer.ts";
import { packetType } from "./packet.ts";
import type { PacketReader } from "./packet-reader.ts";
import { protocolError } from "./reason-codes.ts";

export interface Properties {
  payloadFormat?: number;
  messageExpirySeconds?: number;
  contentType?: string;
  responseTopic?: string;
  correlationData?: Buffer;
  subscriptionIds?: number[];
  sessionExpirySeconds?: number;
  assignedClientId?: string;
  serverKeepAliveSeconds?: number;
  authenticationMethod?: string;
  authenticationData?: Buffer;
  requestProblemInformation?: number;
  willDelaySeconds?: number;
  requestResponseInformation?: number;
  responseInformation?: string;
  serverReference?: string;
  reasonString?: string;
  receiveMaximum?: number;
  topicAliasMaximum?: number;
  topicAlias?: number;
  maximumQos?: number;
  retainAvailable?: number;
  userProperties?: [string, string][];
  packetBytesMax?: number;
  wildcardsAvailable?: number;
  subscriptionIdsAvailable?: number;
  sharedAvailable?: number;
}

export const noProperties: Properties = Object.freeze({});

type Name = keyof Properties;
type Kind = "flag" | "uint8" | "uint16" | "uint32" | "varint" | "string" | "bytes" | "pair";

interface Definition {
  readonly id: number;
  readonly name: Name;
  readonly kind: Kind;
  /** The types of the packets that may have the property. Type 0 stands for the properties of a will. */
  readonly packets: readonly number[];
  /** The smallest value that the property may have. */
  readonly least?: number;
}

const { auth, connack, connect, disconnect, publish, subscribe, unsubscribe } = packetType;
const will = 0;
const { puback, pubcomp, pubrec, pubrel, suback, unsuback } = packetType;
const answers = [connack, puback, pubrec, pubrel, pubcomp, suback, unsuback, disconnect, auth];

const definitions: readonly Definition[] = [
  { id: 0x01, name: "payloadFormat", kind: "flag", packets: [publish, will] },
  { id: 0x02, name: "messageExpirySeconds", kind: "uint32", packets: [publish, will] },
  { id: 0x03, name: "contentType", kind: "string", packets: [publish, will] },
  { id: 0x08, name: "responseTopic", kind: "string", packets: [publish, will] },
  { id: 0x09, name: "correlationData", kind: "bytes", packets: [publish, will] },
  { id: 0x0b, name: "subscriptionIds", kind: "varint", packets: [publish, subscribe], least: 1 },
  { id: 0x11, name: "sessionExpirySeconds", kind: "uint32", packets: [connect, connack, disconnect] },
  { id: 0x12, name: "assignedClientId", kind: "string", packets: [connack] },
  { id: 0x13, name: "serverKeepAliveSeconds", kind: "uint16", packets: [connack] },
  { id: 0x15, name: "authenticationMethod", kind: "string", packets: [connect, connack, auth] },
  { id: 0x16, name: "authenticationData", kind: "bytes", packets: [connect, connack, auth] },
  { id: 0x17, name: "requestProblemInformation", kind: "flag", packets: [connect] },
  { id: 0x18, name: "willDelaySeconds", kind: "uint32", packets: [will] },
  { id: 0x19, name: "requestResponseInformation", kind: "flag", packets: [connect] },
  { id: 0x1a, name: "responseInformation", kind: "string", packets: [connack] },
  { id: 0x1c, name: "serverReference", kind: "string", packets: [connack, disconnect] },
  { id: 0x1f, name: "reasonString", kind: "string", packets: answers },
  { id: 0x21, name: "receiveMaximum", kind: "uint16", packets: [connect, connack], least: 1 },
  { id: 0x22, name: "topicAliasMaximum", kind: "uint16", packets: [connect, connack] },
  { id: 0x23, name: "topicAlias", kind: "uint16", packets: [publish] },
  { id: 0x24, name: "maximumQos", kind: "flag", packets: [connack] },
  { id: 0x25, name: "retainAvailable", kind: "flag", packets: [connack] },
  {
    id: 0x26,
    name: "userProperties",
    kind: "pair",
    packets: [connect, publish, will, subscribe, unsubscribe, ...answers],
  },
  { id: 0x27, name: "packetBytesMax", kind: "uint32", packets: [connect, connack], least: 1 },
  { id: 0x28, name: "wildcardsAvailable", kind: "flag", packets: [connack] },
  { id: 0x29, name: "subscriptionIdsAvailable", kind: "flag", packets: [connack] },
  { id: 0x2a, name: "sharedAvailable", kind: "flag", packets: [connack] },
];
const byId = new Map(definitions.map((one) => [one.id, one]));
const byName = new Map(definitions.map((one) => [one.name, one]));

/** `readProperties` gets this value in place of a packet type to read the properties of a will, which are a section of their own in CONNECT. */
export const willProperties = will;

/** Reads the properties of a packet, which begin with their length. `type`: the type of the packet, or `willProperties`. */
export function readProperties(reader: PacketReader, type: number): Properties {
  const length = reader.varint();
  if (length === 0) return noProperties;
  const end = reader.position + length;
  if (end > reader.end) throw protocolError("the properties are longer than the packet");
  const found: Properties = {};
  while (reader.position < end) {
    const id = reader.varint();
    const definition = byId.get(id);
    if (definition?.packets.includes(type) !== true)
      throw protocolError(`property ${id} does not belong to this packet`);
    readOne(reader, definition, found, type);
  }
  if (reader.position !== end) throw protocolError("a property is longer than the properties");
  return found;
}

function readOne(reader: PacketReader, { kind, least = 0, name }: Definition, found: Properties, type: number): void {
  if (kind === "pair") {
    found.userProperties ??= [];
    found.userProperties.push([reader.string(), reader.string()]);
    return;
  }
  const isRepeated = kind === "varint" && type === publish;
  if (found[name] !== undefined && !isRepeated) throw protocolError(`the property ${name} stands twice`);
  const value = readValue(reader, kind);
  if (typeof value === "number" && value < least) throw protocolError(`the property ${name} is ${value}`);
  if (kind === "flag" && (value as number) > 1) throw protocolError(`the property ${name} is neither 0 nor 1`);
  if (kind === "varint") {
    found.subscriptionIds ??= [];
    found.subscriptionIds.push(value as number);
  } else (found as Record<string, unknown>)[name] = value;
}

function readValue(reader: PacketReader, kind: Exclude<Kind, "pair">): number | string | Buffer {
  switch (kind) {
    case "flag":
    case "uint8":
      return reader.uint8();
    case "uint16":
      return reader.uint16();
    case "uint32":
      return reader.uint32();
    case "varint":
      return reader.varint();
    case "string":
      return reader.string();
    case "bytes":
      return reader.bytes();
  }
}

/** Writes the properties of a packet, with their length in front. */
export function writeProperties(writer: ByteWriter, properties: Properties): void {
  if (properties === noProperties) return writer.uint8(0);
  const start = writer.beginLength();
  for (const name in properties) {
    const value = properties[name as Name];
    if (value === undefined) continue;
    const { id, kind } = byName.get(name as Name)!;
    if (kind === "pair") {
      for (const [key, text] of value as [string, string][]) {
        writer.uint8(id);
        writer.string(key);
        writer.string(text);
      }
    } else if (kind === "varint") {
      for (const one of value as number[]) {
        writer.uint8(id);
        writer.varint(one);
      }
    } else {
      writer.uint8(id);
      writeValue(writer, kind, value as number | string | Buffer);
    }
  }
  writer.endLength(start);
}

function writeValue(writer: ByteWriter, kind: Exclude<Kind, "pair" | "varint">, value: number | string | Buffer): void {
  switch (kind) {
    case "flag":
    case "uint8":
      return writer.uint8(value as number);
    case "uint16":
      return writer.uint16(value as number);
    case "uint32":
      return writer.uint32(value as number);
    case "string":
      return writer.string(value as string);
    case "bytes":
      return writer.bytes(value as Buffer);
  }
}
