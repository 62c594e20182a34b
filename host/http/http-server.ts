// The HTTP server of the platform's services. It can listen on any number of addresses, plain or encrypted, and passes all requests to one handler, which
// chooses the route and reads the request's body. The server limits the connections, the size of headers and the time that a stop takes.
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createNetServer, type Server as NetServer, type Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { Roster, type RosterMember, type TlsMaterial } from "@blumfeld/core/base";
import { listenOn } from "../transport/listening.ts";
import { TlsAcceptor } from "../transport/tls-acceptor.ts";
import { peerOf } from "../transport/tls-context.ts";
import { type ByteChannel, type ByteChannelHandler, SocketChannel, WebSocketChannel } from "./byte-channel.ts";
import { chooseProtocol, readFirstBytes } from "./first-bytes.ts";
import { type HttpHandler, type HttpServerLimits, requestsPerConnectionMax } from "./http-limits.ts";
import type { Http2Connection } from "./http2-connection.ts";
import { type PortChannel, receivePort } from "./port-channel.ts";
import { hasBody, refusableUpgrade, withoutUpgrade } from "./upgraded.ts";

export { type HttpHandler, type HttpServerLimits, restMsMax } from "./http-limits.ts";

/**
 * A protocol other than HTTP that is served at the same addresses. The server recognises it by the first byte of a connection. Clients can also send it inside
 * a WebSocket.
 */
export interface OtherProtocol {
  /** The server recognizes this protocol, for example MQTT, by the first byte of a connection. No HTTP request begins with this byte. */
  readonly firstByte: number;
  /** The name of this protocol as the sub-protocol of a WebSocket, such as `mqtt`. Clients send it when they open the WebSocket. */
  readonly webSocketProtocol: string;
  /** The largest frame of a WebSocket. */
  readonly frameBytesMax: number;
  accept(channel: ByteChannel): ByteChannelHandler;
}

/** If a connection's peer has sent nothing for this long, the operating system asks it whether it is still there. */
const silentPeerMsMax = 60_000;

export interface HttpPlace {
  readonly host: string;
  /** The port to bind; 0 for any free port. */
  readonly port: number;
  /** Whether 127.0.0.1 means only that address, and not ::1 too. */
  readonly isExact?: boolean;
  /** Returns the certificates and keys for a new connection; called for each one, because they may change. Null: connections are not encrypted. */
  readonly tls: (() => TlsMaterial) | null;
}

export interface BoundPlace {
  readonly host: string;
  readonly port: number;
}

/** How often Node.js looks for HTTP clients that are too slow. */
const slowPeerCheckMs = 1_000;
/** How long a TLS handshake may take. */
const handshakeMsMax = 10_000;

class Peer implements RosterMember {
  rosterAt = -1;
  /** The connection's socket. On an encrypted connection, this is the TLS socket once its handshake is complete. */
  stream: Socket;
  /** The number of unfinished responses. More than one if the client sends further requests without waiting for the response. */
  runningCount = 0;
  /** Null unless the connection speaks HTTP/2, which counts its requests itself. */
  http2: Http2Connection | null = null;

  constructor(socket: Socket) {
    this.stream = socket;
  }
}

export class HttpServer {
  /** The HTTP server of Node.js. It gets its connections from `listeners` and does not listen itself. */
  readonly server: Server;
  private handler: HttpHandler;
  private readonly limits: HttpServerLimits;
  private readonly listeners: NetServer[] = [];
  private readonly peers = new Roster<Peer>();
  private readonly peerOf = new WeakMap<Socket, Peer>();
  private readonly countOf = new Map<string, number>();
  private other: OtherProtocol | null = null;
  /** Opens a WebSocket for the protocol that the server accepts besides HTTP (see `OtherProtocol`). Null: the server accepts only HTTP. */
  private openOther: ((request: IncomingMessage, socket: Socket, first: Buffer) => void) | null = null;
  /** Handles requests to open a WebSocket, except those that `openOther` handles. Null: such requests are refused. */
  private upgradeHandler: HttpHandler | null = null;
  private hasHttp2 = false;
  private isStopping = false;
  private onEmpty: (() => void) | null = null;

