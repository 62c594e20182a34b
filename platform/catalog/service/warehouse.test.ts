// The places of tables, what clients learn about the store, and the life of metadata files.
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { seededRandom } from "@blumfeld/core/base";
import { newMetadata, type Properties, TableProblem } from "@blumfeld/iceberg/format";
import { expect, test } from "vitest";
import { CatalogLab, schema } from "../test-support/catalog-lab.ts";
import { Parts } from "../test-support/parts.ts";
import type { TableEntry } from "./state.ts";
import { type MetadataFile, Warehouse } from "./warehouse.ts";

const uuid = "f79c3e09-677c-4bbd-a479-3f349cb785e7";
const keys = { "s3.access-key-id": "who", "s3.secret-access-key": "what" };
const bucket = { warehouse: "s3://lake/tables/", "s3.endpoint": "http://127.0.0.1:1", "client.region": "eu", ...keys };
const addresses = {
  "s3.endpoint": "http://127.0.0.1:1",
  "s3.path-style-access": "true",
  "client.region": "eu",
  "s3.region": "eu",
};
const removing = { "write.metadata.delete-after-commit.enabled": "true" };

async function open(place = "file:///lake", fileBytesMax?: number) {
  const parts = new Parts();
  return { parts, warehouse: await parts.during(async () => new Warehouse(place, {}, seededRandom(1), fileBytesMax)) };
}

/** Commits the table so often, and returns the versions in its log and in the store. */
async function versionsAfter(count: number, properties: Properties) {
  const { parts, warehouse } = await open();
  let file = await warehouse.write(newMetadata({ schema, properties }, uuid, "file:///lake/t", 0), null);
  for (let at = 0; at < count; at++) {
    const former: MetadataFile = file;
    file = await warehouse.write(former.metadata, former);
    await warehouse.removeOutdated(former.metadata, file.metadata);
  }
  const versionOf = (location: string): number => Number(/(\d+)-\w+\.metadata/.exec(location)?.[1]);
  return {
    logged: file.metadata["metadata-log"].map((entry) => versionOf(entry["metadata-file"])),
    stored: [...parts.files.keys()].map(versionOf),
  };
}

test("a folder becomes an absolute location, and a table's name cannot leave it", async () => {
  expect((await open("lake/")).warehouse.root).toBe(decodeURI(pathToFileURL(resolve("lake")).href));
  const { warehouse } = await open("s3://lake/tables//");
  expect(warehouse.locationFor(["..", "a/b c-ä"], uuid)).toBe(`s3://lake/tables/__.a_b_c-_-${uuid}`);
  expect(warehouse.locationFor(["x".repeat(255)], uuid)).toBe(`s3://lake/tables/${"x".repeat(150)}-${uuid}`);
});

test.each<[string, Properties, Properties, Properties]>([
  ["nothing for a folder", { ...keys, "s3.share-keys": "true" }, {}, {}],
  ["the bucket's address without keys", bucket, addresses, {}],
  ["the keys on request, and only with a table", { ...bucket, "s3.share-keys": "true" }, addresses, keys],
  [
    "the provider of keys by its name in Java",
    { ...bucket, "client.credentials-provider": "DefaultCredentialsProvider" },
    {
      ...addresses,
      "client.credentials-provider": "software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider",
    },
    {},
  ],
])("clients get %s", async (_, properties, defaults, secrets) => {
  const lab = await CatalogLab.start(properties);
  expect((await lab.ask("GET", "/config")).body.defaults).toStrictEqual(defaults);
  expect((await lab.create()).config).toEqual({ ...defaults, ...secrets });
  expect(await lab.storeProperties()).toMatchObject(keys);
});

test("a warehouse that is neither a folder nor a bucket refuses the start", async () => {
  await expect(CatalogLab.start({ warehouse: "hdfs://lake" })).rejects.toMatchObject({ name: "ServiceRefused" });
});

test("the log has the table's number of former files, and the others are removed only on request", async () => {
  const keeping = (count: number) => ({ "write.metadata.previous-versions-max": String(count) });
  expect(await versionsAfter(4, keeping(2))).toEqual({ logged: [2, 3], stored: [0, 1, 2, 3, 4] });
  expect(await versionsAfter(4, { ...keeping(2), ...removing })).toEqual({ logged: [2, 3], stored: [2, 3, 4] });
  expect(await versionsAfter(3, { ...keeping(0), ...removing })).toEqual({ logged: [2], stored: [2, 3] });
});

test("a file in the log that is outside of the table's folder is never removed", async () => {
  const { parts, warehouse } = await open();
  const after = newMetadata({ schema, properties: removing }, uuid, "file:///lake/t", 0);
  const files = ["file:///lake/t2/a.json", "file:///lake/t/../u/a.json", "file:///lake/t/a.json"];
  for (const file of files) parts.files.set(file, Buffer.of());
  const log = files.map((file) => ({ "metadata-file": file, "timestamp-ms": 0 }));
  await warehouse.removeOutdated({ ...after, "metadata-log": log }, after);
  expect([...parts.files.keys()]).toEqual(files.slice(0, 2));
});

test("the newest file of a table is in memory, and others are read once, also with gzip", async () => {
  const { parts, warehouse } = await open();
  const readCount = (): number => parts.steps.filter((step) => step === "store read").length;
  const first = await warehouse.write(newMetadata({ schema }, uuid, "file:///lake/t", 0), null);
  const second = await warehouse.write(first.metadata, first);
  expect([await warehouse.read(second.location), readCount()]).toEqual([second, 0]);
  parts.files.set(first.location, gzipSync(first.text));
  for (const _ of [1, 2]) expect([await warehouse.read(first.location), readCount()]).toEqual([first, 1]);
});

test("metadata above the limit is refused before it is written", async () => {
  const metadata = newMetadata({ schema, properties: { a: "b" } }, uuid, "file:///lake/t", 0);
  const { parts, warehouse } = await open("file:///lake", JSON.stringify(metadata).length);
  const longer = { ...metadata, properties: { ...metadata.properties, a: "bc" } };
  await expect(warehouse.write(longer, null)).rejects.toThrow(TableProblem);
  await warehouse.write(metadata, null);
  expect(parts.files.size).toBe(1);
});

test.each(["t", "shop/eu/t"])("the table in the folder %s is found in a moved warehouse", async (folder) => {
  const { parts, warehouse } = await open();
  const location = `file:///old/tables/${folder}`;
  const entry = { location, "metadata-location": `${location}/metadata/1.json` } as TableEntry;
  expect(await warehouse.movedLocationOf(entry)).toBeNull();
  parts.files.set(`file:///lake/${folder}/metadata/1.json`, Buffer.from("{}"));
  expect(await warehouse.movedLocationOf(entry)).toBe(`file:///lake/${folder}`);
});

test.each([
  ["is registered", "file:///old/t", { isRegistered: true }],
  ["is in a bucket", "s3://old/t", {}],
  ["is in the warehouse", "file:///lake/shop/t", {}],
  ["has its metadata elsewhere", "file:///old/t", { "metadata-location": "file:///old/u/1.json" }],
])("a table that %s has not moved to a folder with its name", async (_, location, more) => {
  const { parts, warehouse } = await open();
  parts.files.set("file:///lake/t/1.json", Buffer.from("{}"));
  const entry = { location, "metadata-location": `${location}/1.json`, ...more } as TableEntry;
  expect(await warehouse.movedLocationOf(entry)).toBeNull();
});
