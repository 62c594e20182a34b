// The TLS handshakes of one listener. Limits how much work a peer can cause with few bytes. A connection is in one of three states, and one deadline covers all
// three:
//   silent     has only a plain socket until its first bytes arrive; if they are not a TLS ClientHello, it gets an alert and is closed
//   greeted    waits in a queue (handshake-queue.ts); one handshake starts per turn of the event loop, because each needs a signature and a key exchange
//   in progress  the number of these is limited; beyond the limit, the oldest is closed, because a real client would have finished long ago
import type { Socket } from "node:net";
import tls from "node:tls";
import type { TlsMaterial } from "@blumfeld/core/base";
import { noteClientCertificate } from "./client-certificates.ts";
import { HandshakeQueue, type Place } from "./handshake-queue.ts";
import { handshakeStallShare, handshakesUnderWayMax, lateClosesPerTurnMax } from "./tcp-limits.ts";
import { contextFor, contextOptions } from "./tls-context.ts";

/** The first byte of a TLS ClientHello, and the response to anything else: the fatal alert unexpected_message. */
const handshakeRecord = 0x16;
const unexpectedMessage = Buffer.from([0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x0a]);

interface Pending {
  readonly socket: Socket;
  readonly secured: (socket: tls.TLSSocket) => void;
  readonly failed: (reason: string) => void;
  readonly deadline: NodeJS.Timeout;
  /** Null until the peer's ClientHello begins to arrive. */
  place: Place<Pending> | null;
  /** The timer that reports a started handshake to the queue as stalled. */
  stall: NodeJS.Timeout | undefined;
}

/** Chooses one of the protocols that a client offers (ALPN). */
type ChooseProtocol = (offered: readonly string[]) => string | undefined;

export class TlsAcceptor {
  private readonly material: () => TlsMaterial;
  private readonly handshakeMsMax: number;
  private readonly chooseProtocol: ChooseProtocol | undefined;
  private served: TlsMaterial | null = null;
  private server!: tls.Server;
  /** The handshakes in progress, by the peer's address and port, which are the same on both of a connection's sockets (plain and TLS). Oldest first. */
  private readonly underWay = new Map<string, Pending>();
  private readonly queue = new HandshakeQueue<Pending>();
  /** The connections that have reached their deadline, oldest first, and why. Closing thousands of them at once would hold up the event loop. */
  private readonly late = new Map<Pending, string>();
  private isScheduled = false;

  constructor(material: () => TlsMaterial, handshakeMsMax: number, chooseProtocol?: ChooseProtocol) {
    this.chooseProtocol = chooseProtocol;
    this.material = material;
    this.handshakeMsMax = handshakeMsMax;
  }

  /** Begins the TLS handshake of an accepted connection. Calls either `secured` or `failed`, once. */
  accept(socket: Socket, secured: Pending["secured"], failed: Pending["failed"]): void {
    let isOver = false;
    const once = (outcome: "secured" | "failed", work: () => void): void => {
      if (isOver) return;
      isOver = true;
      clearTimeout(pending.deadline);
      clearTimeout(pending.stall);
      this.late.delete(pending);
      if (pending.place !== null) this.queue.remove(pending.place, outcome);
      this.schedule();
      work();
    };
    const pending: Pending = {
      socket,
      secured: (encrypted) => once("secured", () => secured(encrypted)),
      failed: (reason) =>
        once("failed", () => {
          socket.destroy();
          failed(reason);
        }),
      deadline: setTimeout(() => this.onDeadline(pending), this.handshakeMsMax).unref(),
      place: null,
      stall: undefined,
    };
    socket.on("error", (error: NodeJS.ErrnoException) => pending.failed(error.code ?? error.message));
    socket.on("close", () =>
      pending.failed("the peer closed the connection during the TLS handshake, or refused the certificate"),
    );
    const onReadable = (): void => {
      const first: Buffer | null = socket.read();
      if (first === null || isOver) return;
      socket.off("readable", onReadable);
      this.onGreeting(pending, first);
    };
    socket.on("readable", onReadable);
    // Node.js emits `end` only while the socket is being read, which the listener for `readable` above causes.
    socket.on("end", () => pending.failed("the peer closed the connection without a TLS handshake"));
  }

  private onDeadline(pending: Pending): void {
    this.late.set(pending, this.lateReason(pending));
    this.schedule();
  }

