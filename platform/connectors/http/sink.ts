// The HTTP sink connector and its tasks: one request after another, each repeated with exponential backoff until the
// server takes it or the retries are used up.

import {
  defineSink,
  RecordFailure,
  RetriableError,
  type SinkRecord,
  type SinkTask,
  type SinkTaskContext,
} from "@blumfeld/connect";
import { isOutageStatus, isUnavailable, sleep } from "@blumfeld/core/base";
import { callHttp, HttpClient, type HttpResponse } from "@blumfeld/host/http";
import { systemTimers } from "@blumfeld/host/process";
import { retryWaitMs, waitMsMax } from "../base/retry-wait.ts";
import { sameTasks } from "../base/same-tasks.ts";
import { tlsFrom } from "../base/tls.ts";
import { type Login, loginFor } from "./login.ts";
import { type PlannedRequest, planRequests, type RequestRules } from "./requests.ts";
import { editFor, httpProblems, httpSettings } from "./settings.ts";
import { hasStatus, parseStatusCodes, type StatusCodes } from "./status-codes.ts";
import { parseHeaders } from "./template.ts";

type Context = SinkTaskContext<typeof httpSettings>;

export const httpSink = defineSink({
  kind: "sink",
  name: "HttpSink",
  otherNames: ["io.confluent.connect.http.HttpSinkConnector", "HttpSinkConnector"],
  version: "1.0.0",
  settings: httpSettings,
  validate: httpProblems,
  start: () => sameTasks,
  startTask: async (context) => new HttpSinkTask(context, rulesFor(context)),
});

/** Collects the settings that decide how records become requests. */
function rulesFor({ config, settings }: Context): RequestRules {
  const isJson = settings.get("request.body.format").toLowerCase() === "json";
  const isArray = isJson && settings.get("batch.json.as.array");
  const separator = settings.get("header.separator");
  // These settings are used exactly as the user wrote them. The parser of settings removes white space at both ends,
  // but a separator may well be a line break.
  const untrimmed = (name: "batch.prefix" | "batch.suffix" | "batch.separator"): string =>
    config[name] ?? settings.get(name);
  return {
    url: settings.get("http.api.url"),
    method: settings.get("request.method").toUpperCase(),
    headers: [
      ...parseHeaders(settings.get("headers"), separator),
      ...parseHeaders(settings.get("sensitive.headers"), separator),
    ],
    batchKey: settings.get("batch.key.pattern"),
    recordsMax: settings.get("batch.max.size"),
    prefix: isArray ? "[" : untrimmed("batch.prefix"),
    suffix: isArray ? "]" : untrimmed("batch.suffix"),
    separator: isArray ? "," : untrimmed("batch.separator"),
    isJson,
    edit: editFor(settings),
  };
}

/** How much of a response is read. Error messages show its beginning. */
const responseBytesMax = 16 * 1024;

interface Failure {
  readonly message: string;
  /**
   * How long the server asks the client to wait before it tries again, in milliseconds. Null if the server does not ask
   * for a wait.
   */
  readonly askedMs: number | null;
  readonly mayRetry: boolean;
  /** Whether the server takes no requests now. */
  readonly isAway: boolean;
  /** Whether the server has not begun to handle the request, so that its records cannot be the cause. */
  readonly isUnhandled: boolean;
  /** The status of the response. Null if there was no response. */
  readonly status: number | null;
}

/** These are about the login, and say nothing about the records. */
const loginStatuses: readonly number[] = [401, 407];
const failedConnect = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|E(HOST|NET)(UNREACH|DOWN)|connect E|no connection within/;
/** These are about the URL, and so about a record only if the URL is made from it. */
const urlStatuses: readonly number[] = [301, 302, 303, 307, 308, 403, 404, 405];

class HttpSinkTask implements SinkTask {
  readonly #context: Context;
  readonly #rules: RequestRules;
  readonly #client: HttpClient;
  readonly #login: Login;
  readonly #retryOn: StatusCodes;
  /**
   * The records that the last `put` had already sent or given up when it failed. The worker passes them to `put` again,
   * which then skips them.
   */
  #done = new Set<SinkRecord>();
  /** How often the present request has failed. It lasts across the calls of `put` that repeat the request. */
  #failures = 0;

