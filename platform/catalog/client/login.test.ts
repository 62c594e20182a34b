// Logins to a catalog: OAuth 2's client credentials, Basic, and signatures that a plain signer of our own repeats.
import { createHash, createHmac } from "node:crypto";
import { LakeUnavailable, type Properties, TableProblem } from "@blumfeld/iceberg/format";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { type Reply, ScriptedServer, uri } from "../test-support/scripted-server.ts";
import { CatalogLogin } from "./login.ts";

const request = { method: "POST", headers: { accept: "application/json" }, body: "{}" };
const token: Reply = [200, { access_token: "fresh" }];
const keys = { "rest.access-key-id": "who", "rest.secret-access-key": "what" };
const signing = { "rest.sigv4-enabled": "TRUE", ...keys };

beforeEach(() => {
  for (const name of ["REGION", "ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "SESSION_TOKEN"]) vi.stubEnv(`AWS_${name}`, "");
});
afterEach(() => vi.unstubAllEnvs());

function start(properties: Properties, replies: readonly Reply[] = [token]) {
  const server = new ScriptedServer(replies);
  const login = new CatalogLogin({ uri: `${uri}/`, ...properties }, server.fetch);
  return { server, headers: () => login.headersFor(`${uri}/v1/config?warehouse=a`, request) };
}

test.each<[Properties, Properties]>([
  [{}, {}],
  [{ token: "", "rest.auth.basic.username": "", "rest.sigv4-enabled": "false", "rest.auth.type": "none" }, {}],
  [{ token: "given", "rest.auth.basic.username": "who" }, { authorization: "Bearer given" }],
  [{ token: "given", credential: "what" }, { authorization: "Bearer fresh" }],
  [{ "rest.auth.basic.username": "who" }, { authorization: "Basic d2hvOg==" }],
  [{ "rest.auth.basic.username": "who", "rest.auth.basic.password": "what" }, { authorization: "Basic d2hvOndoYXQ=" }],
  [
    { token: "given", "header.Authorization": "own", "header.X-Tenant": "a" },
    { authorization: "own", "x-tenant": "a" },
  ],
])("%j adds the headers %j", async (properties, added) => {
  expect(await start(properties).headers()).toStrictEqual({ ...request.headers, ...added });
});

test.each([
  [{ credential: "what" }, "/v1/oauth/tokens", "client_secret=what&scope=catalog"],
  [
    { credential: "who:a:b", scope: "all", audience: "x", resource: "y", "oauth2-server-uri": `${uri}/token` },
    "/token",
    "client_id=who&client_secret=a%3Ab&scope=all&audience=x&resource=y",
  ],
])("%j asks once for a token at %s", async (properties, path, form) => {
  const { headers, server } = start(properties);
  for (const _ of [1, 2]) await headers();
  expect(server.lines).toEqual([`POST ${path}`]);
  expect(server.requests[0]).toMatchObject({
    headers: { "content-type": "application/x-www-form-urlencoded" },
    body: `grant_type=client_credentials&${form}`,
  });
});

test.each<[Reply, new () => Error]>([
  [[401, { access_token: "not valid" }], TableProblem],
  [[200, { access_token: 1 }], TableProblem],
  [[200, "<html>"], TableProblem],
  [[429, {}], LakeUnavailable],
  [[503, ""], LakeUnavailable],
])("the response %j gives no token", async (reply, Failure) => {
  await expect(start({ credential: "what" }, [reply]).headers()).rejects.toThrow(Failure);
});

/** The steps of AWS Signature Version 4 for the request above, which sign all its headers. */
function expectSigned({ authorization, ...headers }: Properties, key: string, secret: string, where: string): void {
  const hash = (text: string): string => createHash("sha256").update(text).digest("hex");
  const hmac = (by: Buffer | string, text: string): Buffer => createHmac("sha256", by).update(text).digest();
  const names = Object.keys(headers).sort();
  const lines = names.map((name) => `${name}:${headers[name]}\n`).join("");
  const canonical = ["POST", "/api/v1/config", "warehouse=a", lines, names.join(";"), hash(request.body)].join("\n");
  const time = String(headers["x-amz-date"]);
  const scope = `${time.slice(0, 8)}/${where}/aws4_request`;
  const signingKey = scope.split("/").reduce<Buffer | string>(hmac, `AWS4${secret}`);
  const signature = hmac(signingKey, ["AWS4-HMAC-SHA256", time, scope, hash(canonical)].join("\n")).toString("hex");
  expect(headers).toMatchObject({ ...request.headers, host: "127.0.0.1:1" });
  expect(authorization).toBe(
    `AWS4-HMAC-SHA256 Credential=${key}/${scope}, SignedHeaders=${names.join(";")}, Signature=${signature}`,
  );
}

test.each([
  [signing, "", "us-east-1/execute-api"],
  [{ "rest.auth.type": "SigV4", ...keys }, "machine", "machine/execute-api"],
  [{ ...signing, "client.region": "client" }, "machine", "client/execute-api"],
  [
    { ...signing, "client.region": "client", "rest.signing-region": "own", "rest.signing-name": "glue" },
    "",
    "own/glue",
  ],
])("%j with AWS_REGION=%s signs for %s", async (properties, region, where) => {
  vi.stubEnv("AWS_REGION", region);
  const headers = await start(properties).headers();
  expectSigned(headers, "who", "what", where);
  expect(Object.keys(headers)).not.toContain("original-authorization");
  expect(Object.keys(headers)).not.toContain("x-amz-security-token");
});

test("a signed request keeps its token in another header, and has the session's", async () => {
  const headers = await start({ ...signing, token: "given", "rest.session-token": "session" }).headers();
  expect(headers).toMatchObject({ "original-authorization": "Bearer given", "x-amz-security-token": "session" });
  expectSigned(headers, "who", "what", "us-east-1/execute-api");
});

test.each(Object.keys(keys))("without %s, the environment's keys sign, if there are any", async (name) => {
  const { headers } = start({ ...signing, [name]: "" });
  await expect(headers()).rejects.toThrow(TableProblem);
  vi.stubEnv("AWS_ACCESS_KEY_ID", "machine");
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", "secret");
  expectSigned(await headers(), "machine", "secret", "us-east-1/execute-api");
});
