// The bytes of an upload. S3's clients may frame them as `aws-chunked`, and may name their hash.
import { createHash } from "node:crypto";
import type { HttpRequest } from "@blumfeld/service";
import { S3Error } from "./s3-error.ts";

type Body = AsyncIterable<readonly Buffer[]>;

/** A frame's first line has its length, and perhaps a signature. */
const lineBytesMax = 1_024;

const incomplete = (): S3Error => new S3Error(400, "IncompleteBody", "The body is not framed as aws-chunked demands.");

/**
 * Yields the bytes of an upload without their frames. Throws an S3Error at the end if they are not those that the
 * client has signed or announced.
 */
export async function* uploadedBytes({
  body,
  headers,
}: Pick<HttpRequest<string, Body>, "body" | "headers">): AsyncGenerator<Buffer> {
  const signed = String(headers["x-amz-content-sha256"]);
  const hash = /^[\da-f]{64}$/.test(signed) ? createHash("sha256") : null;
  const isFramed = signed.startsWith("STREAMING-");
  let size = 0;
  for await (const chunk of isFramed ? unframed(flat(body)) : flat(body)) {
    hash?.update(chunk);
    size += chunk.length;
    yield chunk;
  }
  if (hash !== null && hash.digest("hex") !== signed)
    throw new S3Error(400, "XAmzContentSHA256Mismatch", "The body does not have the hash that was signed.");
  if (isFramed && size !== Number(headers["x-amz-decoded-content-length"] ?? size)) throw incomplete();
}

async function* flat(body: Body): AsyncGenerator<Buffer> {
  for await (const chunks of body) yield* chunks;
}

/**
 * Removes the frames of `aws-chunked`. Each frame is `HEX-LENGTH[;…]`, CRLF, the bytes, CRLF. The last has the length
 * 0, and is followed by trailers.
 */
async function* unframed(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let line = "";
  let bytesLeft = 0;
  let hasEnded = false;
  for await (const chunk of chunks) {
    let at = 0;
    while (at < chunk.length && !hasEnded) {
      if (bytesLeft > 0) {
        const part = chunk.subarray(at, at + bytesLeft);
        at += part.length;
        bytesLeft -= part.length;
        yield part;
        continue;
      }
      line += String.fromCharCode(chunk[at] ?? 0);
      at++;
      if (line.length > lineBytesMax) throw incomplete();
      if (!line.endsWith("\r\n")) continue;
      // An empty line is the CRLF after a frame's bytes. Any other line begins the next frame with its length.
      if (line !== "\r\n") {
        if (!/^[\da-f]{1,12}[;\r]/i.test(line)) throw incomplete();
        bytesLeft = Number.parseInt(line, 16);
        hasEnded = bytesLeft === 0;
      }
      line = "";
    }
  }
  if (!hasEnded) throw incomplete();
}
