// Checks AWS Signature Version 4 in the header Authorization, as S3's clients make it.
import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import type { HttpRequest } from "@blumfeld/service";
import { S3Error } from "./s3-error.ts";

type SignedRequest = Pick<HttpRequest, "method" | "path" | "query" | "headers">;

/** Amazon S3 has the same limit. It bounds for how long somebody who has seen a request can repeat it. */
const skewMsMax = 15 * 60_000;
const authorizationPattern =
  /^AWS4-HMAC-SHA256 Credential=([\w-]+)\/(\d{8}\/[\w-]*\/s3\/aws4_request), ?SignedHeaders=([\w;-]+), ?Signature=([\da-f]{64})$/;

const encoded = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);

const hmac = (key: Buffer, text: string): Buffer => createHmac("sha256", key).update(text).digest();

/** Returns the id of the key that has signed the request. Throws an S3Error if the signature is missing or wrong. */
export function signingKeyId(request: SignedRequest, nowMs: number, secretOf: (id: string) => string): string {
  const { headers } = request;
  const [, id, scope = "", signedNames = "", signature = ""] =
    authorizationPattern.exec(headers.authorization ?? "") ?? [];
  if (id === undefined)
    throw new S3Error(
      403,
      "AccessDenied",
      "The request is not signed with a key of this catalog. Load the table to get one.",
    );
  const time = String(headers["x-amz-date"]);
  const signedMs = Date.parse(time.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)$/, "$1-$2-$3:$4:$5"));
  // The negation also refuses a missing or invalid time, which is NaN.
  if (!(Math.abs(nowMs - signedMs) <= skewMsMax))
    throw new S3Error(
      403,
      "RequestTimeTooSkewed",
      "The request's time differs from the catalog's by more than 15 minutes.",
    );
  const hash = createHash("sha256").update(canonicalRequest(request, signedNames)).digest("hex");
  // The signing key is derived from the secret by signing each part of the scope with the result of the part before.
  const signingKey = scope.split("/").reduce<Buffer>(hmac, Buffer.from(`AWS4${secretOf(id)}`));
  const expected = hmac(signingKey, `AWS4-HMAC-SHA256\n${time}\n${scope}\n${hash}`);
  if (timingSafeEqual(expected, Buffer.from(signature, "hex"))) return id;
  throw new S3Error(403, "SignatureDoesNotMatch", "The request's signature is wrong.");
}

/** The request in the fixed form that the signature covers. */
function canonicalRequest({ headers, method, path, query }: SignedRequest, signedNames: string): string {
  // Clients sign each part of the path in one fixed encoding, but some send it in another.
  const canonicalPath = path
    .split("/")
    .map((part) => encoded(decodeURIComponent(part)))
    .join("/");
  // A zero byte stands in for `=` during the sort. It sorts before every character, so the name `a` comes before `a-b`.
  const parameters = [...query].map(([name, value]) => `${encoded(name)}\0${encoded(value)}`).sort();
  const headerValue = (name: string): string => String(headers[name] ?? "").trim();
  const lines = signedNames.split(";").map((name) => `${name}:${headerValue(name).replace(/\s+/g, " ")}\n`);
  const payload = String(headers["x-amz-content-sha256"]);
  return [method, canonicalPath, parameters.join("&").replaceAll("\0", "="), lines.join(""), signedNames, payload].join(
    "\n",
  );
}
