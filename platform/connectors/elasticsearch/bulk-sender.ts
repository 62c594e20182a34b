// Sends operations to Elasticsearch in bulk requests until the cluster has written or refused each of them. Requests that fail for a temporary reason are
// repeated without limit. `onAway` is called if that takes long, and the caller decides how long to wait.
import { failureClassOf, type Logger } from "@blumfeld/core/base";
import { Change } from "../base/change.ts";
import { retryWaitMs } from "../base/retry-wait.ts";
import { explanation, fateOfRequest, type ItemAnswer, isOfCluster, type Outcome, outcomeOf } from "./answer.ts";
import type { Indices } from "./indices.ts";
import type { Operation } from "./operation.ts";
import type { SearchClient } from "./search-client.ts";

export interface BulkSenderParts {
  readonly client: SearchClient;
  /** Creates missing indices. Null if the connector does not create any. */
  readonly indices: Indices | null;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  readonly retriesMax: number;
  readonly retryMs: number;
  /** `conflict`: why the index has kept a document with a higher version instead; null if it has not. */
  readonly onWritten: (operation: Operation, conflict: string | null) => void;
  /**
   * Called when the cluster refuses a document, which is then not sent again. Resolves with true if the record needs no more work. Resolves with false if its
   * offset must not be committed, so that the record is read again after a restart.
   */
  readonly onRefused: (operation: Operation, reason: string) => Promise<boolean>;
  /** Called if a request cannot succeed until somebody changes the configuration or the cluster. */
  readonly onFailed: (reason: string) => void;
  /** Called with the reason when requests have failed more than `retriesMax` times, and with null when they succeed again. */
  readonly onAway: (reason: string | null) => void;
}

/**
 * The fields of a bulk response that are read. The request asks for these only: otherwise Elasticsearch would repeat the index, id and shard of every document.
 */
const answerFields =
  "errors,error,items.*.status,items.*.error.type,items.*.error.reason,items.*.error.caused_by.reason";
const path = `/_bulk?filter_path=${answerFields}`;

interface BulkAnswer {
  readonly errors?: boolean;
  readonly items?: readonly Readonly<Record<string, ItemAnswer>>[];
  readonly error?: ItemAnswer["error"] | string;
}

export class BulkSender {
  readonly #parts: BulkSenderParts;
  readonly #pauses = new Change();
  readonly #requests = new Set<Promise<unknown>>();
  /** The calls of `send` whose request has failed as a whole, until they end. */
  readonly #stalled = new Set<Promise<void>>();
  readonly #dropped = new WeakSet<Operation>();

  constructor(parts: BulkSenderParts) {
    this.#parts = parts;
  }

  /** Resolves when each operation is written, refused or dropped, or when the task ends. */
  async send(operations: readonly Operation[]): Promise<void> {
    // While requests fail as a whole, new ones would fail too, and would then overtake those that wait for a retry.
    while (this.#stalled.size > 0) await Promise.allSettled([...this.#stalled]);
    if (this.#parts.signal.aborted) return;
    const sending: Promise<void> = this.#send(operations, () => this.#stalled.add(sending)).finally(() =>
      this.#stalled.delete(sending),
    );
    await sending;
  }

  async #send(operations: readonly Operation[], onStalled: () => void): Promise<void> {
    const { retriesMax, retryMs, signal } = this.#parts;
    let rest = operations;
    let isAway = false;
    for (let attempt = 1; ; attempt++) {
      // Leave out dropped operations before each request, because operations may also be dropped while this method waits.
      rest = rest.filter((operation) => !this.#dropped.has(operation));
      const outcome = rest.length === 0 ? null : await this.#request(rest);
      if (isAway && (outcome === null || outcome === "split" || outcome.retry.length === 0)) this.#parts.onAway(null);
      if (outcome === null) return;
      if (outcome === "split") {
        const middle = rest.length >> 1;
        await this.#send(rest.slice(0, middle), onStalled);
        return this.#send(rest.slice(middle), onStalled);
      }
      if (outcome.retry === rest) onStalled();
      await this.#settle(rest, outcome);
      rest = outcome.retry;
      if (rest.length === 0) return;
      const { logger } = this.#parts;
      logger.warn({ attempt, documents: rest.length, reason: outcome.retryReason }, "documents are sent again");
      isAway = attempt > retriesMax;
      if (isAway) this.#parts.onAway(outcome.retryReason);
      await this.#pauses.wait(retryWaitMs(retryMs, attempt), signal);
      if (signal.aborted) return;
    }
  }

  /** Sends one request with these operations, and notes that it is in progress, so that `drop` can wait for it. */
  async #request(operations: readonly Operation[]): Promise<Outcome | "split"> {
    const request = this.#attempt(operations);
    this.#requests.add(request);
    try {
      return await request;
    } finally {
      this.#requests.delete(request);
    }
  }

