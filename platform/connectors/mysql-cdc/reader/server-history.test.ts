// Which servers have the history of an offset that lies within the transaction 8, which ends at bin.2:900.
import { expect, test } from "vitest";
import type { BinlogEvent } from "../binlog/events.ts";
import { MalformedEvent } from "../binlog/little-endian-reader.ts";
import { GtidSources } from "../position/gtid-sources.ts";
import { checksumOf, originField, originOf, originText } from "../position/log-origin.ts";
import { readOffset } from "../position/log-position.ts";
import { ConnectionLost, ServerError } from "../protocol/errors.ts";
import { mariadbFacts } from "../test-support/statements.ts";
import { forkOf, isBefore, originAt, type ServerLog } from "./server-history.ts";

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
    eventsFrom: () => expect.unreachable(),
    async query(sql) {
      if (sql.includes("GTID_SUBTRACT")) return [[upTo(false, 7)]];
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

const eventOf = (content: string, endPosition = 900): BinlogEvent => ({
  header: { seconds: 1, type: 16, serverId: 1, bytes: 31, endPosition },
  body: { kind: "commit" },
  raw: Buffer.from(content),
});

/** The connector has read the event "ours" on the server `reader`. The server `name` sends `answer` in its place. */
function forkWith(name: string, answer: BinlogEvent | Error, reader = uuid): Promise<string | null> {
  const lastEvent = { bytes: 31, checksum: checksumOf(eventOf("ours")), committedMicros: 77 };
  const origin = { server: reader, epoch: 0, file: "bin.2", creation: "1@50", end: 900, gtid: `${uuid}:8`, lastEvent };
  const log: ServerLog = {
    ...logOf(false, name === uuid ? { name } : { name, creation: "2@50" }),
    async *eventsFrom(start) {
      expect(start).toMatchObject(name === uuid ? { position: 869, gtids: null } : { gtids: upTo(false, 7) });
      yield eventOf("format", 120);
      if (answer instanceof Error) throw answer;
      yield answer;
    },
  };
  return forkOf(log, { file: "bin.2", pos: 700, gtids: upTo(false, 7), [originField]: originText(origin) }, null);
}

test("a file with the same creation and length must have the last event that was read", async () => {
  expect(await forkWith(uuid, eventOf("ours"))).toBeNull();
  expect(await forkWith(uuid, eventOf("theirs"))).toContain("is not the one");
  expect(await forkWith(uuid, new MalformedEvent("no event"))).toContain("is not the one");
  await expect(forkWith(uuid, new ConnectionLost("gone"))).rejects.toThrow("gone");
});

test("a replica must have the last GTID with its source's time of commit, where that is known", async () => {
  const made = (originalMicros: number, number = 8): BinlogEvent => ({
    ...eventOf(""),
    body: { kind: "gtid", gtid: `${uuid}:${number}`, committedMicros: 99, originalMicros, isStandalone: false },
  });
  expect(await forkWith("replica", made(78))).toContain(`its transaction ${uuid}:8 is not the one`);
  for (const event of [made(77), made(0), made(78, 9), eventOf("")])
    expect(await forkWith("replica", event)).toBeNull();
  expect(await forkWith("replica", made(78), "member")).toBeNull();
});

test("of the server's errors, only the refusal to read at the last event shows a fork", async () => {
  expect(await forkWith(uuid, new ServerError(1236, "", "no event"))).toContain("is not the one");
  await expect(forkWith(uuid, new ServerError(1045, "", "denied"))).rejects.toThrow("denied");
});

test("an event that ends where the last one begins does not count as that one", async () => {
  expect(await forkWith(uuid, eventOf("ours", 869))).toContain("is not the one");
});

const place = { server: "1", epoch: 0, file: "bin.2", creation: "1@50", end: 900, gtid: null };

test.each([
  ["ours", null],
  ["theirs", expect.stringContaining("is not the one")],
])("the last event is also checked beyond 4 GiB: %s", async (content, expected) => {
  const end = 2 ** 32 + 900;
  const lastEvent = { bytes: 31, checksum: checksumOf(eventOf("ours")), committedMicros: 0 };
  const log: ServerLog = {
    ...logOf(false, { bytes: end }),
    async *eventsFrom() {
      const rotation = (file: string) => ({ ...eventOf("rotation"), body: { kind: "rotate", file } }) as BinlogEvent;
      yield* [rotation("bin.2"), eventOf("early"), eventOf("ours", 2 ** 32 - 1), eventOf(content)];
      yield* [rotation("bin.3"), eventOf("ours")];
    },
  };
  const offset = { file: "bin.2", pos: end, [originField]: originText({ ...place, end, lastEvent }) };
  expect(await forkOf(log, offset, null)).toEqual(expected);
});

test("offsets are ordered by their origins, and only within an epoch", () => {
  const at = (changed: Partial<typeof place>) => ({ [originField]: originText({ ...place, ...changed }) });
  const sent = at({});
  for (const offset of [at({ end: 899 }), at({ file: "bin.1", end: 999 })]) expect(isBefore(offset, sent)).toBe(true);
  for (const offset of [sent, at({ file: "bin.10", end: 4 }), at({ epoch: 1, end: 4 }), {}])
    expect(isBefore(offset, sent)).toBe(false);
  expect(isBefore(sent, {})).toBe(false);
});
