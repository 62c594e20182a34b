// Implements the Network interface (core/base/network.ts) with TCP sockets. Owns the memory of all connections (receive-memory.ts). At the end of each turn of
// the event loop, writes what the connections have queued and releases the turn's memory. Frames and their limits are in tcp-connection.ts.
import net, { type LookupFunction, type Socket } from "node:net";
import {
  type Connection,
  type ConnectionHandler,
  type ConnectOptions,
  type ListenOptions,
  type Network,
  type NetworkListener,
  Roster,
  type Timers,
  type TlsPeer,
} from "@blumfeld/core/base";
import { processBudget } from "../process/descriptor-budget.ts";
import { systemClock } from "../process/system-clock.ts";
import { systemTimers } from "../process/system-timers.ts";
import { TimerWheel } from "../process/timer-wheel.ts";
import { type Accepted, decryptInto, onAccepted } from "./accepted.ts";
import { FileTurns } from "./file-sender.ts";
import { listenOn, systemLookup } from "./listening.ts";
import { dialTcp, dialTls, keepAliveMs } from "./outgoing.ts";
import { ReceiveMemory } from "./receive-memory.ts";
import { type ConnectionContext, plainAddress, TcpConnection } from "./tcp-connection.ts";
import { type TcpLimits, tcpLimitsDefault } from "./tcp-limits.ts";
import { TlsAcceptor } from "./tls-acceptor.ts";
import { dialOptions, peerOf } from "./tls-context.ts";

/** How many connections may wait to be accepted: Kafka's default for socket.listen.backlog.size. */
const backlogDefault = 50;

export class TcpNetwork implements Network, ConnectionContext {
  readonly limits: TcpLimits;
  readonly memory = new ReceiveMemory();
  readonly fileTurns = new FileTurns();
  unsentBytes = 0;
  turn = 0;
  private readonly wheel: TimerWheel;
  private readonly connections = new Roster<TcpConnection>();
  private toFlush: TcpConnection[] = [];
  private isTurnEndQueued = false;
  private toResume: TcpConnection[] = [];

  private readonly lookup: LookupFunction;
  private readonly bothLoopbacks: boolean;

  /**
   * `lookup` resolves host names for listening and connecting. With `bothLoopbacks`, a listener on 127.0.0.1 also
   * listens on ::1, and reports the clients there as 127.0.0.1.
   */
  constructor(limits: Partial<TcpLimits> = {}, lookup: LookupFunction = systemLookup, bothLoopbacks = false) {
    this.bothLoopbacks = bothLoopbacks;
    this.limits = { ...tcpLimitsDefault, ...limits };
    this.lookup = lookup;
    this.wheel = new TimerWheel(housekeepingTimers, systemClock, { tickMs: this.limits.deadlineTickMs });
  }

  get connectionCount(): number {
    return this.connections.size;
  }

  /** Closes every connection. Listeners are closed by their owners. */
  destroyAll(): void {
    for (const connection of this.connections.all()) connection.destroy();
    this.wheel.close();
  }

  async listen(
    options: ListenOptions,
    accept: (connection: Connection) => ConnectionHandler,
  ): Promise<NetworkListener> {
    const begin = this.beginOf(options, accept);
    const hasImplicitAddress = this.bothLoopbacks && options.host === "127.0.0.1";
    const serverOf = (): net.Server => {
      const server = net.createServer({
        pauseOnConnect: true,
        noDelay: true,
        keepAlive: true,
        keepAliveInitialDelay: keepAliveMs,
      });
      return server.once("listening", () => {
        onAccepted(server, (accepted) => {
          // Otherwise a client could avoid the ACLs and limits for 127.0.0.1 by connecting to ::1.
          const isImplicit = hasImplicitAddress && accepted.remoteAddress.includes(":");
          const address = isImplicit ? options.host : plainAddress(accepted.remoteAddress);
          const delayMs = address === "" ? -1 : (options.admit?.(address) ?? 0);
          if (delayMs < 0) return accepted.close();
          if (delayMs === 0) return begin(accepted, address);
          setTimeout(() => {
            if (server.listening && !accepted.isGone()) return begin(accepted, address);
            accepted.close();
            options.dismissed?.(address);
          }, delayMs);
        });
      });
    };
    const place = { host: options.host, port: options.port, backlog: options.backlog ?? backlogDefault };
    const { host, port, servers } = await listenOn({ ...place, isExact: !this.bothLoopbacks }, serverOf, this.lookup);
    return { host, port, close: () => Promise.all(servers.map(closeServer)).then(() => {}) };
  }

  /** Returns the function to call for each accepted connection. It opens the connection at once or, with TLS, after the handshake. */
  private beginOf(
    options: ListenOptions,
    accept: (connection: Connection) => ConnectionHandler,
  ): (accepted: Accepted, address: string) => void {
    if (options.tls === undefined)
      return (accepted, address) => this.open((onread) => accepted.toSocket(onread), null, accept, address);
    const acceptor = new TlsAcceptor(options.tls, this.limits.handshakeMsMax);
    return (accepted, address) =>
      acceptor.accept(
        accepted.toSocket(),
        (secured) => this.open((onread) => decryptInto(secured, onread), peerOf(secured), accept, address),
        (reason) => {
          options.dismissed?.(address);
          options.unsecured?.(address, reason);
        },
      );
  }

