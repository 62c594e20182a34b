// Sends one HTTP request to an identity provider and reads its answer: JSON of limited length. Contacts only the given address and follows no redirects. Errors
// never contain what was sent or received.

import type { TlsMaterial } from "@blumfeld/core/base";
import type { JaasEntry } from "@blumfeld/core/security";
import { callHttp, type HttpFailure } from "../http/http-call.ts";
import { HttpClient } from "../http/http-client.ts";
import { type SecurityProblem, tlsMaterialFrom } from "./tls-material.ts";

const answerMsMax = 10_000;
export const tokenAnswerBytesMax = 128 * 1024;

/** Thrown if an identity provider did not return a token or keys. */
export class TokenRefused extends Error {
  override name = "TokenRefused";
}

export interface ProviderQuestion {
  readonly headers: Readonly<Record<string, string>>;
  /** The request's body. With a body the request is a POST, otherwise a GET. */
  readonly body?: string;
  /** The certificate authorities that are trusted for the identity provider's address. Null: those built into Node.js. */
  readonly tls: TlsMaterial | null;
}

export interface ProviderAnswer {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

/**
 * Sends a request to the provider and returns its answer. Does not follow redirects, since that would send the secret to another address. Throws TokenRefused
 * if the request fails or the answer is not a JSON object.
 */
export async function askProvider(url: string, { tls, ...request }: ProviderQuestion): Promise<ProviderAnswer> {
  const client = new HttpClient({ tls: () => tls });
  const method = request.body === undefined ? "GET" : "POST";
  const limits = { timeoutMs: answerMsMax, bytesMax: tokenAnswerBytesMax };
  const { json, status } = await callHttp(url, { ...request, ...limits, method, fetch: client.fetch })
    .catch(({ code, message }: HttpFailure) => {
      throw new TokenRefused(`the request to ${url} failed: ${code ?? message}`);
    })
    .finally(() => client.close());
  const body = json();
  if (typeof body === "object" && body !== null) return { status, body: body as Record<string, unknown> };
  throw new TokenRefused(`${url} returned status ${status} and no JSON object`);
}

/**
 * The certificate authorities that are trusted for the identity provider's address, from the `ssl.…` options of the login module, as in Java. Null without such
 * options.
 */
export function providerTls(options: JaasEntry["options"]): TlsMaterial | SecurityProblem | null {
  if (![...options.keys()].some((name) => name.startsWith("ssl."))) return null;
  return tlsMaterialFrom((name) => options.get(name) ?? null, "client");
}
