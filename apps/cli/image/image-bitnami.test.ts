// Tests a node that gets the variables of Bitnami's image, and the role that those of Debezium's image ask for.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { bitnamiNodeIn } from "./image-bitnami.ts";
import { withDebeziumVariables } from "./image-debezium.ts";
import { imageRoleIn, roleNameIn } from "./image-roles.ts";
import { fileWith, newFolder, plain, scram } from "./test-support/files.ts";
import { nodeOf, optionsOf, withLogins } from "./test-support/nodes.ts";

test("a node does not start with less security than its variables ask for", () => {
  expect(() => optionsOf({ ...withLogins, KAFKA_CLIENT_PASSWORDS: "" })).toThrow(
    "KAFKA_CLIENT_PASSWORDS has 0 passwords",
  );
  const withTls = { ...withLogins, KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: "CONTROLLER:SSL,SASL_PLAINTEXT:SSL" };
  expect(() => optionsOf(withTls)).toThrow("there is no file kafka.truststore.jks");
  expect(() => optionsOf({ KAFKA_ENABLE_SASL: "true" })).toThrow("enable.sasl are unknown");
  const former = optionsOf({ KAFKA_AUTHORIZER_CLASS_NAME: "kafka.security.authorizer.AclAuthorizer" });
  expect(former.properties?.["authorizer.class.name"]).toContain("StandardAuthorizer");
});

test("Bitnami's key stores are found, and clients need certificates by default", () => {
  const folder = newFolder();
  for (const name of ["kafka.keystore.jks", "kafka.truststore.jks", "password"])
    writeFileSync(join(folder, name), "secret\n");
  const settings = new Map([["listeners", "SSL://:9093,PLAINTEXT://:9092"]]);
  bitnamiNodeIn({ KAFKA_CERTIFICATE_PASSWORD_FILE: join(folder, "password") }, [folder])?.secure(settings, () => {});
  expect(Object.fromEntries(settings)).toMatchObject({
    "ssl.keystore.location": `${folder}/kafka.keystore.jks`,
    "ssl.keystore.password": "secret",
    "listener.name.ssl.ssl.client.auth": "required",
  });
});

test("the variables of Debezium's image make a worker of Connect, and those of Bitnami's a node", () => {
  const debezium = {
    BOOTSTRAP_SERVERS: "a:1",
    CONFIG_STORAGE_TOPIC: "configs",
    REST_PORT: "8093",
    CONNECT_GROUP_ID: "own",
  };
  expect(imageRoleIn(debezium)).toMatchObject({
    args: expect.arrayContaining(["connect"]),
    healthUrl: "http://127.0.0.1:8093/health",
  });
  expect(withDebeziumVariables(debezium)).toMatchObject({
    CONNECT_BOOTSTRAP_SERVERS: "a:1",
    CONNECT_CONFIG_STORAGE_TOPIC: "configs",
    CONNECT_GROUP_ID: "own",
  });
  expect(roleNameIn({ BOOTSTRAP_SERVERS: "a:1" })).toBe("broker");
  expect(imageRoleIn(withLogins).args).not.toContain("--listen");
});

const ofApache = { KAFKA_LISTENERS: "OUT://:1", KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "OUT:SASL_PLAINTEXT" };
const ofBitnami = { KAFKA_CFG_LISTENERS: "OUT://:1", KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: "OUT:SASL_PLAINTEXT" };
const ownEntry = `${plain} user_ana="own";`;

function securityOf(...given: Parameters<typeof nodeOf>) {
  const { logins, settings } = nodeOf(...given);
  return { logins, settings: Object.entries(settings).filter(([name]) => /sasl|ssl|listener/.test(name)) };
}

test.each([
  { KAFKA_CLUSTER_ID: "id" },
  { KAFKA_KRAFT_CLUSTER_ID: "id" },
  { KAFKA_ENABLE_KRAFT: "yes" },
  { KAFKA_CFG_NUM_PARTITIONS: "2" },
  { KAFKA_CLIENT_LISTENER_NAME: "OUT" },
  { KAFKA_INTER_BROKER_USER: "broker" },
  { KAFKA_CERTIFICATE_PASSWORD: "secret" },
])("%o changes nothing about the security of a file for another image", (stray) => {
  const files = [
    { ...ofApache, KAFKA_SASL_JAAS_CONFIG: ownEntry },
    { ...ofApache, KAFKA_SASL_ENABLED_MECHANISMS: "PLAIN,SCRAM-SHA-256" },
    { ...ofApache, KAFKA_LISTENER_NAME_OTHER_PLAIN_SASL_JAAS_CONFIG: ownEntry },
    { KAFKA_LISTENERS: "SSL://:1", KAFKA_SSL_KEYSTORE_KEY: "key" },
    { KAFKA_LISTENERS: "SSL://:1", KAFKA_LISTENER_NAME_SSL_SSL_KEYSTORE_LOCATION: "/own.jks" },
  ];
  for (const file of files) expect(securityOf({ ...file, ...stray })).toEqual(securityOf(file));
  const options = { properties: { listeners: "SASL_PLAINTEXT://:1" } };
  expect(securityOf(stray, options)).toEqual({ logins: [], settings: [] });
});

