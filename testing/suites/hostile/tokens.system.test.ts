// Tests JWTs with which no login may succeed: section 4 of docs/internals/design/hostile-inputs.md. After each of them,
// a valid token must still work. Each test has the name of its row in that document.
import { createHmac, generateKeyPairSync } from "node:crypto";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { oauthBearerMessage } from "@blumfeld/core/security";
import { type RunningBroker, startBroker } from "blumfeld";
import { exportJWK, type JWTPayload, SignJWT } from "jose";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { WireConnection } from "../../support/wire/index.ts";

const { privateKey, publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const issuer = "https://identity.example";
const audience = "kafka";
const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
const listener = {
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "sasl.enabled.mechanisms": "OAUTHBEARER,PLAIN",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "sasl.jaas.config": `${plain} required user_node="node-secret";`,
  "connection.failed.authentication.delay.ms": "1",
};

let broker: RunningBroker;
let provider: http.Server;
let failureCount = 0;
let askedCount = 0;

beforeAll(async () => {
  const jwk = { ...(await exportJWK(publicKey)), kid: "one", alg: "RS256" };
  provider = http.createServer((_request, response) => {
    askedCount++;
    if (failureCount-- > 0) response.destroy();
    else response.end(JSON.stringify({ keys: [jwk] }));
  });
  await new Promise<void>((resolve) => provider.listen(0, "127.0.0.1", resolve));
  const keysUrl = `http://127.0.0.1:${(provider.address() as AddressInfo).port}/keys`;
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      ...listener,
      "sasl.oauthbearer.jwks.endpoint.url": keysUrl,
      "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms": "10",
      "org.apache.kafka.sasl.oauthbearer.allowed.urls": keysUrl,
      "sasl.oauthbearer.expected.issuer": issuer,
      "sasl.oauthbearer.expected.audience": audience,
    },
  });
}, 60_000);
afterAll(async () => {
  await broker?.close();
  provider?.close();
});
afterEach(async () => {
  expect(await login(await signed({}))).toBe(ErrorCode.NONE);
});

const nowSeconds = (): number => Math.floor(Date.now() / 1_000);

function claims(changes: JWTPayload): JWTPayload {
  const nowS = nowSeconds();
  return { sub: "alice", iss: issuer, aud: audience, iat: nowS, exp: nowS + 600, ...changes };
}

function signed(changes: JWTPayload, kid = "one"): Promise<string> {
  return new SignJWT(claims(changes)).setProtectedHeader({ alg: "RS256", kid }).sign(privateKey);
}

/** Builds an invalid token by hand, because libraries refuse to create one. */
function forged(header: object, sign: (signedPart: string) => string): string {
  const encode = (part: object): string => Buffer.from(JSON.stringify(part)).toString("base64url");
  const signedPart = `${encode(header)}.${encode(claims({}))}`;
  return `${signedPart}.${sign(signedPart)}`;
}

/** Returns the login's error code, or "closed" if the connection ended instead. */
async function login(token: string): Promise<number | "closed"> {
  const connection = await WireConnection.open(broker.port);
  try {
    await connection.ask(ApiKey.SaslHandshake, 1, { mechanism: "OAUTHBEARER" });
    const answer = await connection.ask(ApiKey.SaslAuthenticate, 2, { authBytes: oauthBearerMessage(token) });
    if (answer.errorCode !== ErrorCode.NONE || answer.authBytes.length === 0) return answer.errorCode;
    // RFC 7628: before a refusal, the server sends a challenge, which the client must answer.
    return (await connection.ask(ApiKey.SaslAuthenticate, 2, { authBytes: Buffer.from([1]) })).errorCode;
  } catch (error) {
    if (/clos/i.test(String(error))) return "closed";
    throw error;
  } finally {
    connection.destroy();
  }
}

