// Which servers have the history of an offset that lies within the transaction 8, which ends at bin.2:900.
import { expect, test } from "vitest";
import { GtidSources } from "../position/gtid-sources.ts";
import { originField, originOf } from "../position/log-origin.ts";
import { readOffset } from "../position/log-position.ts";
import { mariadbFacts } from "../test-support/statements.ts";
import { forkOf, originAt, type ServerLog } from "./server-history.ts";

const uuid = "be11a057-ff88-11f1-a160-02fc00000001";
const original = { name: "1", file: "bin.2", bytes: 900, creation: "1@50", executed: 8, removed: 0 };
type Server = Partial<typeof original>;
const upTo = (isMariadb: boolean, last: number): string => (isMariadb ? `0-1-${last}` : `${uuid}:1-${last}`);

function logOf(isMariadb: boolean, server: Server): ServerLog {
  const { bytes, creation, executed, file, name, removed } = { ...original, ...server };
  const ofNewPrimary = isMariadb ? "0-2-99" : `${uuid.replace("be", "aa")}:1-99`;
  return {
    facts: { ...mariadbFacts, isMariadb, variables: new Map([[isMariadb ? "server_id" : "server_uuid", name]]) },
    creationOf: async () => creation,
    async query(sql) {
      if (sql === "SHOW BINARY LOGS") return [[file, String(bytes)]];
      if (sql.includes(isMariadb ? `POS('${file}', 4)` : "gtid_purged")) return [[upTo(isMariadb, removed)]];
      expect(sql).toContain(isMariadb ? "gtid_binlog_state" : "gtid_executed");
      return [[`${upTo(isMariadb, executed)},\n${ofNewPrimary}`]];
    },
  };
}

test.each<[string, Server, withGtids: string | null, without: string | null]>([
  ["the same server", {}, null, null],
  ["the same disk under another name", { name: "2" }, null, null],
  ["a restored disk that has used the GTIDs again", { bytes: 899, executed: 20 }, "ends at 899", "ends at 899"],
  ["a reset binlog that has grown again", { creation: "1@60", executed: 20 }, "is not the one", "is not the one"],
  ["a reset binlog with fewer files", { file: "bin.1", executed: 20 }, "no file bin.2", "no file bin.2"],
  ["a replica with everything", { name: "2", creation: "2@50" }, null, "is not the one"],
  [
    "a replica without the last transaction",
    { name: "2", file: "bin.9", executed: 7 },
    "8, and the server has",
    "no file",
  ],
  ["a server that has removed what was read", { file: "bin.3", removed: 8 }, null, null],
  ["a restored server without its old files", { file: "bin.3", removed: 7, executed: 20 }, "fewer transactions", null],
])("%s", async (_, server, withGtids, without) => {
  for (const isMariadb of [true, false]) {
    const end = readOffset({ file: "bin.2", pos: 900 });
    const origin = await originAt(logOf(isMariadb, {}), end, 5, isMariadb ? "0-1-8" : `${uuid}:8`);
    const offset = { file: "bin.2", pos: 700, [originField]: origin };
    const log = logOf(isMariadb, server);
    expect(originOf(offset)!.epoch).toBe(5);
    expect(await forkOf(log, offset, null)).toEqual(without && expect.stringContaining(without));
    expect(await forkOf(log, { ...offset, gtids: upTo(isMariadb, 7) }, null)).toEqual(
      withGtids && expect.stringContaining(withGtids),
    );
  }
});

test.each([true, false])(
  "an offset without an origin is judged by the GTIDs of its sources (MariaDB: %s)",
  async (isMariadb) => {
    const log = logOf(isMariadb, {});
    const after = (last: number) => ({ file: "other.7", pos: 4, gtids: upTo(isMariadb, last) });
    expect(await forkOf(log, { file: "bin.2", pos: 4 }, null)).toBeNull();
    expect(await forkOf(log, after(8), null)).toBeNull();
    expect(await forkOf(log, after(9), null)).toContain(`has read the GTIDs ${after(9).gtids}`);
    expect(await forkOf(log, after(9), GtidSources.of({ "gtid.source.excludes": `0,${uuid}` }))).toBeNull();
  },
);
