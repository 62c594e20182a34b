// The HTTP source: polls a JSON API page by page. A source offset is the offset of a request, and how many records of
// its response are sent already, so a task can continue in the middle of a page.
//
// An *entity* is one collection of the API, from `entity.names`. Each has its own offset and its own time for the next
// request.

import {
  defineSource,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
  type TaskReport,
} from "@blumfeld/connect";
import { plainFromJson } from "@blumfeld/connect/data";
import { isOutageStatus, isUnavailable, mebibyte, sleep } from "@blumfeld/core/base";
import { callHttp, HttpClient, type HttpResponse } from "@blumfeld/host/http";
import { systemTimers } from "@blumfeld/host/process";
import { earliestMs } from "../base/earliest.ts";
import { retryWaitMs, waitMsMax } from "../base/retry-wait.ts";
import { tlsFrom } from "../base/tls.ts";
import { type Login, loginFor } from "./login.ts";
import { retryAfterMs } from "./sink.ts";
import { sourceProblems, sourceSettings } from "./source-settings.ts";
import { hasStatus, parseStatusCodes } from "./status-codes.ts";
import { parseHeaders } from "./template.ts";

type Context = SourceTaskContext<typeof sourceSettings>;
/** One collection of the API. Each is a source partition, and is polled on its own schedule. */
interface Entity {
  readonly entityName: string;
  /** When a page was requested that had no next one. A short or empty page may have one, so it proves nothing. */
  completeUpToMs: number | null;
  hasNextPage: boolean;
  /** The offset for the next request, and how many records of its response are sent already. */
  at: { offset: string; sent: number };
  /** When the next request is due, by `performance.now`. */
  dueMs: number;
  /** How many requests in a row have failed. */
  failures: number;
  /** When the first of them failed, by `performance.now`. */
  failedMs: number;
}
/** A poll waits no longer than this, so that the worker can stop or pause the task. */
const pollMsMax = 1000;
const responseBytesMax = 32 * mebibyte;

export const httpSource = defineSource({
  kind: "source",
  name: "HttpSource",
  otherNames: ["io.confluent.connect.http.HttpSourceConnector"],
  version: "1.0.0",
  settings: sourceSettings,
  validate: sourceProblems,
  dryRunCost: (config) =>
    /post/i.test(config["http.request.method"] ?? "")
      ? "The dry run has sent one POST request. If the API hands out each record only once, the connector will not get those of that response."
      : null,
  start: () => ({ taskConfigs: () => [{}] }),
  async startTask(context) {
    const { settings } = context;
    const names = settings.get("entity.names");
    const partitions = (names.length > 0 ? names : [""]).map((entityName) => ({ entityName }));
    const stored = await context.offsets(partitions);
    const isCounting = /^simple/i.test(settings.get("http.offset.mode"));
    const initialOffset = settings.get("http.initial.offset") || (isCounting ? "0" : "");
    const entities = partitions.map(({ entityName }, index) => ({
      entityName,
      at: { offset: String(stored[index]?.offset ?? initialOffset), sent: Number(stored[index]?.sent ?? 0) },
      completeUpToMs: null,
      hasNextPage: false,
      dueMs: 0,
      failures: 0,
      failedMs: 0,
    }));
    return new HttpSourceTask(context, entities);
  },
});

/** Follows a JSON pointer (RFC 6901). Undefined if nothing is there. */
function valueAt(json: unknown, pointer: string): unknown {
  const names = pointer
    .split("/")
    .slice(1)
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));
  return names.reduce(
    (value, name) => (Object.hasOwn(Object(value), name) ? (value as Record<string, unknown>)[name] : undefined),
    json,
  );
}

/** Replaces the placeholders for the offset and the entity's name. `encode` escapes the values for their place. */
const fillTemplate = (
  template: string,
  { at, entityName }: Entity,
  encode: (text: string) => string = String,
): string =>
  template.replace(/\$\{(offset|entityName)\}/g, (_, name) => encode(name === "offset" ? at.offset : entityName));

class HttpSourceTask implements SourceTask {
  readonly #context: Context;
  readonly #entities: readonly Entity[];
  readonly #client: HttpClient;
  readonly #login: Login;
  /** Why the last request of each entity has failed. */
  readonly #problems = new Map<Entity, string>();
  #hasRequested = false;

