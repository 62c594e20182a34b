// A `fetch` for tests of the catalog's client: it notes each request, and answers from a list.
import type { HttpFetch, HttpFetchInit } from "@blumfeld/host/http";

/** A body that is no string is sent as JSON. An error stands for a failed connection. */
export type Reply = readonly [status: number, body: unknown] | Error;

export const uri = "http://127.0.0.1:1/api";

export class ScriptedServer {
  readonly requests: (HttpFetchInit & { readonly url: string })[] = [];
  readonly #replies: Reply[];

  constructor(replies: readonly Reply[]) {
    this.#replies = [...replies];
  }

  /** Such as `GET /v1/config`. */
  get lines(): string[] {
    return this.requests.map(({ method, url }) => `${method} ${url.replace(uri, "")}`);
  }

  readonly fetch: HttpFetch = async (url, init) => {
    this.requests.push({ ...init, url });
    const reply = this.#replies.shift() ?? new Error(`no reply is left for ${url}`);
    if (reply instanceof Error) throw reply;
    const [status, body] = reply;
    const bytes = Buffer.from(typeof body === "string" ? body : JSON.stringify(body));
    async function* pieces(): AsyncGenerator<Buffer> {
      yield bytes;
    }
    return { status, headers: { get: () => null }, body: pieces() };
  };
}
