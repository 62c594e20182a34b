// A secured cluster with all services in this process, to which every actor logs in in the same way.
import { once } from "node:events";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import * as http from "node:http";
import * as http2 from "node:http2";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { serviceTable } from "@blumfeld/cli/services/service-table.ts";
import { Producer } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { type RunningService, startService } from "@blumfeld/service";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { basicOf, passwordOf, startSecuredCluster, startSecuredKafka } from "../../support/service/secured-cluster.ts";
import { authority } from "../security/certificates.ts";
import { actors, broadUsers, type Person, rulesOf, secrets, who } from "./actors.ts";

export type Login = "password" | "bearer token" | "certificate";
export type ServiceName =
  "registry" | "catalog" | "connect" | "rest" | "mqtt" | "sql" | "ksql" | "balancer" | "console";
export type World = Awaited<ReturnType<typeof startWorld>>;

export interface Request {
  readonly method: string;
  readonly path: string;
  /** It is sent as JSON, unless it is a Buffer. */
  readonly body?: unknown;
  readonly isHttp2?: boolean | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** For a response without an end: the client leaves once it has this text. */
  readonly until?: string | RegExp | undefined;
  /** Gets the response so far, each time that it has grown. */
  readonly onText?: ((text: string) => void) | undefined;
}

export interface Response {
  readonly status: number;
  readonly text: string;
}

export async function startWorld(login: Login) {
  const base = realpathSync(mkdtempSync(join(tmpdir(), "blumfeld-rights-")));
  const folder = join(base, "owned");
  const privateFile = join(base, "private.txt");
  mkdirSync(folder);
  writeFileSync(privateFile, `${secrets.file.text}\n`);
  const provider = await startProvider();
  const users = [...who.users, ...broadUsers];
  const cluster = await (process.env.BLUMFELD_SUBJECT === "kafka"
    ? startSecuredKafka(users)
    : startSecuredCluster(users, provider.brokerProperties));
  await cluster.admin.createTopics(["payroll", "payroll-copy", "other"].map((name) => ({ name, partitions: 1 })));
  await cluster.add(...Object.values(rulesOf(folder)).flat());
  await using producer = new Producer(cluster.as("admin"));
  await producer.send({ topic: "payroll", value: JSON.stringify({ note: secrets.record.text }) });

  const root = await authority();
  const server = await root.issue({ name: "CN=services", hosts: ["127.0.0.1"] });
  const logLines: string[] = [];
  const services = {} as Record<ServiceName, RunningService>;
  for (const row of serviceTable) {
    const service = await row.load();
    const { plain, secure } = service.protocol ?? { plain: "http", secure: "https" };
    const tls = {
      "ssl.keystore.key": server.privateKey,
      "ssl.keystore.certificate.chain": server.certificateChain,
      "ssl.truststore.certificates": root.certificateChain,
      "ssl.client.authentication": "REQUESTED",
      "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/",
    };
    const neighbours = Object.entries(row.neighbours ?? {}).map(([name, setting]) => [
      setting,
      services[name as ServiceName].url.replace(/^mqtt/, "http"),
    ]);
    const secured = Object.entries(row.secured?.(base) ?? {}).filter(([name]) => !name.includes(".ssl."));
    services[row.name as ServiceName] = await startService(service, {
      bootstrapServers: cluster.broker.bootstrap,
      logger: loggerInto(logLines),
      properties: {
        ...Object.fromEntries([...secured, ...neighbours]),
        ...Object.fromEntries(Object.entries(tls).map(([name, value]) => [(row.listenerPrefix ?? "") + name, value])),
        ...cluster.serviceProperties(service.clusterPrefix),
        ...row.stored?.(base),
        ...(row.name === "catalog" ? { "serve.files": "true" } : {}),
        ...(row.name === "mqtt" ? { "blumfeld.topic.rules": "pay/{rest...}=payroll-copy:{rest}" } : {}),
        ...(row.name === "ksql" ? { "ksql.streams.commit.interval.ms": "200" } : {}),
        ...(row.name === "console" ? { "blumfeld.change.delay.ms": "0" } : {}),
        listeners: `${plain}://127.0.0.1:0,${secure}://127.0.0.1:0`,
        "authentication.method": login === "bearer token" ? "BEARER" : "BASIC",
      },
    });
  }

  const credentialsOf = async (actor: Person) => {
    const issued =
      login === "certificate" && actor !== "nobody" ? await root.issue({ name: `CN=${actor}`, use: "client" }) : null;
    const tls = { ca: root.certificateChain, ...(issued && { cert: issued.certificateChain, key: issued.privateKey }) };
    // Without a timeout, an agent keeps an idle connection until the server closes it, perhaps under a new request.
    const reuse = { keepAlive: true, timeout: 5000 };
    const agent = login === "certificate" ? new https.Agent({ ...tls, ...reuse }) : new http.Agent(reuse);
    const headers: Record<string, string> = {};
    if (actor === "nobody" || login === "certificate") return { agent, tls, password: null, headers };
    const password = login === "password" ? passwordOf(actor) : await provider.tokenOf(actor);
    headers.authorization = login === "password" ? basicOf(actor) : `Bearer ${password}`;
    return { agent, tls, password, headers };
  };
  const credentials = new Map(
    await Promise.all([...actors, ...broadUsers].map(async (actor) => [actor, await credentialsOf(actor)] as const)),
  );
  const urlOf = (service: ServiceName): string => services[service].urls[login === "certificate" ? 1 : 0]!;

  /** With a password, the console has a login page and a cookie. */
  const cookies = new Map<Person, string>();
  for (const user of login === "password" ? users : []) {
    const body = JSON.stringify({ user, password: passwordOf(user) });
    const headers = { "content-type": "application/json" };
    const response = await fetch(`${urlOf("console")}/api/login`, { method: "POST", headers, body });
    cookies.set(user, response.headers.getSetCookie()[0]!.split(";")[0]!);
  }

  const sessions = new Map<string, http2.ClientHttp2Session>();
  function sessionOf(actor: Person, url: string): http2.ClientHttp2Session {
    const key = `${actor} ${url}`;
    if (sessions.get(key)?.closed !== false) sessions.set(key, http2.connect(url, credentials.get(actor)!.tls));
    return sessions.get(key)!;
  }

  function send(actor: Person, service: ServiceName, request: Request): Promise<Response> {
    const { agent, headers: own } = credentials.get(actor)!;
    const headers = service === "console" && cookies.has(actor) ? { cookie: cookies.get(actor)! } : own;
    const url = urlOf(service).replace(/^mqtt/, "http");
    return exchange(url, request.isHttp2 === true ? sessionOf(actor, url) : agent, {
      ...request,
      headers: { ...headers, ...request.headers },
    });
  }

  return {
    login,
    cluster,
    services,
    folder,
    privateFile,
    credentials,
    /** All that the services have logged, at any level. */
    logLines,
    urlOf,
    send,
    /** Sends a request that has to succeed, and returns its JSON. */
    async must(actor: Person, service: ServiceName, route: string, body?: unknown, headers?: Request["headers"]) {
      const [method, path] = route.split(" ") as [string, string];
      const { status, text } = await send(actor, service, { method, path, body, headers });
      if (status >= 300) throw new Error(`${route} as ${actor}: ${status} ${text}`);
      return text === "" ? null : JSON.parse(text);
    },
    async close(): Promise<void> {
      for (const { agent } of credentials.values()) agent.destroy();
      for (const session of sessions.values()) session.destroy();
      for (const service of Object.values(services).reverse()) await service.close();
      await cluster.close();
      provider.close();
      rmSync(base, { recursive: true, force: true });
    },
  };
}

