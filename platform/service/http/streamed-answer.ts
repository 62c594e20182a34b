// Sends a stream as the body of a response. The stream is asked for its next part only when the operating system has taken the previous one. So a client that
// reads slowly slows down the stream, and the stream may reuse the memory of the previous part.
import type { ServerResponse } from "@blumfeld/host/http";

export type BodyStream = AsyncIterable<string | Uint8Array>;

/** A body that is complete already, but whose client needs each part in a chunk or a DATA frame of its own. */
export class BodyParts {
  readonly parts: readonly string[];

  constructor(parts: readonly string[]) {
    this.parts = parts;
  }
}

/** Sends the parts from `index` on, and ends the response. HTTP/2 would join parts that are written at the same time. */
export function sendParts(response: ServerResponse, parts: readonly string[], index = 0): void {
  if (index >= parts.length - 1) response.end(parts[index]);
  else response.write(parts[index], () => sendParts(response, parts, index + 1));
}

/**
 * Sends the stream. `begin` writes the head of the response; it is called at once or when the stream has its first
 * part. Rejects if the stream fails; if the head was sent already, the response is then broken off, so that the client
 * does not take it for complete. Ends the stream if the client disconnects.
 */
export async function sendStream(
  response: ServerResponse,
  body: BodyStream,
  begin: () => void,
  beginsAtOnce: boolean,
): Promise<void> {
  const parts = body[Symbol.asyncIterator]();
  let isClosed = response.destroyed;
  let giveUp = (): void => {};
  response.once("close", () => {
    isClosed = true;
    giveUp();
  });
  /** Resolves like `wanted`, or with null if the client disconnects first. */
  const unlessClosed = <Result>(wanted: Promise<Result>): Promise<Result | null> =>
    new Promise((resolve, reject) => {
      giveUp = () => resolve(null);
      if (isClosed) giveUp();
      wanted.then(resolve, reject);
    });
  let hasBegun = false;
  try {
    if (beginsAtOnce) {
      begin();
      hasBegun = true;
      response.flushHeaders();
    }
    for (;;) {
      const next = await unlessClosed(parts.next());
      if (next === null || isClosed) break;
      if (!hasBegun) begin();
      hasBegun = true;
      if (next.done === true) return void response.end();
      if (response.req.method === "HEAD") {
        response.end();
        break;
      }
      const failure = await unlessClosed(new Promise((resolve) => void response.write(next.value, resolve)));
      // On Node 26, writes to a closed socket fail without a turn of the event loop, so "close" would never be emitted.
      if (failure instanceof Error) {
        response.destroy();
        break;
      }
    }
    await parts.return?.();
  } catch (error) {
    if (hasBegun) response.destroy();
    throw error;
  }
}
