// Ends the connection to a database server that has vanished, so that the waiting statement fails and can be repeated.
import type { Socket } from "node:net";
import { isSessionLost, silenceMs, timedOut, within } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { isNetworkError } from "./dialect.ts";

/** The statement that is waited for has run at least this long. No id names its session, because a pooler changes that. */
export const workingSecondsMin = silenceMs / 2000;

export interface WatchedConnection {
  /** The outermost socket, which sees the progress of a large request. */
  readonly socket: Socket;
  isWaiting(): boolean;
  /**
   * Asks the same address, on a new connection, whether a statement of this user has been running for a while. Null if a
   * replica denies it, because the address may lead to several replicas.
   */
  isAtWork(onLoggedIn: () => void): Promise<boolean | null>;
}

export function watchSilence({ isAtWork, isWaiting, socket }: WatchedConnection): void {
  const closed = new AbortController();
  socket.once("close", () => closed.abort());
  // A server that refuses the question, for example because it has too many connections, is still there. So is a
  // pooler that accepts the login, and lets the question wait for a free connection.
  const ask = (): Promise<boolean | null> => {
    let silence: false | null = false;
    const onLoggedIn = (): void => {
      silence = null;
    };
    return within(systemTimers, silenceMs, isAtWork(onLoggedIn)).then(
      (answer) => (answer === timedOut ? silence : answer),
      (error: Error) => (isUnreachable(error.cause ?? error) ? silence : null),
    );
  };
  socket.setTimeout(silenceMs).on("timeout", async () => {
    const { bytesRead, remoteAddress } = socket;
    const isSilent = (): boolean => isWaiting() && !socket.isPaused() && socket.bytesRead === bytesRead;
    if (!(await isSessionLost(systemTimers, { isSilent, isAtWork: ask }, closed.signal))) return;
    const message = `the server at ${remoteAddress} does not answer, and is not working on the statement`;
    socket.destroy(Object.assign(new Error(message), { code: "ETIMEDOUT" }));
  });
}

const isUnreachable = (error: unknown): boolean =>
  isNetworkError(error) || (error instanceof Error && !("code" in error));
