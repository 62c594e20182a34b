// Logins by OpenID Connect: the authorization code flow with PKCE. The console only fetches and refreshes the access
// token. The cluster checks it, by SASL/OAUTHBEARER, and its ACLs decide what the user may do.
import { HttpError, type ServiceContext, type User } from "@blumfeld/service";
import * as oidc from "openid-client";
import { ConsoleError } from "../base/console-error.ts";
import type { SessionLogin } from "../requests/sessions.ts";
import type { ProviderOptions } from "./provider-options.ts";

/** What a browser keeps while its user is at the provider. */
export interface Attempt {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

type Parts = Pick<ServiceContext, "clock" | "logger" | "logInWithToken">;
type Tokens = oidc.TokenEndpointResponse;

const timeoutSeconds = 10;
/** A token is refreshed this long before it expires, or after half of its time if that is later. */
const refreshMarginMs = 60_000;
/** The delay before another attempt to refresh a token, if the provider does not answer. */
const refreshDelayMs = 5_000;

export class Provider {
  readonly #options: ProviderOptions;
  readonly #parts: Parts;
  #discovery: Promise<oidc.Configuration> | null = null;

  constructor(options: ProviderOptions, parts: Parts) {
    this.#options = options;
    this.#parts = parts;
  }

  /** Returns the provider's address at which a browser begins a login. */
  async begin(callbackUrl: string): Promise<{ readonly url: string; readonly attempt: Attempt }> {
    const attempt = { state: oidc.randomState(), nonce: oidc.randomNonce(), verifier: oidc.randomPKCECodeVerifier() };
    const url = oidc.buildAuthorizationUrl(await this.#configuration(), {
      ...this.#options.parameters,
      redirect_uri: callbackUrl,
      scope: this.#options.scope,
      state: attempt.state,
      nonce: attempt.nonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(attempt.verifier),
      code_challenge_method: "S256",
    });
    return { url: url.href, attempt };
  }

  /** `url`: the address to which the provider has sent the browser back. */
  async finish(url: URL, { nonce, state, verifier }: Attempt): Promise<SessionLogin> {
    const configuration = await this.#configuration();
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier, idTokenExpected: true };
    const tokens = await oidc.authorizationCodeGrant(configuration, url, checks, this.#resource()).catch((error) => {
      throw new ConsoleError("LOGIN_FAILED", `the login at the provider has failed: ${reasonOf(error)}`);
    });
    const session = new TokenSession(tokens, this.#parts, (token) =>
      oidc.refreshTokenGrant(configuration, token, this.#resource()),
    );
    const { name } = await this.#parts.logInWithToken(tokens.access_token);
    const person = { user: session.userNamed(name), authorization: async () => `Bearer ${await session.token()}` };
    return {
      async person() {
        await person.user.admin();
        return person;
      },
      logOut: async (pageUrl) => this.#logOut(configuration, await session.end(), pageUrl),
    };
  }

  /** Providers that issue tokens for a resource (RFC 8707) need its name in each request for a token. */
  #resource(): Record<string, string> {
    const { resource } = this.#options.parameters;
    return resource === undefined ? {} : { resource };
  }

  async #logOut(configuration: oidc.Configuration, tokens: Tokens, pageUrl: string): Promise<string | null> {
    const server = configuration.serverMetadata();
    if (tokens.refresh_token !== undefined && server.revocation_endpoint !== undefined)
      await oidc
        .tokenRevocation(configuration, tokens.refresh_token, { token_type_hint: "refresh_token" })
        .catch((error) => this.#parts.logger.warn({ reason: reasonOf(error) }, "a refresh token was not revoked"));
    if (server.end_session_endpoint === undefined) return null;
    return oidc.buildEndSessionUrl(configuration, {
      id_token_hint: tokens.id_token!,
      post_logout_redirect_uri: pageUrl,
    }).href;
  }

  #configuration(): Promise<oidc.Configuration> {
    const { clientId, clientSecret, issuer } = this.#options;
    const execute = issuer.protocol === "http:" ? [oidc.allowInsecureRequests] : [];
    // A provider that does not list its methods takes the secret in the header `Authorization`.
    const withSecret: oidc.ClientAuth = (server, ...rest) => {
      const isBasic = server.token_endpoint_auth_methods_supported?.includes("client_secret_basic") ?? true;
      return (isBasic ? oidc.ClientSecretBasic : oidc.ClientSecretPost)(clientSecret!)(server, ...rest);
    };
    const authentication = clientSecret === null ? oidc.None() : withSecret;
    this.#discovery ??= oidc
      .discovery(issuer, clientId, undefined, authentication, { execute, timeout: timeoutSeconds })
      .catch((error) => {
        this.#discovery = null;
        const problem = `the OpenID provider ${issuer} cannot be used: ${reasonOf(error)}`;
        throw new ConsoleError("SERVICE_AWAY", problem, "try again, or check blumfeld.oidc.issuer.url");
      });
    return this.#discovery;
  }
}

