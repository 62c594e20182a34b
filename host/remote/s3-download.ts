// Downloads an object, and continues where a transfer has broken off or stalled. The S3 library retries a request only
// until the headers of its response have arrived.
import type { Readable } from "node:stream";
import type { GetObjectCommandOutput } from "@aws-sdk/client-s3";
import { backoffMs, errorMessage, onAbort, sleep, withFailureClass } from "@blumfeld/core/base";
import { RemoteStorageError } from "@blumfeld/core/tiering";
import { systemTimers } from "../process/system-timers.ts";
import { type S3Connection, s3AttemptsMax } from "./s3-connection.ts";

export interface Download {
  readonly key: string;
  readonly position?: number;
  /** Default: the object's end. */
  readonly end?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Rejects if the first response must not be read. */
  readonly check?: (response: GetObjectCommandOutput) => Promise<void>;
}

/** The first retry follows at once. This is the wait before the second, and it doubles from then on. */
const pauseMs = 250;

/**
 * Yields each of the bytes once, and throws a RemoteStorageError after several transfers in a row that have brought
 * none. A caller that stops early must end the iteration, because that closes the connection.
 */
export async function* download(connection: S3Connection, wanted: Download): AsyncGenerator<Buffer, void, undefined> {
  const { key, position = 0, signal } = wanted;
  const failure = (text: string, cause?: unknown) =>
    withFailureClass(
      new RemoteStorageError(`cannot read ${connection.place}${key}: ${text}`, { cause }),
      "unavailable",
    );
  let first: GetObjectCommandOutput | null = null;
  let receivedBytes = 0;
  for (let breakCount = 0; ;) {
    const response = await request(connection, first === null ? wanted : rest(wanted, receivedBytes));
    const body = response.Body as Readable;
    if (first !== null && !continues(first, response, position, receivedBytes)) {
      body.destroy();
      throw failure("its transfer broke off, and then the object had changed or the server did not send the rest");
    }
    first ??= response;
    const forget = signal && onAbort(signal, () => body.destroy());
    try {
      for await (const chunk of body) {
        receivedBytes += (chunk as Buffer).length;
        breakCount = 0;
        yield chunk as Buffer;
      }
      return;
    } catch (error) {
      signal?.throwIfAborted();
      if (receivedBytes === first.ContentLength) return;
      if (++breakCount === s3AttemptsMax)
        throw failure(`its transfer broke off ${breakCount} times in a row: ${errorMessage(error)}`, error);
    } finally {
      forget?.();
      body.destroy();
    }
    if (breakCount > 1) await sleep(systemTimers, backoffMs(pauseMs, Number.POSITIVE_INFINITY, breakCount - 2), signal);
  }
}

const rest = ({ end, key, position = 0, signal }: Download, receivedBytes: number): Download => ({
  key,
  position: position + receivedBytes,
  end,
  signal,
});

/** Bytes of two versions of an object must never be joined, and a server may ignore the range. */
function continues(
  first: GetObjectCommandOutput,
  { ContentLength, ContentRange, ETag }: GetObjectCommandOutput,
  position: number,
  receivedBytes: number,
): boolean {
  if (ETag !== first.ETag) return false;
  if (ContentLength !== undefined && first.ContentLength !== undefined)
    return receivedBytes + ContentLength === first.ContentLength;
  return receivedBytes === 0 || ContentRange?.startsWith(`bytes ${position + receivedBytes}-`) === true;
}

function request(connection: S3Connection, { check, end, key, position = 0, signal }: Download) {
  return connection.run("read", key, async ({ client, library, stop }) => {
    signal?.throwIfAborted();
    const forget = signal && onAbort(signal, () => stop.abort(signal.reason));
    const range =
      position === 0 && end === undefined ? {} : { Range: `bytes=${position}-${end === undefined ? "" : end - 1}` };
    const command = new library.GetObjectCommand({ ...connection.named(key), ...range });
    const response = await client.send(command, { abortSignal: stop.signal }).finally(forget);
    await check?.(response).catch((error: unknown) => {
      (response.Body as Readable).destroy();
      throw error;
    });
    return response;
  });
}
