// Runs the manual's logins for managed services against mocks on the loopback interface, with dummy secrets. This shows
// what the client sends. It does not show that a real service accepts it.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect, type Socket } from "node:net";
import { createServer } from "node:tls";
import { Admin, type ClientOptions } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { withoutTypes } from "../../support/user-programs.ts";
import { authority } from "../security/certificates.ts";

const root = await authority();
const identity = await root.issue({ name: "CN=broker", hosts: ["127.0.0.1"] });
const page = readFileSync(new URL("../../../docs/apps/client/connecting.md", import.meta.url), "utf8");
const section = page.split(/^## /m).find((part) => part.startsWith("Managed services"))!;
const code = Array.from(section.matchAll(/^```ts\nimport type .*?\n(.*?)^```$/gms), ([, block]) => block).join("\n");
const manual: Record<string, (bootstrapServers: string, ...rest: unknown[]) => ClientOptions> = await import(
  `data:text/javascript;base64,${Buffer.from(withoutTypes(code)).toString("base64")}`
);

/** Connects as the manual says, except that it trusts the test's certificate authority. */
async function logIn(name: string, bootstrapServers: string, ...rest: unknown[]): Promise<void> {
  const options = manual[name]!(bootstrapServers, ...rest);
  expect(options.tls).toBe(true);
  await using admin = new Admin({ ...options, tls: { ca: root.certificateChain } });
  expect((await admin.describeCluster()).nodes).toHaveLength(1);
}

/** Answers the requests of a login with success, and passes all others to a broker. Calls `onLogin` with what it got. */
function serve(client: Socket, broker: Socket, onLogin: (login: string) => void): void {
  let unread = Buffer.alloc(0);
  let mechanism = "";
  broker.pipe(client);
  for (const socket of [client, broker]) socket.on("error", () => socket.destroy());
  client.on("close", () => broker.destroy());
  client.on("data", (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= 4 && unread.length >= 4 + unread.readInt32BE(0)) {
      const frame = unread.subarray(0, 4 + unread.readInt32BE(0));
      unread = unread.subarray(frame.length);
      const body = frame.subarray(14 + frame.readInt16BE(12));
      const answer = (bytes: readonly number[]): void => {
        client.write(Buffer.from([0, 0, 0, 4 + bytes.length, ...frame.subarray(8, 12), ...bytes]));
      };
      if (frame.readInt16BE(4) === ApiKey.SaslHandshake) {
        mechanism = body.toString("utf8", 2);
        answer([0, 0, 0, 0, 0, 0]);
      } else if (frame.readInt16BE(4) === ApiKey.SaslAuthenticate) {
        // In version 2, the message lies between a varint with its size and the empty list of tagged fields.
        const start = 1 + body.findIndex((byte, at) => at > 0 && byte < 0x80);
        onLogin(`${mechanism} ${body.toString("utf8", start, body.length - 1)}`);
        answer([0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
      } else broker.write(frame);
    }
  });
}

/** Returns the mechanism and the message with which a function of the manual logs in at a mock. */
async function loginOf(name: string, ...rest: unknown[]): Promise<string> {
  const server = createServer({ cert: identity.certificateChain, key: identity.privateKey }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const properties = { "advertised.listeners": `PLAINTEXT://${address}` };
  await using broker = await startBroker({ storage: "memory", port: 0, properties });
  const logins: string[] = [];
  server.on("secureConnection", (client) =>
    serve(client, connect(broker.port, "127.0.0.1"), (login) => logins.push(login)),
  );
  await logIn(name, address, ...rest);
  return logins[0]!;
}

const bearer = (...pairs: string[]): string => `OAUTHBEARER n,,\x01auth=Bearer ${pairs.join("\x01")}\x01\x01`;
const connectionString = "Endpoint=sb://dummy.invalid/;SharedAccessKeyName=dummy;SharedAccessKey=dummy=";

test.each<[string, unknown[], string]>([
  ["mskIam", ["dummy-1", async ({ region }: { region: string }) => ({ token: region })], bearer("dummy-1")],
  ["confluentApiKey", ["key", "secret"], "PLAIN \0key\0secret"],
  [
    "confluentOAuth",
    [{ logicalCluster: "lkc-0", identityPoolId: "pool-0" }, async () => "dummy"],
    bearer("dummy", "logicalCluster=lkc-0", "identityPoolId=pool-0"),
  ],
  ["eventHubsConnectionString", [connectionString], `PLAIN \0$ConnectionString\0${connectionString}`],
  ["eventHubsEntra", [{ getToken: async (token: string) => ({ token }) }], bearer("https://127.0.0.1/.default")],
])("%s", async (name, rest, expected) => {
  expect(await loginOf(name, ...rest)).toBe(expected);
});

test("googleKafka", async () => {
  const login = await loginOf("googleKafka", "dummy@example.invalid", async () => ({
    token: "dummy",
    expiresAtMs: 9000,
  }));
  const token = /^OAUTHBEARER n,,.auth=Bearer ([\w.-]+)..$/.exec(login)![1]!;
  const [header, claims, access] = token.split(".").map((part) => Buffer.from(part, "base64url").toString());
  expect(JSON.parse(header!)).toEqual({ typ: "JWT", alg: "GOOG_OAUTH2_TOKEN" });
  expect(JSON.parse(claims!)).toMatchObject({ iss: "Google", sub: "dummy@example.invalid", scope: "kafka", exp: 9 });
  expect(access).toBe("dummy");
});

test("mskScram", async () => {
  const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
  await using broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "PLAINTEXT",
      "sasl.mechanism.inter.broker.protocol": "PLAIN",
      "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
      "listener.name.plaintext.plain.sasl.jaas.config": `${plain} required username="admin" password="dummy" user_admin="dummy";`,
      "ssl.keystore.type": "PEM",
      "ssl.keystore.certificate.chain": identity.certificateChain,
      "ssl.keystore.key": identity.privateKey,
      "ssl.truststore.type": "PEM",
      "ssl.truststore.certificates": root.certificateChain,
    },
  });
  const sasl = { mechanism: "PLAIN", username: "admin", password: "dummy" } as const;
  await using admin = new Admin({ bootstrapServers: broker.bootstrap, tls: { ca: root.certificateChain }, sasl });
  await admin.setUserPasswords([{ name: "writer", password: "dummy" }]);
  await logIn("mskScram", broker.bootstrap, "writer", "dummy");
  await expect(logIn("mskScram", broker.bootstrap, "writer", "wrong")).rejects.toMatchObject({
    code: "SASL_AUTHENTICATION_FAILED",
  });
});
