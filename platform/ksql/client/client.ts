// Sends statements and queries to a server. A server has no sessions, so the client keeps what SET and DEFINE say, and
// sends it with each request.

import { onAbort } from "@blumfeld/core/base";
import { callHttp, HttpFailure, type HttpFetch, plainFetch, readBody } from "@blumfeld/host/http";
import type { Notice } from "@blumfeld/service/notices";
import { Lexer } from "@blumfeld/sql/reading";
import { ksqlDialect } from "../syntax/dialect.ts";
import { parseIn } from "../syntax/script.ts";
import type { Entity, EntityOf, EntityType, PlanContext, PlanStep, ServerInfo } from "./entities.ts";
import { KsqlFailure, noResponse, refusalOf, unexpectedResponse } from "./failure.ts";
import { lineBatches, type QueryHeader, type QueryRow, queryParts } from "./query-response.ts";

type Strings = Readonly<Record<string, string>>;

export interface KsqlClientOptions {
  /** The server's address, such as `http://localhost:8088`. */
  readonly url: string;
  readonly fetch?: HttpFetch | undefined;
  /** Sent with each request, such as `authorization`. */
  readonly headers?: Strings | undefined;
  /** The session at the start, as if by SET and DEFINE. */
  readonly properties?: Strings | undefined;
  readonly variables?: Strings | undefined;
  readonly commandSequenceNumber?: number | null | undefined;
}

export interface QueryNotices {
  readonly id: string;
  /** The state on the server that responds, such as RUNNING or ERROR. */
  readonly state?: string;
  readonly notices: readonly Notice[];
}

export interface Running {
  /** Ends the query. Its iteration then ends without an error. Call it unless the iteration has begun and ended. */
  close(): void;
}

export interface RunningQuery extends QueryHeader, Running {
  readonly kind: "rows";
  readonly rows: AsyncIterable<readonly QueryRow[]>;
}

export interface RunningPrint extends Running {
  readonly kind: "lines";
  readonly lines: AsyncIterable<readonly string[]>;
}

export type StatementResult =
  RunningQuery | RunningPrint | { readonly kind: "entities"; readonly entities: readonly Entity[] };

/** How long a statement may take, except for ASSERT, which has a timeout of its own, and for queries. */
const requestMsMax = 300_000;
const contentType = "application/vnd.ksql.v1+json";

/** Methods reject with a KsqlFailure, or with the reason of their signal. */
export class KsqlClient {
  readonly url: string;
  readonly properties: Map<string, string>;
  readonly variables: Map<string, string>;
  /** The last command of this client. A server applies it before it runs the client's next statement. */
  commandSequenceNumber: number | null;
  readonly #fetch: HttpFetch;
  readonly #headers: Strings;

  constructor(options: KsqlClientOptions) {
    this.url = options.url.replace(/\/+$/, "");
    this.properties = new Map(Object.entries(options.properties ?? {}));
    this.variables = new Map(Object.entries(options.variables ?? {}));
    this.commandSequenceNumber = options.commandSequenceNumber ?? null;
    this.#fetch = options.fetch ?? plainFetch;
    this.#headers = { "content-type": contentType, accept: contentType, ...options.headers };
  }

  async info(signal?: AbortSignal): Promise<ServerInfo> {
    const response = await this.#call("/info", null, requestMsMax, signal);
    const info = (response.json() as { KsqlServerInfo?: ServerInfo } | undefined)?.KsqlServerInfo;
    if (info === undefined) throw unexpectedResponse(this.url, response.text());
    return info;
  }

  /** The persistent queries that the user may see, with their notices. */
  async notices(signal?: AbortSignal): Promise<readonly QueryNotices[]> {
    const response = await this.#call("/blumfeld/v1/notices", null, requestMsMax, signal);
    const queries = (response.json() as { queries?: readonly QueryNotices[] } | undefined)?.queries;
    if (queries === undefined) throw unexpectedResponse(this.url, response.text());
    return queries;
  }

