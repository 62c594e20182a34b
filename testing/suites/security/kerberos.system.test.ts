// Tests the settings for GSSAPI, on listeners and in clients: missing or wrong ones must be reported before any login. Logins themselves need a realm: `npm run
// compat -- gssapi`.
import { createRequire } from "node:module";
import { ListenerSecurity } from "@blumfeld/broker/security";
import { silentLogger } from "@blumfeld/broker/test-support/broker-fixture.ts";
import { Admin, adminOptionsFromProperties } from "@blumfeld/client";
import { parseBrokerSettings } from "@blumfeld/core/model/settings";
import { systemClock, systemRandom } from "@blumfeld/host/process";
import { credentialsFrom } from "@blumfeld/host/security";
import { expect, test } from "vitest";

const setting = "listener.name.plaintext.gssapi.sasl.jaas.config";
const module = "com.sun.security.auth.module.Krb5LoginModule";
const jaas = `${module} required useKeyTab=true keyTab="/none/kafka.keytab" principal="kafka/localhost@EXAMPLE.COM";`;

function hasPackage(): boolean {
  try {
    createRequire(import.meta.url).resolve("koffi");
    return true;
  } catch {
    return false;
  }
}

function listenerWith(more: Readonly<Record<string, string>>): unknown {
  const outcome = parseBrokerSettings({
    "process.roles": "broker,controller",
    "node.id": "1",
    listeners: "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": "1@127.0.0.1:9093",
    "sasl.enabled.mechanisms": "GSSAPI",
    ...more,
  });
  if (!outcome.ok) throw new Error(JSON.stringify(outcome.problems));
  const { settings } = outcome;
  const image = () => null;
  return ListenerSecurity.from({ settings, image, clock: systemClock, random: systemRandom, logger: silentLogger });
}

test.each([
  [{}, "is not set"],
  [{ [setting]: "org.apache.kafka.common.security.plain.PlainLoginModule required;" }, "PlainLoginModule"],
  [{ [setting]: `${module} required useTicketCache=true;` }, "no useKeyTab=true"],
  [{ [setting]: `${module} required keyTab="/none";` }, "without useKeyTab=true"],
  [{ [setting]: `${module} required useKeyTab=true` }, "cannot be read"],
])("a listener with %j does not start", (settings, problem) => {
  expect(listenerWith(settings)).toMatchObject({
    setting,
    problem: expect.stringContaining(problem),
    nextStep: expect.stringContaining(`${module} required useKeyTab=true keyTab=`),
  });
});

test.skipIf(hasPackage())("without the package a listener says which, and how to have it", () => {
  expect(listenerWith({ [setting]: jaas })).toEqual({
    setting: "sasl.enabled.mechanisms",
    problem: "contains GSSAPI, which needs the package koffi, which is not installed",
    nextStep: "run npm install koffi, or use other mechanisms",
  });
});

test.skipIf(!hasPackage())("a keytab that is not there is named with its setting", () => {
  expect(listenerWith({ [setting]: jaas })).toMatchObject({
    setting,
    problem: expect.stringContaining("/none/kafka.keytab"),
  });
});

test("a Java client's properties are taken", () => {
  const credentials = (texts: Readonly<Record<string, string>>) =>
    credentialsFrom("GSSAPI", (name) => texts[name] ?? null, { jaasSetting: "sasl.jaas.config", allowedUrls: [] });
  const service = { "sasl.kerberos.service.name": "kafka" };
  expect(credentials({ ...service, "sasl.jaas.config": jaas })).toEqual({
    mechanism: "GSSAPI",
    serviceName: "kafka",
    keytab: "/none/kafka.keytab",
    principal: "kafka/localhost@EXAMPLE.COM",
  });
  const byTicket = `${module} required useTicketCache=true ticketCache="/tmp/t" serviceName="log";`;
  expect(credentials({ "sasl.jaas.config": byTicket })).toEqual({
    mechanism: "GSSAPI",
    serviceName: "log",
    ticketCache: "/tmp/t",
  });
  expect(credentials({ "sasl.jaas.config": jaas })).toMatchObject({ setting: "sasl.kerberos.service.name" });
  expect(
    adminOptionsFromProperties({
      "bootstrap.servers": "localhost:1",
      "security.protocol": "SASL_PLAINTEXT",
      "sasl.mechanism": "GSSAPI",
      ...service,
      "sasl.jaas.config": jaas,
    }),
  ).toMatchObject({ options: { sasl: { mechanism: "GSSAPI" } }, ignored: [] });
});

test("a client refuses options that are none", () => {
  const wrong = { mechanism: "GSSAPI", keytab: 7 } as never;
  expect(() => new Admin({ bootstrapServers: "localhost:1", sasl: wrong })).toThrow("sasl.keytab");
});
