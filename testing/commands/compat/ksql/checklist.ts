// Collects the results of checks that run in this process.
import { setTimeout as delay } from "node:timers/promises";
import type { Check } from "../runner/checks.ts";

/** Ends a hang. No check needs a tenth of it. */
const waitMsMax = 180_000;

export class Checklist {
  readonly checks: Check[] = [];
  readonly #log: (line: string) => void;

  constructor(log: (line: string) => void) {
    this.#log = log;
  }

  /** Resolves with whether `body` has succeeded. Its signal aborts when it has ended. */
  async check(name: string, body: (signal: AbortSignal) => Promise<unknown>): Promise<boolean> {
    const startedMs = performance.now();
    const end = new AbortController();
    const { signal } = end;
    const limit = delay(waitMsMax, null, { signal }).then(() => {
      throw new Error(`no result within ${waitMsMax} ms; last awaited: ${lastAwaited.get(signal) ?? "a response"}`);
    });
    const why = await Promise.race([body(signal), limit]).then(() => null, reasonOf);
    end.abort();
    this.checks.push({ name, ok: why === null, why: why ?? "" });
    this.#log(
      `${why === null ? `ok ${name}` : `FAIL ${name}: ${why}`} (${Math.round(performance.now() - startedMs)} ms)`,
    );
    return why === null;
  }
}

const reasonOf = (error: unknown): string => String(error).replace(/\s+/g, " ");

const lastAwaited = new WeakMap<AbortSignal, string>();

/** Calls `attempt` until it does not throw. If the check's time runs out, its last error is the reason. */
export async function eventually<Result>(signal: AbortSignal, attempt: () => Promise<Result>): Promise<Result> {
  for (; ; await delay(100, null, { signal })) {
    try {
      return await attempt();
    } catch (error) {
      lastAwaited.set(signal, reasonOf(error));
    }
  }
}
