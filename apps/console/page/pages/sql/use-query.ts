// Runs a query and keeps its result up to date until the query ends, is stopped, or the user leaves the page.
import { useEffect, useRef, useState } from "preact/hooks";
import type { Failure, QueryPage, QueryRequest, Report } from "../../../contract/index.ts";
import { failureOf, isAborted, post } from "../../lib/api.ts";
import { ksqlSession } from "./ksql-session.tsx";
import { QueryResult, type ResultRow } from "./query-result.ts";

export interface QueryState {
  readonly isRunning: boolean;
  readonly columns: QueryPage["columns"];
  readonly rows: readonly ResultRow[];
  readonly reports: readonly Report[];
  readonly rowCount: number;
  readonly changeCount: number;
  /** How long the query took until its first answer with rows or, if there was none, until its end. Null before that. */
  readonly firstMs: number | null;
  readonly failure: Failure | null;
}

const idle: QueryState = {
  isRunning: false,
  columns: [],
  rows: [],
  reports: [],
  rowCount: 0,
  changeCount: 0,
  firstMs: null,
  failure: null,
};

/** While its tab is hidden, the page asks for rows only this often. That is often enough to keep the service from ending the query. */
const hiddenMs = 5_000;

export interface RunningQuery extends QueryState {
  /** `onPlanNeeded` is called if the statements change something, and have therefore not run. */
  run(request: Extract<QueryRequest, { readonly statements: string }>, onPlanNeeded?: () => void): void;
  stop(): void;
}

export function useQuery(): RunningQuery {
  const [state, setState] = useState(idle);
  const running = useRef<AbortController | null>(null);
  const stop = (): void => {
    running.current?.abort();
    running.current = null;
    setState((old) => ({ ...old, isRunning: false }));
  };
  useEffect(() => () => running.current?.abort(), []);

  const run: RunningQuery["run"] = async (request, onPlanNeeded) => {
    running.current?.abort();
    const ended = new AbortController();
    running.current = ended;
    const result = new QueryResult();
    const startedAt = performance.now();
    setState({ ...idle, isRunning: true });
    let id: string | null = null;
    try {
      let page = await post("api/query", request, ended.signal);
      for (;;) {
        id = page.id;
        result.change(page.changes);
        if (page.session !== undefined) ksqlSession.set(page.session);
        if (page.needsPlan === true) onPlanNeeded?.();
        const { changes, columns, reports: more = [] } = page;
        setState(({ firstMs, reports, rows }) => ({
          isRunning: id !== null,
          columns,
          reports: [...reports, ...more],
          rows: changes.length > 0 ? result.rows() : rows,
          rowCount: result.rowCount,
          changeCount: result.changeCount,
          firstMs: firstMs ?? (changes.length > 0 || id === null ? performance.now() - startedAt : null),
          failure: null,
        }));
        if (id === null) return;
        if (document.visibilityState === "hidden") await visibleAgain(ended.signal);
        page = await post("api/query", { id }, ended.signal);
      }
    } catch (error) {
      if (isAborted(error) || ended.signal.aborted) {
        // Ends the query at once. If this request fails, the service ends the query by itself a little later.
        if (id !== null) await post("api/query", { id, isStopped: true }).catch(() => {});
        return;
      }
      setState((old) => ({ ...old, isRunning: false, failure: failureOf(error) }));
    }
  };
  return { ...state, run, stop };
}

/** Waits until the tab is visible again, or until the page has to ask for rows to keep the service from ending the query. */
function visibleAgain(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = new AbortController();
    const end = (): void => {
      clearTimeout(timer);
      done.abort();
      resolve();
    };
    const timer = setTimeout(end, hiddenMs);
    document.addEventListener("visibilitychange", end, { signal: done.signal });
    signal.addEventListener("abort", end, { signal: done.signal });
  });
}