  constructor(limits: HttpServerLimits, handler: HttpHandler) {
    this.limits = limits;
    this.handler = handler;
    // For an upgrade with a body, Node 26 consumes the body and may hand over a stream that is no socket. Node 20 does neither, and ignores this option.
    const upgradeChoice = {
      shouldUpgradeCallback: (request: IncomingMessage) =>
        this.server.listenerCount("upgrade") > 0 && !hasBody(request),
    };
    this.server = createServer({
      headersTimeout: limits.headersMsMax,
      // There is no time limit for a whole request, because a streamed one may take hours. The code that reads a request's body must limit the time for it.
      requestTimeout: 0,
      keepAliveTimeout: limits.idleMsMax,
      maxHeaderSize: limits.headerBytesMax,
      connectionsCheckingInterval: slowPeerCheckMs,
      ...upgradeChoice,
    });
    this.server.maxRequestsPerSocket = requestsPerConnectionMax;
    this.server.timeout = limits.unreadMsMax;
    // Node.js emits `timeout` for a connection on which nothing was received or sent for `unreadMsMax`. The connection is closed if it is idle, or if its
    // client does not read the response. It stays open if a response is unfinished but nothing is waiting to be sent: the handler is still working, or the
    // stream has no data yet.
    this.server.on("timeout", (stream) => {
      if (this.peerOf.get(stream)?.runningCount !== 0 && stream.writableLength === 0) return;
      stream.destroy();
    });
    this.server.on("request", (request, response) => this.onRequest(request, response));
    // Node.js starts its search for slow clients at this event. The server itself does not listen, so it would never emit the event.
    this.server.emit("listening");
  }

  get connectionCount(): number {
    return this.peers.size;
  }

  /** Replaces the handler for all further requests. */
  handle(handler: HttpHandler): void {
    this.handler = handler;
  }

  /** Handles a request that another server has received. */
  take(request: IncomingMessage, response: ServerResponse): void {
    this.handler(request, response);
  }

  /** Also accepts HTTP/2: by ALPN with TLS, and else from clients that begin with it. Call this before `listen`. */
  acceptHttp2(): void {
    this.hasHttp2 = true;
  }

  /** From now on, accepts another protocol besides HTTP. `refusalOf`: why a request may not open a WebSocket for it. */
  async serve(other: OtherProtocol, refusalOf?: (request: IncomingMessage) => string | null): Promise<void> {
    const { WebSocketServer } = await import("ws");
    const webSockets = new WebSocketServer({
      noServer: true,
      perMessageDeflate: false,
      maxPayload: other.frameBytesMax,
      handleProtocols: (names) => (names.has(other.webSocketProtocol) ? other.webSocketProtocol : false),
    });
    this.openOther = (request, socket, first) => {
      const refusal = refusalOf?.(request) ?? null;
      if (refusal !== null) {
        refusableUpgrade(request, socket, first).writeHead(403, { "content-type": "text/plain" }).end(`${refusal}\n`);
        return;
      }
      webSockets.handleUpgrade(request, socket, first, (webSocket) => {
        const channel = new WebSocketChannel(webSocket, socket);
        channel.open(other.accept(channel));
      });
    };
    this.acceptUpgrades();
    this.other = other;
  }

  /**
   * From now on, passes requests to open a WebSocket to this handler. The handler gets the socket from `takeUpgrade`, or refuses the request like any other
   * request. If neither this function nor `serve` is called, Node.js treats such requests as ordinary HTTP requests.
   */
  handleUpgrades(handler: HttpHandler): void {
    this.upgradeHandler = handler;
    this.acceptUpgrades();
  }

  /** Binds every address that the host name resolves to. Rejects with the system's error code (`EADDRINUSE` and so on). */
  async listen({ tls, ...place }: HttpPlace): Promise<BoundPlace> {
    const acceptor = this.acceptorFor(tls);
    const bound = await listenOn(place, () =>
      createNetServer(
        // Without keep-alive, the server would not notice that a client has vanished, and its streamed request would stay open for as long as a request may
        // take.
        { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: silentPeerMsMax },
        (socket) => this.onConnection(socket, acceptor),
      ),
    );
    this.listeners.push(...bound.servers);
    return { host: bound.host, port: bound.port };
  }

  /** In place of `listen`: takes over the `HeldPort` of the parent process, with the connections that wait there. */
  inherit(tls: HttpPlace["tls"], channel = process as PortChannel): Promise<void> {
    const acceptor = this.acceptorFor(tls);
    const onConnection = (socket: Socket): void => {
      socket.allowHalfOpen = true;
      socket.setNoDelay(true).setKeepAlive(true, silentPeerMsMax);
      this.onConnection(socket, acceptor);
    };
    const onListener = (listener: NetServer): void => {
      // An error means that one connection could not be accepted. Later ones may still be.
      listener.on("connection", onConnection).on("error", () => {});
      this.listeners.push(listener);
    };
    return receivePort(channel, onListener, onConnection);
  }

  /** Accepts no more connections, ends idle ones, and waits for running requests. Requests that are still running after `runningMsMax` are ended too. */
  async stop(runningMsMax: number): Promise<void> {
    this.isStopping = true;
    for (const listener of this.listeners.splice(0)) listener.close();
    // Wait until requests that have already arrived have been read.
    await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
    for (const { http2, runningCount, stream } of this.peers.all()) {
      if (http2 !== null) http2.close();
      else if (runningCount === 0) stream.destroy();
    }
    if (this.peers.size > 0) {
      const deadline = setTimeout(() => {
        for (const { stream } of this.peers.all()) stream.destroy();
      }, runningMsMax);
      await new Promise<void>((resolve) => {
        this.onEmpty = resolve;
      });
      clearTimeout(deadline);
    }
    // This call stops the timer with which Node.js looks for slow clients. It also reports an error, because the server itself does not listen. That error
    // means nothing here.
    this.server.close(() => {});
  }

