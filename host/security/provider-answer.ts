// Sends one HTTP request to an identity provider and reads its answer: JSON of limited length. Contacts only the given address and follows no redirects. Errors
// never contain what was sent or received.
import { type IncomingMessage, request as requestPlain } from "node:http";
import { request as requestSecured } from "node:https";
import type { TlsMaterial } from "@blumfeld/core/base";
import type { JaasEntry } from "@blumfeld/core/security";
import { dialOptions } from "../transport/tls-context.ts";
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
export async function askProvider(url: string, question: ProviderQuestion): Promise<ProviderAnswer> {
  const parts: Buffer[] = [];
  let bytes = 0;
  let status: number;
  try {
    const answer = await answerTo(new URL(url), question);
    status = answer.statusCode ?? 0;
    for await (const part of answer as AsyncIterable<Buffer>) {
      bytes += part.length;
      if (bytes > tokenAnswerBytesMax) throw new TokenRefused(`${url} returned more than ${tokenAnswerBytesMax} bytes`);
      parts.push(part);
    }
  } catch (error) {
    if (error instanceof TokenRefused) throw error;
    const { code, name } = error as NodeJS.ErrnoException;
    throw new TokenRefused(
      `the request to ${url} failed: ${name === "AbortError" ? `no response in ${answerMsMax} ms` : (code ?? name)}`,
    );
  }
  try {
    const body: unknown = JSON.parse(Buffer.concat(parts).toString("utf8"));
    if (typeof body === "object" && body !== null) return { status, body: body as Record<string, unknown> };
  } catch {
    // The answer is not valid JSON. The error that is thrown below says so.
  }
  throw new TokenRefused(`${url} returned status ${status} and no JSON object`);
}

function answerTo(url: URL, { body, headers, tls }: ProviderQuestion): Promise<IncomingMessage> {
  const request = url.protocol === "https:" ? requestSecured : requestPlain;
  const host = url.hostname.replace(/^\[|\]$/g, "");
  return new Promise((resolve, reject) => {
    request(
      url,
      {
        method: body === undefined ? "GET" : "POST",
        headers: { ...headers, ...(body === undefined ? {} : { "content-length": Buffer.byteLength(body) }) },
        agent: false,
        signal: AbortSignal.timeout(answerMsMax),
        ...(tls === null ? {} : dialOptions(host, tls)),
      },
      resolve,
    )
      .once("error", reject)
      .end(body);
  });
}

/**
 * The certificate authorities that are trusted for the identity provider's address, from the `ssl.…` options of the login module, as in Java. Null without such
 * options.
 */
export function providerTls(options: JaasEntry["options"]): TlsMaterial | SecurityProblem | null {
  if (![...options.keys()].some((name) => name.startsWith("ssl."))) return null;
  return tlsMaterialFrom((name) => options.get(name) ?? null, "client");
}
