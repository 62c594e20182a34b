import type { IncomingHttpHeaders } from "node:http";
import { inspect } from "node:util";
import {
  type Config,
  Decimal,
  decimal,
  RecordFailure,
  RetriableError,
  runSink,
  schemaOf,
  struct,
  timestamp,
} from "@blumfeld/connect";
import { recordMaker, startSink } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, test } from "vitest";
import { httpSink } from "./index.ts";
import { parseStatusCodes } from "./status-codes.ts";
import { checkTemplate } from "./template.ts";

interface Seen {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}
type Reply = { status?: number; body?: string; headers?: Record<string, string> } | "hang up";

/** A server on loopback that keeps what it gets and answers what `reply` says. */
async function startServer(reply: (seen: Seen, count: number) => Reply = () => ({})) {
  const seen: Seen[] = [];
  const server = await startHttpServer((request, response, bytes) => {
    const { headers, method = "", url: path = "" } = request;
    const own = { method, path, headers, body: bytes.toString() };
    seen.push(own);
    const answer = reply(own, seen.length);
    if (answer === "hang up") return void request.socket.destroy();
    response.writeHead(answer.status ?? 200, answer.headers).end(answer.body ?? "");
  });
  return { seen, ...server };
}

const quick: Config = { "retry.backoff.ms": "1", "max.retries": "5" };
const startHttp = (config: Config, hasDeadLetters = false) =>
  startSink(httpSink, { ...quick, ...config }, { hasDeadLetters });

test("one request for each record, with its values in their places", async () => {
  await using server = await startServer();
  await using sink = await startHttp({
    "http.api.url": `${server.url}/\${topic}/\${key}?city=\${address.city}`,
    headers: `X-Key:\${key}|Content-Type:text/csv`,
    "request.method": "put",
  });
  const make = recordMaker("orders");
  const schema = struct({
    address: struct({ city: schemaOf("string") }),
    price: decimal(2),
    at: timestamp(),
    n: schemaOf("int64"),
  });
  const value = { address: { city: "Köln & /../?#" }, price: new Decimal(1050n, 2), at: new Date(5), n: 2n ** 60n };
  await sink.put([make(value, { schema, key: "a/b?c=d" })]);
  expect(server.seen).toMatchObject([
    {
      method: "PUT",
      path: "/orders/a%2Fb%3Fc%3Dd?city=K%C3%B6ln%20%26%20%2F..%2F%3F%23",
      headers: { "x-key": "a/b?c=d", "content-type": "text/csv" },
      body: '{"address":{"city":"Köln & /../?#"},"price":10.50,"at":5,"n":1152921504606846976}',
    },
  ]);
});

test("batches, by URL and in order", async () => {
  await using server = await startServer();
  const make = recordMaker("t");
  const records = ["a", "b", "a", "a", "b", "a"].map((key, n) => make(`v${n}`, { key }));
  const url = { "http.api.url": `${server.url}/\${key}`, "batch.max.size": "3" };
  await using json = await startHttp({ ...url, "request.body.format": "json" });
  await json.put(records);
  expect(server.seen.map(({ body, path }) => [path, body])).toEqual([
    ["/a", '["v0","v2","v3"]'],
    ["/b", '["v1","v4"]'],
    ["/a", '["v5"]'],
  ]);
  server.seen.length = 0;
  const lines = {
    "batch.prefix": "<",
    "batch.separator": "\n",
    "batch.suffix": ">",
    "regex.patterns": "v(\\d)~4",
    "regex.replacements": "$1$1~four",
  };
  await using text = await startHttp({ ...url, ...lines });
  await text.put(records);
  expect(server.seen.map(({ body }) => body)).toEqual(["<00\n22\n33>", "<11\nfourfour>", "<55>"]);
});

test("repeats what fails, and nothing that the server has taken", async () => {
  await using server = await startServer(({ body }, count) => {
    if (count === 2) return { status: 503, headers: { "Retry-After": "0" } };
    if (count === 3) return "hang up";
    return body === "v3" ? { status: 400, body: "no v3 here" } : {};
  });
  await using sink = await startHttp({ "http.api.url": server.url, "retry.on.status.codes": "429,500-" }, true);
  const make = recordMaker("t");
  await sink.put(["v1", "v2", "v3", "v4"].map((value) => make(value)));
  expect(server.seen.map(({ body }) => body)).toEqual(["v1", "v2", "v2", "v2", "v3", "v4"]);
  expect(sink.reported).toMatchObject([
    { message: expect.stringMatching(/^t-0@2: POST http.* responded with 400: no v3 here$/) },
  ]);
});

test("a request that the end of the task breaks off gives up no record", async () => {
  let end = (): void => {};
  await using server = await startServer(() => {
    end();
    return { status: 503 };
  });
  const sink = await startHttp({ "http.api.url": server.url, "max.retries": "0", "behavior.on.error": "ignore" });
  end = () => void sink[Symbol.asyncDispose]();
  await expect(sink.task.put([recordMaker("t")("a")])).rejects.toThrow(RetriableError);
});

