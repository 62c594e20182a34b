// A simulated implementation of the Network interface (core/base/network.ts): connections between processes, reliable and ordered like TCP, on links that can
// be slow, cut in one or both directions, and restored. Bytes sent into a cut link wait there; if they wait too long, the connection ends. Time and randomness
// come from the caller.
import type {
  Connection,
  ConnectionHandler,
  ConnectOptions,
  ListenOptions,
  Network,
  NetworkListener,
  SentBytes,
  TimerHandle,
} from "@blumfeld/core/base";
import { joinSent } from "./lent-copy.ts";

/** How long bytes wait in a cut link before the connection ends. */
const heldMsMax = 8_000;
const retryMs = 50;
/** The wait before a connection attempt over a cut link is repeated. It doubles each time, like the retransmissions of a SYN (RFC 6298). */
const greetingAgainMs = 1_000;
const frameSizeBytes = 4;
const firstFreePort = 40_000;

/** A process on the simulated network. Its listeners and connections end with it. */
export interface LinkedProcess {
  readonly name: string;
  readonly isAlive: boolean;
  /** The address that other processes see when this one connects to them. Default: the process's name. */
  readonly address?: string;
}

/** The simulation's time and randomness. */
export interface LinkedWorld<Owner> {
  readonly nowMs: number;
  readonly random: { fraction(): number };
  at(delayMs: number, owner: Owner | null, run: () => void): TimerHandle;
}

interface Listening<Owner> {
  readonly owner: Owner;
  readonly options: ListenOptions;
  readonly accept: (connection: Connection) => ConnectionHandler;
}

function refused(code: string): Error {
  return Object.assign(new Error(code), { code });
}

export class SimLinks<Owner extends LinkedProcess = LinkedProcess> {
  latencyMsMin = 0.1;
  latencyMsMax = 1;
  readonly world: LinkedWorld<Owner>;
  private readonly listening = new Map<string, Listening<Owner>>();
  private readonly cut = new Set<string>();
  private readonly rejected = new Set<string>();
  private readonly connections = new Set<SimConnection<Owner>>();
  private nextPort = firstFreePort;

  constructor(world: LinkedWorld<Owner>) {
    this.world = world;
  }

  /** The simulated network as the process `owner` uses it. Other processes reach this process by its name. */
  networkOf(owner: Owner): Network {
    return {
      listen: (options, accept) => this.listen(owner, options, accept),
      connect: (options, handlerOf) => this.connect(owner, options, handlerOf),
    };
  }

  cutLink(from: string, to: string): void {
    this.cut.add(`${from}>${to}`);
  }

  /** As a firewall that rejects: each of the two processes sees the other's connections reset and its ports refuse. */
  reject(one: string, other: string): void {
    if (one === other) return;
    this.rejected.add(`${one}>${other}`).add(`${other}>${one}`);
    for (const connection of [...this.connections])
      if (connection.owner.name === one && connection.peerName === other) connection.destroy();
  }

  heal(): void {
    this.rejected.clear();
    this.cut.clear();
  }

  isCut(from: string, to: string): boolean {
    return this.cut.has(`${from}>${to}`);
  }

  /**
   * Ends the connections of a process. Its peers learn of this over the links, after the bytes that are already on the way. `hasLostPower`: bytes that waited
   * in a cut link are lost too.
   */
  onKilled(owner: Owner, hasLostPower = false): void {
    for (const [address, { owner: each }] of this.listening) if (each === owner) this.listening.delete(address);
    for (const connection of [...this.connections])
      if (connection.owner === owner) connection.onOwnerKilled(hasLostPower);
  }

  latencyMs(): number {
    return this.latencyMsMin + this.world.random.fraction() * (this.latencyMsMax - this.latencyMsMin);
  }

  ended(connection: SimConnection<Owner>): void {
    this.connections.delete(connection);
  }

  private async listen(
    owner: Owner,
    options: ListenOptions,
    accept: Listening<Owner>["accept"],
  ): Promise<NetworkListener> {
    const port = options.port === 0 ? this.nextPort++ : options.port;
    const address = `${options.host}:${port}`;
    if (this.listening.has(address)) throw refused("EADDRINUSE");
    this.listening.set(address, { owner, options, accept });
    return {
      host: options.host,
      port,
      close: async () => void this.listening.delete(address),
    };
  }

  /** Whether a process listens at this address. */
  hasListener(host: string, port: number): boolean {
    return this.listening.has(`${host}:${port}`);
  }

  private connect(
    owner: Owner,
    options: ConnectOptions,
    handlerOf: (connection: Connection) => ConnectionHandler,
  ): Promise<Connection> {
    const { world } = this;
    const address = `${options.host}:${options.port}`;
    return new Promise((resolve, reject) => {
      const greet = (waitedMs: number, pauseMs: number): void => {
        const wanted = this.listening.get(address)?.owner.name ?? options.host;
        if (!this.isCut(owner.name, wanted) && !this.isCut(wanted, owner.name)) {
          world.at(this.latencyMs() * 2, owner, meet);
          return;
        }
        const leftMs = options.timeoutMs - waitedMs;
        if (leftMs <= pauseMs) world.at(leftMs, owner, () => reject(refused("ETIMEDOUT")));
        else world.at(pauseMs, owner, () => greet(waitedMs + pauseMs, pauseMs * 2));
      };
      const meet = (): void => {
        const target = this.listening.get(address);
        const isRejected = this.rejected.has(`${owner.name}>${target?.owner.name}`);
        if (
          isRejected ||
          target?.owner.isAlive !== true ||
          (target.options.admit?.(owner.address ?? owner.name) ?? 0) < 0
        ) {
          reject(refused("ECONNREFUSED"));
          return;
        }
        const here = new SimConnection(this, owner, target.owner, this.nextPort++, options.port);
        const there = new SimConnection(this, target.owner, owner, options.port, here.localPort);
        here.join(there);
        this.connections.add(here);
        this.connections.add(there);
        there.begin(target.accept(there));
        here.begin(handlerOf(here));
        resolve(here);
      };
      greet(0, greetingAgainMs);
    });
  }
}

