// A broker and the platform's services on one directory, each a process of its own. Any build can start them, one after
// another, on the same ports. They run in that directory and get relative paths, so the directory can be moved.
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { freePort, run, type Service, startService } from "../../compat/runner/process.ts";
import { blum, type Ending, errorsIn, type Properties, ReleasedNodes, stopProcess } from "../nodes.ts";
import { SiteBucket } from "./site-bucket.ts";

const waitMsMax = 120_000;
const pollMs = 50;
/** How long a group waits for a member that was killed. */
export const sessionMs = 6000;

const serviceNames = ["registry", "connect", "mqtt", "sql", "ksql", "catalog", "balancer"] as const;
export type ServiceName = (typeof serviceNames)[number];
const serverNames = [...serviceNames, "streams", "webhook"] as const;
type ServerName = (typeof serverNames)[number];

/** A super user. Services with logins use it for the cluster, and requests come from it unless they name another. */
const administrator = "keeper";
const mechanism = "SCRAM-SHA-256";
const passwordOf = (user: string): string => `password of ${user}`;
export const authorizationOf = (user: string): string => `Basic ${btoa(`${user}:${passwordOf(user)}`)}`;

/** What runs on a site, and what is stored there. */
export interface SitePlan {
  readonly kinds: readonly Stored[];
  /** How many brokers the node runs, by `--cores`. */
  readonly coreCount: number;
  /** The users besides the administrator. If there are any, the services ask for logins. */
  readonly users: readonly string[];
  brokerSettings(bucket: SiteBucket): Properties;
  serviceSettings(site: Site): Partial<Record<ServiceName, Properties>>;
}

/** One kind of stored data. */
export interface Stored {
  readonly name: string;
  /** Stores data with the site's build. Returns lines that describe it. */
  fill(site: Site): Promise<string[]>;
  /** Changes the site's files before any service of the next build starts. */
  prepare?(site: Site, before: readonly string[]): void;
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
  readonly plan: SitePlan;
  readonly nodes: ReleasedNodes;
  readonly bucket: SiteBucket;
  /** The folder of the build that runs. */
  build = "";
  /** Whether the directory comes from an archive, so that the addresses stored in it are not those of this site. */
  isMoved = false;
  /** How the release's processes have ended. */
  ending: Ending = "cleanly";
  readonly #ports: ReadonlyMap<string, number>;
  readonly #running = new Map<string, { readonly service: Service; readonly logFile: string }>();
  readonly #otherClusters = new Map<string, ReleasedNodes>();
  readonly #owned: AsyncDisposable[] = [];
  #clients: { readonly admin: Admin; readonly producer: Producer } | null = null;

  private constructor(plan: SitePlan, nodes: ReleasedNodes, bucket: SiteBucket, ports: ReadonlyMap<string, number>) {
    this.root = nodes.root;
    this.plan = plan;
    this.nodes = nodes;
    this.bucket = bucket;
    this.#ports = ports;
  }

  static async prepare(root: string, plan: SitePlan): Promise<Site> {
    const bucket = await SiteBucket.start(root);
    const nodes = await ReleasedNodes.prepare(root, 1, plan.brokerSettings(bucket), plan.coreCount);
    const ports = new Map<string, number>();
    for (const name of serverNames) ports.set(name, await freePort());
    return new Site(plan, nodes, bucket, ports);
  }

  /** Keeps something that outlasts the upgrade, such as a database, until the site is disposed of. */
  own(resource: AsyncDisposable): void {
    this.#owned.unshift(resource);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const resource of [...this.#owned, this.bucket]) await resource[Symbol.asyncDispose]();
  }

