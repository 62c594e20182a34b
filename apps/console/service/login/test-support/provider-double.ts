// A small OpenID provider on loopback whose responses a test can change. It checks what RFC 6749 and RFC 7636 ask a
// provider to check. `identity.system.test.ts` logs in at a real one.
import { createHash } from "node:crypto";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import type { ProviderOptions } from "../provider-options.ts";
import type { LoginLab } from "./login-lab.ts";

type Json = Record<string, unknown>;
type Reply = readonly [status: number, body: Json];

const base64url = (value: Json): string => Buffer.from(JSON.stringify(value)).toString("base64url");
const invalidGrant: Reply = [400, { error: "invalid_grant", error_description: "the grant is not valid" }];

export class ProviderDouble {
  issuer = "";
  /** These replace members of the discovery document, of each response with tokens, and of the ID token. */
  metadata: Json = {};
  tokenMembers: Json = {};
  claims: Json = {};
  /** If it is set, every request gets this response. */
  failure: Reply | null = null;
  /** The user to whom the cluster maps the next access token. */
  userName = "ann";
  readonly requests: { readonly path: string; readonly authorization?: string; readonly form: Json }[] = [];
  readonly #lab: LoginLab;
  #authorization = new URLSearchParams();
  #tokenCount = 0;

  private constructor(lab: LoginLab) {
    this.#lab = lab;
  }

  static async start(lab: LoginLab): Promise<ProviderDouble & AsyncDisposable> {
    const double = new ProviderDouble(lab);
    const server = await startHttpServer(({ headers: { authorization }, url: path = "" }, response, body) => {
      const form = Object.fromEntries(new URLSearchParams(body.toString()));
      double.requests.push({ path, form, ...(authorization === undefined ? {} : { authorization }) });
      const [status, json] = double.failure ?? double.#replyTo(path, form);
      response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(json));
    });
    double.issuer = server.url;
    return Object.assign(double, { [Symbol.asyncDispose]: server[Symbol.asyncDispose] });
  }

  options(more: Partial<ProviderOptions> = {}): ProviderOptions {
    const client = { clientId: "console", clientSecret: "secret", scope: "openid email" };
    return { issuer: new URL(this.issuer), ...client, parameters: {}, pageUrl: null, ...more };
  }

  /** Lets the user in, and returns the address to which the browser is sent back. */
  authorize(url: string): URL {
    this.#authorization = new URL(url).searchParams;
    return new URL(`${this.#authorization.get("redirect_uri")}?code=code&state=${this.#authorization.get("state")}`);
  }

  requestsTo(path: string): ProviderDouble["requests"] {
    return this.requests.filter((request) => request.path === path);
  }

  #replyTo(path: string, form: Json): Reply {
    if (path === "/revoke") return [200, {}];
    if (path === "/token") return this.#isGranted(form) ? [200, this.#tokens(form)] : invalidGrant;
    const endpoints = {
      authorization_endpoint: `${this.issuer}/authorize`,
      token_endpoint: `${this.issuer}/token`,
      revocation_endpoint: `${this.issuer}/revoke`,
      end_session_endpoint: `${this.issuer}/logout`,
    };
    return [200, { issuer: this.issuer, ...endpoints, ...this.metadata }];
  }

  #isGranted(form: Json): boolean {
    if (form.grant_type === "refresh_token") return true;
    const challenge = createHash("sha256").update(String(form.code_verifier)).digest("base64url");
    const asked = this.#authorization;
    return challenge === asked.get("code_challenge") && form.redirect_uri === asked.get("redirect_uri");
  }

  #tokens(form: Json): Json {
    this.#tokenCount++;
    const accessToken = `access-${this.#tokenCount}`;
    this.#lab.tokens.set(accessToken, this.userName);
    // The library compares `exp` with the machine's clock, so it lies far ahead. It does not check the signature.
    const claims = { iss: this.issuer, aud: "console", sub: "ann", iat: 0, exp: 2 ** 40 };
    const payload = base64url({ ...claims, nonce: this.#authorization.get("nonce"), ...this.claims });
    return {
      token_type: "Bearer",
      access_token: accessToken,
      refresh_token: `refresh-${this.#tokenCount}`,
      expires_in: 600,
      ...(form.grant_type === "refresh_token" ? {} : { id_token: `${base64url({ alg: "RS256" })}.${payload}.c2ln` }),
      ...this.tokenMembers,
    };
  }
}
