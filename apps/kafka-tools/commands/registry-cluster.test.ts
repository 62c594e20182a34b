// The comparison of a registry's cluster with the command's connects to the brokers as the command itself does.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { clientOptionsOf } from "@blumfeld/terminal/connection/connection";
import { writeProfiles } from "@blumfeld/terminal/connection/profile-file";
import { processIo } from "@blumfeld/terminal/io";
import { expect, onTestFinished, test, vi } from "vitest";
import { registryOf } from "./schema-properties.ts";

const login = [
  "sasl.mechanism=PLAIN",
  'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="app" password="a=b";',
];

test("an admin client gets the brokers and the login of -X, and no producer's setting", async () => {
  const property = [...login, "security.protocol=SASL_PLAINTEXT", "bootstrap.servers=given:1", "linger.ms=5"];
  const options = await clientOptionsOf({ ...processIo, environment: {} }, { bootstrap: "other:1", property });
  expect(options.sasl).toMatchObject({ username: "app", password: "a=b" });
  expect(String(options.bootstrapServers)).toBe("given:1");
});

test("a console tool confirms its registry with the login of --command-property", async () => {
  await using registry = createServer((_, response) => {
    response.writeHead(200, { connection: "close" }).end('{"scope":{"clusters":{"kafka-cluster":"same"}}}');
  });
  await once(registry.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${(registry.address() as AddressInfo).port}`;
  const environment = { HOME: mkdtempSync(join(tmpdir(), "blumfeld-registry-")), BLUM_REGISTRY: `http://${address}` };
  const described = vi.spyOn(Admin.prototype, "describeCluster").mockResolvedValue({ clusterId: "same" } as never);
  onTestFinished(() => {
    described.mockRestore();
    rmSync(environment.HOME, { recursive: true });
  });
  const prod = { bootstrap: address, properties: "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN" };
  writeProfiles(environment, { current: "prod", profiles: { prod } });
  const io = { ...processIo, environment };
  await expect(registryOf(io, {}, {})).rejects.toThrow("it is unknown whether");
  await registryOf(io, { commandProperty: login }, {});
  expect(described).toHaveBeenCalledOnce();
});
