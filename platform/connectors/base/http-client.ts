// Sends HTTP requests and reads a bounded part of their answers. Follows no redirects, because the user has named one address and logins must not go to
// another. Repeats no request by itself.
import { Agent as PlainAgent, request as plainRequest } from "node:http";
import { Agent as SecureAgent, request as secureRequest } from "node:https";
import type { TlsMaterial } from "@blumfeld/core/base";
import { dialOptions } from "@blumfeld/host/transport";

export interface HttpAnswer {
  readonly status: number;
  /** The text of the response's body, or only its beginning if it was longer than `answerBytesMax`. */
  readonly text: string;
  /** The wait that the response's header `Retry-After` asks for. Null: it asks for none. */
  readonly retryAfterMs: number | null;
}

export interface HttpCall {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Buffer | null;
  /** How long it may take to connect to the server. */
  readonly connectMsMax: number;
  /** How long the server may send nothing, before its response and in the middle of it. */
  readonly silentMsMax: number;
  /**
   * How long the whole answer may take once there is a connection. Default: no limit, except that the server may not be silent for longer than `silentMsMax`.
   */
  readonly answerMsMax?: number;
  /** How many bytes of the response are read at most. */
  readonly answerBytesMax: number;
  /** Whether an answer of more than `answerBytesMax` is an error. If not, the beginning of the answer is returned, and the connection is closed. */
  readonly isWholeNeeded: boolean;
  readonly signal?: AbortSignal;
}

export class HttpClient {
  readonly #tls: TlsMaterial | null;
  readonly #agents = { plain: new PlainAgent({ keepAlive: true }), secure: new SecureAgent({ keepAlive: true }) };

  /** `tls`: the certificates for HTTPS. Null: those that Node.js trusts. */
  constructor(tls: TlsMaterial | null) {
    this.#tls = tls;
  }

  /** Resolves with the answer, whatever its status is. Rejects if there is none. */
  send(call: HttpCall): Promise<HttpAnswer> {
    const { answerMsMax, body, connectMsMax, headers, method, signal, silentMsMax, url, ...limits } = call;
    const isSecure = /^https:/i.test(url);
    const host = new URL(url).hostname.replace(/^\[|\]$/g, "");
    const length = body === null ? {} : { "Content-Length": String(Buffer.byteLength(body)) };
    return new Promise((resolve, reject) => {
      const request = (isSecure ? secureRequest : plainRequest)(url, {
        method,
        headers: { ...length, ...headers },
        agent: isSecure ? this.#agents.secure : this.#agents.plain,
        ...(signal === undefined ? {} : { signal }),
        ...(isSecure && this.#tls !== null ? dialOptions(host, this.#tls) : {}),
      });
      const late = (what: string, ms: number): NodeJS.Timeout =>
        setTimeout(() => request.destroy(new Error(`no ${what} within ${ms} ms`)), ms);
      let timer: NodeJS.Timeout | undefined = late("connection", connectMsMax);
      const isConnected = (): void => {
        clearTimeout(timer);
        timer = answerMsMax === undefined ? undefined : late("complete response", answerMsMax);
      };
      request.once("socket", (socket) => {
        if (socket.connecting) socket.once(isSecure ? "secureConnect" : "connect", isConnected);
        else isConnected();
      });
      request.once("close", () => clearTimeout(timer));
      request.setTimeout(silentMsMax, () => request.destroy(new Error(`it was silent for ${silentMsMax} ms`)));
      request.once("error", reject);
      request.once("response", (response) => {
        const { headers: answered, statusCode: status = 0 } = response;
        readText(response, limits).then(
          (text) => resolve({ status, text, retryAfterMs: retryAfterMs(answered["retry-after"]) }),
          reject,
        );
      });
      request.end(body ?? undefined);
    });
  }

  close(): void {
    for (const agent of Object.values(this.#agents)) agent.destroy();
  }
}

async function readText(
  response: AsyncIterable<Buffer>,
  { answerBytesMax, isWholeNeeded }: Pick<HttpCall, "answerBytesMax" | "isWholeNeeded">,
): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    chunks.push(chunk.subarray(0, answerBytesMax - bytes));
    bytes += chunk.length;
    if (bytes <= answerBytesMax) continue;
    if (isWholeNeeded) throw new Error(`its response is longer than ${answerBytesMax} bytes`);
    // Leaving this loop over the response closes the connection.
    break;
  }
  return Buffer.concat(chunks).toString();
}

function retryAfterMs(header: string | undefined): number | null {
  if (header === undefined) return null;
  const ms = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - Date.now();
  return Number.isNaN(ms) ? null : Math.max(0, ms);
}