  get #hasLogins(): boolean {
    return this.plan.users.length > 0;
  }

  #loginOf(user: string): Record<string, string> {
    return this.#hasLogins ? { authorization: authorizationOf(user) } : {};
  }

  get admin(): Admin {
    return this.#clients!.admin;
  }

  get producer(): Producer {
    return this.#clients!.producer;
  }

  portOf(name: ServerName): number {
    return this.#ports.get(name)!;
  }

  urlOf(name: ServerName): string {
    return `http://127.0.0.1:${this.portOf(name)}`;
  }

  async startBroker(build: string): Promise<void> {
    this.build = build;
    this.bucket.load();
    this.nodes.beginLogs();
    await this.nodes.start(build);
    const { bootstrapServers } = this.nodes;
    this.#clients = { admin: new Admin({ bootstrapServers }), producer: new Producer({ bootstrapServers }) };
  }

  async addUsers(): Promise<void> {
    if (!this.#hasLogins) return;
    const names = [administrator, ...this.plan.users];
    await this.admin.setUserPasswords(names.map((name) => ({ name, password: passwordOf(name), mechanism })));
    await this.until("the broker knows the users", async () => {
      const users = await this.admin.describeUsers();
      return users.length === names.length;
    });
  }

  /** Runs a `blum` command of the site's build on its cluster, and returns what it prints. */
  blum(...args: string[]): Promise<string> {
    return this.blumWith({}, ...args);
  }

  /** Like `blum`, with further environment variables. */
  blumWith(variables: NodeJS.ProcessEnv, ...args: string[]): Promise<string> {
    return blum(this.build, args, { BLUM_BOOTSTRAP: this.nodes.bootstrapServers, ...variables });
  }

  /** Like `blum`, with `--json`. A command that shows a notice has the exit code 1, so only its output counts. */
  async blumJson<Result>(...args: string[]): Promise<Result> {
    const env = { BLUM_BOOTSTRAP: this.nodes.bootstrapServers };
    const { output } = await run(process.execPath, [join(this.build, "bin", "blum"), ...args, "--json"], { env });
    try {
      return JSON.parse(output) as Result;
    } catch (cause) {
      throw new Error(`blum ${args.join(" ")} has printed invalid JSON:\n${output.slice(-2000)}`, { cause });
    }
  }

  /** Starts a further cluster in the folder `name`, unless it runs. It stops with the site. Returns its address. */
  async startCluster(name: string): Promise<string> {
    if (!this.#otherClusters.has(name)) {
      const root = join(this.root, name);
      const isNew = !existsSync(root);
      const nodes = await ReleasedNodes.prepare(root, 1, this.plan.brokerSettings(this.bucket));
      this.#otherClusters.set(name, nodes);
      if (isNew) await nodes.format(this.build, Buffer.alloc(16, name).toString("base64url"));
      nodes.beginLogs();
      await nodes.start(this.build);
    }
    return this.#otherClusters.get(name)!.bootstrapServers;
  }

  /** Starts a `blum` command that runs until the site stops. */
  startCommand(name: string, ...args: string[]): void {
    this.#launch(name, [join(this.build, "bin", "blum"), name, ...args]);
  }

  #launch(name: string, args: readonly string[]): void {
    if (this.#running.has(name)) return;
    const logFile = join(this.root, `${name}.log`);
    rmSync(logFile, { force: true });
    const service = startService(process.execPath, args, { cwd: this.root, env: this.bucket.environment, logFile });
    this.#running.set(name, { service, logFile });
  }

  /** Starts a service unless it runs, and waits until it is healthy. */
  startService(name: ServiceName): Promise<void> {
    const login = {
      "authentication.method": "BASIC",
      "security.protocol": "SASL_PLAINTEXT",
      "sasl.mechanism": mechanism,
      "sasl.jaas.config": `org.apache.kafka.common.security.scram.ScramLoginModule required username="${administrator}" password="${passwordOf(administrator)}";`,
    };
    // The SQL gateway is the only one of the services with logins whose client's settings have a prefix.
    const named = (key: string): string => (name === "sql" && key !== "authentication.method" ? `client.${key}` : key);
    const settings = [
      ...Object.entries(this.plan.serviceSettings(this)[name] ?? {}),
      ...(this.#hasLogins ? Object.entries(login).map(([key, value]) => [named(key), value]) : []),
    ].flatMap(([key, value]) => ["--set", `${key}=${value}`]);
    const brokers = this.#hasLogins ? this.nodes.loginServers : this.nodes.bootstrapServers;
    const place = ["-b", brokers, "--port", `${this.portOf(name)}`];
    return this.startProgram(name, [join(this.build, "bin", "blum"), name, "start", ...place, ...settings]);
  }

  /** Starts Node with these arguments, unless the program runs, and waits until its `/health` responds with 200. */
  async startProgram(name: ServerName, args: readonly string[]): Promise<void> {
    this.#launch(name, args);
    await this.until(`${name} is healthy`, () =>
      fetch(`${this.urlOf(name)}/health`, { headers: this.#loginOf(administrator) }).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
  }

  /** Stops all processes. Returns what they have logged at level error while they ran. */
  async stop(how: Ending): Promise<string[]> {
    const running = [...this.#running];
    const clients = Object.values(this.#clients ?? {});
    const clusters = [this.nodes, ...this.#otherClusters.values()];
    this.#otherClusters.clear();
    this.#running.clear();
    this.#clients = null;
    const errors = [
      ...running.flatMap(([name, { logFile }]) => errorsIn(logFile, name)),
      ...clusters.flatMap((nodes) => nodes.errors()),
    ];
    const stopAll = (some: typeof running) =>
      Promise.all(some.map(([name, { service }]) => stopProcess(service, how, name)));
    // A sink only stops cleanly if the catalog still responds to its last commit.
    const last = running.filter(([name]) => how === "cleanly" && name === "catalog");
    const first = running.filter((one) => !last.includes(one));
    const stopping = stopAll(first).then(async (texts) => [...texts, ...(await stopAll(last))]);
    await Promise.all(clients.map((client) => client.close()));
    const unclean = (await stopping).filter((text) => text !== null);
    await Promise.all(clusters.map((nodes) => nodes.stop(how)));
    this.bucket.save();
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
  ask(name: ServerName, method: string, path: string, body?: unknown, user = administrator) {
    const login = this.#loginOf(user);
    const sent =
      body === undefined
        ? { headers: login }
        : { headers: { ...login, "content-type": "application/json" }, body: JSON.stringify(body) };
    return this.until(`${name} responds to ${method} ${path}`, async () => {
      const response = await fetch(`${this.urlOf(name)}${path}`, { method, ...sent });
      const { status } = response;
      const text = await response.text();
      return status < 500 && !(name === "connect" && status === 409) && { status, text };
    });
  }

  /** Like `ask`, but returns the parsed response, and throws if the request is refused. */
  async call<Body>(
    name: ServerName,
    method: string,
    path: string,
    body?: unknown,
    user = administrator,
  ): Promise<Body> {
    const { status, text } = await this.ask(name, method, path, body, user);
    if (status >= 300) throw new Error(`${name}: ${method} ${path}: ${status} ${text}`);
    return JSON.parse(text || "null") as Body;
  }

  async createTopics(names: readonly string[], partitions = 1): Promise<void> {
    await this.admin.createTopics(names.map((name) => ({ name, partitions })));
  }

  /** Creates a topic with a partition for each list of brokers. */
  async placeTopic(
    name: string,
    replicas: readonly (readonly number[])[],
    configs: Record<string, string> = {},
  ): Promise<void> {
    await this.admin.createTopic({ name, assignments: replicas, configs });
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
