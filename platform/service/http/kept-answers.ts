// Keeps answers as they were sent, so that the next request for the same address costs little more than writing bytes to its socket. A route takes part if it
// can tell when its answers change (`RouteOptions.revision`). Only requests without credentials and without a body are answered from here: whoever shows
// credentials may see more or less than others.
import { mebibyte } from "@blumfeld/core/base";
import type { IncomingMessage, ServerResponse } from "@blumfeld/host/http";

/** The most characters of one cached answer. `keptCharsTotalMax` is the limit for all cached answers together. */
const keptCharsMax = 64 * 1024;
const keptCharsTotalMax = 16 * mebibyte;

export interface KeptAnswer {
  /** Call this each time the answer is sent: it records the request and how long it took. */
  readonly note: (request: IncomingMessage, ms: number) => void;
  readonly revision: () => number;
  /** What `revision` returned before the answer was made. If it returns something else now, the data has changed, and the answer is outdated. */
  readonly madeAt: number;
  /** The header `Accept` of the request, on which the type of the answer depends. */
  readonly accept: string | undefined;
  /** The response's headers in one list: a name, its value, the next name, and so on. */
  readonly headers: readonly string[];
  readonly body: string;
}

export class KeptAnswers {
  /** The cached answers, by the path and query of their requests. The oldest come first. */
  readonly #answers = new Map<string, KeptAnswer>();
  #chars = 0;

  /** The kept answer to this request. Null: the answer has to be made. */
  find(request: IncomingMessage): KeptAnswer | null {
    const kept = this.#answers.get(request.url!);
    if (kept === undefined || !canBeKept(request) || kept.accept !== request.headers.accept) return null;
    return kept.revision() === kept.madeAt ? kept : null;
  }

  keep(request: IncomingMessage, answer: KeptAnswer): void {
    const url = request.url!;
    const size = url.length + answer.body.length;
    if (size > keptCharsMax || !canBeKept(request)) return;
    this.#forget(url);
    this.#answers.set(url, answer);
    this.#chars += size;
    for (const oldest of this.#answers.keys()) {
      if (this.#chars <= keptCharsTotalMax) break;
      this.#forget(oldest);
    }
  }

  #forget(url: string): void {
    const known = this.#answers.get(url);
    if (known === undefined) return;
    this.#answers.delete(url);
    this.#chars -= url.length + known.body.length;
  }
}

/** Whether the answer can be kept for later requests: it must depend only on the address and the header `Accept`. */
function canBeKept({ headers, method, socket }: IncomingMessage): boolean {
  return (
    method === "GET" &&
    headers.authorization === undefined &&
    headers["content-length"] === undefined &&
    headers["transfer-encoding"] === undefined &&
    // Answers on encrypted connections are not kept for other clients. The client may have logged in with a certificate, so the answer may be only for this
    // user.
    !("encrypted" in socket)
  );
}

export function sendKept(response: ServerResponse, { body, headers }: Pick<KeptAnswer, "body" | "headers">): void {
  response.writeHead(200, headers as string[]);
  response.end(body);
}
