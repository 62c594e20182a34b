// The long lists: topics, groups, subjects and connectors. The service sends each as a whole once, and then only the rows that have changed. The lists are kept
// as long as the page is open, so that the command palette finds every name without a request.
import { useEffect } from "preact/hooks";
import type { ConnectorRow, Failure, GroupRow, List, SubjectRow, TopicRow } from "../../contract/index.ts";
import { failureOf, get, isAborted, isLoginNeeded } from "./api.ts";
import { mergeList } from "./list-rows.ts";
import { createStore, type Store, useStore } from "./store.ts";

export interface ListState<Row> {
  /** The rows of the list; undefined until the first answer. */
  readonly rows: readonly Row[] | undefined;
  readonly mayHaveMore: boolean;
  readonly isFilling: boolean;
  readonly errors: List<Row>["errors"];
  readonly failure: Failure | null;
  readonly atMs: number;
}

export interface LiveList<Row> extends Store<ListState<Row>> {
  /** Asks the service for changes now, if no request is in flight. */
  refresh(): Promise<void>;
  /** Keeps the list up to date until the returned function is called. */
  follow(): () => void;
}

/** How soon the page asks again for a list that the service was still reading. */
const unreadMs = 50;

function liveList<Row extends object>(
  ask: (since: string | undefined) => Promise<List<Row>>,
  keyOf: (row: Row) => string,
  everyMs: number,
): LiveList<Row> {
  const store = createStore<ListState<Row>>({
    rows: undefined,
    mayHaveMore: false,
    isFilling: true,
    errors: [],
    failure: null,
    atMs: 0,
  });
  let version: string | undefined;
  let followers = 0;
  let timer = 0;
  let running: Promise<void> | null = null;

  const askOnce = async (): Promise<void> => {
    try {
      const answer = await ask(version);
      const old = store.get().rows;
      // The next request asks for the changes since this version. If the service was restarted and no longer knows the version, it sends the whole list.
      version = answer.version;
      // If the service has not read the list from the cluster yet, an empty list does not mean that the cluster has nothing to list.
      const isUnread = answer.atMs === 0;
      const isSame = !answer.isWhole && answer.gone.length === 0 && rowCount(answer) === 0 && old !== undefined;
      store.set({
        rows: isSame || isUnread ? old : mergeList(old ?? [], answer, keyOf),
        mayHaveMore: answer.mayHaveMore,
        isFilling: answer.isFilling,
        errors: answer.errors,
        failure: isUnread ? (answer.errors.find(({ code }) => code !== "READING") ?? null) : null,
        atMs: answer.atMs,
      });
    } catch (error) {
      if (!isAborted(error)) store.set({ ...store.get(), failure: failureOf(error) });
    }
  };
  const refresh = (): Promise<void> => {
    running ??= askOnce().finally(() => {
      running = null;
    });
    return running;
  };
  const loop = async (): Promise<void> => {
    const isAsked = document.visibilityState === "visible" && !isLoginNeeded.get();
    if (isAsked) await refresh();
    if (followers === 0) return;
    const { failure, isFilling, rows } = store.get();
    // The service sends the names first, and the figures soon after. While figures are missing, the page asks again early. While even the names are missing, it
    // asks again at once. That does not cause too many requests, because the service waits a while for the names before it answers.
    const isUnread = isAsked && failure === null && rows === undefined;
    const nextMs = isUnread ? unreadMs : failure !== null || isFilling ? Math.min(1500, everyMs) : everyMs;
    timer = window.setTimeout(() => void loop(), nextMs);
  };
  return {
    ...store,
    refresh,
    follow() {
      followers += 1;
      if (followers === 1) {
        clearTimeout(timer);
        void loop();
      }
      return () => {
        followers -= 1;
        if (followers === 0) clearTimeout(timer);
      };
    },
  };
}

const rowCount = (answer: List<object>): number =>
  (Object.values(answer.rows)[0] as readonly unknown[] | undefined)?.length ?? 0;

export const topicList: LiveList<TopicRow> = liveList(
  (since) => get("api/topics", { since }),
  (row) => row.name,
  5000,
);
export const groupList: LiveList<GroupRow> = liveList(
  (since) => get("api/groups", { since }),
  (row) => row.id,
  5000,
);
export const subjectList: LiveList<SubjectRow> = liveList(
  (since) => get("api/subjects", { since }),
  (row) => row.subject,
  15_000,
);
export const connectorList: LiveList<ConnectorRow> = liveList(
  (since) => get("api/connectors", { since }),
  (row) => row.name,
  5000,
);

export function useList<Row>(list: LiveList<Row>): ListState<Row> {
  useEffect(() => list.follow(), [list]);
  return useStore(list);
}
