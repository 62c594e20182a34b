// Kills the worker, the broker and the database by turns while rows change at random, and rebuilds the tables from the
// records. `npm run check -- compat cdc-mysql` fetches the servers.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { databasePassword, startMariadb, startMysql } from "../connect/databases.ts";
import { startKilledBroker, startKilledWorker } from "../connect/killed-servers.ts";
import { loadDatabase, readCommitted, startLoad } from "./changing-tables.ts";
import { rebuilt } from "./rebuilt-tables.ts";

const minutes = 60_000;
const logOptions = ["--log-bin=bin", "--server-id=1", "--default-time-zone=+00:00"];
const gtidOptions = ["--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--innodb-buffer-pool-size=64M"];
const servers = [
  { name: "MariaDB", start: () => startMariadb([...logOptions, "--binlog-format=ROW"]) },
  { name: "MySQL", start: () => startMysql([...logOptions, ...gtidOptions]) },
];
/** How long the worker, the broker and the database run between two kills. */
const workMs = 4000;
const changesMin = 1000;

test.each(servers)(
  "$name: kills by turns under load lose no change, and repeat none",
  {
    timeout: 15 * minutes,
  },
  async ({ start }) => {
    const folder = mkdtempSync(join(tmpdir(), "blumfeld-changes-"));
    await using broker = await startKilledBroker(folder);
    await using database = await start();
    const login = { host: "127.0.0.1", port: database.port, user: "blumfeld", password: databasePassword };
    await using load = await startLoad(login);
    await using worker = await startKilledWorker(broker.bootstrap, folder, {
      "exactly.once.source.support": "enabled",
      "blumfeld.task.restart.delay.max.ms": 2000,
    });
    await worker.put("changes", {
      "connector.class": "io.debezium.connector.mysql.MySqlConnector",
      "exactly.once.support": "required",
      "topic.prefix": "my",
      "database.hostname": "127.0.0.1",
      "database.port": String(database.port),
      "database.user": login.user,
      "database.password": login.password,
      "database.server.id": "5401",
      "database.include.list": loadDatabase,
      "schema.history.internal.kafka.topic": "my-history",
      "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
      "extended.headers.enabled": "false",
    });
    for (const server of [worker, database, broker, worker, database, worker]) {
      await delay(workMs);
      await server.kill();
      await server.start();
    }
    await load.stop();
    const rows = await load.rows();
    await vi.waitFor(async () => expect(rebuilt(await readCommitted(broker.bootstrap))).toEqual(rows), {
      timeout: 3 * minutes,
      interval: 2000,
    });
    expect(load.changeCount).toBeGreaterThan(changesMin);
    rmSync(folder, { recursive: true, force: true });
  },
);
