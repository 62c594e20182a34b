// Remote storage in a bucket of Amazon S3 or of another server with the S3 API. After a temporary failure the S3 library sends a request again, but not an
// upload: its bytes are read while they are sent, so the library does not have them any more. `put` therefore retries uploads itself, and reads the bytes
// again.

import { Readable } from "node:stream";
import { backoffMs, errorMessage, mebibyte, sideBySide, sleep } from "@blumfeld/core/base";
import { type RemoteSource, type RemoteStorage, RemoteStorageError } from "@blumfeld/core/tiering";
import { systemTimers } from "../process/system-timers.ts";
import { S3Connection, type S3Operation, type S3Place, s3AttemptsMax, s3FailureClass } from "./s3-connection.ts";
import { download } from "./s3-download.ts";

/** The wait before an upload's first retry. Each later wait is four times as long. */
const uploadPauseMs = 250;
const sendPieceBytes = mebibyte;
/** Leaves most of the connections to uploads and reads, for which producers and consumers wait. */
const removalsMax = 16;

export class S3Storage implements RemoteStorage {
  readonly place: string;
  private readonly connection: S3Connection;

  constructor(at: S3Place) {
    this.connection = new S3Connection(at, true);
    this.place = this.connection.place;
  }

  put(key: string, source: RemoteSource, signal?: AbortSignal): Promise<void> {
    return this.connection.run("write", key, async (operation) => {
      const { stop } = operation;
      const onAbort = (): void => stop.abort(signal?.reason);
      if (signal?.aborted === true) onAbort();
      signal?.addEventListener("abort", onAbort, { once: true });
      try {
        for (let attempt = 1; ; attempt++) {
          stop.signal.throwIfAborted();
          try {
            return await this.connection.upload(
              () => checkedPieces(source),
              (checksum) => this.upload(operation, key, source, checksum),
            );
          } catch (error) {
            const isAway = !(error instanceof SourceFailure) && s3FailureClass(error) === "unavailable";
            if (attempt === s3AttemptsMax || stop.signal.aborted || !isAway) throw error;
          }
          // Each delay is four times the one before.
          const delayMs = backoffMs(uploadPauseMs, Number.POSITIVE_INFINITY, 2 * (attempt - 1));
          await sleep(systemTimers, delayMs, stop.signal);
        }
      } finally {
        signal?.removeEventListener("abort", onAbort);
      }
    });
  }

  private async upload(
    { client, library, stop }: S3Operation,
    key: string,
    source: RemoteSource,
    checksum: { readonly ContentMD5?: string },
  ): Promise<void> {
    stop.signal.throwIfAborted();
    const Body =
      source.sizeBytes === 0
        ? Buffer.alloc(0)
        : Readable.from(source.bytes ? [source.bytes] : piecesOf(source), { objectMode: false });
    const request = new AbortController();
    let sourceFailure: unknown;
    const onAbort = (): void => request.abort();
    stop.signal.addEventListener("abort", onAbort, { once: true });
    // The S3 library does not handle errors of the source stream. Without this handler a file that cannot be read would end the process.
    if (Body instanceof Readable)
      Body.on("error", (error) => {
        sourceFailure ??= new SourceFailure(error);
        request.abort();
      });
    try {
      const command = new library.PutObjectCommand({
        ...this.connection.named(key),
        ...checksum,
        Body,
        ContentLength: source.sizeBytes,
      });
      const { ETag } = await client.send(command, { abortSignal: request.signal });
      // The broker deletes its own copy later, so a proxy's response with status 200 must not count as the bucket's.
      if (ETag === undefined) {
        const head = new library.HeadObjectCommand(this.connection.named(key));
        const { ContentLength } = await client.send(head, { abortSignal: request.signal });
        if (ContentLength !== source.sizeBytes)
          throw new Error("the bucket does not have the uploaded object; a proxy may have sent the response");
      }
    } catch (error) {
      throw sourceFailure ?? error;
    } finally {
      stop.signal.removeEventListener("abort", onAbort);
      // The server may have refused the upload before it received all of it. Then the rest must not be sent.
      request.abort();
      if (Body instanceof Readable) Body.destroy();
    }
  }

  async read(key: string, target: Buffer, position: number, signal?: AbortSignal): Promise<number> {
    const { freeChunk } = await import("./lean-reads.ts");
    let at = 0;
    for await (const chunk of download(this.connection, { key, position, end: position + target.length, signal })) {
      // A server without support for ranges sends the whole object, which is longer than the requested part. That is an error.
      if (at + chunk.length > target.length)
        throw new RemoteStorageError(
          `${this.place}${key}: the storage returned more than the ${target.length} bytes that were requested`,
        );
      at += chunk.copy(target, at);
      freeChunk(chunk);
    }
    return at;
  }

  async readWhole(key: string, bytesMax: number): Promise<Buffer> {
    const { freeChunk } = await import("./lean-reads.ts");
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of download(this.connection, { key })) {
      bytes += chunk.length;
      if (bytes > bytesMax) throw new RemoteStorageError(`${this.place}${key} is larger than ${bytesMax} bytes`);
      chunks.push(Buffer.from(chunk));
      freeChunk(chunk);
    }
    return Buffer.concat(chunks);
  }

  async remove(keys: readonly string[]): Promise<void> {
    const remove = (key: string): Promise<unknown> =>
      this.connection.run("remove", key, ({ client, library, stop }) =>
        client.send(new library.DeleteObjectCommand(this.connection.named(key)), { abortSignal: stop.signal }),
      );
    // One request per key, since not every server supports deleting several in one.
    await sideBySide(keys, remove, { countMax: removalsMax });
  }

  async *list(folder: string): ReturnType<RemoteStorage["list"]> {
    for await (const page of this.connection.pages(folder, null)) yield* page;
  }

  modifiedMsOf(key: string): Promise<number> {
    return this.connection.run("read", key, async ({ client, library, stop }) => {
      const command = new library.HeadObjectCommand(this.connection.named(key));
      const { LastModified } = await client.send(command, { abortSignal: stop.signal });
      if (LastModified === undefined) throw new Error("the response has no Last-Modified header");
      return LastModified.getTime();
    });
  }

  close(): void {
    this.connection.close();
  }
}

/** Thrown if the bytes to upload could not be read. The remote storage is not at fault, and an immediate retry would not help. */
class SourceFailure extends Error {
  override name = "SourceFailure";
  constructor(cause: unknown) {
    super(errorMessage(cause), { cause });
  }
}

/** The bytes for a checksum, which is sent before them. So a source is read twice. */
async function* checkedPieces(source: RemoteSource): AsyncGenerator<Buffer> {
  try {
    yield* source.bytes ? [source.bytes] : piecesOf(source);
  } catch (error) {
    throw new SourceFailure(error);
  }
}

async function* piecesOf(source: RemoteSource): AsyncGenerator<Buffer> {
  for (let at = 0; at < source.sizeBytes;) {
    // A new buffer for each piece: the previous one is still being sent while the next is read.
    const piece = Buffer.allocUnsafeSlow(Math.min(sendPieceBytes, source.sizeBytes - at));
    const count = await source.readAsync(piece, at);
    if (count === 0)
      throw new RemoteStorageError(`the source of the upload ends at byte ${at} instead of ${source.sizeBytes}`);
    at += count;
    yield piece.subarray(0, count);
  }
}