test("an answer that never ends is given up after http.request.timeout.ms, though its server is not silent", async () => {
  await using server = await startHttpServer((_request, response) => {
    response.writeHead(200);
    const more = setInterval(() => response.write("."), 20);
    response.once("close", () => clearInterval(more));
  });
  const config = { "http.api.url": server.url, "http.request.timeout.ms": "200", "max.retries": "0" };
  await using sink = await startSink(httpSink, config);
  await expect(sink.put([recordMaker("t")("a")])).rejects.toThrow();
});

test("gives up after max.retries, and then does as configured", async () => {
  await using server = await startServer(() => ({ status: 500, body: "x".repeat(3_000_000) }));
  const make = recordMaker("t");
  const config = { "http.api.url": server.url, "max.retries": "2" };
  await using failing = await startHttp(config);
  await expect(failing.put([make("a")])).rejects.toThrow(
    /t-0@0: .*responded with 500: x{500} \(after max\.retries=2\)$/,
  );
  expect(server.seen).toHaveLength(3);
  await using passing = await startHttp({ ...config, "behavior.on.error": "log" }, true);
  await passing.put([make("b")]);
  expect(server.seen).toHaveLength(6);
  expect(passing.reported).toEqual([]);
});

test.each<Reply>([{ status: 503 }, "hang up"])("a server that is away (%o) costs no record", async (reply) => {
  await using server = await startServer(() => reply);
  await using sink = await startHttp(
    { "http.api.url": server.url, "max.retries": "1", "errors.tolerance": "all" },
    true,
  );
  const error = await sink.put([recordMaker("t")("a")]).catch((failure: unknown) => failure);
  expect(String(error)).toContain("the server is unavailable");
  expect(error).not.toBeInstanceOf(RecordFailure);
  expect(sink.reported).toEqual([]);
});

test("a record that the server refuses fails the task for good, so that earlier ones are not sent again and again", async () => {
  await using server = await startServer(({ body }) => ({ status: body === "b" ? 422 : 200 }));
  await using sink = await startHttp({ "http.api.url": server.url, "max.retries": "0" });
  const make = recordMaker("t");
  await expect(sink.put([make("a"), make("b")])).rejects.toThrow(RecordFailure);
});

test("records without a value", async () => {
  await using server = await startServer();
  const make = recordMaker("t");
  const records = [make("a", { key: 7n }), make(null, { key: 7n }), make("b", { key: 7n })];
  const config = { "http.api.url": `${server.url}/\${key}`, "batch.max.size": "10" };
  await using deleting = await startHttp({ ...config, "behavior.on.null.values": "delete" });
  await deleting.put(records);
  expect(server.seen.map(({ body, method, path }) => [method, path, body])).toEqual([
    ["POST", "/7", "a"],
    ["DELETE", "/7", ""],
    ["POST", "/7", "b"],
  ]);
  await using failing = await startHttp({ ...config, "behavior.on.null.values": "fail" });
  await expect(failing.put(records)).rejects.toThrow("t-0@1: the record has no value");
});

test("a record cannot choose another path or header", async () => {
  await using server = await startServer();
  await using sink = await startHttp(
    { "http.api.url": `${server.url}/docs/\${key}`, headers: `X-Note:\${note}` },
    true,
  );
  const make = recordMaker("t");
  await sink.put([
    make({ note: "n" }, { key: ".." }),
    make({ note: "n\r\nX-Admin: 1" }, { key: "k" }),
    make({}, { key: "k" }),
    make({ note: "n" }, { key: "..x" }),
  ]);
  expect(server.seen.map(({ path }) => path)).toEqual(["/docs/..x"]);
  expect(sink.reported.map(({ message }) => message.replace(/^[^:]*: /, ""))).toEqual([
    expect.stringContaining("which is another path"),
    "the record's note has characters that no header can have",
    `the record has no field note for \${note}`,
  ]);
});

test("logins: basic, bearer, and tokens that are renewed", async () => {
  let tokens = 0;
  await using server = await startServer(({ headers, path }, count) => {
    if (path === "/token") return { body: JSON.stringify({ access_token: `token-${++tokens}`, expires_in: 3600 }) };
    return headers.authorization === "Bearer token-1" && count > 2 ? { status: 401 } : {};
  });
  const config = { "http.api.url": `${server.url}/api` };
  const make = recordMaker("t");
  const oauth = {
    "oauth2.token.url": `${server.url}/token`,
    "oauth2.client.id": "me",
    "oauth2.client.secret": "s3cret",
  };
  await using sink = await startHttp({ ...config, ...oauth, "auth.type": "oauth2" });
  await sink.put([make("a")]);
  await sink.put([make("b")]);
  expect(server.seen.map(({ headers, path }) => `${path} ${headers.authorization}`)).toEqual([
    `/token Basic ${btoa("me:s3cret")}`,
    "/api Bearer token-1",
    "/api Bearer token-1",
    `/token Basic ${btoa("me:s3cret")}`,
    "/api Bearer token-2",
  ]);
  server.seen.length = 0;
  const user = { "auth.type": "BASIC", "connection.user": "me", "connection.password": "s3cret" };
  await using basic = await startHttp({ ...config, ...user });
  await basic.put([make("a")]);
  await using bearer = await startHttp({ ...config, "auth.type": "BEARER", "bearer.token": "abc" });
  await bearer.put([make("a")]);
  expect(server.seen.map(({ headers }) => headers.authorization)).toEqual([`Basic ${btoa("me:s3cret")}`, "Bearer abc"]);
});

