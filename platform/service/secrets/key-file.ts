// The file with the keys that encrypt stored secrets. It is never in Kafka, so a copy of the topic shows no secret.
import { createHash } from "node:crypto";
import type { Random } from "@blumfeld/core/base";
import { createSecretFile, keyBytes, readSecretFile, replaceSecretFile } from "@blumfeld/host/security";
import { HttpError } from "../http/http-error.ts";

export interface SecretKey {
  /** Stored with each secret, so that a wrong key can be told from a damaged record. */
  readonly id: string;
  readonly bytes: Buffer;
}

export const keyFileSetting = "blumfeld.secrets.key.file";

/** Returns the file's keys, or none if it is missing. It is read at each use, so a new key needs no restart. */
export const readKeys = (path: string): SecretKey[] => parseKeys(textOf(path));

function textOf(path: string): string {
  try {
    return readSecretFile(path);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return "";
    throw new HttpError(503, `The file in ${keyFileSetting} cannot be read: ${code ?? message}`, { cause: error });
  }
}

export function parseKeys(text: string): SecretKey[] {
  const lines = text.split(/\r\n?|\n/).map((line) => line.trim());
  return lines.flatMap((line, at) => (line === "" || line.startsWith("#") ? [] : [keyIn(line, at + 1)]));
}

export const keysText = (keys: readonly SecretKey[]): string =>
  keys.map(({ bytes }) => `${bytes.toString("base64")}\n`).join("");

/** Appends the keys that the file lacks. Its first key goes on encrypting, because other machines may have only that. */
export function mergeKeys(path: string, keys: readonly SecretKey[]): void {
  const text = textOf(path);
  const present = parseKeys(text);
  const added = keys.filter(({ bytes }) => !present.some((key) => key.bytes.equals(bytes)));
  if (added.length > 0) replaceSecretFile(path, text.replace(/[^\n]$/, "$&\n") + keysText(added));
}

/** Does nothing if the file exists, which another service may just have created. */
export function createKeyFile(path: string, random: Random): void {
  try {
    createSecretFile(path, `${random.bytes(keyBytes).toString("base64")}\n`);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new HttpError(503, `The file in ${keyFileSetting} cannot be created: ${code}`, { cause: error });
  }
}

function keyIn(line: string, lineNumber: number): SecretKey {
  const bytes = Buffer.from(line, "base64");
  if (bytes.length !== keyBytes)
    throw new HttpError(
      503,
      `Line ${lineNumber} of the file in ${keyFileSetting} has ${bytes.length} bytes in base64, and a key has ${keyBytes}; make one with openssl rand -base64 ${keyBytes}`,
    );
  return { id: createHash("sha256").update(bytes).digest("hex").slice(0, 8), bytes };
}
