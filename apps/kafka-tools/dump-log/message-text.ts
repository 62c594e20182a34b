// Prints messages of formats 0 and 1 as `kafka-dump-log` does: each has a checksum, but no producer id and no sequence number.
import type { OldMessage } from "@blumfeld/core/compression";
import { attributeBits, messageAt, storedDamage, storedMaxTimestamp, storedNextOffset } from "@blumfeld/core/model";

const codecNames = ["none", "gzip", "snappy", "lz4"];

function timestampText(message: Buffer): string {
  if (message[messageAt.magic] === 0) return "NoTimestampType: -1";
  const isAppendTime = (message[messageAt.attributes]! & attributeBits.logAppendTime) !== 0;
  return `${isAppendTime ? "LogAppendTime" : "CreateTime"}: ${storedMaxTimestamp(message, 0)}`;
}

/** The line for one message in the file. A compressed message gets a single line, whatever it contains. */
export function messageLine(message: Buffer, position: number): string {
  const codec = codecNames[message[messageAt.attributes]! & attributeBits.codecMask] ?? "unknown";
  return [
    `offset: ${storedNextOffset(message, 0) - 1} position: ${position} ${timestampText(message)} size: ${message.length}`,
    `magic: ${message[messageAt.magic]} compresscodec: ${codec} crc: ${message.readUInt32BE(messageAt.crc)}`,
    `isvalid: ${storedDamage(message, 0) === null}`,
  ].join(" ");
}

/**
 * The beginning of the line for one record of a message of format 0 or 1. A compressed message may contain several records. The key and the value follow this
 * text.
 */
export function messageRecordHead({ bytes, key, offset, value }: OldMessage): string {
  const sizes = `keySize: ${key?.length ?? -1} valueSize: ${value?.length ?? -1}`;
  const isValid = storedDamage(bytes, 0) === null;
  return `| offset: ${offset} ${timestampText(bytes)} ${sizes} isValid: ${isValid} crc: ${bytes.readUInt32BE(messageAt.crc)}`;
}
