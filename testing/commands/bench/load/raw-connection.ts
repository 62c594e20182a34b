// A socket that sends ready-made frames and reports the size and first bytes of each response. It never decodes or keeps a response, so that the load generator
// costs less than the broker that it measures.
import { connect, type Socket } from "node:net";
import { connect as connectSecurely } from "node:tls";
import { dropBytes } from "./dropped-bytes.ts";

/** The size of the receive buffer. It fits into the processor's cache, and need not be larger, as received bytes are not kept. */
const receiveBytes = 16 * 1024;
/**
 * All connections read into the same memory, but each read goes to the next of several regions that begin at different addresses. The reason: some processors
 * copy five times more slowly if the target's position in its memory page is slightly higher than the source's position in its own page (see
 * docs/internals/design/broker.md). If a connection always read to the same address, all its reads could be slow.
 */
const regionCount = 16;
const regionStepBytes = 256;
const landing = Buffer.allocUnsafeSlow(receiveBytes + regionCount * regionStepBytes);
const regions = Array.from({ length: regionCount }, (_, index) =>
  landing.subarray(index * regionStepBytes, index * regionStepBytes + receiveBytes),
);
let regionAt = 0;

function nextRegion(): Buffer {
  regionAt = (regionAt + 1) % regionCount;
  return regions[regionAt]!;
}

/**
 * By default, `onResponse` gets only this many bytes from the beginning of a response. They are enough for the fields
 * of one partition.
 */
export const responseHeadBytes = 256;

export type OnResponse = (head: Buffer, frameBytes: number) => void;

export class RawConnection {
  onResponse: OnResponse = () => {};
  private readonly socket: Socket;
  private readonly head: Buffer;
  private readonly size = Buffer.alloc(4);
  private sizeFilled = 0;
  private headFilled = 0;
  private frameBytes = 0;
  private remaining = 0;
  private failure: Error | null = null;
  private readonly isEncrypted: boolean;

  private constructor(socket: Socket, isEncrypted: boolean, headBytes: number) {
    this.head = Buffer.alloc(headBytes);
    this.socket = socket;
    this.isEncrypted = isEncrypted;
  }

  /** Opens a connection. With a certificate authority's PEM it is encrypted with TLS 1.3. */
  static open(host: string, port: number, authority?: string, headBytes = responseHeadBytes): Promise<RawConnection> {
    return new Promise((resolve, reject) => {
      const opened: { connection?: RawConnection } = {};
      const callback = (bytesRead: number, buffer: Uint8Array): boolean => {
        opened.connection?.take(buffer as Buffer, bytesRead);
        return true;
      };
      const where = { host, port, onread: { buffer: nextRegion, callback } };
      const socket =
        authority === undefined
          ? connect({ ...where, noDelay: true })
          : connectSecurely({ ...where, ca: authority, minVersion: "TLSv1.3" });
      socket.once("error", reject);
      socket.once(authority === undefined ? "connect" : "secureConnect", () => {
        socket.removeListener("error", reject);
        socket.setNoDelay(true);
        const connection = new RawConnection(socket, authority !== undefined, headBytes);
        opened.connection = connection;
        socket.on("error", (error) => connection.fail(error));
        socket.on("close", () => connection.fail(new Error("the broker closed the connection")));
        resolve(connection);
      });
    });
  }

  /** Why the connection has ended; null while it is open. */
  get ended(): Error | null {
    return this.failure;
  }

  /** Queues a whole frame. Its bytes must not change until the response has come. */
  send(frame: Uint8Array): void {
    if (this.failure !== null) throw this.failure;
    this.socket.write(frame);
  }

  cork(): void {
    this.socket.cork();
  }

  uncork(): void {
    this.socket.uncork();
  }

  close(): void {
    this.failure ??= new Error("closed");
    this.socket.destroy();
  }

  private fail(error: Error): void {
    this.failure ??= error;
  }

  private take(buffer: Buffer, length: number): void {
    let at = 0;
    while (at < length) {
      if (this.remaining === 0) {
        while (this.sizeFilled < 4 && at < length) this.size[this.sizeFilled++] = buffer[at++]!;
        if (this.sizeFilled < 4) return;
        this.frameBytes = this.size.readInt32BE(0);
        this.remaining = this.frameBytes;
        this.sizeFilled = 0;
        this.headFilled = 0;
      }
      const here = Math.min(this.remaining, length - at);
      const forHead = Math.min(here, this.head.length - this.headFilled);
      if (forHead > 0) {
        buffer.copy(this.head, this.headFilled, at, at + forHead);
        this.headFilled += forHead;
      }
      at += here;
      this.remaining -= here;
      // `onResponse` needs only the first bytes of a response. The other bytes that are still in the socket are discarded without being copied into this
      // process.
      if (at === length && this.headFilled === this.head.length && !this.isEncrypted)
        this.remaining -= dropBytes(this.socket, this.remaining);
      if (this.remaining === 0) this.onResponse(this.head, this.frameBytes);
    }
  }
}
