// Tests clients and brokers with an identity provider on loopback: which grant the settings choose, which answers are accepted, and what still works while the
// provider is down.

import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { authority } from "@blumfeld/testing/suites/security/certificates.ts";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { exportJWK, SignJWT } from "jose";
import { afterAll, afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { credentialsFrom } from "./credentials.ts";
import { jwtCheck } from "./jwt-check.ts";
import type { TokenCredentials } from "./login.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-provider-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const { privateKey, publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const keyFile = join(folder, "key.pem");
writeFileSync(keyFile, privateKey.export({ type: "pkcs8", format: "pem" }));

/** What the simulated identity provider answers. Null: it closes the connection without an answer. */
let answer: { readonly status: number; readonly body: unknown } | null;
let asked: { readonly authorization: string | null; readonly form: URLSearchParams }[];
let provider: http.Server;
let url: string;

beforeEach(async () => {
  answer = { status: 200, body: { access_token: "granted", expires_in: 300 } };
  asked = [];
  provider = http.createServer(async (request, response) => {
    let form = "";
    for await (const chunk of request) form += chunk;
    asked.push({ authorization: request.headers.authorization ?? null, form: new URLSearchParams(form) });
    if (answer === null) response.destroy();
    else response.writeHead(answer.status).end(JSON.stringify(answer.body));
  });
  await new Promise<void>((resolve) => provider.listen(0, "127.0.0.1", resolve));
  url = `http://127.0.0.1:${(provider.address() as AddressInfo).port}/provider`;
});
afterEach(() => {
  provider.close();
  provider.closeAllConnections();
});

const secret = {
  "sasl.oauthbearer.client.credentials.client.id": "loader",
  "sasl.oauthbearer.client.credentials.client.secret": "a+b/c=",
};
const assertion = {
  "sasl.oauthbearer.assertion.claim.iss": "loader",
  "sasl.oauthbearer.assertion.private.key.file": keyFile,
};
const retriever = (name: string) => ({
  "sasl.oauthbearer.jwt.retriever.class": `org.apache.kafka.common.security.oauthbearer.${name}`,
});
const module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";

function credentialsOf(settings: Readonly<Record<string, string>>, allowedUrls: readonly string[] = [url]) {
  const texts: Readonly<Record<string, string>> = { "sasl.oauthbearer.token.endpoint.url": url, ...settings };
  return credentialsFrom("OAUTHBEARER", (name) => texts[name] ?? null, {
    jaasSetting: "sasl.jaas.config",
    allowedUrls,
  });
}

function loginOf(settings: Readonly<Record<string, string>>, allowedUrls?: readonly string[]): TokenCredentials {
  const credentials = credentialsOf(settings, allowedUrls);
  if ("problem" in credentials) throw new Error(`${credentials.setting} ${credentials.problem}`);
  return credentials as TokenCredentials;
}

describe("a client's token", () => {
  const clientCredentials = "client_credentials";
  const jwtBearer = "urn:ietf:params:oauth:grant-type:jwt-bearer";
  test.each([
    ["a secret", secret, clientCredentials, "Basic bG9hZGVyOmErYi9jPQ=="],
    [
      "a secret, for a provider that undoes the encoding",
      { ...secret, "sasl.oauthbearer.header.urlencode": "true" },
      clientCredentials,
      "Basic bG9hZGVyOmElMkJiJTJGYyUzRA==",
    ],
    [
      "a secret beside a key that no claim is for",
      { ...secret, "sasl.oauthbearer.assertion.private.key.file": keyFile },
      clientCredentials,
      "Basic bG9hZGVyOmErYi9jPQ==",
    ],
    ["an assertion of the client", { ...secret, ...assertion }, clientCredentials, null],
    ["an assertion as the grant", { ...secret, ...assertion, ...retriever("JwtBearerJwtRetriever") }, jwtBearer, null],
    [
      "client credentials by name",
      { ...secret, ...retriever("ClientCredentialsJwtRetriever") },
      clientCredentials,
      "Basic bG9hZGVyOmErYi9jPQ==",
    ],
  ] as const)("by %s", async (_way, settings, grant, authorization) => {
    expect(await loginOf(settings).token()).toBe("granted");
    expect(asked[0]!.form.get("grant_type")).toBe(grant);
    expect(asked[0]!.authorization).toBe(authorization);
    expect(asked[0]!.form.has(grant === jwtBearer ? "assertion" : "client_assertion")).toBe(authorization === null);
  });

  test("from a file, read at each login, where whoever runs the process allows the address", async () => {
    const path = join(folder, "token.jwt");
    const settings = { "sasl.oauthbearer.token.endpoint.url": pathToFileURL(path).href };
    for (const more of [{}, retriever("FileJwtRetriever")]) {
      writeFileSync(path, "one.by.others\n");
      const login = loginOf({ ...settings, ...more }, [pathToFileURL(path).href]);
      expect(await login.token()).toBe("one.by.others");
      writeFileSync(path, "another.by.others");
      expect(await login.token()).toBe("another.by.others");
      expect(credentialsOf({ ...settings, ...more })).toHaveProperty("problem", expect.stringContaining("not allowed"));
    }
  });

  test.each([
    [retriever("MyRetriever"), /MyRetriever, which is not one of the built-in classes/],
    [retriever("JwtBearerJwtRetriever"), /needs a key/],
    [{ "sasl.oauthbearer.assertion.claim.iss": "loader" }, /needs a key/],
    [{ ...secret, "sasl.jaas.config": `${module} required extension_pool_id="x";` }, /pool_id/],
  ])("what the settings name and cannot be done is told: %o", (settings, message) => {
    const { problem } = credentialsOf({ ...secret, ...settings }) as { problem: string };
    expect(problem).toMatch(message);
  });

  test("extensions go along (KIP-342)", () => {
    const jaas = `${module} required clientId="a" clientSecret="b" extension_logicalCluster="lkc-1" extension_identityPoolId='pool 1';`;
    expect(loginOf({ "sasl.jaas.config": jaas }).extensions).toEqual({
      logicalCluster: "lkc-1",
      identityPoolId: "pool 1",
    });
  });

  test("from a provider whose authority the login line names", async () => {
    const root = await authority();
    const { certificateChain: cert, privateKey: key } = await root.issue({ name: "CN=provider", hosts: ["127.0.0.1"] });
    const truststore = join(folder, "provider-authority.pem");
    writeFileSync(truststore, root.certificateChain);
    const secured = https.createServer({ cert, key }, (_, response) => response.end('{"access_token":"secured"}'));
    await new Promise<void>((resolve) => secured.listen(0, "127.0.0.1", resolve));
    const endpoint = `https://127.0.0.1:${(secured.address() as AddressInfo).port}/token`;
    const settings = { ...secret, "sasl.oauthbearer.token.endpoint.url": endpoint };
    const jaas = `${module} required ssl.truststore.type="PEM" ssl.truststore.location="${truststore}";`;
    expect(await loginOf({ ...settings, "sasl.jaas.config": jaas }, [endpoint]).token()).toBe("secured");
    await expect(loginOf(settings, [endpoint]).token()).rejects.toThrow("the request to");
    secured.close();
  });

  test("status 201 and an id_token are answers, other statuses are none", async () => {
    answer = { status: 201, body: { access_token: "created", expires_in: 300 } };
    expect(await loginOf(secret).token()).toBe("created");
    answer = { status: 200, body: { access_token: " ", id_token: " of.the.user " } };
    expect(await loginOf(secret).token()).toBe("of.the.user");
    answer = { status: 202, body: { access_token: "later" } };
    await expect(loginOf(secret).token()).rejects.toThrow("status 202");
  });

  test("holds to its end while the provider is down", async () => {
    const startMs = 1_700_000_000_000;
    using now = vi.spyOn(Date, "now").mockReturnValue(startMs);
    const exp = startMs / 1000 + 100;
    const token = await new SignJWT({}).setProtectedHeader({ alg: "RS256" }).setExpirationTime(exp).sign(privateKey);
    answer = { status: 200, body: { access_token: token } };
    const login = loginOf(secret);
    expect(await login.token()).toBe(token);
    answer = null;
    // The provider is down from here on. In the last fifth of the token's life each login requests a new token, and still gets the old one if the request
    // fails.
    now.mockReturnValue(exp * 1000 - 100);
    expect(await login.token()).toBe(token);
    await expect.poll(() => asked.length).toBeGreaterThan(1);
    now.mockReturnValue(exp * 1000 + 10);
    await expect(login.token()).rejects.toThrow("the request to");
  });
});

describe("the keys that a broker checks tokens by", () => {
  const refreshMs = 200;
  const signed = (kid: string) =>
    new SignJWT({})
      .setProtectedHeader({ alg: "RS256", kid })
      .setSubject("alice")
      .setIssuedAt()
      .setExpirationTime("1h")
      .sign(privateKey);
  const page = async (kid: string) => ({
    status: 200,
    body: { keys: [{ ...(await exportJWK(publicKey)), kid, alg: "RS256" }] },
  });
  const checkOf = () =>
    jwtCheck({
      keysUrl: url,
      refreshMs,
      retryMs: 10,
      retryMsMax: 100,
      issuer: null,
      audience: [],
      clockSkewSeconds: 30,
      userClaim: "sub",
      scopeClaim: "scope",
    });
  const alice = expect.objectContaining({ user: "alice" });

  test.each([
    ["hangs up", null],
    ["answers with an error", { status: 503, body: { keys: [] } }],
    ["answers something else", { status: 200, body: { message: "maintenance" } }],
  ])("count while its page %s, and newer ones once it is back", async (_what, failure) => {
    answer = await page("one");
    const check = checkOf();
    expect(await check(await signed("one"))).toEqual(alice);
    answer = failure;
    for (let count = 0; count < 3; count++) {
      await letTimePass(refreshMs, "the keys are due for a refresh");
      expect(await check(await signed("one"))).toEqual(alice);
    }
    expect(asked.length).toBeGreaterThan(1);
    expect(await check(await signed("two"))).toMatch(/the token is not valid/);
    answer = await page("two");
    await letTimePass(refreshMs, "the keys are due for a refresh");
    expect(await check(await signed("two"))).toEqual(alice);
    expect(await check(await signed("one"))).toMatch(/the token is not valid/);
  });

  test("that were never had let nobody in", async () => {
    answer = null;
    expect(await checkOf()(await signed("one"))).toMatch(/keys cannot be fetched/);
  });
});