function loggerInto(lines: string[]): Logger {
  const write = (fields: object, message: string) => void lines.push(`${message} ${inspect(fields, { depth: 6 })}`);
  return { debug: write, info: write, warn: write, error: write, child: () => loggerInto(lines) };
}

function exchange(url: string, via: http.Agent | http2.ClientHttp2Session, given: Request): Promise<Response> {
  const { body, headers, method, onText, path, until } = given;
  const sent = body === undefined || Buffer.isBuffer(body) ? body : JSON.stringify(body);
  const own =
    sent === undefined ? {} : { "content-type": "application/json", "content-length": Buffer.byteLength(sent) };
  return new Promise((resolve, reject) => {
    const read = (status: number, stream: NodeJS.ReadableStream & { destroy(): void }, first = ""): void => {
      let text = "";
      const add = (part: unknown): void => {
        text += part;
        onText?.(text);
        if (until === undefined || !(typeof until === "string" ? text.includes(until) : until.test(text))) return;
        resolve({ status, text });
        stream.destroy();
      };
      stream
        .on("data", add)
        .on("end", () => resolve({ status, text }))
        .on("error", reject);
      add(first);
    };
    if (!(via instanceof http.Agent)) {
      const stream = via.request({ ":method": method, ":path": path, ...own, ...headers });
      stream.on("response", (head) => read(head[":status"]!, stream));
      return void stream.on("error", reject).end(sent);
    }
    const options = { agent: via, method, headers: { ...own, ...headers } };
    const request = (url.startsWith("https") ? https : http).request(url + path, options);
    request.on("response", (response) => read(response.statusCode!, response));
    request.on("upgrade", (_response, socket, head) => read(101, socket, head.toString()));
    request.on("error", reject).end(sent);
  });
}

/** An identity provider's keys, and tokens that they sign. */
async function startProvider() {
  const { privateKey, publicKey } = await generateKeyPair("ES256");
  const keys = JSON.stringify({ keys: [{ ...(await exportJWK(publicKey)), kid: "one", alg: "ES256" }] });
  const server = http.createServer((_request, response) => response.end(keys)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
  return {
    brokerProperties: {
      "sasl.enabled.mechanisms": "SCRAM-SHA-512,OAUTHBEARER",
      "listener.name.plaintext.oauthbearer.sasl.oauthbearer.jwks.endpoint.url": url,
      "org.apache.kafka.sasl.oauthbearer.allowed.urls": url,
    },
    tokenOf: (user: string) =>
      new SignJWT({})
        .setProtectedHeader({ alg: "ES256", kid: "one" })
        .setSubject(user)
        .setIssuedAt()
        .setExpirationTime("1h")
        .sign(privateKey),
    close: () => void server.close(),
  };
}
