// Code that the parts of the admin client share. A failed call is retried as a whole. Each item of a call, such as one of several topics, gets an error of its
// own.
import { unlessAborted } from "@blumfeld/core/base";
import {
  type ApiKey,
  ErrorCode,
  type RequestInitOf,
  type ResponseOf,
  type ResponseReader,
} from "@blumfeld/core/protocol";
import { errorFromCode, KafkaError } from "../base/errors.ts";
import type { ClusterClient, CoordinatorKind } from "../connection/cluster-client.ts";

/** Options of every call: its timeout, and a signal that ends it. */
export interface CallOptions {
  /** How long the call may take with all its retries, in milliseconds. Default: the client's apiTimeoutMs. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** The versions of a request that may be sent. If the broker supports none of them, the request fails with UNSUPPORTED_VERSION. */
export interface Versions {
  readonly versionMin?: number;
  readonly versionMax?: number;
}

/** How a request is sent, and how its answer is read. */
export interface RequestForm<Key extends ApiKey> extends Versions {
  /** Reads the answer from its bytes, in place of the usual decoder. It is called again for each attempt that gets an answer. */
  readonly readAnswer?: ResponseReader<Key>;
  /** For a request to a certain broker: reject at the first failure, for example to ask another leader. Default: try again until the timeout. */
  readonly isSentOnce?: boolean;
  /** For a request to a group's coordinator: the response's error codes. If the coordinator has moved or is loading, the request is sent again. */
  readonly errorCodesOf?: (answer: ResponseOf<Key>) => readonly number[];
}

/** The result for one item of a call that is about several items. */
export interface ItemResult {
  /** Why the call failed for this item, such as one of several topics; null if it succeeded. */
  readonly error: KafkaError | null;
}

export function itemError(code: number, what: string, message?: string | null): KafkaError | null {
  return code === 0 ? null : errorFromCode(code, what, message);
}

export function throwItem(result: ItemResult): void {
  if (result.error !== null) throw result.error;
}

const coordinatorCodes: readonly number[] = [
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
];

const rememberedGroupsMax = 20_000;

export class AdminCalls {
  readonly cluster: ClusterClient;
  /** The coordinators that were found for many groups at once, by group. The cluster's client finds one at a time. */
  readonly #coordinators = new Map<string, number>();

  constructor(cluster: ClusterClient) {
    this.cluster = cluster;
  }

  /**
   * Sends a request to any broker, or to the active controller if the client is connected to controllers. `check` is called with each answer. If `check`
   * throws, the request has failed. It is sent again if the error is retriable.
   */
  any<Key extends ApiKey>(
    key: Key,
    body: RequestInitOf<Key>,
    options: CallOptions & RequestForm<Key>,
    check?: (answer: ResponseOf<Key>) => void,
  ): Promise<ResponseOf<Key>> {
    const { readAnswer, versionMax, versionMin } = options;
    const { cluster } = this;
    const attempt = (signal: AbortSignal): Promise<ResponseOf<Key>> =>
      cluster.context.options.endpointType === "controller"
        ? cluster.requestController(key, body, { signal, versionMax, versionMin, readAnswer })
        : cluster.requestAny(key, body, { signal, versionMax, versionMin, readAnswer });
    return this.#repeat(options, attempt, check);
  }

  /** Sends a request that only the controller can carry out. */
  controller<Key extends ApiKey>(
    key: Key,
    body: RequestInitOf<Key>,
    options: CallOptions,
    check?: (answer: ResponseOf<Key>) => void,
  ): Promise<ResponseOf<Key>> {
    return this.#repeat(options, (signal) => this.cluster.requestController(key, body, { signal }), check);
  }

  broker<Key extends ApiKey>(
    nodeId: number,
    key: Key,
    body: RequestInitOf<Key>,
    options: CallOptions & RequestForm<Key>,
    check?: (answer: ResponseOf<Key>) => void,
  ): Promise<ResponseOf<Key>> {
    const { readAnswer, versionMax, versionMin } = options;
    const attempt = async (signal: AbortSignal | undefined, timeoutMs?: number) =>
      (await this.cluster.request(nodeId, key, body, { signal, timeoutMs, versionMax, versionMin, readAnswer })).body;
    if (options.isSentOnce !== true) return this.#repeat(options, attempt, check);
    return unlessAborted(attempt(options.signal, options.timeoutMs), options.signal).catch((error: unknown) => {
      // The broker may have another address by now.
      this.cluster.metadata.requestRefresh();
      throw error;
    });
  }

