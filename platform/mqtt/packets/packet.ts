// The packets of MQTT 3.1.1 and 5 as objects. Packets of 3.1.1 have no properties. Their reason code is 0 where a packet of MQTT 5 has one.
import type { Properties } from "./properties.ts";

export type Qos = 0 | 1 | 2;
/** The protocol level in a CONNECT: 4 is MQTT 3.1.1, 5 is MQTT 5. */
export type Version = 4 | 5;

export const packetType = {
  connect: 1,
  connack: 2,
  publish: 3,
  puback: 4,
  pubrec: 5,
  pubrel: 6,
  pubcomp: 7,
  subscribe: 8,
  suback: 9,
  unsubscribe: 10,
  unsuback: 11,
  pingreq: 12,
  pingresp: 13,
  disconnect: 14,
  auth: 15,
} as const;

export interface Will {
  readonly topic: string;
  readonly payload: Buffer;
  readonly qos: Qos;
  readonly retain: boolean;
  readonly properties: Properties;
}

export interface ConnectPacket {
  readonly type: typeof packetType.connect;
  readonly version: Version;
  /** Set if the client is another MQTT server, which says so with the highest bit of the protocol level. */
  readonly isBridge?: true;
  readonly clientId: string;
  /** Whether the client asks for a new session: clean session in MQTT 3.1.1, clean start in MQTT 5. */
  readonly isClean: boolean;
  readonly keepAliveSeconds: number;
  readonly will: Will | null;
  readonly username: string | null;
  readonly password: Buffer | null;
  readonly properties: Properties;
}

export interface PublishPacket {
  readonly type: typeof packetType.publish;
  /** The topic name. Empty if the packet has only a topic alias. */
  readonly topic: string;
  readonly payload: Buffer;
  readonly qos: Qos;
  readonly retain: boolean;
  readonly isDuplicate: boolean;
  /** The packet identifier; 0 for a message of QoS 0. */
  readonly packetId: number;
  readonly properties: Properties;
}

export type AckType =
  typeof packetType.puback | typeof packetType.pubrec | typeof packetType.pubrel | typeof packetType.pubcomp;

export interface AckPacket {
  readonly type: AckType;
  readonly packetId: number;
  readonly code: number;
}

export interface SubscribeOptions {
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  /** Whether the subscription gets retained messages. 0: always. 1: only if the subscription is new. 2: never. */
  readonly retainHandling: 0 | 1 | 2;
}

export interface SubscribePacket {
  readonly type: typeof packetType.subscribe;
  readonly packetId: number;
  readonly filters: readonly (SubscribeOptions & { readonly filter: string })[];
  readonly properties: Properties;
}

export interface UnsubscribePacket {
  readonly type: typeof packetType.unsubscribe;
  readonly packetId: number;
  readonly filters: readonly string[];
}

export interface PingPacket {
  readonly type: typeof packetType.pingreq;
}

export interface DisconnectPacket {
  readonly type: typeof packetType.disconnect;
  readonly code: number;
  readonly properties: Properties;
}

export interface AuthPacket {
  readonly type: typeof packetType.auth;
  readonly code: number;
  readonly properties: Properties;
}

/** A packet that a client may send. */
export type ClientPacket =
  | ConnectPacket
  | PublishPacket
  | AckPacket
  | SubscribePacket
  | UnsubscribePacket
  | PingPacket
  | DisconnectPacket
  | AuthPacket;