  /** Does not send these operations again, and resolves when no request with them is in flight. */
  async drop(operations: Iterable<Operation>): Promise<void> {
    for (const operation of operations) this.#dropped.add(operation);
    this.#pauses.notify();
    await Promise.allSettled(this.#requests);
  }

  async #settle(sent: readonly Operation[], { conflicts, failed, refused, retry }: Outcome): Promise<void> {
    if (failed.length > 0) this.#parts.onFailed(`${failed[0]!.operation.index}: ${failed[0]!.reason}`);
    const open = new Set(retry);
    for (const { operation } of failed) open.add(operation);
    for (const { operation, reason } of refused)
      if (!(await this.#parts.onRefused(operation, reason))) open.add(operation);
    for (const operation of sent)
      if (!open.has(operation)) this.#parts.onWritten(operation, conflicts?.get(operation) ?? null);
  }

  /**
   * Sends the operations in one request. Returns `split` if the request is too large, or if the cluster refuses it because one of the operations is wrong. The
   * caller then sends the operations in smaller requests.
   */
  async #attempt(operations: readonly Operation[]): Promise<Outcome | "split"> {
    let status: number;
    let answer: BulkAnswer;
    try {
      await this.#ensureIndices(operations);
      const body = operations.map(({ lines }) => lines).join("");
      const { status: answered, text } = await this.#parts.client.request("POST", path, body, "application/x-ndjson");
      status = answered;
      answer = parsed(text);
    } catch (error) {
      const reason = (error as Error).message;
      if (failureClassOf(error) !== "configuration")
        return { retry: operations, refused: [], failed: [], retryReason: reason };
      return {
        retry: [],
        refused: [],
        failed: operations.map((operation) => ({ operation, reason })),
        retryReason: "",
      };
    }
    if (status === 200 && Array.isArray(answer.items)) {
      if (answer.errors === false) return { retry: [], refused: [], failed: [], retryReason: "" };
      const items = answer.items.map((item): ItemAnswer => Object.values<ItemAnswer>(item ?? {})[0] ?? { status: 500 });
      return this.#withIndices(outcomeOf(operations, items), items);
    }
    const whole = wholeAnswer(status, answer);
    const fate = fateOfRequest(whole);
    if ((fate === "refused" || status === 413) && operations.length > 1) return "split";
    const reason = explanation(whole);
    if (fate !== "retry")
      return {
        retry: [],
        refused: [],
        failed: [],
        retryReason: "",
        [fate]: operations.map((operation) => ({ operation, reason })),
      };
    this.#parts.client.changeNode();
    const advice =
      status === 413 ? "; raise the limit on the size of requests, in the cluster or in the proxy before it" : "";
    return {
      retry: operations,
      refused: [],
      failed: [],
      retryReason: `the request got no response about its documents: ${reason}${advice}`,
    };
  }

  #withIndices(outcome: Outcome, items: readonly ItemAnswer[]): Outcome {
    if (items.some(({ error }) => error?.type === "index_not_found_exception"))
      for (const { index } of outcome.retry) this.#parts.indices?.forget(index);
    return outcome;
  }

  /**
   * Creates the indices that these operations need and that are not known to exist. This is checked before each request, because somebody may have deleted an
   * index since it was created.
   */
  async #ensureIndices(operations: readonly Operation[]): Promise<void> {
    const { indices } = this.#parts;
    if (indices === null) return;
    for (const { index, kind, record } of operations) {
      if (kind === "delete" || indices.isKnown(index)) continue;
      const refusal = await indices.ensure(index, record);
      if (refusal === null) continue;
      const whole = wholeAnswer(refusal.status, parsed(refusal.text));
      const reason = explanation(whole);
      if (isOfCluster(whole) && refusal.status < 500 && refusal.status !== 429)
        this.#parts.onFailed(`the index ${index} cannot be created: ${reason}`);
      throw new Error(`the index ${index} cannot be created: ${reason}`);
    }
  }
}

function wholeAnswer(status: number, { error }: BulkAnswer): ItemAnswer {
  if (error === undefined || error === null) return { status };
  return { status, error: typeof error === "string" ? { reason: `status ${status}: ${error}` } : error };
}

/** Parses a response. If it is not JSON, returns the beginning of its text as the error: a proxy before the cluster may have answered with a page. */
function parsed(text: string): BulkAnswer {
  try {
    return (JSON.parse(text) ?? {}) as BulkAnswer;
  } catch {
    return { error: text.slice(0, 200) };
  }
}
