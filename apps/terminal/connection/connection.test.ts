// Which brokers and which encryption a command uses if a properties file and options both name some.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { processIo } from "../io.ts";
import { type ConnectionFlags, clientOptionsOf, securityPropertiesOf } from "./connection.ts";

const home = mkdtempSync(join(tmpdir(), "blumfeld-connection-"));
const io = { ...processIo, environment: { HOME: home } };
const commandConfig = join(home, "client.properties");
writeFileSync(commandConfig, "bootstrap.servers=file.invalid:1\nsecurity.protocol=SSL\nacks=1\n");
afterAll(() => rmSync(home, { recursive: true }));

test("only a file's security settings are passed to every kind of client", () => {
  expect(securityPropertiesOf(io, { commandConfig })).toEqual({ "security.protocol": "SSL" });
});

test.each<[ConnectionFlags, string, boolean]>([
  [{}, "file.invalid:1", true],
  [{ bootstrap: "option.invalid:1" }, "option.invalid:1", true],
  [{ property: ["bootstrap.servers=property.invalid:1"] }, "property.invalid:1", true],
  [{ property: ["security.protocol=PLAINTEXT", "linger.ms=5"] }, "file.invalid:1", false],
])("with the file and %j, the brokers are %s (TLS: %s)", async (flags, servers, hasTls) => {
  const { bootstrapServers, tls } = await clientOptionsOf(io, { commandConfig, ...flags });
  expect([String(bootstrapServers), Boolean(tls)]).toEqual([servers, hasTls]);
});