  /**
   * Opens the connection of a client that a listener has accepted. `socketOf` creates the socket, which puts the bytes that it receives into the memory of this
   * TcpNetwork.
   */
  private open(
    socketOf: (onread: net.OnReadOpts) => Socket,
    peer: TlsPeer | null,
    handlerOf: (connection: Connection) => ConnectionHandler,
    address: string,
  ): void {
    let connection: TcpConnection | null = null;
    const socket = socketOf(this.onReadOf(() => connection));
    connection = this.add(socket, false, handlerOf, peer, address);
    socket.resume();
  }

  private onReadOf(connectionOf: () => TcpConnection | null): net.OnReadOpts {
    return {
      buffer: () => connectionOf()?.nextRegion() ?? this.memory.landing,
      callback: (length: number, region: Uint8Array) => connectionOf()?.onRead(length, region as Buffer) ?? false,
    };
  }

  private add(
    socket: Socket,
    ownFrames: boolean,
    handlerOf: (connection: Connection) => ConnectionHandler,
    peer: TlsPeer | null,
    address?: string,
  ): TcpConnection {
    const connection = new TcpConnection(socket, this, ownFrames, peer, address);
    this.connections.add(connection);
    processBudget.socketOpened();
    connection.begin(handlerOf(connection));
    return connection;
  }

  connect(options: ConnectOptions, handlerOf: (connection: Connection) => ConnectionHandler): Promise<Connection> {
    return new Promise((resolve, reject) => {
      let connection: TcpConnection | null = null;
      const onread = this.onReadOf(() => connection);
      const place = { host: options.host, port: options.port, lookup: this.lookup, onread };
      const secured = options.tls === undefined ? null : dialTls({ ...place, ...dialOptions(place.host, options.tls) });
      const socket = secured ?? dialTcp(place);
      const refuse = (error: NodeJS.ErrnoException): void => {
        clearTimeout(timeout);
        socket.destroy();
        reject(error);
      };
      const timeout = setTimeout(() => {
        refuse(Object.assign(new Error(`connect ETIMEDOUT ${options.host}:${options.port}`), { code: "ETIMEDOUT" }));
      }, options.timeoutMs);
      socket.once("error", refuse);
      socket.once(secured === null ? "connect" : "secureConnect", () => {
        clearTimeout(timeout);
        socket.off("error", refuse);
        const peer = secured === null ? null : peerOf(secured);
        connection = this.add(socket, options.frames !== "turn", handlerOf, peer);
        resolve(connection);
      });
    });
  }

  // --- called by connections -------------------------------------------------------------------

  flushLater(connection: TcpConnection): void {
    if (connection.isFlushQueued) return;
    connection.isFlushQueued = true;
    this.toFlush.push(connection);
    this.queueTurnEnd();
  }

  resumeLater(connection: TcpConnection): void {
    this.toResume.push(connection);
    if (this.toResume.length === 1) setImmediate(this.resumeAll);
  }

  private readonly resumeAll = (): void => {
    const connections = this.toResume;
    this.toResume = [];
    for (const connection of connections) connection.resumeFrames();
  };

  /**
   * Makes `endTurn` run at the end of the current turn of the event loop, after all functions that queue responses. `endTurn` then sends everything that is
   * queued.
   *
   * `atTurnEnd` calls functions in the order in which it got them, and it may still get functions that queue responses after this call. So it now gets only
   * `beforeTurnEnd`, which passes `endTurn` to it at the end of the turn.
   */
  private queueTurnEnd(): void {
    if (this.isTurnEndQueued) return;
    this.isTurnEndQueued = true;
    systemTimers.atTurnEnd(this.beforeTurnEnd);
  }

  private readonly beforeTurnEnd = (): void => systemTimers.atTurnEnd(this.endTurn);

  private readonly endTurn = (): void => {
    this.isTurnEndQueued = false;
    this.turn++;
    const connections = this.toFlush;
    this.toFlush = [];
    for (const connection of connections) {
      connection.isFlushQueued = false;
      connection.flush();
    }
    this.memory.endTurn();
  };

  watch(connection: TcpConnection, delayMs: number): void {
    this.wheel.set(connection, delayMs);
  }

  unwatch(connection: TcpConnection): void {
    this.wheel.cancel(connection);
  }

  /** Closes the connection with the most unsent bytes in memory. */
  shed(): void {
    let largest: TcpConnection | null = null;
    for (const connection of this.connections.all()) {
      if (largest === null || connection.unsentMemoryBytes > largest.unsentMemoryBytes) largest = connection;
    }
    largest?.fail(
      `the peer has not read ${largest.unsentMemoryBytes} bytes, and the memory for responses is exhausted`,
    );
  }

  ended(connection: TcpConnection): void {
    this.connections.delete(connection);
    processBudget.socketClosed();
  }
}

/** The timers for the timeouts of connections, which are all in one timer wheel. They do not keep the process alive. */
const housekeepingTimers: Timers = {
  after(delayMs, callback) {
    const handle = setTimeout(callback, delayMs);
    handle.unref();
    return { cancel: () => clearTimeout(handle) };
  },
  atTurnEnd: systemTimers.atTurnEnd,
  nextTurn: systemTimers.nextTurn,
};

function closeServer(server: net.Server): Promise<void> {
  // Node.js calls the callback of `close` only after the last connection has ended, but the open connections continue. The port is free earlier, as soon as the
  // server's handle is closed.
  return new Promise((resolve) => {
    server.close();
    setImmediate(resolve);
  });
}