test("errors do not show secrets", async () => {
  await using server = await startServer(() => ({ status: 403, body: "no" }));
  const secrets = {
    "auth.type": "BASIC",
    "connection.user": "me",
    "connection.password": "s3cret",
    "sensitive.headers": "X-Api:s3cret",
  };
  await using sink = await startHttp({ "http.api.url": server.url, "retry.on.status.codes": "500-", ...secrets });
  const error = await sink.put([recordMaker("t")("a")]).catch((refused: unknown) => refused);
  const shown = inspect(error, { depth: 10 });
  expect(shown).toContain("responded with 403");
  expect(shown).not.toContain("s3cret");
  expect(shown).not.toContain(btoa("me:s3cret"));
});

test("wrong settings are all named", async () => {
  await expect(
    startHttp({
      "http.api.url": "ftp://x",
      "auth.type": "BASIC",
      "connection.user": "u",
      "retry.on.status.codes": "5xx",
    }),
  ).rejects.toThrow(
    /http\.api\.url is not a valid URL.*\n.*5xx is not a valid list.*\nauth\.type=BASIC needs connection\.password/,
  );
  expect(checkTemplate(`http://\${topic}.example.com/`)).toContain("placeholder in its host");
  expect(checkTemplate("https://me:pw@example.com/")).toContain("login");
  expect(parseStatusCodes("404, 500-")).toEqual([
    [404, 404],
    [500, 599],
  ]);
});

test.each([302, 401, 403, 404])(
  "the status %i for a fixed URL sends no record to the dead letter queue",
  async (status) => {
    await using server = await startServer(() => ({ status }));
    await using sink = await startHttp(
      { "http.api.url": server.url, "max.retries": "0", "errors.tolerance": "all" },
      true,
    );
    await expect(sink.put([recordMaker("t")("a")])).rejects.toThrow("the server is unavailable");
    expect(sink.reported).toEqual([]);
  },
);

test("a batch that is too large is sent in smaller ones", async () => {
  await using server = await startServer(({ body }) => (body.length > 3 ? { status: 413 } : {}));
  await using sink = await startHttp({ "http.api.url": server.url, "batch.max.size": "4" });
  const make = recordMaker("t");
  await sink.put(["a", "b", "c", "d"].map((value) => make(value)));
  expect(server.seen.map(({ body }) => body)).toEqual(["a,b,c,d", "a,b", "c,d"]);
});

test.each<[Reply, string, number]>([
  [{ status: 503 }, "ignore", 16],
  [{ status: 429 }, "ignore", 16],
  ["hang up", "fail", 16],
  ["hang up", "ignore", 11],
  [{ status: 504 }, "log", 11],
  [{ status: 500 }, "ignore", 11],
])(
  "without max.retries, a server that responds with %o gets, with %s, %i requests",
  async (reply, behavior, wanted) => {
    await using server = await startServer((_, count) => (count <= 15 ? reply : {}));
    await using sink = await startSink(httpSink, {
      "http.api.url": server.url,
      "retry.backoff.ms": "1",
      "retry.backoff.policy": "CONSTANT_VALUE",
      "behavior.on.error": behavior,
    });
    await sink.put([recordMaker("t")("a")]);
    expect(server.seen).toHaveLength(wanted);
  },
);

test("a sink that may skip records waits for its token server", async () => {
  await using server = await startServer((_, count) =>
    count <= 15 ? { status: 503 } : { body: '{"access_token":"t"}' },
  );
  await using sink = await startSink(httpSink, {
    "http.api.url": server.url,
    "retry.backoff.ms": "1",
    "behavior.on.error": "ignore",
    "auth.type": "OAUTH2",
    "oauth2.token.url": `${server.url}/token`,
    "oauth2.client.id": "id",
    "oauth2.client.secret": "secret",
  });
  await sink.put([recordMaker("t")("a")]);
  expect(server.seen.at(-1)).toMatchObject({ path: "/", body: "a" });
});

test.each([
  [502, ["missing"]],
  [400, []],
])("a record that is given up after the status %i has the notices %o", async (status, kinds) => {
  await using server = await startServer(() => ({ status }));
  const config = { "http.api.url": server.url, "max.retries": "0", "behavior.on.error": "ignore" };
  const { notices } = await runSink(httpSink, config, [{ topic: "t", value: "a" }]);
  expect(notices.map(({ kind }) => kind)).toEqual(kinds);
});
