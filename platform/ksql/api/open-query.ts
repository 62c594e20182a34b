// Starts the one SELECT or PRINT of a request, whichever route it has come by.
import type { Row } from "@blumfeld/sql/values";
import type { Column } from "../base/columns.ts";
import { refusal, SqlError } from "../base/errors.ts";
import type { QuerySettings } from "../base/query-settings.ts";
import { partitionCountsOf, type Session } from "../engine/index.ts";
import { recordPrinter } from "../formats/index.ts";
import { type PullPlan, planPull, planPush } from "../plan/index.ts";
import { type Statement, type StatementOf, statementsOf } from "../syntax/index.ts";
import type { PushedRow, QueryRequest } from "./base/backend.ts";
import { apiError, StatementError } from "./base/errors.ts";
import { type ApiCall, checkVisible, planEnvironment, type Script, shownText } from "./base/request.ts";
import { cachedPullPlan, cachePullPlan } from "./pull-plan-cache.ts";

let pullCount = 0;

export interface OpenQuery {
  readonly kind: "push" | "pullTable" | "pullStream";
  readonly id: string;
  readonly columns: readonly Column[];
  readonly limit: number | null;
  /** Ends at the limit. A result that is complete already is an array with one batch. */
  readonly batches: AsyncIterable<readonly PushedRow[]> | readonly [readonly PushedRow[]];
}

export interface OpenPrint {
  readonly kind: "print";
  readonly lines: AsyncIterable<readonly string[]>;
}

/**
 * Runs the SET and DEFINE statements of a request, and starts its last statement, which must be a SELECT or a PRINT.
 * The query ends when the request's signal aborts or the server stops, even if nobody has read from it.
 */
export async function openQuery(
  { session: requestSession, text }: Script,
  call: ApiCall,
): Promise<OpenQuery | OpenPrint> {
  // A look-up that differs from an earlier one only in its key is neither parsed nor planned. It has no LIMIT (null).
  const cachedPlan = cachedPullPlan(text, requestSession.properties, call.backend.catalog);
  if (cachedPlan !== undefined)
    return openPull(cachedPlan, null, text, requestSession, call).catch((error: unknown) =>
      Promise.reject(new StatementError(error, text)),
    );
  const parts = statementsOf(text);
  const last = parts.at(-1);
  if (last === undefined) throw apiError("badRequest", "The request has no statement. Send one SELECT or PRINT.");
  let session = requestSession;
  let partInProgress = last;
  try {
    for (const part of parts.slice(0, -1)) {
      partInProgress = part;
      session = withSetting(session, session.parse(part), call);
    }
    partInProgress = last;
    const statement = session.parse(last);
    if (statement.kind === "print") return await openPrint(statement, call);
    if (statement.kind !== "query")
      throw refusal("This route runs only SELECT and PRINT. Send other statements to /ksql.", statement.at);
    return await openSelect(statement, session, text, call).catch(async (error: unknown) => {
      // A user who may not see a source gets only that refusal, because another error could show its columns.
      if (error instanceof SqlError) await checkVisible(statement, call.backend.catalog, call);
      throw error;
    });
  } catch (error) {
    throw new StatementError(error, shownText(`${partInProgress.text};`));
  }
}

/** Returns the session after a statement that precedes the query. Refuses one that does not change the session. */
function withSetting(session: Session, statement: Statement, { backend }: ApiCall): Session {
  if (statement.kind === "set") backend.checkProperty(statement.name, statement.value);
  const changed = session.with(statement);
  if (changed !== null) return changed;
  throw refusal(
    "A request has one query, and only SET and DEFINE may come before it. Send this statement alone.",
    statement.at,
  );
}

/**
 * Returns a signal that aborts when the client goes, when the server stops, or when `end` is called. A query needs it
 * because it outlasts the request's handler. Aborting also removes the listeners.
 */
function querySignalOf({ signal, stopping }: ApiCall): { readonly signal: AbortSignal; end(): void } {
  const controller = new AbortController();
  const end = () => controller.abort();
  for (const cause of [signal, stopping]) {
    if (cause.aborted) end();
    else cause.addEventListener("abort", end, { once: true, signal: controller.signal });
  }
  return { signal: controller.signal, end };
}

/**
 * Plans and starts a pull query or, with EMIT, a push query. `script` is the request's whole text, by which plans are
 * cached.
 */
