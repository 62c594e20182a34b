import { expect, test } from "vitest";
import { SplitCommits } from "./split-commits.ts";

test.each([
  ["duckdb/v1.5.5", "ann", "open", 10_000, true],
  ["duckdb/v1.5.5", "ann", "open", 10_001, false],
  ["duckdb/v1.5.5", "ann", "archived", 0, false],
  ["duckdb/v1.5.5", "bob", "open", 0, false],
  ["PyIceberg/0.11", "ann", "open", 0, false],
])(
  "a conflict of %s as %s in %s, %i ms after another commit, warns: %s",
  async (agent, user, table, laterMs, warns) => {
    let nowMs = 0;
    const commits = new SplitCommits({ wallMs: () => nowMs, monotonicMs: () => nowMs });
    const senderOf = (name: string) => ({ headers: { "user-agent": agent }, user: { name } }) as never;
    expect(await commits.watch(senderOf("ann"), ["shop", "archived"], async () => "stored")).toBe("stored");
    nowMs += laterMs;
    const refused = commits.watch(senderOf(user), ["shop", table], () => Promise.reject(new Error("conflict")));
    await expect(refused).rejects.toThrow(warns ? /^conflict. DuckDB has just committed shop.archived/ : /^conflict$/);
  },
);
