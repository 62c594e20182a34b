// Tests the PostgreSQL connector while a standby or the network does not answer.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { RetriableError } from "@blumfeld/connect";
import { postgresCdc } from "@blumfeld/connectors/postgres-cdc";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Fields, PostgresRuns, run, shown } from "../../commands/compat/cdc/postgres-runs.ts";
import { letTimePass } from "../../support/real-time.ts";

describe("PostgresCdc during outages", () => {
  let runs: PostgresRuns;
  beforeAll(async () => {
    runs = await PostgresRuns.start();
  });
  afterAll(() => runs?.close());

  test("an incremental snapshot brings no row back that is older than a commit which still waits for a standby", async () => {
    const { client } = runs;
    await client.query("SET synchronous_commit = local");
    await client.query("CREATE TABLE late (id int PRIMARY KEY, n int); INSERT INTO late VALUES (1, 1)");
    const folder = mkdtempSync(join(tmpdir(), "blumfeld-signals-"));
    const file = join(folder, "signals.txt");
    const config = runs.configOf("late", "public.late", {
      "signal.enabled.channels": "file",
      "signal.file": file,
      "signal.poll.interval.ms": "100",
      "database.initial.statements": "SET synchronous_commit = local",
    });
    const { offsets } = await run(config);
    // Commits now wait for a standby that does not exist. Their changes are in the write-ahead log, but queries do not see them yet.
    await client.query("ALTER SYSTEM SET synchronous_standby_names = 'nobody'");
    await client.query("SELECT pg_reload_conf()");
    const writer = await runs.connect();
    const isWaiting = async () =>
      (await client.query("SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'")).rowCount === 1;
    let n = 1;
    let isCommitted: boolean;
    let writing: Promise<void>;
    do {
      isCommitted = false;
      writing = writer.query(`UPDATE late SET n = ${++n}`).then(() => {
        isCommitted = true;
      });
      while (!isCommitted && !(await isWaiting())) await delay(20);
    } while (isCommitted);
    const reading = run(config, offsets, 1000, 12);
    writeFileSync(file, JSON.stringify({ type: "execute-snapshot", data: { "data-collections": ["public.late"] } }));
    while (readFileSync(file, "utf8") !== "") await delay(50);
    // Give the connector time to make a mistake: if it did not wait for the commit, it would now read the row as it was before.
    await letTimePass(1000, "the commit stays invisible while the snapshot is due");
    await client.query("ALTER SYSTEM RESET synchronous_standby_names");
    await client.query("SELECT pg_reload_conf()");
    await writing;
    const rows = (await reading).records.map(({ value }) => value as { readonly op: string; readonly after: Fields });
    expect(rows.at(-1)).toMatchObject({ op: "r", after: { n } });
    await writer.end();
    rmSync(folder, { recursive: true, force: true });
  });

  test("a server that no longer answers is noticed, and the next connection goes on where the last one was", async () => {
    const { client, server } = runs;
    await client.query("CREATE TABLE silent (id int PRIMARY KEY); INSERT INTO silent VALUES (1)");
    // A proxy between the connector and the database. It can stop forwarding without closing its connections, like a network that has lost a machine.
    const sockets = new Set<Socket>();
    const network = createServer((socket) => {
      const other = connect(server.port, "127.0.0.1");
      for (const [from, to] of [
        [socket, other],
        [other, socket],
      ] as const) {
        sockets.add(from);
        from.on("error", () => to.destroy());
        from.on("close", () => to.destroy());
        from.pipe(to);
      }
    });
    await new Promise<void>((resolve) => network.listen(0, "127.0.0.1", resolve));
    const stop = new AbortController();
    const task = await postgresCdc.startTask({
      connector: "silent",
      task: 0,
      settings: { get: () => null } as never,
      config: runs.configOf("silent", "public.silent", {
        "database.port": String((network.address() as AddressInfo).port),
        "status.update.interval.ms": "300",
        "connection.validation.timeout.ms": "1000",
      }),
      logger: { info() {}, warn() {}, error() {}, debug() {} } as never,
      signal: stop.signal,
      offsets: async () => [null],
    });
    const next = async (): Promise<string[]> => {
      for (;;) {
        const found = (await task.poll()).filter(({ isOffsetOnly }) => isOffsetOnly !== true);
        if (found.length > 0) return shown(found);
      }
    };
    expect(await next()).toEqual(["r 1"]);
    await client.query("INSERT INTO silent VALUES (2)");
    expect(await next()).toEqual(["c 2"]);
    for (const socket of sockets) socket.unpipe().pause();
    await client.query("INSERT INTO silent VALUES (3)");
    const failure = await next().catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(RetriableError);
    expect(String(failure)).toContain("no sign of life");
    // PostgreSQL frees the replication slot when it notices that the old connection has ended.
    for (const socket of sockets) socket.destroy();
    for (let found: string[] = []; found.length === 0;)
      found = await next().then(
        (records) => {
          expect(records).toEqual(["c 3"]);
          return records;
        },
        (error: unknown) => {
          expect(error).toBeInstanceOf(RetriableError);
          return [];
        },
      );
    stop.abort();
    await task.close?.();
    await new Promise((resolve) => network.close(resolve));
  });
});
