// Tests which jobs a rehearsal refuses.
import { expect, test } from "vitest";
import type { TableUse } from "../jobs/job-guard.ts";
import { outsideChangeOf } from "./rehearsal.ts";

const home = { clusterId: "b", bootstrap: "copy:1", advertised: "inner:1", registry: "http://copy:2" };
const none = { tables: [], folders: [], modules: [] };
const at = (servers: string, more = {}) => ({ "properties.bootstrap.servers": servers, ...more });

test.each([
  ["write", "kafka", at("copy:1,inner:1", { "avro-confluent.url": "copy:2" }), undefined],
  ["write", "upsert-kafka", at("copy:1,original:1"), "write the table t of another cluster"],
  [
    "write",
    "kafka",
    at("copy:1", { "avro-confluent.url": "original:2" }),
    "register the schemas of t in another registry",
  ],
  ["read", "kafka", at("original:1"), undefined],
  ["read", "kafka", at("copy:1", { "properties.group.id": "g" }), undefined],
  ["read", "kafka", at("original:1", { "properties.group.id": "g" }), "commit offsets of t to another cluster"],
  ["read", "jdbc", {}, undefined],
  ["read", "postgres-cdc", {}, "read the postgres-cdc table t"],
  ["write", "jdbc", {}, "write the jdbc table t"],
  ["write", "blackhole", {}, undefined],
])("%s %s %j", (operation, name, options, expected) => {
  const table = { path: ["c", "d", "t"], table: { options: new Map(Object.entries(options)) } };
  const use = { operation, connector: { name }, table } as unknown as TableUse;
  expect(outsideChangeOf({ ...none, tables: [use] }, home)).toBe(expected);
});

test("a session's place for checkpoints is outside, and its temporary folder is not", () => {
  expect(outsideChangeOf({ ...none, bucket: "s3://b" }, home)).toContain("execution.checkpointing.dir");
  expect(outsideChangeOf({ ...none, folders: [["execution.checkpointing.dir", "/a"]] }, home)).toBeDefined();
  expect(outsideChangeOf({ ...none, folders: [["io.tmp.dirs", "/a"]] }, home)).toBeUndefined();
});
