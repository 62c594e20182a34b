// The headers with which a request to a catalog logs in, by the properties of Iceberg's own client.
import { basicAuthorization, callHttp, type HttpFetch } from "@blumfeld/host/http";
import { LakeUnavailable, type Properties, TableProblem } from "@blumfeld/iceberg/format";
import { environmentKeys } from "../stores/locations.ts";

export interface CatalogRequest {
  readonly method: string;
  readonly headers: Properties;
  readonly body: string | null;
}

export class CatalogLogin {
  readonly #properties: Properties;
  readonly #fetch: HttpFetch;
  /** Requests that are sent side by side share one token. */
  #token: Promise<string> | null = null;

  constructor(properties: Properties, fetch: HttpFetch) {
    this.#properties = properties;
    this.#fetch = fetch;
  }

  /** Whether the request after `forgetToken` gets a new token. */
  get isRenewable(): boolean {
    return Boolean(this.#properties.credential);
  }

  /** Call this when the catalog has refused the login. */
  forgetToken(): void {
    this.#token = null;
  }

  /** The request's headers together with the configured ones and the login: a token, a password or AWS's signature. */
  async headersFor(url: string, request: CatalogRequest): Promise<Properties> {
    const properties = this.#properties;
    const { "rest.auth.basic.password": password = "", "rest.auth.basic.username": user } = properties;
    if (properties.credential)
      this.#token ??= this.#askForToken(properties.credential).catch((error: unknown) => {
        this.#token = null;
        throw error;
      });
    const token = (await this.#token) ?? properties.token;
    const authorization = token ? `Bearer ${token}` : user && basicAuthorization(`${user}:${password}`);
    const configuredHeaders = Object.entries(properties).flatMap(([name, value]) =>
      name.startsWith("header.") ? [[name.slice("header.".length).toLowerCase(), value]] : [],
    );
    const headers = {
      ...request.headers,
      ...(authorization && { authorization }),
      ...Object.fromEntries(configuredHeaders),
    };
    const isSigned =
      /^true$/i.test(properties["rest.sigv4-enabled"] ?? "") || /^sigv4$/i.test(properties["rest.auth.type"] ?? "");
    return isSigned ? signedHeaders(properties, new URL(url), { ...request, headers }) : headers;
  }

  /** Gets a token by OAuth 2's client credentials grant. `credential` is `CLIENT_ID:SECRET`, or the secret alone. */
  async #askForToken(credential: string): Promise<string> {
    const { audience, resource, scope = "catalog", uri = "" } = this.#properties;
    const url = this.#properties["oauth2-server-uri"] || `${uri.replace(/\/+$/, "")}/v1/oauth/tokens`;
    // This splits at the first colon, if there is one. The pattern matches every string.
    const [, client_id, client_secret] = /^(?:([^:]*):)?(.*)$/s.exec(credential)!;
    const form = Object.entries({
      grant_type: "client_credentials",
      client_id,
      client_secret,
      scope,
      audience,
      resource,
    });
    const response = await callHttp(url, {
      fetch: this.#fetch,
      method: "POST",
      headers: { "content-type": "application/x-www-form-urlencoded" },
      body: String(new URLSearchParams(form.filter((pair): pair is [string, string] => Boolean(pair[1])))),
      timeoutMs: 30_000,
      bytesMax: 2 ** 20,
    });
    const { access_token: token } = (response.json() ?? {}) as { readonly access_token?: unknown };
    if (response.ok && typeof token === "string") return token;
    // 429 means too many requests, and the statuses from 500 on are failures of the server. Both may be temporary, and
    // LakeUnavailable is retried.
    const Failure = response.status >= 429 ? LakeUnavailable : TableProblem;
    throw new Failure(
      `${new URL(url).origin} gave no token (status ${response.status}); check credential, scope and oauth2-server-uri`,
    );
  }
}

/**
 * Returns the request's headers with AWS Signature Version 4, for Glue and S3 Tables. The signature takes the header
 * `authorization`, so a token or password that was in it moves to `original-authorization`.
 */
async function signedHeaders(
  properties: Properties,
  url: URL,
  { body, headers: { authorization, ...headers }, method }: CatalogRequest,
): Promise<Properties> {
  const [{ SignatureV4 }, { Sha256 }] = await Promise.all([
    import("@smithy/signature-v4"),
    import("@smithy/core/checksum"),
  ]);
  const {
    "rest.access-key-id": accessKeyId,
    "rest.secret-access-key": secretAccessKey,
    "rest.session-token": sessionToken,
  } = properties;
  const signer = new SignatureV4({
    service: properties["rest.signing-name"] || "execute-api",
    region: properties["rest.signing-region"] || properties["client.region"] || process.env.AWS_REGION || "us-east-1",
    credentials:
      accessKeyId && secretAccessKey
        ? { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) }
        : environmentKeys("rest.access-key-id and rest.secret-access-key"),
    sha256: Sha256,
  });
  const { host, hostname, pathname: path, protocol, searchParams } = url;
  const headersToSign = { ...headers, host, ...(authorization && { "original-authorization": authorization }) };
  return (
    await signer.sign({
      method,
      protocol,
      hostname,
      path,
      query: Object.fromEntries(searchParams),
      headers: headersToSign,
      body: body ?? undefined,
    })
  ).headers;
}
