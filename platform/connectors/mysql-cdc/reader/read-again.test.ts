import { RetriableError } from "@blumfeld/connect";
import { expect, test, vi } from "vitest";
import { readAgain } from "./read-again.ts";

test("a reading begins again if its missing table is created before the snapshot", async () => {
  const listings = [[], [["shop", "t", "1"]]];
  const snapshotStatus = [
    ["Binlog_snapshot_file", "log.000001"],
    ["Binlog_snapshot_position", "900"],
  ];
  const query = async (sql: string) => {
    if (sql.includes("TABLE_ROWS")) return listings.shift();
    if (/binlog.{1,2}snapshot/i.test(sql)) return snapshotStatus;
    return /(MASTER|LOG) STATUS/.test(sql) ? [["log.000001", "900"]] : [["0-1-1"]];
  };
  const options = {
    choice: { has: () => true },
    config: {},
    facts: { isMariadb: true, version: 101_106, variables: new Map() },
    sessions: { connect: async () => ({ query }), end: vi.fn(), idOf: () => "7" },
  };
  const progress = { reach: async (start: unknown) => start };
  const reading = { signal: new AbortController().signal, lockHolder: { rowCount: () => 0 } };
  const read = readAgain({ options, progress } as never, { namespace: "shop", name: "t" }, reading as never);
  await expect(read).rejects.toThrow("shop.t was created");
  await expect(read).rejects.toBeInstanceOf(RetriableError);
});
