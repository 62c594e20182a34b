// Kafka's 128-bit ids: topic ids, directory ids, incarnation ids, the cluster id. Stored as Kafka prints them, 22 characters of unpadded URL-safe
// base 64, so that they can be map keys and are readable in logs.
import type { Brand } from "./brand.ts";
import type { Random } from "./ports.ts";

export type Uuid = Brand<string, "Uuid">;

export const uuidZero = "AAAAAAAAAAAAAAAAAAAAAA" as Uuid;
/** The topic id of `__cluster_metadata`. Like the zero id it is reserved: `randomUuid` never returns it. */
export const uuidMetadataTopic = "AAAAAAAAAAAAAAAAAAAAAQ" as Uuid;

/** Writes an id in the form of Java's `java.util.UUID` and RFC 9562: 32 hexadecimal digits with hyphens between them. `hex`: the digits alone. */
export const hyphenated = (hex: string): string =>
  [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join("-");

export function uuidFromBytes(bytes: Buffer, position = 0): Uuid {
  return bytes.toString("base64url", position, position + 16) as Uuid;
}

/** Parses an id; null if `text` is not 22 characters of URL-safe base 64 that encode 16 bytes. */
export function parseUuid(text: string): Uuid | null {
  if (!/^[A-Za-z0-9_-]{22}$/.test(text)) return null;
  return Buffer.from(text, "base64url").toString("base64url") === text ? (text as Uuid) : null;
}

/**
 * Generates a version 4 id like `org.apache.kafka.common.Uuid.randomUuid`: never a reserved one, and never one that begins with `-`, which a command
 * line would read as an option.
 */
export function randomUuid(random: Random): Uuid {
  for (;;) {
    const bytes = random.bytes(16);
    bytes[6] = (bytes[6]! & 0x0f) | 0x40;
    bytes[8] = (bytes[8]! & 0x3f) | 0x80;
    const uuid = uuidFromBytes(bytes);
    if (!uuid.startsWith("-") && uuid !== uuidZero && uuid !== uuidMetadataTopic) return uuid;
  }
}
