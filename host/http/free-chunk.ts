// Frees the chunks of request bodies at once. Node.js puts each chunk into new memory outside V8's heap, and V8 searches its whole heap for garbage after every
// few dozen megabytes of such memory. For a service that gets hundreds of megabytes a second, that takes a third of its CPU time.
import { MessageChannel, type MessagePort } from "node:worker_threads";

/** Smaller chunks are left to the garbage collector, which costs less for them. */
const freedBytesMin = 16 * 1024;

let closedPort: MessagePort | null = null;

/**
 * Frees the memory of a chunk that nobody reads any more. The chunk and all views of it are empty afterwards. Does nothing if the chunk is small, or is only a
 * part of its memory.
 */
export function freeChunk({ buffer, length }: Buffer): void {
  if (length < freedBytesMin || length !== buffer.byteLength) return;
  if (closedPort === null) {
    closedPort = new MessageChannel().port1;
    closedPort.close();
  }
  // As the HTML standard demands, a closed port takes transferred memory from its owner and drops the message. Node.js 20 has no other call that frees memory.
  closedPort.postMessage(null, [buffer as ArrayBuffer]);
}
