import { devNull } from "node:os";
import { expect, test } from "vitest";
import { imageRoleIn, roleNameIn } from "./image-roles.ts";
import { diskWith } from "./test-support/files.ts";

const start = "start --env --no-console --metrics 0.0.0.0:9400";

test.each([
  [{}, `${start} --data /bitnami/kafka/data --listen 0.0.0.0:9092`],
  [{ KAFKA_LOG_DIR: "/a", KAFKA_LISTENERS: "A://:1", BLUM_CORES: "2" }, `${start} --cores 2`],
  [{ KAFKA_CFG_LOG_DIR: "/a", KAFKA_CFG_PROCESS_ROLES: "broker" }, start],
  [{ BLUM_SERVICE: "sql" }, `sql start --config ${devNull} --set state.dir=/var/lib/blumfeld/sql`],
  [{ BLUM_SERVICE: "sql", SQL_GATEWAY_STATE_DIR: "/a" }, `sql start --config ${devNull}`],
  [{ BLUM_SERVICE: "rest" }, `rest start --config ${devNull}`],
])("%o runs blum %s", (environment, command) => {
  expect(imageRoleIn(environment, diskWith({ "/bitnami": { dev: 1 } })).args.join(" ")).toBe(command);
});

test("a mounted properties file has the node's folder and address", () => {
  const file = "/bitnami/kafka/config/server.properties";
  expect(imageRoleIn({}, diskWith({ [file]: {} }))).toEqual({
    args: `${start} --config ${file}`.split(" "),
    healthUrl: "http://127.0.0.1:9400/health",
  });
});

test.each([
  [{ KSQL_PORT: "1" }, "http://127.0.0.1:1"],
  [{ KSQL_LISTENERS: "HTTPS://[::]:2,http://a:3" }, "https://127.0.0.1:2"],
  [{ KSQL_LISTENERS: "inner://a:4", KSQL_LISTENER_PROTOCOL_MAP: "outer:http, INNER:HTTPS" }, "https://a:4"],
  [{ KSQL_LISTENERS: "invalid" }, "http://127.0.0.1:8088"],
])("the health of a service with %o is at %s", (environment, origin) => {
  expect(imageRoleIn({ BLUM_SERVICE: "ksql", ...environment }).healthUrl).toBe(`${origin}/health`);
});

test.each([
  [{ SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL: "z:1", OTHER_BOOTSTRAP_SERVERS: "a:1" }, "registry"],
  [{ CONFIG_STORAGE_TOPIC: "configs" }, "connect"],
  [{ ZOOKEEPER_CLIENT_PORT: "2181", KAFKA_BROKER_ID: "1" }, "broker"],
  [{ CONNECT_SERVICE_PORT_A_STORAGE_TOPIC: "1" }, "broker"],
])("%o is a %s", (environment, role) => {
  expect(roleNameIn(environment)).toBe(role);
});

test("an unknown service is refused with the known ones", () => {
  expect(() => roleNameIn({ BLUM_SERVICE: "other" })).toThrow(
    expect.objectContaining({ nextStep: expect.stringContaining("one of broker, registry, catalog") }),
  );
});
