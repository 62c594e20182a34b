// Tests every mechanism with everything that can go wrong in a login, with and without encryption: which logins succeed, and which errors the others get. 192
// combinations over real sockets.
import { pbkdf2Sync } from "node:crypto";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { ListenerSecurity } from "@blumfeld/broker/security";
import { BrokerFixture, FixtureClient, silentLogger } from "@blumfeld/broker/test-support/broker-fixture.ts";
import { brokerConfigDefaults } from "@blumfeld/broker/test-support/config-defaults.ts";
import type { Clock, TlsMaterial } from "@blumfeld/core/base";
import { scramMechanismCode } from "@blumfeld/core/controller";
import { parseBrokerSettings } from "@blumfeld/core/model/settings";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { plainToken, scramKeysOf } from "@blumfeld/core/security";
import { systemClock, systemRandom } from "@blumfeld/host/process";
import { type Credentials, LoginRefused, logIn } from "@blumfeld/host/security";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { authority, materialDefaults } from "./certificates.ts";

const mechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"] as const;
type Mechanism = (typeof mechanisms)[number];
const transports = ["OPEN", "TLS12", "TLS13"] as const;
type Transport = (typeof transports)[number];

const sessionMs = 60_000;
const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";

/** By how many ms the tests have moved the broker's clock forward, to let time pass. */
let skippedMs = 0;
const clock: Clock = {
  wallMs: () => systemClock.wallMs(),
  monotonicMs: () => systemClock.monotonicMs() + skippedMs,
};

let fixture: BrokerFixture;
let provider: http.Server;
let material: TlsMaterial;
const keys = await generateKeyPair("ES256", { extractable: true });
const otherKeys = await generateKeyPair("ES256");

function tokenFor(user: string, privateKey = keys.privateKey): Promise<string> {
  const jwt = new SignJWT({}).setProtectedHeader({ alg: "ES256", kid: "one" });
  return jwt.setSubject(user).setIssuedAt().setExpirationTime("10 min").sign(privateKey);
}

beforeAll(async () => {
  const jwk = { ...(await exportJWK(keys.publicKey)), kid: "one", alg: "ES256" };
  provider = http.createServer((_request, response) => response.end(JSON.stringify({ keys: [jwk] })));
  await new Promise<void>((resolve) => provider.listen(0, "127.0.0.1", resolve));
  const keysUrl = `http://127.0.0.1:${(provider.address() as AddressInfo).port}/keys`;
  const root = await authority();
  const identity = await root.issue({ name: "CN=broker", hosts: ["127.0.0.1"] });
  material = { ...materialDefaults, trusted: [root.certificateChain] };
  const outcome = parseBrokerSettings({
    "process.roles": "broker,controller",
    "node.id": "1",
    listeners: `${transports.map((name) => `${name}://127.0.0.1:0`).join(",")},CONTROLLER://127.0.0.1:0`,
    "listener.security.protocol.map": "OPEN:SASL_PLAINTEXT,TLS12:SASL_SSL,TLS13:SASL_SSL,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "OPEN",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": "1@127.0.0.1:9093",
    "ssl.keystore.key": identity.privateKey.trim(),
    "ssl.keystore.certificate.chain": identity.certificateChain.trim(),
    "listener.name.tls12.ssl.enabled.protocols": "TLSv1.2",
    "listener.name.tls13.ssl.enabled.protocols": "TLSv1.3",
    "sasl.enabled.mechanisms": mechanisms.join(","),
    "sasl.jaas.config": `${plain} required user_alice="alice-secret" user_bob="bob-secret";`,
    // The names of these settings begin with the listener and the mechanism, as in Kafka's documentation.
    ...Object.fromEntries(
      transports.map((name) => [
        `listener.name.${name.toLowerCase()}.oauthbearer.sasl.oauthbearer.jwks.endpoint.url`,
        keysUrl,
      ]),
    ),
    "org.apache.kafka.sasl.oauthbearer.allowed.urls": keysUrl,
    "connections.max.reauth.ms": String(sessionMs),
    "connection.failed.authentication.delay.ms": "1",
  });
  if (!outcome.ok) throw new Error(JSON.stringify(outcome.problems));
  const listenerSecurity = ListenerSecurity.from({
    settings: outcome.settings,
    clock,
    random: systemRandom,
    logger: silentLogger,
    image: () => fixture.image,
  });
  if ("problem" in listenerSecurity) throw new Error(JSON.stringify(listenerSecurity));
  const [listener] = brokerConfigDefaults.listeners;
  const listeners = transports.map((name) => ({ ...listener!, name, port: 0, isInterBroker: false }));
  fixture = await BrokerFixture.start({ config: { listeners }, broker: { listenerSecurity } });
  for (const user of ["alice", "bob"])
    for (const mechanism of ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const) {
      const salt = systemRandom.bytes(16);
      const [digest, bytes] = mechanism === "SCRAM-SHA-256" ? ["sha256", 32] : ["sha512", 64];
      const salted = pbkdf2Sync(`${user}-secret`, salt, 4096, bytes as number, digest as string);
      const value = {
        name: user,
        mechanism: scramMechanismCode[mechanism],
        ...scramKeysOf(mechanism, salted, salt, 4096),
      };
      fixture.apply([{ type: "UserScramCredentialRecord", version: 0, value }]);
    }
});

