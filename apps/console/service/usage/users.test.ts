// Tests what the model makes of the answers of Connect and of the SQL gateway.
import { expect, test } from "vitest";
import type { FlinkJob } from "../sql/job-pages.ts";
import { JobUsers } from "../sql/job-users.ts";
import { connectorUser } from "./connector-users.ts";
import { systemOfConnector } from "./outer-systems.ts";

test("a CDC connector whose topics are not tracked writes those with its prefix", () => {
  const config = {
    "connector.class": "io.debezium.connector.mysql.MySqlConnector",
    "database.hostname": "db",
    "topic.prefix": "shop",
    "schema.history.internal.kafka.topic": "history",
  };
  const user = connectorUser("cdc", { info: { config, type: "source" } }, [], ["shop.main.orders", "shopping"]);
  expect(user).toMatchObject({ writes: ["shop.main.orders"], keeps: ["history"], sources: [{ role: "MySQL" }] });
});

test.each([
  ["JdbcSinkConnector", "jdbc:postgresql://ann:secret@db:5432/shop?password=secret", "PostgreSQL shop"],
  ["JdbcSinkConnector", "jdbc:sqlserver://db;password=secret", "SQL Server SQL Server"],
  ["ElasticsearchSinkConnector", "https://ann:secret@search:9200/secret", "Elasticsearch search"],
])("the system of %s at %s is named without its login", (name, url, shown) => {
  const system = systemOfConnector({ "connector.class": name, "connection.url": url })!;
  expect(`${system.role} ${system.name}`).toBe(shown);
  expect(system.id).not.toContain("secret");
});

const job = (more: Partial<FlinkJob>): FlinkJob => ({
  jid: "1",
  name: "copy",
  state: "RUNNING",
  "start-time": 0,
  "end-time": -1,
  tables: [{ name: "t", use: "write", connector: "kafka", topics: ["t"] }],
  ...more,
});

test("a job is reported between two failures too, until it has run for a while or was replaced", () => {
  const jobs = new JobUsers();
  const labelsAt = (nowMs: number, ...all: FlinkJob[]) =>
    jobs.from(all, [], nowMs).users.map(({ fault }) => fault?.label);
  expect(labelsAt(0, job({ restarts: 1, "checkpoint-time": null }))).toEqual(["restarting"]);
  expect(labelsAt(1000, job({ restarts: 2, "checkpoint-time": 500 }))).toEqual(["restarted"]);
  expect(labelsAt(200_000, job({ restarts: 2, "checkpoint-time": 190_000 }))).toEqual([undefined]);
  const failed = job({ state: "FAILED", "end-time": 5 });
  expect(labelsAt(200_000, failed)).toEqual(["failed"]);
  expect(labelsAt(200_000, failed, job({ jid: "2", "start-time": 9 }))).toEqual([undefined]);
});
