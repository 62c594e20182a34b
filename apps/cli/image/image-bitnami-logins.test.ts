import { expect, test } from "vitest";
import { addLogins } from "./image-bitnami-logins.ts";
import { plain, scram } from "./test-support/files.ts";

const listeners = {
  listeners: "OUT://:1,PLAINTEXT://:2",
  "controller.listener.names": "QUORUM",
  "listener.security.protocol.map": "OUT:SASL_SSL,QUORUM:SASL_PLAINTEXT",
};
const ann = { KAFKA_CLIENT_USERS: "ann", KAFKA_CLIENT_PASSWORDS: "a" };

function loginsOf(variables: Record<string, string>, settings: Record<string, string> = {}) {
  const given = { ...listeners, ...settings };
  const pairs = new Map(Object.entries(given));
  const users = addLogins(pairs, (name) => variables[name], false).map(({ name, password }) => `${name}:${password}`);
  const added = Object.fromEntries([...pairs].filter(([name]) => !(name in given)));
  return { added, users, entry: (name: string) => pairs.get(`listener.name.${name}.sasl.jaas.config`) };
}

test("clients and brokers share the brokers' listeners, and controllers accept only each other", () => {
  const { added, users } = loginsOf({
    KAFKA_CLIENT_USERS: "ann; bob,",
    KAFKA_CLIENT_PASSWORDS: "a b",
    KAFKA_INTER_BROKER_USER: "node",
    KAFKA_INTER_BROKER_PASSWORD: "n",
    KAFKA_CONTROLLER_USER: "voter",
    KAFKA_CONTROLLER_PASSWORD: "v",
  });
  expect(users).toEqual(["node:n", "ann:a", "bob:b"]);
  expect(added).toEqual({
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "sasl.mechanism.controller.protocol": "PLAIN",
    "listener.name.out.plain.sasl.jaas.config": `${plain} username="node" password="n" "user_node"="n" "user_ann"="a" "user_bob"="b";`,
    "listener.name.out.scram-sha-256.sasl.jaas.config": `${scram} username="node" password="n";`,
    "listener.name.out.scram-sha-512.sasl.jaas.config": `${scram} username="node" password="n";`,
    "listener.name.quorum.plain.sasl.jaas.config": `${plain} username="voter" password="v" "user_voter"="v";`,
    "listener.name.quorum.scram-sha-256.sasl.jaas.config": `${scram} username="voter" password="v";`,
    "listener.name.quorum.scram-sha-512.sasl.jaas.config": `${scram} username="voter" password="v";`,
  });
});

test("nodes without a password log in as the first client, and a password without a name gets Bitnami's name", () => {
  const { entry, users } = loginsOf({ KAFKA_CLIENT_USERS: "ann,bob", KAFKA_CLIENT_PASSWORDS: "a,a" });
  expect(users).toEqual(["ann:a", "bob:a"]);
  expect(entry("quorum.plain")).toBe(`${plain} username="ann" password="a" "user_ann"="a";`);
  expect(loginsOf({ KAFKA_CLIENT_PASSWORDS: "a" }).users).toEqual(["user:a"]);
  expect(loginsOf({ KAFKA_INTER_BROKER_PASSWORD: "n" }).users).toEqual(["user:n"]);
  const ofControllers = loginsOf({ KAFKA_CONTROLLER_PASSWORD: "v" });
  expect(ofControllers.entry("quorum.plain")).toContain('"user_controller_user"="v"');
  expect(ofControllers.entry("out.plain")).toBe(`${plain};`);
});

test("a user needs exactly one password", () => {
  expect(() => loginsOf({ KAFKA_CLIENT_USERS: "ann" })).toThrow("has 1 names, and KAFKA_CLIENT_PASSWORDS has 0");
  expect(() =>
    loginsOf({ KAFKA_CLIENT_PASSWORDS: "a", KAFKA_INTER_BROKER_PASSWORD: "n", KAFKA_CONTROLLER_PASSWORD: "v" }),
  ).toThrow("and another in");
});

test("named clients are added to the entry for all listeners, whose own options win", () => {
  expect(loginsOf(ann, { "sasl.jaas.config": `${plain} user_own="o";` }).entry("out.plain")).toBe(
    `${plain} username="ann" password="a" "user_ann"="a" "user_own"="o";`,
  );
  const ownLogin = `${scram} username="own" password="o";`;
  const { entry } = loginsOf(ann, { "sasl.jaas.config": ownLogin });
  expect([entry("out.scram-sha-256"), entry("out.plain")]).toEqual([ownLogin, loginsOf(ann).entry("out.plain")]);
});

test.each([
  [{}, {}],
  [{ KAFKA_INTER_BROKER_PASSWORD: "n" }, { "sasl.jaas.config": `${plain};` }],
  [ann, { "sasl.jaas.config": "OAuthBearerLoginModule required;" }],
  [ann, { "sasl.jaas.config": "unreadable" }],
])("%o adds nothing to %o", (variables, settings) => {
  const { added, users } = loginsOf(variables, settings);
  expect([added, users]).toEqual([{}, []]);
});

test("a listener with an entry for Kerberos keeps it, and Kerberos stays the default mechanism", () => {
  const { added } = loginsOf(ann, {
    "listener.name.out.gssapi.sasl.jaas.config": "com.sun.security.auth.module.Krb5LoginModule required;",
    "listener.name.quorum.sasl.enabled.mechanisms": "PLAIN",
  });
  expect(Object.keys(added)).toEqual(Array(3).fill(expect.stringContaining("listener.name.quorum.")));
});
