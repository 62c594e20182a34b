import { expect, test } from "vitest";
import { checkOwners, dataFolder, refuseNestedData } from "./image-volumes.ts";
import { type DiskEntry, diskWith } from "./test-support/files.ts";

const volume = { dev: 1 };
const own = "/var/lib/blumfeld/data";

test.each([
  [{ "/": volume }, own],
  [{ "/var/lib/kafka/data": volume }, "/var/lib/kafka/data"],
  [{ "/var/lib/kafka/data": {} }, own],
  [{ "/var/lib/kafka": volume }, own],
  [{ "/bitnami": volume }, "/bitnami/kafka/data"],
  [{ "/bitnami/kafka/data": volume }, "/bitnami/kafka/data"],
  [{ "/bitnami": volume, [`${own}/meta.properties`]: {} }, own],
  [{ "/kafka/data": volume }, "/kafka/data/1"],
])("with %j the data goes to %s", (paths, folder) => {
  expect(dataFolder({}, diskWith(paths))).toBe(folder);
});

test("Debezium's volume has a folder for each node", () => {
  expect(dataFolder({ KAFKA_NODE_ID: "7" }, diskWith({ "/kafka": volume }))).toBe("/kafka/data/7");
});

test("a volume that only another user may write is refused with the remedy", () => {
  const check = (paths: Record<string, DiskEntry>) => () => checkOwners(["/new", "/data"], diskWith(paths));
  const chown = "change the owner: chown -R 1000 /data";
  expect(check({ "/data": { uid: 0, code: "EACCES" } })).toThrow(expect.objectContaining({ nextStep: chown }));
  expect(check({ "/data": {}, "/data/meta.properties": { uid: 1001, code: "EACCES" } })).toThrow(
    expect.objectContaining({ nextStep: `run the container with user: "1001", or ${chown}` }),
  );
  for (const entry of [{ uid: 1001 }, { uid: 1001, code: "EROFS" }, { uid: 1000, code: "EACCES" }])
    expect(check({ "/data": entry })).not.toThrow();
});

test("a new data directory inside one with data is refused, but one that has its own data is not", () => {
  const outer = { "/data/meta.properties": {} };
  expect(() => refuseNestedData(["/data/broker"], diskWith(outer))).toThrow("/data is a data directory");
  for (const paths of [{}, { ...outer, "/data/broker/meta.properties": {} }])
    expect(() => refuseNestedData(["/data/broker"], diskWith(paths))).not.toThrow();
});

test("a new folder is judged by the volume above it, but not by the image's own folders", () => {
  const locked = { uid: 0, code: "EACCES" };
  expect(() => checkOwners(["/mnt/a/data"], diskWith({ "/mnt": { ...locked, dev: 1 } }))).toThrow("/mnt belongs to");
  for (const path of ["/mnt", "/"])
    expect(() => checkOwners(["/mnt/a/data"], diskWith({ [path]: locked }))).not.toThrow();
});
