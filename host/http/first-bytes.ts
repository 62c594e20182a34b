// Finds out from a connection's first bytes which protocol its client speaks.
import type { Socket } from "node:net";

export type Protocol = "http1" | "http2" | "other";

export interface Expected {
  /** The first byte of the server's other protocol. Undefined: it has none. */
  readonly otherByte: number | undefined;
  readonly hasHttp2: boolean;
  /** How long the client may take to send enough bytes. */
  readonly waitMsMax: number;
}

/** How a client begins that knows the server to speak HTTP/2. */
const http2Preface = Buffer.from("PRI * HTTP/2.0");

/** Null: more bytes are needed. */
function protocolOf(first: Buffer, { hasHttp2, otherByte }: Expected): Protocol | null {
  if (first[0] === otherByte) return "other";
  const length = Math.min(first.length, http2Preface.length);
  if (!hasHttp2 || http2Preface.compare(first, 0, length, 0, length) !== 0) return "http1";
  return length === http2Preface.length ? "http2" : null;
}

/** Calls `found` with the bytes that were read. Closes the connection of a client that does not send enough in time. */
export function readFirstBytes(
  socket: Socket,
  expected: Expected,
  found: (protocol: Protocol, first: Buffer) => void,
): void {
  const close = (): void => void socket.destroy();
  const deadline = setTimeout(close, expected.waitMsMax);
  const cancel = (): void => clearTimeout(deadline);
  let first: Buffer | null = null;
  const onData = (chunk: Buffer): void => {
    first = first === null ? chunk : Buffer.concat([first, chunk]);
    const protocol = protocolOf(first, expected);
    if (protocol === null) return;
    cancel();
    socket.off("data", onData).off("end", close).off("close", cancel);
    found(protocol, first);
  };
  socket.on("data", onData).on("end", close).on("close", cancel);
}

/**
 * Chooses among the protocols that a TLS client offers (ALPN). A client that offers only others, such as `mqtt`, gets
 * its first one, because Node.js would otherwise end the handshake.
 */
export function chooseProtocol(offered: readonly string[]): string | undefined {
  return ["h2", "http/1.1"].find((name) => offered.includes(name)) ?? offered[0];
}
