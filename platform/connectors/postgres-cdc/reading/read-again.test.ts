import { RetriableError } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { readAgain } from "./read-again.ts";

test("a reading begins again if its missing table is created before the snapshot", async () => {
  const tables = new Map<string, object>();
  const query = async (sql: string) => {
    if (sql.startsWith("BEGIN")) tables.set("s.t", { shape: { oid: 10 } });
    return [{ pid: "7", lsn: "900", seen: "5:5:", us: "0" }];
  };
  const database = { connect: async () => ({ query, close() {} }) };
  const parts = {
    running: { database, catalog: { on() {} }, resyncs: { known: () => ({ tables }) } },
    watch: { check() {}, publishNew() {}, exists: () => false },
    commits: { untilAllSeen() {} },
    changes: { expect: (lsn: bigint, onReached: (lsn: bigint) => void) => onReached(lsn) },
    stream: {},
  };
  const reading = { signal: new AbortController().signal, hold() {}, lockHolder: { rowCount: () => 0 } };
  const read = readAgain(parts as never, { namespace: "s", name: "t" }, reading as never);
  await expect(read).rejects.toThrow("s.t was created");
  await expect(read).rejects.toBeInstanceOf(RetriableError);
});