afterAll(async () => {
  await fixture.stop();
  provider.close();
});

type Outcome = "in" | "closed" | number;

/** How a login ended: "in" if it succeeded, the error code if it was refused, or "closed" if the broker closed the connection. */
async function outcomeOf(work: Promise<unknown>): Promise<Outcome> {
  try {
    await work;
    return "in";
  } catch (error) {
    if (error instanceof LoginRefused) return error.errorCode;
    if (/closed the connection/.test(String(error))) return "closed";
    throw error;
  }
}

class Cell {
  readonly mechanism: Mechanism;
  readonly client: FixtureClient;

  constructor(mechanism: Mechanism, client: FixtureClient) {
    this.mechanism = mechanism;
    this.client = client;
  }

  handshake(mechanism: string = this.mechanism) {
    return this.client.ask(ApiKey.SaslHandshake, 1, { mechanism });
  }

  /**
   * Sends one login token unchanged and returns the error code. Some mechanisms do not refuse a token at once, but first send a challenge. In this case, this
   * method answers the challenge, and returns the error code that follows.
   */
  async token(authBytes: Buffer): Promise<number> {
    const answer = await this.client.ask(ApiKey.SaslAuthenticate, 2, { authBytes });
    if (answer.errorCode !== ErrorCode.NONE || !answer.authBytes.toString().startsWith("{")) return answer.errorCode;
    return (await this.client.ask(ApiKey.SaslAuthenticate, 2, { authBytes: Buffer.from([1]) })).errorCode;
  }

  login(user = "alice", isRight = true): Promise<Outcome> {
    const { client, mechanism } = this;
    const credentials: Credentials =
      mechanism === "OAUTHBEARER"
        ? { mechanism, token: () => tokenFor(user, isRight ? keys.privateKey : otherKeys.privateKey) }
        : { mechanism, username: user || "nobody", password: isRight ? `${user}-secret` : "guess" };
    const exchange = {
      host: "127.0.0.1",
      handshake: () => this.handshake(),
      token: (authBytes: Buffer) => client.ask(ApiKey.SaslAuthenticate, 2, { authBytes }),
    };
    return outcomeOf(logIn(exchange, credentials, systemRandom));
  }

  metadata(): Promise<Outcome> {
    return outcomeOf(this.client.ask(ApiKey.Metadata, 12, { topics: null }));
  }
}

const refused = ErrorCode.SASL_AUTHENTICATION_FAILED;
/** For each mechanism, the messages that a client can send without knowing the secret. */
const withoutSecret: Readonly<Record<Mechanism, () => Promise<Buffer[]>>> = {
  PLAIN: async () => [Buffer.from("\0alice\0")],
  "SCRAM-SHA-256": async () => [Buffer.from("n,,n=alice,r=abc"), Buffer.from("c=biws,r=abc")],
  "SCRAM-SHA-512": async () => [Buffer.from("n,,n=alice,r=abc"), Buffer.from("c=biws,r=abc,p=")],
  OAUTHBEARER: async () => [Buffer.from("n,,\x01auth=Bearer \x01\x01")],
};
const asAnother: Readonly<Record<Mechanism, () => Promise<Buffer>>> = {
  PLAIN: async () => Buffer.from("bob\0alice\0alice-secret"),
  "SCRAM-SHA-256": async () => Buffer.from("n,a=bob,n=alice,r=abc"),
  "SCRAM-SHA-512": async () => Buffer.from("n,a=bob,n=alice,r=abc"),
  OAUTHBEARER: async () => Buffer.from(`n,a=bob,\x01auth=Bearer ${await tokenFor("alice")}\x01\x01`),
};
const ofAnotherMechanism = (mechanism: Mechanism): Buffer =>
  mechanism === "PLAIN" ? Buffer.from("n,,n=alice,r=abc") : plainToken("alice", "alice-secret");

