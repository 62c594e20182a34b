// How the world's users reach the broker and the services. No request to a service is repeated.
import { readFileSync } from "node:fs";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { basicAuthorization, callHttp, HttpClient, type HttpFetchInit } from "@blumfeld/host/http";
import type { Machine } from "./machine.ts";
import type { ServiceName } from "./site.ts";

/** `member` belongs to the team `shop`. The other two are those of `--secure`. */
export type User = "admin" | "app" | "member";

const mechanism = "SCRAM-SHA-512";
const requestMsMax = 60_000;

export function requireSuccess(outcomes: readonly { readonly error: Error | null }[]): void {
  for (const { error } of outcomes) if (error !== null) throw error;
}

export class Users {
  /** Those that `createTopic` has created. */
  readonly topics = new Set<string>();
  readonly #machine: Pick<Machine, "site">;
  #appPassword: string | undefined;
  #passwordCount = 0;

  constructor(machine: Pick<Machine, "site">) {
    this.#machine = machine;
  }

  passwordOf(user: User): string {
    if (user === "member") return `password-number-${this.#passwordCount}`;
    if (user === "admin") return this.#storedPassword(user);
    // Applications keep their password when they move to another site.
    this.#appPassword ??= this.#storedPassword(user);
    return this.#appPassword;
  }

  #storedPassword(user: User): string {
    return /sasl.password=(\S+)/.exec(readFileSync(this.#machine.site.secureFile(`${user}.librdkafka`), "utf8"))![1]!;
  }

  async replaceMemberPassword(): Promise<void> {
    this.#passwordCount++;
    await using admin = this.admin();
    requireSuccess(await admin.setUserPasswords([{ name: "member", mechanism, password: this.passwordOf("member") }]));
  }

  loginOf(username: User) {
    return {
      bootstrapServers: this.#machine.site.bootstrap,
      tls: { ca: readFileSync(this.#machine.site.secureFile("ca.pem"), "utf8") },
      sasl: { mechanism, username, password: this.passwordOf(username) },
    } as const;
  }

  admin(): Admin {
    return new Admin(this.loginOf("admin"));
  }

  producer(options: { readonly transactionalId?: string } = {}): Producer {
    // The judge counts on every acknowledged order, also after a power cut.
    return new Producer({ ...this.loginOf("app"), durable: true, ...options });
  }

  /** The topic keeps its records forever, unless `configs` says otherwise. */
  async createTopic(name: string, partitions = 1, configs: Record<string, string> = {}): Promise<void> {
    await using admin = this.admin();
    await admin.createTopic({ name, partitions, configs: { "retention.ms": "-1", ...configs } });
    this.topics.add(name);
  }

  /** The keys and values of a topic's committed records. */
  async recordsOf(
    topic: string,
    cluster: { bootstrapServers: string } = this.loginOf("admin"),
  ): Promise<[string, string][]> {
    await using consumer = new Consumer({ ...cluster, isolationLevel: "read_committed" });
    await consumer.assignTopics([topic], "beginning");
    const records: [string, string][] = [];
    for await (const message of consumer.messages({ until: "end", signal: AbortSignal.timeout(requestMsMax) }))
      records.push([message.keyText() ?? "", message.valueText() ?? ""]);
    return records;
  }

  /** Each request has a new connection, because an event may have broken the last one. */
  fetchAs(user: User): (url: string, request?: Partial<HttpFetchInit>) => Promise<Response> {
    return async (url, request) => {
      const client = new HttpClient({
        tls: () => ({
          identities: [],
          trusted: [this.loginOf(user).tls.ca],
          versionMin: "TLSv1.2",
          versionMax: "TLSv1.3",
          ciphers: null,
          clientAuth: "none",
          isHostChecked: true,
        }),
      });
      const authorization = basicAuthorization(`${user}:${this.passwordOf(user)}`);
      const headers = { "content-type": "application/json", authorization };
      try {
        const response = await callHttp(url, { ...request, fetch: client.fetch, headers, timeoutMs: requestMsMax });
        return new Response(response.text() || null, { status: response.status });
      } finally {
        client.close();
      }
    };
  }

  /** `route`: a method and a path. Rejects unless the request succeeds. */
  async call<Body>(user: User, service: ServiceName, route: string, body?: unknown): Promise<Body> {
    const [method, path] = route.split(" ") as [string, string];
    const request = { method, body: body === undefined ? null : JSON.stringify(body) };
    const response = await this.fetchAs(user)(`${this.#machine.site.urlOf(service)}${path}`, request);
    const text = await response.text();
    if (!response.ok) throw new Error(`${service}: ${route} got ${response.status} ${text}`);
    return JSON.parse(text || "null");
  }
}
