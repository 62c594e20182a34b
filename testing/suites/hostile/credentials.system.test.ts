// Tests invalid passwords, tokens and ACLs: sections 3 and 4 of docs/internals/design/hostile-inputs.md. Each test has the name of its row in that document.
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { plainToken } from "@blumfeld/core/security";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { WireConnection } from "../../support/wire/index.ts";
import { authority } from "../security/certificates.ts";

const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
const passwords = { alice: "alice-secret", bob: "bob-secret" } as const;
let broker: RunningBroker;

beforeAll(async () => {
  const users = Object.entries(passwords).map(([name, password]) => `user_${name}="${password}"`);
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
      "sasl.enabled.mechanisms": "PLAIN",
      "sasl.mechanism.inter.broker.protocol": "PLAIN",
      "listener.name.plaintext.plain.sasl.jaas.config": `${plain} required ${users.join(" ")};`,
      "delegation.token.secret.key": "the same on all nodes",
    },
  });
}, 30_000);
afterAll(() => broker?.close());

async function as<Result>(
  user: keyof typeof passwords,
  work: (connection: WireConnection) => Promise<Result>,
): Promise<Result> {
  const connection = await WireConnection.open(broker.port);
  try {
    await connection.ask(ApiKey.SaslHandshake, 1, { mechanism: "PLAIN" });
    const login = { authBytes: plainToken(user, passwords[user]) };
    expect((await connection.ask(ApiKey.SaslAuthenticate, 2, login)).errorCode).toBe(ErrorCode.NONE);
    return await work(connection);
  } finally {
    connection.destroy();
  }
}

test.each([1, 4095, 16_385, 2 ** 31 - 1])(
  "SCRAM upsert with %i iterations (allowed 4096–16384): 93",
  async (iterations) => {
    const upsertion = {
      name: "carol",
      mechanism: 1,
      iterations,
      salt: Buffer.alloc(16),
      saltedPassword: Buffer.alloc(32),
    };
    const answer = await as("alice", (connection) =>
      connection.ask(ApiKey.AlterUserScramCredentials, 0, { deletions: [], upsertions: [upsertion] }),
    );
    expect(answer.results.map(({ errorCode }) => errorCode)).toEqual([ErrorCode.UNACCEPTABLE_CREDENTIAL]);
    const known = await as("alice", (connection) =>
      connection.ask(ApiKey.DescribeUserScramCredentials, 0, { users: [{ name: "carol" }] }),
    );
    expect(known.results.map(({ errorCode }) => errorCode)).toEqual([ErrorCode.RESOURCE_NOT_FOUND]);
  },
);

const createToken = (lifetimeMs: number) => (connection: WireConnection) =>
  connection.ask(ApiKey.CreateDelegationToken, 3, {
    ownerPrincipalType: null,
    ownerPrincipalName: null,
    renewers: [],
    maxLifetimeMs: BigInt(lifetimeMs),
  });

test("delegation token, other's: 63", async () => {
  const token = await as("alice", createToken(60_000));
  expect(token.errorCode).toBe(ErrorCode.NONE);
  const { hmac } = token;
  const byBob = await as("bob", async (connection) => [
    await connection.ask(ApiKey.RenewDelegationToken, 2, { hmac, renewPeriodMs: 1_000n }),
    await connection.ask(ApiKey.ExpireDelegationToken, 2, { hmac, expiryTimePeriodMs: -1n }),
  ]);
  expect(byBob.map(({ errorCode }) => errorCode)).toEqual([
    ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH,
    ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH,
  ]);
  // Bob's refused requests must not have changed the token: Alice can still renew it.
  const renewed = await as("alice", (connection) =>
    connection.ask(ApiKey.RenewDelegationToken, 2, { hmac, renewPeriodMs: 1_000n }),
  );
  expect(renewed.errorCode).toBe(ErrorCode.NONE);
});

test("delegation token, expired: 66", async () => {
  const { hmac } = await as("alice", createToken(50));
  const renew = () =>
    as("alice", (connection) => connection.ask(ApiKey.RenewDelegationToken, 2, { hmac, renewPeriodMs: 60_000n }));
  await expect.poll(async () => (await renew()).errorCode).toBe(ErrorCode.DELEGATION_TOKEN_EXPIRED);
});

test("principal mapping rule with a bad regex: refused at start", async () => {
  const { certificateChain, privateKey } = await (await authority()).issue({ name: "CN=broker", hosts: ["127.0.0.1"] });
  const start = startBroker({
    storage: "memory",
    port: 0,
    properties: {
      "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.certificate.chain": certificateChain,
      "ssl.keystore.key": privateKey,
      "ssl.principal.mapping.rules": "RULE:^CN=(((.*$/$1/L,DEFAULT",
    },
  });
  await expect(start).rejects.toThrow(/ssl\.principal\.mapping\.rules/);
});

test("SASL: another request where a token is due: 34 ILLEGAL_SASL_STATE, then the connection ends", async () => {
  const connection = await WireConnection.open(broker.port);
  await connection.ask(ApiKey.SaslHandshake, 1, { mechanism: "PLAIN" });
  const answer = await connection.ask(ApiKey.ListGroups, 4, { statesFilter: [] });
  expect(answer).toMatchObject({ errorCode: ErrorCode.ILLEGAL_SASL_STATE, groups: [] });
  await connection.ended(3_000);
  expect(connection.isEnded).toBe(true);
});
