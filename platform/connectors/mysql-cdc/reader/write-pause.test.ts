// The lock at the beginning of a snapshot never keeps writers waiting for long.
import { expect, test } from "vitest";
import { ServerError } from "../protocol/errors.ts";
import { type WritePause, withWritesPaused } from "./write-pause.ts";

/** What the server does with each request for a lock: it lets it wait, or fails it with a number. Then it grants them. */
type Answer = "waits" | number;

const start = { file: "begun", position: 4, gtids: null, eventsDone: 0, rowsDone: 0 };

/** Returns the first word of each statement that locks or kills, the long waits in between, and the outcome. */
async function steps(
  answers: Answer[],
  options: Partial<WritePause> = {},
  usedAt = (_: number): string[] => [],
  begin = async () => start,
) {
  const seen: (string | number)[] = [];
  let sampleCount = 0;
  let interrupt = (_: Error): void => {};
  const query = async (sql: string): Promise<string[][]> => {
    if (sql.startsWith("SHOW")) return usedAt(sampleCount++).map((name) => ["shop", name]);
    if (/^(SET|SELECT)/.test(sql)) return [["7"]];
    seen.push(sql.split(" ")[0]!);
    const answer = answers.shift();
    if (typeof answer === "number") throw new ServerError(answer, "", "refused");
    if (answer === undefined) return [];
    return new Promise((_, reject) => {
      interrupt = reject;
    });
  };
  const kill = async (sql: string) => {
    if (!sql.startsWith("KILL")) return [["100", "40"]];
    seen.push(sql);
    interrupt(new ServerError(1317, "", "interrupted"));
    return [];
  };
  const after = (waitMs: number, call: () => void) => {
    const timer = setImmediate(() => {
      if (waitMs > 10) seen.push(waitMs);
      call();
    });
    return { cancel: () => clearImmediate(timer) };
  };
  const tables = [{ database: "shop", name: "a" }];
  const pause = {
    timers: { after },
    locker: { query },
    connect: async () =>
      answers[0] === 1226 ? Promise.reject(new ServerError(answers.shift() as number, "", "")) : { query },
    other: { query: kill },
    tables,
    prefersTables: false,
    lockTimeoutMs: 4500,
    logEnd: async () => start,
    writtenBetween: async () => [],
    ...options,
  };
  seen.push(
    await withWritesPaused(pause, begin).then(
      ({ file }) => file,
      (error: Error) => error.message,
    ),
  );
  return seen.join(" ");
}

test("a request that waits is ended after half a second, and the other kind of lock is tried after a pause", async () => {
  expect(await steps(["waits", 1213])).toBe("FLUSH 500 KILL QUERY 7 1000 LOCK 1000 FLUSH begun");
  expect(await steps([1205, 1205, 1205])).toMatch(/^FLUSH 1000 LOCK 1000 FLUSH 1000 the .*timeout.ms=4500/);
});

test("a lock that the user may not take, as the server's on RDS, is not tried again", async () => {
  expect(await steps([1045, 1205])).toBe("FLUSH LOCK 1000 LOCK begun");
  expect(await steps([1044], { prefersTables: true, lockTimeoutMs: 0 })).toBe("LOCK FLUSH begun");
  expect(await steps([1227, 1044])).toBe("FLUSH LOCK refused (error 1044)");
  expect(await steps([1064])).toBe("FLUSH refused (error 1064)");
  expect(await steps([], { prefersTables: true, tables: [] })).toBe("begun");
});

test("tables are not flushed during a long query, but between short ones", async () => {
  expect(await steps([], {}, () => ["report"])).toBe("1000 LOCK begun");
  expect(await steps([], {}, (sample) => [sample < 3 ? "a" : "b"])).toBe("FLUSH begun");
});

const tablesOf = (length: number) => ({
  tables: Array.from({ length }, (_, at) => ({ database: "shop", name: `t${at}` })),
});

