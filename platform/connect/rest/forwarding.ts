// Sends requests to other workers: requests of users that only the leader can handle, and this worker's own requests to the leader, which are signed.
import { sleep, type Timers } from "@blumfeld/core/base";
import { callHttp, type HttpFetch, type HttpResponse } from "@blumfeld/host/http";
import { type Answer, answer, HttpError } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import type { LeaderCalls } from "../service/work-keeper.ts";
import type { Worker } from "../service/worker.ts";
import type { RestRequest } from "./route.ts";
import { signedHeaders } from "./session-signature.ts";

const forwardMsMax = 90_000;
/** How long a request waits for a leader while the group of workers rebalances. */
const leaderMsMax = 60_000;
const readMsMax = 5000;
const leaderPollMs = 50;
/** The headers of a user's request that are kept when it is forwarded to another worker. */
const headersPassedOn = ["accept", "authorization", "content-type"] as const;

/**
 * The query parameter that says how often a request was forwarded, as between Java's workers: the first worker adds `true`, the second `false`. A request with
 * `false` is not forwarded again.
 */
const forwardParameter = "forward";

/** The query parameter that says from which of a connector's configurations its tasks were made. Java's workers ignore it. */
export const configOffsetParameter = "blumfeld.config.offset";

export interface Place {
  /** The address of the worker that has to handle the request. Null: this worker handles it. */
  readonly url: string | null;
}

export interface ForwardingParts {
  readonly worker: Worker;
  readonly timers: Timers;
  /** The `fetch` for requests to the other workers. It trusts their certificates, and shows them this worker's certificate. */
  readonly peerFetch: HttpFetch;
  /** The algorithm that signs requests between workers (`inter.worker.signature.algorithm`). */
  readonly signatureAlgorithm: string;
}

export class Forwarding {
  readonly #parts: ForwardingParts;

  constructor(parts: ForwardingParts) {
    this.#parts = parts;
  }

  /** Waits until the group of workers has a leader, and returns the leader's address. */
  async leader(): Promise<Place> {
    const { timers, worker } = this.#parts;
    for (let leftMs = leaderMsMax; leftMs > 0; leftMs -= leaderPollMs) {
      if (worker.isLeader) return { url: null };
      if (worker.leaderUrl !== null) return { url: worker.leaderUrl };
      await sleep(timers, leaderPollMs);
    }
    throw new HttpError(409, "The workers are rebalancing, and there is no leader yet. Send the request again later.");
  }

  /** Answers the request here if this worker leads. Otherwise sends it to the leader, and returns the leader's answer. */
  async onLeader(request: RestRequest, handle: () => Promise<unknown>): Promise<unknown> {
    const { url } = await this.leader();
    return url === null ? handle() : this.forward(url, request);
  }

  /**
   * Sends the request to the worker at `url` and returns that worker's answer. If the request has succeeded, this worker first reads the config topic to its
   * end, so that it knows what the other worker has written.
   */
  async forward(url: string, request: RestRequest): Promise<Answer> {
    const { query } = request;
    const before = query.get(forwardParameter);
    if (before === "false")
      throw new HttpError(409, "The workers do not agree yet on who handles this request. Send it again.");
    query.set(forwardParameter, String(before === null));
    const headers: Record<string, string> = {};
    for (const name of headersPassedOn) {
      const value = request.headers[name];
      if (value !== undefined) headers[name] = value;
    }
    // The other worker cannot see a client's certificate.
    const authorization = await request.user.authorization();
    if (authorization !== null) headers.authorization = authorization;
    const response = await this.#send(
      `${withoutSlash(url)}${request.path}?${query}`,
      request.method,
      headers,
      request.body,
    );
    if (response.status < 300) await this.#parts.worker.readToEnd();
    const type = response.headers.get("content-type");
    const location = response.headers.get("location");
    const bytes = response.body;
    return answer({
      status: response.status,
      headers: {
        ...(type === null ? {} : { "content-type": type }),
        ...(location === null ? {} : { location: request.origin + new URL(location).pathname }),
      },
      body: bytes.length === 0 ? null : bytes,
    });
  }

  /** Gets JSON from another worker as the request's user. Null if that worker has no such route. */
  async read(url: string, path: string, request: RestRequest): Promise<unknown> {
    const authorization = (await request.user.authorization()) ?? request.headers.authorization;
    const headers: Record<string, string> = authorization === undefined ? {} : { authorization };
    const response = await this.#send(withoutSlash(url) + path, "GET", headers, undefined, readMsMax);
    if (response.status === 404) return null;
    if (response.status >= 300) throw new Error(`The worker at ${url} responded with ${response.status}.`);
    return JSON.parse(response.text());
  }

  /**
   * The requests that this worker sends to the leader of the Connect cluster: to store the configurations of tasks, and to fence the producers of old tasks.
   */
  get leaderCalls(): LeaderCalls {
    return {
      setTaskConfigs: (connector: string, taskConfigs: readonly Config[], configOffset: number) =>
        this.#ask(
          "POST",
          `/connectors/${encodeURIComponent(connector)}/tasks`,
          JSON.stringify(taskConfigs),
          `&${configOffsetParameter}=${configOffset}`,
        ),
      fence: (connector: string) => this.#ask("PUT", `/connectors/${encodeURIComponent(connector)}/fence`, ""),
    };
  }

  async #ask(method: string, path: string, text: string, moreQuery = ""): Promise<void> {
    const { signatureAlgorithm, worker } = this.#parts;
    const { url } = await this.leader();
    const { sessionKey } = worker.config;
    if (url === null) throw new Error("this worker has become the leader; the call is made again");
    const body = Buffer.from(text);
    const signed = sessionKey === null ? {} : signedHeaders(body, sessionKey, signatureAlgorithm);
    const headers = { "content-type": "application/json", ...signed };
    const response = await this.#send(
      `${withoutSlash(url)}${path}?${forwardParameter}=false${moreQuery}`,
      method,
      headers,
      body,
    );
    const answered = response.text();
    if (response.status >= 300)
      throw new Error(`${method} ${path}: the leader responded with ${response.status} ${answered}`);
  }

  #send(
    url: string,
    method: string,
    headers: Record<string, string>,
    body: Buffer | undefined,
    timeoutMs = forwardMsMax,
  ): Promise<HttpResponse> {
    const request = { method, headers, body: method === "GET" ? null : (body ?? null), timeoutMs };
    return callHttp(url, { ...request, fetch: this.#parts.peerFetch }).catch((cause: Error) => {
      throw new HttpError(500, `The worker at ${new URL(url).origin} could not be reached: ${cause.message}`, {
        cause,
      });
    });
  }
}

const withoutSlash = (url: string): string => url.replace(/\/$/, "");
