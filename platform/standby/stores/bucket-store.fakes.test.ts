import { withFailureClass } from "@blumfeld/core/base";
import { RemoteStorageError } from "@blumfeld/core/tiering";
import { S3Objects } from "@blumfeld/host/remote";
import { expect, test, vi } from "vitest";
import { BucketStore } from "./bucket-store.ts";

const credentials = { accessKeyId: "test", secretAccessKey: "test" };
const newStore = () =>
  new BucketStore({
    bucket: "backups",
    prefix: "shop/",
    endpoint: "http://127.0.0.1:1",
    region: "us-east-1",
    credentials,
    isPathStyle: true,
  });

test("a listing of folders skips the rest of each folder, and one of files reads all pages", async () => {
  const keys = ["a/1", "a/2", "a/3", "b/1", "c", "c.d/1", "e/~1", "e/~2"];
  using list = vi.spyOn(S3Objects.prototype, "list").mockImplementation(async (prefix, after) =>
    keys
      .filter((key) => key.startsWith(prefix) && key > (after ?? ""))
      .slice(0, 2)
      .map((key) => ({ key, bytes: 7 }) as never),
  );
  const store = newStore();
  expect(await store.folders()).toEqual(["a", "b", "c.d", "e"]);
  expect(list.mock.calls.map(([, after]) => after)).toEqual([null, "a/~", "c", "e/~1", "e/~2"]);
  list.mockClear();
  expect(await store.files("a")).toEqual(["1", "2", "3"]);
  expect(list.mock.calls.map(([, after]) => after)).toEqual([null, "a/2", "a/3"]);
});

test("a write is conditional, and only a failed condition means that the name is taken", async () => {
  const withStatus = (httpStatusCode: number) => new Error("no", { cause: { $metadata: { httpStatusCode } } });
  using put = vi.spyOn(S3Objects.prototype, "put").mockResolvedValue(undefined as never);
  using close = vi.spyOn(S3Objects.prototype, "close");
  const store = newStore();
  await expect(store.prepareWriting()).rejects.toThrow("s3://backups/shop ignores If-None-Match");
  const probe = ["probe", Buffer.of(0), { IfNoneMatch: "*" }];
  expect(put.mock.calls).toEqual([probe, probe]);
  put.mockRejectedValue(withStatus(412));
  await store.prepareWriting();
  put.mockRejectedValue(withStatus(409));
  await expect(store.create("a/1", [])).rejects.toMatchObject({
    name: "StoreFailure",
    message: "the backup in s3://backups/shop cannot be reached: no",
  });
  store.close();
  expect(close).toHaveBeenCalledOnce();
});

test.each([
  ["unavailable", "check the network"],
  ["configuration", "the keys and their permissions"],
] as const)("the advice for a failure of the class %s is: %s", async (failureClass, advice) => {
  const failure = withFailureClass(new RemoteStorageError("no"), failureClass);
  using _ = vi.spyOn(S3Objects.prototype, "remove").mockRejectedValue(failure);
  await expect(newStore().remove("a/1")).rejects.toMatchObject({ nextStep: expect.stringContaining(advice) });
});
