// Converts messages between MQTT and Kafka. The record's value is the payload, and these headers have the rest. Records of Kafka producers have no such
// headers; they are delivered with the QoS of the subscription.
//
//   mqtt.qos  mqtt.retain  mqtt.client  mqtt.payload-format  mqtt.content-type  mqtt.response-topic  mqtt.correlation-data  mqtt.expires-at  mqtt.user.NAME
//   mqtt.topic, only if the key does not tell the topic name
import { isUtf8 } from "node:buffer";
import { cursorHeaders, type RecordCursor, type RecordHeader } from "@blumfeld/core/model";
import type { Qos } from "../packets/packet.ts";
import { noProperties, type Properties } from "../packets/properties.ts";

/** The attributes of an MQTT message, as the headers of its Kafka record contain them. */
export interface Attributes {
  readonly qos: Qos;
  readonly retain: boolean;
  /** The id of the client that published the message; null for records of Kafka producers. */
  readonly publisher: string | null;
  /** The topic name, if the record has it in a header. */
  readonly statedName?: string;
  /** The time at which the message expires, in ms since 1970. Infinity: it never expires. */
  readonly expiresAtMs: number;
  /** The MQTT properties that subscribers get with the message. */
  readonly properties: Properties;
}

export interface Message {
  readonly topic: string;
  readonly payload: Buffer;
  readonly attributes: Attributes;
  /**
   * The number of the record's partition in `Places`, which numbers the partitions of all topics. -1 for retained messages, which are in a topic of their own.
   */
  readonly place: number;
  readonly offset: number;
}

type Header = readonly [string, string | Buffer];

const userPrefix = "mqtt.user.";
export const nameHeader = "mqtt.topic";

export interface PublishedMessage {
  readonly qos: Qos;
  readonly retain: boolean;
  readonly properties: Properties;
}

/**
 * Returns the headers of a published message. Without properties they depend only on the client, the QoS and the retain flag, so a caller can use them for many
 * messages.
 */
export function headersOf(published: PublishedMessage, clientId: string, nowMs: number): readonly Header[] {
  const { properties, qos, retain } = published;
  const headers: Header[] = [
    ["mqtt.qos", String(qos)],
    ["mqtt.client", clientId],
  ];
  if (retain) headers.push(["mqtt.retain", "1"]);
  if (properties === noProperties) return headers;
  const { contentType, correlationData, messageExpirySeconds, payloadFormat, responseTopic, userProperties } =
    properties;
  if (payloadFormat !== undefined) headers.push(["mqtt.payload-format", String(payloadFormat)]);
  if (contentType !== undefined) headers.push(["mqtt.content-type", contentType]);
  if (responseTopic !== undefined) headers.push(["mqtt.response-topic", responseTopic]);
  if (correlationData !== undefined) headers.push(["mqtt.correlation-data", correlationData]);
  if (messageExpirySeconds !== undefined)
    headers.push(["mqtt.expires-at", String(nowMs + messageExpirySeconds * 1_000)]);
  for (const [name, value] of userProperties ?? []) headers.push([userPrefix + name, value]);
  return headers;
}

const foreign: Attributes = {
  qos: 2,
  retain: false,
  publisher: null,
  expiresAtMs: Number.POSITIVE_INFINITY,
  properties: noProperties,
};

/** How many decoded headers are remembered. The messages of one client mostly have the same headers. */
const rememberedMax = 4_096;
/** Headers that take more bytes than this are not remembered, but decoded for each message. */
const rememberedBytesMax = 200;

export class AttributesReader {
  readonly #remembered = new Map<string, Attributes>();

  read(cursor: RecordCursor): Attributes {
    if (cursor.headerCount === 0) return foreign;
    const { buffer, headersPosition, recordEnd } = cursor;
    if (recordEnd - headersPosition > rememberedBytesMax) return attributesOf(cursorHeaders(cursor));
    const raw = buffer.toString("latin1", headersPosition, recordEnd);
    let attributes = this.#remembered.get(raw);
    if (attributes === undefined) {
      attributes = attributesOf(cursorHeaders(cursor));
      if (this.#remembered.size >= rememberedMax) this.#remembered.clear();
      this.#remembered.set(raw, attributes);
    }
    return attributes;
  }
}

/** Any Kafka producer may write headers with these names, so values that a client could not have sent are left out. */
export function attributesOf(headers: readonly RecordHeader[]): Attributes {
  let { expiresAtMs, publisher, qos, retain } = foreign;
  const properties: Properties = {};
  let isPlain = true;
  let statedName: string | null = null;
  for (const { key, value } of headers) {
    if (value === null || !key.startsWith("mqtt.") || value.length > 65_535) continue;
    if (key === "mqtt.qos") qos = qosOf(value);
    else if (key === "mqtt.client") publisher = decodeString(value);
    else if (key === nameHeader) statedName = decodeString(value);
    else if (key === "mqtt.retain") retain = value.toString() === "1";
    else if (key === "mqtt.expires-at") expiresAtMs = Number(value.toString()) || expiresAtMs;
    else if (addProperty(properties, key, value)) isPlain = false;
  }
  const attributes = { qos, retain, publisher, expiresAtMs, properties: isPlain ? noProperties : properties };
  return statedName === null ? attributes : { ...attributes, statedName };
}

function qosOf(value: Buffer): Qos {
  const text = value.toString();
  return text === "0" ? 0 : text === "1" ? 1 : 2;
}

/** Adds what a record header says to the message's MQTT properties. Returns false if the header does not stand for a property. */
function addProperty(properties: Properties, key: string, value: Buffer): boolean {
  // Copy the value. It is only a view of a fetched batch, and would keep the whole batch in memory.
  if (key === "mqtt.correlation-data") properties.correlationData = Buffer.from(value);
  else if (key === "mqtt.payload-format") properties.payloadFormat = value.toString() === "1" ? 1 : 0;
  else {
    const text = decodeString(value);
    if (text === null) return false;
    if (key === "mqtt.content-type") properties.contentType = text;
    else if (key === "mqtt.response-topic" && !/[+#]/.test(text) && text !== "") properties.responseTopic = text;
    else if (key.startsWith(userPrefix) && !key.includes("\0") && Buffer.byteLength(key) < 65_535) {
      properties.userProperties ??= [];
      properties.userProperties.push([key.slice(userPrefix.length), text]);
    } else return false;
  }
  return true;
}

/** Returns the bytes as text. Null if MQTT does not allow the text. */
function decodeString(value: Buffer): string | null {
  return isUtf8(value) && !value.includes(0) ? value.toString("utf8") : null;
}
