// Tests a node that gets the variables of Bitnami's image, and the role that those of Debezium's image ask for.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, type ClientOptions } from "@blumfeld/client";
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { bitnamiNodeIn } from "./image-bitnami.ts";
import { withDebeziumVariables } from "./image-debezium.ts";
import { imageRoleIn, roleNameIn } from "./image-roles.ts";
import { withImageVariables } from "./image-start.ts";

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-bitnami-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

const optionsOf = (environment: CliIo["environment"]) =>
  withImageVariables({ ...processIo, environment: { KAFKA_LOG_DIRS: newFolder(), ...environment }, error() {} }, {});

const withLogins = {
  KAFKA_ENABLE_KRAFT: "yes",
  KAFKA_KRAFT_CLUSTER_ID: "my-local-cluster",
  KAFKA_CFG_NODE_ID: "0",
  KAFKA_CFG_PROCESS_ROLES: "controller,broker",
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: "0@127.0.0.1:0",
  KAFKA_CFG_LISTENERS: "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: "CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: "SASL_PLAINTEXT",
  KAFKA_CLIENT_USERS: "ann,bob",
  KAFKA_CLIENT_PASSWORDS: 'first,sec"ond',
  KAFKA_CONTROLLER_PASSWORD: "of-controllers",
};

test("Bitnami's users log in with PLAIN and SCRAM, and nobody else does", async () => {
  await using broker = await startBroker(optionsOf(withLogins));
  const clusterIdFor = async (login: Pick<ClientOptions, "sasl">): Promise<unknown> => {
    await using admin = new Admin({ bootstrapServers: broker.bootstrap, ...login });
    return (await admin.describeCluster()).clusterId;
  };
  for (const mechanism of ["PLAIN", "SCRAM-SHA-512"] as const) {
    expect(await clusterIdFor({ sasl: { mechanism, username: "bob", password: 'sec"ond' } })).toBe("my-local-cluster");
    for (const [username, password] of [
      ["bob", "first"],
      ["user", "bitnami"],
      ["controller_user", "of-controllers"],
    ] as const)
      await expect(clusterIdFor({ sasl: { mechanism, username, password } })).rejects.toThrow(
        /authentication|log ?in/i,
      );
  }
});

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
