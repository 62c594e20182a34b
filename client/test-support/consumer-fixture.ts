// What tests of consumers start with: a model cluster with the topic "orders" of two partitions, the coordinator of the
// group "g", and consumers that are closed when the test ends.
import type { Logger } from "@blumfeld/core/base";
import { ApiKey, ErrorCode, type OffsetCommitRequest } from "@blumfeld/core/protocol";
import { ClusterClient } from "../connection/cluster-client.ts";
import { Consumer } from "../consumer/consumer.ts";
import type { RebalanceListener } from "../consumer/group/rebalancer.ts";
import type { Message } from "../consumer/message.ts";
import type { ConsumerOptions } from "../consumer/options.ts";
import type { RunContext } from "../handlers/handler-run.ts";
import { ModelCluster, type ModelPartition } from "./model-cluster.ts";
import { ModelConsumerGroup } from "./model-consumer-group.ts";
import { ModelFaults, refusal } from "./model-faults.ts";
import { Outcome } from "./outcome.ts";

export type Options = Partial<ConsumerOptions>;

export const orders0 = { topic: "orders", partition: 0 };
export const orders1 = { topic: "orders", partition: 1 };

/** The three ways to rebalance. With each, orders-1 is the partition that moves when a second member joins. */
export const protocols = {
  eager: { assignors: ["range"], heartbeatIntervalMs: 100 },
  cooperative: { assignors: ["cooperative-sticky"], heartbeatIntervalMs: 100 },
  consumer: { groupProtocol: "consumer" },
} satisfies Record<string, Options>;

const coordinatorKeys: readonly ApiKey[] = [ApiKey.OffsetCommit, ApiKey.OffsetFetch, ApiKey.ConsumerGroupHeartbeat];

/** The integers from `from` up to, but without, `to`. */
export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, index) => from + index);
}

/** A handler for `run` that records its calls. It names a message `partition:offset`. */
export class Handler {
  readonly started: string[] = [];
  readonly signals = new Map<string, AbortSignal>();
  readonly #blocked: Set<string>;
  readonly #running = new Map<string, { resolve(): void; reject(error: Error): void }>();

  /** The first call for each message in `blocked` runs until the test ends it. All other calls succeed at once. */
  constructor(blocked: readonly string[]) {
    this.#blocked = new Set(blocked);
  }

