// Reads a file as a stream, and has closed it when the loop ends.
import { createReadStream } from "node:fs";

/**
 * After `break` or an error, Node closes a stream's file only later. On Windows, the file's folder cannot be moved until
 * then.
 */
export async function* fileChunks(
  path: string,
  options: { readonly start?: number; readonly highWaterMark?: number } = {},
): AsyncGenerator<Buffer> {
  const stream = createReadStream(path, options);
  const closed = new Promise<void>((resolve) => stream.once("close", resolve));
  try {
    yield* stream;
  } finally {
    await closed;
  }
}