  coordinator<Key extends ApiKey>(
    kind: CoordinatorKind,
    id: string,
    key: Key,
    body: RequestInitOf<Key>,
    options: CallOptions & Pick<RequestForm<Key>, "versionMax" | "errorCodesOf">,
    check?: (answer: ResponseOf<Key>) => void,
  ): Promise<ResponseOf<Key>> {
    const { errorCodesOf, versionMax } = options;
    const checkCoordinator = (answer: ResponseOf<Key>): void => {
      const code = errorCodesOf?.(answer).find((one) => coordinatorCodes.includes(one));
      if (code !== undefined) throw errorFromCode(code, `coordinator of ${kind} ${id}`);
    };
    const attempt = async (signal: AbortSignal): Promise<ResponseOf<Key>> => {
      const nodeId = kind === "group" ? this.rememberedCoordinator(id) : undefined;
      if (nodeId === undefined) return this.cluster.requestCoordinator(kind, id, key, body, { signal, versionMax });
      return (await this.cluster.request(nodeId, key, body, { signal, versionMax })).body;
    };
    return this.#repeat(options, attempt, check ?? checkCoordinator, () => this.forgetCoordinator(kind, id));
  }

  rememberCoordinator(groupId: string, nodeId: number): void {
    if (this.#coordinators.size >= rememberedGroupsMax) this.#coordinators.clear();
    this.#coordinators.set(groupId, nodeId);
  }

  rememberedCoordinator(groupId: string): number | undefined {
    const nodeId = this.#coordinators.get(groupId);
    return nodeId !== undefined && this.cluster.metadata.brokers.has(nodeId) ? nodeId : undefined;
  }

  forgetCoordinator(kind: CoordinatorKind, id: string): void {
    if (kind === "group") this.#coordinators.delete(id);
    this.cluster.forgetCoordinator(kind, id);
  }

  /**
   * The ids of the brokers that the cluster has now. The metadata is fetched again, because it may be minutes old: a list of groups or transactions would
   * silently lack those of a broker that has started since.
   */
  async brokerIds(options: CallOptions): Promise<number[]> {
    await this.#refreshMetadata(options);
    return [...this.cluster.metadata.brokers.keys()].sort((one, other) => one - other);
  }

  /** Fetches the metadata if the client knows no broker yet. Otherwise the first request to a broker would fail, because its address is unknown. */
  async learnBrokers(options: CallOptions): Promise<void> {
    if (this.cluster.metadata.brokers.size === 0) await this.#refreshMetadata(options);
  }

  #refreshMetadata({ signal, timeoutMs }: CallOptions): Promise<void> {
    return this.cluster.retrying((_, stop) => unlessAborted(this.cluster.metadata.refresh(), stop), {
      signal,
      timeoutMs,
    });
  }

  #repeat<Answer>(
    options: CallOptions,
    attempt: (signal: AbortSignal) => Promise<Answer>,
    check?: (answer: Answer) => void,
    beforeRetry?: () => void,
  ): Promise<Answer> {
    return this.cluster.retrying(
      async (_, signal) => {
        const answer = await attempt(signal);
        check?.(answer);
        return answer;
      },
      { signal: options.signal, timeoutMs: options.timeoutMs, beforeRetry },
    );
  }
}

/** Returns the result of `newer`, or of `older` if the broker does not support the version that `newer` needs. */
export async function orOlder<Result>(newer: () => Promise<Result>, older: () => Promise<Result>): Promise<Result> {
  try {
    return await newer();
  } catch (error) {
    if (error instanceof KafkaError && error.code === "UNSUPPORTED_VERSION") return older();
    throw error;
  }
}

/** Throws the error with this code, unless the code is 0. Use it in the `check` function of a request, which examines the answer. */
export function throwCode(code: number, what: string, message?: string | null): void {
  if (code !== 0) throw errorFromCode(code, what, message);
}

/**
 * Throws the first error after which the request should be sent again, and ignores all others. `codes`: the error codes in a broker's answer, one for each
 * item. Use this function in the `check` function of a request, which examines the answer.
 */
export function throwRetriable(codes: Iterable<number>, what: string): void {
  for (const code of codes) {
    if (code === 0) continue;
    const error = errorFromCode(code, what);
    if (error.retriable && retriedByAdmin.has(error.code)) throw error;
  }
}

/**
 * If an item of a broker's answer has one of these error codes, the admin client sends the request again. Kafka marks more errors as retriable, but an
 * administrator wants to see those at once.
 */
const retriedByAdmin: ReadonlySet<string> = new Set([
  "NOT_CONTROLLER",
  "NOT_LEADER_OR_FOLLOWER",
  "LEADER_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
  "NETWORK_EXCEPTION",
  "REQUEST_TIMED_OUT",
]);