  /** Dismisses the notice of a query with this subject or, with null, all of them. Resolves with their subjects. */
  async dismissNotices(id: string, subject: string | null, signal?: AbortSignal): Promise<readonly string[]> {
    const query = subject === null ? "" : `?${new URLSearchParams({ subject })}`;
    const path = `/blumfeld/v1/notices/${encodeURIComponent(id)}${query}`;
    const response = await this.#call(path, null, requestMsMax, signal, "DELETE");
    return (response.json() as { readonly dismissed: readonly string[] }).dismissed;
  }

  /**
   * What it takes to bring the server to a script's definitions. Nothing is changed. Only Blumfeld's server has this.
   * In `assumed`, `blum apply` names the topics and schemas that it will create first.
   */
  async plan(
    script: string,
    signal?: AbortSignal,
    assumed?: object,
    context: Omit<PlanContext, "assumed"> = {},
  ): Promise<readonly PlanStep[]> {
    const response = await this.#call(
      "/blumfeld/v1/plan",
      this.#request(script, { assumed, ...context }),
      requestMsMax,
      signal,
    );
    const steps = (response.json() as { steps?: readonly PlanStep[] } | undefined)?.steps;
    if (steps === undefined) throw unexpectedResponse(this.url, response.text());
    return steps;
  }

  /** Runs one statement of any kind. Also rejects with an SqlError if a SET or a DEFINE cannot be parsed. */
  async run(statement: string, signal?: AbortSignal): Promise<StatementResult> {
    const word = firstWordOf(statement);
    if (word === "SELECT") return this.query(statement, signal);
    if (word === "PRINT") return this.print(statement, signal);
    if (!["SET", "UNSET", "DEFINE", "UNDEFINE"].includes(word))
      return { kind: "entities", entities: await this.execute(statement, signal) };
    await this.#changeSession(statement, signal);
    return { kind: "entities", entities: [] };
  }

  /** Sends statements other than SELECT and PRINT as one request. A SET or DEFINE in it lasts only for that request. */
  async execute(statements: string, signal?: AbortSignal): Promise<readonly Entity[]> {
    const timeoutMs = firstWordOf(statements) === "ASSERT" ? null : requestMsMax;
    const response = await this.#call("/ksql", this.#request(statements), timeoutMs, signal);
    const entities = response.json() as readonly Entity[];
    if (!Array.isArray(entities)) throw unexpectedResponse(this.url, response.text());
    for (const entity of entities as readonly Entity[]) {
      if (entity["@type"] !== "currentStatus") continue;
      if (entity.commandSequenceNumber >= 0) this.commandSequenceNumber = entity.commandSequenceNumber;
      if (entity.commandStatus.status === "ERROR") throw new KsqlFailure(entity.commandStatus.message);
    }
    return entities;
  }

  /** The entity of a statement such as SHOW STREAMS. */
  async entity<Type extends EntityType>(type: Type, statement: string, signal?: AbortSignal): Promise<EntityOf<Type>> {
    const entities = await this.execute(statement, signal);
    if (entities[0]?.["@type"] !== type) throw unexpectedResponse(this.url, JSON.stringify(entities));
    return entities[0] as Entity & EntityOf<Type>;
  }

  /** Starts a pull or a push query, and resolves when its columns are known. */
  async query(statement: string, signal?: AbortSignal): Promise<RunningQuery> {
    const { close, lines, untilClosed } = await this.#stream(statement, signal);
    const parts = untilClosed(queryParts(this.url, lines));
    const { done, value: header } = await parts.next();
    if (done !== true && !Array.isArray(header))
      return { kind: "rows", ...header, rows: parts as AsyncIterable<QueryRow[]>, close };
    close();
    throw unexpectedResponse(this.url, "the result of the query has no header");
  }

  async print(statement: string, signal?: AbortSignal): Promise<RunningPrint> {
    const { close, lines, untilClosed } = await this.#stream(statement, signal);
    return { kind: "lines", lines: untilClosed(lines), close };
  }

  /** Applies a SET, UNSET, DEFINE or UNDEFINE to the session that this client keeps. */
  async #changeSession(text: string, signal: AbortSignal | undefined): Promise<void> {
    const isSubstituted = this.properties.get("ksql.variable.substitution.enable")?.toLowerCase() !== "false";
    const variables = isSubstituted ? Object.fromEntries(this.variables) : null;
    const statement = parseIn({ text, isComplete: true, line: 1, column: 1 }, variables);
    if (statement.kind === "set") {
      // The server refuses a setting that it does not know. Kept, such a setting would fail all later requests.
      await this.execute(text, signal);
      this.properties.set(statement.name, statement.value);
    } else if (statement.kind === "unset") this.properties.delete(statement.name);
    else if (statement.kind === "define" || statement.kind === "undefine") {
      for (const name of this.variables.keys())
        if (name.toUpperCase() === statement.name.toUpperCase()) this.variables.delete(name);
      if (statement.kind === "define") this.variables.set(statement.name, statement.value);
    }
  }

  /** Returns the body of a request: the statements, and the session that this client keeps. */
  #request(statements: string, context?: PlanContext): string {
    return JSON.stringify({
      ...context,
      ksql: withSemicolon(statements),
      streamsProperties: Object.fromEntries(this.properties),
      sessionVariables: Object.fromEntries(this.variables),
      commandSequenceNumber: this.commandSequenceNumber ?? undefined,
    });
  }

  /**
   * Sends a request, and resolves with its whole response. Rejects with a KsqlFailure if there is none, or if it is a
   * refusal.
   */
  async #call(
    path: string,
    body: string | null,
    timeoutMs: number | null,
    signal: AbortSignal | undefined,
    method = body === null ? "GET" : "POST",
  ) {
    const request = { method, headers: this.#headers, body, redirect: "manual" } as const;
    const response = await callHttp(this.url + path, { ...request, fetch: this.#fetch, timeoutMs, signal }).catch(
      (error: unknown) => {
        throw error instanceof HttpFailure ? noResponse(this.url, error.message) : error;
      },
    );
    if (!response.ok) throw refusalOf(this.url, response.status, response.text());
    return response;
  }

  /**
   * Sends a statement to /query, and resolves when the response begins. Returns its `lines`, a function to `close` it,
   * and `untilClosed`, with which the caller wraps its iteration over the lines.
   */
  async #stream(statement: string, signal: AbortSignal | undefined) {
    signal?.throwIfAborted();
    const { url } = this;
    const stop = new AbortController();
    const removeListener = signal && onAbort(signal, () => stop.abort());
    const close = (): void => {
      removeListener?.();
      stop.abort();
    };
    /** Yields the parts. It ends quietly after `close`, and turns a broken connection into a KsqlFailure. */
    async function* untilClosed<Part>(parts: AsyncIterable<Part>): AsyncGenerator<Part, void> {
      try {
        yield* parts;
      } catch (error) {
        if (!stop.signal.aborted)
          throw error instanceof KsqlFailure
            ? error
            : new KsqlFailure(`lost the connection to ${url}: ${reasonOf(error)}`);
      } finally {
        close();
      }
      signal?.throwIfAborted();
    }
    try {
      const request = { method: "POST", headers: this.#headers, body: this.#request(statement), signal: stop.signal };
      const { body, status } = await this.#fetch(`${url}/query`, { ...request, redirect: "manual" });
      if (status !== 200 || body === null) throw refusalOf(url, status, (await readBody(body)).toString());
      return { close, lines: lineBatches(body), untilClosed };
    } catch (error) {
      close();
      signal?.throwIfAborted();
      throw error instanceof KsqlFailure ? error : noResponse(url, reasonOf(error));
    }
  }
}

/** Returns the message of a network error's cause, or its code if the message is empty. */
function reasonOf(error: unknown): string {
  const { code, message } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
  return message || (code ?? String(error));
}

/**
 * Returns a statement's first word in upper case, which is enough to choose its route. The client does not parse the
 * rest, because the server may be ksqlDB or another release, with another grammar.
 */
export const firstWordOf = (statement: string): string =>
  new Lexer(statement, { dialect: ksqlDialect }).next().text.toUpperCase();

/** Adds the last semicolon, on which ksqlDB insists, if it is missing. It is put before a comment at the end. */
function withSemicolon(statements: string): string {
  const lexer = new Lexer(statements, { dialect: ksqlDialect });
  let last = lexer.next();
  for (let token = last; token.kind !== "end"; token = lexer.next()) last = token;
  return last.text === ";" ? statements : `${statements.slice(0, last.end)};${statements.slice(last.end)}`;
}
