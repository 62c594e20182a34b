// The Authorization header of requests. A token from OAuth 2 is kept until shortly before it expires, or until the
// server refuses it.
import { isOutageStatus, mebibyte, withFailureClass } from "@blumfeld/core/base";
import { basicAuthorization, callHttp, type HttpClient } from "@blumfeld/host/http";
import type { LoginSettings } from "./settings.ts";
import { type Headers, parseHeaders } from "./template.ts";

export interface Login {
  headers(): Promise<Headers>;
  /**
   * Call this when the server has answered 401, so it has refused the login. Returns whether another try with new
   * headers makes sense.
   */
  renew(): boolean;
}

/** Returns the login that `auth.type` names. */
export function loginFor(settings: LoginSettings, client: HttpClient, signal: AbortSignal): Login {
  const fixed = (value: string): Login => ({ headers: async () => ({ Authorization: value }), renew: () => false });
  switch (settings.get("auth.type").toUpperCase()) {
    case "BASIC":
      return fixed(basic(settings.get("connection.user"), settings.get("connection.password")));
    case "BEARER":
      return fixed(`Bearer ${settings.get("bearer.token")}`);
    case "OAUTH2":
      return new TokenLogin(settings, client, signal);
    default:
      return { headers: async () => ({}), renew: () => false };
  }
}

function basic(user: string | null, password: string | null): string {
  return basicAuthorization(`${user}:${password}`);
}

/** How long before a token expires it is replaced by a new one. */
const marginMs = 10_000;
const tokenBytesMax = mebibyte;
/** How long a token is used if the server does not say when it expires. */
const unknownLifeMs = 300_000;

class TokenLogin implements Login {
  readonly #settings: LoginSettings;
  readonly #client: HttpClient;
  readonly #signal: AbortSignal;
  /** The user's headers for the request that gets a token. */
  readonly #ownHeaders: Headers;
  /** `isNew` is true until the token is used for a second request. */
  #token: { readonly value: string; readonly endMs: number; readonly isNew: boolean } | null = null;

  constructor(settings: LoginSettings, client: HttpClient, signal: AbortSignal) {
    this.#settings = settings;
    this.#client = client;
    this.#signal = signal;
    const separator = settings.get("oauth2.client.header.separator");
    this.#ownHeaders = Object.fromEntries(parseHeaders(settings.get("oauth2.client.headers"), separator));
  }

  /**
   * Returns the header with the token, and first gets a new token if there is none or it is about to expire. A token
   * that is used again loses `isNew`, which tells `renew` that a fresh one may help after a 401.
   */
  async headers(): Promise<Headers> {
    if (this.#token === null || this.#token.endMs <= performance.now()) this.#token = await this.#requestToken();
    else this.#token = { ...this.#token, isNew: false };
    return { Authorization: `Bearer ${this.#token.value}` };
  }

  /** Drops the token. Another try makes sense only if it was an old one: a new one would be refused again. */
  renew(): boolean {
    const isOld = this.#token?.isNew === false;
    this.#token = null;
    return isOld;
  }

  /** Gets a token with OAuth 2's client credentials grant. */
  async #requestToken() {
    const settings = this.#settings;
    const id = settings.get("oauth2.client.id");
    const secret = settings.get("oauth2.client.secret");
    const isInBody = settings.get("oauth2.client.auth.mode").toLowerCase() === "url";
    const form = new URLSearchParams({ grant_type: "client_credentials", scope: settings.get("oauth2.client.scope") });
    if (isInBody) {
      form.set("client_id", id ?? "");
      form.set("client_secret", secret ?? "");
    }
    const url = settings.get("oauth2.token.url") ?? "";
    const response = await callHttp(url, {
      fetch: this.#client.fetch,
      method: "POST",
      headers: {
        "Content-Type": "application/x-www-form-urlencoded",
        Accept: "application/json",
        ...this.#ownHeaders,
        ...(isInBody ? {} : { Authorization: basic(id, secret) }),
      },
      body: form.toString(),
      timeoutMs: null,
      bytesMax: tokenBytesMax,
      signal: this.#signal,
    });
    const granted = ((response.status === 200 ? response.json() : null) ?? {}) as Record<string, unknown>;
    const { expires_in: seconds, [settings.get("oauth2.token.property")]: value } = granted;
    if (typeof value !== "string") {
      const message = `${new URL(url).origin} gave no token: status ${response.status}, and no ${settings.get("oauth2.token.property")}`;
      throw withFailureClass(new Error(message), isOutageStatus(response.status) ? "unavailable" : "configuration");
    }
    const lifeMs = typeof seconds === "number" ? Math.max(0, seconds * 1000 - marginMs) : unknownLifeMs;
    return { value, endMs: performance.now() + lifeMs, isNew: true };
  }
}
