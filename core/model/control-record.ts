// Control records, which brokers and the quorum write between the records of clients. A record's key contains its type. This file encodes and decodes keys and
// the values of transaction markers; core/protocol decodes the other values.

/** Kafka's numbers for the types of control records, as in their keys. A number that is missing here belongs to a later Kafka and is ignored. */
export const controlRecordTypes = {
  abort: 0,
  commit: 1,
  leaderChange: 2,
  snapshotHeader: 3,
  snapshotFooter: 4,
  kraftVersion: 5,
  kraftVoters: 6,
} as const;

/**
 * The type numbers of the control records for delayed delivery (core/delivery), an addition of Blumfeld. They are far above Kafka's own numbers. Other software
 * ignores these records, and its log cleaners keep them.
 */
export const deliveryRecordTypes = { held: 0x4200, carried: 0x4201, delivered: 0x4202, checkpoint: 0x4203 } as const;

export type ControlRecordType = keyof typeof controlRecordTypes;

const typeNames: readonly ControlRecordType[] = [
  "abort",
  "commit",
  "leaderChange",
  "snapshotHeader",
  "snapshotFooter",
  "kraftVersion",
  "kraftVoters",
];

const controlKeyBytes = 4;
const controlKeyVersion = 0;
const endTxnMarkerVersion = 0;
const endTxnMarkerBytes = 6;

export interface ControlKey {
  readonly version: number;
  /** The type number in the record's key. */
  readonly typeId: number;
  /** The name for `typeId`; null if the number belongs to a later Kafka. */
  readonly type: ControlRecordType | null;
}

/**
 * Parses the key of a control record. Null if the bytes cannot be such a key: fewer than 4 bytes, or a negative version. Keys of later versions may be longer.
 */
export function parseControlKey(
  bytes: Buffer,
  position = 0,
  length: number = bytes.length - position,
): ControlKey | null {
  if (length < controlKeyBytes) return null;
  const version = bytes.readInt16BE(position);
  if (version < 0) return null;
  const typeId = bytes.readInt16BE(position + 2);
  return { version, typeId, type: typeNames[typeId] ?? null };
}

/** The key of a control record: version 0 and the type. */
export function controlKey(type: ControlRecordType): Buffer {
  const key = Buffer.allocUnsafe(controlKeyBytes);
  key.writeInt16BE(controlKeyVersion, 0);
  key.writeInt16BE(controlRecordTypes[type], 2);
  return key;
}

/** The value of a commit or abort marker. */
export interface EndTxnMarker {
  readonly version: number;
  /** The transaction coordinator's epoch: brokers refuse a marker with an older one. */
  readonly coordinatorEpoch: number;
}

/** Parses the value of a commit or abort marker; null if the bytes cannot be one. Fields that a later version appends are ignored. */
export function parseEndTxnMarker(
  bytes: Buffer,
  position = 0,
  length: number = bytes.length - position,
): EndTxnMarker | null {
  if (length < endTxnMarkerBytes) return null;
  const version = bytes.readInt16BE(position);
  if (version < 0) return null;
  return { version, coordinatorEpoch: bytes.readInt32BE(position + 2) };
}

export function endTxnMarkerValue(coordinatorEpoch: number): Buffer {
  const value = Buffer.allocUnsafe(endTxnMarkerBytes);
  value.writeInt16BE(endTxnMarkerVersion, 0);
  value.writeInt32BE(coordinatorEpoch, 2);
  return value;
}
