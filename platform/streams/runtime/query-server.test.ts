// Tests the HTTP server of a streams application. Other instances of the application ask it for the content of this instance's stores.
import { afterAll, beforeAll, expect, test } from "vitest";
import { fromPackedJson, toPackedJson } from "./packed-json.ts";
import { QueryServer } from "./query-server.ts";

const host = "127.0.0.1";
const endless: { self?: unknown } = {};
endless.self = endless;
const values = [
  7n,
  Buffer.from("x"),
  { $bytes: "eA==" },
  { $$bytes: 1 },
  { $bigint: "one" },
  [{ a: [2n] }],
  null,
  new Date(5),
  new Set([-0]),
  new Map([[1n, Number.NaN]]),
];
const server = new QueryServer((store, { args }) => {
  if (store === "elsewhere") return null;
  return { result: store === "endless" ? endless : args };
});
let url = "";

beforeAll(async () => {
  const { port } = await server.listen({ host, port: 0 });
  url = `http://${host}:${port}/stores`;
});
afterAll(() => server.close());

async function ask(store: string, headers: Readonly<Record<string, string>> = {}, method = "get") {
  const response = await fetch(`${url}/${store}`, {
    method: "POST",
    headers: { "content-type": "application/json", ...headers },
    body: toPackedJson({ partition: 0, method, args: values }),
  });
  return { status: response.status, body: fromPackedJson(await response.text()) };
}

test("values of any serde arrive as they are", async () => {
  expect(await ask("counts")).toEqual({ status: 200, body: { result: values } });
  expect(await ask("elsewhere")).toMatchObject({ status: 409 });
});

test("a value that has no JSON is an error of its question only", async () => {
  expect(await ask("endless")).toMatchObject({ status: 400, body: { message: expect.any(String) } });
  expect(await ask("counts")).toMatchObject({ status: 200 });
});

test("stores are only read, and not by web pages", async () => {
  expect(await ask("counts", {}, "put")).toMatchObject({ status: 400 });
  expect(await ask("counts", { origin: "http://127.0.0.1" })).toMatchObject({ status: 403 });
  expect(await ask("counts", { "content-type": "text/plain" })).toMatchObject({ status: 405 });
});