test("each table has a connection, so that no transaction is the victim of a deadlock", async () => {
  expect(await steps([1045, "waits"], tablesOf(2))).toBe(
    "FLUSH LOCK LOCK 500 KILL QUERY 7 UNLOCK 1000 LOCK LOCK begun",
  );
  expect(await steps([1045, 1226], tablesOf(2))).toBe("FLUSH LOCK UNLOCK LOCK UNLOCK begun");
  expect(await steps([1045], { ...tablesOf(2), connect: undefined })).toBe("FLUSH LOCK begun");
  expect(await steps([1045], { ...tablesOf(2), connect: () => Promise.reject(new Error("down")) })).toBe("FLUSH down");
});

test("tables stay without a lock only if the server may not be locked", async () => {
  expect(await steps([1205], tablesOf(16))).toBe(`FLUSH 1000 ${"LOCK ".repeat(16)}begun`);
  expect(await steps([1205], tablesOf(17))).toBe("FLUSH 1000 FLUSH begun");
  expect(await steps([1045], tablesOf(17))).toBe(`FLUSH LOCK UNLOCK ${"LOCK ".repeat(16)}${"UNLOCK ".repeat(16)}begun`);
  expect(await steps([1045, 1205], tablesOf(17))).toMatch(/^FLUSH LOCK UNLOCK 1000 LOCK UNLOCK LOCK .* begun$/);
  expect(await steps([1045, 1044], tablesOf(17))).toBe("FLUSH LOCK UNLOCK refused (error 1044)");
});

test("a table that was written to without a lock gets one in the next round", async () => {
  const counts: number[] = [];
  const writtenBetween: WritePause["writtenBetween"] = async (_, __, tables) => {
    counts.push(tables.length);
    return tables.filter(({ name }) => name === "t99");
  };
  expect(await steps([], { ...tablesOf(100), prefersTables: true, writtenBetween })).toMatch(/UNLOCK 1000 .* begun$/);
  expect(counts).toEqual([84, 68]);
});

test("the lockers take at most half of the free connections, and then the snapshot says what it lacks", async () => {
  const writtenBetween: WritePause["writtenBetween"] = async (_, __, tables) => tables;
  expect(await steps([], { ...tablesOf(100), prefersTables: true, writtenBetween })).toContain("58 were too few");
});

test("the lock is held for a second at most", async () => {
  expect(await steps([], {}, undefined, () => new Promise(() => {}))).toMatch(/^FLUSH 1000 the snapshot begins again/);
});

test("the server ends the lock of a silent worker, and the snapshot then does not count", async () => {
  const seen: string[] = [];
  const query = async (sql: string): Promise<string[][]> => {
    if (sql === "SELECT 1") throw new Error("closed");
    seen.push(...(/(?<= wait_timeout=)\d+|^FLUSH|^LOCK/.exec(sql) ?? []));
    if (sql.startsWith("FLUSH")) throw new ServerError(1045, "", "refused");
    return sql.startsWith("SHOW") ? [] : [["7"]];
  };
  expect(await steps([], { locker: { query } })).toBe("closed");
  expect(seen.splice(0).join(" ")).toBe("2 FLUSH 86400 2 LOCK");
  await steps([], { locker: { query }, connect: undefined });
  expect(seen.join(" ")).toBe("FLUSH 86400 LOCK");
});

test("writes to unlocked tables are looked for from before the wait for writers up to the snapshot", async () => {
  const seen: string[] = [];
  const query = async (sql: string): Promise<string[][]> => {
    seen.push(sql);
    return [["7"]];
  };
  const logEnd = async () => ({ ...start, file: `statement ${seen.length}` });
  const writtenBetween: WritePause["writtenBetween"] = async (from, to) => {
    seen.push(`${from.file} to ${to.file}`);
    return [];
  };
  await steps([], { ...tablesOf(17), prefersTables: true, locker: { query }, logEnd, writtenBetween });
  expect(seen.slice(0, 4)).toEqual([
    "SET SESSION lock_wait_timeout=1, wait_timeout=2",
    "LOCK TABLES `shop`.`t16` READ",
    "UNLOCK TABLES",
    "SET SESSION wait_timeout=86400",
  ]);
  expect(seen.at(-1)).toBe("statement 0 to begun");
});
