// Calls the REST API of a Connect worker: this project's, or one written in Java.
import { basicAuthorization, callHttp, type HttpFetch } from "@blumfeld/host/http";
import type { ShownNotice } from "@blumfeld/service/notices";

export interface ConnectConnection {
  /** The address of any worker of the Connect cluster, such as `http://127.0.0.1:8083`. */
  readonly url: string;
  /** For HTTP Basic authentication, as USER:PASSWORD. */
  readonly login?: string | undefined;
  /** A bearer token. If it is set, `login` is not used. */
  readonly token?: string | undefined;
  /** A replacement for the `fetch` of Node.js, such as one that trusts a private certificate authority. */
  readonly fetch?: HttpFetch | undefined;
}

interface PartStatus {
  readonly state: string;
  readonly worker_id: string;
  readonly version?: string | null;
  /** If the connector or task is FAILED: the error with its stack. */
  readonly trace?: string;
}

export interface ShownStatus {
  readonly name: string;
  readonly type: string;
  readonly connector: PartStatus;
  readonly tasks: readonly (PartStatus & { readonly id: number })[];
  /** Missing if there are none, and with Java's worker. */
  readonly notices?: readonly ShownNotice[];
}

/** Thrown if the worker has refused a call, or could not be reached. */
export class ConnectCallError extends Error {
  override readonly name = "ConnectCallError";
  /** The HTTP status of the worker's answer; 0 if there was no answer. */
  readonly status: number;
  readonly nextStep: string;

  constructor(message: string, status: number, nextStep = nextSteps[status] ?? "") {
    super(message);
    this.status = status;
    this.nextStep = nextStep;
  }
}

const nextSteps: Readonly<Record<number, string>> = {
  401: "log in with a user and a password, or with a token that is still valid",
  403: "log in as a user with the permission for this",
  409: "try again in a moment, or choose another name if the connector exists already",
};

export const callMsMax = 120_000;

export class ConnectClient {
  readonly #url: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #fetch: HttpFetch | undefined;

  constructor({ fetch, login, token, url }: ConnectConnection) {
    this.#fetch = fetch;
    this.#url = url.replace(/\/+$/, "");
    const basic = login === undefined ? null : basicAuthorization(login);
    const authorization = token === undefined ? basic : `Bearer ${token}`;
    this.#headers = { accept: "application/json", ...(authorization === null ? {} : { authorization }) };
  }

  /** Sends any request. Resolves with the parsed answer; null if it has no body. Rejects with a ConnectCallError. */
  async call(method: string, path: string, body?: unknown): Promise<unknown> {
    const response = await callHttp(this.#url + path, {
      fetch: this.#fetch,
      method,
      headers: { ...this.#headers, ...(body === undefined ? {} : { "content-type": "application/json" }) },
      body: body === undefined ? null : JSON.stringify(body),
      timeoutMs: callMsMax,
    }).catch(({ message }: Error) => {
      const nextStep = "start a worker with `blum start --with connect` or `blum connect start`";
      throw new ConnectCallError(`no Connect worker responds at ${this.#url}: ${message}`, 0, nextStep);
    });
    const answered = response.body.length === 0 ? null : (response.json() ?? response.text());
    if (response.ok) return answered;
    // A SQL gateway, which has the routes for secrets too, lists its errors.
    const { errors, message = errors?.[0] } = (answered ?? {}) as {
      readonly errors?: string[];
      readonly message?: string;
    };
    throw new ConnectCallError(message ?? `${this.#url} responded with ${response.status}`, response.status);
  }

  async connectors(): Promise<readonly ShownStatus[]> {
    const all = (await this.call("GET", "/connectors?expand=status")) as Record<string, { status?: ShownStatus }>;
    const statuses = Object.values(all).flatMap(({ status }) => status ?? []);
    return statuses.sort((left, right) => (left.name < right.name ? -1 : 1));
  }

  async status(connector: string): Promise<ShownStatus> {
    return (await this.call("GET", `${pathOf(connector)}/status`)) as ShownStatus;
  }

  /** Dismisses the notice with this subject or, with null, all stored ones. Resolves with their subjects. */
  async dismissNotices(connector: string, subject: string | null): Promise<readonly string[]> {
    const query = subject === null ? "" : `?${new URLSearchParams({ subject })}`;
    return ((await this.call("DELETE", `${pathOf(connector)}/notices${query}`)) as { dismissed: string[] }).dismissed;
  }
}

/** The path of a connector in a worker's REST API. */
export const pathOf = (connector: string): string => `/connectors/${encodeURIComponent(connector)}`;
