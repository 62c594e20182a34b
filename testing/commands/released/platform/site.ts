// A broker and the platform's services on one directory, each a process of its own. Any build can start them, one after
// another, on the same ports. They run in that directory and get relative paths, so the directory can be moved.
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { freePort, type Service, startService } from "../../compat/runner/process.ts";
import { type Ending, errorsIn, ReleasedNodes, stopProcess } from "../nodes.ts";

const waitMsMax = 120_000;
const pollMs = 50;
/** How long a group waits for a member that was killed. */
const sessionMs = 6000;

const serviceSettings = {
  registry: {},
  connect: {
    "offset.flush.interval.ms": 200,
    "offset.storage.partitions": 2,
    "status.storage.partitions": 2,
    "session.timeout.ms": sessionMs,
    "heartbeat.interval.ms": 500,
    "scheduled.rebalance.max.delay.ms": 0,
  },
  mqtt: { "blumfeld.gateway.name": "released", "blumfeld.topic.partitions": 1 },
  sql: { "state.dir": "jobs" },
};
export type ServiceName = keyof typeof serviceSettings;

/** One kind of stored data. */
export interface Stored {
  readonly name: string;
  /** Stores data with the site's build. Returns lines that describe it. */
  fill(site: Site): Promise<string[]>;
  /** Opens the data with the site's build, and continues to work with it. Returns what is wrong. */
  resume(site: Site, before: readonly string[]): Promise<string[]>;
  /** Destroys some of the data while only the broker runs. Returns patterns, which `resume` must then match. */
  damage(site: Site): Promise<RegExp[]>;
}

export interface StoredRecord {
  readonly partition: number;
  readonly key: string | null;
  readonly value: string | null;
}

export class Site {
  readonly root: string;
  readonly nodes: ReleasedNodes;
  /** The folder of the build that runs. */
  build = "";
  /** Whether the directory comes from an archive, so that the addresses stored in it are not those of this site. */
  isMoved = false;
  readonly #ports: ReadonlyMap<string, number>;
  readonly #running = new Map<string, { readonly service: Service; readonly logFile: string }>();
  #clients: { readonly admin: Admin; readonly producer: Producer } | null = null;

  private constructor(root: string, nodes: ReleasedNodes, ports: ReadonlyMap<string, number>) {
    this.root = root;
    this.nodes = nodes;
    this.#ports = ports;
  }

  static async prepare(root: string): Promise<Site> {
    const nodes = await ReleasedNodes.prepare(root, 1, {
      "remote.log.storage.system.enable": false,
      // Streams restores a store from its changelog if the folder is older than this, as the sample's will be.
      "log.cleaner.delete.retention.ms": 100 * 365 * 86_400_000,
      "group.streams.initial.rebalance.delay.ms": 0,
      "group.streams.min.heartbeat.interval.ms": 200,
      "group.streams.heartbeat.interval.ms": 200,
      "group.streams.min.session.timeout.ms": sessionMs,
      "group.streams.session.timeout.ms": sessionMs,
    });
    const ports = new Map<string, number>();
    for (const name of [...Object.keys(serviceSettings), "streams"]) ports.set(name, await freePort());
    return new Site(root, nodes, ports);
  }

  get admin(): Admin {
    return this.#clients!.admin;
  }

  get producer(): Producer {
    return this.#clients!.producer;
  }

  portOf(name: ServiceName | "streams"): number {
    return this.#ports.get(name)!;
  }

  urlOf(name: ServiceName | "streams"): string {
    return `http://127.0.0.1:${this.portOf(name)}`;
  }

  async startBroker(build: string): Promise<void> {
    this.build = build;
    this.nodes.beginLogs();
    await this.nodes.start(build);
    const { bootstrapServers } = this.nodes;
    this.#clients = { admin: new Admin({ bootstrapServers }), producer: new Producer({ bootstrapServers }) };
  }

  /** Starts a service unless it runs, and waits until it is healthy. */
  startService(name: ServiceName): Promise<void> {
    const settings = Object.entries(serviceSettings[name]).flatMap(([key, value]) => ["--set", `${key}=${value}`]);
    const place = ["-b", this.nodes.bootstrapServers, "--port", `${this.portOf(name)}`];
    return this.startProgram(name, [join(this.build, "bin", "blum"), name, "start", ...place, ...settings]);
  }

