// Folders and buckets behave alike, and each refuses a place in which a backup would not be safe.
import { MemoryDisk } from "@blumfeld/host/disk";
import { systemRandom } from "@blumfeld/host/process";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { type BackupStore, BucketStore, EncryptedStore, FolderStore, StoreFailure } from "./index.ts";

/** Its listings have two keys in each page. */
async function newBucket(flaw?: "overwrites" | "denies"): Promise<BucketStore> {
  const objects = new Map<string, Buffer>();
  const server = await startHttpServer(({ headers, method, url }, response, body) => {
    const { pathname, searchParams } = new URL(url!, "http://127.0.0.1");
    const key = pathname.replace(/^\/backups\/?/, "");
    const found = objects.get(key);
    const fail = (status: number, code: string) =>
      void response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
    const reply = (content: string | Buffer = "") => void response.writeHead(200, { etag: '"1"' }).end(content);
    if (flaw === "denies") return fail(403, "AccessDenied");
    if (found && headers["if-none-match"] === "*" && flaw !== "overwrites") return fail(412, "PreconditionFailed");
    if (method === "PUT") objects.set(key, body);
    if (method === "DELETE") objects.delete(key);
    if (method !== "GET") return reply();
    if (key === "") {
      const isListed = (name: string) =>
        name.startsWith(searchParams.get("prefix")!) && name > (searchParams.get("start-after") ?? "");
      const page = [...objects.keys()].filter(isListed).sort().slice(0, 2);
      const rows = page.map(
        (name) => `<Contents><Key>${name}</Key><Size>${objects.get(name)!.length}</Size></Contents>`,
      );
      return reply(`<ListBucketResult>${rows.join("")}</ListBucketResult>`);
    }
    if (found === undefined) return fail(404, "NoSuchKey");
    if (headers.range === undefined) return reply(found);
    return found.length === 0
      ? fail(416, "InvalidRange")
      : reply(found.subarray(0, Number(headers.range.split("-")[1]) + 1));
  });
  const credentials = { accessKeyId: "test", secretAccessKey: "test" };
  const store = new BucketStore({
    bucket: "backups",
    prefix: "shop/",
    endpoint: server.url,
    region: "us-east-1",
    credentials,
    isPathStyle: true,
  });
  onTestFinished(async () => {
    store.close();
    await server[Symbol.asyncDispose]();
  });
  return store;
}

test.each<[string, () => Promise<BackupStore>]>([
  ["a folder", async () => new FolderStore(new MemoryDisk(), "/shop")],
  ["a bucket", newBucket],
  ["an encrypted bucket", async () => new EncryptedStore(await newBucket(), "words", systemRandom, 1)],
])("%s creates each file once, and reads, lists and removes it", async (_, open) => {
  const store = await open();
  expect(await store.folders()).toEqual([]);
  await store.prepareWriting();
  for (const name of ["z/1", "a/3", "a/1", "b/1"]) expect(await store.create(name, [Buffer.from(name)])).toBe(true);
  expect(await store.create("a/1", [Buffer.from("other")])).toBe(false);
  await store.create("a/2", [Buffer.alloc(0)]);
  await store.create("b/mark", []);
  await store.remove("b/1");
  const read = [
    store.read("a/1", undefined, Buffer.alloc(2)),
    store.read("a/1", 2),
    store.read("a/2", 1),
    store.read("b/1"),
  ];
  expect((await Promise.all(read)).map(String)).toEqual(["a/1", "a/", "", "null"]);
  expect([await store.folders(), await store.files("b")]).toEqual([["a", "b", "z"], ["mark"]]);
  expect([...(await store.sizes!("a"))].join(" ")).toBe("1,3 2,0 3,3");
});

test("a server that overwrites is refused, and a denial is not taken for a missing file", async () => {
  await expect((await newBucket("overwrites")).prepareWriting()).rejects.toThrow(
    "s3://backups/shop ignores If-None-Match",
  );
  const store = await newBucket("denies");
  const calls = [store.read("a/1"), store.create("a/1", []), store.folders(), store.remove("a/1")];
  await Promise.all(calls.map((call) => expect(call).rejects.toThrow(StoreFailure)));
});

test("only the last folder of a path is created, and it is private", async () => {
  const disk = Object.assign(new MemoryDisk(), { makePrivate: vi.fn() });
  const store = new FolderStore(disk, "/mnt/backups/shop");
  await expect(store.prepareWriting()).rejects.toThrow("the folder /mnt/backups does not exist");
  await expect(store.create("a/1", [])).rejects.toThrow("mount its disk");
  expect(disk.status("/mnt")).toBeNull();
  disk.makeDirectory("/mnt/backups");
  const sync = vi.spyOn(disk, "syncDirectoryAsync");
  await store.create("a/1", []);
  expect(disk.makePrivate.mock.calls).toEqual([["/mnt/backups/shop"]]);
  expect(sync.mock.calls.flat()).toEqual(["/mnt/backups", "/mnt/backups/shop", "/mnt/backups/shop/a"]);
});

test("a write that does not fit leaves nothing behind", async () => {
  const disk = new MemoryDisk({ bytesMax: 10 });
  await expect(new FolderStore(disk, "/shop").create("a/1", [Buffer.alloc(11)])).rejects.toThrow(StoreFailure);
  expect(disk.usedBytes).toBe(0);
});
