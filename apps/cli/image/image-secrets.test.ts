import { resolve } from "node:path";
import { expect, test } from "vitest";
import { readJaasFile, readKeyStores } from "./image-secrets.ts";
import { fileWith, plain, scram } from "./test-support/files.ts";

function entriesFrom(text: string, settings: Record<string, string>) {
  const pairs = new Map(Object.entries(settings));
  readJaasFile(pairs, `-Djava.security.auth.login.config=${fileWith(text)}`);
  return Object.fromEntries([...pairs].filter(([name, value]) => settings[name] !== value));
}

test("a key store's name is relative to the folder of secrets", () => {
  const pairs = new Map([["ssl.keystore.filename", "a.jks"]]);
  readKeyStores(pairs);
  expect([...pairs]).toEqual([["ssl.keystore.location", resolve("/etc/kafka/secrets/a.jks")]]);
});

test("the controllers' listeners get the file's logins too", () => {
  expect(entriesFrom(`KafkaServer { ${plain}; };`, { "controller.listener.names": "A, B" })).toEqual({
    "listener.name.a.plain.sasl.jaas.config": `${plain};`,
    "listener.name.b.plain.sasl.jaas.config": `${plain};`,
  });
});

test("if the file has nothing for PLAIN, PLAIN has no users but those of the settings", () => {
  const enabled = { listeners: "SASL_SSL://:1", "sasl.enabled.mechanisms": "PLAIN" };
  const setting = "listener.name.sasl_ssl.plain.sasl.jaas.config";
  expect(entriesFrom("", { ...enabled, "sasl.jaas.config": `${scram};` })).toEqual({ [setting]: `${plain};` });
  expect(entriesFrom("", { listeners: enabled.listeners })).toEqual({});
  for (const name of [setting, "listener.name.sasl_ssl.sasl.jaas.config", "sasl.jaas.config"])
    expect(entriesFrom("", { ...enabled, [name]: `${plain} user_ana="own";` })).toEqual({});
});

test.each([
  ["com.example.Own required", "com.example.Own is a Java class"],
  ["incomplete", "cannot be used"],
])("the entry %s is refused", (entry, message) => {
  expect(() => entriesFrom(`KafkaServer { ${entry}; };`, { listeners: "A://:1" })).toThrow(message);
});
