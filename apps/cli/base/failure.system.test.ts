// Tests the messages for users who connect to the wrong port or lack a required login or TLS: they must name the cause and say what to do.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createWebServer } from "node:http";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer as createTlsServer } from "node:tls";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createAuthority, createBrokerCertificate } from "../secure/certificates.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-failure-"));
const servers: Server[] = [];
let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0 });
});
afterAll(async () => {
  for (const server of servers) server.close();
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

async function addressOf(server: Server): Promise<string> {
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function failure(bootstrap: string, ...args: readonly string[]): Promise<string> {
  const { code, error } = await runBlumWith({}, ...args, "--bootstrap", bootstrap, "--timeout", "5");
  expect(code).toBe(1);
  return error;
}

test("a client without TLS at a port with it", async () => {
  const { certificate: cert, privateKey: key } = await createBrokerCertificate(
    await createAuthority(Date.now()),
    ["localhost"],
    Date.now(),
  );
  const server = createTlsServer({ cert, key }).on("tlsClientError", () => {});
  const address = await addressOf(server);
  expect(await failure(address, "topic", "list")).toMatch(/set security.protocol=SSL/i);
});

test("the alert of a port with TLS is known where it arrives before the end of the connection", async () => {
  // OpenSSL's answer to bytes that are not TLS: a record of type 21 (alert) and version 3.3 (TLS 1.2) with the fatal alert 70 (protocol_version).
  const alert = Buffer.from("15030300020246", "hex");
  const address = await addressOf(
    createServer((socket) => socket.on("error", () => {}).on("data", () => socket.end(alert))),
  );
  const error = await failure(address, "topic", "list");
  expect(error).toContain(`${address} uses TLS, but this client does not`);
  expect(error).toContain("Set security.protocol=SSL");
});

test("a client with TLS at a port without it", async () => {
  const file = join(folder, "ssl.properties");
  writeFileSync(file, "security.protocol=SSL\n");
  const error = await failure(broker.bootstrap, "topic", "list", "--command-config", file);
  expect(error).toContain("set security.protocol=PLAINTEXT");
});

test("a web server", async () => {
  const address = await addressOf(createWebServer((_, answer) => answer.end()));
  expect(await failure(address, "topic", "list")).toContain(`${address} is a web server`);
});

test("a cluster without an authorizer", async () => {
  expect(await failure(broker.bootstrap, "acl", "list")).toContain("Set authorizer.class.name=");
  expect(await failure(broker.bootstrap, "acl", "add", "allow", "User:a", "read", "topic:x")).toContain(
    "Set authorizer.class.name=",
  );
});
