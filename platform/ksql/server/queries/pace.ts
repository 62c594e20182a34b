// Lets pull and push queries share the server's thread with the requests of other users.
import { sleep } from "@blumfeld/core/base";
import { HttpError, type UserRights } from "@blumfeld/service";
import type { QueryRun } from "../../plan/index.ts";
import type { Context } from "../base/server-settings.ts";

export type Pace = NonNullable<QueryRun["pace"]>;

type Server = Pick<Context, "clock" | "timers" | "settings">;

/** How long a query computes before other requests get their turn. */
const turnMsMax = 50;
/** A turn that lasts this long had an expensive record. Its query then pauses for as long again. */
const slowTurnMsMin = 150;

/**
 * When the last pause on each server ends. The pauses of all queries follow each other, so expensive records get at
 * most half of a server's thread together.
 */
const pausesEndMs = new WeakMap<Server, number>();

/**
 * Returns the function by which one query shares the thread. The query calls it before a batch of records, which begins
 * a "turn", and calls its result after each record. That gives null while the turn is shorter than `turnMsMax`, and
 * then a promise to wait for. After a slow turn the pause is at least as long as the turn, and the query fails if its
 * slow turns in a row exceed the user's CPU budget.
 */
export function paceOf(server: Server, user: Pick<UserRights, "name" | "isAdministrator">): Pace {
  const { clock, settings, timers } = server;
  let slowMs = 0;
  const pauseAfterTurn = async (nowMs: number, tookMs: number): Promise<void> => {
    if (tookMs < slowTurnMsMin) {
      slowMs = 0;
      return new Promise((resolve) => timers.nextTurn(resolve));
    }
    slowMs += tookMs;
    const budgetMs = settings.get("blumfeld.budget.cpu.ms");
    if (slowMs > budgetMs && !user.isAdministrator)
      throw new HttpError(
        429,
        `The query has computed for ${Math.round(slowMs)} ms on expensive records, and blumfeld.budget.cpu.ms allows User:${user.name} ${budgetMs}. Simplify its expressions, or ask an administrator to raise the limit.`,
      );
    // Each slow turn books twice its length on a timeline that all queries of the server share: once for itself, and
    // once for the other requests. The query sleeps until its booking ends, so slow turns get at most half of the
    // thread.
    const endMs = Math.max(pausesEndMs.get(server) ?? 0, nowMs - tookMs) + 2 * tookMs;
    pausesEndMs.set(server, endMs);
    await sleep(timers, endMs - nowMs);
  };
  let wasLastTurnOver = false;
  return () => {
    const beganMs = clock.monotonicMs();
    // The last batch has ended within its turn, so the records were cheap again.
    if (!wasLastTurnOver) slowMs = 0;
    wasLastTurnOver = false;
    return () => {
      const nowMs = clock.monotonicMs();
      wasLastTurnOver = nowMs - beganMs >= turnMsMax;
      return wasLastTurnOver ? pauseAfterTurn(nowMs, nowMs - beganMs) : null;
    };
  };
}