export class SimConnection<Owner extends LinkedProcess = LinkedProcess> implements Connection {
  readonly owner: Owner;
  /** The simulated process at the other end of the connection. */
  readonly peerOwner: Owner;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  readonly unsentBytes = 0;
  readonly sendsFiles = true;
  private readonly links: SimLinks<Owner>;
  private peer!: SimConnection<Owner>;
  private handler!: ConnectionHandler;
  private received: Buffer[] = [];
  private onTheWay: { readonly sentMs: number; readonly work: () => void }[] = [];
  private isPaused = false;
  private isEnded = false;
  private isClosing = false;
  /** The simulated time at which the most recently sent bytes arrive. Bytes that are sent later must not arrive before them. */
  private lastArrivalMs = 0;

  constructor(links: SimLinks<Owner>, owner: Owner, peer: Owner, localPort: number, remotePort: number) {
    this.links = links;
    this.owner = owner;
    this.peerOwner = peer;
    this.localAddress = owner.address ?? owner.name;
    this.remoteAddress = peer.address ?? peer.name;
    this.localPort = localPort;
    this.remotePort = remotePort;
  }

  join(peer: SimConnection<Owner>): void {
    this.peer = peer;
    peer.peer = this;
  }

  begin(handler: ConnectionHandler): void {
    this.handler = handler;
  }

  send(chunks: readonly SentBytes[], sent?: () => void): void {
    if (!this.isEnded && !this.isClosing) {
      const bytes = joinSent(chunks);
      this.carry(() => this.peer.onBytes(bytes));
    }
    if (sent !== undefined) this.links.world.at(0, this.owner, sent);
  }

  /**
   * Delivers something to the peer's process: calls `work` when enough time has passed to cross the link. Deliveries keep the order of sending. While the link
   * is cut, this one and all later ones wait.
   */
  private carry(work: () => void): void {
    const { links } = this;
    const { world } = links;
    this.onTheWay.push({ sentMs: world.nowMs, work });
    const arrive = (): void => {
      const [first] = this.onTheWay;
      if (first === undefined) return;
      if (links.isCut(this.owner.name, this.peerOwner.name)) {
        if (world.nowMs - first.sentMs <= heldMsMax) world.at(retryMs, this.peer.owner, arrive);
        else this.breakOff();
        return;
      }
      this.onTheWay.shift();
      first.work();
    };
    this.lastArrivalMs = Math.max(this.lastArrivalMs, world.nowMs + links.latencyMs());
    world.at(this.lastArrivalMs - world.nowMs, this.peer.owner, arrive);
  }

  private breakOff(): void {
    this.onTheWay = [];
    this.peer.finish("ETIMEDOUT");
    if (this.owner.isAlive) this.finish("ETIMEDOUT");
  }

  private onBytes(bytes: Buffer): void {
    if (this.isEnded) return;
    for (let at = 0; at < bytes.length;) {
      const size = bytes.readInt32BE(at);
      this.received.push(bytes.subarray(at + frameSizeBytes, at + frameSizeBytes + size));
      at += frameSizeBytes + size;
    }
    this.handOver();
  }

  private handOver(): void {
    while (this.received.length > 0 && !this.isPaused && !this.isEnded && !this.isClosing) {
      const frame = this.received.shift()!;
      if (frame.length > this.handler.frameBytesMax()) {
        this.destroy();
        return;
      }
      // The frame is copied, so that a handler that wrongly keeps it beyond the current turn of the event loop does not corrupt the simulation. Tests on
      // sockets find that mistake.
      this.handler.onFrame(Buffer.from(frame));
    }
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    this.links.world.at(0, this.owner, () => this.handOver());
  }

  close(): void {
    if (this.isEnded || this.isClosing) return;
    this.isClosing = true;
    this.carry(() => this.peer.finish("peer closed"));
    this.links.world.at(0, this.owner, () => this.finish("closed"));
  }

  get peerName(): string {
    return this.peer.owner.name;
  }

  destroy(): void {
    if (this.isEnded) return;
    this.carry(() => this.peer.finish("ECONNRESET"));
    this.links.world.at(0, this.owner, () => this.finish("closed"));
  }

  onOwnerKilled(hasLostPower: boolean): void {
    this.isEnded = true;
    if (hasLostPower && this.links.isCut(this.localAddress, this.remoteAddress)) this.onTheWay = [];
    this.links.ended(this);
    this.carry(() => this.peer.finish("ECONNRESET"));
  }

  private finish(reason: string): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.links.ended(this);
    this.handler.onClose(reason);
  }
}
