// The answers that are written into the page's HTML, so that the page shows something of the cluster without any further request.
import { type Clock, type Timers, timedOut, within } from "@blumfeld/core/base";
import type { FirstAnswers } from "../../contract/index.ts";
import { ConsoleError } from "../base/console-error.ts";
import { overviewPage } from "../overview/overview.ts";
import type { PersonRequest } from "../requests/people.ts";
import type { Viewers } from "../requests/viewers.ts";
import { loginNeeded, type SessionOptions, sessionPage } from "./session-page.ts";

/** How long the page's HTML waits for the answers to the page's first requests. After that, the page sends these requests itself. */
const waitMsMax = 1_000;
/** How long the answers in the page's HTML wait for facts that are still being read from the cluster. In a small cluster, this is enough for all of them. */
const factsMsMax = 100;

/** Resolves with null if the answers are not ready in time, or if they cannot be made. The page then sends the requests itself, and so learns the reason. */
export async function firstAnswers(
  viewers: Viewers,
  request: PersonRequest,
  options: SessionOptions,
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
): Promise<FirstAnswers | null> {
  const answers = await within(timers, waitMsMax, answersFor(viewers, request, options, clock)).catch(() => null);
  return answers === timedOut ? null : answers;
}

async function answersFor(
  viewers: Viewers,
  request: PersonRequest,
  options: SessionOptions,
  clock: Clock,
): Promise<FirstAnswers> {
  try {
    const { neighbours, view } = await viewers.viewerOf(request);
    const [session, overview] = await Promise.all([
      sessionPage(view, neighbours, options, factsMsMax),
      overviewPage(view, neighbours, factsMsMax),
    ]);
    return { session, overview };
  } catch (error) {
    if (!(error instanceof ConsoleError) || error.failure.code !== "LOGIN_NEEDED") throw error;
    return { session: loginNeeded(options, clock.wallMs()), overview: null };
  }
}
