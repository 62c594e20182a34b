// Who uses the page, and which cluster and services it shows. The page asks for this every 10 seconds, and more often while something does not answer. So it
// also learns when the cluster goes away and when it is back.
import type { Failure, Permission, Session } from "../../contract/index.ts";
import { keepAnswer } from "./answer.ts";
import { clusterRefusals, failureOf, get, isLoginNeeded, noteClock } from "./api.ts";
import { firstAnswers } from "./first-answers.ts";
import { createStore } from "./store.ts";

export interface SessionState {
  readonly value: Session | null;
  readonly failure: Failure | null;
}

export const session = createStore<SessionState>({ value: null, failure: null });

/** Every action that needs a permission changes something, so a read-only console refuses it. */
export const readOnlyReason = (permission: Permission | null | undefined): string | null =>
  permission != null && session.get().value?.isReadOnly === true ? "This console is read-only." : null;

/** The user who logged in last on this page. */
let lastUser: string | null = null;

/**
 * Takes over the answer about the session, such as after a login or a logout. If another user has logged in, the page is loaded again, so that nothing stays on
 * it that only the previous user may see.
 */
export function takeSession(value: Session): void {
  if (value.principal !== null) {
    if (lastUser !== null && lastUser !== value.principal) return location.reload();
    lastUser = value.principal;
  }
  noteClock(value);
  isLoginNeeded.set(value.isLoginNeeded);
  session.set({ value, failure: null });
}

async function askSession(): Promise<void> {
  const old = session.get().value;
  try {
    const value = await get("api/session", {});
    // When the session has ended, the page stays as it is beneath the login form, so that what the user was writing is still there afterwards.
    takeSession(value.isLoginNeeded && old?.cluster ? { ...old, isLoginNeeded: true } : value);
  } catch (error) {
    session.set({ value: old, failure: failureOf(error) });
  }
}

export async function followSession(): Promise<void> {
  let timer = 0;
  let isAsking = false;
  const first = await firstAnswers;
  if (first !== null) {
    if (first.overview !== null) keepAnswer("api/overview", first.overview);
    takeSession(first.session);
  }
  const again = async (): Promise<void> => {
    if (isAsking) return;
    isAsking = true;
    clearTimeout(timer);
    if (document.visibilityState === "visible") await askSession();
    isAsking = false;
    const { value, failure } = session.get();
    // The cluster's id is empty until a broker has answered for the first time. Until then the page asks again sooner.
    const isWell = failure === null && value?.cluster?.awaySinceMs === null && value.cluster.id !== "";
    timer = window.setTimeout(() => void again(), isWell ? 10_000 : 2500);
  };
  clusterRefusals.subscribe(() => session.get().value?.cluster?.awaySinceMs === null && void again());
  // What the service had no time to find out for the first answer, such as the cluster's software, comes with the next one.
  if (first === null) void again();
  else timer = window.setTimeout(() => void again(), 2500);
}