async function openSelect(
  { query, text }: StatementOf<"query">,
  session: Session,
  script: string,
  call: ApiCall,
): Promise<OpenQuery> {
  const { access, backend } = call;
  const environment = { ...planEnvironment(call, session, backend.catalog), catalog: backend.catalog };
  const { limit } = query;
  if (query.emit === null) {
    const plan = planPull(query, environment);
    cachePullPlan(script, session.properties, query, environment);
    return openPull(plan, limit, text, session, call);
  }
  const plan = planPush(query, await partitionCountsOf(query, environment, access.cluster), environment);
  const { end, signal } = querySignalOf(call);
  const { id, rows } = await access
    .push(plan, { statement: text, settings: session.settings, signal })
    .catch(endAndThrow(end));
  return { kind: "push", id, columns: plan.columns, limit, batches: withLimit(limit, rows, end, call) };
}

/** Starts a planned pull query, and returns its rows in the batches that the response writers take for any query. */
async function openPull(
  plan: PullPlan,
  limit: number | null,
  statement: string,
  { settings }: Session,
  call: ApiCall,
): Promise<OpenQuery> {
  const rows = await call.access.pull(plan, new PullRequest(statement, settings, call));
  pullCount++;
  return {
    kind: plan.source.type === "TABLE" ? "pullTable" : "pullStream",
    id: `query_${pullCount}`,
    columns: plan.columns,
    limit,
    batches: Symbol.asyncIterator in rows ? mapBatches(rows, asPushed) : [rows.map(asPushed)],
  };
}

/**
 * A `QueryRequest` whose signal is a getter, so that a look-up that never waits does not make the request create one.
 */
class PullRequest implements QueryRequest {
  readonly statement: string;
  readonly settings: QuerySettings;
  readonly #call: ApiCall;

  constructor(statement: string, settings: QuerySettings, call: ApiCall) {
    this.statement = statement;
    this.settings = settings;
    this.#call = call;
  }

  get signal(): AbortSignal {
    return this.#call.signal;
  }
}

const asPushed = (row: Row): PushedRow => ({ row, isTombstone: false });

const endAndThrow = (end: () => void) => (error: unknown) => {
  end();
  throw error;
};

async function* mapBatches<Item, Result>(batches: AsyncIterable<readonly Item[]>, map: (item: Item) => Result) {
  for await (const batch of batches) yield batch.map(map);
}

/**
 * Yields the batches up to `limit` items, and calls `end` when the iteration is over. If the server's stop has ended
 * the query, it throws, so that the client does not take the result for complete.
 */
async function* withLimit<Item>(
  limit: number | null,
  batches: AsyncIterable<readonly Item[]>,
  end: () => void,
  { stopping }: ApiCall,
) {
  let left = limit ?? Number.POSITIVE_INFINITY;
  try {
    if (left === 0) return;
    for await (const batch of batches) {
      yield batch.length > left ? batch.slice(0, left) : batch;
      left -= batch.length;
      if (left <= 0) return;
    }
  } catch (error) {
    if (!stopping.aborted) throw error;
  } finally {
    end();
  }
  if (stopping.aborted) throw apiError("stopping", "The server is stopping. Send the query again.");
}

/** Starts PRINT, which shows every `interval`th record of a topic. */
async function openPrint(
  { at, interval, isFromBeginning, limit, topic }: StatementOf<"print">,
  call: ApiCall,
): Promise<OpenPrint> {
  const { access } = call;
  if ((await access.cluster.topic(topic)) === null)
    throw refusal(`There is no topic ${topic}. The case of its name counts; SHOW ALL TOPICS lists them.`, at);
  const { end, signal } = querySignalOf(call);
  const records = await access.records(topic, isFromBeginning, signal).catch(endAndThrow(end));
  const linesOf = recordPrinter(topic, access.cluster.registry);
  let seen = 0;
  async function* sampled() {
    for await (const batch of records) {
      const sample = batch.filter((_, index) => (seen + index) % interval === 0);
      seen += batch.length;
      yield sample;
    }
  }
  async function* lines() {
    for await (const batch of withLimit(limit, sampled(), end, call))
      for (const record of batch) yield await linesOf(record);
  }
  return { kind: "print", lines: lines() };
}
