// A broker and a Connect worker in the test's process. The scenarios drive them as a user does: by the REST API.
import { Admin, Consumer, type Message, Producer } from "@blumfeld/client";
import { type Config, defineTransform, startConnect } from "@blumfeld/connect";
import { ConnectClient, pathOf } from "@blumfeld/connect/client";
import { connectors } from "@blumfeld/connectors";
import { startBroker } from "blumfeld";
import { afterAll, vi } from "vitest";
import { batchSize } from "./rows.ts";

/** Repeats `check` until it throws no more. The limit only ends a test that would hang. */
export function eventually<Result>(check: () => Promise<Result> | Result): Promise<Result> {
  return vi.waitFor(check, { timeout: 180_000, interval: 100 });
}

/** A transform that fails its task in the middle of the fourth batch. */
const tripwire = defineTransform({
  kind: "transformation",
  name: "Tripwire",
  version: "1",
  settings: {},
  create() {
    let recordCount = 0;
    return (record) => {
      recordCount++;
      if (recordCount > 3.5 * batchSize) throw new Error("the tripwire has ended the task");
      return record;
    };
  },
});
export const withTripwire: Config = { transforms: "tripwire", "transforms.tripwire.type": "Tripwire" };

const workerProperties = {
  "key.converter": "StringConverter",
  "value.converter": "JsonConverter",
  "value.converter.schemas.enable": false,
  // Offsets are stored all the time, so one that runs ahead of its records does harm.
  "offset.flush.interval.ms": 100,
  // On a busy machine, the defaults could turn a clean stop into a crash, after which records may come twice.
  "offset.flush.timeout.ms": 120_000,
  "task.shutdown.graceful.timeout.ms": 120_000,
  "session.timeout.ms": 120_000,
  "rebalance.timeout.ms": 240_000,
  "blumfeld.task.restart.delay.ms": 100,
  "blumfeld.task.restart.delay.max.ms": 400,
  "blumfeld.task.restarts.max": 1000,
};

export class ConnectCluster {
  readonly bootstrap: string;
  readonly admin: Admin;
  readonly producer: Producer;
  readonly #rest: ConnectClient;
  #nameCount = 0;

  private constructor(bootstrap: string, workerUrl: string) {
    this.bootstrap = bootstrap;
    this.admin = new Admin({ bootstrapServers: bootstrap });
    this.producer = new Producer({ bootstrapServers: bootstrap });
    this.#rest = new ConnectClient({ url: workerUrl });
  }

  /** Starts a cluster that ends after the tests of the calling file. */
  static async start(): Promise<ConnectCluster> {
    const properties = { "group.initial.rebalance.delay.ms": 0 };
    const broker = await startBroker({ storage: "memory", port: 0, properties });
    const worker = await startConnect({
      bootstrapServers: broker.bootstrap,
      port: 0,
      plugins: [...connectors, tripwire],
      properties: workerProperties,
    });
    const cluster = new ConnectCluster(broker.bootstrap, worker.url);
    afterAll(async () => {
      await cluster.producer.close();
      await cluster.admin.close();
      await worker.close();
      await broker.close();
    });
    return cluster;
  }

  /** A new name that is valid for a connector, a topic, a table, an index and a queue. */
  nextName(): string {
    this.#nameCount++;
    return `case${String(this.#nameCount).padStart(3, "0")}`;
  }

  /** Creates a connector or replaces its configuration. */
  async configure(name: string, config: Config): Promise<void> {
    await this.#call("PUT", `${pathOf(name)}/config`, config);
  }

  /** Resolves when the connector's task has ended and has stored its last offsets. */
  async stop(name: string): Promise<void> {
    await this.#call("PUT", `${pathOf(name)}/stop`);
    await eventually(async () => {
      const { connector, tasks } = await this.#rest.status(name);
      if (connector.state !== "STOPPED" || tasks.length > 0) throw new Error(`${name} has not stopped`);
    });
  }

  /** Tries a configuration, and returns the records that the worker shows. */
  async dryRun(name: string, config: Config): Promise<readonly unknown[]> {
    const path = `/connector-plugins/${config["connector.class"]}/config/dry-run`;
    return (await this.#rest.call("PUT", path, { ...config, name })) as unknown[];
  }

  /** The texts of the connector's notices. */
  async notices(name: string): Promise<string[]> {
    return ((await this.#rest.status(name)).notices ?? []).map(({ text }) => text);
  }

  async resume(name: string): Promise<void> {
    await this.#call("PUT", `${pathOf(name)}/resume`);
  }

  async remove(name: string): Promise<void> {
    await this.#call("DELETE", pathOf(name));
  }

  /** Waits until the connector's task has failed, and returns the error. */
  failure(name: string): Promise<string> {
    return eventually(async () => {
      const [task] = (await this.#rest.status(name)).tasks;
      if (task?.state !== "FAILED") throw new Error(`the task of ${name} has not failed: ${JSON.stringify(task)}`);
      return task.trace ?? "";
    });
  }

  /** Like `eventually`. If `check` never passes, the error also has the connector's status, which mostly says why. */
  async until(name: string, check: () => Promise<void> | void): Promise<void> {
    try {
      await eventually(check);
    } catch (error) {
      (error as Error).message += `\nThe connector's status: ${JSON.stringify(await this.#rest.status(name))}`;
      throw error;
    }
  }

  /** The offset that a sink has committed for its only partition. */
  async committedOffset(name: string): Promise<number> {
    const [committed] = await this.admin.listGroupOffsets(`connect-${name}`);
    return Number(committed?.offset ?? 0);
  }

  /** The worker refuses changes during a rebalance, which the scenarios beside this one cause. */
  async #call(method: string, path: string, body?: Config): Promise<void> {
    const error = await eventually(() =>
      this.#rest.call(method, path, body).then(
        () => null,
        (refusal: Error & { readonly status?: number }) => (refusal.status === 409 ? Promise.reject(refusal) : refusal),
      ),
    );
    if (error !== null) throw error;
  }
}

/** Reads the only partition of a topic. */
export class TopicReader implements AsyncDisposable {
  readonly #cluster: ConnectCluster;
  readonly #topic: string;
  readonly #messages: Message[] = [];
  #consumer: Consumer | null = null;

  constructor(cluster: ConnectCluster, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  /** All committed messages that the topic has now. */
  async messages(): Promise<readonly Message[]> {
    const [end] = await this.#cluster.admin.listOffsets([{ topic: this.#topic, partition: 0, spec: "latest" }]);
    // The markers of transactions take offsets too.
    while ((this.#consumer?.positions()[0]?.offset ?? 0) < Number(end?.offset)) {
      this.#consumer ??= await this.#startConsumer();
      this.#messages.push(...(await this.#consumer.poll(100)));
    }
    return this.#messages;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#consumer?.close();
  }

  async #startConsumer(): Promise<Consumer> {
    const consumer = new Consumer({ bootstrapServers: this.#cluster.bootstrap, isolationLevel: "read_committed" });
    await consumer.assignTopics([this.#topic], "beginning");
    return consumer;
  }
}
