// The connections of one client: at most one per broker and lane. Each lane is for one kind of request, so a request that must not wait (a heartbeat) never
// queues behind one that may wait long (a fetch). Opens a connection at its first use, reopens it after a back-off with jitter, and closes idle ones. The
// caller says which broker to use.
//
// A broker that throttles this client says for how long it will read no requests from this client (KIP-219). For that time, all lanes to that broker count as
// not ready. Only the coordinator lane is throttled separately, as in Kafka's client: a consumer that fetches too much must not miss its heartbeats.

import { backoffMs, clientBackoffMs, unlessAborted } from "@blumfeld/core/base";
import { clientError, KafkaError } from "../base/errors.ts";
import { isOtherFormLeft } from "../security/sasl.ts";
import type { BrokerAddress } from "./addresses.ts";
import { BrokerConnection } from "./broker-connection.ts";
import type { ClientContext } from "./context.ts";

export type Lane = "main" | "fetch" | "fetch-second" | "coordinator";

interface Slot {
  readonly key: string;
  address: BrokerAddress;
  connection: BrokerConnection | null;
  opening: Promise<BrokerConnection> | null;
  /** The number of failures since a connection was last ready. The pause before the next attempt grows with it. */
  failures: number;
  notBeforeMs: number;
}

/** Lets brokers confirm that they are the ones that the metadata names (KIP-1242). */
interface ClusterCheck {
  clusterId(): string | null;
  onMisrouted(error: KafkaError): void;
}

/** A broker that restarts quickly causes fewer failures in a row than this, and so no warning. */
const failuresToWarn = 8;

export class ConnectionPool {
  readonly #context: ClientContext;
  readonly #slots = new Map<string, Slot>();
  /** All connections, also those that are still being opened, and those to an address that the broker no longer has. */
  readonly #connections = new Map<BrokerConnection, Slot>();
  readonly #onWaiting: () => void;
  /** For each broker that throttles this client, by its address: the time when it reads requests again. */
  readonly #throttledUntilMs = new Map<string, number>();
  readonly #check: ClusterCheck | null;
  /** The addresses of the brokers whose present outage was logged. */
  readonly #reported = new Set<string>();
  #closed = false;

  /** `onWaiting` is called whenever a connection begins to wait for its broker. */
  constructor(context: ClientContext, onWaiting: () => void = () => {}, check: ClusterCheck | null = null) {
    this.#check = check;
    this.#onWaiting = onWaiting;
    this.#context = context;
  }

  /** The ready connection to `node`; null if there is none. Never opens a connection. */
  ready(node: string, lane: Lane): BrokerConnection | null {
    const slot = this.#slots.get(`${node}/${lane}`);
    const connection = slot?.connection;
    return connection?.isReady === true && this.throttleLeftMs(slot!.address, lane) === 0 ? connection : null;
  }

  isConnected(node: string, lane: Lane): boolean {
    return this.#slots.get(`${node}/${lane}`)?.connection?.isReady === true;
  }

  /** Like `ready`, but first closes a connection to another address of the node. */
  readyAt(node: string, address: BrokerAddress, lane: Lane): BrokerConnection | null {
    this.#slotOf(node, address, lane);
    return this.ready(node, lane);
  }

  /**
   * How many milliseconds the client still has to wait before it may connect to `node` or send to it, because of a failure or because that broker throttles it.
   * 0: it need not wait.
   */
  backoffLeftMs(node: string, lane: Lane): number {
    const slot = this.#slots.get(`${node}/${lane}`);
    if (slot === undefined) return 0;
    const backoffMs = slot.notBeforeMs - this.#context.clock.monotonicMs();
    return Math.max(0, backoffMs, this.throttleLeftMs(slot.address, lane));
  }

