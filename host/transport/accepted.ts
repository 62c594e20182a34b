// Connections that the system has accepted, before anything is read from them. The sockets that Node.js makes for them
// allocate new memory for every read, and have no `onread` option to avoid that. So this file makes the sockets itself,
// from Node's private handles: see docs/decisions/0033-v8-flags-and-private-handles.md. In a Node.js version without
// these handles, its ordinary sockets are used. The same holds for accepted TLS sockets.

import net, { type OnReadOpts, type Socket } from "node:net";
import { keepAliveMs } from "./outgoing.ts";
import { privateHandleOf } from "./private-handle.ts";

export interface Accepted {
  /** The peer's address. Empty if the peer broke the connection off before it was accepted. */
  readonly remoteAddress: string;
  /** Whether the peer has already broken the connection off. The connection then needs no socket. */
  isGone(): boolean;
  /** Returns a paused socket. With `onread`, it reads into the buffer that `onread` contains. Without `onread`, it is an ordinary socket. */
  toSocket(onread?: OnReadOpts): Socket;
  /** Closes the connection. Call either this or `toSocket`. */
  close(): void;
}

/** Calls `accept` for each connection that `server` accepts from now on. The server must be listening already. */
export function onAccepted(server: net.Server, accept: (accepted: Accepted) => void): void {
  const listening = privateHandleOf<ListeningHandle>(server);
  if (typeof listening?.onconnection !== "function") {
    server.on("connection", (socket) => accept(acceptedSocket(socket)));
    return;
  }
  listening.onconnection = (errorCode, handle) => {
    // An error means that a new connection could not be accepted, because no file descriptors are left. The existing connections continue.
    if (errorCode === 0 && handle !== undefined) accept(acceptedHandle(handle));
  };
}

interface ListeningHandle {
  onconnection(errorCode: number, handle: TcpHandle | undefined): void;
}

interface TcpHandle {
  getpeername(into: { address?: string }): number;
  setNoDelay(isOn: boolean): number;
  setKeepAlive(isOn: boolean, delaySeconds: number): number;
  close(): void;
}

function acceptedHandle(handle: TcpHandle): Accepted {
  const peer: { address?: string } = {};
  handle.getpeername(peer);
  return {
    remoteAddress: peer.address ?? "",
    isGone: () => handle.getpeername({}) !== 0,
    toSocket(onread) {
      handle.setNoDelay(true);
      handle.setKeepAlive(true, keepAliveMs / 1000);
      // With a prototype on this object, V8 would create new hidden classes for every socket.
      return new net.Socket(Object.assign(Object.create(null), { handle, pauseOnCreate: true, onread }));
    },
    close: () => handle.close(),
  };
}

function acceptedSocket(socket: Socket): Accepted {
  socket.on("error", () => socket.destroy());
  return {
    remoteAddress: socket.remoteAddress ?? "",
    isGone: () => socket.destroyed,
    toSocket: (onread) => (onread === undefined ? socket : readInto(socket, onread)),
    close: () => void socket.destroy(),
  };
}

/**
 * Makes an accepted TLS socket decrypt into the given memory. Node.js has the option `onread` only for the TLS sockets
 * that connect, so this sets the private properties that the option sets there.
 */
export function decryptInto(socket: Socket, onread: OnReadOpts): Socket {
  const symbols = Object.getOwnPropertySymbols(socket);
  const [current, next, callback] = ["kBuffer", "kBufferGen", "kBufferCb"].map((name) =>
    symbols.find((symbol) => symbol.description === name),
  );
  const handle = privateHandleOf<{ useUserBuffer(region: Uint8Array): void }>(socket);
  if (!current || !next || !callback || handle?.useUserBuffer === undefined || socket.readableLength > 0)
    return readInto(socket, onread);
  const region = (onread.buffer as () => Uint8Array)();
  Object.assign(socket, { [current]: region, [next]: onread.buffer, [callback]: onread.callback });
  handle.useUserBuffer(region);
  return socket;
}

/**
 * For sockets that can only read into their own buffers. Copies the bytes that they receive into the given memory, and then calls
 * `callback`, as if the socket had read into that memory itself.
 */
export function readInto(socket: Socket, { buffer, callback }: OnReadOpts): Socket {
  const nextRegion = buffer as () => Uint8Array;
  socket.on("data", (chunk: Buffer) => {
    for (let at = 0; at < chunk.length;) {
      const region = nextRegion();
      const length = Math.min(region.length, chunk.length - at);
      chunk.copy(region, 0, at, at + length);
      at += length;
      if (!callback(length, region)) socket.pause();
    }
  });
  return socket;
}
