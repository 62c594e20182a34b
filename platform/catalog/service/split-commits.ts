// Tells a DuckDB user when a refused commit may leave a transaction half committed. If a transaction creates a table,
// DuckDB 1.5 commits each of its tables by a request of its own, and nothing in these requests connects them.
import { type Clock, RecentMap } from "@blumfeld/core/base";
import type { HttpRequest } from "@blumfeld/service";
import { dottedName, type Name } from "./state.ts";

type Sender = Pick<HttpRequest, "headers" | "user">;

/** The commits of one transaction follow each other at once. */
const apartMsMax = 10_000;
const sendersMax = 1000;

export class SplitCommits {
  readonly #clock: Clock;
  readonly #last = new RecentMap<string, { readonly table: string; readonly atMs: number }>(sendersMax);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs the commit of one table. If that fails, the error also names the table that the sender has just committed. */
  async watch<Result>({ headers, user }: Sender, name: Name, commit: () => Promise<Result>): Promise<Result> {
    if (!/duckdb/i.test(headers["user-agent"] ?? "")) return commit();
    const sender = user.name ?? "";
    const table = dottedName(name);
    try {
      const result = await commit();
      this.#last.set(sender, { table, atMs: this.#clock.monotonicMs() });
      return result;
    } catch (error) {
      const last = this.#last.get(sender);
      const isRecent = last !== undefined && this.#clock.monotonicMs() - last.atMs <= apartMsMax;
      if (isRecent && last.table !== table && error instanceof Error)
        error.message += `. DuckDB has just committed ${last.table} by a separate request. If both belong to one transaction, that part of it stays committed. To prevent this, attach the catalog with STAGE_CREATE_TABLES false`;
      throw error;
    }
  }
}