  /** Starts Node with these arguments, unless the program runs, and waits until its `/health` responds with 200. */
  async startProgram(name: ServiceName | "streams", args: readonly string[]): Promise<void> {
    const logFile = join(this.root, `${name}.log`);
    if (!this.#running.has(name)) {
      rmSync(logFile, { force: true });
      this.#running.set(name, { service: startService(process.execPath, args, { cwd: this.root, logFile }), logFile });
    }
    await this.until(`${name} is healthy`, () =>
      fetch(`${this.urlOf(name)}/health`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
  }

  /** Stops all processes. Returns what they have logged at level error while they ran. */
  async stop(how: Ending): Promise<string[]> {
    const running = [...this.#running];
    const clients = Object.values(this.#clients ?? {});
    this.#running.clear();
    this.#clients = null;
    const errors = [...running.flatMap(([name, { logFile }]) => errorsIn(logFile, name)), ...this.nodes.errors()];
    const stopping = Promise.all(running.map(([name, { service }]) => stopProcess(service, how, name)));
    await Promise.all(clients.map((client) => client.close()));
    const unclean = (await stopping).filter((text) => text !== null);
    await this.nodes.stop(how);
    return [...errors, ...unclean];
  }

  /** Polls until `look` returns a value that is not false or undefined. Throws if a process of the site has ended. */
  async until<Value>(what: string, look: () => Promise<Value | false | undefined>): Promise<Value> {
    const untilMs = performance.now() + waitMsMax;
    for (;;) {
      const value = await look();
      if (value !== false && value !== undefined) return value;
      for (const [name, { logFile, service }] of this.#running)
        if (service.exitCode() !== undefined)
          throw new Error(`${name} has ended:\n${readFileSync(logFile, "utf8").slice(-2000)}`);
      if (performance.now() > untilMs) throw new Error(`waited ${waitMsMax} ms in vain until ${what}`);
      await new Promise((wake) => setTimeout(wake, pollMs));
    }
  }

  /**
   * Sends a request, and repeats it while the service says that it is not ready, as during an election or a rebalance.
   */
  ask(name: ServiceName | "streams", method: string, path: string, body?: unknown) {
    const sent =
      body === undefined ? {} : { headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    return this.until(`${name} responds to ${method} ${path}`, async () => {
      const response = await fetch(`${this.urlOf(name)}${path}`, { method, ...sent });
      const { status } = response;
      const text = await response.text();
      return status < 500 && !(name === "connect" && status === 409) && { status, text };
    });
  }

  /** Like `ask`, but returns the parsed response, and throws if the request is refused. */
  async call<Body>(name: ServiceName | "streams", method: string, path: string, body?: unknown): Promise<Body> {
    const { status, text } = await this.ask(name, method, path, body);
    if (status >= 300) throw new Error(`${name}: ${method} ${path}: ${status} ${text}`);
    return JSON.parse(text || "null") as Body;
  }

  async createTopics(names: readonly string[], partitions = 1): Promise<void> {
    await this.admin.createTopics(names.map((name) => ({ name, partitions })));
  }

  /** The committed records that a topic has now. */
  async recordsOf(topic: string): Promise<StoredRecord[]> {
    const consumer = new Consumer({ bootstrapServers: this.nodes.bootstrapServers, isolationLevel: "read_committed" });
    try {
      await consumer.assignTopics([topic], "beginning");
      const records: StoredRecord[] = [];
      for await (const message of consumer.messages({ until: "end" }))
        records.push({ partition: message.partition, key: message.keyText(), value: message.valueText() });
      return records;
    } finally {
      await consumer.close();
    }
  }

  /** Writes a tombstone for each record of a topic whose key matches. */
  async erase(topic: string, pattern: RegExp): Promise<void> {
    const meant = (await this.recordsOf(topic)).filter(({ key }) => pattern.test(key ?? ""));
    if (meant.length === 0) throw new Error(`no key of ${topic} matches ${pattern}`);
    await Promise.all(meant.map(({ key, partition }) => this.producer.send({ topic, partition, key, value: null })));
  }
}
