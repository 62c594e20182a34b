// Tests a delegation token with the admin client and `blum kafka-delegation-tokens`: it is created, used for a login, renewed and expired, and after that no
// login with it may succeed.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, adminOptionsFromProperties, type DelegationToken } from "@blumfeld/client";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { plainLogins } from "../../support/plain-logins.ts";
import { runBlumWith } from "../../support/run-blum.ts";

const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
const scram = "org.apache.kafka.common.security.scram.ScramLoginModule";
let broker: RunningBroker;
const folder = mkdtempSync(join(tmpdir(), "blumfeld-tokens-"));

beforeAll(async () => {
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      ...plainLogins(`${plain} required user_alice="alice-secret";`, "PLAIN,SCRAM-SHA-256"),
      "delegation.token.secret.key": "the same on all nodes",
    },
  });
}, 30_000);
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

function adminBy(mechanism: string, jaas: string): Admin {
  const login = { "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism, "sasl.jaas.config": jaas };
  return new Admin(adminOptionsFromProperties({ "bootstrap.servers": broker.bootstrap, ...login }).options);
}

function alice(): Admin {
  return adminBy("PLAIN", `${plain} required username="alice" password="alice-secret";`);
}

function byToken({ hmac, id }: DelegationToken): Admin {
  return adminBy(
    "SCRAM-SHA-256",
    `${scram} required username="${id}" password="${hmac.toString("base64")}" tokenauth="true";`,
  );
}

test("a token is made, logged in with, renewed and ended", async () => {
  await using admin = alice();
  const token = await admin.createToken({ renewers: ["User:bob"], lifetimeMsMax: 3_600_000 });
  expect(token).toMatchObject({ owner: "User:alice", requester: "User:alice" });
  expect(token.expiresMsMax - token.issuedMs).toBe(3_600_000);
  expect(await admin.describeTokens()).toEqual([token]);
  expect(await admin.describeTokens(["User:carol"])).toEqual([]);
  {
    await using worker = byToken(token);
    expect((await worker.describeCluster()).nodes).toHaveLength(1);
    // A client that logged in with a token may not create tokens.
    await expect(worker.createToken()).rejects.toMatchObject({ code: "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED" });
  }
  const renewedMs = await admin.renewToken(token.hmac, { periodMs: 60_000 });
  expect(renewedMs).toBeLessThanOrEqual(token.expiresMsMax);
  await admin.expireToken(token.hmac);
  await expect(admin.renewToken(token.hmac)).rejects.toMatchObject({ code: "DELEGATION_TOKEN_NOT_FOUND" });
  await using late = byToken(token);
  await expect(late.describeCluster()).rejects.toMatchObject({ code: "SASL_AUTHENTICATION_FAILED" });
});

test("kafka-delegation-tokens prints the columns of the original", async () => {
  const config = join(folder, "alice.properties");
  const jaas = `${plain} required username="alice" password="alice-secret";`;
  writeFileSync(config, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas}\n`);
  const tool = (...args: string[]) =>
    runBlumWith(
      {},
      "kafka-delegation-tokens",
      "--bootstrap-server",
      broker.bootstrap,
      "--command-config",
      config,
      ...args,
    );
  const created = await tool("--create", "--max-life-time-period", "-1", "--renewer-principal", "User:bob");
  expect(created).toMatchObject({ code: 0, error: "" });
  expect(created.out).toMatch(/^Created delegation token with tokenId : \S+\n\nTOKENID {8}\tHMAC {26}\tOWNER/);
  const hmac = created.out.split("\n")[3]!.split("\t")[1]!.trim();
  expect((await tool("--describe")).out).toContain("Total number of tokens : 1\n");
  expect((await tool("--expire", "--expiry-time-period", "-1", "--hmac", hmac)).out).toMatch(
    /^Completed expire operation\. New expiry date : \d{4}-/,
  );
  expect((await tool("--describe")).out).toContain("Total number of tokens : 0\n");
});
