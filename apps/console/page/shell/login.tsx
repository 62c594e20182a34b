// The form that logs in to the cluster. It lies over the page, so that what somebody was typing when the session ended is still there afterwards.
import { useState } from "preact/hooks";
import type { Failure } from "../../contract/index.ts";
import { failureOf, post } from "../lib/api.ts";
import { session, takeSession } from "../lib/session.ts";
import { useStore } from "../lib/store.ts";
import { Dialog } from "../parts/dialog.tsx";
import { FailureNotice } from "../parts/notice.tsx";
import { OtherClusters } from "./clusters.tsx";

export function LoginDialog() {
  const [failure, setFailure] = useState<Failure | null>(null);
  const [isTrying, setTrying] = useState(false);
  const { clusters = [], logins } = useStore(session).value ?? {};
  const { hasPassword = true, hasProvider = false } = logins ?? {};
  const goToProvider = async (): Promise<void> => {
    setTrying(true);
    try {
      location.assign((await post("api/oidc/login", { hash: location.hash })).url);
    } catch (error) {
      setFailure(failureOf(error));
    }
    setTrying(false);
  };
  const logIn = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    setTrying(true);
    try {
      takeSession(await post("api/login", { user: String(form.get("user")), password: String(form.get("password")) }));
    } catch (error) {
      setFailure(failureOf(error));
    }
    setTrying(false);
  };
  return (
    <Dialog
      title={`Log in to ${clusters.find(({ isShown }) => isShown)?.name ?? "the cluster"}`}
      onClose={null}
      footer={
        <>
          {hasProvider && (
            <button
              type="button"
              class={hasPassword ? "button" : "button main"}
              disabled={isTrying}
              onClick={() => void goToProvider()}
            >
              Log in with single sign-on
            </button>
          )}
          {hasPassword && (
            <button type="submit" form="login" class="button main" disabled={isTrying}>
              Log in
            </button>
          )}
        </>
      }
    >
      <form id="login" class="stack" onSubmit={(event) => void logIn(event)}>
        <p class="muted">With your user of the Kafka cluster. Its access rules decide what you see and may do.</p>
        {hasPassword && (
          <>
            <label class="label">
              <span>User</span>
              <input class="field" name="user" autocomplete="username" required autofocus />
            </label>
            <label class="label">
              <span>Password</span>
              <input class="field" name="password" type="password" autocomplete="current-password" required />
            </label>
          </>
        )}
        {failure !== null && failure.code !== "LOGIN_NEEDED" && <FailureNotice failure={failure} />}
        <OtherClusters />
      </form>
    </Dialog>
  );
}
