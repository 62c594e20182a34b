// Tests the registry client against an HTTP server on this machine.
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, test } from "vitest";
import { RegistryCallError, RegistryClient, type RegistryConnection } from "./index.ts";
import { answerBytesMax } from "./registry-http.ts";

const closing: (() => void)[] = [];
afterEach(() => {
  for (const close of closing.splice(0)) close();
});

/** Starts a server and returns its address as `127.0.0.1:PORT`. */
async function serve(answer: RequestListener): Promise<string> {
  const server = createServer(answer);
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  closing.push(() => {
    server.close();
    server.closeAllConnections();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const json =
  (status: number, body: unknown): RequestListener =>
  (_, response) =>
    void response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));

const failureOf = async (connection: RegistryConnection): Promise<RegistryCallError> => {
  const error = await new RegistryClient(connection).subjects().catch((error: unknown) => error);
  expect(error).toBeInstanceOf(RegistryCallError);
  return error as RegistryCallError;
};

test("the next address is asked when one has failed, with the login of the first that has one", async () => {
  const asked: (string | undefined)[] = [];
  const good = await serve((request, response) => {
    asked.push(request.headers.authorization);
    json(200, ["orders-value"])(request, response);
  });
  const busy = await serve(json(503, { error_code: 50004, message: "no leader" }));
  for (const url of [`http://me:s%3Acret@${busy},${good}`, [`me:s%3Acret@${busy}/`, `http://${good}/`]])
    expect(await new RegistryClient({ url, retryCount: 0 }).subjects()).toEqual(["orders-value"]);
  let count = 0;
  const client = new RegistryClient({ url: good, token: async () => `token-${++count}` });
  await client.subjects();
  await client.subjects();
  const basic = `Basic ${Buffer.from("me:s:cret").toString("base64")}`;
  expect(asked).toEqual([basic, basic, "Bearer token-1", "Bearer token-2"]);
});

test("errors have the registry's code and a next step, and no login", async () => {
  const url = await serve(json(401, { error_code: 40101, message: "who are you?" }));
  expect(await failureOf({ url: `me:secret@${url}` })).toMatchObject({
    message: "the Schema Registry refused GET /subjects: who are you?",
    status: 401,
    code: 40101,
    nextStep: expect.stringContaining("log in"),
  });
  const page = await serve((_, response) => void response.end("<html>"));
  expect((await failureOf({ url: page })).message).toContain('"<html>", which is not valid JSON');
  const gone = await failureOf({ url: "http://me:secret@127.0.0.1:1", retryCount: 0 });
  expect(gone).toMatchObject({ status: 0, code: 0, nextStep: expect.stringContaining("whether a registry runs") });
  expect(gone.message).not.toContain("secret");
  for (const url of ["", "http://", []]) expect(() => new RegistryClient({ url })).toThrow("not a valid URL");
});

test("a registry that never answers, or never ends, costs bounded time and memory", async () => {
  const silent = await serve(() => {});
  expect((await failureOf({ url: silent, timeoutMs: 50, retryCount: 1 })).message).toContain("no response");
  const chunk = Buffer.alloc(1024 * 1024, " ");
  let sentBytes = 0;
  const endless = await serve((_, response) => {
    const write = (): void => {
      if (response.destroyed) return;
      sentBytes += chunk.length;
      // A write to a closed socket fails before the response counts as destroyed.
      response.write(chunk, (error) => error || write());
    };
    write();
  });
  expect((await failureOf({ url: endless })).message).toContain(`more than ${answerBytesMax} bytes`);
  expect(sentBytes).toBeLessThan(2 * answerBytesMax);
});

test("what cannot change is asked for once; a failure is forgotten", async () => {
  const asked: string[] = [];
  const url = await serve((request, response) => {
    asked.push(request.url!);
    const isFirst = asked.length === 1;
    json(isFirst ? 404 : 200, isFirst ? { error_code: 40403, message: "none" } : { schema: '"int"' })(
      request,
      response,
    );
  });
  const client = new RegistryClient({ url });
  await expect(client.schema(7, "orders-value")).rejects.toMatchObject({ code: 40403 });
  const schema = { type: "AVRO", text: '"int"', references: [], rules: [] };
  const both = [client.schema(7, "orders-value"), client.schema(7, "orders-value")];
  expect(await Promise.all(both)).toEqual([schema, schema]);
  expect(asked).toEqual(Array(2).fill("/schemas/ids/7?subject=orders-value"));
});

test("deleting a subject succeeds if the subject is gone, and fails otherwise", async () => {
  const asked: string[] = [];
  const codes = [200, 40401, 40404, 42206];
  const url = await serve((request, response) => {
    const code = codes[asked.push(`${request.method} ${request.url}`) - 1]!;
    json(Number(String(code).slice(0, 3)), code === 200 ? [1] : { error_code: code, message: "no" })(request, response);
  });
  const client = new RegistryClient({ url, retryCount: 0 });
  for (let count = 0; count < 3; count++) await client.deleteSubject("a/b-value");
  await expect(client.deleteSubject("a/b-value")).rejects.toMatchObject({ code: 42206 });
  expect(asked).toEqual(Array(4).fill("DELETE /subjects/a%2Fb-value"));
});
