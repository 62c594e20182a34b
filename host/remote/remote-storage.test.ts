// Runs the same tests on both kinds of remote storage, a directory and a bucket. `npm run check -- compat tier` tests
// the S3 API with moto; in this file a small HTTP server shows what the S3 library sends.
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { type AddressInfo, createServer as createPlainServer } from "node:net";
import type { RemoteSource, RemoteStorage } from "@blumfeld/core/tiering";
import { MemoryDisk } from "@blumfeld/host/disk";
import { afterAll, beforeAll, expect, test } from "vitest";
import { DirectoryStorage, S3Storage } from "./index.ts";

const objects = new Map<string, Buffer>();
const requests: string[] = [];
let server: Server;
/** How many of the next requests the server refuses with status 503. */
let refusals = 0;

async function bodyOf(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

beforeAll(async () => {
  server = createServer(async (request, response) => {
    const body = await bodyOf(request).catch(() => null);
    // The body could not be read, because the client has aborted the request.
    if (body === null) return;
    const path = decodeURIComponent(request.url!.split("?")[0]!);
    requests.push(`${request.method} ${path}`);
    if (refusals > 0) {
      refusals--;
      response.writeHead(503).end();
      return;
    }
    const found = objects.get(path);
    if (request.method === "PUT") {
      if (path.endsWith("proxied.log")) return void response.end("<html>Please log in</html>");
      objects.set(path, body);
      response.writeHead(200, { etag: '"stored"' }).end();
    } else if (request.method === "DELETE") {
      objects.delete(path);
      response.writeHead(204).end();
    } else if (found === undefined) {
      response.writeHead(404, { "content-type": "application/xml" }).end("<Error><Code>NoSuchKey</Code></Error>");
    } else {
      const [from, to] = (/bytes=(\d+)-(\d+)/.exec(request.headers.range ?? "") ?? []).slice(1).map(Number);
      response
        .writeHead(from === undefined ? 200 : 206)
        .end(from === undefined ? found : found.subarray(from, to! + 1));
    }
  });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
});
afterAll(() => server.close());

const bytes = Buffer.from(Array.from({ length: 2_500_000 }, (_, index) => index % 251));
const source: RemoteSource = {
  sizeBytes: bytes.length,
  readAsync: (target, position) => Promise.resolve(bytes.copy(target, 0, position, position + target.length)),
};

async function keepsItsPromises(storage: RemoteStorage): Promise<void> {
  await storage.put("t-id/0/one.log", source);
  await storage.put("t-id/0/one.index", { ...source, sizeBytes: 0 });
  const middle = Buffer.alloc(1_000);
  expect(await storage.read("t-id/0/one.log", middle, 2_000_000)).toBe(1_000);
  expect(middle.equals(bytes.subarray(2_000_000, 2_001_000))).toBe(true);
  expect(await storage.read("t-id/0/one.log", middle, bytes.length - 10)).toBe(10);
  expect((await storage.readWhole("t-id/0/one.log", bytes.length)).equals(bytes)).toBe(true);
  expect((await storage.readWhole("t-id/0/one.index", 10)).length).toBe(0);
  await expect(storage.readWhole("t-id/0/one.log", 10)).rejects.toMatchObject({ isMissing: false });
  await storage.remove(["t-id/0/one.log", "t-id/0/never-there"]);
  await expect(storage.read("t-id/0/one.log", middle, 0)).rejects.toMatchObject({ isMissing: true });
  storage.close();
}

test("a directory", () => keepsItsPromises(new DirectoryStorage(new MemoryDisk(), "/cold")));

test("a bucket, which refuses now and then", async () => {
  const { port } = server.address() as AddressInfo;
  const storage = new S3Storage({
    bucket: "cold",
    prefix: "a/",
    endpoint: `http://127.0.0.1:${port}`,
    region: null,
    isPathStyle: true,
    credentials: { accessKeyId: "who", secretAccessKey: "what" },
  });
  await storage.put("first", { ...source, sizeBytes: 3 });
  refusals = 2;
  expect((await storage.readWhole("first", 3)).length).toBe(3);
  expect(requests).toEqual(["PUT /cold/a/first", ...Array(3).fill("GET /cold/a/first")]);
  await keepsItsPromises(storage);
});

const storageAt = (port: number): S3Storage =>
  new S3Storage({
    bucket: "cold",
    prefix: "a/",
    endpoint: `http://127.0.0.1:${port}`,
    region: null,
    isPathStyle: true,
    credentials: { accessKeyId: "who", secretAccessKey: "what" },
  });

test("an upload that the server refuses for a moment is sent again, whatever its size, and no other", async () => {
  const storage = storageAt((server.address() as AddressInfo).port);
  requests.length = 0;
  refusals = 1;
  await storage.put("small.index", { ...source, sizeBytes: 3 });
  refusals = 1;
  await storage.put("large.log", source);
  expect(requests).toEqual([...Array(2).fill("PUT /cold/a/small.index"), ...Array(2).fill("PUT /cold/a/large.log")]);
  expect(objects.get("/cold/a/large.log")!.equals(bytes)).toBe(true);
  storage.close();
});

test("a proxy's page with status 200 does not count as a stored object", async () => {
  const storage = storageAt((server.address() as AddressInfo).port);
  await expect(storage.put("proxied.log", source)).rejects.toThrow("proxied.log");
  storage.close();
});

test("bytes that cannot be read fail the upload, once, and nothing else", async () => {
  const storage = storageAt((server.address() as AddressInfo).port);
  requests.length = 0;
  const broken: RemoteSource = {
    sizeBytes: 5_000_000,
    readAsync: (target, position) =>
      position < 2_000_000 ? Promise.resolve(target.length) : Promise.reject(new Error("EIO: the segment")),
  };
  await expect(storage.put("broken.log", broken)).rejects.toThrow("EIO: the segment");
  expect(objects.has("/cold/a/broken.log")).toBe(false);
  storage.close();
});

test("a server that ignores Expect: 100-continue gets the bytes at once", async () => {
  let received = "";
  const plain = createPlainServer((socket) => {
    socket.on("error", () => {});
    socket.on("data", (chunk) => {
      received += chunk.toString("latin1");
      const head = received.indexOf("\r\n\r\n");
      if (head >= 0 && received.length >= head + 4 + bytes.length)
        socket.end("HTTP/1.1 200 OK\r\netag: 1\r\ncontent-length: 0\r\n\r\n");
    });
  });
  await new Promise<void>((done) => plain.listen(0, "127.0.0.1", done));
  const storage = storageAt((plain.address() as AddressInfo).port);
  await storage.put("one.log", source);
  expect(received.endsWith(bytes.toString("latin1"))).toBe(true);
  storage.close();
  plain.close();
}, 20_000);

test.each(["its signal aborts", "the storage is closed"])("an upload to a silent server ends when %s", async (when) => {
  const silent = createServer((request) => void request.on("error", () => {}));
  await new Promise<void>((done) => silent.listen(0, "127.0.0.1", done));
  const arrived = once(silent, "request");
  const storage = storageAt((silent.address() as AddressInfo).port);
  const stop = new AbortController();
  const refused = expect(storage.put("one.log", source, stop.signal)).rejects.toThrow(/no longer|closed/);
  await arrived;
  if (when === "its signal aborts") stop.abort(new Error("no longer wanted"));
  else storage.close();
  await refused;
  storage.close();
  silent.closeAllConnections();
  silent.close();
});
