// Tests the option --add-scram: it accepts what Kafka's storage tool accepts, and a user that it adds can log in.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { systemRandom } from "@blumfeld/host/process";
import { afterEach, beforeEach, expect, test } from "vitest";
import { formatStorage } from "./base/format.ts";
import { firstAccessRecords, parseScramUser } from "./first-access.ts";
import { configureNode } from "./options.ts";
import { startBroker } from "./start-broker.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "blumfeld-access-"));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

test("a user of the formatted directory logs in at the first start", { timeout: 30_000 }, async () => {
  const options = {
    dataDirectory: folder,
    properties: {
      listeners: "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
      "listener.security.protocol.map": "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "SASL_PLAINTEXT",
      "sasl.enabled.mechanisms": "SCRAM-SHA-256",
      "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-256",
    },
  };
  const users = [parseScramUser('SCRAM-SHA-256=[name=alice,iterations=8192,password="pass, word"]')];
  const records = firstAccessRecords({ users }, systemRandom);
  formatStorage(configureNode(options).settings, { clusterId: null, ignoreFormatted: false, records });
  await using broker = await startBroker(options);
  const login = (password: string) =>
    new Admin({
      bootstrapServers: broker.bootstrap,
      apiTimeoutMs: 5_000,
      sasl: { mechanism: "SCRAM-SHA-256", username: "alice", password },
    });
  const admin = login("pass, word");
  const [user] = await admin.describeUsers();
  await admin.close();
  expect(user).toMatchObject({ name: "alice", credentials: [{ mechanism: "SCRAM-SHA-256", iterations: 8192 }] });
  const wrong = login("password");
  await expect(wrong.describeUsers()).rejects.toThrow(/authentication/i);
  await wrong.close();
});

test.each([
  ["PLAIN=[name=a,password=b]", "does not have the form"],
  ["SCRAM-SHA-256=name=a", "does not have the form"],
  ["SCRAM-SHA-256=[password=b]", "has no name"],
  ["SCRAM-SHA-256=[name=a]", "needs either a password"],
  ["SCRAM-SHA-256=[name=a,password=secret,saltedpassword=c2Fs]", "needs either"],
  ["SCRAM-SHA-256=[name=a,saltedpassword=c2Fs]", "without a salt"],
  ["SCRAM-SHA-256=[name=a,password=secret,iterations=100]", "iterations=100"],
  ["SCRAM-SHA-256=[name=a,password=secret,colour=red]", "not one of"],
])("%s is refused without its secret", (text, message) => {
  expect(() => parseScramUser(text)).toThrow(message);
  expect(() => parseScramUser(text)).not.toThrow("secret");
});
