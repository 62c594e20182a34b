// Gets access tokens from an identity provider. Fetches one when a login needs it and reuses it for most of its lifetime, or until it expires if the provider
// is down. Errors name the address and the provider's error, never a secret or a token.

import { type TlsMaterial, timedOut, within } from "@blumfeld/core/base";
import { systemTimers } from "../process/system-timers.ts";
import { askProvider, TokenRefused } from "./provider-answer.ts";
import type { TokenRequest } from "./token-request.ts";

export interface TokenSourceOptions {
  readonly url: string;
  /** Called before each token request; returns what to send. */
  readonly request: () => TokenRequest | Promise<TokenRequest>;
  /** The certificate authorities that are trusted for `url`. Null: those built into Node.js. */
  readonly tls: TlsMaterial | null;
}

interface Token {
  readonly text: string;
  readonly renewMs: number;
  readonly endMs: number;
}

/** After this fraction of a token's lifetime, the next login fetches a new one (sasl.login.refresh.window.factor). */
const keptShare = 0.8;
/** How long a login waits for a new token while the old one is still valid. After that, it uses the old one. */
const renewalMsMax = 1_000;

/**
 * Returns a function that gives a valid token: the one that it already has, or a new one from the provider. That function throws TokenRefused if it has no
 * valid token and the provider does not return one.
 */
export function tokenSource(options: TokenSourceOptions): () => Promise<string> {
  let kept: Token | null = null;
  let fetching: Promise<Token> | null = null;
  return async () => {
    if (kept !== null && Date.now() < kept.renewMs) return kept.text;
    fetching ??= fetchToken(options)
      .then((token) => {
        kept = token;
        return token;
      })
      .finally(() => {
        fetching = null;
      });
    const old = kept;
    if (old === null || Date.now() >= old.endMs) return (await fetching).text;
    const next = await within(systemTimers, renewalMsMax, fetching).catch(() => old);
    return (next === timedOut ? old : next).text;
  };
}

async function fetchToken({ request, tls, url }: TokenSourceOptions): Promise<Token> {
  const { authorization, body } = await request();
  const headers: Record<string, string> = {
    accept: "application/json",
    "cache-control": "no-cache",
    "content-type": "application/x-www-form-urlencoded",
  };
  if (authorization !== null) headers.authorization = authorization;
  const answer = await askProvider(url, { headers, body, tls });
  const { access_token, error, expires_in: expiresSeconds, id_token } = answer.body;
  const text = [access_token, id_token].find((one) => typeof one === "string" && one.trim() !== "") as
    | string
    | undefined;
  if ((answer.status !== 200 && answer.status !== 201) || text === undefined) {
    const why = typeof error === "string" ? ` (${error.slice(0, 100)})` : "";
    throw new TokenRefused(`${url} returned no token: status ${answer.status}${why}`);
  }
  const nowMs = Date.now();
  const endMs = typeof expiresSeconds === "number" ? nowMs + expiresSeconds * 1000 : (endOf(text) ?? nowMs);
  return { text: text.trim(), renewMs: nowMs + (endMs - nowMs) * keptShare, endMs };
}

/** When the JWT expires, in milliseconds since 1970; null if the token is not a JWT or has no expiry time. */
function endOf(token: string): number | null {
  try {
    const claims: unknown = JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString("utf8"));
    const { exp } = claims as { readonly exp?: unknown };
    return typeof exp === "number" ? exp * 1000 : null;
  } catch {
    return null;
  }
}
