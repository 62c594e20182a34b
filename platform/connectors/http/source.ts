// The HTTP source: polls a JSON API page by page. A source offset is the offset of a request, and how many records of
// its response are sent already, so a task can continue in the middle of a page.
import { defineSource, type SourceRecord, type SourceTask, type SourceTaskContext } from "@blumfeld/connect";
import { plainFromJson } from "@blumfeld/connect/data";
import { sleep } from "@blumfeld/core/base";
import { callHttp, HttpClient } from "@blumfeld/host/http";
import { systemTimers } from "@blumfeld/host/process";
import { retryWaitMs, waitMsMax } from "../base/retry-wait.ts";
import { tlsFrom } from "../base/tls.ts";
import { type Login, loginFor } from "./login.ts";
import { retryAfterMs } from "./sink.ts";
import { sourceProblems, sourceSettings } from "./source-settings.ts";
import { hasStatus, parseStatusCodes } from "./status-codes.ts";
import { parseHeaders } from "./template.ts";

type Context = SourceTaskContext<typeof sourceSettings>;
interface Entity {
  readonly entityName: string;
  at: { offset: string; sent: number };
  dueMs: number;
  failures: number;
}
const responseBytesMax = 32 * 1024 * 1024;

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
    const first = settings.get("http.initial.offset") || (/^simple/i.test(settings.get("http.offset.mode")) ? "0" : "");
    return new HttpSourceTask(
      context,
      partitions.map(({ entityName }, index) => ({
        entityName,
        at: { offset: String(stored[index]?.offset ?? first), sent: Number(stored[index]?.sent ?? 0) },
        dueMs: 0,
        failures: 0,
      })),
    );
  },
});

/** Follows a JSON pointer (RFC 6901). Undefined if nothing is there. */
function pointed(json: unknown, pointer: string): unknown {
  const names = pointer
    .split("/")
    .slice(1)
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));
  return names.reduce(
    (value, name) => (Object.hasOwn(Object(value), name) ? (value as Record<string, unknown>)[name] : undefined),
    json,
  );
}

const filled = (template: string, { at, entityName }: Entity, encode: (text: string) => string = String): string =>
  template.replace(/\$\{(offset|entityName)\}/g, (_, name) => encode(name === "offset" ? at.offset : entityName));

class HttpSourceTask implements SourceTask {
  readonly #context: Context;
  readonly #entities: readonly Entity[];
  readonly #client: HttpClient;
  readonly #login: Login;
  #hasRequested = false;

  constructor(context: Context, entities: readonly Entity[]) {
    const { config, settings, signal } = context;
    const [tls, responseMsMax] = [tlsFrom(config, "https."), settings.get("http.request.timeout.ms")];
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

  async poll(): Promise<SourceRecord[]> {
    const { isDryRun, logger, settings, signal } = this.#context;
    // A POST may take what it returns out of the other system.
    const isOnce = isDryRun === true && /post/i.test(settings.get("http.request.method"));
    if (isOnce && this.#hasRequested) return [];
    const entity = this.#entities.reduce((one, other) => (other.dueMs < one.dueMs ? other : one));
    const waitMs = Math.ceil(entity.dueMs - performance.now());
    if (waitMs > 0) await sleep(systemTimers, Math.min(waitMs, 1000), signal);
    if (waitMs > 1000) return [];
    this.#hasRequested = true;
    const response = await this.#request(entity).catch((error: Error) => error);
    if (signal.aborted) return [];
    const isAway = response instanceof Error;
    if (!isAway && response.status < 300) {
      entity.failures = 0;
      entity.dueMs = performance.now() + settings.get("request.interval.ms");
      return response.status === 204 ? [] : this.#records(entity, plainFromJson(response.text()));
    }
    const error = `${new URL(settings.get("url")).origin} ${isAway ? `failed: ${response.message}` : `responded with ${response.status}: ${response.text().slice(0, 500)}`}`;
    const mayRetry = isAway || hasStatus(parseStatusCodes(settings.get("retry.on.status.codes"))!, response.status);
    if (isOnce || !mayRetry || ++entity.failures > settings.get("max.retries")) throw new Error(error);
    logger.warn({ error }, "the request will be repeated");
    const firstMs = settings.get("retry.backoff.ms");
    const ownMs = /^constant/i.test(settings.get("retry.backoff.policy"))
      ? firstMs
      : retryWaitMs(firstMs, entity.failures);
    const askedMs = isAway ? null : retryAfterMs(response.headers.get("retry-after"));
    entity.dueMs = performance.now() + Math.max(ownMs, Math.min(askedMs ?? 0, waitMsMax));
    return [];
  }

  async #request(entity: Entity) {
    const { settings, signal } = this.#context;
    const url = new URL(filled(settings.get("url"), entity, encodeURIComponent));
    for (const pair of settings
      .get("http.request.parameters")
      .split(settings.get("http.request.parameters.separator"))) {
      const [name, ...value] = pair.split("=");
      if (name) url.searchParams.append(name, filled(value.join("="), entity));
    }
    const own = [settings.get("http.request.headers"), settings.get("http.request.sensitive.headers")].flatMap((text) =>
      parseHeaders(text, settings.get("http.request.headers.separator")),
    );
    const body = filled(settings.get("http.request.body"), entity, (text) => JSON.stringify(text).slice(1, -1));
    const method = settings.get("http.request.method").toUpperCase();
    for (;;) {
      const headers = { ...Object.fromEntries(own), ...(await this.#login.headers()) };
      const response = await callHttp(url.href, {
        fetch: this.#client.fetch,
        method,
        headers,
        ...(body !== "" && { body }),
        signal,
        timeoutMs: null,
        bytesMax: responseBytesMax,
      });
      if (response.status !== 401 || !this.#login.renew()) return response;
    }
  }

  #records(entity: Entity, json: unknown): SourceRecord[] {
    const { settings } = this.#context;
    const pointer = settings.get("http.response.data.json.pointer");
    const data = pointed(json, pointer);
    if (data === undefined)
      throw new Error(`the response has nothing at ${pointer}; correct http.response.data.json.pointer`);
    const items = [data ?? []].flat();
    const { offset, sent } = entity.at;
    const next = this.#nextOffset(offset, json, items);
    entity.at = next === offset ? { offset, sent: Math.max(sent, items.length) } : { offset: next, sent: 0 };
    const [topic, sourcePartition] = [
      filled(settings.get("topic.name.pattern"), entity),
      { entityName: entity.entityName },
    ];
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
        sourceOffset: index === items.length - 1 ? entity.at : { offset, sent: index + 1 },
      }))
      .slice(sent);
  }

  #nextOffset(offset: string, json: unknown, items: readonly unknown[]): string {
    const { settings } = this.#context;
    const mode = settings.get("http.offset.mode").toUpperCase();
    if (mode === "CURSOR_PAGINATION")
      return String(pointed(json, settings.get("http.next.page.json.pointer")) || offset);
    if (items.length === 0) return offset;
    if (mode === "SIMPLE_INCREMENTING") return String(BigInt(offset) + BigInt(items.length));
    const pointer = settings.get("http.offset.json.pointer");
    const last = pointed(items.at(-1), pointer) ?? null;
    if (typeof last === "object")
      throw new Error(`a record has no string or number at ${pointer}; correct http.offset.json.pointer`);
    return String(last);
  }

  close(): void {
    this.#client.close();
  }
}