  private acceptorFor(tls: HttpPlace["tls"]): TlsAcceptor | null {
    return tls === null ? null : new TlsAcceptor(tls, handshakeMsMax, this.hasHttp2 ? chooseProtocol : undefined);
  }

  private acceptUpgrades(): void {
    if (this.server.listenerCount("upgrade") > 0) return;
    this.server.on("upgrade", (request: IncomingMessage, socket: Socket, first: Buffer) => {
      const { "sec-websocket-protocol": protocols = "", upgrade } = request.headers;
      if (upgrade?.toLowerCase() !== "websocket") return withoutUpgrade(this.server, request, socket, first);
      const isOther = this.other !== null && protocols.split(/ *, */).includes(this.other.webSocketProtocol);
      if (isOther && !this.isStopping) this.openOther!(request, socket, first);
      else if (!isOther && this.upgradeHandler !== null)
        this.upgradeHandler(request, refusableUpgrade(request, socket, first));
      else socket.end("HTTP/1.1 400 Bad Request\r\nconnection: close\r\n\r\n");
    });
  }

  private onConnection(socket: Socket, acceptor: TlsAcceptor | null): void {
    const address = socket.remoteAddress ?? "";
    const count = this.countOf.get(address) ?? 0;
    const { connectionCountMax, connectionCountPerPeerMax } = this.limits;
    if (this.isStopping || this.peers.size >= connectionCountMax || count >= connectionCountPerPeerMax) {
      socket.on("error", () => {});
      socket.destroy();
      return;
    }
    const peer = new Peer(socket);
    this.peers.add(peer);
    this.countOf.set(address, count + 1);
    socket.on("close", () => {
      this.peers.delete(peer);
      const left = this.countOf.get(address)! - 1;
      if (left === 0) this.countOf.delete(address);
      else this.countOf.set(address, left);
      if (this.peers.size === 0) this.onEmpty?.();
    });
    if (acceptor === null) this.begin(socket, peer);
    else
      acceptor.accept(
        socket,
        (secured) => this.begin(secured, peer),
        () => socket.destroy(),
      );
  }

  private begin(stream: Socket, peer: Peer): void {
    peer.stream = stream;
    const { other } = this;
    const isEncrypted = stream instanceof TLSSocket;
    stream.on("error", () => stream.destroy());
    if (isEncrypted && stream.alpnProtocol === "h2") return void this.beginHttp2(stream, peer);
    const hasHttp2 = this.hasHttp2 && !isEncrypted;
    if (other === null && !hasHttp2) return this.beginHttp(stream, peer);
    const expected = { otherByte: other?.firstByte, hasHttp2, waitMsMax: this.limits.headersMsMax };
    readFirstBytes(stream, expected, (protocol, first) => {
      if (protocol === "other") {
        const channel = new SocketChannel(stream);
        return channel.open(other!.accept(channel), first);
      }
      stream.pause();
      stream.unshift(first);
      if (protocol === "http2") return void this.beginHttp2(stream, peer);
      this.beginHttp(stream, peer);
      stream.resume();
    });
  }

  private async beginHttp2(stream: Socket, peer: Peer): Promise<void> {
    const { Http2Connection } = await import("./http2-connection.ts");
    if (stream.destroyed || stream.readableEnded || this.isStopping) return void stream.destroy();
    peer.http2 = new Http2Connection(stream, this.limits, (request, response) => this.handler(request, response));
  }

  private beginHttp(stream: Socket, peer: Peer): void {
    this.peerOf.set(stream, peer);
    this.server.emit("connection", stream);
  }

  private onRequest(request: IncomingMessage, response: ServerResponse): void {
    const peer = this.peerOf.get(request.socket);
    if (peer === undefined) return void request.socket.destroy();
    peer.runningCount += 1;
    response.on("close", () => {
      peer.runningCount -= 1;
      // The response has been sent. Close the connection, so that the client does not use it for its next request.
      if (this.isStopping && peer.runningCount === 0) peer.stream.destroySoon();
    });
    if (this.isStopping) response.shouldKeepAlive = false;
    this.handler(request, response);
  }
}

/** The certificate that the client has proved to be its own; null if it has none. */
export function clientCertificateOf({ socket }: IncomingMessage): Uint8Array | null {
  return socket instanceof TLSSocket ? peerOf(socket).certificate : null;
}
