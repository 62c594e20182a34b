import { expect, test } from "vitest";
import { addTls } from "./image-bitnami-tls.ts";
import { newFolder } from "./test-support/files.ts";

type Texts = Record<string, string>;

const jks = { "kafka.keystore.jks": "", "kafka.truststore.jks": "" };
const pem = { "kafka.keystore.key": "the key", "kafka.keystore.pem": "the chain", "kafka.truststore.pem": "" };
const clientAuth = "listener.name.ssl.ssl.client.auth";

/** The settings that are added or changed. The files lie in the second of two folders, which is shown as `certs`. */
function added(variables: Texts, settings: Texts = {}, files: Texts = jks): Texts {
  const given: Texts = { listeners: "SSL://:1", ...settings };
  const pairs = new Map(Object.entries(given));
  const folder = newFolder(files);
  addTls(pairs, (name) => variables[name], [`${folder}/missing`, folder]);
  const changed = [...pairs].filter(([name, value]) => given[name] !== value);
  return Object.fromEntries(changed.map(([name, value]) => [name, value.replace(folder, "certs")]));
}

test("one password opens both of Java's stores and the key", () => {
  expect(added({ KAFKA_CERTIFICATE_PASSWORD: "secret" })).toEqual({
    "ssl.keystore.location": "certs/kafka.keystore.jks",
    "ssl.truststore.location": "certs/kafka.truststore.jks",
    "ssl.key.password": "secret",
    "ssl.keystore.password": "secret",
    "ssl.truststore.password": "secret",
    [clientAuth]: "required",
  });
});

test("a PEM key and its chain are read from their files", () => {
  expect(added({ KAFKA_TLS_TYPE: "pem" }, {}, pem)).toEqual({
    "ssl.keystore.key": "the key",
    "ssl.keystore.certificate.chain": "the chain",
    "ssl.truststore.location": "certs/kafka.truststore.pem",
    "ssl.keystore.type": "PEM",
    "ssl.truststore.type": "PEM",
    [clientAuth]: "required",
  });
  expect(() => added({ KAFKA_TLS_TYPE: "pem" })).toThrow("SSL has TLS, but there is no file kafka.truststore.pem");
});

test("the user's own stores stay", () => {
  expect(added({}, { listeners: "PLAINTEXT://:1" })).toEqual({});
  expect(added({}, { "ssl.keystore.location": "own", "ssl.client.auth": "required" })).toEqual({});
  expect(added({}, { [clientAuth]: "requested" })[clientAuth]).toBeUndefined();
  expect(added({}, { "ssl.keystore.location": "own" })).toEqual({});
  expect(added({}, { "ssl.keystore.key": "own" }, {})).toEqual({});
  expect(added({}, { "listener.name.ssl.ssl.keystore.location": "own" }, {})).toEqual({});
  for (const name of ["ssl.truststore.location", "ssl.truststore.certificates"])
    expect(added({}, { [name]: "own" })["ssl.truststore.location"]).toBeUndefined();
  expect(added({ KAFKA_TLS_TRUSTSTORE_FILE: "named" })["ssl.truststore.location"]).toBe("named");
});

test("with mounted stores, a listener that has a key of its own demands certificates too", () => {
  const own = { "listener.name.ssl.ssl.keystore.location": "own" };
  expect(added({}, own)[clientAuth]).toBe("required");
  expect(added({ KAFKA_TLS_TYPE: "PEM" }, own, pem)[clientAuth]).toBe("required");
});

test.each([
  ["none", {}, "none"],
  ["none", { "ssl.client.auth": "REQUIRED" }, "REQUIRED"],
  ["required", { "ssl.client.auth": "none" }, "required"],
  ["required", { "ssl.keystore.location": "own" }, "required"],
  ["misspelt", { "ssl.client.auth": "none" }, "misspelt"],
])("KAFKA_TLS_CLIENT_AUTH=%s with %o gives %s", (variable, settings, expected) => {
  expect(added({ KAFKA_TLS_CLIENT_AUTH: variable }, settings)[clientAuth]).toBe(expected);
});

test("the listeners of brokers and controllers have variables of their own", () => {
  const settings = {
    listeners: "SSL://:1,INNER://:2",
    "inter.broker.listener.name": "INNER",
    "controller.listener.names": "OLD,NEW",
    "listener.security.protocol.map": "INNER:SSL,OLD:SSL,NEW:SASL_SSL",
    "ssl.client.auth": "none",
  };
  expect(
    added({ KAFKA_TLS_INTER_BROKER_AUTH: "requested", KAFKA_TLS_CONTROLLER_AUTH: "required" }, settings),
  ).toMatchObject({
    [clientAuth]: "none",
    "listener.name.inner.ssl.client.auth": "requested",
    "listener.name.old.ssl.client.auth": "required",
    "listener.name.new.ssl.client.auth": "required",
  });
});