test("only a file that asks for SASL as Bitnami's do, and says nothing about logins, gets the public login", () => {
  const isPublic = (more: Record<string, string>, options = {}): boolean =>
    JSON.stringify(nodeOf({ ...ofBitnami, ...more }, options).settings).includes("bitnami");
  expect(nodeOf(ofBitnami).settings["listener.name.out.plain.sasl.jaas.config"]).toContain('"user_user"="bitnami"');
  expect(nodeOf(ofBitnami).warnings).toEqual([expect.stringContaining("Bitnami's default password")]);
  const attempts: Record<string, string>[] = [
    ofApache,
    { KAFKA_CFG_SASL_JAAS_CONFIG: ownEntry },
    { KAFKA_SASL_JAAS_CONF: ownEntry },
    { KAFKA_CFG_LISTENER_NAME_OTHER_PLAIN_SASL_JAAS_CONFIG: ownEntry },
    { KAFKA_CFG_SASL_SERVER_CALLBACK_HANDLER_CLASS: "Own" },
    { KAFKA_CLIENT_PASSWORDS: "" },
    { KAFKA_OPTS: `-Djava.security.auth.login.config=${fileWith("")}` },
  ];
  expect(attempts.filter((more) => isPublic(more))).toEqual([]);
  expect(isPublic({}, { properties: { "sasl.jaas.config": ownEntry } })).toBe(false);
  expect(isPublic({}, { propertiesFile: fileWith(`listener.name.out.plain.sasl.jaas.config=${ownEntry}`) })).toBe(
    false,
  );
});

test("a JAAS file in Bitnami's folder turns the public login off, and a warning says how it gets read", () => {
  const folder = newFolder({ "kafka_jaas.conf": "" });
  const warnings: string[] = [];
  for (const given of [ofBitnami, { ...ofBitnami, KAFKA_OPTS: "-Djava.security.auth.login.config=file" }]) {
    const node = bitnamiNodeIn(given, [`${folder}/certs`]);
    expect(node?.secure(new Map([["listeners", "SASL_PLAINTEXT://:1"]]), (text) => warnings.push(text))).toEqual([]);
  }
  expect(warnings).toEqual([expect.stringContaining(`${folder}/kafka_jaas.conf is read only if KAFKA_OPTS`)]);
});

test("the mechanisms and entries of a properties file stay beside Bitnami's users", () => {
  const named = { ...ofBitnami, KAFKA_CLIENT_PASSWORDS: "secret" };
  const { settings, warnings } = nodeOf(named, { propertiesFile: fileWith("sasl.enabled.mechanisms=SCRAM-SHA-512") });
  expect([settings["sasl.enabled.mechanisms"], warnings]).toEqual([undefined, []]);
  expect(nodeOf(named, { properties: { "listener.name.out.sasl.jaas.config": `${scram};` } })).toMatchObject({
    logins: [],
    warnings: [expect.stringContaining("KAFKA_CLIENT_PASSWORDS has no effect")],
  });
});

test.each([
  ["LISTENERS", "SASL_SSL://:1", "PLAINTEXT://:1"],
  ["AUTHORIZER_CLASS_NAME", "StandardAuthorizer", ""],
  ["ALLOW_EVERYONE_IF_NO_ACL_FOUND", "false", "true"],
  ["SASL_JAAS_CONFIG", ownEntry, `${plain};`],
])("two values for %s are refused", (name, own, other) => {
  expect(() => bitnamiNodeIn({ [`KAFKA_${name}`]: own, [`KAFKA_CFG_${name}`]: other })).toThrow(
    `KAFKA_${name} and KAFKA_CFG_${name} differ`,
  );
});

test("Bitnami's variables get the names of apache/kafka, and no other variable counts as one of them", () => {
  expect(bitnamiNodeIn(ofApache)).toBeNull();
  const { settings, warnings } = nodeOf({ KAFKA_CFG_A: "1", KAFKA_A: "1", KAFKA_B: "2", KAFKA_ENABLE_KRAFT: "yes" });
  expect(Object.keys(settings).filter((name) => !/replication|isr/.test(name))).toEqual(["a", "b"]);
  expect(warnings).toEqual([]);
  const idOf = (given: Record<string, string>) => bitnamiNodeIn({ CLUSTER_ID: "c", ...given })?.environment.CLUSTER_ID;
  expect(idOf({ KAFKA_KRAFT_CLUSTER_ID: "a", KAFKA_CLUSTER_ID: "b" })).toBe("a");
  expect(idOf({ KAFKA_CLUSTER_ID: "b" })).toBe("b");
  expect(idOf({ KAFKA_CLUSTER_ID: "" })).toBe("c");
});
