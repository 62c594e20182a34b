// Asks the service for the plan of a change, and asks again each time the user edits the change. Then applies the plan. A change begins after a countdown, and
// some changes first wait until all members have left a group. If the user leaves the page before the change has begun, it is not made.
import { useEffect, useRef, useState } from "preact/hooks";
import type { ApplyEnd, ApplyLine, Change, Failure, OutdatedPlan, Plan } from "../../contract/index.ts";
import { forgetAnswers } from "../lib/answer.ts";
import { failureOf, isAborted, isLoginNeeded, lines, post, RequestFailed } from "../lib/api.ts";
import { connectorList, groupList, subjectList, topicList } from "../lib/lists.ts";
import { useStore } from "../lib/store.ts";

export interface Planned {
  readonly plan: Plan | null;
  readonly failure: Failure | null;
  readonly isPlanning: boolean;
  replan(): void;
}

/** Returns the plan for a change, and keeps it up to date. A change of null means that the form is not filled in yet, so there is nothing to plan. */
export function usePlan(change: Change | null): Planned {
  const [plan, setPlan] = useState<Plan | null>(null);
  const [plannedFor, setPlannedFor] = useState("");
  const [failure, setFailure] = useState<Failure | null>(null);
  const [turn, setTurn] = useState(0);
  const key = change === null ? "" : JSON.stringify(change);
  const request = `${turn} ${key}`;
  const isFirst = useRef(true);
  // If the session ends before the plan has come, the service is asked for it again after the next login.
  const isLoggedOut = useStore(isLoginNeeded);
  useEffect(() => {
    if (isLoggedOut) return;
    if (key === "") {
      setPlan(null);
      setFailure(null);
      setPlannedFor("");
      return;
    }
    const ended = new AbortController();
    setPlannedFor("");
    // While somebody types, the service is asked for a plan only after a pause.
    const timer = setTimeout(
      async () => {
        try {
          setPlan(await post("api/plan", JSON.parse(key) as Change, ended.signal));
          setFailure(null);
        } catch (error) {
          if (isAborted(error)) return;
          setPlan(null);
          setFailure(failureOf(error));
        }
        setPlannedFor(request);
      },
      isFirst.current ? 0 : 250,
    );
    isFirst.current = false;
    return () => {
      clearTimeout(timer);
      ended.abort();
    };
  }, [key, turn, isLoggedOut]);
  // This is derived, not set by the effect, so that the old plan cannot be confirmed between an edit and the effect.
  const isPlanning = key !== "" && plannedFor !== request;
  return { plan: key === "" ? null : plan, failure, isPlanning, replan: () => setTurn((count) => count + 1) };
}

export interface Applying {
  readonly isRunning: boolean;
  readonly line: ApplyLine | null;
  readonly failures: readonly { readonly about: string; readonly error: Failure }[];
  readonly end: ApplyEnd | null;
  readonly failure: Failure | null;
  readonly newPlan: Plan | null;
}

const lookFirst = "The change may have been made. Look before you try again.";
const idle: Applying = { isRunning: false, line: null, failures: [], end: null, failure: null, newPlan: null };

/** `forget` drops the outcome of the last attempt, and stops a change that has not begun yet. */
export function useApply(
  onDone: (end: ApplyEnd) => void,
): Applying & { apply(plan: string, typed?: string): void; forget(): void } {
  const [state, setState] = useState<Applying>(idle);
  const running = useRef<AbortController | null>(null);
  useEffect(() => () => running.current?.abort(), []);

  const apply = async (plan: string, typed?: string): Promise<void> => {
    const ended = new AbortController();
    running.current = ended;
    setState(({ newPlan }) => ({ ...idle, isRunning: true, newPlan }));
    try {
      for (let isWaiting = true; isWaiting;) {
        let end: ApplyEnd | null = null;
        for await (const batch of lines("api/apply", { plan, typed }, ended.signal)) {
          for (const line of batch) {
            if (line.kind === "failed") throw new RequestFailed({ ...line.error, nextStep: lookFirst });
            if (line.kind === "end") end = line;
            if (line.kind === "end" && line.outcome !== "waiting") finish(line);
            setState((old) => withLine(old, line));
          }
        }
        if (end === null)
          throw new RequestFailed({ code: "CONSOLE_AWAY", message: "The response was cut off", nextStep: lookFirst });
        isWaiting = end.outcome === "waiting";
      }
      setState((old) => ({ ...old, isRunning: false }));
    } catch (error) {
      if (ended.signal.aborted) return;
      const body = error instanceof RequestFailed ? (error.body as Partial<OutdatedPlan> | null) : null;
      setState({ ...idle, failure: failureOf(error), newPlan: body?.plan ?? null });
    }
  };
  const finish = (end: ApplyEnd): void => {
    if (end.outcome === "failed") return;
    forgetAnswers();
    for (const list of [topicList, groupList, subjectList, connectorList])
      if (list.get().rows !== undefined) void list.refresh();
    onDone(end);
  };
  return {
    ...state,
    apply: (plan, typed) => void apply(plan, typed),
    forget: () => {
      running.current?.abort();
      setState(idle);
    },
  };
}

function withLine(old: Applying, line: ApplyLine): Applying {
  if (line.kind === "failure" && line.error.code === "PLAN_OUTDATED") return { ...old, failure: line.error };
  if (line.kind === "end" && old.failure !== null) return old;
  if (line.kind === "failure") return { ...old, failures: [...old.failures, { about: line.about, error: line.error }] };
  if (line.kind === "replanned") return { ...old, line, newPlan: line.plan };
  if (line.kind === "end" && line.outcome !== "waiting") return { ...old, line, end: line };
  return { ...old, line };
}
