// Calls the Schema Registry and Kafka Connect, as a user or as the server.
import { RecentMap } from "@blumfeld/core/base";
import { parseProperties } from "@blumfeld/core/model/settings";
import { FileDisk } from "@blumfeld/host/disk";
import { basicAuthorization, callHttp, HttpFailure } from "@blumfeld/host/http";
import { RegistryClient, type RegistryConnection } from "@blumfeld/registry/client";
import { registryConnectionFrom, withoutOwnLogin } from "@blumfeld/registry/client/from-settings";
import { authorizationOf, HttpError, ServiceRefused, type User } from "@blumfeld/service";
import { refusal } from "../../base/errors.ts";
import type { Context } from "../base/server-settings.ts";

const usersMax = 100;

export class ServiceClients {
  /** Acts as the server. */
  readonly registry: RegistryClient | null;
  readonly #context: Context;
  readonly #connection: RegistryConnection | null;
  /** A client remembers schemas, so users do not share one. */
  readonly #registries = new RecentMap<User, RegistryClient>(usersMax);
  readonly #connectLogin: string | null;

  /** Throws ServiceRefused if a login is set wrongly. */
  constructor(context: Context) {
    this.#context = context;
    this.#connection = connectionOf(context);
    this.registry = this.#connection && new RegistryClient(this.#connection);
    this.#connectLogin = connectLoginOf(context);
  }

  /** Returns a registry client that logs in as the user, or null if the server has no registry. */
  registryOf(user: User): RegistryClient | null {
    if (user.name === null || this.#connection === null) return this.registry;
    const authorization = async () => (await authorizationOf(user)) ?? "";
    const client =
      this.#registries.get(user) ?? new RegistryClient({ ...withoutOwnLogin(this.#connection), authorization });
    this.#registries.set(user, client);
    return client;
  }

  /** Calls Connect's REST API as the user. Resolves with any status, and rejects only if there is no response. */
  async connect(user: User, method: string, path: string, body: unknown): Promise<{ status: number; body: unknown }> {
    const { peerFetch, settings } = this.#context;
    const url = (settings.get("ksql.connect.url") ?? "").replace(/\/$/, "");
    if (url === "")
      throw refusal("The server knows no Kafka Connect. Set ksql.connect.url, or start with --with connect,ksql.");
    const authorization = user.name === null ? this.#connectLogin : await authorizationOf(user);
    try {
      const response = await callHttp(`${url}${path}`, {
        fetch: peerFetch,
        method,
        headers: { "content-type": "application/json", ...(authorization !== null && { authorization }) },
        body: body === undefined ? null : JSON.stringify(body),
        timeoutMs: settings.get("ksql.connect.request.timeout.ms"),
      });
      return { status: response.status, body: response.json() ?? response.text() };
    } catch (error) {
      if (!(error instanceof HttpFailure)) throw error;
      throw new HttpError(503, `Kafka Connect at ${url} does not respond: ${error.message}. Check ksql.connect.url.`, {
        code: 50300,
      });
    }
  }
}

/**
 * Returns the registry's address and login, or null if the server has no registry. The settings for the login and the
 * certificates are not declared in the server's table of settings, so they are among `settings.unknown`. They are
 * renamed to what `registryConnectionFrom` expects: `ksql.schema.registry.x` to `schema.registry.x`, and `sasl.x` to
 * `client.sasl.x`.
 */
function connectionOf({ settings }: Context): RegistryConnection | null {
  const url = settings.get("ksql.schema.registry.url") ?? "";
  const renamed = (name: string) =>
    name.replace(/^ksql\.(?=schema\.registry\.)/, "").replace(/^sasl\./, "client.sasl.");
  const unknown = new Map([...settings.unknown].map(([name, value]) => [renamed(name), value]));
  // The only setting for which that function calls `get` is the URL.
  return url === "" ? null : registryConnectionFrom({ get: () => url, unknown });
}

/** Returns the `authorization` header with which the server itself calls Connect, or null if it has no login. */
function connectLoginOf({ settings }: Context): string | null {
  const name = "ksql.connect.basic.auth.credentials";
  const source = settings.get(`${name}.source`)?.toUpperCase();
  if (source === "NONE") return null;
  const file = settings.get(`${name}.file`) ?? "";
  if (source !== "FILE" || file === "")
    throw new ServiceRefused(`${name}.source is ${source}`, `Set it to NONE, or to FILE with ${name}.file.`);
  const pairs = new Map(parseProperties(new FileDisk().readFile(file)).map((pair) => [pair.name, pair.value]));
  if (!pairs.has("username") || !pairs.has("password"))
    throw new ServiceRefused(`${file} has no login for Connect`, "Write username and password into it.");
  return basicAuthorization(`${pairs.get("username")}:${pairs.get("password")}`);
}