const publicPem = publicKey.export({ type: "spki", format: "pem" });
const rows: Readonly<Record<string, () => string | Promise<string>>> = {
  "alg none": () => forged({ alg: "none" }, () => ""),
  "alg none in other letters, with the right key's name": () => forged({ alg: "nOnE", kid: "one" }, () => ""),
  "HS256 with the public key (CVE-2026-110985)": () =>
    forged({ alg: "HS256", kid: "one" }, (part) => createHmac("sha256", publicPem).update(part).digest("base64url")),
  "right algorithm, no signature": () => forged({ alg: "RS256", kid: "one" }, () => ""),
  "wrong kid": () => signed({}, "two"),
  expired: () => signed({ iat: nowSeconds() - 7_200, exp: nowSeconds() - 3_600 }),
  "not yet": () => signed({ nbf: nowSeconds() + 3_600 }),
  "no end": () => signed({ exp: undefined }),
  "wrong aud": () => signed({ aud: "mail" }),
  "no aud": () => signed({ aud: undefined }),
  "wrong iss": () => signed({ iss: "https://elsewhere.example" }),
  "no sub": () => signed({ sub: undefined }),
  "blank sub": () => signed({ sub: "  " }),
  "a blank scope": () => signed({ scope: ["read", " "] }),
  "no token at all": () => "x.y.z",
};

test.each(Object.entries(rows))("JWT: %s: 58", async (_row, make) => {
  expect(await login(await make())).toBe(ErrorCode.SASL_AUTHENTICATION_FAILED);
});

test("JWT: 500 KiB: 58; where the frame is longer than sasl.server.max.receive.size the connection ends", async () => {
  const token = await signed({ padding: "x".repeat(375 * 1_024) });
  expect(token.length).toBeGreaterThan(500 * 1_024);
  expect(await login(token)).toBe(ErrorCode.SASL_AUTHENTICATION_FAILED);
  expect(await login(`${token}${"x".repeat(100 * 1_024)}`)).toBe("closed");
});

test("JWT: no JWKS configured (CVE-2026-33557): the node does not start", async () => {
  await expect(startBroker({ storage: "memory", port: 0, properties: listener })).rejects.toThrow(
    /sasl.oauthbearer.jwks.endpoint.url is not set/,
  );
});

test("token or JWKS URL from an untrusted config (CVE-2025-27817): refused unless whoever runs the node allows it", async () => {
  for (const url of ["file:///etc/passwd", "http://169.254.169.254/latest"])
    await expect(
      startBroker({
        storage: "memory",
        port: 0,
        properties: { ...listener, "sasl.oauthbearer.jwks.endpoint.url": url },
      }),
    ).rejects.toThrow(/sasl.oauthbearer.jwks.endpoint.url is/);
});

test("keys that cannot be had at the first try are asked for again", async () => {
  // This test needs a broker that has not fetched the keys for tokens yet, so start another broker.
  const first = broker;
  const keysUrl = `http://127.0.0.1:${(provider.address() as AddressInfo).port}/again`;
  const properties = {
    ...listener,
    "sasl.oauthbearer.jwks.endpoint.url": keysUrl,
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms": "10",
    "org.apache.kafka.sasl.oauthbearer.allowed.urls": keysUrl,
  };
  broker = await startBroker({ storage: "memory", port: 0, properties });
  try {
    failureCount = 3;
    const askedBefore = askedCount;
    expect(await login(await signed({}))).toBe(ErrorCode.NONE);
    expect(askedCount - askedBefore).toBe(4);
  } finally {
    await broker.close();
    broker = first;
  }
});

test("whose token it is can stand in another claim than sub", async () => {
  const first = broker;
  const keysUrl = `http://127.0.0.1:${(provider.address() as AddressInfo).port}/claims`;
  const properties = {
    ...listener,
    "sasl.oauthbearer.jwks.endpoint.url": keysUrl,
    "org.apache.kafka.sasl.oauthbearer.allowed.urls": keysUrl,
    "sasl.oauthbearer.sub.claim.name": "email",
  };
  broker = await startBroker({ storage: "memory", port: 0, properties });
  try {
    expect(await login(await signed({ email: "alice@example.com" }))).toBe(ErrorCode.NONE);
    expect(await login(await signed({}))).toBe(ErrorCode.SASL_AUTHENTICATION_FAILED);
  } finally {
    await broker.close();
    broker = first;
  }
});
