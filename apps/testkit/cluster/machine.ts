// The simulated machine of one node: a disk in memory that can be slow or full, the cluster's clock, and a network. Clients outside the test cluster connect
// through real sockets, clients and nodes inside it through links in memory. A killed node keeps only what it had written to its disk.
import type { Broker } from "@blumfeld/broker";
import type {
  Connection,
  ConnectionHandler,
  ConnectOptions,
  ListenOptions,
  Network,
  NetworkListener,
  Uuid,
} from "@blumfeld/core/base";
import { systemRandom } from "@blumfeld/host/process";
import {
  FaultyDisk,
  type LinkedProcess,
  SimConnection,
  type SimLinks,
  type VirtualTime,
} from "@blumfeld/host/simulated";
import { TcpNetwork } from "@blumfeld/host/transport";
import type { NodePorts } from "blumfeld";
import type { Faults } from "../faults/faults.ts";
import { FaultyConnection } from "../faults/faulty-connection.ts";
import type { TopicNames } from "../faults/request-view.ts";

const clusterHost = "127.0.0.1";

/** One run of a simulated node or client, from its start to its end. */
export class TestProcess implements LinkedProcess {
  readonly name: string;
  readonly nodeId: number | null;
  readonly address = clusterHost;
  isAlive = true;
  constructor(name: string, nodeId: number | null = null) {
    this.name = name;
    this.nodeId = nodeId;
  }
}

export interface TestWorld {
  readonly time: VirtualTime<TestProcess>;
  readonly links: SimLinks<TestProcess>;
  readonly faults: Faults;
}

export class Machine implements TopicNames {
  readonly nodeId: number;
  readonly disk: FaultyDisk;
  /** How long each write and sync of a topic's log takes, in ms of the cluster's time. 0: the disk is not slow. */
  writeMs = 0;
  broker: Broker | null = null;
  readonly #world: TestWorld;
  #process: TestProcess;
  #tcp = new TcpNetwork();
  readonly #listeners = new Set<NetworkListener>();

  constructor(nodeId: number, world: TestWorld) {
    this.nodeId = nodeId;
    this.#world = world;
    this.#process = this.#newProcess();
    const { time } = world;
    this.disk = new FaultyDisk({
      wallMs: () => time.wallMs(),
      later: (operation, path) =>
        new Promise((resolve) => {
          const isWriting = operation === "sync" || (operation === "write" && !path.endsWith(".tmp"));
          const isSlow = this.writeMs > 0 && isWriting && !path.includes(metadataFolder);
          if (isSlow) time.at(this.writeMs, this.#process, resolve);
          else resolve();
        }),
    });
    // Keeps the broker's writes on the thread pool, where they can take the cluster's time.
    Object.assign(this.disk, { isCongested: () => this.writeMs > 0 });
  }

  #newProcess(): TestProcess {
    return new TestProcess(`node-${this.nodeId}`, this.nodeId);
  }

  // --- clock, disk and network of the current process ----------------------------------------------

  /** The clock, disk and network of the machine's current process. Each start of the node creates a new process, so these are read again at each start. */
  get ports(): NodePorts {
    const machine = this;
    const disk = this.disk;
    const world = this.#world;
    return {
      disk,
      clock: world.time,
      random: systemRandom,
      get timers() {
        return world.time.timersOf(machine.#process);
      },
      get network(): Network {
        const process = machine.#process;
        const tcp = machine.#tcp;
        return {
          listen: (options, accept) => machine.#listen(process, options, accept),
          connect: (options, handlerOf) => connectFrom(process, world.links, tcp, options, handlerOf),
        };
      },
    };
  }

  /** Listens on one port both for real sockets and for links in memory. */
  async #listen(
    process: TestProcess,
    options: ListenOptions,
    accept: (connection: Connection) => ConnectionHandler,
  ): Promise<NetworkListener> {
    const watched = (connection: Connection): ConnectionHandler => this.#accept(connection, accept);
    const outside = await this.#tcp.listen(options, watched);
    this.#listeners.add(outside);
    const { host, port } = outside;
    const inside =
      options.tls === undefined
        ? await this.#world.links.networkOf(process).listen({ ...options, host, port }, watched)
        : null;
    return {
      host,
      port,
      close: async () => {
        this.#listeners.delete(outside);
        await inside?.close();
        await outside.close();
      },
    };
  }

  /** Wraps connections of clients, so that faults apply to them. Connections between nodes are not wrapped. */
  #accept(connection: Connection, accept: (connection: Connection) => ConnectionHandler): ConnectionHandler {
    if (connection instanceof SimConnection && (connection.peerOwner as TestProcess).nodeId !== null)
      return accept(connection);
    const { faults, time } = this.#world;
    const faulty = new FaultyConnection(connection, {
      timers: time.timersOf(this.#process),
      strike: (frame) => faults.strike(frame, this.nodeId, this),
    });
    return faulty.begin(accept(faulty));
  }

  // --- killing the node ----------------------------------------------------------------------------

  /** Kills the node as SIGKILL does: nothing in progress is finished and no other node is told. The next start finds what was written to the disk. */
  async kill(): Promise<void> {
    this.#process.isAlive = false;
    this.#world.links.onKilled(this.#process);
    this.#tcp.destroyAll();
    const closing = [...this.#listeners].map((listener) => listener.close());
    this.#listeners.clear();
    this.disk.crash();
    this.broker = null;
    this.#process = this.#newProcess();
    this.#tcp = new TcpNetwork();
    await Promise.all(closing);
  }

  // --- the names of topics, for faults that apply only to some topics ------------------------------

  nameOf(topicId: Uuid): string | null {
    return this.broker?.parts.metadata.image.topics.byId.get(topicId)?.name ?? null;
  }

  ofFetchSession(sessionId: number): readonly string[] {
    return this.broker?.parts.fetchSessions.topicsOf(sessionId) ?? [];
  }
}

const metadataFolder = "__cluster_metadata";

/** Connects to the test cluster through memory, where the cluster's clock controls the timing. Connections elsewhere, and those with TLS, use real sockets. */
export function connectFrom(
  process: TestProcess,
  links: SimLinks<TestProcess>,
  tcp: Network,
  options: ConnectOptions,
  handlerOf: (connection: Connection) => ConnectionHandler,
): Promise<Connection> {
  const host = options.host === "localhost" ? clusterHost : options.host;
  const isInside = options.tls === undefined && links.hasListener(host, options.port);
  return isInside ? links.networkOf(process).connect({ ...options, host }, handlerOf) : tcp.connect(options, handlerOf);
}