/** The tokens of one login. */
class TokenSession {
  readonly #parts: Parts;
  readonly #fetchTokens: (refreshToken: string) => Promise<Tokens>;
  #tokens: Tokens;
  #refreshMs = 0;
  #expiresMs = 0;
  #refreshing: Promise<void> | null = null;
  #isEnded = false;

  constructor(tokens: Tokens, parts: Parts, fetchTokens: (refreshToken: string) => Promise<Tokens>) {
    this.#parts = parts;
    this.#fetchTokens = fetchTokens;
    this.#tokens = tokens;
    this.#take(tokens);
  }

  /** The current access token. Rejects with an HttpError 401 once the login has ended. */
  async token(): Promise<string> {
    const { clock } = this.#parts;
    const { refresh_token: refreshToken } = this.#tokens;
    if (!this.#isEnded && refreshToken !== undefined && clock.monotonicMs() >= this.#refreshMs) {
      // A provider may accept each refresh token only once, so requests share one refresh.
      this.#refreshing ??= this.#refresh(refreshToken).finally(() => {
        this.#refreshing = null;
      });
      await this.#refreshing;
    }
    if (clock.monotonicMs() >= this.#expiresMs) this.#isEnded = true;
    if (this.#isEnded) throw new HttpError(401, "Unauthorized");
    return this.#tokens.access_token;
  }

  /** A user who stays the same while the tokens change. */
  userNamed(name: string | null): User {
    const current = async (): Promise<User> => {
      const user = await this.#parts.logInWithToken(await this.token());
      if (user.name !== name) throw new HttpError(401, "Unauthorized");
      return user;
    };
    return {
      name,
      admin: async () => (await current()).admin(),
      clientOptions: async () => ({
        ...(await (await current()).clientOptions()),
        sasl: { mechanism: "OAUTHBEARER", token: () => this.token() },
      }),
      authorization: async () => null,
    };
  }

  /** Ends the login, and returns its last tokens. */
  async end(): Promise<Tokens> {
    this.#isEnded = true;
    await this.#refreshing;
    return this.#tokens;
  }

  async #refresh(refreshToken: string): Promise<void> {
    try {
      this.#take(await this.#fetchTokens(refreshToken));
    } catch (error) {
      if (error instanceof oidc.ResponseBodyError && error.error === "invalid_grant") this.#isEnded = true;
      else this.#parts.logger.warn({ reason: reasonOf(error) }, "the OpenID provider has not refreshed a token");
      this.#refreshMs = this.#parts.clock.monotonicMs() + refreshDelayMs;
    }
  }

  #take(tokens: Tokens): void {
    this.#tokens = { ...this.#tokens, ...tokens };
    const lifeMs = (tokens.expires_in ?? Number.POSITIVE_INFINITY) * 1_000;
    this.#expiresMs = this.#parts.clock.monotonicMs() + lifeMs;
    this.#refreshMs = this.#expiresMs - Math.min(refreshMarginMs, lifeMs / 2);
  }
}

/** The library's errors carry whole responses, and so tokens. Only their texts are shown or logged. */
function reasonOf(error: unknown): string {
  const { cause, error: code, error_description: description, message } = error as Error & Record<string, unknown>;
  if (typeof code === "string") return typeof description === "string" ? `${code}, ${description}` : code;
  return cause instanceof Error ? `${message}, ${cause.message}` : message;
}
