// Runs commands with a Java client's properties file that takes its password from another file, or has characters that Java would read differently.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { slashed } from "@blumfeld/testing/support/slashed.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-client-file-"));
const login = "org.apache.kafka.common.security.plain.PlainLoginModule";
const secret = "Jäger-55";
let broker: RunningBroker;

beforeAll(async () => {
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
      "sasl.mechanism.inter.broker.protocol": "PLAIN",
      "sasl.enabled.mechanisms": "PLAIN",
      "listener.name.plaintext.plain.sasl.jaas.config": `${login} required user_alice="${secret}";`,
      "connection.failed.authentication.delay.ms": "1",
    },
  });
});
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

async function listWith(password: string, ...more: string[]) {
  const path = join(folder, "client.properties");
  const lines = [
    "security.protocol=SASL_PLAINTEXT",
    "sasl.mechanism=PLAIN",
    `sasl.jaas.config=${login} required username='alice' password='${password}';`,
    ...more,
  ];
  writeFileSync(path, lines.join("\n"));
  const environment = { HOME: folder };
  const run = await runBlumWith({ environment }, "topic", "list", "-b", broker.bootstrap, "--command-config", path);
  expect(run.out + run.error).not.toContain(secret);
  return run;
}

test("a password in a file of its own", async () => {
  writeFileSync(join(folder, "secrets.properties"), `password=${secret}`);
  const placeholder = `\${file:${slashed(folder)}/secrets.properties:password}`;
  const provider = "org.apache.kafka.common.config.provider.FileConfigProvider";
  const declared = ["config.providers=file", `config.providers.file.class=${provider}`];
  expect(await listWith(placeholder, ...declared)).toMatchObject({ code: 0, error: "" });
  const { code, error } = await listWith(placeholder);
  expect(code).toBe(2);
  expect(error).toContain(declared.join(" and "));
});

test("letters that Java reads otherwise are told once, with the line and the escape", async () => {
  const { code, error } = await listWith(secret);
  expect(code).toBe(0);
  expect(error.match(/line 3 of .*\\u00e4 for ä/g)).toHaveLength(1);
  expect(await listWith("J\\u00e4ger-55")).toMatchObject({ code: 0, error: "" });
});