  private lateReason({ place }: Pending): string {
    return place?.state !== "waiting"
      ? `the TLS handshake did not finish within ${this.handshakeMsMax} ms`
      : `the TLS handshake did not start within ${this.handshakeMsMax} ms, because too many others were unfinished`;
  }

  private onGreeting(pending: Pending, first: Buffer): void {
    const { socket } = pending;
    if (first[0] !== handshakeRecord) {
      socket.end(unexpectedMessage);
      pending.failed("the peer does not use TLS");
      return;
    }
    socket.unshift(first);
    pending.place = this.queue.add(socket.remoteAddress ?? "", pending);
    this.schedule();
  }

  private schedule(): void {
    if (this.isScheduled || (this.late.size === 0 && !this.queue.hasNext)) return;
    this.isScheduled = true;
    setImmediate(this.step);
  }

  /** Does the work of one turn of the event loop: closes a few late connections, and starts one handshake. */
  private readonly step = (): void => {
    this.isScheduled = false;
    let left = lateClosesPerTurnMax;
    for (const [pending, reason] of this.late) {
      if (left-- === 0) break;
      pending.failed(reason);
    }
    const pending = this.queue.next();
    // A connection that is destroyed or late is about to end, and then leaves the queue.
    if (pending?.socket.destroyed === false && !this.late.has(pending)) this.shakeHands(pending);
    this.schedule();
  };

  /**
   * Starts one handshake. Call this only once in each turn of the event loop. Node.js does the work of a handshake after this function has returned, but still
   * in the same turn. So a second call would put the work of two handshakes into one turn.
   */
  private shakeHands(pending: Pending): void {
    const { socket } = pending;
    const key = `${socket.remoteAddress} ${socket.remotePort}`;
    this.underWay.set(key, pending);
    pending.stall = setTimeout(() => {
      this.queue.stall(pending.place!);
      this.schedule();
    }, this.handshakeMsMax * handshakeStallShare).unref();
    socket.on("close", () => {
      if (this.underWay.get(key) === pending) this.underWay.delete(key);
    });
    this.serverNow().emit("connection", socket);
    if (this.underWay.size > handshakesUnderWayMax) {
      const [oldest] = this.underWay.values();
      oldest!.failed("too many TLS handshakes are in progress, and this was the oldest");
    }
  }

  /** Node.js's TLS server. It does not listen but gets sockets passed in. A new one is made when the certificates change. */
  private serverNow(): tls.Server {
    const material = this.material();
    if (material === this.served) return this.server;
    const { clientAuth, identities } = material;
    const options = contextOptions(material, identities[0] ?? null);
    const { chooseProtocol } = this;
    const server = tls.createServer({
      ...options,
      requestCert: clientAuth !== "none",
      rejectUnauthorized: clientAuth === "required",
      ALPNCallback: chooseProtocol && (({ protocols }) => chooseProtocol(protocols)),
      SNICallback: (name, callback) => callback(null, contextFor(material, name)),
    });
    // Node.js makes a context for clients that request no server name, but without the option `allowPartialTrustChain`. Replace it with one that has the
    // option.
    const context = tls.createSecureContext({ ...options, honorCipherOrder: true, sessionIdContext: "blumfeld" });
    Object.assign(server, { _sharedCreds: context });
    server.on("secureConnection", (socket) => this.onSecured(socket, material));
    server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => {
      this.take(socket)?.failed(error.code ?? error.message);
    });
    this.served = material;
    this.server = server;
    return server;
  }

  private take(socket: tls.TLSSocket): Pending | undefined {
    const key = `${socket.remoteAddress} ${socket.remotePort}`;
    const pending = this.underWay.get(key);
    this.underWay.delete(key);
    return pending;
  }

  private onSecured(socket: tls.TLSSocket, { clientAuth }: TlsMaterial): void {
    const pending = this.take(socket);
    if (pending === undefined) return void socket.destroy();
    socket.disableRenegotiation();
    const certificate = clientAuth === "none" ? undefined : socket.getPeerX509Certificate();
    if (certificate !== undefined) {
      if (!socket.authorized)
        return void pending.failed(`the peer's certificate was refused: ${socket.authorizationError}`);
      noteClientCertificate(this.material, certificate);
    }
    pending.secured(socket);
  }
}