  /** How much longer the broker throttles this client's requests on this lane, the connection for one kind of request; 0 if it does not. */
  throttleLeftMs(address: BrokerAddress, lane: Lane): number {
    if (this.#throttledUntilMs.size === 0) return 0;
    const key = throttleKey(address, lane);
    const leftMs = (this.#throttledUntilMs.get(key) ?? 0) - this.#context.clock.monotonicMs();
    if (leftMs > 0) return leftMs;
    this.#throttledUntilMs.delete(key);
    return 0;
  }

  /**
   * A ready connection. Opens one, after the back-off, if there is none. Rejects with a KafkaError if that fails, or if the broker throttles this client for
   * longer than `waitMsMax`.
   */
  async connect(
    node: string,
    address: BrokerAddress,
    lane: Lane,
    signal?: AbortSignal,
    waitMsMax = Number.POSITIVE_INFINITY,
  ): Promise<BrokerConnection> {
    const slot = this.#slotOf(node, address, lane);
    if (this.throttleLeftMs(address, lane) > 0) await this.#throttleOver(address, lane, signal, waitMsMax);
    const ready = this.ready(node, lane);
    if (ready !== null) return ready;
    const waitMs = this.backoffLeftMs(node, lane);
    if (waitMs > 0 && slot.opening === null) await this.#context.deadlines.sleep(waitMs, signal);
    if (this.#closed) throw clientError("CLIENT_CLOSED", "the client is closed");
    const readyMeanwhile = this.ready(node, lane);
    if (readyMeanwhile !== null) return readyMeanwhile;
    slot.opening ??= this.#open(slot).finally(() => {
      slot.opening = null;
    });
    // The signal ends only this caller's wait. The connection is still opened, because other callers may wait for it too.
    return unlessAborted(slot.opening, signal);
  }

  async #throttleOver(
    address: BrokerAddress,
    lane: Lane,
    signal: AbortSignal | undefined,
    waitMsMax: number,
  ): Promise<void> {
    const { clock, deadlines } = this.#context;
    const deadlineMs = clock.monotonicMs() + waitMsMax;
    for (let leftMs = this.throttleLeftMs(address, lane); leftMs > 0; leftMs = this.throttleLeftMs(address, lane)) {
      const pauseMs = Math.min(leftMs, deadlineMs - clock.monotonicMs());
      if (pauseMs <= 0) {
        const what = `${address.host}:${address.port} throttles this client for another ${Math.ceil(leftMs)} ms`;
        throw clientError(
          "REQUEST_TIMED_OUT",
          `the request was not sent within ${waitMsMax} ms: ${what}; check the quotas of this client`,
        );
      }
      await deadlines.sleep(pauseMs, signal);
    }
  }

