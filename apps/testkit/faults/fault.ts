// One fault that a test injects: which requests it applies to, how many of them, and how often it has applied so far. Knows nothing about connections.
import { nearestName } from "@blumfeld/core/model/settings";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import type { RequestView } from "./request-view.ts";

/** An API's name in Kafka: "Produce", "Fetch", "JoinGroup" … */
export type ApiName = keyof typeof ApiKey;
/** An error's name in Kafka: "NOT_LEADER_OR_FOLLOWER" … */
export type ErrorName = keyof typeof ErrorCode;

/** Selects requests of clients. A field that is left out matches every request. Faults never apply to requests between the cluster's own nodes. */
export interface FaultFilter {
  readonly api?: ApiName | readonly ApiName[];
  /** Matches requests that name this topic, even if they name others too. */
  readonly topic?: string | { readonly name: string };
  readonly clientId?: string;
  /** The id of the node that receives the request. */
  readonly nodeId?: number;
  /** The first matching request that the fault applies to, counted from 1. Default 1. */
  readonly nth?: number;
  /** The number of matching requests that the fault applies to, from the `nth` on. Infinity: all until `remove`. Default 1. */
  readonly times?: number;
}

/** What is lost: the request, which then has no effect, or the answer to a request that the broker has carried out. */
export type LostPart = "request" | "answer";

export type FaultAction =
  /** The client gets no more answers on this connection, as if the broker hung, so that its requests time out. */
  | { readonly kind: "drop"; readonly lose: LostPart }
  | { readonly kind: "disconnect"; readonly lose: LostPart }
  | { readonly kind: "delay"; readonly ms: number }
  | { readonly kind: "error"; readonly errorCode: number };

interface Waiter {
  readonly count: number;
  readonly resolve: () => void;
}

export class Fault {
  /** @internal */
  readonly action: FaultAction;
  readonly #filter: FaultFilter;
  readonly #apis: ReadonlySet<number> | null;
  readonly #first: number;
  readonly #last: number;
  readonly #onEnded: (fault: Fault) => void;
  #waiters: Waiter[] = [];
  #fittingCount = 0;
  #struck = 0;

  /** @internal */
  constructor(action: FaultAction, filter: FaultFilter, onEnded: (fault: Fault) => void) {
    checkNames(filter);
    const { api, nth = 1, times = 1 } = filter;
    this.action = action;
    this.#filter = filter;
    this.#apis = api === undefined ? null : new Set([api].flat().map((name) => apiKeyOf(name)));
    this.#first = positive("nth", nth);
    this.#last = this.#first + (times === Number.POSITIVE_INFINITY ? times : positive("times", times)) - 1;
    this.#onEnded = onEnded;
  }

  /** How many requests the fault has applied to so far. */
  get struckCount(): number {
    return this.#struck;
  }

  /** Resolves when the fault has applied to `count` requests. */
  hasStruck(count = 1): Promise<void> {
    if (this.#struck >= count) return Promise.resolve();
    return new Promise((resolve) => void this.#waiters.push({ count, resolve }));
  }

  /** Ends the fault. Further calls have no effect. */
  remove(): void {
    this.#onEnded(this);
  }

  [Symbol.dispose](): void {
    this.remove();
  }

  /** @internal Counts the request if the filter matches it. Returns whether the fault applies to it. */
  takes(request: RequestView, nodeId: number): boolean {
    if (!this.#fits(request, nodeId)) return false;
    this.#fittingCount++;
    if (this.#fittingCount < this.#first) return false;
    this.#struck++;
    if (this.#fittingCount >= this.#last) this.#onEnded(this);
    const done = this.#waiters.filter(({ count }) => count <= this.#struck);
    this.#waiters = this.#waiters.filter(({ count }) => count > this.#struck);
    for (const { resolve } of done) resolve();
    return true;
  }

  #fits(request: RequestView, nodeId: number): boolean {
    const { clientId, nodeId: wantedId, topic } = this.#filter;
    if (this.#apis !== null && !this.#apis.has(request.apiKey)) return false;
    if (wantedId !== undefined && wantedId !== nodeId) return false;
    if (clientId !== undefined && clientId !== request.clientId) return false;
    return topic === undefined || request.topics().has(typeof topic === "string" ? topic : topic.name);
  }
}

const filterNames: Readonly<Record<keyof FaultFilter, true>> = {
  api: true,
  topic: true,
  clientId: true,
  nodeId: true,
  nth: true,
  times: true,
};

function checkNames(filter: FaultFilter): void {
  for (const name of Object.keys(filter)) {
    if (name in filterNames) continue;
    throw new TypeError(`a fault has no option ${name}${hintOf(name, Object.keys(filterNames))}`);
  }
}

function positive(name: string, value: number): number {
  if (!Number.isInteger(value) || value < 1) throw new RangeError(`${name}=${value} is not an integer of 1 or more`);
  return value;
}

function apiKeyOf(name: ApiName): number {
  const key = (ApiKey as Readonly<Record<string, number>>)[name];
  if (key === undefined) throw new TypeError(`Kafka has no API ${name}${hintOf(name, Object.keys(ApiKey))}`);
  return key;
}

export function errorCodeOf(name: ErrorName): number {
  const code = (ErrorCode as Readonly<Record<string, number>>)[name];
  if (code === undefined) throw new TypeError(`Kafka has no error ${name}${hintOf(name, Object.keys(ErrorCode))}`);
  return code;
}

function hintOf(name: string, names: readonly string[]): string {
  const near = nearestName(name, names);
  return near === null ? "" : `; did you mean ${near}?`;
}
