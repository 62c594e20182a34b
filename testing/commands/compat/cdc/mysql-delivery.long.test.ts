// The delivery scenarios for change data capture on a MySQL server.
import { afterAll, vi } from "vitest";
import { ConnectCluster } from "../../../suites/delivery/connect-cluster.ts";
import { binlogAdapter, mysqlDatabase } from "../../../suites/delivery/database-adapters.ts";
import { describeSource } from "../../../suites/delivery/source-scenarios.ts";
import { startMysql } from "../connect/databases.ts";

vi.setConfig({ testTimeout: 300_000 });
const server = await startMysql(["--log-bin=bin", "--binlog-format=ROW", "--server-id=1", "--sync-binlog=0"]);
afterAll(() => server[Symbol.asyncDispose]());
const cluster = await ConnectCluster.start();

describeSource(cluster, binlogAdapter("MysqlCdc", mysqlDatabase(server.port), cluster.bootstrap));
