// Requests between workers are signed with the session key of the config topic, so that only workers of the same cluster can send them. The form is that of
// Java's workers: an HMAC of the body in one header, and the name of the algorithm in another.
import { createHmac, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders } from "@blumfeld/host/http";
import { HttpError } from "@blumfeld/service";
import type { SessionKey } from "../topics/config-records.ts";

const signatureHeader = "x-connect-authorization";
const algorithmHeader = "x-connect-request-signature-algorithm";

/** The names of the hash algorithms in Java, and the names of the same algorithms in Node.js. */
const hashes: Readonly<Record<string, string>> = {
  HmacMD5: "md5",
  HmacSHA1: "sha1",
  HmacSHA224: "sha224",
  HmacSHA256: "sha256",
  HmacSHA384: "sha384",
  HmacSHA512: "sha512",
};
export const signatureAlgorithms: readonly string[] = Object.keys(hashes);

export function signedHeaders(body: Buffer, { key }: SessionKey, algorithm: string): Record<string, string> {
  return {
    [signatureHeader]: createHmac(hashes[algorithm]!, key).update(body).digest("base64"),
    [algorithmHeader]: algorithm,
  };
}

export const isSigned = (headers: IncomingHttpHeaders): boolean => signatureHeader in headers;

/** Checks that another worker of the group has signed the request with the session key. If not, throws an HttpError, which is the answer to the request. */
export function checkSignature(
  headers: IncomingHttpHeaders,
  body: Buffer,
  sessionKey: SessionKey | null,
  allowed: readonly string[],
): void {
  const { [algorithmHeader]: algorithm, [signatureHeader]: signature } = headers;
  if (typeof signature !== "string" || typeof algorithm !== "string")
    throw new HttpError(400, "Internal request missing required signature");
  if (!allowed.includes(algorithm) || hashes[algorithm] === undefined)
    throw new HttpError(400, `This worker does not support the signing algorithm ${algorithm}`);
  if (sessionKey === null)
    throw new HttpError(
      503,
      "This worker is still starting and has not read the session key from the config topic yet",
    );
  const expected = createHmac(hashes[algorithm]!, sessionKey.key).update(body).digest();
  const given = Buffer.from(signature, "base64");
  if (given.length !== expected.length || !timingSafeEqual(given, expected))
    throw new HttpError(403, "Internal request contained invalid signature.");
}
