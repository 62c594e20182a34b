// Sends the proxy's requests to the Schema Registry in the name of the user who asks. A Blumfeld registry of the same
// cluster knows the user, and applies the user's rights. Any other registry gets the proxy's own login, and never a user's.
import type { ClientOptions } from "@blumfeld/client";
import { basicAuthorization, type HttpFetch, type HttpFetched, readBody } from "@blumfeld/host/http";
import { fetchWith, RegistryClient, type RegistryConnection } from "@blumfeld/registry/client";
import { HttpError, type ServiceContext, type User } from "@blumfeld/service";

type Init = Parameters<HttpFetch>[1];

async function headerOf({ sasl }: ClientOptions): Promise<string | null> {
  if (sasl?.mechanism === "OAUTHBEARER") return `Bearer ${await sasl.token()}`;
  if (sasl === undefined || !("password" in sasl)) return null;
  return basicAuthorization(`${sasl.username}:${sasl.password}`);
}

export class RegistryAccess {
  /** The client with the proxy's own login. */
  readonly own: RegistryClient;
  /** If the proxy has no login, the registry shows it only what it shows everybody. */
  readonly hasLogin: boolean;
  readonly #connection: RegistryConnection;
  readonly #fetch: HttpFetch;
  readonly #hasCertificate: boolean;
  readonly #clusterId: string;
  readonly #owners: ServiceContext["owners"];
  /** Null until the registry has said what it is. */
  #knowsUsers: boolean | null = null;

  constructor(connection: RegistryConnection, clusterId: string, owners: ServiceContext["owners"]) {
    const { login, tls, token, url } = connection;
    this.own = new RegistryClient(connection);
    this.#connection = connection;
    this.#fetch = fetchWith(tls);
    this.#hasCertificate = Object.keys(tls?.settings ?? {}).some((name) =>
      /^ssl\.keystore\.(location|key)$/.test(name),
    );
    this.hasLogin = login !== undefined || token !== undefined || this.#hasCertificate || String(url).includes("@");
    this.#clusterId = clusterId;
    this.#owners = owners;
  }

  /** Whether the registry is known to apply the users' own rights. */
  get knowsUsers(): boolean {
    return this.#knowsUsers === true;
  }

  /** A new client, which has nothing in its cache. */
  clientFor(user: User): RegistryClient {
    if (!this.hasLogin) return this.own;
    const send: HttpFetch = (url, init) =>
      this.#send(user, String(url), init).catch((error: unknown) => {
        if (!(error instanceof HttpError)) throw error;
        return Response.json({ error_code: error.code, message: error.message }, { status: error.status });
      });
    return new RegistryClient({ ...this.#connection, fetch: send as typeof fetch });
  }

  async #send(user: User, url: string, init: Init): Promise<HttpFetched> {
    const sendWith = (authorization: string | null): Promise<HttpFetched> =>
      this.#fetch(url, authorization === null ? init : { ...init, headers: { ...init.headers, authorization } });
    const failure = this.#knowsUsers === null ? await this.#identify(url, init) : null;
    if (failure !== null) return failure;
    if (!this.knowsUsers) return sendWith(null);
    // A registry that asks only for certificates ignores passwords, and would go by the proxy's certificate.
    const own =
      (await user.authorization()) ?? (this.#hasCertificate ? null : await headerOf(await user.clientOptions()));
    if (own !== null) {
      const response = await sendWith(own);
      if (response.status !== 401) return response;
      await readBody(response.body);
    }
    // The registry takes delegation tokens, whichever logins it asks for. Only administrators can have none.
    return sendWith(await this.#owners.userOf(await this.#owners.of(user)).authorization());
  }

  /** Finds out whether the registry knows the cluster's users. Returns its response if it cannot say that now. */
  async #identify(url: string, init: Init): Promise<HttpFetched | null> {
    const address = this.own.address.split(",").find((one) => url.startsWith(`${one}/`));
    const texts: string[] = [];
    for (const name of ["version", "id"]) {
      const response = await this.#fetch(`${address}/v1/metadata/${name}`, { ...init, method: "GET", body: null });
      if (response.status === 401 || response.status === 429 || response.status >= 500) return response;
      texts.push((await readBody(response.body)).toString());
    }
    // Confluent's registry names a commit, and has users of its own.
    this.#knowsUsers =
      texts[0]!.includes('"commitId":""') && texts[1]!.includes(`"kafka-cluster":"${this.#clusterId}"`);
    return null;
  }
}