  readonly eachMessage = (message: Pick<Message, "offset" | "partition">, { signal }: RunContext): Promise<void> => {
    const name = `${message.partition}:${message.offset}`;
    this.started.push(name);
    if (!this.#blocked.has(name)) return Promise.resolve();
    this.#blocked.delete(name);
    this.signals.set(name, signal);
    return new Promise((resolve, reject) => this.#running.set(name, { resolve, reject }));
  };

  /** The offsets of a partition that the handler was called for, in the order of the calls. */
  offsets(partition = 0): number[] {
    return this.started.filter((name) => name.startsWith(`${partition}:`)).map((name) => Number(name.split(":")[1]));
  }

  finish(name: string): void {
    this.#running.get(name)!.resolve();
  }

  fail(name: string, error = new Error("the handler failed")): void {
    this.#running.get(name)!.reject(error);
  }

  finishAll(): void {
    this.#blocked.clear();
    for (const { resolve } of this.#running.values()) resolve();
  }
}

export class ConsumerFixture {
  readonly cluster: ModelCluster;
  readonly group: ModelConsumerGroup;
  readonly faults: ModelFaults;
  /** The messages of the warnings that the consumers have logged. */
  readonly warnings: string[] = [];
  readonly #consumers: Consumer[] = [];
  readonly #clients: ClusterClient[] = [];
  readonly #handlers: Handler[] = [];
  readonly #logger: Logger = {
    debug: () => {},
    info: () => {},
    warn: (_, message) => void this.warnings.push(message),
    error: () => {},
    child: () => this.#logger,
  };

  constructor(nodeCount = 1) {
    this.cluster = new ModelCluster(nodeCount);
    this.cluster.createTopic("orders", 2);
    this.group = new ModelConsumerGroup(this.cluster);
    this.faults = new ModelFaults(this.cluster, (request) => {
      const isElsewhere =
        coordinatorKeys.includes(request.key) && request.address !== `node${this.group.coordinator}:9092`;
      return isElsewhere ? refusal(request, ErrorCode.NOT_COORDINATOR) : this.group.answer(request);
    });
  }

  /** A consumer with the group id "g" that starts at the beginning if nothing is committed. */
  consumer(options: Options = {}): Consumer {
    const { bootstrapServers, ports } = this.cluster;
    const defaults = { groupId: "g", autoOffsetReset: "earliest", logger: this.#logger } as const;
    const consumer = new Consumer({ bootstrapServers, ports, ...defaults, ...options });
    this.#consumers.push(consumer);
    return consumer;
  }

  /** A consumer that subscribes to "orders". */
  member(options: Options = {}, listener: RebalanceListener = {}): Consumer {
    const consumer = this.consumer(options);
    consumer.subscribe(["orders"], listener);
    return consumer;
  }

  /** A connection to the cluster, for tests of a part of the consumer. */
  client(options: Options = {}): ClusterClient {
    const { bootstrapServers, ports } = this.cluster;
    const client = new ClusterClient(
      { bootstrapServers, ports, logger: this.#logger, ...options },
      { allowAutoTopicCreation: false, topicIdleMsMax: Number.MAX_SAFE_INTEGER },
    );
    this.#clients.push(client);
    return client;
  }

  handler(...blocked: string[]): Handler {
    const handler = new Handler(blocked);
    this.#handlers.push(handler);
    return handler;
  }

  partition(partition: number, topic = "orders"): ModelPartition {
    return this.cluster.topics.get(topic)!.partitions[partition]!;
  }

  /** Appends one batch: a number of records without keys, or a record for each key. Offset N has the time 1000 + N. */
  fill(partition: number, records: number | readonly (string | Buffer | null)[], topic = "orders"): void {
    const keys = typeof records === "number" ? new Array<null>(records).fill(null) : records;
    const log = this.partition(partition, topic);
    this.cluster.append(log, (builder) => {
      for (const [index, key] of keys.entries()) {
        const offset = log.endOffset + index;
        builder.append(1000 + offset, key, `v${offset}`);
      }
      return builder.build();
    });
  }

  committed(partition = 0, topic = "orders"): number | undefined {
    return this.group.offsets.get(`${topic}-${partition}`)?.offset;
  }

  setCommitted(partition: number, offset: number): void {
    this.group.offsets.set(`orders-${partition}`, { offset, leaderEpoch: -1 });
  }

  /** The offsets of a partition of "orders" in all OffsetCommit requests so far, refused ones included. */
  commitsSent(partition = 0): number[] {
    return this.bodies<OffsetCommitRequest>(ApiKey.OffsetCommit)
      .flatMap(({ topics }) => topics.filter(({ name }) => name === "orders"))
      .flatMap(({ partitions }) => partitions.filter(({ partitionIndex }) => partitionIndex === partition))
      .map(({ committedOffset }) => Number(committedOffset));
  }

  bodies<Body>(key: ApiKey): Body[] {
    return this.cluster.requestsOf(key).map(({ body }) => body as Body);
  }

  until<Result>(promise: Promise<Result>): Promise<Result> {
    return this.cluster.time.until(promise, 100_000);
  }

  advance(ms: number): Promise<void> {
    return this.cluster.time.advance(ms);
  }

  /** Polls once, and returns the offsets of the messages. */
  async poll(consumer: Consumer, timeoutMs = 1000): Promise<number[]> {
    return (await this.until(consumer.poll(timeoutMs))).map(({ offset }) => offset);
  }

  /** Reads in a loop in the background, until the consumer is closed. */
  read(consumer: Consumer): { readonly messages: Message[]; readonly outcome: Outcome<void> } {
    const messages: Message[] = [];
    const loop = async (): Promise<void> => {
      for await (const message of consumer) messages.push(message);
    };
    return { messages, outcome: new Outcome(loop()) };
  }

  /** Closes the consumers, and throws if a connection stays open. */
  async close(): Promise<void> {
    this.faults.clear();
    for (const handler of this.#handlers) handler.finishAll();
    await this.until(Promise.all(this.#consumers.map((consumer) => consumer.close())));
    for (const client of this.#clients) client.close();
    if (this.cluster.network.openCount > 0) throw new Error("a connection is open after close");
  }
}
