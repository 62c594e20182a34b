// Files in a bucket, against a model of S3's objects.
import { partBytesMin, type S3Objects } from "@blumfeld/host/remote";
import { type Properties, TableProblem, writeWhole } from "@blumfeld/iceberg/format";
import { expect, test } from "vitest";
import { bucketStore } from "./bucket-store.ts";

function start(properties: Properties = {}) {
  const stored = new Map<string, Buffer>();
  const requests: unknown[][] = [];
  const objects: Partial<S3Objects> = {
    async put(key, bytes, headers) {
      stored.set(key, Buffer.from(bytes));
      requests.push(["put", key, headers]);
    },
    startUpload: async () => "upload",
    async putPart(_, __, part, bytes) {
      requests.push(["part", bytes.length]);
      return String(part);
    },
    complete: async (key) => void requests.push(["complete", key]),
    abort: async (key) => void requests.push(["abort", key]),
    remove: async (key) => void stored.delete(key),
    async *read(key, position, end) {
      yield stored.get(key)!.subarray(position, end);
    },
    async list(prefix, after) {
      const keys = [...stored.keys()].sort().filter((key) => key.startsWith(prefix) && key > (after ?? ""));
      return keys.slice(0, 2).map((key) => ({ key, bytes: 0 }));
    },
  };
  return { requests, stored, store: bucketStore(objects as S3Objects, properties, 5) };
}

test("a small file is one object, which is read whole up to a limit or in part, and removed", async () => {
  const { store, stored } = start();
  await writeWhole(store, "s3://lake/a/b", Buffer.from("abcdef"));
  expect([...stored.keys()]).toEqual(["a/b"]);
  expect(String(await store.read("s3a://lake/a/b", { start: 1, end: 3 }))).toBe("bc");
  await expect(store.read("s3://lake/a/b")).rejects.toThrow("longer than 5 bytes");
  await store.remove("s3://lake/a/b");
  expect(stored.size).toBe(0);
});

test.each([
  [
    "finish",
    [
      ["part", 1],
      ["complete", "a"],
    ],
  ],
  ["abort", [["abort", "a"]]],
] as const)("a large file is sent in parts of S3's smallest size, until its %s", async (end, last) => {
  const { requests, store } = start();
  const upload = await store.create("s3://lake/a");
  for (const length of [partBytesMin - 1, 1, 1]) await upload.write([Buffer.allocUnsafe(length)]);
  await upload[end]();
  expect(requests).toEqual([["part", partBytesMin], ...last]);
});

test("a list goes through all pages, and keeps the folder's scheme", async () => {
  const { store, stored } = start();
  for (const key of ["a/x1", "a/x2", "a/x3/y", "a/x4", "a/x5", "a/y", "ax", "b/x"]) stored.set(key, Buffer.of());
  const locations: string[] = [];
  for await (const location of store.list("s3a://lake/a", "x")) {
    expect(locations).not.toContain(location);
    locations.push(location);
  }
  expect(locations).toEqual(["x1", "x2", "x3/y", "x4", "x5"].map((name) => `s3a://lake/a/${name}`));
});

test.each<[Properties, Properties]>([
  [{ "s3.sse.type": "", "s3.sse.key": "key" }, {}],
  [{ "s3.sse.type": "S3", "s3.sse.key": "key" }, { ServerSideEncryption: "AES256" }],
  [
    { "s3.sse.type": "kms", "s3.sse.key": "key" },
    { ServerSideEncryption: "aws:kms", SSEKMSKeyId: "key" },
  ],
  [{ "s3.sse.type": "dsse-kms" }, { ServerSideEncryption: "aws:kms:dsse" }],
  [
    { "s3.acl": "private", "s3.write.storage-class": "STANDARD_IA" },
    { ACL: "private", StorageClass: "STANDARD_IA" },
  ],
])("with %j, a new object has the headers %j", async (properties, headers) => {
  const { requests, store } = start(properties);
  await writeWhole(store, "s3://lake/a", Buffer.of(1));
  expect(requests).toStrictEqual([["put", "a", headers]]);
});

test("an encryption that is not supported is refused, and not left out", async () => {
  await expect(start({ "s3.sse.type": "custom" }).store.create("s3://lake/a")).rejects.toThrow(TableProblem);
});
