// The choice of a store and its keys, and which failures count as an outage. No request leaves the process.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RemoteStorageError } from "@blumfeld/core/tiering";
import { S3Objects, type S3Place } from "@blumfeld/host/remote";
import { FileMissing, LakeUnavailable, type Properties, TableProblem, writeWhole } from "@blumfeld/iceberg/format";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { servedBucket, servedFolderProperty } from "./locations.ts";
import { Stores } from "./stores.ts";

const address = { "s3.endpoint": "http://127.0.0.1:1" };
const withKeys = { ...address, "s3.access-key-id": "who", "s3.secret-access-key": "what" };

/** The private part of S3Objects that sends all requests. */
interface Connection {
  readonly at: S3Place;
  run(): Promise<void>;
  close(): void;
}
const credentials = { accessKeyId: "who", secretAccessKey: "what" };
const place = {
  bucket: "lake",
  prefix: "",
  endpoint: address["s3.endpoint"],
  region: null,
  isPathStyle: true,
  credentials,
};
const { connection } = new S3Objects(place) as unknown as { connection: Connection };
const connections: Connection = Object.getPrototypeOf(connection);
/** The connections of all requests so far, and those that were closed. */
let used: Connection[];
let closed: Connection[];

beforeEach(() => {
  used = [];
  closed = [];
  for (const name of ["ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "SESSION_TOKEN"]) vi.stubEnv(`AWS_${name}`, "");
  vi.spyOn(connections, "run").mockImplementation(async function (this: Connection) {
    used.push(this);
  });
  vi.spyOn(connections, "close").mockImplementation(function (this: Connection) {
    closed.push(this);
  });
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

const locationOf = (folder: string): string => `file://${folder.replaceAll("\\", "/").replace(/^\/?/, "/")}`;

async function listed(locations: AsyncIterable<string>): Promise<string[]> {
  const all: string[] = [];
  for await (const location of locations) all.push(location);
  return all;
}

test("a local location is a file, and each location is checked before it is used", async () => {
  const folder = mkdtempSync(join(tmpdir(), "stores-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const root = locationOf(folder);
  const store = new Stores().open((location) => (location.endsWith("no") ? Promise.reject(new RangeError()) : {}));
  await writeWhole(store, `${root}/a`, Buffer.from("abc"));
  await (await store.create(`${root}/aborted`)).abort();
  expect([readFileSync(join(folder, "a"), "utf8"), String(await store.read(`${root}/a`))]).toEqual(["abc", "abc"]);
  expect(String(await store.read(`${root}/a`, { start: 1, end: 3 }))).toBe("bc");
  expect(await listed(store.list(root, "a"))).toEqual([`${root}/a`]);
  await expect(store.read(`${root}/a`, { start: 1, end: 4 })).rejects.toThrow(LakeUnavailable);
  await expect(store.read(`${root}/aborted`)).rejects.toThrow(FileMissing);
  await expect(store.read(root)).rejects.not.toBeInstanceOf(FileMissing);
  await expect(store.create(`${root}/a`)).rejects.toThrow(LakeUnavailable);
  for (const use of [store.create, store.read, store.remove, () => listed(store.list(root, "no"))])
    await expect(use(`${root}/no`)).rejects.toThrow(RangeError);
});

test("every failed request is an outage, and a setting that is not supported is not", async () => {
  const store = new Stores().open(() => withKeys);
  const location = "s3://lake/a";
  const upload = await store.create(location);
  vi.mocked(connections.run).mockRejectedValue(new Error("no response"));
  vi.spyOn(S3Objects.prototype, "startUpload").mockResolvedValue("upload");
  const requests = [
    () => upload.write([Buffer.allocUnsafe(5 * 2 ** 20)]),
    upload.finish,
    upload.abort,
    () => store.read(location),
    () => store.remove(location),
    () => listed(store.list(location, "")),
  ];
  for (const request of requests)
    await expect(request()).rejects.toEqual(new LakeUnavailable("no response", { cause: new Error("no response") }));
  const encrypting = new Stores().open(() => ({ ...withKeys, "s3.sse.type": "custom" }));
  await expect(encrypting.create(location)).rejects.toThrow(TableProblem);
  await expect(store.read("hdfs://lake/a")).rejects.toThrow(TableProblem);
});

test("keys come from the properties or the environment, and from the machine's role only on request", async () => {
  const keysWith = async (properties: Properties) => {
    await new Stores().open(() => properties).remove("s3://lake/a");
    return used.at(-1)?.at.credentials;
  };
  await expect(keysWith(address)).rejects.toThrow("there are no AWS keys");
  vi.stubEnv("AWS_ACCESS_KEY_ID", "machine");
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", "secret");
  expect(await keysWith(address)).toEqual({ accessKeyId: "machine", secretAccessKey: "secret" });
  expect(await keysWith(withKeys)).toEqual({ accessKeyId: "who", secretAccessKey: "what" });
  expect(await keysWith({ ...address, "client.credentials-provider": "DefaultCredentialsProvider" })).toBeNull();
});

test("each bucket and key has one connection, and the least recently used of 257 is closed", async () => {
  const stores = new Stores();
  const use = (number: number) =>
    stores.open(() => ({ ...withKeys, "s3.access-key-id": `key ${number % 2}` })).remove(`s3://b${number >> 1}/a`);
  for (let number = 0; number < 256; number++) await use(number);
  await use(0);
  expect([new Set(used).size, closed.length]).toEqual([256, 0]);
  await use(256);
  expect(closed.map((one) => used.indexOf(one))).toEqual([1]);
  stores.close();
  expect([closed.length, new Set(closed).size]).toEqual([257, 257]);
});

test("a served file stays until its replacement is whole", async () => {
  const folder = mkdtempSync(join(tmpdir(), "served-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const store = new Stores().open(() => ({ [servedFolderProperty]: locationOf(folder) }));
  const location = `s3://${servedBucket}/a`;
  await writeWhole(store, location, Buffer.from("old"));
  const upload = await store.create(location, ".draft");
  await upload.write([Buffer.from("new")]);
  expect(readFileSync(join(folder, "a"), "utf8")).toBe("old");
  await upload.finish();
  expect(readFileSync(join(folder, "a"), "utf8")).toBe("new");
});

test.each([true, false])("a missing object is told from an outage: %s", async (isMissing) => {
  vi.spyOn(connections, "run").mockRejectedValue(new RemoteStorageError("no", { isMissing }));
  const store = new Stores().open(() => withKeys);
  expect(await store.read("s3://lake/a").catch((error: unknown) => error instanceof FileMissing)).toBe(isMissing);
});