  constructor(context: Context, entities: readonly Entity[]) {
    const { config, settings, signal } = context;
    const tls = tlsFrom(config, "https.");
    const responseMsMax = settings.get("http.request.timeout.ms");
    this.#context = context;
    this.#entities = entities;
    this.#client = new HttpClient({
      tls: () => tls,
      connectMsMax: settings.get("http.connect.timeout.ms"),
      silentMsMax: responseMsMax,
      responseMsMax,
    });
    this.#login = loginFor(settings, this.#client, signal);
  }

  /** A page with new records may need another one after it to show that it was the last. */
  get pollIntervalMs(): number {
    return 2 * this.#context.settings.get("request.interval.ms");
  }

  completeUpToMs(): number | null {
    return earliestMs(this.#entities.map(({ completeUpToMs }) => completeUpToMs));
  }

  /** A backlog looks the same as an API that always has a next page. */
  get isEndHidden(): boolean {
    return this.#problems.size === 0 && this.#entities.some(({ hasNextPage }) => hasNextPage);
  }

  report(): TaskReport {
    return { notice: this.#problems.values().next().value ?? null, measures: [] };
  }

  /**
   * Sends one request, for the entity that is due first, and returns its new records. Returns none if no entity is due
   * within `pollMsMax`, or if the request has failed and will be repeated.
   */
  async poll(): Promise<SourceRecord[]> {
    const { settings, signal } = this.#context;
    // A dry run sends only one POST, because a POST may take what it returns out of the other system.
    if (this.#isLimitedToOneRequest && this.#hasRequested) return [];
    const entity = this.#entities.reduce((one, other) => (other.dueMs < one.dueMs ? other : one));
    const waitMs = Math.ceil(entity.dueMs - performance.now());
    if (waitMs > 0) await sleep(systemTimers, Math.min(waitMs, pollMsMax), signal);
    if (waitMs > pollMsMax) return [];
    this.#hasRequested = true;
    const askedMs = Date.now();
    const response = await this.#request(entity).catch((error: Error) => error);
    if (signal.aborted) return [];
    if (response instanceof Error || response.status >= 300) {
      this.#scheduleRetry(entity, response);
      return [];
    }
    entity.failures = 0;
    this.#problems.delete(entity);
    entity.dueMs = performance.now() + settings.get("request.interval.ms");
    if (response.status !== 204) return this.#records(entity, plainFromJson(response.text()), askedMs);
    entity.hasNextPage = false;
    entity.completeUpToMs = askedMs;
    return [];
  }

  /** A dry run sends only one POST, because a POST may take what it returns out of the other system. */
  get #isLimitedToOneRequest(): boolean {
    const { isDryRun, settings } = this.#context;
    return isDryRun === true && /post/i.test(settings.get("http.request.method"));
  }

  /**
   * Sets the time at which a failed request is repeated. Throws if it must not be repeated, which fails the task. An
   * outage has no limit unless the user has set one.
   */
  #scheduleRetry(entity: Entity, failure: HttpResponse | Error): void {
    const { config, isDryRun, logger, outageMsMax = -1, settings } = this.#context;
    const isUnreachable = failure instanceof Error;
    const problem = isUnreachable
      ? `failed: ${failure.message}`
      : `responded with ${failure.status}: ${failure.text().slice(0, 500)}`;
    const error = `${new URL(settings.get("url")).origin} ${problem}`;
    const retryOn = parseStatusCodes(settings.get("retry.on.status.codes")) ?? [];
    const mayRetry = isUnreachable || hasStatus(retryOn, failure.status);
    // A dry run may send only one POST, so it cannot repeat that.
    if (this.#isLimitedToOneRequest || !mayRetry) throw new Error(error);
    const askedMs = isUnreachable ? null : retryAfterMs(failure.headers.get("retry-after"));
    const isAway = isUnreachable ? isUnavailable(failure) : isOutageStatus(failure.status);
    if (entity.failures === 0) entity.failedMs = performance.now();
    if (outageMsMax > 0 && performance.now() - entity.failedMs >= outageMsMax)
      throw new Error(`gave up after blumfeld.task.retry.timeout.ms=${outageMsMax}: ${error}`);
    const isWaitedFor = isAway && !isDryRun && outageMsMax !== 0 && !Object.hasOwn(config, "max.retries");
    entity.failures++;
    const isExhausted = entity.failures > settings.get("max.retries");
    if (isExhausted && !isWaitedFor) throw new Error(error);
    this.#problems.set(entity, `The task waits, and repeats its request: ${error}`);
    logger.warn({ error }, "the request will be repeated");
    const firstMs = settings.get("retry.backoff.ms");
    const isConstant = /^constant/i.test(settings.get("retry.backoff.policy"));
    const backoffMs = isConstant ? firstMs : retryWaitMs(firstMs, entity.failures);
    entity.dueMs = performance.now() + Math.max(backoffMs, Math.min(askedMs ?? 0, waitMsMax));
  }

  /** Returns the URL with its query parameters, filled in for the entity's present offset. */
  #urlOf(entity: Entity): string {
    const { settings } = this.#context;
    const url = new URL(fillTemplate(settings.get("url"), entity, encodeURIComponent));
    const pairs = settings.get("http.request.parameters").split(settings.get("http.request.parameters.separator"));
    for (const pair of pairs) {
      const [name, ...value] = pair.split("=");
      if (name) url.searchParams.append(name, fillTemplate(value.join("="), entity));
    }
    return url.href;
  }

  /** Requests the entity's next page. After a 401 it tries again if the login has fresh credentials. */
  async #request(entity: Entity): Promise<HttpResponse> {
    const { settings, signal } = this.#context;
    const url = this.#urlOf(entity);
    const separator = settings.get("http.request.headers.separator");
    const configuredHeaders = Object.fromEntries([
      ...parseHeaders(settings.get("http.request.headers"), separator),
      ...parseHeaders(settings.get("http.request.sensitive.headers"), separator),
    ]);
    const escapeForJson = (text: string): string => JSON.stringify(text).slice(1, -1);
    const body = fillTemplate(settings.get("http.request.body"), entity, escapeForJson);
    const method = settings.get("http.request.method").toUpperCase();
    for (;;) {
      const headers = { ...configuredHeaders, ...(await this.#login.headers()) };
      const response = await callHttp(url, {
        fetch: this.#client.fetch,
        method,
        headers,
        ...(body !== "" && { body }),
        signal,
        timeoutMs: null,
        bytesMax: responseBytesMax,
      });
      if (response.status !== 401) return response;
      const mayRetry = this.#login.renew();
      if (!mayRetry) return response;
    }
  }

  /**
   * Returns the records of a response that were not sent yet, and moves the entity to its next offset. If the offset
   * stays the same, the page is requested again, and only the records that it has gained are sent.
   */
  #records(entity: Entity, json: unknown, askedMs: number): SourceRecord[] {
    const { settings } = this.#context;
    const pointer = settings.get("http.response.data.json.pointer");
    const data = valueAt(json, pointer);
    if (data === undefined)
      throw new Error(`the response has nothing at ${pointer}; correct http.response.data.json.pointer`);
    const items = [data ?? []].flat();
    const { offset, sent } = entity.at;
    const next = this.#nextOffset(offset, json, items);
    entity.at = next === offset ? { offset, sent: Math.max(sent, items.length) } : { offset: next, sent: 0 };
    entity.hasNextPage = next !== offset && this.#isPaged;
    if (!entity.hasNextPage) entity.completeUpToMs = askedMs;
    const topic = fillTemplate(settings.get("topic.name.pattern"), entity);
    const sourcePartition = { entityName: entity.entityName };
    return items
      .map((value, index) => ({
        topic,
        partition: null,
        timestamp: null,
        keySchema: null,
        key: null,
        valueSchema: null,
        value,
        headers: [],
        sourcePartition,
        // After the last record, a restart requests the next page. After any other, it skips `sent` records of this
        // one.
        sourceOffset: index === items.length - 1 ? entity.at : { offset, sent: index + 1 },
      }))
      .slice(sent);
  }

  /**
   * Returns the offset of the next request, by `http.offset.mode`. It stays the same if the response gives no new one.
   */
  #nextOffset(offset: string, json: unknown, items: readonly unknown[]): string {
    const { settings } = this.#context;
    const mode = settings.get("http.offset.mode").toUpperCase();
    if (mode === "CURSOR_PAGINATION")
      return String(valueAt(json, settings.get("http.next.page.json.pointer")) || offset);
    if (items.length === 0) return offset;
    if (mode === "SIMPLE_INCREMENTING") return String(BigInt(offset) + BigInt(items.length));
    const pointer = settings.get("http.offset.json.pointer");
    const last = valueAt(items.at(-1), pointer) ?? null;
    if (typeof last === "object")
      throw new Error(`a record has no string or number at ${pointer}; correct http.offset.json.pointer`);
    return String(last);
  }

  /** An API that is never told the offset returns all that it has in each response. */
  get #isPaged(): boolean {
    const { settings } = this.#context;
    const templates = ["url", "http.request.parameters", "http.request.body"] as const;
    return templates.some((name) => /\$\{offset\}/.test(settings.get(name)));
  }

  close(): void {
    this.#client.close();
  }
}
