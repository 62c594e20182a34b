// Gives kafkajs's `ssl` and `sasl` settings to kafkajs and to @blumfeld/kafkajs, which has the same API: both must log in with good credentials, and fail with
// the same kind of error with bad ones.
import * as ours from "@blumfeld/kafkajs";
import { type RunningBroker, startBroker } from "blumfeld";
import theirs from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { authority } from "../security/certificates.ts";

const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
const admin = { mechanism: "plain", username: "admin", password: "admin-secret" } as const;
const scram = { mechanism: "scram-sha-512", username: "alice", password: "alice-secret" } as const;
const root = await authority();
const identity = await root.issue({ name: "CN=broker", hosts: ["127.0.0.1"] });
const ca = [root.certificateChain];

let broker: RunningBroker;

beforeAll(async () => {
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "PLAINTEXT",
      "sasl.mechanism.inter.broker.protocol": "PLAIN",
      "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
      "listener.name.plaintext.plain.sasl.jaas.config": `${plain} required username="admin" password="admin-secret" user_admin="admin-secret";`,
      "ssl.keystore.type": "PEM",
      "ssl.keystore.certificate.chain": identity.certificateChain,
      "ssl.keystore.key": identity.privateKey,
      "ssl.truststore.type": "PEM",
      "ssl.truststore.certificates": root.certificateChain,
    },
  });
  const { Admin } = await import("@blumfeld/client");
  const client = new Admin({
    bootstrapServers: broker.bootstrap,
    tls: { ca: root.certificateChain },
    sasl: { mechanism: "PLAIN", username: "admin", password: "admin-secret" },
  });
  await client.setUserPasswords([{ name: "alice", password: "alice-secret" }]);
  await client.close();
}, 30_000);
afterAll(() => broker?.close());

/** The mechanism PLAIN, provided by the program itself and not by the Kafka client. Like kafkajs's own mechanisms, it puts the size before the bytes. */
const ownPlain = ({
  password,
  username,
}: {
  readonly username: string;
  readonly password: string;
}): theirs.Mechanism => ({
  mechanism: "plain",
  authenticationProvider: ({ saslAuthenticate }) => ({
    authenticate: async () => {
      const token = Buffer.from(`\0${username}\0${password}`);
      const size = Buffer.alloc(4);
      size.writeInt32BE(token.length);
      await saslAuthenticate({ request: { encode: () => Buffer.concat([size, token]) } });
    },
  }),
});

type Settings = Pick<theirs.KafkaConfig, "ssl" | "sasl">;
const good: Readonly<Record<string, Settings>> = {
  "PLAIN, by a list of authorities": { ssl: { ca }, sasl: admin },
  "SCRAM, whoever the broker is": { ssl: { rejectUnauthorized: false }, sasl: scram },
  "a mechanism of the program's own": { ssl: { ca }, sasl: ownPlain(admin) },
};
const bad: Readonly<Record<string, Settings>> = {
  "a wrong password": { ssl: { ca }, sasl: { ...admin, password: "guess" } },
  "a wrong password by SCRAM": { ssl: { ca }, sasl: { ...scram, password: "guess" } },
  "a wrong password by a mechanism of the program's own": {
    ssl: { ca },
    sasl: ownPlain({ ...admin, password: "guess" }),
  },
  "a mechanism that the broker has not": { ssl: { ca }, sasl: { ...scram, mechanism: "scram-sha-256" } },
  "an authority that nobody trusts": { ssl: true, sasl: admin },
};

async function outcome(Kafka: typeof theirs.Kafka | typeof ours.Kafka, { sasl, ssl }: Settings): Promise<unknown> {
  const retry = { initialRetryTime: 10, maxRetryTime: 20, retries: 1 };
  // Pass a copy of `sasl`, because kafkajs changes the object that it gets.
  const own = { ssl, sasl: { ...sasl } };
  const kafka = new Kafka({ clientId: "login", brokers: [broker.bootstrap], logLevel: 0, retry, ...own } as never);
  const client = kafka.admin();
  try {
    await client.connect();
    return (await client.describeCluster()).brokers.length;
  } catch (error) {
    const { cause, name } = error as Error;
    return [name, name === "KafkaJSNumberOfRetriesExceeded" ? (cause as Error).name : null];
  } finally {
    await client.disconnect();
  }
}

describe("gets in", () => {
  test.each(Object.entries(good))("%s", { timeout: 30_000 }, async (_name, settings) => {
    expect([await outcome(theirs.Kafka, settings), await outcome(ours.Kafka, settings)]).toEqual([1, 1]);
  });
});

describe("is refused", () => {
  test.each(Object.entries(bad))("%s", { timeout: 30_000 }, async (_name, settings) => {
    const expected = await outcome(theirs.Kafka, settings);
    expect(expected).not.toBe(1);
    expect(await outcome(ours.Kafka, settings)).toEqual(expected);
  });

  test("an option of TLS that would have to be ignored", () => {
    const ssl: theirs.KafkaConfig["ssl"] = { checkServerIdentity: () => undefined };
    const kafka = new ours.Kafka({ brokers: [broker.bootstrap], ssl });
    expect(() => kafka.admin()).toThrow("ssl.checkServerIdentity is not supported");
  });
});