  constructor(context: Context, rules: RequestRules) {
    const { config, settings, signal } = context;
    this.#context = context;
    this.#rules = rules;
    // The settings for TLS have Kafka's names after the prefix `https.`.
    const tls = tlsFrom(config, "https.");
    const requestMsMax = settings.get("http.request.timeout.ms");
    this.#client = new HttpClient({
      tls: () => tls,
      connectMsMax: settings.get("http.connect.timeout.ms"),
      silentMsMax: requestMsMax,
      responseMsMax: requestMsMax,
    });
    this.#login = loginFor(settings, this.#client, signal);
    this.#retryOn = parseStatusCodes(settings.get("retry.on.status.codes")) ?? [];
  }

  /**
   * Sends the records. After a RetriableError the worker calls this again with the same records, so `#done` remembers
   * those that were sent or given up, until all are through.
   */
  async put(records: readonly SinkRecord[]): Promise<void> {
    const rest = await this.#withValues(records.filter((record) => !this.#done.has(record)));
    const { refused, requests } = planRequests(rest, this.#rules);
    for (const { error, record } of refused) await this.#refuse([record], error.message);
    await this.#sendAll(requests);
    this.#done = new Set();
  }

  /** Sends the requests in their order, and marks their records as done, so that a repeated `put` skips them. */
  async #sendAll(requests: readonly PlannedRequest[]): Promise<void> {
    for (const request of requests) {
      await this.#send(request);
      for (const record of request.records) this.#done.add(record);
      this.#failures = 0;
    }
  }

  /** The records to send. Those without a value are treated as `behavior.on.null.values` says. */
  async #withValues(records: readonly SinkRecord[]): Promise<SinkRecord[]> {
    const behavior = this.#context.settings.get("behavior.on.null.values").toLowerCase();
    const sent: SinkRecord[] = [];
    for (const record of records) {
      if (record.value !== null || behavior === "delete") sent.push(record);
      else if (behavior === "fail")
        await this.#refuse([record], "the record has no value, and behavior.on.null.values=fail");
      else if (behavior === "log") this.#context.logger.warn(placeOf(record), "skipped a record without a value");
    }
    return sent;
  }

  /**
   * Sends a request once. If it may be repeated after a failure, this waits for the backoff and throws a
   * RetriableError, after which the worker calls `put` again.
   */
  async #send(request: PlannedRequest): Promise<void> {
    const { settings, signal } = this.#context;
    const failure = await this.#attempt(request);
    if (failure === null) return;
    const { records } = request;
    // 413 means that the body is too large, so each half is sent by itself.
    if (failure.status === 413 && records.length > 1) {
      const middle = records.length >> 1;
      const halves = [records.slice(0, middle), records.slice(middle)];
      return await this.#sendAll(halves.flatMap((half) => planRequests(half, this.#rules).requests));
    }
    // If the task has to end, its request is aborted. This does not mean that the server refuses the records, so the
    // next task must send them.
    if (failure.mayRetry && signal.aborted) throw new RetriableError(failure.message);
    // A record that crashes or slows the server looks like an outage, and must not block a sink that may skip it.
    const isOutage = settings.get("behavior.on.error").toLowerCase() === "fail" ? failure.isAway : failure.isUnhandled;
    // An outage uses up no retries, unless the user has set their number.
    if (isOutage && failure.mayRetry && !Object.hasOwn(this.#context.config, "max.retries")) {
      // The worker adds its own exponential backoff.
      await sleep(systemTimers, this.#waitMs(failure.askedMs, 1), signal);
      throw new RetriableError(failure.message);
    }
    const retriesMax = settings.get("max.retries");
    if (!failure.mayRetry || this.#failures >= retriesMax) return await this.#giveUp(records, failure);
    this.#failures++;
    await sleep(systemTimers, this.#waitMs(failure.askedMs, this.#failures), signal);
    throw new RetriableError(`${failure.message} (${this.#failures} of ${retriesMax} retries)`);
  }

  /**
   * Handles a failed request that is not repeated any more. If the failure is an outage, which says nothing about the
   * records, `behavior.on.error=fail` fails the task instead of sending them to the dead letter queue. The task then
   * starts again by itself and sends them. In all other cases `#refuse` gives up the records.
   */
  async #giveUp(records: readonly SinkRecord[], { isAway, mayRetry, message, status }: Failure): Promise<void> {
    const { settings } = this.#context;
    this.#failures = 0;
    const tries = mayRetry ? ` (after max.retries=${settings.get("max.retries")})` : "";
    const isUrlFixed = !settings.get("http.api.url").includes("${");
    // A null status means that no response came. A status about the URL, such as 404, cannot be the fault of a record
    // if the URL has no placeholders.
    const isOutage =
      isAway || status === null || loginStatuses.includes(status) || (isUrlFixed && urlStatuses.includes(status));
    if (isOutage && settings.get("behavior.on.error").toLowerCase() === "fail")
      throw new Error(`the server is unavailable: ${message}${tries}`);
    const { config, notices, report } = this.#context;
    if (isOutage && (report === null || config["errors.tolerance"] !== "all"))
      await notices?.raise({
        subject: "skipped:outage",
        kind: "missing",
        text: "Records were given up while the server was unavailable. Set behavior.on.error=fail to wait for it instead.",
      });
    await this.#refuse(records, message + tries, status !== null && status >= 500);
  }

  /** Sends the request once. Returns null if the server has accepted it, otherwise the reason of the failure. */
  async #attempt(request: PlannedRequest): Promise<Failure | null> {
    const target = `${request.method} ${new URL(request.url).origin}`;
    const progress = { isLoggingIn: true };
    try {
      const { headers, status, text } = await this.#call(request, progress);
      if (status >= 200 && status < 300) return null;
      const hint = status >= 300 && status < 400 ? " (redirects are not followed; name the final URL)" : "";
      const message = `${target} responded with ${status}${hint}: ${text().slice(0, 500)}`;
      return {
        message,
        askedMs: retryAfterMs(headers.get("retry-after")),
        mayRetry: hasStatus(this.#retryOn, status),
        isAway: isOutageStatus(status),
        isUnhandled: status === 429 || status === 503,
        status,
      };
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      return {
        message: `${target} failed: ${message || code}`,
        askedMs: null,
        mayRetry: true,
        isAway: isUnavailable(error),
        isUnhandled: (progress.isLoggingIn && isUnavailable(error)) || failedConnect.test(`${code} ${message}`),
        status: null,
      };
    }
  }

  /** Makes the HTTP call with the login's headers. After a 401 it is repeated if the login has fresh credentials. */
  async #call(request: PlannedRequest, progress: { isLoggingIn: boolean }): Promise<HttpResponse> {
    const { signal } = this.#context;
    const { body, method, url } = request;
    for (;;) {
      progress.isLoggingIn = true;
      const headers = { ...request.headers, ...(await this.#login.headers()) };
      progress.isLoggingIn = false;
      const limits = { timeoutMs: null, bytesMax: responseBytesMax, isCutOff: true };
      const response = await callHttp(url, { ...limits, fetch: this.#client.fetch, method, headers, body, signal });
      if (response.status !== 401) return response;
      const mayRetry = this.#login.renew();
      if (!mayRetry) return response;
    }
  }

  /** Returns the wait before the next attempt: the backoff, or the server's `Retry-After` if that is longer. */
  #waitMs(askedMs: number | null, failureCount: number): number {
    const { settings } = this.#context;
    const first = settings.get("retry.backoff.ms");
    const isConstant = settings.get("retry.backoff.policy").toUpperCase() === "CONSTANT_VALUE";
    const backoffMs = isConstant ? first : retryWaitMs(first, failureCount);
    return Math.min(Math.max(backoffMs, askedMs ?? 0), waitMsMax);
  }

  /**
   * Gives up these records. `behavior.on.error` and `errors.tolerance` decide whether they go to the dead letter queue
   * (`report`), are logged, are skipped, or fail the task. `isTransient` says that the server itself has failed, so the
   * task throws a plain error and is restarted. Otherwise it throws a RecordFailure and stays failed, because each
   * restart would send the records before these once more.
   */
  async #refuse(records: readonly SinkRecord[], message: string, isTransient = false): Promise<void> {
    const { config, logger, report, settings } = this.#context;
    const behavior = settings.get("behavior.on.error").toLowerCase();
    const isTolerated = config["errors.tolerance"] === "all";
    for (const record of records) {
      const { offset, partition, topic } = record.original;
      const error = new Error(`${topic}-${partition}@${offset}: ${message}`);
      if (report !== null && (behavior === "fail" || isTolerated)) await report(record, error);
      else if (behavior === "fail") throw isTransient ? error : new RecordFailure(error.message);
      if (behavior === "log") logger.error({ ...placeOf(record), error: message }, "gave up a record");
      this.#done.add(record);
    }
  }

  stop(): void {
    this.#client.close();
  }
}

function placeOf({ original }: SinkRecord): object {
  return { topic: original.topic, partition: original.partition, offset: original.offset };
}

/** The wait that a header `Retry-After` asks for. Null: it asks for none. */
export function retryAfterMs(header: string | null): number | null {
  if (header === null) return null;
  const ms = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - Date.now();
  return Number.isNaN(ms) ? null : Math.max(0, ms);
}