  #throttle(address: BrokerAddress, lane: Lane, throttleTimeMs: number): void {
    const key = throttleKey(address, lane);
    const untilMs = this.#context.clock.monotonicMs() + throttleTimeMs;
    this.#throttledUntilMs.set(key, Math.max(untilMs, this.#throttledUntilMs.get(key) ?? 0));
    this.#context.logger.debug({ broker: key, throttleTimeMs }, "throttled by the broker");
  }

  /** For each node that the client waits for: for how long an answer is overdue. Not for nodes that throttle the client. */
  overdueMs(exceptLane?: Lane): Map<string, number> {
    const nowMs = this.#context.clock.monotonicMs();
    const overdue = new Map<string, number>();
    for (const [{ dueSinceMs }, slot] of this.#connections) {
      if (dueSinceMs === null || laneOf(slot) === exceptLane) continue;
      const ms = this.throttleLeftMs(slot.address, laneOf(slot)) > 0 ? 0 : nowMs - dueSinceMs;
      overdue.set(nodeOf(slot), Math.max(ms, overdue.get(nodeOf(slot)) ?? 0));
    }
    return overdue;
  }

  /** Closes the node's connections on all lanes. Their requests fail with an error that allows a retry. */
  closeNode(node: string, reason: string): void {
    for (const [connection, slot] of [...this.#connections]) if (nodeOf(slot) === node) connection.close(reason);
  }

  /** Closes connections to nodes that have left the cluster or changed their address. */
  retain(nodes: ReadonlyMap<string, BrokerAddress>): void {
    for (const [key, slot] of this.#slots) {
      const address = nodes.get(key.slice(0, key.lastIndexOf("/")));
      if (address !== undefined && sameAddress(address, slot.address)) continue;
      if ((slot.connection?.inFlightCount ?? 0) > 0 || slot.opening !== null) continue;
      this.#slots.delete(key);
      slot.connection?.close("the broker left the cluster or has a new address");
    }
  }

  close(): void {
    this.#closed = true;
    for (const connection of [...this.#connections.keys()]) connection.close("the client was closed");
    this.#slots.clear();
  }

  #slotOf(node: string, address: BrokerAddress, lane: Lane): Slot {
    const key = `${node}/${lane}`;
    const known = this.#slots.get(key);
    if (known !== undefined) {
      if (sameAddress(known.address, address)) return known;
      known.connection?.close("the broker has a new address");
    }
    const slot: Slot = { key, address, connection: null, opening: null, failures: 0, notBeforeMs: 0 };
    this.#slots.set(key, slot);
    return slot;
  }

  async #open(slot: Slot): Promise<BrokerConnection> {
    const { options, logger } = this.#context;
    const place = `${slot.address.host}:${slot.address.port}`;
    const timeoutMsMax = Math.max(options.connectTimeoutMs, options.connectTimeoutMsMax);
    const connectTimeoutMs = backoffMs(options.connectTimeoutMs, timeoutMsMax, slot.failures);
    try {
      const onClosed = (closed: BrokerConnection, reason: string): void => {
        logger.debug({ broker: slot.key, reason }, "connection closed");
        this.#connections.delete(closed);
        if (slot.connection !== closed) return;
        slot.connection = null;
        this.#failed(slot);
      };
      const onCreated = (created: BrokerConnection): void => {
        this.#connections.set(created, slot);
        const clusterId = this.#check?.clusterId() ?? null;
        const { nodeId = -1 } = slot.address;
        if (clusterId !== null && nodeId >= 0) created.expected = { clusterId, nodeId };
        created.onWaiting = this.#onWaiting;
        created.onThrottled = (throttleTimeMs) => this.#throttle(slot.address, laneOf(slot), throttleTimeMs);
      };
      const open = (): Promise<BrokerConnection> =>
        BrokerConnection.open(this.#context, slot.address, connectTimeoutMs, onClosed, onCreated);
      const connection = await open().catch((error: unknown) => {
        if (!isOtherFormLeft(error)) throw error;
        return open();
      });
      if (this.#closed) {
        connection.close("the client was closed");
        throw clientError("CLIENT_CLOSED", "the client is closed");
      }
      slot.connection = connection;
      if (this.#reported.delete(place)) logger.info({ broker: place }, "the broker can be reached again");
      slot.failures = 0;
      slot.notBeforeMs = 0;
      this.#watchIdle(slot, connection);
      return connection;
    } catch (error) {
      this.#failed(slot);
      if (slot.failures >= failuresToWarn && !this.#reported.has(place)) {
        this.#reported.add(place);
        logger.warn({ broker: place, error: String(error) }, "a broker cannot be reached, and the client keeps trying");
      }
      if (error instanceof KafkaError && error.code === "REBOOTSTRAP_REQUIRED") this.#check?.onMisrouted(error);
      throw error;
    }
  }

  #failed(slot: Slot): void {
    const { options, random, clock } = this.#context;
    const policy = { initialMs: options.reconnectBackoffMs, maxMs: options.reconnectBackoffMsMax };
    slot.notBeforeMs = clock.monotonicMs() + clientBackoffMs(policy, slot.failures, random);
    slot.failures++;
  }

  #watchIdle(slot: Slot, connection: BrokerConnection): void {
    const { options, deadlines, clock } = this.#context;
    const idleMs = clock.monotonicMs() - connection.lastUsedMs;
    deadlines.after(Math.max(1, options.connectionIdleMsMax - idleMs), () => {
      if (!connection.isReady) return;
      const idle = clock.monotonicMs() - connection.lastUsedMs >= options.connectionIdleMsMax;
      if (!idle || connection.inFlightCount > 0) return this.#watchIdle(slot, connection);
      slot.connection = null;
      connection.close(`idle for ${options.connectionIdleMsMax} ms`);
    });
  }
}

function nodeOf({ key }: Slot): string {
  return key.slice(0, key.lastIndexOf("/"));
}

function laneOf({ key }: Slot): Lane {
  return key.slice(key.lastIndexOf("/") + 1) as Lane;
}

function throttleKey({ host, port }: BrokerAddress, lane: Lane): string {
  return lane === "coordinator" ? `${host}:${port}/coordinator` : `${host}:${port}`;
}

function sameAddress(one: BrokerAddress, other: BrokerAddress): boolean {
  return one.host === other.host && one.port === other.port;
}
