// Asks for the latest changes again and again, for the components that show them.
import { useEffect, useState } from "preact/hooks";
import type { Failure } from "../../../contract/index.ts";
import { failureOf, isAborted } from "../../lib/api.ts";
import { type ChangesSince, changesSince } from "../../lib/changes.ts";
import { session } from "../../lib/session.ts";
import { useStore } from "../../lib/store.ts";

/** How often the page asks for changes. The service compares the cluster with its earlier state no more often than this. */
const everyMs = 30_000;
/** While the service is still reading the cluster for the first time, the page asks again after this time, and shows that the changes are loading. */
const readingMs = 1_000;

export function useChanges(since: number | null): { value: ChangesSince | undefined; failure: Failure | null } {
  const { cluster: facts, principal } = useStore(session).value ?? {};
  // Users of one browser may see different parts of the cluster, so each has pictures of their own.
  const cluster = facts?.id && principal ? `${encodeURIComponent(principal)}@${facts.id}` : facts?.id;
  const [state, setState] = useState<{ value: ChangesSince | undefined; failure: Failure | null }>({
    value: undefined,
    failure: null,
  });
  useEffect(() => {
    // The cluster's id is empty until a broker has answered for the first time.
    if (cluster === undefined || cluster === "") return;
    const ended = new AbortController();
    let timer = 0;
    const ask = async (): Promise<void> => {
      let nextMs = everyMs;
      try {
        if (document.visibilityState === "visible") {
          const value = await changesSince(cluster, since, ended.signal);
          if (!ended.signal.aborted) setState({ value, failure: null });
        }
      } catch (error) {
        const failure = failureOf(error);
        if (failure.code === "READING") nextMs = readingMs;
        else if (!isAborted(error) && !ended.signal.aborted) setState((old) => ({ ...old, failure }));
      }
      if (!ended.signal.aborted) timer = window.setTimeout(() => void ask(), nextMs);
    };
    void ask();
    return () => {
      ended.abort();
      clearTimeout(timer);
    };
  }, [cluster, since]);
  return state;
}
