// Interfaces between a broker's parts and their surroundings: the cluster's metadata, the channel to the active controller, quotas, and the
// verification of transactions and records. Parts depend on these interfaces, never on each other's implementation.
import type { MetadataDelta, MetadataImage } from "@blumfeld/core/controller";
import type { AppendRefused, LogConfig } from "@blumfeld/core/log";
import type { ApiKey, RequestOf, ResponseInitOf } from "@blumfeld/core/protocol";
import type { RequestContext } from "./request-context.ts";
import type { RequestOrigin } from "./security-interfaces.ts";

/** The cluster's metadata, as far as this node has received it. */
export interface MetadataSource {
  /**
   * The newest metadata image. New metadata changes this object itself, between two rounds of the event loop. The partitions and broker registrations in it
   * never change: new ones replace them.
   */
  readonly image: MetadataImage;
  /** Calls `listener` once for each change, in order. Returns a function that removes the listener. */
  onImage(listener: (delta: MetadataDelta, image: MetadataImage) => void): () => void;
}

/** Who sends a request to the controller (a client or a node), and the timeout of the request. */
export type ControllerOrigin = RequestOrigin & {
  readonly clientId: string | null;
  readonly timeoutMs: number;
  /** The API and version of the client's request, if this node forwards the request unchanged. The node that answers must use the same version. */
  readonly apiKey?: ApiKey;
  readonly apiVersion?: number;
  /** The connection on which the request has arrived at this node. */
  readonly connection?: { whenClosed(callback: () => void): () => void };
};

/** The channel to the active controller: a function call if the controller is in this process, otherwise a request to another node. */
export interface ControllerChannel {
  /** Resolves with the controller's answer, which may be an error. Rejects with RequestError if no active controller is found before the timeout. */
  request<Key extends ApiKey>(
    key: Key,
    request: RequestOf<Key>,
    origin: ControllerOrigin,
  ): Promise<ResponseInitOf<Key>>;
}

/**
 * Charges each request to its client's quotas, and computes the throttle time in ms (0 if no quota is exceeded). The response contains the throttle time, and
 * for that long the broker handles no further request of the connection.
 */
export interface QuotaHook {
  /** True if any client has a quota for request time (request_percentage). Otherwise the broker need not measure how long requests take. */
  readonly countsTime: boolean;
  /** Call this after a produce request, with the size of the request. Returns the throttle time. */
  onProduce(context: RequestContext, bytes: number): number;
  /**
   * Call this before `bytes` of records are read for a fetch. Returns the throttle time. If it is above 0, the response contains no records, and the client
   * fetches them after that time.
   */
  onFetch(context: RequestContext, bytes: number): number;
  /** Call this if `bytes` that `onFetch` has charged to the client's quota were not read after all. The client's quota gets them back. */
  undoFetch(context: RequestContext, bytes: number): void;
  /** How many bytes one response to a fetch may have under the client's quota. */
  fetchBytesMax(context: RequestContext): number;
  /** Call this after any request, with the time that its handler has spent on the event loop. Returns the throttle time. */
  onRequest(context: RequestContext, handlerMs: number): number;
}

export const noQuota: QuotaHook = {
  countsTime: false,
  onProduce: () => 0,
  onFetch: () => 0,
  undoFetch: () => {},
  fetchBytesMax: () => Number.POSITIVE_INFINITY,
  onRequest: () => 0,
};

/** Checks whether a transactional batch may be written to a partition (KIP-890). */
export interface TransactionVerifier {
  /**
   * Call this before a transaction's first batch is appended. Returns null if the batch may be appended at once. Otherwise resolves with 0 once the batch may
   * be appended, or with an error code.
   */
  verify(
    transactionalId: string | null,
    batch: {
      readonly topic: string;
      readonly partition: number;
      readonly producerId: number;
      readonly producerEpoch: number;
    },
    apiVersion: number,
  ): null | Promise<number>;
}

/** Checks produced records against the schemas of a Schema Registry, outside of the event loop. */
export interface SchemaValidator {
  /**
   * Whether `acceptsAtOnce` may accept some of this topic's batches. If false, it would accept none: call `check` instead, without decompressing the batch
   * first. `config`: the settings of the topic's log, which say what is checked against schemas.
   */
  knows(topic: string, config: LogConfig): boolean;
  /**
   * True if the records of the batch are known to fit their schemas, so that the batch may be appended without `check`. `records`: the decompressed records of
   * a compressed batch; undefined if it could not be decompressed.
   */
  acceptsAtOnce(batch: Buffer, records: Buffer | undefined, topic: string, config: LogConfig): boolean;
  /** Copies the batch, because its memory is reused after this round of the event loop, and checks the records of the copy against their schemas. */
  check(batch: Buffer, topic: string, config: LogConfig): SchemaCheck;
}

export interface SchemaCheck {
  /**
   * The validator's own copy of the batch. When the check is over, append this copy, because the memory of the original batch is reused. The validator does not
   * use the copy after that.
   */
  readonly batch: Buffer;
  /** Resolves with null if the batch may be appended, otherwise with the error for the producer. */
  readonly refusal: Promise<AppendRefused | null>;
  /**
   * Call this once the log has taken the batch or the batch was refused. After this round of the event loop, the memory of `batch` is reused for other batches.
   */
  release(): void;
}
