// What S3's API allows a server to do: empty pages in a listing, and uploads that need a checksum.

import { createHash } from "node:crypto";
import { failureClassOf, isUnavailable } from "@blumfeld/core/base";
import { bytesSource } from "@blumfeld/core/tiering";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, onTestFinished, test } from "vitest";
import { readBody } from "../http/index.ts";
import { S3Objects, S3Storage } from "./index.ts";
import { S3Connection, s3FailureClass } from "./s3-connection.ts";

async function bucket(respond: Parameters<typeof startHttpServer>[0], sendsChecksums = false) {
  const server = await startHttpServer(respond);
  const credentials = { accessKeyId: "who", secretAccessKey: "what" };
  const place = { bucket: "b", prefix: "", endpoint: server.url, region: null, credentials, isPathStyle: true };
  const objects = new S3Objects({ ...place, sendsChecksums });
  const storage = new S3Storage({ ...place, sendsChecksums });
  onTestFinished(async () => {
    objects.close();
    storage.close();
    await server[Symbol.asyncDispose]();
  });
  return { objects, storage };
}

const page = (keys: readonly string[], token: string | null): string =>
  `<ListBucketResult><IsTruncated>${token !== null}</IsTruncated>
  ${token ? `<NextContinuationToken>${token}</NextContinuationToken>` : ""}
  ${keys.map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`).join("")}</ListBucketResult>`;

test("a listing goes on after empty pages", async () => {
  const pages = [[], ["a"], [], [], ["b"], []];
  const { objects, storage } = await bucket(({ url }, response) => {
    const query = new URL(url!, "http://bucket").searchParams;
    const at = Number(query.get("continuation-token") ?? { a: 2, b: 5 }[query.get("start-after") ?? ""] ?? 0);
    response.end(page(pages[at]!, at + 1 < pages.length ? String(at + 1) : null));
  });
  const keys = [];
  for await (const { key } of storage.list("")) keys.push(key);
  expect(keys).toEqual(["a", "b"]);
  const lists = await Promise.all([null, "a", "b"].map((after) => objects.list("", after)));
  expect(lists).toMatchObject([[{ key: "a" }], [{ key: "b" }], []]);
});

test.each(["", "same"])("a truncated listing with the token '%s' is an error", async (token) => {
  const { objects } = await bucket((_, response) => void response.end(page([], token)));
  await expect(objects.list("", null)).rejects.toThrow("no new continuation token");
});

test.each([true, false])("every writer sends a checksum: from the start %s, or else when asked", async (isSet) => {
  let refusedCount = 0;
  const { objects, storage } = await bucket(({ headers }, response, body) => {
    if (headers["content-md5"] === createHash("md5").update(body).digest("base64"))
      return void response.writeHead(200, { etag: '"1"' }).end();
    refusedCount++;
    response.writeHead(400).end("<Error><Code>InvalidRequest</Code><Message>Content-MD5 is required</Message></Error>");
  }, isSet);
  const { readAsync, sizeBytes } = bytesSource(Buffer.from("segment"));
  await objects.putPart("a", "upload", 1, Buffer.from("part"));
  await objects.put("b", Buffer.from("whole"));
  await storage.put("c", { readAsync, sizeBytes });
  expect(refusedCount).toBe(isSet ? 0 : 2);
});

test.each([
  [400, "InvalidArgument", "configuration"],
  [400, "ExpiredToken", "unavailable"],
  [403, "AccessDenied", "configuration"],
  [501, "NotImplemented", "configuration"],
])("status %i with %s has the class %s", async (status, code, expected) => {
  const { objects } = await bucket(
    (_, response) => void response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`),
  );
  expect(await objects.put("a", Buffer.of(1)).catch(failureClassOf)).toBe(expected);
});

test.each([
  ["CERT_HAS_EXPIRED", "configuration"],
  ["ECONNREFUSED", "unavailable"],
])("a connection that fails with %s has the class %s", (code, expected) => {
  expect(s3FailureClass(Object.assign(new Error("no"), { code }))).toBe(expected);
});

test("credentials that cannot be renewed are an outage, unless there have never been any", async () => {
  const credentials = { accessKeyId: "test", secretAccessKey: "test" };
  const place = { bucket: "b", prefix: "", endpoint: "http://127.0.0.1:1", region: "r", isPathStyle: true };
  const connection = new S3Connection({ ...place, credentials });
  const error = Object.assign(new Error("none"), { name: "CredentialsProviderError" });
  const isOutage = () => connection.run("read", "k", () => Promise.reject(error)).catch(isUnavailable);
  expect(await isOutage()).toBe(false);
  await connection.run("read", "k", async () => {});
  expect(await isOutage()).toBe(true);
  connection.close();
});

/** Serves `texts` in turn as the object. Each response ends after as many bytes as `sentCounts` has for it. */
async function breaking(sentCounts: number[], { texts = ["abcdefgh"], hasRanges = true } = {}) {
  const ranges: unknown[] = [];
  const clients = await bucket(({ headers, socket }, response) => {
    const text = texts[ranges.length] ?? texts[0]!;
    const sentCount = sentCounts[ranges.length];
    ranges.push(headers.range);
    const [, first = 0, last = 99] = (hasRanges && /(\d+)-(\d+)?/.exec(headers.range ?? "")) || [];
    const part = text.slice(Number(first), Number(last) + 1);
    response.writeHead(200, { etag: text, "content-length": part.length }).flushHeaders();
    if (sentCount === undefined) response.end(part);
    else response.write(part.slice(0, sentCount), () => socket.end());
  });
  return { ...clients, ranges, text: async () => String(await readBody(clients.objects.read("a"), { bytesMax: 99 })) };
}

test("a download continues where it broke off, as long as it makes progress", async () => {
  const whole = await breaking([1, 1, 0, 1, 1, 1]);
  expect(await whole.text()).toBe("abcdefgh");
  expect(whole.ranges).toEqual([undefined, ...[1, 2, 2, 3, 4, 5].map((start) => `bytes=${start}-`)]);
  const part = await breaking([1]);
  const target = Buffer.alloc(4);
  expect([await part.storage.read("a", target, 2), String(target)]).toEqual([4, "cdef"]);
  expect(part.ranges).toEqual(["bytes=2-5", "bytes=3-5"]);
  expect(String(await (await breaking([3])).storage.readWhole("a", 8))).toBe("abcdefgh");
});

test.each([
  [[0, 0, 0, 0], {}, "broke off 4 times in a row"],
  [[2], { texts: ["abcdefgh", "ABCDEFGH"] }, "the object had changed"],
  [[2], { hasRanges: false }, "did not send the rest"],
])("a download that ends after %j bytes with %j is an outage", async (sentCounts, options, reason) => {
  await expect((await breaking(sentCounts, options)).text()).rejects.toMatchObject({
    message: expect.stringContaining(reason),
    failureClass: "unavailable",
  });
});