const cases: Readonly<Record<string, (cell: Cell) => Promise<void>>> = {
  "the right secret": async (cell) => {
    expect(await cell.login()).toBe("in");
    expect(await cell.metadata()).toBe("in");
  },
  "a wrong secret": async (cell) => {
    expect(await cell.login("alice", false)).toBe(refused);
    expect(await cell.metadata()).toBe("closed");
  },
  "an unknown user": async (cell) => {
    // With OAUTHBEARER, the broker has no list of users: it accepts every user that a valid token names. So this case uses a token that names no user.
    expect(await cell.login(cell.mechanism === "OAUTHBEARER" ? "" : "mallory")).toBe(refused);
  },
  "no secret": async (cell) => {
    await cell.handshake();
    const outcomes: number[] = [];
    for (const token of await withoutSecret[cell.mechanism]()) outcomes.push(await cell.token(token));
    expect(outcomes.at(-1)).toBe(refused);
  },
  "as another user": async (cell) => {
    await cell.handshake();
    expect(await cell.token(await asAnother[cell.mechanism]())).toBe(refused);
  },
  "a session that is over": async (cell) => {
    expect(await cell.login()).toBe("in");
    skippedMs += sessionMs + 1;
    expect(await cell.metadata()).toBe("closed");
  },
  "a token once more after the login": async (cell) => {
    expect(await cell.login()).toBe("in");
    expect(await cell.token(await asAnother[cell.mechanism]())).toBe(ErrorCode.ILLEGAL_SASL_STATE);
  },
  "a token before the handshake": async (cell) => {
    expect(await outcomeOf(cell.token(plainToken("alice", "alice-secret")))).toBe("closed");
  },
  "a request before the login": async (cell) => {
    expect(await cell.metadata()).toBe("closed");
  },
  "a request in the middle of the login": async (cell) => {
    await cell.handshake();
    const { errorCode } = await cell.client.ask(ApiKey.ListGroups, 4, { statesFilter: [] });
    expect(errorCode).toBe(ErrorCode.ILLEGAL_SASL_STATE);
    expect(await cell.metadata()).toBe("closed");
  },
  "a token that is too long": async (cell) => {
    await cell.handshake();
    expect(await cell.token(Buffer.alloc(100_000, "a"))).toBe(refused);
  },
  "a token of another mechanism": async (cell) => {
    await cell.handshake();
    expect(await cell.token(ofAnotherMechanism(cell.mechanism))).toBe(refused);
  },
  "bytes of nothing": async (cell) => {
    await cell.handshake();
    expect(await cell.token(systemRandom.bytes(300))).toBe(refused);
  },
  "anew as the same user": async (cell) => {
    expect(await cell.login()).toBe("in");
    skippedMs += sessionMs + 1;
    expect(await cell.login()).toBe("in");
    expect(await cell.metadata()).toBe("in");
  },
  "anew as another user": async (cell) => {
    expect(await cell.login()).toBe("in");
    skippedMs += 1_001;
    expect(await cell.login("bob")).toBe(refused);
    expect(await cell.metadata()).toBe("closed");
  },
  "anew by another mechanism": async (cell) => {
    expect(await cell.login()).toBe("in");
    skippedMs += 1_001;
    const other = mechanisms.find((one) => one !== cell.mechanism)!;
    expect((await cell.handshake(other)).errorCode).toBe(ErrorCode.UNSUPPORTED_SASL_MECHANISM);
    expect(await cell.metadata()).toBe("closed");
  },
};

const cells = transports.flatMap((transport) =>
  mechanisms.flatMap((mechanism) => Object.keys(cases).map((name) => [transport, mechanism, name] as const)),
);

describe("logins", () => {
  test("are tried in at least 150 ways", () => expect(cells.length).toBeGreaterThanOrEqual(150));
  test.each(cells)("%s %s: %s", async (transport: Transport, mechanism, name) => {
    const port = fixture.broker.port(transport);
    const client = await FixtureClient.connect(fixture.network, port, transport === "OPEN" ? undefined : material);
    if (transport !== "OPEN")
      expect(client.connection.tls?.version).toBe(transport === "TLS12" ? "TLSv1.2" : "TLSv1.3");
    await cases[name]!(new Cell(mechanism, client));
    client.connection.destroy();
  });
  test("leave no secret in the log", () => {
    const log = [...silentLogger.lines, ...fixture.logger.lines].join("\n");
    expect(log).toContain("authentication failed");
    expect(log).not.toMatch(/-secret|eyJ|PRIVATE KEY/);
  });
});
