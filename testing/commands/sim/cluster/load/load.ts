// The work that clients do on a simulated cluster. A load starts its clients, says which of their work is not finished, and at the end compares what its
// clients were told with what the cluster holds.
import type { Admin, ClientOptions, Consumer } from "@blumfeld/client";
import type { SimLinks } from "@blumfeld/host/simulated";
import type { SimProcess, SimWorld } from "../../world.ts";
import { brokerPort, ClusterProcess } from "../cluster-node.ts";

export interface Load {
  readonly topics: readonly { readonly name: string; readonly partitions: number }[];
  /** Whether its committed offsets may fall, for example because its programs seek backwards. */
  readonly rewindsOffsets?: boolean;
  /** Prepares the cluster for this load. Called after the topics have been created and before `start`. */
  prepare?(admin: Admin): Promise<unknown>;
  start(): void;
  /** Tells the clients to begin no new work. */
  finish(): void;
  /** Describes work that is not done yet; null when all is done. */
  open(): string | null;
  /**
   * Throws InvariantBroken if the cluster's records contradict the responses that clients got, for example if an acknowledged record is missing. `readAll`
   * reads a topic's committed records, partition by partition, in order.
   */
  judge(readAll: (topic: string) => Promise<readonly FoundRecord[]>): void | Promise<void>;
  /** The number of records that were acknowledged to a client. */
  readonly confirmedCount: number;
}

export interface FoundRecord {
  readonly partition: number;
  readonly offset: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

export function decodeValue({ value }: FoundRecord): string {
  return value?.toString() ?? "";
}

export class ClientProcess extends ClusterProcess {
  /**
   * Whether the simulator may kill this client's process. If not, it only pauses the process. This is for clients whose records must all be confirmed in the
   * end: a killed client would not learn whether its last records were stored.
   */
  isKillable = true;
  onKilled: () => void = () => {};
}

/** Options that every simulated client has. */
export type SimClientOptions = Pick<ClientOptions, "bootstrapServers" | "ports" | "requestTimeoutMs">;

/** Runs each client in a process of its own. A client that failed or was killed is started again some time later. */
export class SimClients {
  readonly world: SimWorld;
  readonly processes = new Map<string, ClientProcess>();
  private readonly links: SimLinks<SimProcess>;
  private readonly bootstrapServers: readonly string[];

  constructor(world: SimWorld, links: SimLinks<SimProcess>, nodeCount: number) {
    this.world = world;
    this.links = links;
    this.bootstrapServers = Array.from({ length: nodeCount }, (_, index) => `node${index + 1}:${brokerPort}`);
  }

  /** The options for a client that runs in this simulated process. */
  optionsIn(process: ClusterProcess): SimClientOptions {
    const { world } = this;
    return {
      bootstrapServers: this.bootstrapServers,
      requestTimeoutMs: 3_000,
      ports: {
        network: this.links.networkOf(process),
        clock: world.clockOf(process),
        timers: world.timersOf(process),
        random: world.random,
      },
    };
  }

  /** Runs `main` until it returns. When `main` throws or its process is killed, it starts again in a new process. */
  run(name: string, main: (options: SimClientOptions, process: ClientProcess) => Promise<void>): void {
    const { world } = this;
    const process = new ClientProcess(name);
    this.processes.set(name, process);
    main(this.optionsIn(process), process).then(
      () => this.processes.delete(name),
      (error: unknown) => {
        if (!process.isAlive) return;
        world.trace.add(`${name} ends by an error`);
        world.trace.note(`${name}: ${String(error)}`);
        this.end(process);
        world.at(world.between(50, 500), null, () => this.run(name, main));
      },
    );
    process.onKilled = () => world.at(world.between(50, 3_000), null, () => this.run(name, main));
  }

  kill(process: ClientProcess): void {
    this.world.trace.add(`${process.name} killed`);
    this.end(process);
    process.onKilled();
  }

  private end(process: ClientProcess): void {
    process.isAlive = false;
    this.processes.delete(process.name);
    this.links.onKilled(process);
  }

  /** Waits in simulated time. Never resolves if `process` ends first. */
  sleep(process: ClusterProcess, ms: number): Promise<void> {
    return new Promise((resolve) => void this.world.at(ms, process, resolve));
  }
}

/** Reads all committed records of the topic. */
export async function readTopic(consumer: Consumer, topic: string): Promise<FoundRecord[]> {
  const found: FoundRecord[] = [];
  await consumer.assignTopics([topic]);
  for await (const batch of consumer.batches({ until: "end" }))
    for (const { key, offset, partition, value } of batch) found.push({ partition, offset, key, value });
  return found.sort((one, other) => one.partition - other.partition || one.offset - other.offset);
}
